using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A key of GROUP BY. As in PostgreSQL, two equal items of the select list are two keys if GROUP BY names both.</summary>
/// <param name="Target">The index of the item. It is the highest number if there is none, or for a plain GROUP BY.</param>
internal readonly record struct GroupKey(Expression Value, int Target);

/// <summary>
/// The sets of keys that a GROUP BY has. ROLLUP, CUBE and GROUPING SETS give it several. The plan then repeats each row for each set, with
/// nulls for the keys that the set lacks, and has the number of the set as one more key.
/// </summary>
internal sealed class GroupingSets
{
    private const int SetsMax = 4096;
    private const int RepeatedKeysMax = 1 << 17;

    private readonly TargetList _targets;
    private readonly Dictionary<GroupKey, int> _positions = [];

    // Each set has the positions of its keys.
    private readonly List<int[]> _sets;
    private readonly bool _hasSets;
    private int _writtenKeys;

    public GroupingSets(SelectSyntax select, TargetList targets)
    {
        _targets = targets;
        _hasSets = select.GroupBy.Any(static item => item is KeywordCallSyntax { Keyword: "sets" or "cube" or "rollup" });
        _sets = Product(select.GroupBy.Select(SetsOf));
        if (select.HasDistinctGroupingSets)
            _sets = [.. _sets.DistinctBy(static set => string.Join(',', set.Order()))];
    }

    public List<GroupKey> Keys { get; } = [];

    public bool AreSeveral => _sets.Count > 1;

    private Scope Scope => _targets.Scope;

    /// <summary>Tells whether a set lacks this key.</summary>
    public bool IsOptional(GroupKey key) =>
        AreSeveral && _positions[key] is var position && !_sets.TrueForAll(set => set.Contains(position));

    /// <summary>Returns the key that an expression means. GROUP BY may not have it.</summary>
    public GroupKey KeyOf(Expression value, int offset) =>
        new(value, (_hasSets ? _targets.FindByValue(value, offset) : null) ?? int.MaxValue);

    /// <summary>Returns the plan of the groups, which also has the results of GROUPING.</summary>
    /// <param name="keys">The columns of the groups.</param>
    /// <param name="origins">The key of GROUP BY for each of those columns that is computed.</param>
    public AggregateNode Apply(PlanNode plan, List<Projection> keys, Dictionary<PlanColumn, GroupKey> origins)
    {
        var level = Scope.Level;
        if (!AreSeveral && level.GroupingCalls.Count == 0)
            return new(plan, [.. keys], [.. level.Aggregates]);
        CheckSize(_sets.Count, (long)_sets.Count * (keys.Count + level.GroupingCalls.Count));

        // A key is computed once for a row, because it may be volatile.
        var isRow = Scope.AddColumn("is_row", SqlType.Boolean);
        var inputs = keys.ConvertAll(key => new Projection(Scope.AddColumn(key.Column.Name, key.Column.Type), key.Value));
        plan = new ProjectNode(plan, [.. plan.Columns.Select(Projection.Keep), .. inputs, new(isRow, Constant.True)]);

        // An empty set has a group even without rows. The join then adds a row, which the aggregates skip.
        plan = new JoinNode(JoinKind.Full, plan, ValuesNode.OneRow, Constant.True);
        var all = Enumerable.Range(1, _sets.Count).ToList();
        var empty = ArrayOf(all.Where(one => _sets[one - 1].Length == 0));
        var numbers = new Case(null, [new(isRow.Reference, ArrayOf(all))], empty, empty.Type);
        var number = Scope.AddColumn("grouping_set", SqlType.Integer);
        plan = Grouping.Expand(plan, [new(number, Scope.Resolver.Table("unnest", numbers))]);

        var masked = keys.Zip(inputs, (key, input) => !origins.TryGetValue(key.Column, out var origin) ? key
            : key with { Value = OnlyIf(Has(origin, number), input.Column.Reference) });
        var calls = level.GroupingCalls.Select(call => new Projection(call.Column, MissingBits(call.Keys.Select(FirstWith), number)));
        var aggregates = level.Aggregates.Select(one => one with { Filter = OnlyIf(isRow.Reference, one.Filter ?? Constant.True) });
        return new(plan, [Projection.Keep(number), .. masked, .. calls], [.. aggregates]);

        GroupKey FirstWith(Expression value) => Keys.Find(key => key.Value == value);
    }

