using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Explaining;

/// <summary>A plan with the estimates that EXPLAIN shows. They are made while it is planned, from the same statistics.</summary>
internal sealed class Explanation
{
    private readonly PlanNode _plan;
    private readonly ExplainOptions _options;
    private readonly Dictionary<PlanNode, double?> _estimatedRows = new(ReferenceEqualityComparer.Instance);

    public Explanation(PlanNode plan, ExplainOptions options, PlanEstimates estimates)
    {
        (_plan, _options) = (plan, options);
        foreach (var node in options.ShowsEstimates ? plan.Descendants() : [])
        {
            _estimatedRows[node] = estimates.RowsOf(node);
            if (node is LookupJoinNode { Fallback.Right: var table })
            {
                _estimatedRows[table] = estimates.RowsOf(table);
            }
        }
    }

    /// <summary>Returns the first step of the plan, and then one for each of its subqueries.</summary>
    public List<PlanStep> Describe(Func<ScanNode, IEnumerable<PlanDetail>> describeScan, Func<PlanNode, MeasuredStep?> measured) =>
        PlanPrinter.Describe(_plan, describeScan, node => new(_estimatedRows.GetValueOrDefault(node), measured(node), _options.ShowsTimes));
}
