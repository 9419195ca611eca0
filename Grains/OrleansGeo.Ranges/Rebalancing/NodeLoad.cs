namespace OrleansGeo.Ranges;

/// <summary>
/// The load of a node: the cost of its ranges, which heartbeats tell to all peers, and whether it is busy. It also has the limits
/// by which ranges are split, moved and merged. They are in microseconds of processor time a second. See docs/adr/0074.
/// </summary>
internal sealed class NodeLoad(Node node)
{
    /// <summary>Test builds only: every request of a range costs as much as a read, and a busy node has no lower limit.</summary>
    public const string BugCountsRequests = "splits.counts-requests";

    private const long MeasureMicros = 2_000_000;
    private const double BusyShare = 0.5;

    // A measurement has this weight in a lasting load.
    private const double NewShare = 0.4;

    private readonly Dictionary<NodeId, double> _lasting = [];
    private MonoTime _measuredAt = node.Clock.Mono();
    private (long Micros, long Applied, TimeSpan Busy) _measured;
    private long _micros;
    private bool _isBusy;

    /// <summary>The cost of the log entries that the node applies.</summary>
    public double EntryMicros { get; private set; }

    /// <summary>A node with less load keeps its ranges, however idle the others are.</summary>
    public double MoveMin => SplitLimit / 4;

    /// <summary>A range with more load is not merged. This is far below the load of the smaller half of any split.</summary>
    public double MergeMax => SplitLimit / 64;

    private double SplitLimit => (double)node.Options.SplitReadsPerSecond * RangeCosts.ReadMicros;

    /// <summary>The cost of all ranges of a node, according to its last heartbeat.</summary>
    public double Of(NodeId other) =>
        (double)(other == node.Id ? node.Liveness.ReadsPerSecond : node.Liveness.ReadsPerSecondOf(other)) * RangeCosts.ReadMicros;

    /// <summary>The same as an average of several seconds, so that a burst moves no replica.</summary>
    public double LastingOf(NodeId other) => _lasting.GetValueOrDefault(other);

    /// <summary>A busy node also splits ranges that cost far less than a thread, because its gateway needs the same cores.</summary>
    public LoadLimits LimitsOf(RangeReplica replica) => _isBusy && !PlantedBug.Is(BugCountsRequests)
        ? new(SplitLimit, SplitLimit / 8, node.Rebalancer.HasSpareNodes(replica))
        : new(SplitLimit);

    /// <summary>Adds the cost of a request to a range that this node leads.</summary>
    public void Add(long micros) => _micros += micros;

    public void Measure(MonoTime now)
    {
        var micros = now.MicrosSince(_measuredAt);
        if (micros >= MeasureMicros)
        {
            var (before, seconds) = (_measured, micros / 1e6);

            // Calls that the gateway executes on the idle node count twice, which only makes a node busy a little earlier.
            (_measured, _measuredAt) = ((_micros, node.Counters.Applied, node.BusyTime + node.GatewayBusyTime), now);
            _isBusy = (_measured.Busy - before.Busy).TotalSeconds / seconds > BusyShare;
            EntryMicros = (_measured.Applied - before.Applied) * RangeCosts.EntryMicros / seconds;
            node.Liveness.ReadsPerSecond = (long)((((_micros - before.Micros) / seconds) + EntryMicros) / RangeCosts.ReadMicros);
            foreach (var other in node.System.Nodes.Keys)
            {
                _lasting[other] = (NewShare * Of(other)) + ((1 - NewShare) * LastingOf(other));
            }
        }
    }
}
