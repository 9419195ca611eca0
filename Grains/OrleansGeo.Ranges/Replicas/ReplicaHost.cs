using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>The services of a node for the parts of one replica that know nothing else of it.</summary>
internal interface IReplicaHost
{
    NodeOptions Options { get; }

    ClusterVersion Version { get; }

    NodeClock Clock { get; }

    NodeCounters Counters { get; }

    IOrderedReader Storage { get; }

    void Reply(Caller caller, RangeOutcome outcome);

    /// <summary>Runs work of the replica at or after a time, unless the replica has stopped.</summary>
    void At(MonoTime due, Action work);

    /// <summary>Asks for a higher bound. Parked requests are retried when it has moved.</summary>
    void AwaitBound(HlcTimestamp bound);

    /// <summary>Reports that the core has accepted a proposal.</summary>
    void NoteProposed();

    void QueueHousekeeping();

    void QueueGarbageCollection();

    /// <inheritdoc cref="GarbageCompactions.TryRequest"/>
    bool TryCompact(KeySpan span, long removedBytes);

    /// <summary>Returns how long the range keeps its versions, and the timestamp from which they must stay readable.</summary>
    (long KeptMs, HlcTimestamp NeededFrom) Retention();
}

internal sealed class ReplicaHost(Node node, RangeReplica replica) : IReplicaHost
{
    /// <summary>Test builds only: a node collects versions by its catalog, however outdated that is.</summary>
    public const string BugTrustsOldCatalog = "garbage.trusts-old-catalog";

    public NodeOptions Options => node.Options;

    public ClusterVersion Version => node.Version.Current;

    public NodeClock Clock => node.Clock;

    public NodeCounters Counters => node.Counters;

    public IOrderedReader Storage => node.Storage;

    public void Reply(Caller caller, RangeOutcome outcome) => node.Reply(caller, outcome);

    public void At(MonoTime due, Action work) => replica.At(due, work);

    public void AwaitBound(HlcTimestamp bound) => node.Heartbeats.AwaitBound(replica, bound);

    public void NoteProposed()
    {
        node.Closed.Touch(replica);
        node.Turns.MarkDirty(replica);
    }

    public void QueueHousekeeping() => node.Housekeeping.Queue(replica);

    public void QueueGarbageCollection() => node.GarbageCollector.Enqueue(replica);

    public bool TryCompact(KeySpan span, long removedBytes) => node.GarbageCollector.Compactions.TryRequest(span, removedBytes);

    // The time counts only as far as this node's catalog is complete. A later change may have raised the setting, or begun a backup.
    public (long KeptMs, HlcTimestamp NeededFrom) Retention()
    {
        var (view, defaultMs) = (node.System, Options.VersionRetentionMs);
        var complete = node.Replicas.GetValueOrDefault(SystemKeys.RangeId) is { Stopped: false } system && system.Applied == view.Applied
            ? system.Timestamps.Resolved().Resolved : HlcTimestamp.Zero;
        var now = PlantedBug.Is(BugTrustsOldCatalog) ? Clock.Peek() : HlcTimestamp.Earlier(Clock.Peek(), complete);
        if (replica.Id == SystemKeys.RangeId)
        {
            var keptMs = VersionRetention.OfCatalog(view, Math.Max(defaultMs, Options.SystemRetentionMsMin));
            return (keptMs, now.AddMillis(-keptMs));
        }

        var table = view.TableOf(replica.Descriptor?.PartitionId ?? 0)?.Info;
        return (VersionRetention.OfTable(table, defaultMs), VersionRetention.NeededFrom(view, table, now, defaultMs));
    }
}
