using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Hosting;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans;

/// <summary>A node in a silo of a user's own program.</summary>
public sealed class GeoNodeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-node-");

    private string Data => Path.Combine(_folder.FullName, "data");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void AddGeoNode_names_every_missing_or_invalid_setting()
    {
        var refused = Assert.Throws<NodeRefusedException>(() => Build(node =>
        {
            (node.Name, node.Region, node.Zone, node.Data) = ("n 1", null, null, null);
            (node.KeepVersionsHours, node.Join, node.FirstStart) = (0, true, true);
        }));
        Assert.Equal(
            ["Name must", "Region must", "Zone must", "Data must", "KeepVersionsHours is", "Join needs", "Join and"],
            refused.Message.Split(Environment.NewLine).Select(static line => string.Join(' ', line.Split(' ')[..2])));
    }

    [Fact]
    public async Task Single_node_needs_FirstStart_once_and_keeps_its_data()
    {
        await RefusedAsync(static _ => { }, "The very first start of a node needs FirstStart.");
        var cluster = await RunAsync(
            static node => node.FirstStart = true,
            client => client.EnsureDatabaseAsync(new("shop", "r1", ["r1"]), Cancellation));
        Assert.Equal(cluster, await RunAsync(
            static _ => { },
            async client => Assert.True((await client.Store.GetDatabaseAsync("shop", RequestOptions.Default, Cancellation)).IsOk)));

        var path = Path.Combine(_folder.FullName, "cluster.json");
        ClusterFile.New("other", [new(1, "n1", "r1", "r1-a", null)]).Write(path);
        await RefusedAsync(node => node.ClusterFile = path, $"belongs to cluster {cluster}, not to other of the cluster file");
    }

    [Fact]
    public async Task Node_that_stopped_before_joining_passes_the_preflight_check_again()
    {
        using (var storage = NodeStorage.Open(Data))
        {
            await NodeStore.JoinTokenAsync(storage, [1, 2, 3]);
        }

        var path = Path.Combine(_folder.FullName, "cluster.json");
        ClusterFile.New("shop", [new(1, "n1", "r1", "r1-a", null)]).Write(path);
        var seed = NodePreflight.Check(new() { Name = "n2", Region = "r1", Zone = "r1-b", Data = Data, ClusterFile = path, Join = true });
        Assert.Equal("shop", seed.ClusterId);
    }

    [Fact]
    public void AddGeoNode_extends_the_shutdown_timeout_to_drain_but_never_shortens_it()
    {
        Assert.Equal(60, TimeoutSeconds(null));
        Assert.Equal(60, TimeoutSeconds(TimeSpan.FromSeconds(5)));
        Assert.Equal(90, TimeoutSeconds(TimeSpan.FromSeconds(90)));

        double TimeoutSeconds(TimeSpan? own)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo => silo.AddGeoNode(node =>
                (node.Name, node.Region, node.Zone, node.Data, node.DrainSeconds) = ("n1", "r1", "r1-a", Data, 40)));
            builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = own ?? host.ShutdownTimeout);
            using var host = builder.Build();
            return host.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout.TotalSeconds;
        }
    }

    [Fact]
    public async Task Tables_of_a_single_node_get_three_replicas_when_two_nodes_join()
    {
        var port = FreePorts.Next();
        using var first = Build(static node => node.FirstStart = true, port);
        await first.StartAsync(Cancellation);
        var client = first.Services.GetRequiredService<GeoClient>();
        var shop = await client.EnsureDatabaseAsync(new("shop", "r1", ["r1"]), Cancellation);
        await shop.EnsureTableAsync<Item>("items", cancellation: Cancellation);
        Assert.Equal((1, false), await ReplicasAsync());

        // This is a cluster file like that of 'geo-silo init --cluster-id'.
        var path = Path.Combine(_folder.FullName, "cluster.json");
        var cluster = await client.Store.GetClusterAsync(RequestOptions.Default, Cancellation);
        ClusterFile.New(cluster.Value!.ClusterId, [new(1, "n1", "r1", "r1-a", null)]).Write(path);
        using var second = Build(node => Join(node, "n2", "r1-b"), primaryPort: port);
        using var third = Build(node => Join(node, "n3", "r1-c"), primaryPort: port);
        await Task.WhenAll(second.StartAsync(Cancellation), third.StartAsync(Cancellation));
        await Eventually.GetAsync("three replicas meet the goal", ReplicasAsync, static replicas => replicas == (3, true));
        await Task.WhenAll(second.StopAsync(Cancellation), third.StopAsync(Cancellation));
        await first.StopAsync(Cancellation);

        async Task<(int, bool)> ReplicasAsync()
        {
            var ranges = await client.Store.ListRangesAsync(new("shop", "items"), RequestOptions.Default, Cancellation);
            return ranges.Value?.Items is [var range] ? (range.Replicas.Length, range.GoalMet) : default;
        }

        void Join(GeoNodeSettings node, string name, string zone) =>
            (node.Name, node.Zone, node.Data, node.ClusterFile, node.Join) = (name, zone, Path.Combine(_folder.FullName, name), path, true);
    }

    private async Task RefusedAsync(Action<GeoNodeSettings> change, string words)
    {
        using var host = Build(change);
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => host.StartAsync(Cancellation));
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
    }

    // Returns the id of the cluster.
    private async Task<string> RunAsync(Action<GeoNodeSettings> change, Func<GeoClient, Task> use)
    {
        using var host = Build(change);
        await host.StartAsync(Cancellation);
        var client = host.Services.GetRequiredService<GeoClient>();
        await use(client);
        var cluster = await client.Store.GetClusterAsync(RequestOptions.Default, Cancellation);
        await host.StopAsync(Cancellation);
        return cluster.Value!.ClusterId;
    }

    private IHost Build(Action<GeoNodeSettings> change, int? port = null, int? primaryPort = null)
    {
        var siloPort = port ?? FreePorts.Next();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .UseLocalhostClustering(siloPort, FreePorts.Next(), new(IPAddress.Loopback, primaryPort ?? siloPort))
            .AddOrleansGeo()
            .AddGeoNode(node =>
            {
                (node.Name, node.Region, node.Zone, node.Data) = ("n1", "r1", "r1-a", Data);
                change(node);
            }));
        return builder.Build();
    }

    private sealed record Item(string Id);
}
