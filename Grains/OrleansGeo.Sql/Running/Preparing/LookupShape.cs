using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Recognises a lookup: a query that returns columns of the row with a key or unique value, and has no other condition. Once the row is
/// found, it returns exactly that row and cannot fail. So the node can count it before the row is decoded. Pure.
/// </summary>
internal static class LookupShape
{
    public static bool Fits(ImmutableArray<PreparedQuery> queries)
    {
        if (queries is not [{ Command: "SELECT", LocksRows: false, UsesSequences: false, Plan: var plan }]
            || FlatOperator.ScanOf(plan) is not { } scan)
        {
            return false;
        }

        // The filters repeat the conditions of the key.
        var nodes = plan.Descendants().ToList();
        return nodes.OfType<FilterNode>().Sum(static filter => CountConditions(filter.Condition)) <= scan.Access.Prefix.Length
            && nodes.OfType<ProjectNode>().SelectMany(static project => project.Items).All(static item => item.Value is ColumnRef)
            && nodes.SelectMany(static node => node.Expressions()).SelectMany(PlanTraversal.Descendants)
                .All(static part => part is ColumnRef or Parameter or Constant or Cast or Comparison or And);
    }

    private static int CountConditions(Expression condition) => condition is And all ? all.Operands.Sum(CountConditions) : 1;
}
