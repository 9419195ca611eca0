using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole;

/// <summary>The requests for rows over the last minutes, as the Metrics page draws them.</summary>
internal sealed class TrafficView(ImmutableArray<TrafficPoint> history, DateTimeOffset now)
{
    // As many points as 10 seconds have.
    private static readonly int s_recentPoints = (int)(TimeSpan.FromSeconds(10) / TrafficMeter.HistoryStep);

    private readonly ImmutableArray<TrafficPoint> _recent = [.. history.TakeLast(s_recentPoints)];

    /// <summary>Requests a second in the last 10 seconds.</summary>
    public double PerSecond => Average(static point => point.Regions.Sum(static one => one.PerSecond));

    /// <summary>Requests a second that failed in the last 10 seconds.</summary>
    public double FailedPerSecond => Average(static point => point.FailedPerSecond);

    /// <summary>Returns the requests a second from one region to another in the last 10 seconds.</summary>
    public double Between(string from, string to) =>
        Average(point => point.Regions.Where(one => one.From == from && one.To == to).Sum(static one => one.PerSecond));

    /// <summary>The regions whose nodes are counted.</summary>
    public IEnumerable<string> Callers() =>
        history.SelectMany(static point => point.Regions).Select(static one => one.From).Distinct(StringComparer.Ordinal);

    /// <summary>Returns the requests a second by the region that executed them.</summary>
    public IReadOnlyCollection<ChartLine> ByServer(Marks marks, IEnumerable<string> regions) =>
    [
        .. regions.Select(region => Line(region, region, marks.Color(region), false, point =>
            point.Regions.Where(one => one.To == region).Sum(static one => one.PerSecond))),
    ];

    /// <summary>Returns how old the data of reads with bounded staleness was, in seconds, by the region that was called.</summary>
    public IReadOnlyCollection<ChartLine> Staleness(Marks marks, IEnumerable<string> regions) =>
    [
        .. regions.Where(region => history.Any(point => point.StalenessMs.ContainsKey(region))).Select(region => Line(
            region, region, marks.Color(region), false,
            point => point.StalenessMs.TryGetValue(region, out var ms) ? ms / 1000 : null)),
    ];

    /// <summary>Returns how long reads and writes took, in milliseconds.</summary>
    public IReadOnlyCollection<ChartLine> Latencies() =>
    [
        Line("write 99%", null, "var(--ink)", true, static point => point.Writes?.P99Ms),
        Line("write 50%", null, "var(--ink)", false, static point => point.Writes?.P50Ms),
        Line("read 99%", null, "var(--ink3)", true, static point => point.Reads?.P99Ms),
        Line("read 50%", null, "var(--ink3)", false, static point => point.Reads?.P50Ms),
    ];

    private ChartLine Line(string name, string? region, string color, bool isDashed, Func<TrafficPoint, double?> valueOf) =>
        new(name, region, color, isDashed, [.. history.Select(point => new ChartValue((now - point.At).TotalSeconds, valueOf(point)))]);

    private double Average(Func<TrafficPoint, double> valueOf) => _recent.IsEmpty ? 0 : _recent.Average(valueOf);
}
