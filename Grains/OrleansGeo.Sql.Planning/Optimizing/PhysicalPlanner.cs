using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Chooses indexes and algorithms for one statement by their costs, from the top down. It removes the sorts that an index makes needless.
/// </summary>
internal sealed class PhysicalPlanner
{
    // Each alternative plans its inputs again, so nested ones multiply. Planning cannot yield.
    private const int ThoroughStepsMax = 2_000;

    private readonly PlanNode _root;
    private readonly CachePlacement _caches;
    private readonly Dictionary<PlanNode, Dictionary<Goal, Planned>> _planned = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<int> _fixedColumns = [];
    private int _steps;
    private int _nextColumnId;

    public PhysicalPlanner(PlanNode root, int firstFreeColumnId, IPlanFacts facts, KnownValues values)
    {
        _nextColumnId = firstFreeColumnId;
        (_root, _caches, Estimates) = (root, new(new(root)), new(root, facts, values));
        Costs = new(Estimates, facts);
    }

    public PlanEstimates Estimates { get; }

    public PlanCosts Costs { get; }

    /// <summary>True if so much is planned that the rest gets only the alternatives that cost little to find.</summary>
    public bool IsHurried => _steps > ThoroughStepsMax;

    public PlanNode PlanStatement() => _caches.Apply(PlanQuery(_root, Goal.None), isRepeated: false);

    public PlanColumn CreateColumn(SqlType type, string name) => new(_nextColumnId++, type, name);

    /// <summary>False for an outer column that has only one value in the statement.</summary>
    public bool Varies(ColumnRef outer) => !_fixedColumns.Contains(outer.Column);

    public Planned Plan(PlanNode node, Goal goal)
    {
        PlanTraversal.CheckStack();
        var known = _planned.GetValueOrDefault(node) ?? (_planned[node] = []);
        if (!known.TryGetValue(goal, out var planned))
        {
            _steps++;
            known[goal] = planned = PlanAnew(node, goal);
        }

        return planned;
    }

    /// <summary>Returns the plan that meets a goal at the lowest cost. A later one must be clearly cheaper than an earlier one.</summary>
    public Planned Cheapest(Goal goal, params IEnumerable<Planned?> alternatives)
    {
        Planned[] plans = [.. alternatives.OfType<Planned>()];
        return plans is [var only] ? only : plans.Select(plan => (Plan: plan, Cost: CostOf(plan, goal)))
            .Aggregate(static (best, next) => next.Cost.IsClearlyBelow(best.Cost) ? next : best).Plan;
    }

    /// <summary>Returns the goal for an input that is read as far as a node with this goal needs it.</summary>
    public Goal Scale(Goal goal, PlanNode node, PlanNode input) =>
        goal.IsLimited ? goal with { Rows = goal.Rows * Estimates.RowsOf(input) / Estimates.RowsOf(node) } : goal;

    private static PlanNode WithSort(Planned plan, ImmutableArray<SortKey> order) =>
        plan.Sorted >= order.Length ? plan.Node : new SortNode(plan.Node, order) { Presorted = plan.Sorted };

    private Cost CostOf(Planned plan, Goal goal) => Costs.Of(WithSort(plan, goal.Order), goal.Rows);

    // Subqueries come first, so that a filter and the spans that follow from it share one plan of each.
    private PlanNode PlanQuery(PlanNode plan, Goal goal) => Plan(PlanSubqueries(plan), goal).Node;

    private PlanNode PlanSubqueries(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node.Map(PlanSubqueries, expression => expression.MapSubqueries(query =>
        {
            var plan = PlanQuery(query.Plan, query.Kind == SubqueryKind.Exists ? new([], Rows: 1) : Goal.None);
            return query.WithPlan(
                _caches.Apply(SystemLookups.ForSubqueryOf(node, plan, Estimates), isRepeated: !query.OuterColumns.IsEmpty));
        }));
    }

    private Planned PlanAnew(PlanNode node, Goal goal) =>
        node.AsTable() is var (scan, conjuncts) ? new AccessChoice(this, scan, conjuncts).Plan(goal) : node switch
        {
            FilterNode { Input: SystemScanNode system } filter =>
                new(filter with { Input = system with { Lookup = SystemLookups.Find(filter) } }),
            FilterNode or DistinctNode => PlanInput((UnaryNode)node, Scale(goal, node, node.Inputs[0])),
            LockNode rows => PlanInput(rows, goal),

            // A reader that sorts a WITH query with FOR UPDATE locks all its rows, so no index may replace that sort.
            LimitNode { Count: null, Offset: null } fence when goal.Order.IsEmpty => PlanInput(fence, goal),

            // PostgreSQL sorts the rows of a subquery with effects after all their calls.
            ProjectNode { Input: not SortNode } project when !goal.Order.IsEmpty && project.Expressions().Exists(Effects.HasEffects) =>
                new(PlanInput(project, Goal.None).Node),
            ProjectNode project => PlanInput(project, goal.For(project.Items)),
            LimitNode limit => Cheapest(Goal.None, [.. FormsOf(limit).Select(PlanLimit)]),
            SortNode sort => PlanSort(sort, goal),
            AggregateNode aggregate => new AggregateChoice(this, aggregate).Plan(goal),
            WindowNode window => new WindowChoice(this, window).Plan(goal),
            JoinNode join => JoinChoice.Plan(this, join, goal),
            ApplyNode apply => PlanApply(apply, goal),
            WithNode with when Plan(with.Body, goal) is var body =>
                body with { Node = with with { Definition = Plan(with.Definition, Goal.None).Node, Body = body.Node } },
            _ => new(node.Map(input => Plan(input, Goal.None).Node, expression => expression)),
        };

    private Planned PlanInput(UnaryNode node, Goal goal)
    {
        var input = Plan(node.Input, goal);
        return input with { Node = node with { Input = input.Node } };
    }

    private LimitNode[] FormsOf(LimitNode limit) =>
        !IsHurried && (ListSplit.TryRewrite(this, limit) ?? OneRowJoin.TryRewrite(limit)) is { } moved ? [limit, moved] : [limit];

    private Planned PlanLimit(LimitNode limit) => new(PlanInput(limit, new([], Math.Max(1, Estimates.RowsTakenBy(limit)))).Node);

    private Planned PlanSort(SortNode sort, Goal goal) => new(
        WithSort(Plan(sort.Input, new(sort.Keys, goal.Order.IsEmpty ? goal.Rows : double.PositiveInfinity)), sort.Keys),
        goal.SortedBy(sort.Keys));

    private Planned PlanApply(ApplyNode apply, Goal goal)
    {
        var left = Plan(apply.Left, goal.For(apply.Left.ColumnIds()));
        HashSet<int> ofOneRow = JoinStep.HasOneRow(apply.Left) && apply.Left.FindOuterColumns().IsEmpty ? apply.Left.ColumnIds() : [];
        _fixedColumns.UnionWith(ofOneRow);
        var right = Plan(apply.Right, Goal.None);
        _fixedColumns.ExceptWith(ofOneRow);
        return left with { Node = apply with { Left = left.Node, Right = right.Node } };
    }
}
