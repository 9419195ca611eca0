using OrleansGeo.BackupLocations;

namespace OrleansGeo.Grains;

/// <summary>Settings of the node on a silo. Each has the name and the meaning of its option of <c>geo-silo run</c>.</summary>
public record GeoNodeSettings
{
    private const int DrainSecondsMax = 600;

    // A message can be delayed for minutes, and a late request of a transaction must still find the versions that it needs.
    private const int KeepVersionsHoursMin = 1;
    private const int KeepVersionsHoursMax = 8_760;

    // If this time were shorter than a restart, data would move back and forth at every restart.
    private const int TimeUntilDeadSecondsMin = 10;
    private const int TimeUntilDeadSecondsMax = 604_800;

    private const int MergeAfterSecondsMax = 604_800;
    private const int VerifyHoursMax = 8_760;

    // No request takes longer.
    private const int SlowRequestMsMax = 60_000;

    /// <summary>The name of the silo. Its first node has this name too; nodes with later disks add <c>~2</c> and so on.</summary>
    public string? Name { get; set; }

    /// <summary>The region of the node.</summary>
    public string? Region { get; set; }

    /// <summary>The zone of the node.</summary>
    public string? Zone { get; set; }

    /// <summary>The directory of the node's data.</summary>
    public string? Data { get; set; }

    /// <summary>
    /// The file that <c>geo-silo init</c> created, the same for all nodes of the cluster. Null for a cluster of this node alone.
    /// </summary>
    public string? ClusterFile { get; set; }

    /// <summary>
    /// Allows a seed with an empty data directory to begin the cluster. Without it, an empty directory joins as a new node. Set it for the
    /// very first start only: the other seeds refuse a seed that lost its data, but the only seed would begin an empty cluster.
    /// </summary>
    public bool FirstStart { get; set; }

    /// <summary>True if an empty data directory must join the running cluster as a new node, and never start as a seed.</summary>
    public bool Join { get; set; }

    /// <summary>For a node that joins: the address at which others reach its REST interface, as <c>http://HOST:PORT</c>.</summary>
    public string? AdvertiseHttp { get; set; }

    /// <summary>
    /// Seconds for which a stopping node still answers after it has handed over its leases, so that load balancers notice.
    /// </summary>
    public int DrainSeconds { get; set; }

    /// <summary>
    /// True to send the messages of consensus and the reads between this node and others through Orleans, instead of over streams. This is
    /// slower, but call filters see them.
    /// </summary>
    public bool NoStreams { get; set; }

    /// <summary>Hours for which old versions of rows are kept and can be read. Must be the same on all nodes.</summary>
    public int KeepVersionsHours { get; set; } = 25;

    /// <summary>Seconds without contact before a node's replicas are rebuilt elsewhere. Must be the same on all nodes.</summary>
    public int TimeUntilDeadSeconds { get; set; } = 300;

    /// <summary>Seconds for which a small range must have few requests before it is merged with its neighbour; 0 for no merges.</summary>
    public int MergeAfterSeconds { get; set; }

    /// <summary>Hours in which the node reads all its files and compares the replicas of its ranges; 0 for never.</summary>
    public int VerifyHours { get; set; } = 24;

    /// <summary>Free disk space in MiB below which the node accepts no new data; at most 1/8 of the disk, 0 for no limit.</summary>
    public int MinFreeDiskMb { get; set; } = 1_024;

    /// <summary>Disk space in MiB for the rows that statements of SQL cannot hold in memory. One statement may have half of it.</summary>
    public int SpillDiskMb { get; set; } = 32_768;

    /// <summary>The duration in milliseconds from which a request is logged as slow; 0 to log none.</summary>
    public int SlowRequestMs { get; set; } = 1_000;

    /// <summary>
    /// The memory in MiB that the process may use. The cache for data gets what remains beside the heap of .NET; null for a cache of the
    /// default size.
    /// </summary>
    public int? MemoryMb { get; set; }

