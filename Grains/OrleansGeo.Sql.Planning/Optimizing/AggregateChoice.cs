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

    // A value that can fail is computed only for the rows that pass the other conditions.
    private static List<Expression> WithoutNulls(Expression value, List<Expression> conjuncts) =>
        value.IsMovable() ? [new Not(new IsNull(value)), .. conjuncts] : [.. conjuncts, new Not(new IsNull(value))];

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
        if (node is not { Keys: [], Aggregates.Length: > 0 and <= ExtremesMax }
            || (node.Aggregates.Length > 1 && !node.Input.Descendants().SelectMany(PlanTraversal.Expressions).All(Conjuncts.IsRepeatable)))
        {
            return null;
        }

        PlanNode? all = null;
        foreach (var aggregate in node.Aggregates)
        {
            if (aggregate is not { Filter: null, Call: { Function.Name: ("min" or "max") and var name, Arguments: [var value] } }
                || PlanFirstRows(node.Input, new([new(value, Descending: name == "max", NullsFirst: false)], Rows: 1)) is not { } first)
            {
                return null;
            }

            all = all is null ? first : new SetOperationNode(SetOperator.Union, All: true, node.Input.Columns, all, first);
        }

        return all;
    }

    // Returns a plan for some rows of an input, among which is the first by the key of the goal that is not null. It needs an index.
    private PlanNode? PlanFirstRows(PlanNode input, Goal goal)
    {
        PlanTraversal.CheckStack();
        return goal.Order is not [{ Value: var value }] || !value.IsRepeatable() ? null : input switch
        {
            ProjectNode project when !project.Expressions().Exists(Effects.HasEffects) =>
                Below(project.Input, project.Items) is { } rows ? project with { Input = rows } : null,
            SetOperationNode { Operator: SetOperator.Union, All: true } set =>
                (Below(set.Left, set.ItemsOf(set.Left)), Below(set.Right, set.ItemsOf(set.Right))) is ({ } left, { } right)
                    ? set with { Left = left, Right = right }
                    : null,
            _ when input.AsTable() is var (scan, conjuncts)
                && new AccessChoice(planner, scan, WithoutNulls(value, conjuncts)).Plan(goal) is { Sorted: > 0 } sorted =>
                new LimitNode(sorted.Node, new Constant(SqlValue.Int64(1), SqlType.BigInt), null),
            _ => null,
        };

        // A column of a union may have another collation than those of its branches.
        PlanNode? Below(PlanNode source, ImmutableArray<Projection> items) =>
            items.Any(static one => one.Column.Type.Collation != one.Value.Type.Collation) ? null : PlanFirstRows(source, goal.For(items));
    }
}
