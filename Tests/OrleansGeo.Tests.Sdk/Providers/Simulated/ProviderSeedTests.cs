using Orleans.Runtime;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The store delays, refuses and loses requests at random, grains fail, and silos crash. No tick or event is lost.</summary>
public sealed class ProviderSeedTests
{
    private const int Seeds = 8;
    private const int Reminders = 30;
    private const int Streams = 4;
    private const int FaultSeconds = 45;

    private static readonly Dictionary<string, Func<ProviderWorld, Task>> s_scenarios = new(StringComparer.Ordinal)
    {
        ["reminders"] = static world => TickAsync(world, isIndexed: true),
        ["reminders without the index"] = static world => TickAsync(world, isIndexed: false),
        ["streams"] = StreamAsync,
    };

    public static TheoryData<string> Scenarios => [.. s_scenarios.Keys];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Nothing_is_lost(string scenario) => Assert.Null(FindViolation(scenario, Seeds, null));

    [Theory]
    [Long]
    [MemberData(nameof(Scenarios))]
    public void Nothing_is_lost_in_many_seeds(string scenario) => Assert.Null(FindViolation(scenario, 200, null));

    [Theory]
    [InlineData("reminders without the index", BatchedWrites<ReminderRow>.BugDropsUnknown, "has not ticked")]
    [InlineData("reminders", ReminderTicks.BugLeavesNoClaim, "has not ticked")]
    [InlineData("streams", EventReceiver.BugDeletesEarly, "is lost")]
    public void Seeds_find_a_planted_bug(string scenario, string bug, string violation) =>
        Assert.Contains(violation, FindViolation(scenario, 40, bug), StringComparison.Ordinal);

    private static string? FindViolation(string scenario, int seeds, string? bug)
    {
        foreach (var seed in TestSeeds.Take(seeds))
        {
            try
            {
                ProviderWorld.Run(seed, s_scenarios[scenario], bug);
            }
            catch (Exception failure)
            {
                return $"{failure}\nreplay: GEO_SEED={seed} ./geo test {nameof(ProviderSeedTests)}";
            }
        }

        return null;
    }

    // Without the index, Orleans' timers offer the ticks, and no silo crashes: its ticks would be lost.
    private static async Task TickAsync(ProviderWorld world, bool isIndexed)
    {
        await (isIndexed ? Task.CompletedTask : world.Database.EnsureTableAsync<ReminderRow>("reminders"));
        var received = new List<ReceivedTick>();
        var cluster = new ReminderCluster(world, received) { CreatesTable = isIndexed, OnTheWay = _ => FailSometimesAsync(world) };
        ReminderSilo[] silos = [cluster.Start(), cluster.Start()];
        var dues = Enumerable.Range(0, Reminders).Select(_ => 3 + (world.Random.NextDouble() * FaultSeconds)).ToList();
        await cluster.RegisterDailyAsync(silos[0], Reminders, i => dues[i]);
        var others = isIndexed ? [CrashAsync()] : dues.Select(OfferAsync);
        await Task.WhenAll([.. silos.Select(static silo => silo.Store.MisbehaveAsync(FaultSeconds)), .. others]);
        cluster.OnTheWay = static _ => Task.CompletedTask;
        await world.PauseAsync(90);

        foreach (var grain in Enumerable.Range(0, Reminders).Select(static i => $"{i}"))
        {
            var ticks = received.FindAll(tick => tick.Grain == grain);
            Assert.True(ticks.Count > 0, $"the reminder {grain} has not ticked");
            Assert.True(ticks.Count == 1 || (isIndexed && ticks is [var first, _] && first.Silo == silos[1]), $"{grain} has ticked twice");
        }

        async Task CrashAsync()
        {
            await world.PauseAsync(world.Random.Next(5, FaultSeconds));
            cluster.Crash(silos[1]);
            await world.PauseAsync(8);
            cluster.Set(silos[1], SiloStatus.Dead);
        }

        async Task OfferAsync(double due, int grain)
        {
            await world.PauseAsync(due);
            Array.ForEach(silos, silo => silo.Table.Offer(ReminderCluster.GrainOf($"{grain}"), "a"));
        }
    }

    // The subscriber of the stream 0 always throws until the end.
    private static async Task StreamAsync(ProviderWorld world)
    {
        var (app, store) = (new StreamApplication(world, TimeSpan.FromSeconds(40)), world.Store());
        app.OnDelivery = stream => stream == "0" ? throw new InvalidOperationException("as planned") : FailSometimesAsync(world);
        var (producer, acknowledged, agent) = (app.Producer(store), new List<(string Stream, int Event)>(), app.StartAgent(store));
        await Task.WhenAll([store.MisbehaveAsync(FaultSeconds), CrashAsync(), .. Enumerable.Range(0, Streams).Select(PublishAsync)]);
        await world.PauseAsync(60);
        Assert.Equal(0, await app.CountQueuedAsync());
        app.OnDelivery = static _ => Task.CompletedTask;
        await ((await app.ListFailedAsync()).Count > 0 ? app.ResendAsync() : Task.CompletedTask);
        await world.PauseAsync(10);
        agent.Dispose();
        await agent.Running;

        Assert.All(acknowledged, one => Assert.True(app.Received.Contains(one), $"the event {one} is lost"));
        var delivered = app.Received.Distinct().Where(acknowledged.Contains);
        Assert.Equal(acknowledged.OrderBy(static one => one.Stream), delivered.OrderBy(static one => one.Stream));

        async Task CrashAsync()
        {
            await world.PauseAsync(world.Random.Next(5, FaultSeconds));
            agent.Dispose();
            agent = app.StartAgent(store);
        }

        async Task PublishAsync(int stream)
        {
            for (var (i, end) = (0, world.Now.AddSeconds(FaultSeconds)); world.Now < end; i++)
            {
                try
                {
                    await world.PauseAsync(world.Random.NextDouble());
                    await producer.QueueMessageBatchAsync(StreamApplication.StreamOf($"{stream}"), [i], null, null);
                    acknowledged.Add(($"{stream}", i));
                }
                catch (GeoException)
                {
                    // The event may arrive or not.
                }
            }
        }
    }

    private static async Task FailSometimesAsync(ProviderWorld world)
    {
        await world.PauseAsync(world.Random.NextDouble() / 2);
        if (world.Random.Next(10) == 0)
        {
            throw new InvalidOperationException("as planned");
        }
    }
}
