using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Reads one row first, so that its values can narrow an index of a table. The row is a side of a join, as for the newest orders of the
/// customer with an address, or the result of a subquery, as in <c>(a, b) &gt; (SELECT …)</c>.
/// </summary>
internal sealed class OneRowJoin(PlanNode row, ScanNode scan, List<Expression> conjuncts)
{
    /// <summary>Rewrites a comparison with a subquery, if it finds one row by a key, or begins a page of an index.</summary>
    public static PlanNode Apply(PlanNode node) => node switch
    {
        LimitNode limit => MoveLimit(limit, FindSubquery) ?? node,
        _ => FindSubquery(node)?.TryFindByKey() ?? node,
    };

    /// <summary>Moves a limit into a join, whose look-up would read all matches. Returns null if no index has them in order.</summary>
    public static LimitNode? TryRewrite(LimitNode limit) => MoveLimit(limit, FindJoin);

    private static LimitNode? MoveLimit(LimitNode limit, Func<PlanNode, OneRowJoin?> find) => LimitPushdown.RowsOf(limit) is { } rows
        && LimitPushdown.ReplaceSource(limit.Input, [], (node, order) => find(node)?.TryReadPage(rows, order)) is { } input
            ? limit with { Input = input }
            : null;

    private static OneRowJoin? FindSubquery(PlanNode node) =>
        node.AsTable() is var (scan, all)
        && all.FindAll(Conjuncts.HasCorrelatedSubquery) is [Subquery { Kind: SubqueryKind.Scalar, IsVolatile: false } query]
        && query.Plan is ProjectNode { Items: [var test], Input: var row }
        && !Decorrelation.IsCorrelated(row, scan.ColumnIds()) && !row.ColumnIds().Overlaps(scan.ColumnIds())
            ? TryCreate(row, scan, [.. all.Where(item => !ReferenceEquals(item, query)), .. Conjuncts.Of(test.Value)])
            : null;

    private static OneRowJoin? FindJoin(PlanNode node)
    {
        var filter = node as FilterNode;
        return (filter?.Input ?? node) is JoinNode { Kind: JoinKind.Inner } join
            ? With(join.Left, join.Right) ?? With(join.Right, join.Left)
            : null;

        OneRowJoin? With(PlanNode row, PlanNode table) => table.AsTable() is var (scan, own)
            ? TryCreate(row, scan, [.. own, .. Conjuncts.Of(join.Condition), .. Conjuncts.Of(filter?.Condition)])
            : null;
    }

    private static OneRowJoin? TryCreate(PlanNode row, ScanNode scan, List<Expression> conjuncts)
    {
        if (!conjuncts.TrueForAll(Conjuncts.IsRepeatable) || !JoinStep.HasOneRow(row))
        {
            return null;
        }

        // A conjunct that reads neither side decides whether the row is read. Those that can fail are tested last, as in a look-up.
        var readsSide = conjuncts.ToLookup(item => item.Reads(row.ColumnIds()) || item.Reads(scan.ColumnIds()));
        return new(Conjuncts.Attach(row, [.. readsSide[false]]), scan, [.. readsSide[true].OrderBy(static item => !item.IsMovable())]);
    }

    private ApplyNode? TryFindByKey() =>
        FindWays([]).Any(static access => access.IsOneRow) ? Join(Conjuncts.Attach(scan, conjuncts)) : null;

    private ApplyNode? TryReadPage(Expression rows, ImmutableArray<SortKey> order) =>
        scan.Locking == RowLocking.None && !order.Any(key => key.Value.Reads(row.ColumnIds()))
        && FindWays(order).Any(static access => access is { IsOneRow: false, Sorted: > 0 })
            ? Join(LimitNode.Of(Conjuncts.Attach(scan, conjuncts), rows, order))
            : null;

    // Returns the ways whose spans depend on the row.
    private IEnumerable<Access> FindWays(ImmutableArray<SortKey> order) => new AccessPaths(scan, conjuncts).Find(order).Where(access =>
        access.Path.Prefix.Concat(access.Path.Bounds).SelectMany(static used => used.Values).Any(value => value.Reads(row.ColumnIds())));

    private ApplyNode Join(PlanNode matches) => new(JoinKind.Inner, row, matches, Condition: null);
}
