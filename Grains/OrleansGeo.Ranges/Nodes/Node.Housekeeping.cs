namespace OrleansGeo.Ranges;

// Periodic work of the node and of its replicas.
public sealed partial class Node
{
    // Idle ranges are visited in turn, a fortieth of them in each pass. Visiting ten thousand of them twice a second would cost more than
    // everything else that an idle node does.
    private const int IdlePasses = 40;

    // Collecting statistics takes at most one part in this many of the node's time.
    private const int CollectShare = 2_000;
    private const long CollectMicrosMin = 900_000;

    // The replicas that housekeeping visits without a pause. Requests wait meanwhile.
    private const int HousekeepingStep = 128;

    private readonly List<RangeReplica> _housekeepingQueue = [];
    private readonly Queue<RangeReplica> _housekeepingPass = [];
    private RangeReplica[] _visiting = [];
    private int _idlePass;

    private void RunHousekeeping()
    {
        if (_stopped)
        {
            return;
        }

        Timers.At(Clock.Mono().AddMicros(Options.HousekeepingMicros), RunHousekeeping);
        if (Space.Measure())
        {
            HandOverAll();
        }

        Rebalancer.Run();
        CollectStatistics();
        Health.Run();
        Upgrade.Run();
        RunJobs();
        Gateway?.RemoveExpiredRows();
        ReportUnrecoveredWrites();
        var isUnderWay = _housekeepingPass.Count > 0;
        QueuePass();
        if (!isUnderWay)
        {
            ContinueHousekeeping();
        }
    }

    private void ContinueHousekeeping()
    {
        for (var visited = 0; visited < HousekeepingStep && !_stopped && _housekeepingPass.TryDequeue(out var replica); visited++)
        {
            replica.IsHousekeepingQueued = false;
            if (replica.Stopped)
            {
                RemoveIfUnneeded(replica);
                continue;
            }

            Enter(replica, this, static (replica, node) => node.RunHousekeeping(replica));
        }

        if (_housekeepingPass.Count > 0 && !_stopped)
        {
            Timers.At(Clock.Mono(), ContinueHousekeeping);
        }
    }

    private void RunHousekeeping(RangeReplica replica)
    {
        if (IsMerged(replica.Id) && replica.Descriptor is not null)
        {
            replica.MarkAbsorbed();
            return;
        }

        Rebalancer.Check(replica);
        replica.RunHousekeeping();
        replica.StoreResolved(_turn.Batch, _turn.Buffer);
        PublishDescriptor(replica);
        if (WasRemoved(replica))
        {
            RemoveReplicaSoon(replica);
        }

        if (Health.Lagging.Check(replica) || replica.NeedsHousekeeping)
        {
            QueueHousekeeping(replica);
        }
    }

    // Runs only while the node is watched, and less often the more ranges there are, so that it takes a fixed share of its time.
    private void CollectStatistics()
    {
        var began = Clock.Mono();
        if (Metrics?.IsWatched == true && began >= _collectAt)
        {
            _collector ??= new(this);
            Volatile.Write(ref _statistics, _collector.Take());

            // The first run also compiles its code, and any run may be interrupted. So the cost is the shorter of two runs in a row.
            var took = Clock.Mono().MicrosSince(began);
            _collectAt = began.AddMicros(Math.Max(CollectMicrosMin, CollectShare * Math.Min(took, _collectMicros)));
            _collectMicros = took;
        }
    }

    /// <summary>Queues a replica for the next housekeeping pass, because something happened to it or requests wait there.</summary>
    internal void QueueHousekeeping(RangeReplica replica)
    {
        if (!replica.IsHousekeepingQueued)
        {
            replica.IsHousekeepingQueued = true;
            _housekeepingQueue.Add(replica);
        }
    }

    // Moves the queued replicas to the pass, and with them the next part of all replicas.
    private void QueuePass()
    {
        if (_idlePass == 0)
        {
            _visiting = [.. _replicas.Values];
        }

        var from = (int)((long)_visiting.Length * _idlePass / IdlePasses);
        _idlePass = (_idlePass + 1) % IdlePasses;
        var to = _idlePass == 0 ? _visiting.Length : (int)((long)_visiting.Length * _idlePass / IdlePasses);
        for (var i = from; i < to; i++)
        {
            QueueHousekeeping(_visiting[i]);
        }

        _housekeepingQueue.Sort(static (a, b) => a.Id.CompareTo(b.Id));
        foreach (var replica in _housekeepingQueue)
        {
            _housekeepingPass.Enqueue(replica);
        }

        _housekeepingQueue.Clear();
    }
}