    /// <summary>The places for backups, each as <c>NAME=FOLDER</c> or <c>NAME=s3://BUCKET/PREFIX?endpoint=URL&amp;keys=FILE</c>.</summary>
    public IReadOnlyList<string> BackupLocation { get; set; } = [];

    /// <summary>The names of permanently lost nodes. A node with data of an old release does not wait until these are upgraded.</summary>
    public IReadOnlyList<string> MigrateWithout { get; set; } = [];

    /// <summary>True if the preflight found no data of a node in the directory.</summary>
    internal bool IsFolderEmpty { get; set; }

    /// <summary>The damage that the preflight found in the directory, as a sentence; null if there is none.</summary>
    internal string? Damage { get; set; }

    /// <summary>The name of a setting in messages; <c>geo-silo</c> names its options instead.</summary>
    internal virtual string NameOf(string setting) => setting;

    /// <summary>Returns an error message for each setting of the node that is missing or out of its limits.</summary>
    internal IEnumerable<string> WrongNode()
    {
        foreach (var (setting, label) in new[] { (nameof(Name), Name), (nameof(Region), Region), (nameof(Zone), Zone) })
        {
            if (!NodeRecord.IsLabel(label))
            {
                yield return $"{NameOf(setting)} must be {NodeRecord.LabelRule}.";
            }
        }

        if (string.IsNullOrWhiteSpace(Data))
        {
            yield return $"{NameOf(nameof(Data))} must not be empty.";
        }

        if (MinFreeDiskMb < 0)
        {
            yield return $"{NameOf(nameof(MinFreeDiskMb))} is {MinFreeDiskMb}; it must be 0 or more.";
        }

        if (SpillDiskMb < 0)
        {
            yield return $"{NameOf(nameof(SpillDiskMb))} is {SpillDiskMb}; it must be 0 or more.";
        }

        if (MemoryMb <= 0)
        {
            yield return $"{NameOf(nameof(MemoryMb))} is {MemoryMb}; it must be 1 or more.";
        }

        foreach (var (setting, value, min, max) in new[]
        {
            (nameof(KeepVersionsHours), KeepVersionsHours, KeepVersionsHoursMin, KeepVersionsHoursMax),
            (nameof(TimeUntilDeadSeconds), TimeUntilDeadSeconds, TimeUntilDeadSecondsMin, TimeUntilDeadSecondsMax),
            (nameof(MergeAfterSeconds), MergeAfterSeconds, 0, MergeAfterSecondsMax),
            (nameof(VerifyHours), VerifyHours, 0, VerifyHoursMax),
            (nameof(DrainSeconds), DrainSeconds, 0, DrainSecondsMax),
            (nameof(SlowRequestMs), SlowRequestMs, 0, SlowRequestMsMax),
        })
        {
            if (value < min || value > max)
            {
                yield return $"{NameOf(setting)} is {value}; it must be between {min} and {max}.";
            }
        }

        foreach (var wrong in BackupLocationSettings.Wrong(BackupLocation))
        {
            yield return $"{NameOf(nameof(BackupLocation))}: {wrong}.";
        }

        if (AdvertiseHttp is { } url && !(Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"))
        {
            yield return $"{NameOf(nameof(AdvertiseHttp))} is {url}, which is not an http or https address.";
        }
    }

    /// <summary>Returns an error message for each contradiction in the settings of the cluster.</summary>
    internal virtual IEnumerable<string> WrongCluster()
    {
        if (Join && string.IsNullOrWhiteSpace(ClusterFile))
        {
            yield return $"{nameof(Join)} needs the {nameof(ClusterFile)} of the cluster that the node joins.";
        }

        if (Join && FirstStart)
        {
            yield return $"{nameof(Join)} and {nameof(FirstStart)} cannot be used together: {nameof(FirstStart)} is for the nodes in the "
                + $"cluster file, {nameof(Join)} for all others.";
        }
    }
}
