using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Guesses the <see cref="Reach"/> of a logical plan from its conditions.</summary>
internal static class RowEstimate
{
    /// <summary>Tells if the rows are so few that looking up each is cheaper than reading another table.</summary>
    public static bool IsRestricted(this Reach reach) => reach <= Reach.Matched;

    /// <summary>Returns the scan and the conjuncts of a table with at most a filter.</summary>
    public static (ScanNode Scan, List<Expression> Conjuncts)? AsTable(this PlanNode node) => node switch
    {
        ScanNode scan => (scan, []),
        FilterNode { Input: ScanNode scan } filter => (scan, Conjuncts.Of(filter.Condition)),
        _ => null,
    };

    public static Reach Of(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node.AsTable() is var (scan, conjuncts) ? AccessChoice.Choose(scan, conjuncts, []).Reach : node switch
        {
            ValuesNode { Rows.Length: <= 1 } or AggregateNode { Keys.IsEmpty: true } => Reach.One,
            ValuesNode or TableFunctionNode or WorkTableNode or LimitNode { Count: not null } => Reach.Few,
            SystemScanNode { Table.IsEmpty: true } => Reach.Few,
            FilterNode filter when SystemLookups.Find(filter) is not null => Reach.Few,
            CteScanNode or CopyNode or SystemScanNode => Reach.Range,
            FilterNode filter => Min(Of(filter.Input), Reach.Filtered),
            UnaryNode unary => Of(unary.Input),
            WithNode with => Of(with.Body),
            JoinNode { Kind: JoinKind.Inner or JoinKind.Semi } join => Max(Min(Of(join.Left), Of(join.Right)), Reach.Few),
            JoinNode { Kind: JoinKind.Full } or SetOperationNode => Max(node.Inputs.Max(Of), Reach.Few),
            _ => Max(Of(node.Inputs[0]), Reach.Few),
        };
    }

    private static Reach Min(Reach x, Reach y) => x < y ? x : y;

    private static Reach Max(Reach x, Reach y) => x > y ? x : y;
}
