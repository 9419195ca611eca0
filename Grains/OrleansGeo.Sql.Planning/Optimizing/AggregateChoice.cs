using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Chooses how an aggregate gets its rows: all in any order, sorted by its keys, or only the ends of indexes.</summary>
internal sealed class AggregateChoice(PhysicalPlanner planner, AggregateNode node)
{
    private const int ExtremesMax = 8;

    public Planned Plan(Goal goal)
    {
        if (PlanExtremes() is { } extremes)
        {
            return new(node with { Input = extremes });
        }

        return planner.Cheapest(goal, new Planned(node with { Input = planner.Plan(node.Input, Goal.None).Node }), PlanStreaming(goal));
    }

    // Only a limit makes this cheaper, because replicas cannot group rows that must keep their order.
    private Planned? PlanStreaming(Goal goal)
    {
        if (!goal.IsLimited || node.Keys.IsEmpty || planner.IsHurried || node.HasEffects())
        {
            return null;
        }

        var own = goal.Order.IsEmpty ? goal with { Order = [new(node.Keys[0].Column.Reference, false, NullsFirst: true)] } : goal;

        // An expression on a key may tell equal values apart, such as 1.0 and 1.00.
        var forInput = (own with { Order = [.. own.Order.TakeWhile(static key => key.Value is ColumnRef)] }).For(node.Keys);
        if (forInput.Order.IsEmpty || planner.Plan(node.Input, planner.Scale(forInput, node, node.Input)) is not { Sorted: > 0 } input)
        {
            return null;
        }

        return new(node with { Input = input.Node, InputOrder = forInput.Order[..input.Sorted] }, goal.Order.IsEmpty ? 0 : input.Sorted);
    }

    // The first entries of some indexes include the row with each extreme. The other rows among them change no min or max.
    private PlanNode? PlanExtremes()
    {
        if (node is not { Keys: [], Aggregates.Length: > 0 and <= ExtremesMax } || node.Input.AsTable() is not var (scan, conjuncts)
            || (node.Aggregates.Length > 1 && !conjuncts.TrueForAll(Conjuncts.IsRepeatable)))
        {
            return null;
        }

        PlanNode? all = null;
        foreach (var aggregate in node.Aggregates)
        {
            if (aggregate is not { Filter: null, Call: { Function.Name: "min" or "max", Arguments: [ColumnRef column] } call })
            {
                return null;
            }

            var key = new SortKey(column, Descending: call.Function.Name == "max", NullsFirst: false);
            var sorted = new AccessChoice(planner, scan, [new Not(new IsNull(column)), .. conjuncts]).Plan(new([key], Rows: 1));
            if (sorted.Sorted == 0)
            {
                return null;
            }

            var first = new LimitNode(sorted.Node, new Constant(SqlValue.Int64(1), SqlType.BigInt), null);
            all = all is null ? first : scan.Unite(all, first);
        }

        return all;
    }
}
