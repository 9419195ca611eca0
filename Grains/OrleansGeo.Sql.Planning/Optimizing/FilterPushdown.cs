using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Moves conditions towards the tables. A condition that can fail never moves, because the nodes below it may remove the rows for which
/// it fails. A <see cref="Prefilter"/> moves in its place.
/// </summary>
internal static class FilterPushdown
{
    /// <summary>Projections that repeat a column could otherwise double a condition at each level.</summary>
    private const int SubstitutedNodesMax = 100;

    /// <summary>Places the condition of a node whose inputs are done.</summary>
    public static PlanNode Apply(PlanNode node) => node switch
    {
        FilterNode filter => Place(filter.Input, Conjuncts.Of(filter.Condition)),
        JoinNode join => JoinPushdown.PlaceCondition(join),
        _ => node,
    };

    /// <summary>Returns the node filtered by any conjuncts.</summary>
    public static PlanNode Place(PlanNode node, List<Expression> conjuncts) =>
        Conjuncts.Attach(Sink(node, Conjuncts.MakeMovable(conjuncts)), conjuncts.FindAll(item => !item.IsMovable()));

    /// <summary>Returns the node filtered by movable conjuncts, each as far down as it can go.</summary>
    public static PlanNode Sink(PlanNode node, List<Expression> conjuncts)
    {
        PlanTraversal.CheckStack();
        return conjuncts.Count == 0 ? node
            : conjuncts.Exists(item => item is Constant { Value.IsTrue: false }) ? new ValuesNode(node.Columns, [])
            : node switch
            {
                FilterNode filter => SinkThroughFilter(filter, conjuncts),
                ProjectNode project => SinkThrough(project, project.Items, conjuncts, mergesRows: false),
                AggregateNode { Keys.IsEmpty: false } aggregate => SinkThrough(aggregate, aggregate.Keys, conjuncts, mergesRows: true),
                DistinctNode distinct => SinkThrough(distinct, PlainColumns(distinct, distinct.Keys), conjuncts, mergesRows: true),
                WindowNode window => SinkThrough(window, PlainColumns(window, window.Partition), conjuncts, mergesRows: true),
                SortNode or LockNode => (UnaryNode)node with { Input = Sink(node.Inputs[0], conjuncts) },
                WithNode with => with with { Body = Sink(with.Body, conjuncts) },
                SetOperationNode set => SinkIntoBoth(set, conjuncts),
                JoinNode join => JoinPushdown.Sink(join, conjuncts),
                ApplyNode apply => JoinPushdown.Sink(apply, conjuncts),
                _ => Conjuncts.Attach(node, conjuncts),
            };
    }

    /// <summary>True if a condition may differ for equal values, as for the texts of 1.0 and 1.00. It could then divide a group.</summary>
    public static bool TellsEqualValuesApart(Expression condition) =>
        condition.Contains(node =>
            node is Call or Cast or Subquery or Case { Operand.Type: { Collation: not null } or { Kind: TypeKind.Citext } })
        && condition.FindColumns().Exists(column => column.Type is { IsFloat: true } or { IsJson: true }
            or { HasLooseEquality: true }
            || column.Type.Kind is TypeKind.Numeric or TypeKind.Char or TypeKind.Interval or TypeKind.Array or TypeKind.Record);

    // The filter's own conjuncts have gone as far as they can. Those that can fail must stay last.
    private static PlanNode SinkThroughFilter(FilterNode filter, List<Expression> conjuncts)
    {
        var own = Conjuncts.Of(filter.Condition).ToLookup(Conjuncts.IsMovable);
        var input = filter.Input is ScanNode ? Conjuncts.Attach(filter.Input, [.. own[true], .. conjuncts])
            : Conjuncts.Attach(Sink(filter.Input, conjuncts), [.. own[true]]);
        return Conjuncts.Attach(input, [.. own[false]]);
    }

    private static ImmutableArray<Projection> PlainColumns(UnaryNode node, ImmutableArray<Expression> keys)
    {
        var ids = keys.OfType<ColumnRef>().Select(column => column.Column).ToHashSet();
        return [.. node.Input.Columns.Where(column => ids.Contains(column.Id)).Select(Projection.Keep)];
    }

    /// <summary>Moves the conjuncts that read only passable columns below the node.</summary>
    /// <param name="passable">The columns of the node that a conjunct may read, with their values in terms of the input.</param>
    private static PlanNode SinkThrough(UnaryNode node, ImmutableArray<Projection> passable, List<Expression> conjuncts, bool mergesRows)
    {
        var values = passable.Where(item => item.Value is ColumnRef || IsSubstitutable(item.Value)).DistinctBy(item => item.Column.Id)
            .ToDictionary(item => item.Column.Id, item => item.Value);
        var blocked = node.ColumnIds();
        blocked.ExceptWith(values.Keys);
        var (below, above) = (new List<Expression>(), new List<Expression>());
        foreach (var conjunct in conjuncts)
        {
            var stays = conjunct.Reads(blocked) || (mergesRows && TellsEqualValuesApart(conjunct)) || WouldSkipEffects(conjunct, node);
            var moved = stays ? null : conjunct.ReplaceColumns(column => values.GetValueOrDefault(column.Column));
            if (moved is not null && moved.Descendants().Count() > Math.Max(SubstitutedNodesMax, conjunct.Descendants().Count()))
            {
                moved = null;
            }

            below.AddRange(moved is null ? [] : Conjuncts.MakeMovable(Conjuncts.Of(moved)));
            if (moved?.IsMovable() != true)
            {
                above.Add(conjunct);
            }
        }

        return Conjuncts.Attach(node with { Input = Sink(node.Input, below) }, above);
    }

    // PostgreSQL moves no ANY or ALL over a query into a subquery.
    private static bool WouldSkipEffects(Expression conjunct, PlanNode node) =>
        conjunct.Contains(part => part is Subquery { Test: not null }) && node.HasEffects();

    private static bool IsSubstitutable(Expression value) => value.HasAtMostNodes(SubstitutedNodesMax) && value.IsRepeatable();

    private static PlanNode SinkIntoBoth(SetOperationNode set, List<Expression> conjuncts)
    {
        var keepsAll = set is { Operator: SetOperator.Union, All: true };
        var moves = conjuncts.ToLookup(item => !item.HasSubquery() && (keepsAll || !TellsEqualValuesApart(item)));
        return Conjuncts.Attach(set with { Left = SinkInto(set.Left), Right = SinkInto(set.Right) }, [.. moves[false]]);

        PlanNode SinkInto(PlanNode input)
        {
            var columns = set.Output.Zip(input.Columns).ToDictionary(pair => pair.First.Id, pair => pair.Second.Reference);
            return Sink(input, [.. moves[true].Select(item => item.ReplaceColumns(column => columns.GetValueOrDefault(column.Column)))]);
        }
    }
}
