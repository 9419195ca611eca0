namespace OrleansGeo.Reports;

/// <summary>A node as the called node sees it, with its own report or the reason why that is missing.</summary>
[Encoded]
internal sealed record ReportedNode(NodeInfo Node, NodeReport? Report, ReportGap? Gap);

/// <summary>Why a node has given no report.</summary>
internal enum ReportGap : byte
{
    /// <summary>It sends no heartbeats, so it was not asked.</summary>
    Silent = 1,

    /// <summary>It sends heartbeats, but did not answer in time.</summary>
    NoAnswer = 2,

    /// <summary>The cluster version does not allow the question yet.</summary>
    UpgradeNeeded = 3,
}

/// <summary>A node whose part an answer lacks.</summary>
[Encoded]
internal sealed record MissingNode(string Node, string Region, ReportGap Gap)
{
    /// <summary>Returns a sentence for each region and reason.</summary>
    public static IEnumerable<string> Describe(IEnumerable<MissingNode> nodes) =>
        nodes.GroupBy(static one => (one.Region, one.Gap), static one => one.Node).Select(static group =>
            $"the result lacks {string.Join(", ", group)} in {group.Key.Region}: {ReasonOf(group.Key.Gap)}");

    private static string ReasonOf(ReportGap gap) => gap switch
    {
        ReportGap.Silent => "no heartbeats",
        ReportGap.NoAnswer => "no answer in time",
        _ => "an upgrade is needed",
    };
}

/// <summary>The state of a node in a few kilobytes. It has names and numbers, and no keys or values of rows.</summary>
/// <param name="Version">The build of the node.</param>
/// <param name="Usage">The work and the data of the node.</param>
/// <param name="Process">Its process; null for a node that does not run on a silo.</param>
/// <param name="SlowMs">The duration from which a request is slow; null if the node records none.</param>
/// <param name="SlowRequests">Its latest slow requests, if they were asked for.</param>
[Encoded]
internal sealed record NodeReport(
    string Version, NodeUsage Usage, ProcessUsage? Process, double? SlowMs, ImmutableArray<SlowRequestRecord> SlowRequests)
{
    /// <summary>Returns the report without the statements of databases that a caller may not read.</summary>
    public NodeReport VisibleTo(Func<string, bool> mayRead) => this with
    {
        SlowRequests =
            [.. SlowRequests.Select(one => one.Statement is { } sql && !mayRead(sql.Database) ? one with { Statement = null } : one)],
    };
}

/// <summary>The work and the data of a node.</summary>
/// <param name="Uptime">The time since the node started.</param>
/// <param name="Leases">The number of ranges whose lease it holds.</param>
/// <param name="DataBytes">The approximate size of its replicas.</param>
/// <param name="Disk">Its disk; null if its storage measures none.</param>
/// <param name="Load">Its load; null in its first seconds.</param>
/// <param name="BackupLocations">The names of its backup locations.</param>
[Encoded]
internal sealed record NodeUsage(
    TimeSpan Uptime, int Leases, long DataBytes, DiskUsage? Disk, RecentLoad? Load, ImmutableArray<string> BackupLocations)
{
    /// <summary>True while it keeps damaged data that it has set aside.</summary>
    public bool HasDamagedData { get; init; }

    /// <summary>Some of the replicas, on any node, that it has found to differ from the others of their range.</summary>
    public ImmutableArray<DifferingCopy> Differences { get; init; } = [];

    /// <summary>The delays of its sessions; null from an older build.</summary>
    [Since(3)]
    public SessionFigures? Sessions { get; init; }
}

/// <summary>A replica whose rows differ from those of the other replicas of its range.</summary>
[Encoded]
internal sealed record DifferingCopy(long Range, string Node);

/// <summary>The disk of a node. With less than <c>minFreeBytes</c>, the node accepts no new data.</summary>
[Encoded]
internal sealed record DiskUsage(long FreeBytes, long TotalBytes, long MinFreeBytes)
{
    /// <summary>Returns the used part of the disk, from 0 to 1.</summary>
    public double UsedShare() => 1 - ((double)FreeBytes / Math.Max(1, TotalBytes));

    /// <summary>True if the free space is near the limit, or below it.</summary>
    public bool IsLow() => FreeBytes < 2 * MinFreeBytes;
}

/// <summary>The load of a node in the last five seconds.</summary>
/// <param name="RequestsPerSecond">The requests to the ranges that it leads.</param>
/// <param name="ThreadShare">The part of the time in which the busier of the node's two threads worked, from 0 to 1.</param>
/// <param name="Cores">The number of processors that its process kept busy; null if that is not measured.</param>
/// <param name="Ranges">The ranges with the most requests, busiest first.</param>
[Encoded]
internal sealed record RecentLoad(double RequestsPerSecond, double ThreadShare, double? Cores, ImmutableArray<RangeRates> Ranges);

/// <summary>The load of a range at its leader. A write is an entry of its log.</summary>
[Encoded]
internal sealed record RangeRates(long Range, string Table, double RequestsPerSecond, double WritesPerSecond, long SizeBytes);

/// <summary>The process of a node.</summary>
/// <param name="MemoryBytes">Its physical memory.</param>
/// <param name="MemoryLimitBytes">The memory that its settings allow; null if they do not say.</param>
/// <param name="Processors">The number of processors that it may use.</param>
/// <param name="HasRecentErrors">True if it has logged an error in the last ten minutes.</param>
[Encoded]
internal sealed record ProcessUsage(long MemoryBytes, long? MemoryLimitBytes, int Processors, bool HasRecentErrors);

/// <summary>A slow request, with the fields of <see cref="Requests.SlowRequest"/> that name no caller.</summary>
[Encoded]
internal sealed record SlowRequestRecord(
    HlcTimestamp At, string Operation, string? Table, string Outcome, double DurationMs, int RoundTrips, int Calls, string? SlowestCall,
    double SlowestCallMs, double PausesMs, string? RequestId)
{
    /// <inheritdoc cref="Requests.SlowRequest.Statement"/>
    [Since(3)]
    public NamedStatement? Statement { get; init; }
}
