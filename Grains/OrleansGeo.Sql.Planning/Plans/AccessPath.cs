using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A direction in the entries of an index. A descending part descends in <see cref="Forward"/>.</summary>
internal enum ReadOrder
{
    Any,
    Forward,
    Backward,
}

internal enum KeyComparison
{
    Equal,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

/// <summary>How the expressions of a <see cref="KeyCondition"/> give its values.</summary>
internal enum KeyForm
{
    /// <summary>Each expression gives a value. Only an equality has more than one.</summary>
    Values,

    /// <summary>The one expression gives an array of values.</summary>
    Array,

    /// <summary>There is no expression: the column is null.</summary>
    Null,

    /// <summary>The one expression gives a value. If that is null, the column is null.</summary>
    ValueOrNull,

    /// <summary>The one expression gives a text. The column starts with it, up to the first character that is special in LIKE.</summary>
    Pattern,
}

/// <summary>Compares a column with values that are known before the table is read. Their type may be wider than the column's.</summary>
/// <param name="Operand">The column as the statement compares it, for estimates.</param>
internal sealed record KeyCondition(
    SqlIndexColumn Column, Expression Operand, KeyComparison Comparison, KeyForm Form, ImmutableArray<Expression> Values)
{
    public bool IsSingleValue => Comparison == KeyComparison.Equal && (Form == KeyForm.Values || MatchesNull) && Values.Length <= 1;

    /// <summary>True if its column is a part of the primary key or of an index.</summary>
    public bool IsOnKeyOf(ScanNode scan) => scan.Table.Indexes.Prepend(null).Any(index => scan.Table.KeyOf(index).Contains(Column));

    public bool MatchesNull => Form is KeyForm.Null or KeyForm.ValueOrNull;

    public KeyCondition Map(Func<Expression, Expression> map) => this with { Values = [.. Values.Select(map)] };

    /// <summary>Returns a condition that about the same rows pass.</summary>
    public Expression ToExpression() => (Form, Comparison) switch
    {
        (KeyForm.Null, _) => new IsNull(Operand),
        (KeyForm.Array, _) => new Quantified(ComparisonOperator.Equal, Operand, Values[0], IsAll: false),
        (KeyForm.Pattern, _) when Values[0] is Constant { Value.Reference: string pattern } => StartsLike(pattern),
        (KeyForm.Pattern, _) => Compare(ComparisonOperator.Equal),
        (_, KeyComparison.Equal) => Values.Length == 1 ? Compare(ComparisonOperator.Equal) : new InList(Operand, Values),
        (_, KeyComparison.Less) => Compare(ComparisonOperator.Less),
        (_, KeyComparison.LessOrEqual) => Compare(ComparisonOperator.LessOrEqual),
        (_, KeyComparison.Greater) => Compare(ComparisonOperator.Greater),
        _ => Compare(ComparisonOperator.GreaterOrEqual),
    };

    private Comparison Compare(ComparisonOperator comparison) => new(comparison, Operand, Values[0]);

    private Expression StartsLike(string pattern)
    {
        var start = pattern.Split('%', '_', '\\')[0];
        return And.Of(
            new Comparison(ComparisonOperator.GreaterOrEqual, Operand, new Constant(SqlValue.Text(start), Operand.Type)),
            new Comparison(ComparisonOperator.Less, Operand, new Constant(SqlValue.Text(start + '\uFFFF'), Operand.Type)));
    }
}

/// <summary>The way to the rows of a scan. Spans are computed at execution, because lists and patterns can be parameters.</summary>
/// <param name="Index">The index, or null for the primary key.</param>
/// <param name="Prefix">An equality for each of the first columns of the index.</param>
/// <param name="Bounds">The conditions on the next column.</param>
/// <param name="Hints">Other conditions that the row source can use.</param>
internal sealed record AccessPath(
    SqlIndex? Index,
    ImmutableArray<KeyCondition> Prefix,
    ImmutableArray<KeyCondition> Bounds,
    ImmutableArray<KeyCondition> Hints,
    ReadOrder Order)
{
    /// <summary>Lists for several columns multiply. Above this number of spans, the later columns are left to the filter.</summary>
    public const int CombinedSpansMax = 4096;

    public static AccessPath WholeTable { get; } = new(null, [], [], [], ReadOrder.Any);

    /// <summary>Whether the nulls of the column after the prefix are read separately, to come at the other end than in the index.</summary>
    public bool MovesNulls { get; init; }

    /// <summary>The condition that the column after the prefix is not null, if it has no bounds. Its nulls are then not read.</summary>
    public Expression? NotNull { get; init; }

    /// <summary>Whether a limit ends the scan, and no filter or sort stands between them.</summary>
    public bool EndsEarly { get; init; }

    /// <summary>
    /// Narrower ways through the same index, one for each branch of an OR. If there are any, only their spans are read, in no order. Their
    /// prefixes have the same length.
    /// </summary>
    public ImmutableArray<AccessPath> Branches { get; init; } = [];

    public bool IsFullScan => Prefix.IsEmpty && Bounds.IsEmpty && Branches.IsEmpty && Index?.Predicate is null;

    /// <summary>The number of its spans. An array counts as one value.</summary>
    public double SpanCount => Branches.IsEmpty ? Prefix.Aggregate(1.0, static (count, one) => count * Math.Max(1, one.Values.Length))
        : Branches.Sum(static branch => branch.SpanCount);

    /// <summary>Returns the conditions that the rows of the spans meet, for estimates.</summary>
    /// <param name="scan">The scan that has this way.</param>
    public List<Expression> SpanConditions(ScanNode scan) =>
    [
        .. Branches.IsEmpty ? [] : new[] { Or.Of([.. Branches.Select(branch => And.Of(branch.SpanConditions(scan)))]) },
        .. Prefix.Concat(Bounds).Select(static condition => condition.ToExpression()),
        .. NotNull is null ? [] : new[] { NotNull },
        .. Index?.Predicate is { } predicate ? new[] { scan.WithOwnColumns(predicate) } : [],
    ];

    /// <summary>Returns the key by which the rows of a span come, or null. Its column ids are positions in the table.</summary>
    public SortKey? FirstSortKey(SqlTable table)
    {
        if (Prefix.Length == table.KeyOf(Index).Length)
        {
            return null;
        }

        var (stored, isBackward) = (Index?.OrderAt(Prefix.Length) ?? default, Order == ReadOrder.Backward);
        var readsNullsFirst = stored.HasNullsLast == isBackward;
        return new(table.KeyOf(Index)[Prefix.Length].ValueIn(table), stored.IsDescending != isBackward, readsNullsFirst != MovesNulls);
    }

    public AccessPath Map(Func<Expression, Expression> map) => this with
    {
        Prefix = [.. Prefix.Select(condition => condition.Map(map))],
        Bounds = [.. Bounds.Select(condition => condition.Map(map))],
        Hints = [.. Hints.Select(condition => condition.Map(map))],
        Branches = [.. Branches.Select(branch => branch.Map(map))],
    };
}
