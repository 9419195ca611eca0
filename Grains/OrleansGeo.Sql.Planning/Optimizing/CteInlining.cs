using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Puts a common table expression that is read once in the place of its reader, so that conditions reach its tables.</summary>
internal static class CteInlining
{
    public static PlanNode Apply(PlanNode root)
    {
        var readers = root.Descendants().OfType<CteScanNode>().CountBy(scan => scan.Id).ToDictionary();
        var locksRows = root.Descendants().OfType<LockNode>().Any();
        var inlined = new Dictionary<int, PlanNode>();
        return Inline(root);

        PlanNode Inline(PlanNode node)
        {
            PlanTraversal.CheckStack();
            switch (node)
            {
                case WithNode { Writes: false } with when !readers.ContainsKey(with.Id):
                    return Inline(with.Body);
                case WithNode { Materialized: false } with when readers[with.Id] == 1 && !with.Definition.IsVolatile():
                    inlined[with.Id] = locksRows ? Fence(Inline(with.Definition)) : Inline(with.Definition);
                    return Inline(with.Body);
                case CteScanNode scan when inlined.TryGetValue(scan.Id, out var definition):
                    return new ProjectNode(
                        definition, [.. scan.Output.Zip(definition.Columns, (to, from) => new Projection(to, from.Reference))]);
                default:
                    return node.MapChildren(Inline);
            }
        }
    }

    // A query with FOR UPDATE also locks the rows that its reader leaves out. No condition moves through a limit.
    private static PlanNode Fence(PlanNode definition) =>
        definition.Descendants().Any(node => node is LockNode) ? new LimitNode(definition, null, null) : definition;
}
