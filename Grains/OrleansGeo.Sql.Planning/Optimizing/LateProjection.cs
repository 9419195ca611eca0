using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Runs the subqueries of a select list only for the rows that remain after ORDER BY and LIMIT.</summary>
internal static class LateProjection
{
    public static PlanNode Apply(PlanNode node)
    {
        if (node is not LimitNode { Input: SortNode { Input: ProjectNode project } sort } limit)
        {
            return node;
        }

        var keys = sort.Keys.SelectMany(key => key.Value.FindColumns()).Select(column => column.Column).ToHashSet();
        if (!project.Items.Any(IsLate))
        {
            return node;
        }

        var early = project.Items.Where(item => !IsLate(item)).Concat(project.Input.Columns.Select(Projection.Keep));
        var sorted = sort with { Input = project with { Items = [.. early.DistinctBy(item => item.Column.Id)] } };
        ImmutableArray<Projection> items = [.. project.Items.Select(item => IsLate(item) ? item : Projection.Keep(item.Column))];

        // The rows that OFFSET skips have their effects too.
        return items.Any(item => item.Value.HasEffects())
            ? limit with { Input = new ProjectNode(sorted, items) }
            : new ProjectNode(limit with { Input = sorted }, items);

        bool IsLate(Projection item) =>
            item.Value.HasSubquery() && !keys.Contains(item.Column.Id) && (!item.Value.HasEffects() || ReadsTables(item.Value));
    }

    // PostgreSQL delays only the subqueries that it takes for expensive.
    private static bool ReadsTables(Expression value) =>
        value.Contains(node => node is Subquery query && query.Plan.Descendants().Any(part => part is ScanNode));
}
