namespace OrleansGeo.Ranges;

/// <summary>The settings of a node, given at its start. Each limit holds for one node or for one range, as its summary says.</summary>
public sealed record NodeOptions
{
    /// <summary>Stable name; it never moves to another data directory.</summary>
    public required string Name { get; init; }

    /// <summary>Region label.</summary>
    public required string Region { get; init; }

    /// <summary>Zone label.</summary>
    public required string Zone { get; init; }

    /// <summary>The names of members that are permanently lost. The migration of old data does not wait for them.</summary>
    internal ImmutableArray<string> MigrateWithout { get; init; } = [];

    /// <summary>How long support lasts (D).</summary>
    public long SupportMicros { get; init; } = 1_500_000;

    /// <summary>For this long after a start, a peer that was not heard yet may still be alive.</summary>
    internal long StartGraceMicros => 2 * SupportMicros;

    /// <summary>How often heartbeats are sent.</summary>
    public long HeartbeatMicros { get; init; } = 300_000;

    /// <summary>Bound on the relative rate of two clocks (ρ), in parts per million.</summary>
    public int DriftPpm { get; init; } = 10_000;

    /// <summary>How long a leader may commit nothing although entries wait. Then it steps down, if others can replace it.</summary>
    public long StalledLeaderMicros { get; init; } = 10_000_000;

    /// <summary>How far closed timestamps are behind the clock.</summary>
    public long ClosedTargetMs { get; init; } = 500;

    /// <summary>How often closed timestamps are published.</summary>
    public long ClosedPublishMicros { get; init; } = 100_000;

    /// <summary>How often a regional read replica of global ranges renews its lease for strong reads.</summary>
    public long GlobalReadLeaseMicros { get; init; } = 250_000;

    /// <summary>The size above which a range is split.</summary>
    public long SplitBytes { get; init; } = 64L << 20;

    /// <summary>The size above which a range that was not split slows its writers.</summary>
    internal long OversizedBytes { get => field > 0 ? field : Math.Max(512L << 20, SplitBytes + SplitBytes); init; }

    /// <summary>
    /// A range is split if it costs more processor time than this many reads of one key a second, for 10 s, and another node of its region
    /// can take half of that. About 150,000 reads fill the thread of a node. While that thread is busy for more than half of the time, an
    /// eighth of this limit holds for the work that another node could take. <see cref="long.MaxValue"/> turns off splits by load.
    /// </summary>
    public long SplitReadsPerSecond { get; init; } = 100_000;

    /// <summary>How long a small range must be cold before it is merged into its left neighbour; zero for no merges.</summary>
    public long MergeAfterMicros { get; init; }

    /// <summary>The average number of requests a second up to which a range is cold.</summary>
    public long MergeRequestsPerSecond { get; init; } = 10;

    /// <summary>The size up to which a cold range is merged. Its data becomes one log entry of its neighbour.</summary>
    public long MergeBytes { get; init; } = 1L << 20;

    /// <summary>How often a node checks range sizes, lease preferences and the directory.</summary>
    public long HousekeepingMicros { get; init; } = 500_000;

    /// <summary>
    /// How long a node may be silent before it counts as dead and its replicas are rebuilt elsewhere. Must be longer than a restart takes.
    /// </summary>
    public long TimeUntilDeadMicros { get; init; } = 300_000_000;

    /// <summary>How many ranges led by one node may change their replicas at the same time.</summary>
    public int RangeChangesMax { get; init; } = 4;

    /// <summary>How long a range whose change makes no progress may keep other ranges waiting.</summary>
    public long RangePatienceMicros { get; init; } = 60_000_000;

    /// <summary>The shortest time between two searches of a range for expired request records.</summary>
    public long CollectMicros { get; init; } = 60_000_000;

    /// <summary>
    /// How long old versions of rows are kept in tables without a setting of their own. This limits how far back rows can be read, and for
    /// how long a repeated request gets the rows of its first answer. An idempotency key is remembered for a day.
    /// </summary>
    public long VersionRetentionMs { get; init; } = 25 * 3_600_000;

