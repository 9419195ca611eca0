using System.Collections.Concurrent;
using OrleansGeo.Api.Observability;
using OrleansGeo.Api.Watching;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo.Watching;

/// <summary>The data of the console in the demo. It comes from all nodes, so every node shows the same.</summary>
internal sealed class DemoConsole : ClusterSource, IDemo, IDisposable
{
    private static readonly TimeSpan s_latenciesFreshFor = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(string From, string To), LatencyInfo> _latencies = new();
    private readonly DemoCluster _cluster;
    private readonly Pulse _pulse;
    private DateTimeOffset _latenciesAt;
    private DemoNode _watched;

    /// <summary>Starts to count the requests of all nodes.</summary>
    public DemoConsole(DemoCluster cluster)
        : base(cluster.Nodes[0].Store)
    {
        _cluster = cluster;
        _watched = cluster.Nodes[0];
        _pulse = new(cluster);
        Traffic = new(cluster.Nodes.Select(static node => new MeterScope(node.Silo.Metrics.Scope!)), TimeProvider.System);
    }

    public override TrafficMeter Traffic { get; }

    /// <summary>
    /// The store of a node on the side that has the majority, if any node runs there. It stays the same while that node runs, because a
    /// node that has just started does not know the others yet.
    /// </summary>
    public override IGeoStore Store
    {
        get
        {
            if (!IsConnected(_watched))
            {
                _watched = _cluster.Nodes.FirstOrDefault(IsConnected)
                    ?? _cluster.Nodes.FirstOrDefault(static node => node.IsUp) ?? _watched;
            }

            return _watched.Store;
        }
    }

    public Faults Faults => _cluster.Faults.Current;

    public override IGeoStore? StoreIn(string region) =>
        _cluster.Nodes.FirstOrDefault(node => node.Record.Region == region && IsConnected(node))?.Store;

    public override async Task<GeoResult<Listing<LatencyInfo>>> ListLatenciesAsync(
        RequestOptions options, CancellationToken cancellation)
    {
        if (DateTimeOffset.UtcNow - _latenciesAt > s_latenciesFreshFor)
        {
            _latenciesAt = DateTimeOffset.UtcNow;
            var all = await Task.WhenAll(
                _cluster.Nodes.Where(IsConnected).Select(node => node.Store.ListLatenciesAsync(options, cancellation)));
            foreach (var latency in all.SelectMany(static listing => listing.Value?.Items ?? []))
            {
                // The shortest one is that of the network. The others contain what nine nodes on one machine wait for each other.
                _latencies.AddOrUpdate(
                    (latency.From, latency.To), latency, (_, known) => known.RttMs < latency.RttMs ? known : latency);
            }
        }

        return new(new([.. _latencies.Values.OrderBy(static one => one.From, StringComparer.Ordinal)]), null, ResponseMeta.Local());
    }

    /// <summary>Returns each range as a node with a replica sees it. Other nodes learn of a new leader only when they need it.</summary>
    public override async Task<GeoResult<Listing<RangeInfo>>> ListRangesAsync(RequestOptions options, CancellationToken cancellation)
    {
        var all = await Task.WhenAll(
            _cluster.Nodes.Where(IsConnected).Select(node => node.Store.ListRangesAsync(null, options, cancellation)));
        var ranges = all.SelectMany(static listing => listing.Value?.Items ?? []).GroupBy(static range => range.Id)
            .Select(static views => views.MaxBy(static view => (view.Generation, view.Term ?? -1, view.Leaseholder is not null))!);
        if (all.Any(static listing => listing.IsOk))
        {
            return new(new([.. ranges]), null, ResponseMeta.Local());
        }

        return await base.ListRangesAsync(options, cancellation);
    }

    public PulseState ReadPulse() => _pulse.Read();

    /// <inheritdoc cref="Pulse.BeginFault" />
    public void BeginFault() => _pulse.BeginFault();

    public void Dispose()
    {
        _pulse.Dispose();
        Traffic.Dispose();
    }

    private bool IsConnected(DemoNode node)
    {
        var faults = Faults;
        return node.IsUp && !faults.Paused.Contains(node.Record.Name) && !faults.CutOff.Contains(node.Record.Region);
    }
}
