using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>The two ways to join an input to rows on its left: by reading all of it, or by looking up the rows for each left row.</summary>
internal sealed class JoinStep
{
    /// <summary>Up to so many left rows, a look-up never gives way to a hash join.</summary>
    private const double LookupsMin = 2_048;

    private readonly PhysicalPlanner _planner;
    private readonly JoinKind _kind;
    private readonly PlanNode _right;
    private readonly List<Expression> _conjuncts;
    private readonly ImmutableArray<EquiJoin> _keys;
    private readonly Lookup? _lookup;
    private Cost? _costOfWhole;
    private Cost? _costOfLookup;

    /// <summary>Finds the ways.</summary>
    /// <param name="planner">The planner.</param>
    /// <param name="kind">The kind of the join.</param>
    /// <param name="left">The columns on the left.</param>
    /// <param name="isOneRow">Whether the left side has at most one row.</param>
    /// <param name="right">The logical plan of the input.</param>
    /// <param name="conjuncts">The condition of the join.</param>
    public JoinStep(PhysicalPlanner planner, JoinKind kind, HashSet<int> left, bool isOneRow, PlanNode right, List<Expression> conjuncts)
    {
        (_planner, _kind, _right, _conjuncts) = (planner, kind, right, conjuncts);
        _keys = Conjuncts.FindKeys(conjuncts, left.Contains, right.ColumnIds().Contains);
        if (kind == JoinKind.Full || conjuncts.Count == 0 || HasOneRow(right) || right.IsVolatile())
        {
            return;
        }

        // A look-up join tests the pairs of many left rows before it returns the first.
        if (conjuncts.Exists(Effects.IsStepwise))
        {
            _lookup = FindRun(left, isOneRow);
            return;
        }

        // The ranges of several left rows may overlap, so bounds come last.
        _lookup = FindSpans(left, acceptsBounds: isOneRow) is { } spans ? FindUnion(left, isOneRow, spans) ?? spans
            : FindRun(left, isOneRow) ?? (isOneRow ? null : FindSpans(left, acceptsBounds: true));
    }

    public bool HasLookup => _lookup is not null;

    /// <summary>True if the hash join is ruled out.</summary>
    public bool MustLookUp => _lookup is { IsRequired: true };

    private PlanNode Whole => _planner.Plan(_right, Goal.None).Node;

    /// <summary>True if a plan has at most one row, whatever the tables hold.</summary>
    public static bool HasOneRow(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node.AsTable() is var (scan, conjuncts) ? new AccessPaths(scan, conjuncts).HasOneRow
            : node is ValuesNode { Rows.Length: <= 1 } or AggregateNode { Keys.IsEmpty: true }
                    or LimitNode { Count: Constant { Value: { IsNull: false, AsInt64: 1 } }, Ties.IsEmpty: true }
                || (node is UnaryNode unary && HasOneRow(unary.Input));
    }

    /// <summary>
    /// True if a hash join may keep the order of so many left rows. It must then store the right side, so that must be much smaller, and
    /// fit into memory. A nested loop saves so many pairs that this does not matter.
    /// </summary>
    public bool MayHashInOrder(double leftRows) => _kind != JoinKind.Full && _planner.Estimates.RowsOf(_right) is var rows
        && (_keys.IsEmpty || (4 * rows <= leftRows && PlanCosts.FitsIntoMemory(rows)));

    public Cost CostOfLookups(double leftRows) => PlanCosts.Repeat(_costOfLookup ??= CostOf(_lookup!), leftRows);

    public Cost CostOfHashJoin(double leftRows) => (_costOfWhole ??= _planner.Costs.Of(Whole)) + PlanCosts.HashJoinRisk
        + PlanCosts.JoinWork(leftRows, _planner.Estimates.RowsOf(_right), hasKeys: !_keys.IsEmpty);

    /// <summary>Returns the join that reads all of the input. Without keys it is a nested loop. It keeps the left order.</summary>
    public Planned Hash(Planned left) => left with
    {
        Node = new JoinNode(_kind, left.Node, Whole, Conjuncts.Combine(_conjuncts)) { Keys = _keys, KeepsOrder = left.Sorted > 0 },
    };

