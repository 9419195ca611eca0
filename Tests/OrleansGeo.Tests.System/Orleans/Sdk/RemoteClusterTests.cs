using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Demo.Silos;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Orleans.Samples;

namespace OrleansGeo.Tests.Orleans.Sdk;

/// <summary>A silo of a user's own Orleans cluster that stores its data in an OrleansGeo cluster.</summary>
public sealed class RemoteClusterTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_of_another_cluster_can_use_this_clusters_tables_and_grain_storage()
    {
        await using var nodes = await TcpCluster.StartAsync("us-a", "us-b", "us-c");
        using (var silo = Own(builder => Connecting.ToAnother(builder, nodes.Gateways, nodes.Id)))
        {
            await silo.StartAsync(Cancellation);
            var geo = silo.Services.GetRequiredService<GeoClient>();
            await GeoTestCluster.CreateDatabaseAsync(geo.Store, "us");
            var items = await geo.Database("geo").EnsureTableAsync<Item>("item", cancellation: Cancellation);
            await items.InsertAsync(new("tea", 2), cancellation: Cancellation);
            Assert.Equal(3, await silo.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounterGrain>("a").AddAsync(3));
            await silo.StopAsync(Cancellation);
        }

        // The silo itself kept no data.
        using var again = Own(builder => Connecting.ToAnother(builder, nodes.Gateways, nodes.Id));
        await again.StartAsync(Cancellation);
        Assert.Equal((3, true), await again.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounterGrain>("a").GetAsync());
        var tea = await again.Services.GetRequiredService<GeoClient>().Database("geo").Table<Item>("item")
            .GetAsync(RowKey.Of("tea"), cancellation: Cancellation);
        Assert.Equal(2, tea.Value!.Amount);
        await again.StopAsync(Cancellation);
    }

    [Fact]
    public async Task Silo_whose_other_cluster_is_unreachable_does_not_start()
    {
        var silo = Own(static silo => silo.AddRemoteOrleansGeo(static client => client
            .UseLocalhostClustering(FreePorts.Next())
            .UseConnectionRetryFilter(static (_, _) => Task.FromResult(false))));
        await Assert.ThrowsAnyAsync<OrleansException>(() => SiloStart.RunAsync(silo, Cancellation));
    }

    private static IHost Own(Action<ISiloBuilder> connect)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePorts.Next(), FreePorts.Next(), serviceId: "shop", clusterId: "own");
            connect(silo);
            silo.AddOrleansGeo(static options => options.Timeout = TimeSpan.FromSeconds(60));
            silo.AddGeoGrainStorage("geo", static options =>
            {
                options.Database = "geo";
                options.CreateTable = true;
            });
        });
        return builder.Build();
    }

    private sealed record Item([property: Key] string Name, long Amount);
}
