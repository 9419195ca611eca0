using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>The work of the nodes above a scan that its replicas can do first.</summary>
/// <param name="Fragment">It has the column ids of the plan. Parts without a column of the scan are not evaluated yet.</param>
/// <param name="HasWholeFilter">Whether the fragment has all conditions.</param>
/// <param name="Limit">The limit that ends the scan, or that gives the number of top rows.</param>
internal sealed record PushedWork(Fragment Fragment, bool HasWholeFilter, LimitNode? Limit = null)
{
    /// <summary>Names the work, for EXPLAIN.</summary>
    public string Describe()
    {
        string?[] parts =
        [
            Fragment.Filter is null ? null : HasWholeFilter ? "filter" : "a part of the filter",
            Limit is null ? null : Fragment.Order.IsEmpty ? "limit" : "top rows",
            Fragment.Grouping is null ? null : "partial aggregates",
        ];
        return string.Join(", ", parts.OfType<string>());
    }
}

/// <summary>
/// Finds the filters, limits and aggregates of a physical plan that stand directly above a scan. The plan stays as it is, so a row source
/// may ignore the result.
/// </summary>
internal sealed class Pushdown
{
    private const int NodesMax = 10_000;

    private readonly ScanNode _scan;
    private readonly ImmutableArray<Projection> _items;
    private readonly TimeSettings _times;
    private readonly PushedWork _filtered;
    private int _nodesLeft = NodesMax;

    private Pushdown(ScanNode scan, Expression? condition, ImmutableArray<Projection> items, TimeSettings times)
    {
        (_scan, _items, _times) = (scan, items, times);

        // A replica lets a row pass if a condition fails for it, as a prefilter does.
        var conjuncts = Conjuncts.Of(condition).ConvertAll(Prefilter.Unwrap);
        var sent = conjuncts.FindAll(CanSend);
        var fragment = new Fragment([.. scan.Output.Select(static column => column.Type)]) { Filter = Conjuncts.Combine(sent) };
        _filtered = new(fragment, HasWholeFilter: sent.Count == conjuncts.Count);
    }

    private enum Dependence
    {
        /// <summary>The value is the same for all rows, so it is sent as a constant.</summary>
        None,
        Row,

        /// <summary>A replica cannot compute the value.</summary>
        Query,
    }

    // Conditions that only repeat the spans would drop no row.
    private bool FiltersSpans => Conjuncts.Of(_filtered.Fragment.Filter).Except(ConditionsOfOneSpan).Any();

    private IEnumerable<Expression> ConditionsOfOneSpan => !_scan.Access.Prefix.All(static one => one.IsSingleValue) ? []
        : _scan.Access.Prefix.Concat(_scan.Access.Bounds).Where(static one => one.Form == KeyForm.Values)
            .Select(static one => one.ToExpression());

    /// <summary>Returns the work for each scan that has some.</summary>
    /// <param name="plan">An optimised plan.</param>
    /// <param name="times">The settings of the plan. A replica computes with the defaults.</param>
    /// <param name="accepts">Tells if the replicas of a scan have all its columns.</param>
    public static Dictionary<PlanNode, PushedWork> Find(PlanNode plan, TimeSettings times, Func<ScanNode, bool> accepts)
    {
        // Parents come first, so a scan gets the work of the highest node that fits.
        var found = new Dictionary<PlanNode, PushedWork>(ReferenceEqualityComparer.Instance);
        foreach (var node in plan.Descendants().SelectMany(WithFallback))
        {
            var (table, work) = node switch
            {
                AggregateNode { InputOrder.IsEmpty: true } aggregate when Below(aggregate.Input) is { } rows =>
                    (rows, rows.Aggregate(aggregate)),
                LimitNode { Ties.IsEmpty: false } => default,
                LimitNode { Count: not null } limit when Unprojected(limit.Input) is SortNode sort && Below(sort.Input) is { } rows =>
                    (rows, rows.Top(limit, sort)),
                LimitNode { Count: not null } limit when Below(limit.Input) is { _filtered.HasWholeFilter: true } rows =>
                    (rows, rows._filtered with { Limit = limit }),
                FilterNode when Below(node) is { FiltersSpans: true } rows => (rows, rows._filtered),
                _ => default((Pushdown?, PushedWork?)),
            };
            if (work is not null)
            {
                found.TryAdd(table!._scan, work);
            }
        }

        return found;

        Pushdown? Below(PlanNode node)
        {
            var project = node as ProjectNode;
            var filter = (project?.Input ?? node) as FilterNode;
            return (filter?.Input ?? project?.Input ?? node) is ScanNode scan && !found.ContainsKey(scan) && !scan.IsByKey && accepts(scan)
                ? new(scan, filter?.Condition, project?.Items ?? [], times)
                : null;
        }
    }