    /// <summary>Returns the join that looks up rows. It keeps the order of the left side.</summary>
    public Planned LookUp(Planned left) => left with
    {
        Node = _lookup is { Plan: ScanNode scan, Condition: { } condition }
            ? new LookupJoinNode(_kind, left.Node, scan, condition, KeepsOrder: left.Sorted > 0)
            {
                Fallback = left.Sorted > 0 ? null : FindFallback(scan, condition),
            }
            : new ApplyNode(_kind, left.Node, _lookup!.Plan, null) { RowsOfRun = MatchesOfRow(left.Node) },
    };

    private double MatchesOfRow(PlanNode left) =>
        _planner.Estimates.PairsOf(left, _right, _planner.Estimates.RowsOf(_right), _conjuncts) / _planner.Estimates.RowsOf(left);

    private Cost CostOf(Lookup lookup) => lookup is { Plan: ScanNode scan, Condition: { } condition }
        ? _planner.Costs.OfLookup(scan, Conjuncts.Of(condition), _kind)
        : _planner.Costs.OfRun(lookup.Plan, _kind);

    // An equality such as that of a tenant has spans, but the branches of an OR may have much narrower ones.
    private Lookup? FindUnion(HashSet<int> left, bool isOneRow, Lookup spans) =>
        !spans.IsRequired && _conjuncts.OfType<Or>().Any(AccessChoice.MayUnite) && FindRun(left, isOneRow) is { } run
        && CostOf(run).IsClearlyBelow(CostOf(spans)) ? run : null;

    private Lookup? FindSpans(HashSet<int> left, bool acceptsBounds)
    {
        if (_right.AsTable() is not var (scan, own) || own.Exists(Conjuncts.HasCorrelatedSubquery))
        {
            return null;
        }

        List<Expression> all = [.. own, .. _conjuncts];
        if (new AccessChoice(_planner, scan, all).FindLookup(left, acceptsBounds) is not { Path: var path } access)
        {
            return null;
        }

        path = path with { Hints = [.. path.Hints.Where(hint => !hint.Values.Any(value => value.Reads(left)))] };

        // The source may return other rows, so the keys must be tested before a condition that can fail.
        return new(scan with { Access = path }, And.Of(all.OrderBy(item => !item.IsMovable())))
        {
            // The write of a row reads it by its key in any case. A scan of its table would also conflict with all other writers.
            IsRequired = scan.PrefersLookup && access.IsOneRow,
        };
    }

    // The keys go below GROUP BY, PARTITION BY and other joins, so that only the groups of the left rows are computed.
    private Lookup? FindRun(HashSet<int> left, bool isOneRow) =>
        !_planner.IsHurried && FilterPushdown.Place(_right, _conjuncts) is var placed
        && placed.Descendants(entersSubqueries: false).OfType<FilterNode>().Any(filter => CanLookUp(filter, left, isOneRow))
            ? new(_planner.Plan(placed, Goal.None).Node, Condition: null)
            : null;

    private bool CanLookUp(FilterNode filter, HashSet<int> left, bool isOneRow)
    {
        if (filter.AsTable() is not var (scan, all))
        {
            return SystemLookups.Find(filter)?.Value.Reads(left) == true;
        }

        // A union of indexes serves an OR whose branches all have a look-up.
        return HasSpans(all, acceptsBounds: isOneRow) || all.OfType<Or>().Where(AccessChoice.MayUnite)
            .Any(or => or.Operands.All(branch => HasSpans(Conjuncts.Of(branch), acceptsBounds: false)));

        bool HasSpans(List<Expression> conjuncts, bool acceptsBounds) =>
            new AccessChoice(_planner, scan, conjuncts).FindLookup(left, acceptsBounds) is not null;
    }

    // The join changes its method when its look-ups have cost as much as the whole table. So it costs at most twice the better method.
    private HashFallback? FindFallback(ScanNode scan, Expression condition)
    {
        if (MustLookUp || scan.IsArbiter || _keys.IsEmpty || condition.HasSubquery() || !_planner.Estimates.Of(scan.Table).IsSizeKnown)
        {
            return null;
        }

        var rows = LookupsMin * CostOfHashJoin(0).Total / CostOfLookups(LookupsMin).Total;
        return new((long)Math.Max(rows, LookupsMin), Whole, _keys);
    }

    /// <summary>The way to the rows for one left row.</summary>
    /// <param name="Plan">A scan whose spans depend on the left row, or a correlated plan.</param>
    /// <param name="Condition">The condition for the rows of a scan; null if the plan tests it.</param>
    private sealed record Lookup(PlanNode Plan, Expression? Condition)
    {
        public bool IsRequired { get; init; }
    }
}
