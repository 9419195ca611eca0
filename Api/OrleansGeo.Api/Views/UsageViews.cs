using OrleansGeo.Reports;

namespace OrleansGeo.Api.Views;

/// <summary>
/// A node and its use of resources. <c>replicas</c> is from the range directory; the members after it are from the node itself. If it gave
/// no report, they are null, and <c>missing</c> is <c>silent</c>, <c>no-answer</c> or <c>upgrade-needed</c>.
/// </summary>
internal sealed record NodeUsageView(
    string Name, string Region, string Zone, string Standing, bool Live, double? LastHeardMs, int Replicas, string? Missing)
{
    /// <summary>The build of the node.</summary>
    public string? Version { get; init; }

    /// <summary>The time since the node started.</summary>
    public long? UptimeSeconds { get; init; }

    /// <summary>The number of ranges whose lease it holds.</summary>
    public int? Leases { get; init; }

    /// <summary>The approximate size of its replicas.</summary>
    public long? DataBytes { get; init; }

    /// <summary>Its disk; also null for a node in memory.</summary>
    public DiskUsage? Disk { get; init; }

    /// <summary>The physical memory of its process.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>The memory that its settings allow; also null if they do not say.</summary>
    public long? MemoryLimitBytes { get; init; }

    /// <summary>The number of processors that its process may use.</summary>
    public int? Processors { get; init; }

    /// <summary>The number of processors that its process kept busy in the last five seconds.</summary>
    public double? Cores { get; init; }

    /// <summary>The part of these seconds in which the busier of the node's two threads worked, from 0 to 1.</summary>
    public double? ThreadShare { get; init; }

    /// <summary>The requests to the ranges that it leads, in the same time.</summary>
    public double? RequestsPerSecond { get; init; }

    /// <summary>Creates the view.</summary>
    public static NodeUsageView Of(ReportedNode reported)
    {
        var (node, report, gap) = reported;
        var missing = gap is { } reason ? MissingNodeView.ReasonOf(reason) : null;
        return new(node.Name, node.Region, node.Zone, node.Standing, node.Live, node.LastHeardMs, node.Replicas, missing)
        {
            Version = report?.Version,
            UptimeSeconds = (long?)report?.Usage.Uptime.TotalSeconds,
            Leases = report?.Usage.Leases,
            DataBytes = report?.Usage.DataBytes,
            Disk = report?.Usage.Disk,
            MemoryBytes = report?.Process?.MemoryBytes,
            MemoryLimitBytes = report?.Process?.MemoryLimitBytes,
            Processors = report?.Process?.Processors,
            Cores = Round(report?.Usage.Load?.Cores),
            ThreadShare = Round(report?.Usage.Load?.ThreadShare),
            RequestsPerSecond = Round(report?.Usage.Load?.RequestsPerSecond),
        };
    }

    private static double? Round(double? value) => value is { } known ? Math.Round(known, 3) : null;
}

/// <summary>The load of a range at the node that led it, in the last five seconds. A write is an entry of its log.</summary>
internal sealed record BusyRangeView(
    long Range, string Table, string Node, double RequestsPerSecond, double WritesPerSecond, long SizeBytes);

/// <summary>The nodes, and the ten busiest ranges of those that gave a report.</summary>
internal sealed record UsageView(ImmutableArray<NodeUsageView> Nodes, ImmutableArray<BusyRangeView> BusiestRanges)
{
    // Each node reports this many, so no busier range is missing.
    private const int RangesMax = 10;

    /// <summary>Creates the view.</summary>
    public static UsageView Of(Listing<ReportedNode> nodes)
    {
        // If a lease has just moved, two nodes report the range.
        var ranges = from node in nodes.Items
                     from range in node.Report?.Usage.Load?.Ranges ?? []
                     orderby range.RequestsPerSecond descending, range.Range
                     select new BusyRangeView(
                         range.Range, range.Table, node.Node.Name, Math.Round(range.RequestsPerSecond, 1),
                         Math.Round(range.WritesPerSecond, 1), range.SizeBytes);
        return new([.. nodes.Items.Select(NodeUsageView.Of)], [.. ranges.DistinctBy(static range => range.Range).Take(RangesMax)]);
    }
}

/// <summary>
/// A slow request, and where its time went. <c>node</c> received it. <c>table</c> is the first table that it used, as
/// <c>database/table</c>. <c>calls</c> counts its calls to replicas, and <c>pausesMs</c> is the time of its pauses before retries.
/// <c>requestId</c> finds it in the log and in traces. <c>statement</c> is its slowest statement of SQL, without literals, and
/// <c>application</c> the application_name of its connection. Only a caller that may read the database gets these two.
/// </summary>
internal sealed record SlowRequestView(
    DateTime At, string Node, string Operation, string? Table, string Outcome, double DurationMs, int RoundTrips, int Calls,
    string? SlowestCall, double SlowestCallMs, double PausesMs, string? RequestId, string? Statement, string? Application);

/// <summary>
/// The latest slow requests of all nodes, newest first. <c>slowMs</c> is the lowest duration from which a node records them; null if none
/// does. <c>missing</c> names the nodes that gave no report.
/// </summary>
internal sealed record SlowRequestsView(ImmutableArray<SlowRequestView> Requests, double? SlowMs, ImmutableArray<string> Missing)
{
    private const int RequestsMax = 100;

    /// <summary>Creates the view for a caller that may read some databases.</summary>
    public static SlowRequestsView Of(Listing<ReportedNode> nodes, Func<string, bool> mayRead)
    {
        var requests = from node in nodes.Items
                       from slow in node.Report?.VisibleTo(mayRead).SlowRequests ?? []
                       orderby slow.At descending
                       select new SlowRequestView(
                           OperationView.TimeOf(slow.At), node.Node.Name, slow.Operation, slow.Table, slow.Outcome,
                           Math.Round(slow.DurationMs, 1), slow.RoundTrips, slow.Calls, slow.SlowestCall, Math.Round(slow.SlowestCallMs, 1),
                           Math.Round(slow.PausesMs, 1), slow.RequestId, slow.Statement?.Text, slow.Statement?.Application);
        return new(
            [.. requests.Take(RequestsMax)], nodes.Items.Min(static node => node.Report?.SlowMs),
            [.. nodes.Items.Where(static node => node is { Report: null, Node.Standing: not "left" }).Select(static one => one.Node.Name)]);
    }
}

/// <summary>
/// A warning or error of a node's log, which it logged <c>count</c> times. In <c>text</c>, a value that may be data or a secret is replaced
/// by its name in braces. <c>exception</c> has types and stack traces, but no messages.
/// </summary>
internal sealed record WarningView(
    DateTime First, DateTime Last, long Count, string Level, string Category, string Text, string? Exception);

/// <summary>
/// The details of a node. <c>metrics</c> is its page <c>/metrics</c>; null if it has no REST interface. <c>cut</c> is true if replicas or
/// metrics were left out because there are too many.
/// </summary>
internal sealed record NodeDiagnosticsView(
    ImmutableArray<NodeSetting> Settings, ImmutableArray<WarningView> Warnings, ImmutableArray<ReplicaReport> Replicas, string? Metrics,
    bool Cut)
{
    /// <summary>Creates the view.</summary>
    public static NodeDiagnosticsView Of(NodeDiagnostics node) => new(
        node.Settings,
        [
            .. node.Warnings.Select(static one => new WarningView(
                OperationView.TimeOf(one.First), OperationView.TimeOf(one.Last), one.Count, one.Level, one.Category, one.Text,
                one.Exception)),
        ],
        node.Replicas, node.Metrics, node.IsCut);
}
