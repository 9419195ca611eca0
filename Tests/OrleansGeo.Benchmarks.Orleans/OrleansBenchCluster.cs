using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Orleans;

/// <summary>Runs the nodes in three Orleans silos in this process, connected with TCP on loopback.</summary>
internal sealed class OrleansBenchCluster : BenchCluster
{
    private readonly List<IHost> _hosts = [];
    private readonly List<RocksDbEngine> _engines = [];
    private readonly ClusterSeed _seed = new("bench", new byte[32], Nodes);
    private readonly bool _noStreams;

    private OrleansBenchCluster(BenchOptions options, bool noStreams)
        : base(options) => _noStreams = noStreams;

    protected override IEnumerable<RocksDbEngine> Engines => _engines;

    public static async Task<OrleansBenchCluster> StartAsync(BenchOptions options, bool noStreams)
    {
        var cluster = new OrleansBenchCluster(options, noStreams);
        await cluster.StartAsync();
        return cluster;
    }

    protected override async Task StartNodesAsync()
    {
        IPEndPoint? primary = null;
        foreach (var node in Nodes)
        {
            var (silo, gateway) = (FreePorts.Next(), FreePorts.Next());
            primary ??= new(IPAddress.Loopback, silo);
            var host = Build(node, silo, gateway, primary);
            _hosts.Add(host);
            await host.StartAsync();
        }

        Stores = [.. _hosts.Select(static host => host.Services.GetRequiredService<LocalNode>().Host.Store)];
    }

    protected override async Task StopAsync()
    {
        // Stop the first silo last, because it keeps the membership.
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync();
            host.Dispose();
        }
    }

    private IHost Build(NodeRecord node, int siloPort, int gatewayPort, IPEndPoint primary)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Error);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(siloPort, gatewayPort, primary, "bench", "bench");
            silo.Configure<SiloOptions>(options => options.SiloName = node.Name);
            silo.AddOrleansGeo(new()
            {
                Node = OptionsOf(node) with { SnapshotChunkBytes = GeoNodeOptions.SnapshotChunkBytes },
                Seed = _seed,
                NoStreams = _noStreams,
                OpenStorage = () => Open(node),
            });
            silo.Services.AddSingleton<INodeFailure>(new Failure(this));
        });
        return builder.Build();
    }

    private RocksDbEngine Open(NodeRecord node)
    {
        var engine = (RocksDbEngine)NodeStorage.Open(Path.Combine(Folder, node.Name));
        _engines.Add(engine);
        return engine;
    }

    private sealed class Failure(OrleansBenchCluster cluster) : INodeFailure
    {
        public void NodeFailed(Exception reason) => cluster.Failed(reason.ToString());
    }
}
