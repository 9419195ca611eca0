namespace OrleansGeo.Protocol;

/// <summary>Statistics of a node and its ranges at one moment.</summary>
/// <param name="Replicas">Replicas here.</param>
/// <param name="Leads">Replicas here that lead.</param>
/// <param name="Serves">Replicas here that lead and hold their lease.</param>
/// <param name="Misplaced">Ranges led here whose replicas are not placed as their records require.</param>
/// <param name="DataBytes">The approximate size of the replicas.</param>
/// <param name="UncommittedBytes">Bytes proposed here and not committed yet.</param>
/// <param name="Peers">Every other node of the cluster, by id.</param>
/// <param name="ClosedLag">
/// How stale the reads are that the replicas here can serve: the worst value for each home region of ranges.
/// </param>
/// <param name="Directory">All ranges of the cluster, as this node sees them.</param>
/// <param name="Log">The storage's write-ahead log, where there is one.</param>
internal sealed record NodeStatistics(
    int Replicas,
    int Leads,
    int Serves,
    int Misplaced,
    long DataBytes,
    long UncommittedBytes,
    ImmutableArray<PeerFigures> Peers,
    ImmutableArray<KeyValuePair<string, double>> ClosedLag,
    DirectoryStatistics Directory,
    LogFigures? Log)
{
    /// <summary>Free disk space and the limit below which ranges take no new data; null where there is none.</summary>
    public (long FreeBytes, long LimitBytes)? Disk { get; init; }

    /// <summary>Ranges led here that are so large that they slow their writers.</summary>
    public int Oversized { get; init; }

    /// <summary>The memory of the batches of columns.</summary>
    public long ColumnBytes { get; init; }

    /// <summary>The backups of the cluster; null while the node has no gateway.</summary>
    public BackupStatistics? Backups { get; init; }

    /// <summary>The delays of sessions; null while the node has no gateway.</summary>
    public Reports.SessionFigures? Sessions { get; init; }

    /// <summary>The replicas that this node has found to differ, each with the name of its node.</summary>
    public ImmutableArray<(RangeId Range, string Node)> Differences { get; init; } = [];
}

/// <summary>A peer as this node sees it.</summary>
/// <param name="Node">The peer.</param>
/// <param name="IsLive">True while it answers heartbeats.</param>
/// <param name="RttMicros">Measured round trip; null before the first measurement.</param>
/// <param name="AppendsInFlight">Appends of ranges led here that it has not answered.</param>
/// <param name="EntriesBehind">The entries that its replica farthest behind is missing, of ranges led here.</param>
/// <param name="BytesInFlight">Bytes handed to the transport that the peer has not confirmed, by lane.</param>
internal sealed record PeerFigures(
    NodeRecord Node,
    bool IsLive,
    long? RttMicros,
    long AppendsInFlight,
    long EntriesBehind,
    ImmutableArray<KeyValuePair<Lane, long>> BytesInFlight);

/// <summary>The ranges of the cluster, by their problems.</summary>
/// <param name="Ranges">All of them.</param>
/// <param name="WithoutQuorum">Ranges known to have no quorum.</param>
/// <param name="Unreachable">Ranges with a majority of voters that this node cannot reach, but that may be alive.</param>
/// <param name="GoalUnmet">Ranges that do not meet their survival goal now, by goal.</param>
/// <param name="LostWith">
/// Ranges that have a quorum and would lose it with one more zone, or with one more region if the zone is empty.
/// </param>
internal sealed record DirectoryStatistics(
    int Ranges,
    int WithoutQuorum,
    int Unreachable,
    ImmutableArray<KeyValuePair<SurvivalGoal, int>> GoalUnmet,
    ImmutableArray<(string Region, string Zone, int Ranges)> LostWith)
{
    /// <summary>Stands for a whole region instead of a zone. No zone has an empty name.</summary>
    public const string WholeRegion = "";
}

/// <summary>A write-ahead log on files.</summary>
/// <param name="Segments">Segments that may not be overwritten yet.</param>
/// <param name="Bytes">Bytes in them.</param>
internal sealed record LogFigures(int Segments, long Bytes);
