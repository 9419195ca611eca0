using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Orleans.Samples;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Orleans.Sdk;

/// <summary>A client with a configured region, on real connections.</summary>
public sealed class RegionGatewayTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_uses_its_region_fails_over_and_returns_when_it_recovers()
    {
        await using var cluster = await TcpCluster.StartAsync("us-west1-a", "us-east1-a", "europe-west1-a");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            cluster.Connect(client);
            Connecting.ToRegion(client, TimeSpan.FromMilliseconds(100));
        });
        using var host = builder.Build();
        await host.StartAsync(Cancellation);
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        await IsConnectedToAsync(grains, "europe-west1");

        await cluster.KillAsync("europe-west1-a");
        await IsConnectedToAsync(grains, "us-east1");

        await cluster.StartAsync("europe-west1-a");
        await IsConnectedToAsync(grains, "europe-west1");
        await host.StopAsync(CancellationToken.None);
    }

    [Fact]
    public void UseRegionGateways_must_follow_the_clustering()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Assert.Throws<OrleansConfigurationException>(() => builder.UseOrleansClient(static client => client.UseRegionGateways()));

        builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(static client => client.UseLocalhostClustering().UseRegionGateways().UseLocalhostClustering());
        using var host = builder.Build();
        var refused = Assert.Throws<OrleansConfigurationException>(host.Services.GetRequiredService<IClusterClient>);
        Assert.Contains("must be called after the clustering", refused.Message, StringComparison.Ordinal);
    }

    // Grains are distributed over the gateways, so call several grains. A request gets no response if the client closes the connection to
    // its gateway meanwhile, so each has the timeout that a GeoClient uses.
    private static Task IsConnectedToAsync(IGrainFactory grains, string region) => Eventually.HoldsAsync($"{region} answers", async () =>
    {
        var timeout = new GeoClientOptions().AttemptTimeout;
        for (var i = 0; i < 20; i++)
        {
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            attempt.CancelAfter(timeout);
            var answer = await new AskedAt(grains, $"{i}").GetClusterAsync(new(timeout), attempt.Token);
            if (answer.Value?.Region != region)
            {
                return false;
            }
        }

        return true;
    });

    /// <summary>Sends requests through the silo of the grain with this key.</summary>
    private sealed class AskedAt(IGrainFactory grains, string key) : RemoteGeoStore
    {
        protected override async Task<byte[]> SendAsync(
            StoreArea area, string subject, byte[] request, CancellationToken cancellation) =>
            (await grains.GetGrain<IClusterGrain>(key).AskAsync(new(request), cancellation)).Value;
    }
}
