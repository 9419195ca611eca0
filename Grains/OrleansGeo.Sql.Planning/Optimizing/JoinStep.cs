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
    private readonly PlanNode? _correlated;
    private readonly Expression? _lookupCondition;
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

        if (right.AsTable() is var (scan, own) && !own.Exists(Conjuncts.HasCorrelatedSubquery))
        {
            List<Expression> all = [.. own, .. conjuncts];
            if (new AccessChoice(planner, scan, all).FindLookup(left, isOneRow) is { Path: var path } access)
            {
                path = path with { Hints = [.. path.Hints.Where(hint => !hint.Values.Any(value => value.Reads(left)))] };

                // The source may return other rows, so the keys must be tested before a condition that can fail.
                (_correlated, _lookupCondition) = (scan with { Access = path }, And.Of(all.OrderBy(item => !item.IsMovable())));

                // The write of a row reads it by its key in any case. A scan of its table would also conflict with all other writers.
                MustLookUp = scan.PrefersLookup && access.IsOneRow;
            }
            else if (!planner.IsHurried && conjuncts.OfType<Or>().Any(or => CanLookUpEach(or, scan, left)))
            {
                _correlated = planner.Plan(FilterPushdown.Place(right, conjuncts), Goal.None).Node;
            }
        }
        else if (!planner.IsHurried && FilterPushdown.Place(right, conjuncts) is var placed && CanLookUp(placed, left, isOneRow))
        {
            // The keys go below GROUP BY, PARTITION BY and other joins, so that only the groups of the left rows are computed.
            _correlated = planner.Plan(placed, Goal.None).Node;
        }
    }

    public bool HasLookup => _correlated is not null;

    /// <summary>True if the hash join is ruled out.</summary>
    public bool MustLookUp { get; }

    private PlanNode Whole => _planner.Plan(_right, Goal.None).Node;

    /// <summary>True if a logical plan has at most one row, whatever the tables hold.</summary>
    public static bool HasOneRow(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node.AsTable() is var (scan, conjuncts) ? new AccessPaths(scan, conjuncts).Find([]).Any(static one => one.IsOneRow)
            : node is ValuesNode { Rows.Length: <= 1 } or AggregateNode { Keys.IsEmpty: true }
                || (node is UnaryNode unary && HasOneRow(unary.Input));
    }

    public Cost CostOfLookups(double leftRows) => PlanCosts.Repeat(
        _costOfLookup ??= _lookupCondition is null
            ? _planner.Costs.OfRun(_correlated!, _kind)
            : _planner.Costs.OfLookup((ScanNode)_correlated!, Conjuncts.Of(_lookupCondition)),
        leftRows);

    public Cost CostOfHashJoin(double leftRows) => (_costOfWhole ??= _planner.Costs.Of(Whole)) + PlanCosts.HashJoinRisk
        + PlanCosts.JoinWork(leftRows, _planner.Estimates.RowsOf(_right), hasKeys: !_keys.IsEmpty);

    /// <summary>Returns the join that reads all of the input. Without keys it is a nested loop.</summary>
    public Planned Hash(Planned left) => new(new JoinNode(_kind, left.Node, Whole, Conjuncts.Combine(_conjuncts)) { Keys = _keys });

    /// <summary>Returns the join that looks up rows. It keeps the order of the left side.</summary>
    public Planned LookUp(Planned left) => left with
    {
        Node = _lookupCondition is null ? new ApplyNode(_kind, left.Node, _correlated!, null)
            : new LookupJoinNode(_kind, left.Node, (ScanNode)_correlated!, _lookupCondition, KeepsOrder: left.Sorted > 0)
            {
                Fallback = left.Sorted > 0 ? null : FindFallback(),
            },
    };

    private bool CanLookUp(PlanNode placed, HashSet<int> left, bool isOneRow) =>
        placed.Descendants(entersSubqueries: false).OfType<FilterNode>().Any(filter => filter.AsTable() is var (scan, all)
            ? new AccessChoice(_planner, scan, all).FindLookup(left, isOneRow) is not null
            : SystemLookups.Find(filter)?.Value.Reads(left) == true);

    // A union of indexes can then serve each left row.
    private bool CanLookUpEach(Or or, ScanNode scan, HashSet<int> left) => AccessChoice.MayUnite(or)
        && or.Operands.All(branch => new AccessChoice(_planner, scan, Conjuncts.Of(branch)).FindLookup(left, isOneRow: false) is not null);

    // The join changes its method when its look-ups have cost as much as the whole table. So it costs at most twice the better method.
    private HashFallback? FindFallback()
    {
        var scan = (ScanNode)_correlated!;
        if (MustLookUp || scan.IsArbiter || _keys.IsEmpty || _lookupCondition!.HasSubquery()
            || !_planner.Estimates.Of(scan.Table).IsSizeKnown)
        {
            return null;
        }

        var rows = LookupsMin * CostOfHashJoin(0).Total / CostOfLookups(LookupsMin).Total;
        return new((long)Math.Max(rows, LookupsMin), Whole, _keys);
    }
}
