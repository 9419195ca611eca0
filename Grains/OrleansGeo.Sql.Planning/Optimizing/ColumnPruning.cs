using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Removes the columns that nothing reads, unless they have <see cref="Effects"/>, and the left joins that only add such columns. It visits
/// each reader of a column before the node that produces the column.
/// </summary>
internal sealed class ColumnPruning
{
    private readonly HashSet<int> _needed = [];

    /// <summary>Prunes a plan whose own columns are all needed.</summary>
    public PlanNode Apply(PlanNode plan)
    {
        _needed.UnionWith(plan.ColumnIds());
        return Prune(plan);
    }

    private static bool HasEffects(AggregateColumn call) =>
        call.Call.Arguments.Concat(call.Order.Select(key => key.Value)).Any(Effects.HasEffects) || call.Filter?.HasEffects() == true;

    private static bool HasEffects(WindowColumn call) => call.Arguments.Any(Effects.HasEffects) || call.Filter?.HasEffects() == true;

    private PlanNode Prune(PlanNode node)
    {
        PlanTraversal.CheckStack();
        if (node is JoinNode join && IsNeedless(join))
        {
            return Prune(join.Left);
        }

        node = DropOwnColumns(node).Map(input => input, Visit);
        switch (node)
        {
            case ApplyNode apply:
                var right = Prune(apply.Right);
                return apply with { Left = Prune(apply.Left), Right = right };
            case WithNode with:
                return with with { Definition = Apply(with.Definition), Body = Prune(with.Body) };
            case WindowNode { Functions.IsEmpty: true } window when !window.Expressions().Exists(Effects.HasEffects):
                return Prune(window.Input);
            default:
                return node.Map(node is SetOperationNode or RecursiveUnionNode ? Apply : Prune, expression => expression);
        }
    }

    private PlanNode DropOwnColumns(PlanNode node) => node switch
    {
        ScanNode scan => scan with
        {
            Output = [.. scan.Output.Where(IsNeeded)],
            Positions = [.. scan.Positions.Where((_, index) => IsNeeded(scan.Output[index]))],
        },
        SystemScanNode scan => scan with
        {
            Output = [.. scan.Output.Where(IsNeeded)],
            Positions = [.. scan.Positions.Where((_, index) => IsNeeded(scan.Output[index]))],
        },
        ProjectNode project => project with
        {
            Items = [.. project.Items.Where(item => IsNeeded(item.Column) || item.Value.HasEffects())],
        },
        AggregateNode aggregate => aggregate with
        {
            Aggregates = [.. aggregate.Aggregates.Where(item => IsNeeded(item.Column) || HasEffects(item))],
        },
        WindowNode window => window with { Functions = [.. window.Functions.Where(item => IsNeeded(item.Column) || HasEffects(item))] },
        _ => node,
    };

    // Such a join returns each left row exactly once.
    private bool IsNeedless(JoinNode join) => join.Kind == JoinKind.Left && !join.Right.Columns.Any(IsNeeded)
        && join.Right.AsTable() is var (scan, own) && (List<Expression>)[.. own, .. Conjuncts.Of(join.Condition)] is var all
        && !all.Exists(Effects.HasEffects) && new AccessPaths(scan, all).HasOneRow;

    private bool IsNeeded(PlanColumn column) => _needed.Contains(column.Id);

    private Expression Visit(Expression expression)
    {
        _needed.UnionWith(expression.Descendants().OfType<ColumnRef>().Select(column => column.Column));
        return expression.MapSubqueries(query => query.WithPlan(query.Kind == SubqueryKind.Exists ? Prune(query.Plan) : Apply(query.Plan)));
    }
}
