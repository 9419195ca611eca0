namespace OrleansGeo.Ranges;

/// <summary>The services of a node for the parts of one replica that know nothing else of it.</summary>
internal interface IReplicaHost
{
    NodeOptions Options { get; }

    NodeClock Clock { get; }

    NodeCounters Counters { get; }

    void Reply(Caller caller, RangeOutcome outcome);

    /// <summary>Runs work of the replica at or after a time, unless the replica has stopped.</summary>
    void At(MonoTime due, Action work);

    /// <summary>Asks for a higher bound. Parked requests are retried when it has moved.</summary>
    void AwaitBound(HlcTimestamp bound);

    /// <summary>Reports that the core has accepted a proposal.</summary>
    void NoteProposed();

    void QueueHousekeeping();

    void QueueGarbageCollection();
}

internal sealed class ReplicaHost(Node node, RangeReplica replica) : IReplicaHost
{
    public NodeOptions Options => node.Options;

    public NodeClock Clock => node.Clock;

    public NodeCounters Counters => node.Counters;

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
}
