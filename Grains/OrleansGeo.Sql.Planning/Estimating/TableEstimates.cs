using System.Collections;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>
/// Estimates how many rows of one table pass conditions. It evaluates them together on the sample, so it sees how they depend on each
/// other. Where the sample has too few matches, or a value is not known yet, it multiplies the fractions of the single conditions.
/// </summary>
internal sealed class TableEstimates(SqlTable table, TableStatistics? statistics, KnownValues values)
{
    // It also counts for a table that seems empty, because the transaction of the statement may have filled it.
    private const double UnknownRows = 10_000;

    private const double EqualFraction = 0.005;
    private const double OtherFraction = 1.0 / 3;
    private const double NegatedFraction = 0.9;

    private readonly ImmutableArray<SqlValue[]> _sample = statistics?.Sample ?? [];
    private readonly Dictionary<Expression, BitArray?> _matches = [];
    private readonly Dictionary<Expression, double?> _measured = [];
    private readonly Dictionary<Expression, KeySpread?> _spreads = [];

    public double Rows { get; } = statistics is { Rows: > 0 } ? statistics.Rows : UnknownRows;

    public bool IsSizeKnown => statistics is { Rows: > 0 };

    public bool HasSample => !_sample.IsEmpty;

    // Without any facts it is safer to trust an index, because a look-up join can still change its method.
    private double BoundFraction => HasSample ? 0.1 : 0.01;

    /// <summary>Returns the rows of a scan that pass all conjuncts; at least one.</summary>
    public double RowsWhere(ScanNode scan, IEnumerable<Expression> conjuncts) => Math.Max(1, Rows * FractionOf(Localize(scan, conjuncts)));

    /// <summary>Estimates the different combinations of values in the columns at some positions.</summary>
    public double DistinctOf(IEnumerable<int> positions) => positions.Any(IsHidden) ? Rows
        : SpreadOf(positions.Select(position => new ColumnRef(position, table.Columns[position].Type))).Groups;

    /// <summary>Estimates the spread of a key. The ids of its columns are their positions in the table.</summary>
    public KeySpread SpreadOf(IEnumerable<Expression> key)
    {
        ImmutableArray<Expression> parts = [.. key.Distinct().OrderBy(static part => (part as ColumnRef)?.Column)];
        if (parts.IsEmpty)
        {
            return KeySpread.Of(1);
        }

        var plain = parts.OfType<ColumnRef>().Select(static column => column.Column).ToList();
        var read = parts.SelectMany(PlanTraversal.FindColumns).Select(static one => one.Column).Where(static id => id >= 0).ToList();
        var unique = table.Indexes.Where(static index => index is { IsUnique: true, Predicate: null }).Prepend(null).Select(table.KeyOf);
        if (read.Exists(IsHidden) || unique.Any(one => !one.IsEmpty && one.All(part => plain.Contains(part.Column))))
        {
            return KeySpread.Of(Rows);
        }

        return MeasureSpread(parts) ?? KeySpread.Of(
            plain.Count < parts.Length ? DistinctOf(read) : Math.Min(Rows / 2, Math.Pow(1 / EqualFraction, parts.Length)));
    }

    /// <summary>
    /// Returns the rows that a read in an order passes before its first match, beyond those that chance explains. The open orders of a shop
    /// are its newest, so a search for them from the oldest order reads nearly all.
    /// </summary>
    /// <param name="scan">The scan.</param>
    /// <param name="spans">The conditions of its spans.</param>
    /// <param name="conjuncts">All its conditions.</param>
    /// <param name="order">The first key of the order, on the table's positions.</param>
    public double RowsBeforeFirst(ScanNode scan, IEnumerable<Expression> spans, IEnumerable<Expression> conjuncts, SortKey order)
    {
        if (!HasSample || order.Value is not ColumnRef { Column: var position })
        {
            return 0;
        }

        var (read, matching) = (MatchesOfAll(Localize(scan, spans)), MatchesOfAll(Localize(scan, conjuncts)));
        SortSlot[] slots = [new(position, order.Value.Type.Behavior, order.Descending, order.NullsFirst)];
        var comparer = Comparer<int>.Create((x, y) => SortSlot.Compare(slots, _sample[x], _sample[y]));
        var (readRows, matchingRows) = (IndexesOf(read), IndexesOf(matching));
        if (matchingRows.Count == 0)
        {
            return 0;
        }

        var first = matchingRows.Min(comparer);
        var byChance = statistics!.IsComplete ? 0 : 2.0 * readRows.Count / matchingRows.Count;
        return Math.Max(0, readRows.Count(row => comparer.Compare(row, first) < 0) - byChance) * Rows / _sample.Length;
    }

    private static List<int> IndexesOf(BitArray rows) => [.. Enumerable.Range(0, rows.Length).Where(rows.Get)];

    private static int CountOf(BitArray rows)
    {
        var words = new int[(rows.Length + 31) / 32];
        rows.CopyTo(words, 0);
        return words.Sum(int.PopCount);
    }

    private bool IsHidden(int position) => position >= table.Columns.Length;

    // The ids of the table's columns become their positions, and those of all other columns become negative.
    private List<Expression> Localize(ScanNode scan, IEnumerable<Expression> conjuncts) =>
    [
        .. conjuncts.Select(Prefilter.Unwrap).SelectMany(Conjuncts.Of).Select(conjunct => conjunct.Rewrite(node => node switch
        {
            ColumnRef column when scan.SlotOf(column.Column) is >= 0 and var slot && scan.Positions[slot] < table.Columns.Length =>
                column with { Column = scan.Positions[slot] },
            ColumnRef column => column with { Column = -1 - column.Column },
            _ => null,
        })).Distinct(),
    ];

