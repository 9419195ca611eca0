using OrleansGeo.Consensus;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Keeps a full disk from stopping nodes. A node is low on space below <see cref="NodeOptions.FreeDiskBytesMin"/>, and its heartbeats tell
/// its peers. It hands its leases to voters with space and gets no new replicas.
/// <para>
/// Followers need space for every write of the leader. So a leader accepts new data only while a majority of the voters is live and has
/// space. Deletes, reads and the cluster's own writes continue: they need little space, and deletes free some.
/// </para>
/// <para>
/// Below a quarter of the limit a follower ignores log entries, and the leader continues without it. If the majority needs this follower,
/// the leader accepts no new data, and the follower stores the few entries that still arrive. Once it has space, it catches up like a
/// follower that was down. It gets space by <see cref="ReplicaShrinking"/>, and because leaders move its replicas to other nodes.
/// </para>
/// </summary>
internal sealed class DiskSpace(Node node)
{
    /// <summary>Test builds only: a leader accepts new data without checking disk space.</summary>
    public const string BugFillsDisks = "storage.fills-disks";

    // At most this part of the disk, so that a small disk has room for data, too.
    private const int LimitShare = 8;
    private const int ReclaimPasses = 16;
    // A node that was low on space gets no replicas for balance for this long. They would fill it again.
    private const long LowMemoryMicros = 6 * 3_600_000_000L;

    private readonly MonoTime _startGraceEnds = node.Clock.Mono().AddMicros(node.Options.StartGraceMicros);
    private readonly ReplicaShrinking _shrinking = new(node);
    private readonly Dictionary<NodeId, MonoTime> _lowAt = [];
    private readonly HashSet<NodeId> _low = [];
    private long _stagedSinceMeasured;
    private int _passes;
    private bool _isLow;
    private bool _isFull;

    /// <summary>The last measurement; null if there is no limit.</summary>
    public StorageSpace? Last { get; private set; }

    /// <summary>The limit in bytes.</summary>
    public long LimitBytes => Math.Min(node.Options.FreeDiskBytesMin, (Last?.TotalBytes ?? long.MaxValue) / LimitShare);

    private long FreeBytes => (Last?.FreeBytes ?? long.MaxValue) - _stagedSinceMeasured;

    /// <summary>True if any node was low on space at the last measurement.</summary>
    public bool IsAnyLow => _low.Count > 0;

    /// <summary>True if a node was low on space in the last hours.</summary>
    public bool WasLow(NodeId peer) => _lowAt.TryGetValue(peer, out var at) && node.Clock.Mono().MicrosSince(at) < LowMemoryMicros;

    /// <summary>Measures the disk and notes which peers are low on space. True when this node has just run low.</summary>
    public bool Measure()
    {
        Last = node.Storage.MeasureSpace();
        _stagedSinceMeasured = 0;
        var free = Last?.FreeBytes ?? long.MaxValue;
        var wasLow = _isLow;

        // Return to normal only with a quarter more space. Otherwise the state would change with every file that storage writes.
        _isLow = free < LimitBytes + (wasLow ? LimitBytes / 4 : 0);
        _isFull = free < LimitBytes / 4;
        if (_isLow != wasLow)
        {
            node.Liveness.SetLowOnSpace(_isLow, node.Clock.Mono());
        }

        if (_isLow && ++_passes % ReclaimPasses == 0)
        {
            node.Storage.ReclaimSpace();
        }

        if (!_isFull)
        {
            _shrinking.Reset();
        }

        _low.Clear();
        foreach (var (id, _) in node.System.Nodes)
        {
            if (node.Liveness.IsLowOnSpace(id))
            {
                _low.Add(id);
                _lowAt[id] = node.Clock.Mono();
            }
        }

        return _isLow && !wasLow;
    }

    /// <summary>The reason why the leader of a range must refuse these writes; null if it may accept them.</summary>
    public RangeOutcome? Refuse(RangeReplica leader, ImmutableArray<KeyWrite> writes) =>
        _low.Count == 0 || leader.Id == SystemKeys.RangeId || PlantedBug.Is(BugFillsDisks) || !writes.Any(AddsData)
        || (!_isFull && HasRoom(leader.Descriptor!.Configuration))
            ? null
            : RangeOutcome.Overloaded.DiskFull;

    /// <summary>
    /// True for a message with log entries or a snapshot that this node has no space for and that the range can do without.
    /// </summary>
    public bool MustIgnore(Message message)
    {
        if (!_isFull || message.Range == SystemKeys.RangeId || message is not ({ Kind: MessageKind.Append, Entries.Count: > 0 }
            or { Kind: MessageKind.SnapshotOffer }))
        {
            return false;
        }

        var replica = node.Replicas.GetValueOrDefault(message.Range);
        if (message.Kind == MessageKind.SnapshotOffer)
        {
            return !IsWitness(replica?.Core.Configuration);
        }

        // A node that has just started has not heard the other voters yet, so it cannot tell whether the majority needs it.
        return node.Clock.Mono() < _startGraceEnds || replica?.Descriptor is not { } descriptor || HasRoom(descriptor.Configuration);
    }

    /// <summary>Handles a message that <see cref="MustIgnore"/> has excluded.</summary>
    public void NoteIgnored(Message message)
    {
        if (node.Replicas.TryGetValue(message.Range, out var replica))
        {
            _shrinking.Consider(replica, message, Last!.Value.FreeBytes);
        }
    }

    /// <summary>
    /// True if a replica may continue to fetch a snapshot that has reached this size. One that is on the disk may fill it, but may take
    /// only half of the space that was left: it may replace much more.
    /// </summary>
    public bool HasRoomForSnapshot(RangeReplica replica, RangeDescriptor range, long bytes, bool isOnDisk) =>
        replica.Id == SystemKeys.RangeId || (IsWitness(range.Configuration) && !isOnDisk)
        || (_shrinking.BytesMaxOf(replica) is { } bytesMax ? bytes <= bytesMax
            : isOnDisk ? FreeBytes >= Math.Min(bytes, LimitBytes / 4)
            : !_isFull);

    /// <summary>True if a snapshot for which there was no room at this size may fare better now.</summary>
    public bool MayRetrySnapshot(RangeReplica replica, long bytes) =>
        _shrinking.BytesMaxOf(replica) is not null || FreeBytes - (LimitBytes / 4) >= 2 * bytes;

    /// <summary>Counts bytes of a snapshot that go to the disk. They may fill it before the next measurement.</summary>
    public void NoteStaged(long bytes) => _stagedSinceMeasured += bytes;

    /// <summary>True unless a write only deletes or locks.</summary>
    public static bool AddsData(KeyWrite write) => write is { Kind: not WriteKind.Delete, IsSharedLock: false, Value.IsEmpty: false };

    // The snapshot of a witness has no rows, and replaces its log. So it frees space.
    private bool IsWitness(Configuration? configuration) => configuration?.IsWitness(node.Id) == true;

    private bool HasRoom(Configuration configuration) =>
        HasRoom(configuration.Voters) && (!configuration.IsJoint || HasRoom(configuration.OutgoingVoters));

    private bool HasRoom(ImmutableArray<NodeId> voters) =>
        voters.Count(voter => node.IsLive(voter) && !_low.Contains(voter)) > voters.Length / 2;
}
