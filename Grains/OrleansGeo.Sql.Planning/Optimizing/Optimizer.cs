using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Rewrites a bound query by rules that never make it slower, and then chooses a plan by costs. A rule may reorder or add the columns of
/// a join, because a projection stands between each join and a node that takes columns by position.
/// </summary>
internal static class Optimizer
{
    /// <summary>Planning cannot yield. Several rules look at a subtree once for each node above it, and this bounds that work.</summary>
    private const long WorkMax = 2_000_000;

    /// <summary>Returns the plan with exactly the columns of the result, in their order.</summary>
    public static PlanNode AddResultProjection(BoundQuery query) => new ProjectNode(
        query.Root,
        [.. query.Columns.Select((column, index) => new Projection(column with { Id = query.ColumnCount + index }, column.Reference))]);

    public static PlanNode Optimize(BoundQuery query, TimeSettings times, IPlanFacts facts, KnownValues values)
    {
        var plan = CteInlining.Apply(AddResultProjection(query));
        if (Measure(plan, depth: 1).Work > WorkMax)
        {
            throw new SqlException(SqlStates.TooComplex, "the statement is too complex to plan; make it shorter, or nest it less deeply");
        }

        var rewritten = Rewrite(plan, new(times));
        if (values.ExactParameters is [_, ..] parameters && IndexLiterals.Find([.. rewritten.Descendants()]) is [_, ..] needed)
        {
            rewritten = Rewrite(plan, new(times) { Parameters = needed.ToDictionary(static index => index, index => parameters[index]) });
        }

        return new PhysicalPlanner(rewritten, query.ColumnCount + query.Columns.Length, facts, values).PlanStatement();
    }

    private static PlanNode Rewrite(PlanNode plan, ConstantFolding folding)
    {
        plan = folding.Apply(plan);
        plan = RewriteBottomUp(plan, node => LateProjection.Apply(SemiJoins.Apply(JoinForms.Apply(CompositeTypeJoins.Apply(node)))));
        plan = RewriteBottomUp(plan, OrFactors.Apply);
        plan = RewriteBottomUp(plan, FilterPushdown.Apply);
        return RewriteBottomUp(new ColumnPruning().Apply(plan), node => OneRowJoin.Apply(LimitPushdown.Apply(node)));
    }

    private static PlanNode RewriteBottomUp(PlanNode node, Func<PlanNode, PlanNode> rule) =>
        rule(node.MapChildren(child => RewriteBottomUp(child, rule)));

    private static (long Work, int Nodes) Measure(PlanNode node, int depth)
    {
        PlanTraversal.CheckStack();
        var (work, nodes) = (0L, 1);
        foreach (var child in node.Inputs.Concat(node.Subqueries().Select(query => query.Plan)))
        {
            var below = Measure(child, depth + 1);
            (work, nodes) = (work + below.Work, nodes + below.Nodes);
        }

        // A condition may be copied to each node below it.
        var parts = 1L + (node.Inputs.IsEmpty ? node.Columns.Length : 0) + node.Expressions().Sum(item => item.Descendants().Count());
        return (work + (parts * (depth + (node is FilterNode or JoinNode or ApplyNode ? nodes : 0))), nodes);
    }
}
