using System.Diagnostics.Metrics;

namespace OrleansGeo.Protocol;

// Instruments that are read when metrics are collected: counters from fields of the node, all others from its latest statistics.
internal sealed partial class NodeMetrics
{
    // Longer than any realistic interval between two collections of metrics.
    private static readonly TimeSpan s_watchedTime = TimeSpan.FromSeconds(120);

    private IMeasuredNode? _node;
    private long _readAt;

    /// <summary>True while the node keeps damaged data, and for some time afterwards. Any thread may set it.</summary>
    internal bool HasDamagedData { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True when the metrics were read recently, so that statistics are worth their cost.</summary>
    internal bool IsWatched =>
        _requests.Enabled && Volatile.Read(ref _node) is { } node && node.Time.GetElapsedTime(Volatile.Read(ref _readAt)) < s_watchedTime;

    /// <summary>Publishes this node from now on.</summary>
    internal void Show(IMeasuredNode node)
    {
        Volatile.Write(ref _readAt, node.Time.GetTimestamp());
        Volatile.Write(ref _node, node);
    }

    /// <summary>Stops publishing a node that has stopped, unless a newer node is published already.</summary>
    internal void Hide(IMeasuredNode node) => Interlocked.CompareExchange(ref _node, null, node);

    private void Observe()
    {
        Count("replication.proposals", "{write}", "Writes proposed by this node as a leader.", static c => Volatile.Read(ref c.Proposals));
        Count("replication.commits", "{write}", "Writes proposed here, committed and applied.", static c => Volatile.Read(ref c.Commits));
        Count("replication.applied", "{entry}", "Entries applied by replicas here.", static c => Volatile.Read(ref c.Applied));
        Count("replication.campaigns", "{campaign}", "Times a replica here requested votes.", static c => Volatile.Read(ref c.Campaigns));
        Count("replication.elections", "{campaign}", "Campaigns here because a range had lost its leader, not for a split or a transfer.",
            static c => Volatile.Read(ref c.Elections));
        Count("replication.leaderships.gained", "{leadership}", "Times a replica here began to lead its range.",
            static c => Volatile.Read(ref c.LeadershipsGained));
        Count("replication.leaderships.lost", "{leadership}", "Times a replica here stopped leading its range.",
            static c => Volatile.Read(ref c.LeadershipsLost));
        Count("responder.reads", "{read}", "Strong reads of global tables answered here instead of by the leaseholder.",
            static c => Volatile.Read(ref c.ResponderReads));
        Count("responder.waits", "{read}", "Strong reads of global tables that first waited until a write of their rows was decided.",
            static c => Volatile.Read(ref c.ResponderWaits));
        Count("snapshot.sent", "{snapshot}", "Snapshots sent completely.", static c => Volatile.Read(ref c.SnapshotsSent));
        Count("snapshot.applied", "{snapshot}", "Snapshots installed.", static c => Volatile.Read(ref c.SnapshotsApplied));
        Count("merge.applied", "{merge}", "Merges of ranges that replicas here applied.", static c => Volatile.Read(ref c.MergesApplied));
        Count("garbage.versions", "{version}", "Old versions of rows removed by this node.",
            static c => Volatile.Read(ref c.VersionsCollected));
        Count("garbage.request_records", "{record}", "Request records whose removal this node proposed as a leader.",
            static c => Volatile.Read(ref c.RequestRecordsCollected));
        Count("storage.written", "By", "Bytes of the batches written to storage.", static c => Volatile.Read(ref c.StorageBytesWritten));
        Count("peer.silenced", "{peer}", "Times a live peer became silent.", static c => Volatile.Read(ref c.PeersSilenced));
        Level("replica.held", "{replica}", "Replicas on this node.", static f => One(f.Replicas));
        Level("replica.leading", "{replica}", "Replicas on this node that lead their range.", static f => One(f.Leads));
        Level("replica.serving", "{replica}", "Replicas on this node that lead and hold their lease.", static f => One(f.Serves));
        Level("replica.misplaced", "{range}", "Ranges led by this node whose replicas are not placed as their table requires.",
            static f => One(f.Misplaced));
        Level("replica.oversized", "{range}", "Ranges led by this node that are too large, and slow their writers.",
            static f => One(f.Oversized));
        Level("replica.data", "By", "Approximate size of the replicas on this node.", static f => One(f.DataBytes));
        Level("replication.uncommitted", "By", "Bytes proposed here and not committed yet.", static f => One(f.UncommittedBytes));
        Level("storage.log.segments", "{segment}", "Segments of the storage's write-ahead log in use.",
            static f => f.Log is { } log ? One(log.Segments) : []);
        Level("storage.log.size", "By", "Bytes in those segments.", static f => f.Log is { } log ? One(log.Bytes) : []);
        Level("storage.columns.size", "By", "Memory of the batches of columns that repeated scans read.", static f => One(f.ColumnBytes));
        Gauge("storage.free", "By", "Free space on the disk of the storage.", static f => f.Disk is { } disk ? One(disk.FreeBytes) : []);
        Gauge("storage.free.min", "By", "Free space below which ranges that need this node's disk accept no new data.",
            static f => f.Disk is { } disk ? One(disk.LimitBytes) : []);
        _meter.CreateObservableGauge<double>(
            "orleansgeo.node.turn.longest", () => Volatile.Read(ref _node) is { } node ? [new(node.LongestTurn.TotalSeconds, _self)] : [],
            "s", "Longest piece of work on the thread of the node or of its gateway in the last 30 to 60 s. All requests waited for it.");
        _meter.CreateObservableCounter<double>(
            "orleansgeo.node.thread.time", () => Volatile.Read(ref _node) is { } node ? [new(node.BusyTime.TotalSeconds, _self)] : [],
            "s", "Processor time of the node's thread, from samples. At a rate near 1, more cores do not make the node faster.");
        _meter.CreateObservableCounter<double>(
            "orleansgeo.gateway.thread.time",
            () => Volatile.Read(ref _node) is { } node ? [new(node.GatewayBusyTime.TotalSeconds, _self)] : [],
            "s", "Processor time of the gateway's thread, from samples. At a rate near 1, more cores do not make its requests faster.");
        ObservePeers();
        ObserveRanges();
        ObserveBackups();
        ObserveIntegrity();
        ObserveSessions();
    }

    private void ObserveSessions()
    {
        Gauge("session.lock_wait.longest", "s", "Longest time for which a request on this node has now been waiting for a lock.",
            static f => [new(f.Sessions?.LongestWait.TotalSeconds ?? 0)]);
        Gauge("session.idle_transaction.longest", "s", "Longest time for which an open transaction on this node has now been idle.",
            static f => [new(f.Sessions?.LongestIdle.TotalSeconds ?? 0)]);
    }

    private void ObservePeers()
    {
        Gauge("peer.live", "{peer}", "1 while the peer answers heartbeats, else 0.",
            static f => f.Peers.Select(static peer => Of(peer, peer.IsLive ? 1 : 0)));
        Gauge("peer.rtt", "s", "Measured round trip to the peer.",
            static f => f.Peers.Where(static peer => peer.RttMicros is not null)
                .Select(static peer => Of(peer, peer.RttMicros!.Value / 1e6)));
        Level("peer.appends.in_flight", "{append}", "Appends to the peer that it has not answered.",
            static f => f.Peers.Select(static peer => Of(peer, (double)peer.AppendsInFlight)));
        Gauge("peer.entries.behind", "{entry}", "Entries that the peer's replica farthest behind is missing, of ranges led here.",
            static f => f.Peers.Select(static peer => Of(peer, (double)peer.EntriesBehind)));
        Level("peer.in_flight", "By", "Bytes sent to the peer that it has not confirmed yet.",
            static f => f.Peers.SelectMany(static peer => peer.BytesInFlight.Select(lane => new Measurement<double>(
                lane.Value, new("peer", peer.Node.Name), new("peer_region", peer.Node.Region), new("lane", NameOf(lane.Key))))));
    }

    // These values are one node's view of the whole cluster. Use their maximum over all nodes, not their sum.
    private void ObserveRanges()
    {
        Gauge("closed_timestamp.lag", "s", "How stale the reads of the stalest replica here are, by home region of the ranges.",
            static f => f.ClosedLag.Select(static lag => new Measurement<double>(
                Math.Max(0, lag.Value), new KeyValuePair<string, object?>("home_region", lag.Key))));
        Gauge("cluster.ranges", "{range}", "Ranges of the cluster, as this node knows them.", static f => One(f.Directory.Ranges));
        Gauge("cluster.ranges.without_quorum", "{range}", "Ranges known to have no quorum.", static f => One(f.Directory.WithoutQuorum));
        Gauge("cluster.ranges.unreachable", "{range}", "Ranges of which this node cannot reach a majority of voters that may be alive.",
            static f => One(f.Directory.Unreachable));
        Gauge("cluster.ranges.goal_unmet", "{range}", "Ranges that do not meet their survival goal now.",
            static f => f.Directory.GoalUnmet.Select(static goal => new Measurement<double>(
                goal.Value, new KeyValuePair<string, object?>("goal", goal.Key == SurvivalGoal.Region ? "region" : "zone"))));
        Gauge("cluster.ranges.lost_with_region", "{range}", "Ranges that have a quorum and would lose it together with this region.",
            static f => f.Directory.LostWith.Where(static domain => domain.Zone == DirectoryStatistics.WholeRegion).Select(
                static domain => new Measurement<double>(domain.Ranges, new KeyValuePair<string, object?>("lost_region", domain.Region))));
        Gauge("cluster.ranges.lost_with_zone", "{range}", "Ranges that have a quorum and would lose it together with this zone.",
            static f => f.Directory.LostWith.Where(static domain => domain.Zone != DirectoryStatistics.WholeRegion).Select(
                static domain => new Measurement<double>(
                    domain.Ranges, new("lost_region", domain.Region), new("lost_zone", domain.Zone))));
    }

    private void ObserveIntegrity()
    {
        Count("storage.verified", "By", "Bytes of files that were read in the background, and match their checksums.",
            static c => Volatile.Read(ref c.StorageBytesVerified));
        Gauge("storage.damaged", "{store}", "1 while the node keeps damaged data, and for an hour after it was deleted; else 0.",
            _ => One(HasDamagedData ? 1 : 0));
        Count("replica.compared", "By", "Bytes of ranges whose replicas this node has compared.",
            static c => Volatile.Read(ref c.ReplicaBytesCompared));

        // The range is the value, because no label may name one.
        Gauge("replica.differing_range", "{range}", "The lowest id of a range whose replica on the peer was found to differ.",
            static f => f.Differences.GroupBy(static replica => replica.Node).Select(static node => new Measurement<double>(
                node.Min(static replica => replica.Range.Value), new KeyValuePair<string, object?>("peer", node.Key))));
    }

    private void ObserveBackups()
    {
        Gauge("backup.operations.failed", "{operation}", "Operations on backups that failed in the last hour.",
            static f => (f.Backups?.RecentFailures ?? []).Select(
                static kind => new Measurement<double>(kind.Value, new KeyValuePair<string, object?>("kind", kind.Key))));
        OfSchedules("failed", "{schedule}", "1 if the last backup of the schedule failed or could not begin, else 0.",
            static schedule => schedule.HasBackupFailed ? 1 : 0);
        OfSchedules("retention_failed", "{schedule}", "1 if the schedule could not delete its old backups the last time, else 0.",
            static schedule => schedule.HasDeletionFailed ? 1 : 0);
        OfSchedules("overdue", "s", "Time since a backup of the schedule should have been complete, else 0.",
            static schedule => schedule.Overdue.TotalSeconds);
        OfSchedules("age", "s", "Time since the moment of the last complete backup of the schedule.",
            static schedule => schedule.Age?.TotalSeconds);

        void OfSchedules(string name, string unit, string description, Func<ScheduleStatistics, double?> read) => Gauge(
            $"backup.schedule.{name}", unit, description,
            f => (f.Backups?.Schedules ?? []).Where(schedule => read(schedule) is not null).Select(schedule =>
                new Measurement<double>(read(schedule)!.Value, new KeyValuePair<string, object?>("schedule", schedule.Name))));
    }

    private static IEnumerable<Measurement<double>> One(long value) => [new(value)];

    private static Measurement<double> Of(PeerFigures peer, double value) =>
        new(value, new("peer", peer.Node.Name), new("peer_region", peer.Node.Region));

    private void Count(string name, string unit, string description, Func<NodeCounters, long> read) =>
        _meter.CreateObservableCounter(
            Full(name),
            () => Volatile.Read(ref _node) is { } node
                ? [new Measurement<long>(read(node.Counters), _self)]
                : Array.Empty<Measurement<long>>(),
            unit,
            description);

    // For values that can be added up over nodes.
    private void Level(string name, string unit, string description, Func<NodeStatistics, IEnumerable<Measurement<double>>> read) =>
        _meter.CreateObservableUpDownCounter(Full(name), () => Measure(read), unit, description);

    private void Gauge(string name, string unit, string description, Func<NodeStatistics, IEnumerable<Measurement<double>>> read) =>
        _meter.CreateObservableGauge(Full(name), () => Measure(read), unit, description);

    private IEnumerable<Measurement<double>> Measure(Func<NodeStatistics, IEnumerable<Measurement<double>>> read)
    {
        if (Volatile.Read(ref _node) is not { } node)
        {
            return [];
        }

        Volatile.Write(ref _readAt, node.Time.GetTimestamp());
        return node.Figures is { } figures
            ? read(figures).Select(one => new Measurement<double>(one.Value, [.. _self, .. one.Tags]))
            : [];
    }

    private static string Full(string name) => "orleansgeo." + name;
}
