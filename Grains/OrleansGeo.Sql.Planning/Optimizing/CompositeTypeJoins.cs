using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Removes a system table from a join that looks for the relations of composite types, because no row can match. Drivers make such joins
/// when they load the types. Their query then depends on no definition, and a node can answer it alone.
/// </summary>
internal static class CompositeTypeJoins
{
    public static PlanNode Apply(PlanNode node)
    {
        if (node is not JoinNode { Kind: JoinKind.Inner or JoinKind.Left, Right: SystemScanNode right } join)
        {
            return node;
        }

        var (zeros, relations) = (Find(join.Left, SystemColumnRole.CompositeRelation), Find(right, SystemColumnRole.Relation));
        return Conjuncts.FindKeys(Conjuncts.Of(join.Condition), zeros.Contains, relations.Contains)
            .Any(key => key is { Left: ColumnRef, Right: ColumnRef }) ? join with { Right = new ValuesNode(right.Columns, []) } : node;
    }

    private static HashSet<int> Find(PlanNode plan, SystemColumnRole role) =>
    [
        .. plan.Descendants(entersSubqueries: false).OfType<SystemScanNode>()
            .SelectMany(scan => scan.Output.Where((_, i) => scan.Table.Columns[scan.Positions[i]].Role == role))
            .Select(column => column.Id),
    ];
}
