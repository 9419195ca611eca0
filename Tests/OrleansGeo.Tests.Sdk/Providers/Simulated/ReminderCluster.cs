using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>A tick that a grain has received.</summary>
internal sealed record ReceivedTick(string Grain, long Number, TimeSpan Lateness, ReminderSilo Silo);

/// <summary>The parts of a silo that deliver reminders.</summary>
internal sealed record ReminderSilo(
    SiloAddress Address, UnreliableStore Store, ReminderRows Rows, ReminderTicks Ticks, ReminderScheduler Scheduler,
    GeoReminderTable Table);

/// <summary>The silos of an Orleans cluster, as far as reminders need them.</summary>
/// <param name="world">The world.</param>
/// <param name="received">Gets the ticks of all grains.</param>
/// <param name="owner">The name of the cluster as an owner.</param>
internal sealed class ReminderCluster(ProviderWorld world, List<ReceivedTick> received, string? owner = null)
{
    public static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly HashSet<SiloAddress> _crashed = [];
    private ImmutableDictionary<SiloAddress, ClusterMember> _members = [];

    /// <summary>False for silos that may not change the table.</summary>
    public bool CreatesTable { get; init; } = true;

    /// <summary>Runs before a grain receives a tick. If it throws, the tick has not reached the grain.</summary>
    public Func<string, Task> OnTheWay { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Runs after a grain has received a tick. If it throws, the sender gets no answer.</summary>
    public Func<ReminderSilo, GrainId, TickStatus, Task> Work { get; init; } = static (_, _, _) => Task.CompletedTask;

    public static GrainId GrainOf(string key) => GrainId.Create("clock", key);

    /// <summary>Ends a silo with the ticks that are on their way. The others do not know it yet.</summary>
    public void Crash(ReminderSilo silo)
    {
        _crashed.Add(silo.Address);
        silo.Scheduler.Dispose();
    }

    public ReminderSilo Start(int runningMax = 5_000, TimeProvider? time = null)
    {
        var (address, store) = (SiloAddress.New(IPAddress.Loopback, world.Random.Next(1, 60_000), 1), world.Store());
        var options = new GeoReminderOptions { Database = "geo", Table = "reminders", Owner = owner, CreateTable = CreatesTable };
        var rows = new ReminderRows(world.Client(store, time), options, "service");
        var shares = new ReminderShares(address, () => new(_members, new(1)), owner);
        ReminderSilo silo = null!;
        var ticks = new ReminderTicks(rows, shares, SendAsync, NullLogger.Instance) { RunningMax = runningMax };
        var table = new GeoReminderTable(rows, ticks.Offer, static () => true);
        var scheduler = new ReminderScheduler(rows, shares, ticks, table, NullLogger<ReminderScheduler>.Instance);
        silo = new(address, store, rows, ticks, scheduler, table);
        Set(silo, SiloStatus.Active);
        scheduler.Start();
        return silo;

        async Task SendAsync(GrainId grain, string name, TickStatus tick)
        {
            await OnTheWay(grain.Key.ToString()!);
            ObjectDisposedException.ThrowIf(_crashed.Contains(address), silo);
            var number = (tick.CurrentTickTime - tick.FirstTickTime).Ticks / tick.Period.Ticks;
            received.Add(new(grain.Key.ToString()!, number, world.Now - tick.FirstTickTime - (tick.Period * number), silo));
            await Work(silo, grain, tick);
        }
    }

    public void Set(ReminderSilo silo, SiloStatus status) => _members = _members.SetItem(silo.Address, new(silo.Address, status, "silo"));

    /// <summary>Registers a reminder, and returns its tag.</summary>
    public async Task<string> RegisterAsync(ReminderSilo silo, string grain, double dueSeconds, TimeSpan period) =>
        (await silo.Table.UpsertRow(
            new() { GrainId = GrainOf(grain), ReminderName = "a", StartAt = world.Now.AddSeconds(dueSeconds), Period = period }))!;

    /// <summary>Registers daily reminders of the grains 0, 1 and so on.</summary>
    public Task RegisterDailyAsync(ReminderSilo silo, int count, Func<int, double> dueSeconds) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(i => RegisterAsync(silo, $"{i}", dueSeconds(i), Day)));
}
