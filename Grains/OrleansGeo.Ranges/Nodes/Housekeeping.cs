namespace OrleansGeo.Ranges;

/// <summary>Periodic work of the node and of its replicas.</summary>
internal sealed class Housekeeping(Node node)
{
    // Idle ranges are visited in turn, a fortieth of them in each pass. Visiting ten thousand of them twice a second would cost more than
    // everything else that an idle node does.
    private const int IdlePasses = 40;

    // Collecting statistics takes at most one part in this many of the node's time.
    private const int CollectShare = 2_000;
    private const long CollectMicrosMin = 900_000;

    // The replicas that housekeeping visits without a pause. Requests wait meanwhile.
    private const int VisitsPerStep = 128;

    private readonly List<RangeReplica> _queued = [];
    private readonly Queue<RangeReplica> _pass = [];
    private readonly LogBudget _logs = new(node);
    private RangeReplica[] _visiting = [];
    private int _idlePass;
    private NodeStatistics? _statistics;
    private NodeStatisticsCollector? _collector;
    private MonoTime _collectAt;
    private long _collectMicros;
    private MonoTime _nextMergeOffer = MonoTime.Never;

    /// <summary>The latest statistics; null before they were first collected, and while the node is not watched.</summary>
    public NodeStatistics? Figures => Volatile.Read(ref _statistics);

    public void Run()
    {
        if (node.Space.Measure())
        {
            node.Draining.HandOverAll();
        }

        node.Storage.StoreIdleLoads();
        node.Rebalancer.Run();
        var now = node.Clock.Mono();
        CollectStatistics(now);
        node.Reporter.Run(now);
        node.Health.Run();
        node.Upgrade.Run();
        node.SystemRange.RunJobs();
        node.RunJobs(static gateway => gateway.RunLocalJobs());
        node.QuorumRecoveries.ReportUnrecoveredWrites();
        var isUnderWay = _pass.Count > 0;
        QueuePass();
        _logs.Step();
        if (!isUnderWay)
        {
            ContinuePass();
        }
    }

    /// <summary>Queues a replica for the next housekeeping pass, because something happened to it or requests wait there.</summary>
    public void Queue(RangeReplica replica)
    {
        if (!replica.Housekeeping.IsQueued)
        {
            replica.Housekeeping.IsQueued = true;
            _queued.Add(replica);
        }
    }

    /// <summary>Allows one offer in each housekeeping pass. An offer reads its range, and its merge changes the directory.</summary>
    public bool TryBeginMergeOffer()
    {
        var now = node.Clock.Mono();
        if (now < _nextMergeOffer)
        {
            return false;
        }

        _nextMergeOffer = now.AddMicros(node.Options.HousekeepingMicros / 2);
        return true;
    }

    private void ContinuePass()
    {
        for (var visited = 0; visited < VisitsPerStep && !node.IsStopped && _pass.TryDequeue(out var replica); visited++)
        {
            replica.Housekeeping.IsQueued = false;
            node.RemovedPartitions.Check(replica);
            if (replica.Stopped)
            {
                node.Removal.RemoveIfUnneeded(replica);
                continue;
            }

            node.Enter(replica, this, static (replica, self) => self.Visit(replica));
        }

        if (_pass.Count > 0 && !node.IsStopped)
        {
            node.Timers.At(node.Clock.Mono(), ContinuePass);
        }
    }

    private void Visit(RangeReplica replica)
    {
        if (node.SystemRange.IsMerged(replica.Id) && replica.Descriptor is not null)
        {
            replica.MarkAbsorbed();
            return;
        }

        node.Rebalancer.Check(replica);
        replica.Housekeeping.Run();
        replica.Timestamps.Store(node.Turn.Batch, node.Turn.Buffer);
        node.Publisher.Publish(replica);
        if (node.Removal.IsNoLongerMember(replica))
        {
            node.Removal.RemoveSoon(replica);
        }

        if (node.Health.Lagging.Check(replica) || replica.Housekeeping.IsNeeded)
        {
            Queue(replica);
        }
    }

    // Runs only while the node is watched, and less often the more ranges there are, so that it takes a fixed share of its time.
    private void CollectStatistics(MonoTime began)
    {
        if (node.Metrics?.IsWatched == true && began >= _collectAt && node.Gateway is { } gateway)
        {
            _collector ??= new(node);
            gateway.AddStatistics(_collector.Take(), all => Volatile.Write(ref _statistics, all));

            // The first run also compiles its code, and any run may be interrupted. So the cost is the shorter of two runs in a row.
            var took = node.Clock.Mono().MicrosSince(began);
            _collectAt = began.AddMicros(Math.Max(CollectMicrosMin, CollectShare * Math.Min(took, _collectMicros)));
            _collectMicros = took;
        }
    }

    // Moves the queued replicas to the pass, and with them the next part of all replicas.
    private void QueuePass()
    {
        if (_idlePass == 0)
        {
            _visiting = [.. node.Replicas.Values];
            _logs.Plan();
        }

        var from = (int)((long)_visiting.Length * _idlePass / IdlePasses);
        _idlePass = (_idlePass + 1) % IdlePasses;
        var to = _idlePass == 0 ? _visiting.Length : (int)((long)_visiting.Length * _idlePass / IdlePasses);
        for (var i = from; i < to; i++)
        {
            Queue(_visiting[i]);
        }

        _queued.Sort(static (a, b) => a.Id.CompareTo(b.Id));
        foreach (var replica in _queued)
        {
            _pass.Enqueue(replica);
        }

        _queued.Clear();
    }
}
