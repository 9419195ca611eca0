using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The only test of the default tier with real silos. The system tier has the others.</summary>
public sealed class SmokeTests
{
    [Fact]
    public async Task Three_silos_serve_a_client_REST_and_grain_storage()
    {
        await using var cluster = await StartEmptyAsync(
            static silo => AllowStalls(
                silo.AddGeoGrainStorage("geo", static options => (options.Database, options.CreateTable) = ("geo", true)).Services),
            static client => AllowStalls(client.Services));
        IGeoStore store = new RetryingStore(cluster.Client);
        await CreateDatabaseAsync(store, Region);
        Ok(await store.CreateTableAsync("geo", CityTable, Options with { IdempotencyKey = "city" }, Cancellation));
        Ok(await PutAsync(store, "Oslo", 7));

        await using var app = await ServeAsync(cluster.Silos[1]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.Single()) };
        using var row = await Retry.WhileUnavailableAsync(() => http.GetAsync("/v1/databases/geo/tables/city/rows/Oslo", Cancellation));
        Assert.Equal("""{"name":"Oslo","pop":7}""", await row.Content.ReadAsStringAsync(Cancellation));

        var (grain, read) = (GrainId.Create("user", "ann"), new GrainState<string>(""));
        await StorageOn(0).WriteStateAsync("name", grain, new GrainState<string>("Ann"));
        await StorageOn(2).ReadStateAsync("name", grain, read);
        Assert.Equal("Ann", read.State);

        IGrainStorage StorageOn(int silo) => cluster.Silos[silo].ServiceProvider.GetRequiredKeyedService<IGrainStorage>("geo");
    }

    // A busy machine stalls this process for seconds. Orleans would give up connections, and evict a silo that is still starting.
    private static void AllowStalls(IServiceCollection services) => services
        .PostConfigure<ClusterMembershipOptions>(static membership =>
            membership.ProbeTimeout = membership.MinProbeTimeout = membership.MaxProbeTimeout = Eventually.Limit)
        .PostConfigure<ConnectionOptions>(static connections => connections.OpenConnectionTimeout = Eventually.Limit)
        .PostConfigure<GeoClientOptions>(static client => (client.Timeout, client.AttemptTimeout) = (Eventually.Limit, Options.Timeout));
}
