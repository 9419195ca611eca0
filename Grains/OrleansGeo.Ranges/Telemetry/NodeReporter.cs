using OrleansGeo.Reports;

namespace OrleansGeo.Ranges;

/// <summary>
/// Measures the load of a node in periods of five seconds, and describes the node on request. A period costs nothing for a range without
/// requests.
/// </summary>
internal sealed class NodeReporter(Node node) : INodeReporter
{
    private const long PeriodMicros = 5_000_000;
    private const int BusiestMax = 10;

    // The ranges with requests in this period, and their log position at the first one.
    private readonly List<(RangeReplica Replica, long Applied)> _used = [];
    private (MonoTime At, TimeSpan Thread, TimeSpan Gateway, TimeSpan? Processor)? _period;
    private MonoTime? _started;
    private RecentLoad? _load;

    public INodeProcess? Process => node.Options.Process;

    /// <summary>Counts a request to a replica that leads.</summary>
    public void Count(RangeReplica leader)
    {
        if (leader.Load.RequestsInPeriod++ == 0)
        {
            _used.Add((leader, leader.Applied.Value));
        }
    }

    /// <summary>Ends the period if it is over. Call it in every housekeeping pass.</summary>
    public void Run(MonoTime now)
    {
        _started ??= now;
        if (_period is { } running && now.MicrosSince(running.At) < PeriodMicros)
        {
            return;
        }

        var (thread, gateway, processor) = (node.BusyTime, node.GatewayBusyTime, Process?.ProcessorTime);
        if (_period is { } ended)
        {
            // The time of a thread is extrapolated from samples, so it can exceed the period.
            var seconds = now.MicrosSince(ended.At) / 1e6;
            var busier = Math.Max((thread - ended.Thread).TotalSeconds, (gateway - ended.Gateway).TotalSeconds);
            _load = new(
                _used.Sum(static one => one.Replica.Load.RequestsInPeriod) / seconds,
                Math.Min(1, busier / seconds), (processor - ended.Processor)?.TotalSeconds / seconds, Busiest(seconds));
        }

        _used.ForEach(static one => one.Replica.Load.RequestsInPeriod = 0);
        _used.Clear();
        _period = (now, thread, gateway, processor);
    }

    public NodeUsage MeasureUsage()
    {
        var (leases, bytes) = (0, 0L);
        foreach (var replica in node.Replicas.Values.Where(static replica => !replica.Stopped))
        {
            leases += replica.Leads && replica.MayServe() ? 1 : 0;
            bytes += replica.Data.SizeBytes;
        }

        return new(
            TimeSpan.FromMicroseconds(_started is { } started ? node.Clock.Mono().MicrosSince(started) : 0), leases, bytes,
            node.Space.Last is { } space ? new(space.FreeBytes, space.TotalBytes, node.Space.LimitBytes) : null, _load,
            [.. node.Options.BackupLocations.Keys])
        {
            HasDamagedData = node.Metrics?.HasDamagedData == true,
        };
    }

    public ImmutableArray<ReplicaReport> DescribeReplicas(int count) => [.. node.Replicas.Values.Take(count).Select(Describe)];

    public async Task<ImmutableArray<ReplicaSize>> MeasureReplicasAsync(ImmutableArray<StoredIndex> indexes)
    {
        var (byPartition, sizes) = (indexes.ToLookup(static index => index.Partition), ImmutableArray.CreateBuilder<ReplicaSize>());
        foreach (var replica in node.Replicas.Values.ToArray())
        {
            await node.Supervisor.WatchAsync(replica, MeasureAsync(replica, byPartition[replica.Descriptor?.PartitionId ?? 0], sizes));
        }

        return sizes.DrainToImmutable();
    }

    private ReplicaReport Describe(RangeReplica replica) => new(
        replica.Id.Value, replica.Core.Role.ToString(), replica.Core.Term.Value,
        replica.Core.Leader.IsSome ? node.System.NameOf(replica.Core.Leader) : null, !replica.Stopped && replica.MayServe(),
        replica.Applied.Value, replica.Core.CommitIndex.Value, replica.Core.LastIndex.Value, replica.Descriptor?.Generation,
        replica.Data.SizeBytes, replica.Data.Intents.Count, replica.Stopped);

    private async Task MeasureAsync(RangeReplica replica, IEnumerable<StoredIndex> indexes, ImmutableArray<ReplicaSize>.Builder sizes)
    {
        foreach (var index in indexes)
        {
            await Task.Yield();
            if (!node.IsStopped && replica is { Stopped: false, Core.IsLogOnly: false, Descriptor: { } range })
            {
                var span = range.Span.Intersect(TableKeys.Span(index.Partition, index.Index));
                sizes.Add(new(range.Id.Value, replica.Leads, index, span.IsEmpty ? 0 : RowEstimator.EstimateBytes(node.Storage, span)));
            }
        }
    }

    private ImmutableArray<RangeRates> Busiest(double seconds) =>
    [
        .. _used.Where(static one => one.Replica is { Stopped: false, Descriptor: not null })
            .OrderByDescending(static one => one.Replica.Load.RequestsInPeriod).ThenBy(static one => one.Replica.Id).Take(BusiestMax)
            .Select(one => new RangeRates(
                one.Replica.Id.Value, node.System.OwnerNameOf(one.Replica.Descriptor!), one.Replica.Load.RequestsInPeriod / seconds,
                (one.Replica.Applied.Value - one.Applied) / seconds, one.Replica.Data.SizeBytes)),
    ];
}
