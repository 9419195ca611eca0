using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Plans a join. Only inner joins, and semi joins that can become one, may change the order of their inputs.</summary>
internal static class JoinChoice
{
    public static Planned Plan(PhysicalPlanner planner, JoinNode join, Goal goal)
    {
        if (join.Kind == JoinKind.Inner)
        {
            return new JoinOrder(planner, join).Plan(goal);
        }

        var (left, conjuncts) = (join.Left.ColumnIds(), Conjuncts.Of(join.Condition));
        var step = new JoinStep(planner, join.Kind, left, JoinStep.HasOneRow(join.Left), join.Right, conjuncts);
        var forLeft = planner.IsHurried ? Goal.None : planner.Scale(goal.For(left), join, join.Left);
        var mayHashForGoal = forLeft.IsLimited && !step.MustLookUp && step.MayHashInOrder(planner.Estimates.RowsOf(join.Left));
        return planner.Cheapest(
            goal,
            step.HasLookup ? step.LookUp(planner.Plan(join.Left, forLeft)) : null,
            step.MustLookUp ? null : step.Hash(planner.Plan(join.Left, Goal.None)),
            mayHashForGoal ? step.Hash(planner.Plan(join.Left, forLeft)) : null,
            planner.IsHurried || AsInner(join, conjuncts) is not { } inner ? null : new JoinOrder(planner, inner).Plan(goal));
    }

    /// <summary>Makes <c>x IN (…)</c> an inner join with the distinct values, so that the join can begin there.</summary>
    private static JoinNode? AsInner(JoinNode join, List<Expression> conjuncts)
    {
        var keys = Conjuncts.FindKeys(conjuncts, join.Left.ColumnIds().Contains, join.Right.ColumnIds().Contains);
        return join.Kind != JoinKind.Semi || keys.IsEmpty || keys.Length < conjuncts.Count
            || conjuncts.Exists(item => item is Prefilter || !item.IsMovable())
            ? null
            : new(JoinKind.Inner, join.Left, new DistinctNode(join.Right, [.. keys.Select(key => key.Right)]), join.Condition);
    }
}
