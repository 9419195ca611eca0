using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Tests.Orleans.Sdk;

/// <summary>
/// Silos over TCP in one process, each a node with the name REGION-ZONE. The first silo keeps the membership. Any other can be killed and
/// replaced. Clients get the addresses of all gateways, including those of dead silos.
/// </summary>
internal sealed class TcpCluster : IAsyncDisposable
{
    private readonly string _id = $"c-{Guid.NewGuid():N}";
    private readonly ConcurrentDictionary<string, MemoryDisk> _disks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IHost> _silos = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (int Silo, int Gateway)> _ports;
    private readonly string[] _names;
    private readonly ClusterSeed _seed;
    private readonly Action<ISiloBuilder>? _change;
    private readonly string[] _withoutStreams;

    private TcpCluster(string[] names, Action<ISiloBuilder>? change, string[] withoutStreams)
    {
        (_names, _change, _withoutStreams) = (names, change, withoutStreams);
        _ports = names.ToDictionary(name => name, _ => (FreePorts.Next(), FreePorts.Next()));
        _seed = new(_id, new byte[32], [.. names.Select((name, i) => new NodeRecord(new(i + 1), name, RegionOf(name), name, null))]);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Task<TcpCluster> StartAsync(params string[] names) => StartAsync(null, names);

    public static Task<TcpCluster> StartAsync(Action<ISiloBuilder>? change, params string[] names) => StartAsync(change, names, []);

    public static async Task<TcpCluster> StartAsync(Action<ISiloBuilder>? change, string[] names, string[] withoutStreams)
    {
        var cluster = new TcpCluster(names, change, withoutStreams);
        foreach (var name in names)
        {
            await cluster.StartAsync(name);
        }

        return cluster;
    }

    public async Task StartAsync(string name)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => Configure(silo, name));
        var host = builder.Build();
        _silos[name] = host;
        await host.StartAsync(Cancellation);
    }

    /// <summary>Stops a silo gracefully.</summary>
    public async Task StopAsync(string name)
    {
        _silos.Remove(name, out var host);
        await host!.StopAsync(Cancellation);
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    /// <summary>Kills a silo without a notice to others: its connections end.</summary>
    public async Task KillAsync(string name)
    {
        _silos.Remove(name, out var host);
        try
        {
            await host!.StopAsync(new CancellationToken(canceled: true));
        }
        catch (OperationCanceledException)
        {
            // The silo could not stop gracefully, which is the purpose.
        }

        await ((IAsyncDisposable)host!).DisposeAsync();
        _disks[name].Crash(new Prng(1));
    }

    /// <summary>The services of the silos that run.</summary>
    public IEnumerable<IServiceProvider> Services => _silos.Values.Select(static silo => silo.Services);

    public string Id => _id;

    public IPEndPoint[] Gateways => [.. _ports.Values.Select(static ports => new IPEndPoint(IPAddress.Loopback, ports.Gateway))];

    public IPEndPoint[] Silos => [.. _ports.Values.Select(static ports => new IPEndPoint(IPAddress.Loopback, ports.Silo))];

    /// <summary>Configures a client for this cluster.</summary>
    public void Connect(IClientBuilder client)
    {
        client.UseStaticClustering(Gateways);
        client.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (_id, "orleansgeo"));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var name in _names.Reverse().Where(_silos.ContainsKey).ToList())
        {
            await KillAsync(name);
        }
    }

    private void Configure(ISiloBuilder silo, string name)
    {
        var (port, gateway) = _ports[name];
        silo.UseLocalhostClustering(port, gateway, new(IPAddress.Loopback, _ports[_names[0]].Silo), "orleansgeo", _id);
        silo.Configure<SiloOptions>(options => options.SiloName = name);
        silo.Services.AddSingleton<IFatalErrorHandler, IgnoreFatalErrors>();
        silo.Services.AddSingleton<INodeFailure, NodeMayFail>();
        var disk = _disks.GetOrAdd(name, static _ => new());
        silo.AddOrleansGeo(new()
        {
            // On a busy machine, silos in one process may miss heartbeats for longer than the 1.5 seconds of the product.
            Node = new() { Name = name, Region = RegionOf(name), Zone = name, SupportMicros = 5_000_000 },
            Seed = _seed,
            NoStreams = _withoutStreams.Contains(name),
            OpenStorage = () => disk.Open(TimeProvider.System),
        });
        _change?.Invoke(silo);
    }

    private static string RegionOf(string name) => name[..name.LastIndexOf('-')];

    // Keeps this process alive when one of its silos is killed.
    private sealed class IgnoreFatalErrors : IFatalErrorHandler
    {
        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
        {
        }
    }

    private sealed class NodeMayFail : INodeFailure
    {
        public void NodeFailed(Exception reason)
        {
        }
    }
}