    /// <summary>
    /// How long the system range keeps old versions at least. A change of the catalog that is repeated with its idempotency key is answered
    /// from the version that it wrote.
    /// </summary>
    public long SystemRetentionMsMin { get; init; } = 25 * 3_600_000;

    /// <summary>The memory for rows that were read repeatedly.</summary>
    public long NewestVersionsBytes { get; init; } = 16L << 20;

    /// <summary>The memory for batches of columns, which spare repeated scans their reads of storage. Zero keeps none.</summary>
    public long ColumnBatchBytes { get; init; }

    /// <summary>The sizes of the pieces of long work.</summary>
    internal WorkLimits WorkLimits { get; init; } = new();

    /// <summary>Log bytes a replica keeps for slow followers before they need a snapshot.</summary>
    public long LogKeepBytes { get; init; } = 1L << 20;

    /// <summary>The size of all logs of a node together, above which the longest are shortened. Logs are in memory.</summary>
    internal long AllLogsBytes { get; init; } = 128L << 20;

    /// <summary>How many requests of one range may wait for latches.</summary>
    public int LatchWaitersMax { get; init; } = 10_000;

    /// <summary>Bytes of undecided intents above which a range accepts no more.</summary>
    public long IntentBytesMax { get; init; } = 64L << 20;

    /// <summary>Bytes that the open transactions of a node have read and written, above which it starts and extends none.</summary>
    public long OpenTransactionBytesMax { get; init; } = 512L << 20;

    /// <summary>How many writes of one range may be proposed and undecided.</summary>
    public int ProposalsMax { get; init; } = 10_000;

    /// <summary>How many requests of one range may wait for a lease or a bound.</summary>
    public int ParkedMax { get; init; } = 4_096;

    /// <summary>
    /// Free disk space below which a node leads only ranges that no other node can lead and gets no new replicas, and ranges accept no new
    /// data that would need its disk. At most an eighth of the disk. With 0 there is no limit, and a full disk stops the node.
    /// </summary>
    public long FreeDiskBytesMin { get; init; } = 1L << 30;

    /// <summary>
    /// The period in which a node reads all its files, and compares the replicas of the ranges that it leads; zero for never.
    /// </summary>
    public long VerifyMicros { get; init; }

    /// <summary>How many calls of one node may be unanswered.</summary>
    public int CallsMax { get; init; } = 100_000;

    /// <summary>Bytes of one chunk of a snapshot.</summary>
    public int SnapshotChunkBytes { get; init; } = 1 << 20;

    /// <summary>The size above which an arriving snapshot goes to the disk. A smaller one is installed as an ordinary batch.</summary>
    internal long SnapshotMemoryBytes { get; init; } = 512 << 10;

    /// <summary>The most bytes of snapshots that a node sends in a second, so that moving ranges leaves room for serving them.</summary>
    public long SnapshotBytesPerSecond { get; init; } = 64L << 20;

    /// <summary>The places to which this node may write backups, by name.</summary>
    public ImmutableSortedDictionary<string, IBackupLocation> BackupLocations { get; init; } =
        ImmutableSortedDictionary<string, IBackupLocation>.Empty;

    /// <summary>The disk for the rows that statements of SQL cannot hold in memory.</summary>
    internal SpillSettings Spilling { get; init; } = SpillSettings.Default;

    /// <summary>The memory budget that the node shares with its ports; null for one of the default size.</summary>
    internal NodeMemory? Memory { get; init; }

    /// <summary>The process of the node, for its reports; null if the host describes none.</summary>
    internal INodeProcess? Process { get; init; }

    /// <summary>Stops a replica that would apply a request twice. For simulations: it costs a lookup for each write.</summary>
    public bool VerifiesRecords { get; init; }
}

/// <summary>The identity of a node. It is stored with the node's data and checked when the data is opened.</summary>
/// <param name="ClusterId">The cluster the data belongs to.</param>
/// <param name="Node">The node's id.</param>
/// <param name="Name">The node's name.</param>
/// <param name="TokenSecret">The cluster's secret for signing tokens, 32 bytes.</param>
internal sealed record NodeIdentity(string ClusterId, NodeId Node, string Name, ReadOnlyMemory<byte> TokenSecret);
