using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Finds the parts of correlated subqueries, lateral joins and recursions that are the same in each run, and stores them in hash tables. So
/// a table without a fitting index is read once.
/// </summary>
internal sealed class CachePlacement(Invariance invariance)
{
    /// <summary>Places caches in a physical plan, but not in its subqueries.</summary>
    public PlanNode Apply(PlanNode node, bool isRepeated)
    {
        PlanTraversal.CheckStack();
        if (isRepeated && IsStorable(node))
        {
            return node is ValuesNode or CteScanNode ? node : new CacheNode(Apply(node, isRepeated: false), [], []);
        }

        return node switch
        {
            FilterNode filter when isRepeated && CacheByKeys(filter) is { } cached => cached,
            JoinNode { Kind: not JoinKind.Full, Keys.IsEmpty: false } join when isRepeated && IsStorable(join.Right) => join with
            {
                Left = Apply(join.Left, isRepeated),
                Right = new CacheNode(Apply(join.Right, isRepeated: false), [.. join.Keys.Select(key => key.Right)], []),
            },
            LookupJoinNode join => join with { Left = Apply(join.Left, isRepeated) },
            ApplyNode { Right: TableFunctionNode } apply => apply with { Left = Apply(apply.Left, isRepeated) },
            ApplyNode apply => apply with
            {
                Left = Apply(apply.Left, isRepeated),
                Right = Apply(apply.Right, isRepeated || !JoinStep.HasOneRow(apply.Left)),
            },
            RecursiveUnionNode union => union with { Anchor = Apply(union.Anchor, isRepeated), Step = Apply(union.Step, isRepeated: true) },
            WithNode with => with with
            {
                Definition = Apply(with.Definition, isRepeated && !invariance.IsInvariant(with.Definition)),
                Body = Apply(with.Body, isRepeated),
            },
            _ => node.Map(input => Apply(input, isRepeated), expression => expression),
        };
    }

    private bool IsStorable(PlanNode node) => invariance.IsInvariant(node) && !node.IsVolatile();

    private PlanNode? CacheByKeys(FilterNode filter)
    {
        var input = filter.Input is not ScanNode scan ? filter.Input : scan with
        {
            Access = scan.Access with { Hints = scan.Access.Hints.RemoveAll(hint => hint.Values.Any(v => v.FindColumns().Count > 0)) },
        };
        if (!IsStorable(input))
        {
            return null;
        }

        var (own, conjuncts) = (input.ColumnIds(), Conjuncts.Of(filter.Condition));
        var isShared = conjuncts.ToLookup(
            item => item.IsMovable() && !item.HasSubquery() && item.FindColumns().TrueForAll(c => own.Contains(c.Column)));
        var keys = Conjuncts.FindKeys(conjuncts, id => !own.Contains(id), own.Contains);
        var stored = Conjuncts.Attach(Apply(input, isRepeated: false), [.. isShared[true]]);
        return Conjuncts.Attach(
            new CacheNode(stored, [.. keys.Select(key => key.Right)], [.. keys.Select(key => key.Left)]), [.. isShared[false]]);
    }
}
