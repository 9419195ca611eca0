namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>Lists the columns of a tree of joins in one pass. If each join asked its inputs, it would copy their lists again.</summary>
internal static class JoinedColumns
{
    public static ImmutableArray<PlanColumn> Of(PlanNode join)
    {
        var columns = ImmutableArray.CreateBuilder<PlanColumn>();
        Add(join, columns);
        Interrupts.Check(columns.Count / 8);
        return columns.DrainToImmutable();
    }

    private static void Add(PlanNode node, ImmutableArray<PlanColumn>.Builder columns)
    {
        switch (node)
        {
            case JoinNode join:
                Add(join.Kind, join.Left, join.Right, columns);
                break;
            case ApplyNode apply:
                Add(apply.Kind, apply.Left, apply.Right, columns);
                break;
            case LookupJoinNode lookup:
                Add(lookup.Kind, lookup.Left, lookup.Right, columns);
                break;
            default:
                columns.AddRange(node.Columns);
                break;
        }
    }

    private static void Add(JoinKind kind, PlanNode left, PlanNode right, ImmutableArray<PlanColumn>.Builder columns)
    {
        Add(left, columns);
        if (kind is not (JoinKind.Semi or JoinKind.Anti))
        {
            Add(right, columns);
        }
    }
}
