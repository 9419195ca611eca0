using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.EventSourcing;
using Orleans.Hosting;
using Orleans.Providers;
using Orleans.Runtime;
using Orleans.Streams;
using Orleans.TestingHost;
using OrleansGeo.Client;
using OrleansGeo.Grains;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans.Samples;

public sealed record Parcel(string Id, string Place);

[Alias("geo.test.ITracker")]
public interface ITracker : IGrainWithStringKey
{
    [Alias("GetPlaces")]
    Task<List<string>> GetPlacesAsync();
}

[ImplicitStreamSubscription("parcels")]
public sealed class Tracker : Grain, ITracker
{
    private readonly List<string> _places = [];

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider("parcel-changes").GetStream<RowChange<Parcel>>("parcels", this.GetPrimaryKeyString())
            .SubscribeAsync((change, _) => NoteAsync(change.Value?.Place ?? "delivered"));

    public Task<List<string>> GetPlacesAsync() => Task.FromResult(_places);

    private Task NoteAsync(string place)
    {
        _places.Add(place);
        return Task.CompletedTask;
    }
}

[Alias("geo.test.IAccount")]
public interface IAccount : IGrainWithStringKey
{
    [Alias("Deposit")]
    Task<decimal> DepositAsync(decimal amount);

    [Alias("Deactivate")]
    Task DeactivateAsync();
}

public sealed record Deposited(decimal Amount);

[GenerateSerializer]
[Alias("geo.test.Balance")]
public sealed class Balance
{
    [Id(0)]
    public decimal Total { get; set; }

    public void Apply(Deposited deposit) => Total += deposit.Amount;
}

[LogConsistencyProvider(ProviderName = "OrleansGeo")]
public sealed class Account : JournaledGrain<Balance>, IAccount
{
    public async Task<decimal> DepositAsync(decimal amount)
    {
        RaiseEvent(new Deposited(amount));
        await ConfirmEvents();
        return State.Total;
    }

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

/// <summary>The code of the pages about applications, on Orleans' test cluster with a store in memory.</summary>
public sealed class ApplicationPartsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Test_cluster_in_memory_has_events_changes_a_lock_and_a_cache()
    {
        var builder = new InProcessTestClusterBuilder(1);
        await using var geo = new GeoMemoryCluster();
        builder.ConfigureSilo((_, silo) => silo.UseOrleansGeo(geo.Store, geo.Database));
        builder.ConfigureSilo(static (_, silo) => AddParts(silo));
        await geo.Started;
        await using var cluster = builder.Build();
        await cluster.DeployAsync(Cancellation);
        var (services, account) = (cluster.Silos[0].ServiceProvider, cluster.Client.GetGrain<IAccount>("ann"));
        await account.DepositAsync(2);
        await account.DeactivateAsync();
        Assert.Equal(5, await account.DepositAsync(3));

        var database = services.GetRequiredService<GeoDatabase>();
        var parcels = await database.EnsureTableAsync<Parcel>("parcels", cancellation: Cancellation);
        await MoveAsync(database, parcels, Cancellation);
        await UntilTrackedAsync(["Oslo"]);
        await parcels.DeleteAsync("p1", cancellation: Cancellation);
        await UntilTrackedAsync(["Oslo", "delivered"]);

        var cache = services.GetRequiredService<Microsoft.Extensions.Caching.Distributed.IDistributedCache>();
        await cache.SetAsync("a", [1], new(), Cancellation);
        Assert.Equal([1], await cache.GetAsync("a", Cancellation));

        Task UntilTrackedAsync(string[] places) =>
            Eventually.GetAsync("the grain has the changes", cluster.Client.GetGrain<ITracker>("p1").GetPlacesAsync, places.SequenceEqual);
    }

    private static void AddParts(ISiloBuilder silo)
    {
        silo.AddGeoTableChanges("parcel-changes", "parcels");
        var services = silo.Services;
        services.AddGeoDistributedCache();
        Applications.TestApplication.AllowStalls(services);
    }

    private static async Task MoveAsync(GeoDatabase database, GeoTable<Parcel> parcels, CancellationToken cancellation)
    {
        await using GeoLock held = await new GeoLocks(database).AcquireAsync("dispatcher", cancellation);
        await database.TransactAsync(t => t.RequireLock(held).Put(parcels, new("p1", "Oslo")), cancellation: held.Lost);
    }
}
