using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Client;
using OrleansGeo.Demo;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Demo;

public sealed class DemoGatewayTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Long]
    public async Task Orleans_client_reaches_the_demo_and_a_second_demo_is_refused()
    {
        var options = new DemoOptions { HttpPort = DemoFixture.NextPort(), GatewayPort = DemoFixture.NextPort() };
        await using var demo = await DemoHost.StartAsync(options, static _ => { });
        Assert.True(await demo.ReadyAsync(Eventually.Limit, Cancellation));
        using var http = GeoClient.Connect($"{demo.Url}");
        IGeoStore store = new RetryingStore(http.Store);
        var id = (await store.GetClusterAsync(RequestOptions.Default, Cancellation)).Value!.ClusterId;
        using var host = Host.CreateEmptyApplicationBuilder(null).UseOrleansClient(client => client
            .UseStaticClustering(new IPEndPoint(IPAddress.Loopback, options.GatewayPort.Value + 7))
            .Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (id, "orleansgeo"))
            .AddOrleansGeo(static calls => calls.Timeout = Eventually.Limit)).Build();
        await host.StartAsync(Cancellation);
        await host.Services.GetRequiredService<GeoClient>().EnsureDatabaseAsync(new("shop", "us-east1", ["us-east1"]), Cancellation);
        Assert.True((await store.GetDatabaseAsync("shop", RequestOptions.Default, Cancellation)).IsOk);
        await host.StopAsync(Cancellation);

        var refused = await Assert.ThrowsAsync<DemoRefusedException>(
            () => DemoHost.StartAsync(options with { HttpPort = DemoFixture.NextPort() }, static _ => { }));
        Assert.Contains("--gateway-port", refused.Message, StringComparison.Ordinal);
    }
}