    private static Case OnlyIf(Expression condition, Expression value) =>
        new(null, [new(condition, value)], new Constant(default, value.Type), value.Type);

    private static Constant ArrayOf(IEnumerable<int> numbers) =>
        new(SqlValue.Array([.. numbers.Select(static one => SqlValue.Int64(one))]), SqlType.Integer.ToArray());

    // Plain keys are added to the sets at the end, so that the sets are not copied for each of them.
    private static List<int[]> Product(IEnumerable<List<int[]>> factors)
    {
        var (sets, plain) = (new List<int[]> { Array.Empty<int>() }, new List<int>());
        foreach (var factor in factors)
        {
            if (factor is [var only])
                plain.AddRange(only);
            else
                sets = Bounded(sets.SelectMany(_ => factor, static (left, right) => left.Union(right).ToArray()));
        }
        return Bounded(sets.Select(set => plain.Union(set).ToArray()));
    }

    private static List<int[]> Bounded(IEnumerable<int[]> sets)
    {
        var (result, keys) = (new List<int[]>(), 0);
        foreach (var set in sets)
        {
            Interrupts.Check(1 + set.Length);
            result.Add(set);
            keys += set.Length;
            CheckSize(result.Count, keys);
        }
        return result;
    }

    private static void CheckSize(int sets, long keys)
    {
        if (sets > SetsMax || keys > RepeatedKeysMax)
            throw new SqlException(SqlStates.TooComplex, $"GROUP BY can have {SetsMax} grouping sets with {RepeatedKeysMax} keys in all");
    }

    private Expression Has(GroupKey key, PlanColumn number) =>
        Scope.Resolver.Operator("=", MissingBits([key], number), new Constant(SqlValue.Int64(0), SqlType.Integer));

    // The result has a bit for each key that the set lacks. The last key has the lowest.
    private Expression MissingBits(IEnumerable<GroupKey> keys, PlanColumn number)
    {
        var positions = keys.Select(key => _positions[key]).ToList();
        var bits = _sets.Select(set => positions.Aggregate(0, (higher, position) => (2 * higher) + (set.Contains(position) ? 0 : 1)));
        return Scope.Resolver.Subscript(ArrayOf(bits), number.Reference);
    }

    private List<int[]> SetsOf(ExpressionSyntax item)
    {
        switch (item)
        {
            case KeywordCallSyntax { Keyword: "sets" } list:
                return Bounded(list.Arguments.SelectMany(SetsOf));
            case KeywordCallSyntax { Keyword: "cube" } cube:
                return Product(cube.Arguments.Select(part => (List<int[]>)[Bind(part), []]));
            case KeywordCallSyntax { Keyword: "rollup" } rollup:
                var parts = rollup.Arguments.Select(Bind).ToList();
                return Bounded(Enumerable.Range(0, parts.Count + 1).Select(cut => parts.SkipLast(cut).SelectMany(one => one).ToArray()));
            default:
                return [Bind(item)];
        }
    }

    // GROUP BY (a, b) means GROUP BY a, b.
    private int[] Bind(ExpressionSyntax syntax)
    {
        if (syntax is RowSyntax { HasKeyword: false } row)
            return [.. row.Fields.SelectMany(Bind)];
        BindingBudget.CheckListLength(++_writtenKeys, syntax.Offset);
        var (value, target) = _targets.BindGroupKey(syntax);
        Scope.Budget.Measure(value, syntax.Offset);
        var key = _hasSets && target is { } named ? new(value, named) : KeyOf(value, syntax.Offset);
        if (_positions.TryAdd(key, Keys.Count))
            Keys.Add(key);
        return [_positions[key]];
    }
}
