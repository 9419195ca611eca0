using System.Collections.Frozen;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace OrleansGeo.Protocol;

/// <summary>
/// Publishes the metrics of a node with a meter of its own, across restarts of the node, for as long as the host wants. Every measurement
/// contains the name of the node. (A tag of the meter would be enough, but exporters put the meters of all nodes in a process under the
/// tags of the first one.) Most values are read from the counters of the node when metrics are collected. Only durations are recorded when
/// they happen. A node without this object publishes no metrics, as in a simulation. See <c>docs/metrics.md</c>.
/// </summary>
internal sealed partial class NodeMetrics : IDisposable
{
    // From a local write to several wide-area round trips, with finer steps where those usually are.
    private static readonly double[] s_requestBounds =
        [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.035, 0.05, 0.065, 0.08, 0.1, 0.13, 0.16, 0.2, 0.25, 0.3, 0.5, 1, 2.5, 5, 10, 60];

    private static readonly double[] s_syncBounds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 0.75, 1.5, 5];

    private static readonly double[] s_stalenessBounds =
        [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.8, 1, 1.25, 1.5, 2, 2.5, 3, 4, 5, 7.5, 10, 15, 30, 60, 300];

    private static readonly FrozenDictionary<GeoErrorKind, string> s_outcomes =
        Enum.GetValues<GeoErrorKind>().ToFrozenDictionary(static kind => kind, static kind => Words(kind.ToString()));

    private static readonly string[] s_roundTrips = ["0", "1", "2", "3", "4 or more"];

    private readonly Tag[] _self;
    private readonly Meter _meter;
    private readonly Histogram<double> _requests;
    private readonly Histogram<double> _staleness;
    private readonly Histogram<double> _commits;
    private readonly Histogram<double> _syncs;
    private readonly Counter<long> _served;
    private readonly Counter<long> _retries;
    private readonly Counter<long> _refused;
    private readonly Counter<long> _sent;
    private readonly Counter<long> _dropped;
    private readonly Counter<long> _unread;
    private readonly Counter<long> _spilled;

    /// <summary>Creates the instruments of a node.</summary>
    /// <param name="node">The node's name.</param>
    /// <param name="region">Its region.</param>
    /// <param name="zone">Its zone.</param>
    /// <param name="scope">The owner of the meter, as <see cref="Meter.Scope"/>. It distinguishes hosts in one process.</param>
    public NodeMetrics(string node, string region, string zone, object? scope = null)
    {
        _self = [new("node", node), new("region", region), new("zone", zone)];
        _meter = new(new MeterOptions(GeoDiagnostics.MeterName) { Scope = scope });
        _requests = _meter.CreateHistogram(
            "orleansgeo.gateway.request.duration", "s", "Requests answered by this node's gateway, from arrival to answer.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = s_requestBounds });
        _staleness = _meter.CreateHistogram(
            "orleansgeo.gateway.read.staleness", "s", "Age of the data that reads with bounded staleness returned.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = s_stalenessBounds });
        _served = _meter.CreateCounter<long>(
            "orleansgeo.gateway.served", "{request}", "Requests of this node's gateway that replicas executed, by their region.");
        _commits = _meter.CreateHistogram(
            "orleansgeo.replication.commit.duration", "s", "From proposing a write to applying it, at its leaseholder.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = s_requestBounds });
        _syncs = _meter.CreateHistogram(
            "orleansgeo.storage.sync.duration", "s", "Syncs of the node's storage. Each makes a batch of writes of all ranges durable.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = s_syncBounds });
        _retries = _meter.CreateCounter<long>(
            "orleansgeo.gateway.retries", "{attempt}", "Attempts at ranges after the first of a request, and pauses before another round.");
        _refused = _meter.CreateCounter<long>(
            "orleansgeo.range.refused", "{request}", "Requests refused by a range because a bounded queue was full.");
        _sent = _meter.CreateCounter<long>("orleansgeo.peer.sent", "By", "Bytes sent to other nodes.");
        _dropped = _meter.CreateCounter<long>(
            "orleansgeo.peer.dropped", "{message}", "Messages to other nodes dropped before they were sent.");
        _unread = _meter.CreateCounter<long>(
            "orleansgeo.peer.unread", "{message}", "Messages from other nodes that this node could not decode.");
        _spilled = _meter.CreateCounter<long>(
            "orleansgeo.sql.spilled", "By", "Bytes that statements of SQL wrote to disk, because their rows did not fit into memory.");
        Observe();
    }

    /// <summary>The owner of the meter.</summary>
    public object? Scope => _meter.Scope;

    public void Dispose() => _meter.Dispose();

    internal static string OutcomeOf(GeoError? error) => error is null ? "ok" : s_outcomes[error.Kind];

    internal void Answered(string operation, string outcome, ResponseMeta meta)
    {
        _requests.Record(
            meta.ElapsedMs / 1000,
            Tags(
                new("operation", operation),
                new("outcome", outcome),
                new("wan_round_trips", s_roundTrips[Math.Min(meta.RoundTrips, s_roundTrips.Length - 1)])));
        if (meta.ServedByRegion is { } region)
        {
            _served.Add(1, Tags(new Tag("served_region", region)));
        }

        if (outcome == "ok" && meta.Consistency.StartsWith("bounded", StringComparison.Ordinal))
        {
            _staleness.Record(meta.StalenessMs / 1000, _self);
        }
    }

    internal void Committed(long micros) => _commits.Record(micros / 1e6, _self);

    internal void Synced(long micros) => _syncs.Record(micros / 1e6, _self);

    internal void Retried(string why) => _retries.Add(1, Tags(new Tag("why", why)));

    internal void Refused(string queue) => _refused.Add(1, Tags(new Tag("queue", queue)));

    internal void Sent(Lane lane, int bytes) => _sent.Add(bytes, Tags(new Tag("lane", NameOf(lane))));

    internal void Dropped(Lane lane, string why) => _dropped.Add(1, Tags(new("lane", NameOf(lane)), new("why", why)));

    internal void Unread(Lane lane) => _unread.Add(1, Tags(new Tag("lane", NameOf(lane))));

    internal void Spilled(long bytes) => _spilled.Add(bytes, _self);

    // Does not allocate: a list stores up to eight tags in itself.
    private TagList Tags(params ReadOnlySpan<Tag> own)
    {
        var tags = new TagList(_self);
        foreach (var tag in own)
        {
            tags.Add(tag);
        }

        return tags;
    }

    private static string NameOf(Lane lane) => lane switch
    {
        Lane.Liveness => "liveness",
        Lane.Bulk => "bulk",
        _ => "normal",
    };

    private static string Words(string name) =>
        string.Concat(name.Select(static (c, i) => char.IsUpper(c) ? (i == 0 ? "" : "_") + char.ToLowerInvariant(c) : c.ToString()));
}
