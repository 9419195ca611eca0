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
        WindowNode window => WindowLimits.WithoutFixedKeys(window),
        FilterNode { Input: WindowNode window } filter when !filter.Condition.HasEffects() =>
            filter with { Input = WindowLimits.ForFilter(window, filter.Condition) },
        _ => node,
    };

    /// <summary>Returns the rows that a limit takes from its input, or null. A sum of parameters could overflow.</summary>
    public static Expression? RowsOf(LimitNode limit) => (limit.Count, limit.Offset) switch
    {
        _ when !limit.Ties.IsEmpty => null,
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

    /// <summary>Returns the first rows of a plan in an order, with the limit copied into that plan.</summary>
    public static PlanNode Limit(PlanNode node, Expression rows, ImmutableArray<SortKey> order) => Apply(LimitNode.Of(node, rows, order));

    public static bool MaySkipRows(PlanNode node) => !node.HasEffects() && !node.Descendants().Any(static part => part is LockNode);

    public static Constant NumberOf(long rows) => new(SqlValue.Int64(rows), SqlType.BigInt);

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

    /// <summary>Returns a plan with the same first rows in an order. It may lack later ones.</summary>
    private static PlanNode KeepFirst(PlanNode node, Expression rows, ImmutableArray<SortKey> order) => node switch
    {
        SetOperationNode { Operator: SetOperator.Union, All: true } set when !order.IsEmpty && MaySkipRows(set) =>
            set with { Left = LimitBranch(set, set.Left, rows, order), Right = LimitBranch(set, set.Right, rows, order) },
        WindowNode window => WindowLimits.ForLimit(window, rows, order),
        JoinNode { Kind: JoinKind.Inner, Condition: null } join when order.IsEmpty && MaySkipRows(join) =>
            join with { Left = Limit(join.Left, rows, []), Right = Limit(join.Right, rows, []) },
        _ => node,
    };

    private static PlanNode LimitBranch(SetOperationNode set, PlanNode branch, Expression rows, ImmutableArray<SortKey> order) =>
        Rename(order, set.ItemsOf(branch)) is { } keys ? Limit(branch, rows, keys) : branch;
}
