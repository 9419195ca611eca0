using System.Collections.Concurrent;
using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Hosting;

/// <summary>Three nodes in memory and in real time, for work that the simulator cannot run: real files, and measurements.</summary>
internal sealed class RealTimeCluster : IAsyncDisposable
{
    private readonly ConcurrentQueue<Exception> _bugs = new();
    private readonly InProcessEnvironment _world;
    private readonly EmbeddedCluster _cluster;

    private RealTimeCluster(string region, Func<NodeOptions, NodeOptions> tune)
    {
        WanTopology topology = new([.. "abc".Select((zone, i) => new WanNode(new(i + 1), region, $"{region}-{zone}"))], []);
        _world = new(new(topology), null, _bugs.Enqueue, delays: false);
        _cluster = new(
            new()
            {
                Nodes = [.. topology.Nodes.Select(static node => new NodeRecord(node.Id, $"{node.Id}", node.Region, node.Zone, null))],
                ClusterId = "real-time",
                TokenSecret = new byte[32],
                OptionsOf = node => tune(new() { Name = node.Name, Region = node.Region, Zone = node.Zone }),
            },
            _world);
    }

    /// <summary>The store of the second node.</summary>
    public IGeoStore Store => _cluster["n2"].Store!;

    public static async Task<RealTimeCluster> StartAsync(string region, Func<NodeOptions, NodeOptions>? tune = null)
    {
        var cluster = new RealTimeCluster(region, tune ?? (static options => options));
        await cluster._cluster.StartAsync();
        await cluster.Store.UntilReadyAsync();
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.StopAsync();
        _world.Dispose();
        Assert.Empty(_bugs);
    }
}