    private static IEnumerable<PlanNode> WithFallback(PlanNode node) =>
        node is LookupJoinNode { Fallback.Right: var table } ? table.Descendants().Prepend(node) : [node];

    private static PlanNode Unprojected(PlanNode node) => node is ProjectNode project ? project.Input : node;

    private static bool IsSentToReplicas(SqlType type) =>
        (type.Element ?? type) is { IsNetwork: false, Kind: not (TypeKind.Citext or TypeKind.Money) };

    // A fragment has no collations. That of "C" has the same order as none, but changes some functions.
    private static bool NeedsCollation(Expression node) =>
        node.Type.Collation?.Order is not null || (node is Call call && call.Arguments.Any(static one => one.Type.Collation is not null));

    // The rows of partial groups never pass the projection, so it must have no effects.
    private PushedWork? Aggregate(AggregateNode node) =>
        node.Aggregates.All(static one => one is { Distinct: false, Order.IsEmpty: true, Call.CanMerge: true })
        && !_items.Any(static item => item.Value.HasEffects())
            ? Extend(_filtered.Fragment with
            {
                Grouping = new(
                    [.. node.Keys.Select(static key => key.Value)],
                    [.. node.Aggregates.Select(static one => new FragmentAggregate(one.Call, one.Filter))]),
            })
            : null;

    // The query computes its other values for all rows before it sorts them. If one could fail, a dropped row would hide the error.
    private PushedWork? Top(LimitNode limit, SortNode sort) =>
        sort.Presorted == 0 && limit.Expressions().TrueForAll(Conjuncts.IsRepeatable)
        && sort.Keys.Select(static key => (key.Value as ColumnRef)?.Column).ToHashSet() is var sorted
        && _items.All(item => item.Value.IsMovable() || sorted.Contains(item.Column.Id))
        && Extend(_filtered.Fragment with { Order = sort.Keys }) is { } work
            ? work with { Limit = limit }
            : null;

    // The fragment has the filter, and expressions on the columns of the projection. A scan that moves nulls reads them twice and drops
    // one copy, which by then must not be in a group or have displaced a top row.
    private PushedWork? Extend(Fragment fragment)
    {
        var values = _items.ToDictionary(static item => item.Column.Id, static item => item.Value);
        var inlined = (fragment with { Filter = null })
            .Map(value => value.Rewrite(node => node is ColumnRef column ? values.GetValueOrDefault(column.Column) : null));
        return _filtered.HasWholeFilter && !_scan.Access.MovesNulls && inlined.Expressions().TrueForAll(CanSend)
            ? _filtered with { Fragment = inlined with { Filter = fragment.Filter } }
            : null;
    }

    // The conjuncts become the operands of an AND, which is one more level.
    private bool CanSend(Expression expression) => Classify(expression, depth: 1) != Dependence.Query;

    private Dependence Classify(Expression node, int depth)
    {
        if (--_nodesLeft < 0 || depth > ExpressionCodec.DepthMax || node is Subquery || node.OwnVolatility == Volatility.Volatile
            || node.Type.HasRecords || !IsSentToReplicas(node.Type) || NeedsCollation(node))
        {
            return Dependence.Query;
        }

        if (node is ColumnRef column)
        {
            var slot = _scan.SlotOf(column.Column);
            return slot < 0 ? Dependence.None : _scan.Positions[slot] >= _scan.Table.Columns.Length ? Dependence.Query : Dependence.Row;
        }

        var most = Dependence.None;
        foreach (var child in node.Children)
        {
            most = most == Dependence.Query ? most : (Dependence)Math.Max((int)most, (int)Classify(child, depth + 1));
        }

        return most == Dependence.Row && (!ExpressionCodec.CanWrite(node) || _times.Affects(node)) ? Dependence.Query : most;
    }
}
