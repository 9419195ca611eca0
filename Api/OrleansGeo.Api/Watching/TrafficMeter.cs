using System.Collections.Frozen;
using System.Diagnostics.Metrics;
using System.Text.Json;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OrleansGeo.Api.Observability;

namespace OrleansGeo.Api.Watching;

/// <summary>
/// Computes rates and latencies from the metrics of the node, which it reads every few seconds. It keeps the history of the last minutes
/// once for all viewers.
/// </summary>
public sealed class TrafficMeter : IDisposable
{
    /// <summary>How long the history is.</summary>
    public static readonly TimeSpan HistoryLength = TimeSpan.FromMinutes(5);

    /// <summary>The time between two points of the history.</summary>
    public static readonly TimeSpan HistoryStep = TimeSpan.FromSeconds(2);

    private const string Requests = "orleansgeo.gateway.request.duration";
    private const string Served = "orleansgeo.gateway.served";
    private const string Staleness = "orleansgeo.gateway.read.staleness";

    private static readonly TimeSpan s_window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_spacing = TimeSpan.FromSeconds(10);

    private static readonly FrozenSet<string> s_reads = FrozenSet.Create(StringComparer.Ordinal, "read-row", "read-rows", "scan");

    private static readonly FrozenSet<string> s_writes = FrozenSet.Create(
        StringComparer.Ordinal, "write-row", "write-rows", "import-rows", "transact", "begin-transaction", "step-transaction");

    // The metrics write the kinds of errors in this way.
    private static readonly FrozenSet<string> s_failures = Enum.GetValues<GeoErrorKind>()
        .Where(static kind => kind >= GeoErrorKind.Overloaded && kind != GeoErrorKind.TooOld)
        .Select(static kind => JsonNamingPolicy.SnakeCaseLower.ConvertName(kind.ToString())).ToFrozenSet(StringComparer.Ordinal);

    private readonly Lock _lock = new();
    private readonly MeterProvider _provider;
    private readonly TimeProvider _time;
    private readonly Queue<Reading> _readings;
    private readonly Queue<TrafficPoint> _history = new();
    private readonly ITimer _timer;
    private Reading _latest;
    private Reading? _collecting;
    private int _steps;

    /// <summary>Starts counting the requests of the nodes in these scopes.</summary>
    public TrafficMeter(IEnumerable<MeterScope> scopes, TimeProvider time)
    {
        _time = time;
        _provider = MeterScope.Listen(scopes, ViewOf).AddReader(new BaseExportingMetricReader(new Exporter(this))).Build();
        _latest = new(time.GetTimestamp(), [], [], []);
        _readings = new([_latest]);
        _timer = time.CreateTimer(static meter => ((TrafficMeter)meter!).Remember(), this, HistoryStep, HistoryStep);
    }

    /// <summary>Returns the requests since the oldest reading of the last minute.</summary>
    public Traffic Read()
    {
        lock (_lock)
        {
            var last = Since(_readings.Peek());
            return new(
                last.Seconds,
                [
                    .. last.Requests.Select(pair => Describe(pair.Key, pair.Value, last.Seconds))
                        .OrderByDescending(static one => one.PerSecond).ThenBy(static one => one.Operation, StringComparer.Ordinal),
                ],
                [.. last.Regions()]);
        }
    }

    /// <summary>Returns the history, oldest first.</summary>
    public ImmutableArray<TrafficPoint> ReadHistory()
    {
        lock (_lock)
        {
            return [.. _history];
        }
    }

    /// <summary>Returns how long requests for rows took in the last minute, by the number of round trips between regions.</summary>
    public ImmutableArray<(string WanRoundTrips, Latency Latency)> ReadLatencies()
    {
        lock (_lock)
        {
            var last = Since(_readings.Peek());
            return
            [
                .. from trips in last.Requests.Select(static pair => pair.Key.WanRoundTrips).Distinct().Order(StringComparer.Ordinal)
                   let latency = last.LatencyOf(kind => kind.WanRoundTrips == trips && IsForRows(kind) && kind.Outcome == "ok")
                   where latency is not null
                   select (trips, latency),
            ];
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _timer.Dispose();
        lock (_lock)
        {
            _provider.Dispose();
        }
    }

    private static bool IsForRows(Kind kind) => s_reads.Contains(kind.Operation) || s_writes.Contains(kind.Operation);

    private void Remember()
    {
        lock (_lock)
        {
            var now = Count();
            var last = new Interval(_latest, now, _time.GetElapsedTime(_latest.At, now.At));
            _latest = now;
            _history.Enqueue(new(
                _time.GetUtcNow(),
                [.. last.Regions()],
                last.Requests.Where(static pair => IsForRows(pair.Key) && s_failures.Contains(pair.Key.Outcome))
                    .Sum(static pair => pair.Value.Total) / last.Seconds,
                last.LatencyOf(static kind => s_reads.Contains(kind.Operation) && kind.Outcome == "ok"),
                last.LatencyOf(static kind => s_writes.Contains(kind.Operation) && kind.Outcome == "ok"),
                last.Staleness.ToImmutableSortedDictionary(
                    static pair => pair.Key, static pair => pair.Value.QuantileMs(0.5), StringComparer.Ordinal)));
            while (_history.Count > HistoryLength / HistoryStep)
            {
                _history.Dequeue();
            }

            if (++_steps % (int)(s_spacing / HistoryStep) == 0)
            {
                _readings.Enqueue(now);
                while (_readings.Count > s_window / s_spacing)
                {
                    _readings.Dequeue();
                }
            }
        }
    }

    private Interval Since(Reading before)
    {
        var now = Count();
        return new(before, now, _time.GetElapsedTime(before.At, now.At));
    }

    private Reading Count()
    {
        // The provider calls the exporter on this thread, which fills the reading.
        var reading = _collecting = new(_time.GetTimestamp(), [], [], []);
        _provider.ForceFlush();
        _collecting = null;
        return reading;
    }

    // Leaves out the name of the node, so that the measurements of all nodes are added up.
    private static MetricStreamConfiguration ViewOf(Instrument instrument)
    {
        if (instrument.Name is not (Requests or Served or Staleness))
        {
            return MetricStreamConfiguration.Drop;
        }

        var view = instrument.Name == Served ? new MetricStreamConfiguration() : GeoTelemetry.BucketsOf(instrument);
        view.TagKeys = instrument.Name == Requests ? ["operation", "outcome", "wan_round_trips"] : ["region", "served_region"];
        return view;
    }

    private static RequestTraffic Describe(Kind kind, Buckets buckets, double seconds) => new(
        kind.Operation, kind.Outcome, kind.WanRoundTrips, Math.Round(buckets.Total / seconds, 2), buckets.QuantileMs(0.5),
        buckets.QuantileMs(0.9), buckets.QuantileMs(0.99));

    private sealed record Kind(string Operation, string Outcome, string WanRoundTrips);

    private sealed class Exporter(TrafficMeter meter) : BaseExporter<Metric>
    {
        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
            {
                foreach (var point in metric.GetMetricPoints())
                {
                    meter._collecting?.Add(metric.Name, point);
                }
            }

            return ExportResult.Success;
        }
    }

