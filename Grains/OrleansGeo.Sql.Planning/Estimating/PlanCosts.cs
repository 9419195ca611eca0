using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>The estimated time of a plan, in microseconds.</summary>
/// <param name="Waits">The time of its calls. Runs for many outer rows share them.</param>
/// <param name="Work">The time of its rows.</param>
internal readonly record struct Cost(double Waits, double Work)
{
    public double Total => Waits + Work;

    public static Cost operator +(Cost left, Cost right) => new(left.Waits + right.Waits, left.Work + right.Work);

    public static Cost operator +(Cost cost, double work) => new(cost.Waits, cost.Work + work);

    /// <summary>Estimates are rough. With this margin, plans of about the same cost do not take turns.</summary>
    public bool IsClearlyBelow(Cost other) => (1.2 * Total) + 50 < other.Total;
}

/// <summary>Estimates the costs of physical plans. A round trip between regions costs as much as reading 50,000 rows.</summary>
internal sealed class PlanCosts(PlanEstimates estimates, IPlanFacts facts)
{
    /// <summary>A hash join reads needless rows, and a transaction conflicts with their writers. So it must save this much.</summary>
    public const double HashJoinRisk = 500;

    private const double FarCall = 50_000;
    private const double NearCall = 200;
    private const double ReadRow = 1;
    private const double SendRow = 2;
    private const double FindKey = 8;
    private const double ReadPage = 100;
    private const double HashRow = 0.5;
    private const double CompareRows = 0.1;
    private const double SystemRow = 5;
    private const double BeginRun = 30;

    // A transaction that reads a whole table conflicts with all its writers, and the table may have grown. So it must save this much.
    private const double FullScanRisk = 10_000;

    // About so many rows fit into the memory of a statement. Others are written to disk, and read again.
    private const double RowsInMemory = 300_000;
    private const double SpillRow = 2;

    // The rows that a join drops may all come first in an order. With this share of them, it then costs at most ten times the estimate.
    private const double DroppedFirst = 0.1;

    private const double OuterRowsPerCall = 256;
    private const double LookUpsPerCall = 1_024;
    private const double RowsPerCall = 8_192;

    // Each choice asks for the costs of everything below it.
    private readonly Dictionary<PlanNode, Cost> _ofAllRows = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the cost of running a look-up or a correlated plan for some outer rows.</summary>
    public static Cost Repeat(Cost once, double outerRows) =>
        new(once.Waits * Math.Ceiling(outerRows / OuterRowsPerCall), once.Work * outerRows);

    /// <summary>Returns the work of a hash join, or without keys of nested loops.</summary>
    public static double JoinWork(double leftRows, double rightRows, bool hasKeys) =>
        hasKeys ? (leftRows + rightRows) * (HashRow + SpillWork(Math.Min(leftRows, rightRows)))
            : leftRows * rightRows * 2 * CompareRows;

    public static bool FitsIntoMemory(double rows) => rows <= RowsInMemory;

    /// <summary>Returns the cost of handling some rows that a join has made.</summary>
    public static double OutputWork(double rows) => rows * HashRow;

    /// <summary>Returns the cost of one run of the right side of a lateral join.</summary>
    public Cost OfRun(PlanNode right, JoinKind kind) =>
        Of(right, kind is JoinKind.Semi or JoinKind.Anti ? 1 : double.PositiveInfinity) + BeginRun;

    /// <summary>Returns the cost of the first rows of a plan.</summary>
    /// <param name="node">The plan.</param>
    /// <param name="wanted">Their number; infinity for all.</param>
    public Cost Of(PlanNode node, double wanted = double.PositiveInfinity)
    {
        PlanTraversal.CheckStack();
        return double.IsFinite(wanted) ? Compute(node, wanted)
            : _ofAllRows.TryGetValue(node, out var known) ? known
            : _ofAllRows[node] = Compute(node, wanted);
    }

    private Cost Compute(PlanNode node, double wanted)
    {
        var rows = estimates.RowsOf(node);
        var share = Math.Min(1, wanted / rows);
        return node.AsTable() is var (scan, conjuncts) ? OfTable(scan, conjuncts, rows, share) : node switch
        {
            SystemScanNode => new(0, rows * SystemRow),
            LimitNode limit => Of(limit.Input, share * estimates.RowsTakenBy(limit)),
            SortNode sort => OfSort(sort, rows, share),
            AggregateNode { InputOrder.IsEmpty: true } => OfShare(node.Inputs[0], 1) + (RowsOfInput(node) * HashRow),
            WindowNode window when estimates.RowsTakenBy(window, wanted) is var taken =>
                OfShare(window.Input, taken / RowsOfInput(window)) + (taken * HashRow),
            UnaryNode unary => OfShare(unary.Input, share) + (share * RowsOfInput(node) * CompareRows),
            JoinNode join => OfHashJoin(join, share) + OutputWork(share * rows) + HashJoinRisk,
            LookupJoinNode join => OfShare(join.Left, share) + OutputWork(share * rows)
                + Repeat(OfLookup(join.Right, Conjuncts.Of(join.Condition), join.Kind), share * estimates.RowsOf(join.Left)),
            ApplyNode apply => OfShare(apply.Left, share) + OutputWork(share * rows)
                + Repeat(OfRun(apply.Right, apply.Kind), share * estimates.RowsOf(apply.Left)),
            SetOperationNode { Operator: SetOperator.Union, All: true } union when share < 1 => OfFirstRows(union, wanted),
            _ => node.Inputs.Aggregate(new Cost(0, share * rows * CompareRows), (sum, input) => sum + Of(input)),
        };
    }

