using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>The node, as its gateway uses it. All members are called on the gateway's scheduler, and all tasks continue there.</summary>
internal interface IGatewayHost
{
    /// <summary>This node.</summary>
    NodeRecord Self { get; }

    /// <summary>The latest view of the system range that this node has applied. It does not change within a piece of work.</summary>
    SystemView System { get; }

    /// <summary>Waits until the view contains a log index of the system range.</summary>
    Task AwaitSystemAsync(LogIndex applied, CancellationToken cancellation);

    /// <summary>
    /// Sends an operation to a node's replica of a range; the node may be this one. Without an answer, the outcome is null, and
    /// <see cref="CallFailure"/> says whether the operation may still be executed.
    /// </summary>
    Task<CallResult> CallAsync(NodeId to, RangeId range, RangeOperation operation, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Runs a few milliseconds of work that needs no state of the node on another thread, one piece at a time.</summary>
    Task<T> RunBesideAsync<T>(Func<T> work) => Task.FromResult(work());

    /// <summary>Does the same for one of many pieces of a long read. Other work beside the node waits for one such piece at most.</summary>
    Task<T> ScanBesideAsync<T>(Func<T> work) => RunBesideAsync(work);

    /// <summary>The number of such pieces that can run at once.</summary>
    int ScanThreads => 1;

    /// <summary>Runs work that may take seconds, without delaying those pieces. The caller limits how many run at once.</summary>
    Task<T> RunOnOwnThreadAsync<T>(Func<T> work) => RunBesideAsync(work);

    /// <summary>Starts work that serves many requests. It does not become bulk work if a bulk request starts it.</summary>
    void StartShared<T>(T state, Func<T, Task> work) => _ = work(state);

    /// <summary>True while a node answers heartbeats, and for this node.</summary>
    bool IsLive(NodeId node);

    /// <summary>True if a node is live, or if its silence may be due to a pause of this node's own process.</summary>
    bool MayBeLive(NodeId node) => IsLive(node);

    /// <summary>
    /// True if a replica could acknowledge a write now: its node is live and has disk space, and it has neither failed nor fallen behind.
    /// </summary>
    bool IsFit(RangeId range, NodeId member) => IsLive(member);

    /// <summary>True if a node, which may be this one, is draining.</summary>
    bool IsDraining(NodeId node);

    /// <summary>The status of a node. It decides whether the node gets replicas and keeps those that it has.</summary>
    NodeStatus StatusOf(NodeId node);

    /// <summary>The names of the nodes that keep the cluster version below that of this build: they are older, or down.</summary>
    ImmutableArray<string> OlderNodes() => [];

    /// <summary>True if the cluster version will probably rise within seconds, because no node is known to be older or down.</summary>
    bool IsUpgradeExpected() => true;

    /// <summary>The latest known incarnation of a node, or null.</summary>
    Incarnation? IncarnationOf(NodeId node);

    /// <summary>Microseconds since the last message of a node; null if there was none.</summary>
    long? LastHeardMicros(NodeId node);

    /// <summary>The smoothed round-trip time to a node in microseconds; null before the first measurement.</summary>
    long? RttMicros(NodeId node);

    /// <summary>The support duration D, after which the loss of a node is noticed.</summary>
    TimeSpan SupportDuration { get; }

    /// <summary>How far closed timestamps are behind the present, in milliseconds.</summary>
    long ClosedTargetMs { get; }

    /// <summary>How long old versions of rows are kept, in milliseconds.</summary>
    long VersionRetentionMs { get; }

    /// <summary>The maximum size of all reads and writes of open transactions on this node, in bytes.</summary>
    long OpenTransactionBytesMax { get; }

    /// <summary>The disk for the rows that statements cannot hold in memory.</summary>
    SpillSettings Spilling => SpillSettings.Default;

    /// <summary>A large transaction is written and resolved in log entries of this size, so that none holds a node for long.</summary>
    long TransactionPartBytes => GeoLimits.TransactionBytesMax;

    /// <summary>The record of a transaction with more keys lists spans instead.</summary>
    int ListedKeysMax => int.MaxValue;

    /// <summary>The keys in one entry of a switch. A tenant with more rows moves by a switch.</summary>
    int SwitchKeysMax => int.MaxValue;

    /// <summary>The period in which replicas are compared in the background, zero for never; and the size of a full range.</summary>
    (long PeriodMicros, long RangeBytes) Verification => default;

    /// <summary>Reports that a piece of a range was compared, with the replicas that were newly found to differ.</summary>
    void NoteCompared(RangeDescriptor range, long bytes, IReadOnlyList<NodeId> differing)
    {
    }

    /// <summary>The backup location with a name in the settings of this node; null if there is none.</summary>
    IBackupLocation? BackupLocation(string name) => null;

    /// <summary>The current reading of this node's clock, without advancing it.</summary>
    HlcTimestamp Clock { get; }

    /// <summary>Advances this node's clock. Returns a unique reading above all earlier ones.</summary>
    HlcTimestamp NextTimestamp();

    /// <summary>The reading of this node's clock some milliseconds ago. All writes known here at that time are at or below it.</summary>
    HlcTimestamp ClockAgo(long millis);

    /// <summary>The wall time of this node. Its clock may be ahead of it.</summary>
    HlcTimestamp WallTime { get; }

    /// <summary>The timestamp for writes to global ranges. When they arrive, no regional read replica reads at it yet.</summary>
    HlcTimestamp GlobalWriteTimestamp { get; }

    /// <summary>Advances this node's clock to a timestamp. False if the timestamp is too far ahead to be credible.</summary>
    bool TryObserve(HlcTimestamp timestamp);

    /// <summary>The leader of a range according to this node's replica; none without a replica.</summary>
    NodeId LeaderHint(RangeId range);

    /// <summary>The state of this node's replica of a range, up to a few milliseconds ago; null without a replica.</summary>
    LocalReplicaStatus? LocalReplica(RangeId range);

    /// <summary>The number of log entries that this node has applied since its start.</summary>
    long AppliedEntries { get; }

    /// <summary>The time for timeouts, delays and durations.</summary>
    TimeProvider Time { get; }

    /// <summary>Receives the measurements of requests, or null.</summary>
    NodeMetrics? Metrics { get; }

    /// <summary>Describes this node for operators.</summary>
    INodeReporter Reporter => throw new NotSupportedException($"{GetType().Name} gives no reports");

    /// <summary>The random numbers for request ids and jitter.</summary>
    Prng Prng { get; }

    /// <summary>The cluster's secret, which signs page and session tokens.</summary>
    ReadOnlyMemory<byte> TokenSecret { get; }
}

/// <summary>Why a call has no answer.</summary>
internal enum CallFailure : byte
{
    /// <summary>There is an answer.</summary>
    None = 0,

    /// <summary>The operation was not sent, so it was certainly not executed.</summary>
    NotSent = 1,

    /// <summary>No answer arrived in time. The operation may have been executed, or may still be.</summary>
    NoAnswer = 2,

    /// <summary>The timeout passed before the operation was sent. It was not executed, and the target may be healthy.</summary>
    TooLate = 3,
}

/// <summary>The outcome of a call, and its hops between regions.</summary>
internal readonly record struct CallResult(RangeOutcome? Outcome, NodeId ServedBy, WanPath? Path, CallFailure Failure);

/// <summary>The state of a replica on this node.</summary>
internal sealed record LocalReplicaStatus(
    RangeDescriptor Descriptor, NodeId Leader, Term Term, bool HasLease, LogIndex Applied, HlcTimestamp Resolved,
    long PromiseAgeMicros, long SizeBytes)
{
    /// <summary>True if the replica serves strong reads of a global range in its region.</summary>
    public bool ServesGlobalReads { get; init; }
}