    private double FractionOf(List<Expression> conditions)
    {
        var (sampled, others, unknownEqualities) = (1.0, 1.0, new List<ValueTest>());
        var known = new List<Expression>();
        var tested = conditions.Select(static condition => (Condition: condition, Test: ValueTest.Of(condition)));
        foreach (var group in tested.GroupBy(static one => one.Test is { IsEquality: false } bound ? bound.Operand : one.Condition))
        {
            var (members, tests) = (group.Select(static one => one.Condition).ToList(), group.Select(static one => one.Test).ToList());
            var fraction = tests.Contains(null) ? null : Measure(members, tests!);
            if (members.TrueForAll(member => MatchesOf(member, isProbed: fraction is not null) is not null))
            {
                known.AddRange(members);
                sampled *= fraction ?? FractionOfMatches(members);
            }
            else if (fraction is null && tests is [{ IsEquality: true } equality])
            {
                unknownEqualities.Add(equality);
            }
            else
            {
                others *= fraction ?? (tests[0] is null ? Guess(members[0]) : BoundFraction / (tests.Count == 1 ? 1 : 10));
            }
        }

        var rest = (known.Count == 0 ? 1 : Combine(known, sampled)) * others;
        return rest * FractionOfUnknown(unknownEqualities, rest);
    }

    // The independent estimate is right for rare values that the sample has by chance, and too low if the conditions imply each other.
    private double Combine(List<Expression> conditions, double independent)
    {
        var count = CountOf(MatchesOfAll(conditions));
        var observed = Math.Max(count, 0.5) / _sample.Length;
        if (count >= ValueDistribution.ReliableCountMin || statistics!.IsComplete)
        {
            return observed;
        }

        return conditions.Count == 1 ? independent
            : count == 0 || independent > observed ? Math.Min(independent, (count + 1.0) / _sample.Length)
            : Math.Sqrt(independent * observed);
    }

    private double FractionOfMatches(List<Expression> conditions) => Math.Max(CountOf(MatchesOfAll(conditions)), 0.5) / _sample.Length;

    private double FractionOfUnknown(List<ValueTest> equalities, double rest)
    {
        var spread = SpreadOf(equalities.Select(static test => test.Operand)).Within(rest);
        var combinations = equalities.Aggregate(1.0, static (product, test) => product * test.ValueCount);
        return spread.MatchableFraction * Math.Min(1, combinations / spread.Matchable);
    }

    private double Guess(Expression condition)
    {
        PlanTraversal.CheckStack();
        return condition switch
        {
            Or or => 1 - or.Operands.Aggregate(1.0, (none, operand) => none * (1 - FractionOf(Conjuncts.Of(operand)))),
            IsNull => EqualFraction,
            Not { Operand: IsNull or InList } or IsDistinct or Comparison { Operator: ComparisonOperator.NotEqual } => NegatedFraction,
            Call { Function.Name: "~~" } => BoundFraction,
            _ => OtherFraction,
        };
    }

    private double? Measure(List<Expression> conditions, List<ValueTest> tests)
    {
        var (subject, operand) = (And.Of(conditions), tests[0].Operand);
        if (!_measured.TryGetValue(subject, out var fraction))
        {
            var distribution = HasSample && tests[0].IsCheap && KnownValues.IsComputable(operand)
                && values.NeedsNoProbe(operand)
                ? statistics!.DistributionOf(operand, one => values.Evaluate(one, _sample))
                : null;
            var rows = Rows;
            _measured[subject] = fraction = distribution is null ? null
                : values.Measure((table.Name, subject), tests.SelectMany(static test => test.Examined), () =>
                    Scale(ValueTest.CompileFraction(tests, distribution), rows)) / rows;
        }

        return fraction;
    }

    private KeySpread? MeasureSpread(ImmutableArray<Expression> parts)
    {
        // The array is never evaluated. It makes the parts comparable as a whole.
        var key = new ArrayConstructor(parts, SqlType.Text.ToArray());
        if (!_spreads.TryGetValue(key, out var spread) && HasSample && KnownValues.IsComputable(key) && values.NeedsNoProbe(key))
        {
            _spreads[key] = spread = statistics!.SpreadOf(key, part => values.Evaluate(part, _sample));
        }

        return spread;
    }

    // It is static, so that a kept probe does not hold the estimates of its plan.
    private static Func<EvaluationContext, double> Scale(Func<EvaluationContext, double> fraction, double rows) =>
        context => rows * fraction(context);

    private BitArray MatchesOfAll(List<Expression> conditions)
    {
        var all = new BitArray(_sample.Length, defaultValue: true);
        foreach (var matches in conditions.Select(condition => MatchesOf(condition, isProbed: false)).OfType<BitArray>())
        {
            all.And(matches);
        }

        return all;
    }

    private BitArray? MatchesOf(Expression condition, bool isProbed)
    {
        if (_matches.TryGetValue(condition, out var matches) || !HasSample || !(isProbed || values.NeedsNoProbe(condition)))
        {
            return matches;
        }

        var results = KnownValues.IsComputable(condition) ? values.Evaluate(condition, _sample) : null;
        return _matches[condition] = results is null ? null : new(Array.ConvertAll(results, static value => value.IsTrue));
    }
}
