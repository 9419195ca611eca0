using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Copies a limit below the nodes that would read all their rows although only the first are needed: the branches of a sorted UNION ALL,
/// windows that need few later rows, and the inputs of a cross join. An index can then give these rows.
/// </summary>
internal static class LimitPushdown
{
    /// <summary>Rewrites a node whose conditions are placed.</summary>
    public static PlanNode Apply(PlanNode node) => node switch
    {
        LimitNode limit when RowsOf(limit) is { } rows =>
            limit with { Input = ReplaceSource(limit.Input, [], (source, order) => KeepFirst(source, rows, order))! },
        FilterNode { Input: WindowNode window } filter when !filter.Condition.HasEffects() =>
            LastOf(filter, window, WindowKind.RowNumber) is { } row ? filter with { Input = Shorten(window, row, keepsTies: false) }
            : LastOf(filter, window, WindowKind.Rank) is { } rank ? filter with { Input = Shorten(window, rank, keepsTies: true) }
            : node,
        _ => node,
    };

    /// <summary>Returns the rows that a limit takes from its input, or null. A sum of parameters could overflow.</summary>
    public static Expression? RowsOf(LimitNode limit) => (limit.Count, limit.Offset) switch
    {
        (Constant { Value.IsNull: false } or Parameter or Cast { Operand: Parameter }, null) => limit.Count,
        (Constant { Value: { IsNull: false, AsInt64: >= 0 and var count } }, Constant { Value: { IsNull: false, AsInt64: var offset } })
            when offset >= 0 && offset <= long.MaxValue - count => NumberOf(count + offset),
        _ => null,
    };

    /// <summary>Replaces the first node below the sort and the projections of a limit. Returns null if the function does.</summary>
    /// <param name="node">The input of the limit.</param>
    /// <param name="order">The order in which the limit takes its rows.</param>
    /// <param name="replace">Gets that node, and the order in its columns.</param>
    public static PlanNode? ReplaceSource(
        PlanNode node, ImmutableArray<SortKey> order, Func<PlanNode, ImmutableArray<SortKey>, PlanNode?> replace)
    {
        PlanTraversal.CheckStack();
        var below = node switch
        {
            SortNode sort when order.IsEmpty && sort.Keys.All(static key => key.Value.MayBeCopied()) => sort.Keys,
            ProjectNode project when !project.Expressions().Exists(Effects.HasEffects) => Rename(order, project.Items),
            _ => null,
        };
        return below is not { } keys ? replace(node, order)
            : ReplaceSource(node.Inputs[0], keys, replace) is { } input ? (UnaryNode)node with { Input = input } : null;
    }

    /// <summary>Returns an order for the input of a projection; null if a key is computed there, or has another collation.</summary>
    private static ImmutableArray<SortKey>? Rename(ImmutableArray<SortKey> order, IEnumerable<Projection> items)
    {
        ImmutableArray<SortKey> renamed =
        [
            .. order.Select(key => items.FirstOrDefault(item => key.Value is ColumnRef column && column.Column == item.Column.Id)
                is { Value: ColumnRef source } && source.Type == key.Value.Type ? key with { Value = source } : null).OfType<SortKey>(),
        ];
        return renamed.Length == order.Length ? renamed : null;
    }

    private static Constant NumberOf(long rows) => new(SqlValue.Int64(rows), SqlType.BigInt);

    // Returns the highest result of a function that passes a filter; null if it has no bound.
    private static Constant? LastOf(FilterNode filter, WindowNode window, WindowKind kind) =>
        Conjuncts.Of(filter.Condition).Min(conjunct => BoundOf(conjunct, window, kind)) is { } last ? NumberOf(Math.Max(last, 0)) : null;

    private static long? BoundOf(Expression conjunct, WindowNode window, WindowKind kind) =>
        conjunct is Comparison
        {
            Operator: ComparisonOperator.Less or ComparisonOperator.LessOrEqual or ComparisonOperator.Equal,
            Left: ColumnRef column,
            Right: Constant { Type.IsInteger: true, Value.IsNull: false } last,
        }
        && window.Functions.Any(function => function.Column.Id == column.Column && function.Kind == kind)
            ? last.Value.AsInt64
            : null;

    /// <summary>Returns a plan with the same first rows in an order. It may lack later ones.</summary>
    private static PlanNode KeepFirst(PlanNode node, Expression rows, ImmutableArray<SortKey> order) => node switch
    {
        SetOperationNode { Operator: SetOperator.Union, All: true } set when !order.IsEmpty && MaySkipRows(set) =>
            set with { Left = LimitBranch(set, set.Left, rows, order), Right = LimitBranch(set, set.Right, rows, order) },
        WindowNode window when Follows(window, order) => Shorten(window, rows, keepsTies: false),
        JoinNode { Kind: JoinKind.Inner, Condition: null } join when order.IsEmpty && MaySkipRows(join) =>
            join with { Left = Limit(join.Left, rows, []), Right = Limit(join.Right, rows, []) },
        _ => node,
    };

