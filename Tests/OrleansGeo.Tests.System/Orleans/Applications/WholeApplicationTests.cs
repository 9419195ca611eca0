using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Client;
using OrleansGeo.Demo;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Orleans.Samples;

namespace OrleansGeo.Tests.Orleans.Applications;

[Alias("geo.test.IAlarmGrain")]
public interface IAlarmGrain : IGrainWithStringKey
{
    [Alias("Set")]
    Task SetAsync();

    [Alias("Get")]
    Task<(int Ticks, SiloAddress Silo)> GetAsync();

    [Alias("Fail")]
    Task FailAsync();
}

/// <summary>Counts the ticks of its reminder in the default storage.</summary>
public sealed class AlarmGrain([PersistentState("ticks")] IPersistentState<int> ticks, GeoClient geo, ILocalSiloDetails silo)
    : Grain, IAlarmGrain, IRemindable
{
    public Task SetAsync() => this.RegisterOrUpdateReminder("tick", TimeSpan.Zero, TimeSpan.FromSeconds(1));

    public Task<(int Ticks, SiloAddress Silo)> GetAsync() => Task.FromResult((ticks.State, silo.SiloAddress));

    public Task FailAsync() => geo.Database("app").Table<Parcel>("missing").CheckAsync();

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        ticks.State++;
        return ticks.WriteStateAsync();
    }
}

/// <summary>An application with a silo in each region of the demo, which is its only store.</summary>
public sealed class WholeApplicationTests
{
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Long]
    public async Task State_and_reminders_continue_after_the_loss_of_a_region()
    {
        var demo = new DemoFixture();
        await demo.InitializeAsync();
        await using var running = demo;
        var nodes = s_regions.Select((_, i) => demo.At($"n{(3 * i) + 1}", "/")).ToList();
        using var admin = GeoClient.Connect(
            new HttpGeoStoreOptions { Endpoints = { new($"{nodes[2]}") } }, new() { Timeout = Eventually.Limit });
        var database = await admin.EnsureDatabaseAsync(new("app", s_regions[0], [.. s_regions], SurvivalGoal.Region), Cancellation);
        using IHost east = Silo(0), west = Silo(1), europe = Silo(2), outside = Build(2, WholeApplication.AddClient);
        await Task.WhenAll(east.StartAsync(Cancellation), west.StartAsync(Cancellation), europe.StartAsync(Cancellation));
        await outside.StartAsync(Cancellation);
        var lost = east.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

        var alarms = new List<string>();
        for (var onLost = 0; onLost < 2;)
        {
            alarms.Add($"{alarms.Count}");
            await Alarm(outside, alarms[^1]).SetAsync();
            onLost += (await Alarm(outside, alarms[^1]).GetAsync()).Silo.Equals(lost) ? 1 : 0;
        }

        var refused = await Assert.ThrowsAsync<GeoRequestException>(() => Alarm(outside, "0").FailAsync());
        Assert.Equal("table-not-found", refused.Error.Code);
        var before = await TicksAboveAsync([.. alarms.Select(static _ => 0)]);

        // The silo cannot record its end, so the others must evict it.
        (await demo.FaultAsync("""{"crash": {"region": "us-east1"}}""", demo.At("n7", FaultInjector.Path))).EnsureSuccessStatusCode();
        await Task.WhenAny(east.StopAsync(new CancellationToken(canceled: true)));
        var membership = europe.Services.GetRequiredService<IClusterMembershipService>();
        await Eventually.GetAsync(
            "the silo is evicted", () => Task.FromResult(membership.CurrentSnapshot.GetSiloStatus(lost)),
            static status => status == SiloStatus.Dead);
        await TicksAboveAsync(await TicksAboveAsync(before));
        var activations = await database.Table<ActivationRow>("orleans_activations").Scan().ToListAsync(Cancellation);
        Assert.Equal(alarms.Count, activations.Count(row => row.GrainType == "alarm" && row.Silo != lost.ToParsableString()));
        await Task.WhenAll(outside.StopAsync(Cancellation), west.StopAsync(Cancellation), europe.StopAsync(Cancellation));

        IHost Silo(int region) => Build(region, WholeApplication.AddSilo);

        IHost Build(int region, Action<HostApplicationBuilder, string> add) =>
            HostOf(add, $"Endpoints={nodes[region]};Region={s_regions[region]};Database=app");

        Task<int[]> TicksAboveAsync(int[] least) => Eventually.GetAsync(
            "every reminder has ticked again",
            () => Task.WhenAll(alarms.Select(async key => (await Alarm(europe, key).GetAsync()).Ticks)),
            ticks => ticks.Zip(least).All(static pair => pair.First > pair.Second));
    }

    private static IAlarmGrain Alarm(IHost host, string key) =>
        host.Services.GetRequiredService<IGrainFactory>().GetGrain<IAlarmGrain>(key);

    private static IHost HostOf(Action<HostApplicationBuilder, string> add, string connection)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder, connection);
        var endpoints = (IPAddress.Loopback, FreePorts.Next(), FreePorts.Next());
        builder.Services
            .Configure<EndpointOptions>(at => (at.AdvertisedIPAddress, at.SiloPort, at.GatewayPort) = endpoints)
            .Configure<ReminderOptions>(static reminders => reminders.MinimumReminderPeriod = TimeSpan.FromSeconds(1));
        return builder.Build();
    }
}
