using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Demo.Silos;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans;

/// <summary>Nodes of different clusters on the silos of one Orleans cluster.</summary>
public sealed class OtherClusterTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-node-");
    private readonly int _port = FreePorts.Next();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public async Task First_start_next_to_a_node_of_another_cluster_is_refused(string name)
    {
        using var first = await StartAsync("n1");
        var second = Build(name, "other");
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => SiloStart.RunAsync(second, Cancellation));
        Assert.Contains("Start a new node of", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("data folder", refused.Message, StringComparison.Ordinal);
        Assert.Null(EmbeddedData.ReadIdentityAt(Path.Combine(_folder.FullName, "other"), name));
        await first.StopAsync(Cancellation);
    }

    [Fact]
    public async Task Node_with_data_starts_beside_a_newer_cluster_and_logs_an_error()
    {
        using (var before = await StartAsync("n1"))
        {
            await before.StopAsync(Cancellation);
        }

        using var mistaken = await StartAsync("n2");
        var log = new LoggedLines(LogLevel.Error);
        using var back = Build("n1", change: builder => builder.Logging.AddProvider(log));
        await back.StartAsync(Cancellation);
        var silo = mistaken.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        Assert.Contains(log.Lines, line => line.Contains($"the node on silo {silo} of this Orleans cluster", StringComparison.Ordinal));

        // Another silo sends its request to both, and is accepted whichever answers first.
        var members = back.Services.GetRequiredService<ClusterJoinClient>();
        foreach (var host in new[] { back, mistaken })
        {
            var cluster = await host.Services.GetRequiredService<GeoClient>().Store.GetClusterAsync(RequestOptions.Default, Cancellation);
            var own = host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
            Assert.Equal(new(null, null, own), await members.FindClustersAsync(SiloAddress.Zero, cluster.Value!.ClusterId, Cancellation));
        }

        Assert.NotNull((await members.FindClustersAsync(SiloAddress.Zero, "third", Cancellation)).Other);
        await back.StopAsync(Cancellation);
        await mistaken.StopAsync(Cancellation);
    }

    [Fact]
    public async Task First_start_creates_no_cluster_while_an_active_silo_is_silent()
    {
        // This listener accepts connections but never answers.
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var silent = SiloAddress.New((IPEndPoint)listener.LocalEndpoint, 1);
        var node = Build("n2", port: _port, change: builder => builder.Services.AddSingleton(
            services => new SiloDirectory(new WithSilo(services.GetRequiredService<IClusterMembershipService>(), silent))));
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => SiloStart.RunAsync(node, Cancellation));
        Assert.Contains($"silo {silent} of this Orleans cluster does not answer", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task First_start_creates_a_cluster_next_to_a_silo_without_a_node()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(_port, FreePorts.Next(), new(IPAddress.Loopback, _port)));
        using var plain = builder.Build();
        await plain.StartAsync(Cancellation);
        using var node = await StartAsync("n1", FreePorts.Next());
        await node.StopAsync(Cancellation);
        await plain.StopAsync(Cancellation);
    }

    // Starts a silo. The first one keeps the membership.
    private async Task<IHost> StartAsync(string name, int? port = null)
    {
        var host = Build(name, port: port ?? _port);
        await host.StartAsync(Cancellation);
        return host;
    }

    private IHost Build(string name, string? folder = null, int? port = null, Action<HostApplicationBuilder>? change = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .UseLocalhostClustering(port ?? FreePorts.Next(), FreePorts.Next(), new(IPAddress.Loopback, _port))
            .AddOrleansGeo()
            .AddGeoNode(node =>
            {
                (node.Name, node.Region, node.Zone, node.FirstStart) = (name, "r1", "r1-a", true);
                node.Data = Path.Combine(_folder.FullName, folder ?? name);
            }));
        change?.Invoke(builder);
        return builder.Build();
    }

    /// <summary>A membership with an additional active silo.</summary>
    private sealed class WithSilo(IClusterMembershipService membership, SiloAddress silo) : IClusterMembershipService
    {
        public ClusterMembershipSnapshot CurrentSnapshot => new(
            membership.CurrentSnapshot.Members.SetItem(silo, new(silo, SiloStatus.Active, "n1")), membership.CurrentSnapshot.Version);

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => membership.MembershipUpdates;

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
            membership.Refresh(minimumVersion, cancellationToken);

        public Task<bool> TryKill(SiloAddress siloAddress) => membership.TryKill(siloAddress);
    }
}
