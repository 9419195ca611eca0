using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Runtime;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Orleans.Samples;
using static OrleansGeo.Tests.Orleans.Applications.TestApplication;

namespace OrleansGeo.Tests.Orleans.Applications;

[Alias("geo.test.IBell")]
public interface IBell : IGrainWithStringKey
{
    [Alias("Set")]
    Task SetAsync(TimeSpan due, TimeSpan period);

    [Alias("Remove")]
    Task RemoveAsync();
}

/// <summary>The ticks that all silos of a test have received.</summary>
public sealed class Rings : ConcurrentQueue<(string Bell, long Period, string? Region)>;

public sealed class Bell(Rings rings, IOptions<GeoClientOptions> geo) : Grain, IBell, IRemindable
{
    public Task SetAsync(TimeSpan due, TimeSpan period) => this.RegisterOrUpdateReminder("ring", due, period);

    public async Task RemoveAsync() => await this.UnregisterReminder((await this.GetReminder("ring"))!);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        rings.Enqueue(
            (this.GetPrimaryKeyString(), (long)((status.CurrentTickTime - status.FirstTickTime) / status.Period), geo.Value.Region));
        return Task.CompletedTask;
    }
}

/// <summary>The guarantees of an Orleans cluster for each region, and of reminders in both topologies.</summary>
[Long]
public sealed class TopologyTests
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    private readonly Rings _rings = [];

    [Fact]
    public async Task Clusters_share_states_and_refuse_the_outdated_writer()
    {
        await using var app = Application(GeoTopology.ClusterPerRegion);
        var (east, europe) = (await app.StartSiloAsync(East), await app.StartSiloAsync(Europe));
        Assert.Single(europe.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members);
        var (here, there) = (east.Grain<IHomeVisitor>("ann"), (await app.StartClientAsync(Europe)).Grain<IHomeVisitor>("ann"));
        Assert.Equal((1, East), await here.AddAsync(1));
        Assert.Equal((2, Europe), await there.AddAsync(1));
        Assert.Equal((1, East), await here.AddAsync(0));
        await Assert.ThrowsAsync<InconsistentStateException>(() => here.AddAsync(1));
        Assert.Equal((3, East), await here.AddAsync(1));

        var silos = await app.Client.Store.GetTableAsync(
            new("app", "orleans_silos_europe-west1"), ReadBound.Strong, RequestOptions.Default, TestContext.Current.CancellationToken);
        Assert.Equal((Europe, SurvivalGoal.Zone), (silos.Value?.HomeRegion, silos.Value?.EffectiveGoal));
    }

    [Fact]
    public async Task Stream_stays_in_the_cluster_of_its_producer()
    {
        await using var app = Application(GeoTopology.ClusterPerRegion);
        var (east, europe) = (await app.StartSiloAsync(East), await app.StartSiloAsync(Europe));
        await StreamTests.StreamOf(east, "heard", "a").OnNextAsync("east");
        await StreamTests.StreamOf(europe, "heard", "b").OnNextAsync("europe");
        await Eventually.GetAsync("the event arrives", europe.Grain<IListener>("b").GetAsync, static heard => heard is ["europe"]);
        await Eventually.GetAsync("the event arrives", east.Grain<IListener>("a").GetAsync, static heard => heard is ["east"]);
        Assert.DoesNotContain(
            await europe.Services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0)
                .GetActiveGrains(GrainType.Create("listener"), TestContext.Current.CancellationToken),
            static grain => grain.Key.ToString() == "a");
    }

    [Fact]
    public async Task Each_cluster_gets_all_changes_of_a_table()
    {
        await using var app = new TestApplication(
            GeoTopology.ClusterPerRegion, static silo => silo.AddGeoTableChanges("parcel-changes", "parcels"));
        var parcels = await app.Database.EnsureTableAsync<Parcel>("parcels", cancellation: TestContext.Current.CancellationToken);
        await parcels.PutAsync(new("p1", "Oslo"), cancellation: TestContext.Current.CancellationToken);
        foreach (var silo in new[] { await app.StartSiloAsync(East), await app.StartSiloAsync(Europe) })
        {
            await Eventually.GetAsync("the row arrives", silo.Grain<ITracker>("p1").GetPlacesAsync, static places => places is ["Oslo"]);
        }
    }

    [Fact]
    public async Task Reminder_ticks_in_one_cluster_at_a_time_until_any_removes_it()
    {
        await using var app = Application(GeoTopology.ClusterPerRegion);
        var (east, europe) = (await app.StartSiloAsync(East), await app.StartSiloAsync(Europe));
        await east.Grain<IBell>("a").SetAsync(s_period, s_period);
        await UntilRingsAsync("a", East);
        await app.KillAsync(east);
        await UntilRingsAsync("a", Europe);
        await app.StartSiloAsync(East);
        await UntilRingsAsync("a", East);
        Assert.Distinct(_rings.Select(static ring => ring.Period));

        await europe.Grain<IBell>("a").RemoveAsync();
        await europe.Grain<IBell>("b").SetAsync(s_period, s_period);
        await UntilRingsAsync("b", Europe);
        var before = _rings.Count(static ring => ring.Bell == "a");
        await UntilRingsAsync("b", Europe);
        Assert.Equal(before, _rings.Count(static ring => ring.Bell == "a"));
    }

    [Fact]
    public async Task Tick_that_was_due_without_a_silo_is_delivered_late_and_once()
    {
        await using var app = Application(GeoTopology.OneCluster);
        var east = await app.StartSiloAsync(East);
        await east.Grain<IBell>("daily").SetAsync(TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        await app.KillAsync(east);
        var reminders = app.Database.Table<global::OrleansGeo.Sdk.Providers.ReminderRow>("orleans_reminders");
        var row = await reminders.Scan().SingleAsync(TestContext.Current.CancellationToken);
        await reminders.PutAsync(
            row with { StartTicks = row.StartTicks - TimeSpan.FromDays(3.5).Ticks }, null, TestContext.Current.CancellationToken);

        var europe = await app.StartSiloAsync(Europe);
        await europe.Grain<IBell>("b").SetAsync(s_period, s_period);
        await Eventually.HoldsAsync("the late tick arrives", () => _rings.Any(static ring => ring.Bell == "daily"));
        await UntilRingsAsync("b", Europe);
        Assert.Equal(("daily", 2, Europe), Assert.Single(_rings, static ring => ring.Bell == "daily"));
    }

    private TestApplication Application(GeoTopology topology) =>
        new(topology, silo => silo.AddGeoStreams("events").Services.AddSingleton(_rings));

    // Waits for three further ticks in a row in one region.
    private Task UntilRingsAsync(string bell, string region)
    {
        var before = _rings.Count;
        return Eventually.HoldsAsync(
            $"{bell} rings in {region}",
            () => _rings.Skip(before).Where(ring => ring.Bell == bell).TakeLast(3).Count(ring => ring.Region == region) == 3);
    }
}