    // The counters at one time.
    private sealed record Reading(
        long At, Dictionary<Kind, Buckets> Requests, Dictionary<(string From, string To), Buckets> Regions,
        Dictionary<string, Buckets> Staleness)
    {
        public void Add(string instrument, MetricPoint point)
        {
            var tags = point.Tags;
            switch (instrument)
            {
                case TrafficMeter.Requests:
                    Requests[new(Tag("operation"), Tag("outcome"), Tag("wan_round_trips"))] = Buckets.Of(point);
                    break;
                case Served:
                    Regions[(Tag("region"), Tag("served_region"))] = new([], [point.GetSumLong()]);
                    break;
                default:
                    Staleness[Tag("region")] = Buckets.Of(point);
                    break;
            }

            string Tag(string name)
            {
                foreach (var (key, value) in tags)
                {
                    if (key == name)
                    {
                        return value?.ToString() ?? "";
                    }
                }

                return "";
            }
        }
    }

    // The measurements between two readings.
    private sealed class Interval(Reading before, Reading now, TimeSpan length)
    {
        public double Seconds { get; } = Math.Max(0.001, length.TotalSeconds);

        public Dictionary<Kind, Buckets> Requests { get; } = Difference(before.Requests, now.Requests);

        public Dictionary<string, Buckets> Staleness { get; } = Difference(before.Staleness, now.Staleness);

        public IEnumerable<RegionTraffic> Regions() => Difference(before.Regions, now.Regions)
            .Select(pair => new RegionTraffic(pair.Key.From, pair.Key.To, Math.Round(pair.Value.Total / Seconds, 2)))
            .OrderByDescending(static one => one.PerSecond).ThenBy(static one => (one.From, one.To));

        public Latency? LatencyOf(Func<Kind, bool> isCounted)
        {
            var all = Requests.Where(pair => isCounted(pair.Key)).Select(static pair => pair.Value).ToArray();
            return all.Length == 0 ? null : all.Aggregate(static (one, other) => one.Plus(other)) is var sum
                ? new(sum.Total, sum.QuantileMs(0.5), sum.QuantileMs(0.9), sum.QuantileMs(0.99))
                : null;
        }

        private static Dictionary<TKey, Buckets> Difference<TKey>(Dictionary<TKey, Buckets> before, Dictionary<TKey, Buckets> now)
            where TKey : notnull =>
            now.Select(pair => KeyValuePair.Create(
                    pair.Key, before.TryGetValue(pair.Key, out var earlier) ? pair.Value.Minus(earlier) : pair.Value))
                .Where(static pair => pair.Value.Total > 0).ToDictionary();
    }

    private sealed record Buckets(IReadOnlyList<double> Bounds, ImmutableArray<long> Counts)
    {
        public long Total { get; } = Counts.Sum();

        public static Buckets Of(MetricPoint histogram)
        {
            var (bounds, counts) = (new List<double>(), new List<long>());
            foreach (var bucket in histogram.GetHistogramBuckets())
            {
                bounds.Add(bucket.ExplicitBound);
                counts.Add(bucket.BucketCount);
            }

            // The last bound is infinity.
            return new(bounds[..^1], [.. counts]);
        }

        public Buckets Plus(Buckets other) => new(Bounds, [.. Counts.Zip(other.Counts, static (one, two) => one + two)]);

        public Buckets Minus(Buckets other) => new(Bounds, [.. Counts.Zip(other.Counts, static (one, two) => one - two)]);

        // Within a bucket, the measurements are assumed to be spread evenly, as in Prometheus.
        public double QuantileMs(double share)
        {
            var rank = share * Total;
            var (below, i) = (0L, 0);
            while (i < Bounds.Count && below + Counts[i] < rank)
            {
                below += Counts[i++];
            }

            if (i == Bounds.Count)
            {
                return Bounds[^1] * 1_000;
            }

            var from = i == 0 ? 0 : Bounds[i - 1];
            return Math.Round((from + ((Bounds[i] - from) * (rank - below) / Math.Max(1, Counts[i]))) * 1_000, 2);
        }
    }
}