    /// <summary>Returns the cost of the spans of one outer row.</summary>
    /// <param name="kind">A semi or anti join needs only the first row. It reads short spans whole, and a page of the others.</param>
    public Cost OfLookup(ScanNode scan, List<Expression> conjuncts, JoinKind kind = JoinKind.Inner)
    {
        var rows = estimates.Of(scan.Table).RowsWhere(scan, conjuncts);
        var whole = OfTable(scan, conjuncts, rows, share: 1);
        return kind is JoinKind.Semi or JoinKind.Anti && rows > 1 && OfTable(scan, conjuncts, rows, share: 1 / rows) + ReadPage is var first
            && first.Total < whole.Total ? first : whole;
    }

    /// <summary>True if it is cheaper to make one more call than to read some more rows of a scan.</summary>
    public bool IsWorthACall(ScanNode scan, double rows) => rows * (facts.LooksUpRows(scan) ? ReadRow + FindKey : ReadRow) > CallOf(scan);

    /// <summary>True if each call of a scan is a round trip between regions.</summary>
    public bool IsFar(ScanNode scan) => facts.IsFar(scan);

    private static double SpillWork(double heldRows) => FitsIntoMemory(heldRows) ? 0 : SpillRow;

    private double CallOf(ScanNode scan) => facts.IsFar(scan) ? FarCall : NearCall;

    private double RowsOfInput(PlanNode node) => estimates.RowsOf(node.Inputs[0]);

    private Cost OfShare(PlanNode node, double share) => Of(node, share >= 1 ? double.PositiveInfinity : share * estimates.RowsOf(node));

    private Cost OfTable(ScanNode scan, List<Expression> conjuncts, double rows, double share)
    {
        var (table, path, looksUp) = (estimates.Of(scan.Table), scan.Access, facts.LooksUpRows(scan));
        var spans = path.SpanConditions(scan);
        var inSpans = Math.Max(rows, table.RowsWhere(scan, spans));
        var passed = share < 1 && path.FirstSortKey(scan.Table) is { } order ? table.RowsBeforeFirst(scan, spans, conjuncts, order) : 0;
        var read = Math.Min(inSpans, (share * inSpans) + passed);
        var calls = (looksUp ? 2 + (read / LookUpsPerCall) : 1 + (share * rows / RowsPerCall)) + (path.MovesNulls ? 1 : 0);
        var work = (path.SpanCount * FindKey)
            + (read * (looksUp ? ReadRow + FindKey : ReadRow)) + ((looksUp ? read : share * rows) * SendRow);
        var call = CallOf(scan);
        return new((calls * call) + (path.IsFullScan ? (call + FullScanRisk) * read / inSpans : 0), work);
    }

    private Cost OfFirstRows(SetOperationNode union, double wanted) =>
        Of(union.Left, wanted) + (wanted - estimates.RowsOf(union.Left) is > 0 and var missing ? Of(union.Right, missing) : default);

    // A sort whose input has its first keys in order ends with the group of the last wanted row.
    private Cost OfSort(SortNode sort, double rows, double share)
    {
        var group = estimates.RowsOfGroup(sort.Input, sort.Keys[..sort.Presorted]);
        var (taken, held) = (Math.Min(rows, (share * rows) + group), Math.Min(group, share * rows));
        return OfShare(sort.Input, taken / rows) + (taken * ((Math.Log2(2 + held) * CompareRows) + SpillWork(held)));
    }

    // The operator reads both inputs in turn until the smaller has ended. To keep the order, it reads all of the right one.
    private Cost OfHashJoin(JoinNode join, double share)
    {
        var (left, right) = (estimates.RowsOf(join.Left), estimates.RowsOf(join.Right));
        var dropped = Math.Max(0, 1 - (estimates.RowsOf(join) / left));
        var (leftShare, rightShare) = join.KeepsOrder ? (Math.Min(1, share + (DroppedFirst * dropped)), 1)
            : (Math.Clamp(right / left, share, 1), Math.Clamp(left / right, share, 1));
        return OfShare(join.Left, leftShare) + OfShare(join.Right, rightShare)
            + JoinWork(left * leftShare, right * rightShare, hasKeys: !join.Keys.IsEmpty);
    }
}
