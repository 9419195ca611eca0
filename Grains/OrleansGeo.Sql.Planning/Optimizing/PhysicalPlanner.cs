using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>The requirements that parent nodes pass to a plan.</summary>
/// <param name="Order">An order that would save a sort.</param>
/// <param name="IsLimited">Whether only the first rows in that order are needed.</param>
internal readonly record struct Goal(ImmutableArray<SortKey> Order, bool IsLimited)
{
    public static Goal None => new([], IsLimited: false);

    /// <summary>
    /// Returns the goal for an input. It keeps the first keys, as far as <paramref name="map"/> finds them in that input.
    /// </summary>
    public Goal For(Func<ColumnRef, Expression?> map)
    {
        var keys = Order.Select(key => key.Value is ColumnRef column && map(column) is ColumnRef found ? key with { Value = found } : null);
        ImmutableArray<SortKey> order = [.. keys.TakeWhile(key => key is not null).OfType<SortKey>()];
        return new(order, IsLimited && order.IsEmpty == Order.IsEmpty);
    }

    public Goal For(HashSet<int> columns) => For(column => columns.Contains(column.Column) ? column : null);

    /// <summary>Tells if a limit can end an input that follows this many keys.</summary>
    public bool EndsEarly(int sorted) => IsLimited && (Order.IsEmpty || sorted > 0);
}

/// <summary>A physical plan, and how far it meets its goal.</summary>
/// <param name="Sorted">The number of the first keys of the goal that the rows follow.</param>
internal readonly record struct Planned(PlanNode Node, int Sorted = 0);

/// <summary>Chooses indexes and algorithms of joins from the top down, and removes the sorts that an index makes needless.</summary>
internal static class PhysicalPlanner
{
    public static PlanNode PlanStatement(PlanNode root)
    {
        var caches = new CachePlacement(new(root));
        return caches.Apply(PlanQuery(root, Goal.None), isRepeated: false);

        // Subqueries come first, so that a filter and the spans that follow from it share one plan of each.
        PlanNode PlanQuery(PlanNode plan, Goal goal) => Plan(PlanSubqueries(plan), goal).Node;

        PlanNode PlanSubqueries(PlanNode node)
        {
            PlanTraversal.CheckStack();
            return node.Map(PlanSubqueries, expression => expression.MapSubqueries(query =>
            {
                var plan = SystemLookups.ForSubqueryOf(node, PlanQuery(query.Plan, new([], query.Kind == SubqueryKind.Exists)));
                return query.WithPlan(caches.Apply(plan, isRepeated: !query.OuterColumns.IsEmpty));
            }));
        }
    }

    public static Planned Plan(PlanNode node, Goal goal)
    {
        PlanTraversal.CheckStack();
        return node.AsTable() is var (scan, conjuncts) ? PlanTable(scan, conjuncts, goal) : node switch
        {
            FilterNode { Input: SystemScanNode system } filter =>
                new(filter with { Input = system with { Lookup = SystemLookups.Find(filter) } }),
            FilterNode or DistinctNode or LockNode => PlanInput((UnaryNode)node, goal),

            // A reader that sorts a WITH query with FOR UPDATE locks all its rows, so no index may replace that sort.
            LimitNode { Count: null, Offset: null } fence when goal.Order.IsEmpty => PlanInput(fence, goal),
            ProjectNode project =>
                PlanInput(project, goal.For(column => project.Items.FirstOrDefault(i => i.Column.Id == column.Column)?.Value)),
            LimitNode limit => new(PlanInput(limit, new([], limit.Count is not null)).Node),
            SortNode sort => PlanSort(sort, goal),
            AggregateNode aggregate when PlanExtreme(aggregate) is { } extreme => new(extreme),
            JoinNode join => JoinOrder.Plan(join, goal),
            ApplyNode apply => PlanApply(apply, goal),
            WithNode with when Plan(with.Body, goal) is var body =>
                body with { Node = with with { Definition = Plan(with.Definition, Goal.None).Node, Body = body.Node } },
            _ => new(node.Map(input => Plan(input, Goal.None).Node, expression => expression)),
        };
    }

    private static Planned PlanTable(ScanNode scan, List<Expression> conjuncts, Goal goal)
    {
        var access = AccessChoice.Choose(scan, conjuncts, goal.Order);
        var endsEarly = goal.EndsEarly(access.Sorted) && conjuncts.TrueForAll(item => item is Not { Operand: IsNull });
        var path = access.Path with { EndsEarly = endsEarly };
        return new(Conjuncts.Attach(scan with { Access = path }, conjuncts), access.Sorted);
    }

    private static Planned PlanInput(UnaryNode node, Goal goal)
    {
        var input = Plan(node.Input, goal);
        return input with { Node = node with { Input = input.Node } };
    }

    private static Planned PlanSort(SortNode sort, Goal goal)
    {
        var input = Plan(sort.Input, new(sort.Keys, goal.EndsEarly(sorted: 0)));
        return new(
            input.Sorted == sort.Keys.Length ? input.Node : sort with { Input = input.Node, Presorted = input.Sorted },
            sort.Keys.Zip(goal.Order).TakeWhile(pair => pair.First == pair.Second).Count());
    }

    private static Planned PlanApply(ApplyNode apply, Goal goal)
    {
        var left = Plan(apply.Left, goal.For(apply.Left.ColumnIds()));
        return left with { Node = apply with { Left = left.Node, Right = Plan(apply.Right, Goal.None).Node } };
    }

    /// <summary>Reads only the first entry of an index for a single min or max.</summary>
    private static AggregateNode? PlanExtreme(AggregateNode node)
    {
        if (node is not { Keys: [], Aggregates: [{ Filter: null, Call: var call }] }
            || call is not { Function.Name: "min" or "max", Arguments: [ColumnRef column] }
            || node.Input.AsTable() is not var (scan, conjuncts))
        {
            return null;
        }

        var key = new SortKey(column, Descending: call.Function.Name == "max", NullsFirst: false);
        var first = PlanTable(scan, [new Not(new IsNull(column)), .. conjuncts], new([key], IsLimited: true));
        return first.Sorted == 0 ? null
            : node with { Input = new LimitNode(first.Node, new Constant(SqlValue.Int64(1), SqlType.BigInt), null) };
    }
}
