using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Rewrites a bound query by rules. It uses no statistics, so a plan does not change with the data.</summary>
internal static class Optimizer
{
    /// <summary>Returns the plan with exactly the columns of the result, in their order.</summary>
    public static PlanNode AddResultProjection(BoundQuery query) => new ProjectNode(
        query.Root, [.. query.Columns.Select((column, index) => new Projection(column with { Id = query.ColumnCount + index }, column.Reference))]);

    public static PlanNode Optimize(BoundQuery query) => AddResultProjection(query);
}