    /// <summary>Returns a plan that has at least the first rows of a window, and no row with wrong results.</summary>
    /// <param name="keepsTies">Whether it must also have the peers of the last of these.</param>
    private static PlanNode Shorten(WindowNode window, Expression rows, bool keepsTies)
    {
        if (window is not { FirstRows: null, Partition: [] } || !AreColumns(window.Order) || !MaySkipRows(window)
            || InputRowsOf(window, rows) is not { } needed)
        {
            return window;
        }

        var readsAhead = !ReferenceEquals(needed, rows);
        var needsPeers = (keepsTies || window.Functions.Any(ReadsPeers)) && !HasNoPeers(window);
        if (needsPeers && (window.Order.IsEmpty || (keepsTies && readsAhead)))
        {
            return window;
        }

        // A limit is better than the window's own count, because replicas can then sort the rows.
        var shorter = needsPeers
            ? window with { Input = new SortNode(window.Input, window.Order), FirstRows = needed }
            : window with { Input = Limit(window.Input, needed, window.Order) };
        return readsAhead ? new LimitNode(shorter, rows, Offset: null) : shorter;
    }

    private static PlanNode LimitBranch(SetOperationNode set, PlanNode branch, Expression rows, ImmutableArray<SortKey> order) =>
        Rename(order, set.ItemsOf(branch)) is { } keys ? Limit(branch, rows, keys) : branch;

    private static PlanNode Limit(PlanNode node, Expression rows, ImmutableArray<SortKey> order) =>
        Apply(new LimitNode(order.IsEmpty ? node : new SortNode(node, order), rows, Offset: null));

    private static bool AreColumns(ImmutableArray<SortKey> order) => order.All(static key => key.Value is ColumnRef);

    // Returns the rows that the first results of a window need, without their peers; null if there is no bound.
    private static Expression? InputRowsOf(WindowNode window, Expression rows) =>
        window.Functions.Select(RowsAheadOf).DefaultIfEmpty(0).Max() switch
        {
            0 => rows,
            < int.MaxValue and var ahead when rows is Constant { Value.AsInt64: >= 0 and < int.MaxValue and var count } =>
                NumberOf(count + ahead),
            _ => null,
        };

    // Returns how many later rows a function reads; the highest number if that is not known.
    private static long RowsAheadOf(WindowColumn function) => function switch
    {
        { Kind: WindowKind.Lag or WindowKind.Lead, Arguments: var arguments } =>
            (arguments is [_] ? 1 : CountOf(arguments[1])) is { } offset ? (function.Kind == WindowKind.Lead ? offset : 0) : long.MaxValue,
        _ when !HasFrame(function) => NumbersRows(function) ? 0 : long.MaxValue,
        { Frame.Frame.End: <= FrameBound.CurrentRow } => 0,
        { Frame.Frame: { Unit: FrameUnit.Rows, End: FrameBound.Following } } => CountOf(function.Frame.End) ?? long.MaxValue,
        _ => long.MaxValue,
    };

    private static long? CountOf(Expression? offset) =>
        offset is Constant { Value: { IsNull: false, AsInt64: >= 0 and var count } } ? count : null;

    private static bool HasFrame(WindowColumn function) =>
        function.Kind is WindowKind.Aggregate or WindowKind.FirstValue or WindowKind.LastValue or WindowKind.NthValue;

    private static bool ReadsPeers(WindowColumn function) => HasFrame(function) && function.Frame.Frame.Unit != FrameUnit.Rows;

    private static bool NumbersRows(WindowColumn function) =>
        function.Kind is WindowKind.RowNumber or WindowKind.Rank or WindowKind.DenseRank;

    private static bool HasNoPeers(WindowNode window) => window.Input.AsTable() is var (scan, _) && !scan.Table.PrimaryKey.IsEmpty
        && scan.Table.KeyOf(null).All(part => window.Order.Any(key => key.Value == scan.WithOwnColumns(part.ValueIn(scan.Table))));

    private static bool Follows(WindowNode window, ImmutableArray<SortKey> order) => window.Order.Take(order.Length).SequenceEqual(order)
        || (order is [{ Descending: false, Value: ColumnRef column }]
            && window.Functions.Any(one => one.Column.Id == column.Column && NumbersRows(one)));

    private static bool MaySkipRows(PlanNode node) => !node.HasEffects() && !node.Descendants().Any(static part => part is LockNode);
}
