using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The range as an evaluation sees it, besides its data and its lease.</summary>
internal interface IRangeView
{
    NodeId NodeId { get; }

    ClusterVersion Version { get; }

    /// <summary>The range as of the last applied entry.</summary>
    RangeDescriptor Descriptor { get; }

    LogIndex Applied { get; }

    /// <summary>Nothing is written at or below this timestamp, because followers or regional read replicas serve it.</summary>
    HlcTimestamp WriteFloor { get; }

    /// <summary>The answer to a request for a key that the range does not have.</summary>
    RangeOutcome.Moved MovedFrom(Key key);

    /// <inheritdoc cref="DiskSpace.Refuse"/>
    RangeOutcome? RefuseForSpace(ImmutableArray<KeyWrite> writes);

    /// <inheritdoc cref="RowLocks.Against"/>
    RangeOutcome? RefuseForRowLocks(PendingChange request);

    /// <inheritdoc cref="RangeLocks.RefuseIfLost"/>
    RangeOutcome.Refused? RefuseForLostLock(PendingChange request);

    /// <inheritdoc cref="SwitchSteps.RefuseLock"/>
    RangeOutcome.Refused? RefuseSwitchLock(PendingIntentWrite request);

    /// <inheritdoc cref="LockGrants.IsLost"/>
    bool IsLockLost(TransactionId owner, Key key, LockGrant grant);

    /// <summary>The first key that the request must wait for; null if there is none.</summary>
    Key? LockAgainst(PendingChange request);

    /// <inheritdoc cref="Proposals.BytesOf"/>
    long ProposedBytesOf(TransactionId id);

    /// <summary>True on a follower whose log has writes to a span that it has not applied.</summary>
    bool HasUnappliedWrites(KeySpan span);

    /// <summary>Answers a scan for the changes up to a timestamp.</summary>
    RangeOutcome.Scanned ReadChanges(RangeOperation.Scan scan, HlcTimestamp upTo);

    /// <summary>Reports the keys that a scan has read.</summary>
    void NoteScanned(KeySpan span);

    /// <summary>Reports a scan that has ended on the node's thread.</summary>
    void NoteShortScan(RowScan scan);
}

internal sealed class ReplicaView(Node node, RangeReplica replica) : IRangeView
{
    public NodeId NodeId => node.Id;

    public ClusterVersion Version => node.Version.Current;

    public RangeDescriptor Descriptor => replica.Descriptor!;

    public LogIndex Applied => replica.Applied;

    // Regional read replicas have read up to their ceilings, or may do so.
    public HlcTimestamp WriteFloor => Descriptor.IsGlobal && !PlantedBug.Is(GlobalReadLeases.BugWritesBelowCeiling)
        ? HlcTimestamp.Later(node.Closed.Floor, node.GlobalReadLeases.Ceiling)
        : node.Closed.Floor;

    public RangeOutcome.Moved MovedFrom(Key key) => node.Overlaps.MovedFrom(replica, key);

    public RangeOutcome? RefuseForSpace(ImmutableArray<KeyWrite> writes) => node.Space.Refuse(replica, writes);

    // A transaction that has lost a lock need not wait to be refused.
    public RangeOutcome? RefuseForRowLocks(PendingChange request) =>
        node.IncomingRequests.RowLocks.Against(request.Caller, request.Writes) is { } locked && RefuseForLostLock(request) is null
            ? locked
            : replica.Switch.Pause.Against(request.Caller, request.Writes);

    public RangeOutcome.Refused? RefuseSwitchLock(PendingIntentWrite request) =>
        request.LocksSwitch ? replica.Switch.Steps.RefuseLock(request) : null;

    public RangeOutcome.Refused? RefuseForLostLock(PendingChange request) => replica.Locks.RefuseIfLost(request);

    public bool IsLockLost(TransactionId owner, Key key, LockGrant grant) => replica.Locks.IsLost(owner, key, grant);

    public Key? LockAgainst(PendingChange request) => replica.Sequencer.LockAgainst(request);

    public long ProposedBytesOf(TransactionId id) => replica.Proposals.BytesOf(id);

    public bool HasUnappliedWrites(KeySpan span) => !replica.Leads && replica.GlobalReads.HasUnappliedWrites(span);

    public RangeOutcome.Scanned ReadChanges(RangeOperation.Scan scan, HlcTimestamp upTo) => replica.Changes.Read(scan, upTo);

    public void NoteScanned(KeySpan span) => replica.Load.LastScanned = span;

    public void NoteShortScan(RowScan scan) => node.IncomingRequests.ColumnLoader.NoteShort(replica.Id, scan);
}
