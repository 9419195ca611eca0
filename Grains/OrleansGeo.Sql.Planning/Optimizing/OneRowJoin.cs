using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Moves a limit into the join of one row and a table, such as the newest orders of the customer with an address, or the page after a row.
/// A look-up would read all matches, although an index has them in order.
/// </summary>
internal static class OneRowJoin
{
    /// <summary>Returns a logical plan with the same result, or null.</summary>
    public static LimitNode? TryRewrite(LimitNode limit) => LimitPushdown.RowsOf(limit) is { } rows
        && LimitPushdown.ReplaceSource(limit.Input, [], (node, order) => TryMove(node, rows, order)) is { } input
            ? limit with { Input = input }
            : null;

    private static ApplyNode? TryMove(PlanNode node, Expression rows, ImmutableArray<SortKey> order)
    {
        var filter = node as FilterNode;
        if (order.IsEmpty || (filter?.Input ?? node) is not JoinNode { Kind: JoinKind.Inner } join)
        {
            return null;
        }

        List<Expression> tests = [.. Conjuncts.Of(join.Condition), .. Conjuncts.Of(filter?.Condition)];
        return TryMove(join.Left, join.Right, tests, rows, order) ?? TryMove(join.Right, join.Left, tests, rows, order);
    }

    private static ApplyNode? TryMove(PlanNode one, PlanNode table, List<Expression> tests, Expression rows, ImmutableArray<SortKey> order)
    {
        var given = one.ColumnIds();
        if (table.AsTable() is not ({ Locking: RowLocking.None } scan, var own) || !own.Concat(tests).All(Conjuncts.IsRepeatable)
            || order.Any(key => key.Value.Reads(given)) || !JoinStep.HasOneRow(one))
        {
            return null;
        }

        // The conjuncts that can fail are tested last, as in a look-up.
        List<Expression> all = [.. own.Concat(tests).OrderBy(static item => !item.IsMovable())];
        var hasIndex = new AccessPaths(scan, all).Find(order).Any(access => access is { IsOneRow: false, Sorted: > 0 }
            && access.Path.Prefix.Concat(access.Path.Bounds).Any(used => used.Values.Any(value => value.Reads(given))));
        var first = new LimitNode(new SortNode(Conjuncts.Attach(scan, all), order), rows, Offset: null);
        return hasIndex ? new(JoinKind.Inner, one, first, null) : null;
    }
}
