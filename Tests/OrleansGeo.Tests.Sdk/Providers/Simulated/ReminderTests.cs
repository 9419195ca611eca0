using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tests.Engine;
using static OrleansGeo.Tests.Sdk.Providers.ReminderCluster;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Silos deliver reminders in virtual time.</summary>
public sealed class ReminderTests
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(20);

    private readonly List<ReceivedTick> _received = [];

    [Fact]
    public void Each_period_ticks_once_on_time_and_keeps_the_tag() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received);
        var (first, _) = (cluster.Start(), cluster.Start());
        var tag = await cluster.RegisterAsync(first, "a", 5, s_period);
        await world.PauseAsync(50);

        Assert.Equal([0, 1, 2], _received.Select(static tick => tick.Number));
        Assert.All(_received, static tick => Assert.InRange(tick.Lateness.TotalSeconds, 0, 0.1));
        Assert.Equal(tag, (await first.Table.ReadRow(GrainOf("a"), "a"))!.ETag);
    });

    [Fact]
    public void Changed_or_removed_reminder_does_not_tick() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received);
        var silo = cluster.Start();
        await cluster.RegisterAsync(silo, "changed", 5, s_period);
        var tag = await cluster.RegisterAsync(silo, "removed", 5, s_period);
        await world.UntilAsync("both wait in memory", 5, () => silo.Ticks.Running == 2);
        await cluster.RegisterAsync(silo, "changed", 10, Day);
        Assert.True(await silo.Table.RemoveRow(GrainOf("removed"), "a", tag));
        await world.PauseAsync(30);

        Assert.InRange(Assert.Single(_received).Lateness.TotalSeconds, 0, 0.1);
    });

    [Fact]
    public void All_tick_once_when_the_answers_are_lost_for_twelve_seconds() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received);
        var silo = cluster.Start();
        await cluster.RegisterDailyAsync(silo, 20, static _ => 10);
        await world.UntilAsync("all wait in memory", 10, () => silo.Ticks.Running == 20);
        silo.Store.Fault = StoreFault.Unanswered;
        await world.PauseAsync(13);
        silo.Store.Fault = StoreFault.None;
        await world.PauseAsync(20);

        AssertEachOnce(20);
    });

    [Fact]
    public void Many_due_reminders_need_few_requests_and_bounded_memory() => ProviderWorld.Run(1, async world =>
    {
        var (cluster, most) = (new ReminderCluster(world, _received), 0);
        var silo = cluster.Start(runningMax: 500);
        cluster.OnTheWay = _ => Task.FromResult(most = Math.Max(most, silo.Ticks.Running));
        await cluster.RegisterDailyAsync(silo, 2_000, static _ => 10);
        await world.PauseAsync(15);

        AssertEachOnce(2_000);
        Assert.InRange(most, 1, 500);
        Assert.InRange(silo.Store.Requests, 1, 200);
        Assert.InRange(silo.Store.RunningMax, 1, 10);
    });

    [Fact]
    public void Reminders_that_are_not_due_are_not_read() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received);
        var silo = cluster.Start();
        await cluster.RegisterDailyAsync(silo, 200, static i => i < 100 ? 1 : 3_600);
        await world.PauseAsync(10);
        var (rows, requests) = (silo.Store.ScannedRows, silo.Store.Requests);
        await world.PauseAsync(60);

        Assert.Empty((await silo.Table.ReadRows(0, 0)).Reminders);
        Assert.Equal((100, rows), (_received.Count, silo.Store.ScannedRows));
        Assert.InRange(silo.Store.Requests - requests, 1, (3 * 60) + 2);
    });

    [Theory]
    [InlineData(SiloStatus.ShuttingDown, 1)]
    [InlineData(SiloStatus.Active, 10)]
    public void Ticks_of_a_silo_that_stops_come_within_seconds(SiloStatus seenAs, int lateMax) => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received) { OnTheWay = _ => world.PauseAsync(0.1) };
        var (stays, stops) = (cluster.Start(), cluster.Start());
        await cluster.RegisterDailyAsync(stays, 200, static i => 5 + (i / 20.0));
        await world.PauseAsync(7);
        cluster.Set(stops, seenAs);
        await stops.Scheduler.StopAsync();
        await world.PauseAsync(25);

        AssertEachOnce(200);
        Assert.InRange(_received.Max(static tick => tick.Lateness.TotalSeconds), 0, lateMax + 0.2);
    });

    [Fact]
    public void Clock_that_was_a_year_ahead_does_not_stop_the_reminder() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received);
        var wrong = cluster.Start(time: new AheadTime(world.Time));
        await cluster.RegisterAsync(wrong, "a", 5, s_period);
        await world.UntilAsync("the wrong clock causes a tick", 5, () => _received.Count > 0);
        await wrong.Scheduler.StopAsync();
        cluster.Set(wrong, SiloStatus.Dead);
        cluster.Start();

        await world.UntilAsync("the reminder ticks again", 120, () => _received.Count(static tick => tick.Number < 10) == 2);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Other_cluster_gets_a_tick_only_if_the_owner_has_left_it(bool isOwnerAlive) => ProviderWorld.Run(1, async world =>
    {
        var us = new ReminderCluster(world, _received, "us");
        var (owner, other) = (us.Start(), new ReminderCluster(world, _received, "eu").Start());
        await us.RegisterAsync(owner, "a", 5, Day);
        await (isOwnerAlive ? Task.CompletedTask : owner.Scheduler.StopAsync());
        await world.PauseAsync(20);

        Assert.Equal(isOwnerAlive ? owner : other, Assert.Single(_received).Silo);
        Assert.Equal(isOwnerAlive ? 0 : 5, (int)_received[0].Lateness.TotalSeconds);
    });

    [Fact]
    public void Tick_that_cannot_reach_its_grain_is_sent_again_with_growing_pauses() => ProviderWorld.Run(1, async world =>
    {
        var calls = 0;
        var cluster = new ReminderCluster(world, _received)
        {
            OnTheWay = _ => ++calls <= 6 ? throw new SiloUnavailableException() : Task.CompletedTask,
        };
        await cluster.RegisterAsync(cluster.Start(), "a", 5, Day);
        await world.PauseAsync(90);

        Assert.InRange(Assert.Single(_received).Lateness.TotalSeconds, 32, 40);
    });

    [Fact]
    public void Tick_that_outlasts_the_timeout_of_its_call_is_not_sent_again() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received)
        {
            Work = async (silo, grain, tick) =>
            {
                silo.Ticks.ConfirmIfLong(grain, "a", tick, world.PauseAsync(45));
                await world.PauseAsync(30);
                throw new TimeoutException();
            },
        };
        await cluster.RegisterAsync(cluster.Start(), "a", 5, Day);
        await world.PauseAsync(90);

        Assert.Single(_received);
    });

    [Fact]
    public void Reminders_with_a_short_period_do_not_starve_others() => ProviderWorld.Run(1, async world =>
    {
        var cluster = new ReminderCluster(world, _received);
        var silo = cluster.Start(runningMax: 1);
        await cluster.RegisterAsync(silo, "short", 1, TimeSpan.FromSeconds(1));
        await cluster.RegisterAsync(silo, "daily", 5, Day);

        await world.UntilAsync("the daily one ticks", 10, () => _received.Exists(static tick => tick.Grain == "daily"));
    });

    [Fact]
    public void Table_of_an_earlier_version_gets_the_index_and_repeats_no_tick() => ProviderWorld.Run(1, async world =>
    {
        var table = await world.Database.EnsureTableAsync<ReminderRow>("reminders");
        foreach (var (grain, last) in new[] { ("delivered", 1), ("missed", 0) })
        {
            var start = world.Now - Day - TimeSpan.FromHours(1);
            var row = new ReminderRow("service", GrainOf(grain).GetUniformHashCode(), "clock", grain, "a", start.Ticks, Day.Ticks);
            await table.PutAsync(row with { LastTick = last });
        }

        var silo = new ReminderCluster(world, _received).Start();
        await world.UntilAsync("the index is ready", 60, () => silo.Rows.IsIndexed);
        await world.PauseAsync(5);
        var rows = silo.Store.ScannedRows;
        await world.PauseAsync(10);

        Assert.Equal([("missed", 1)], _received.Select(static tick => (tick.Grain, tick.Number)));
        Assert.Equal(rows, silo.Store.ScannedRows);
    });

    private void AssertEachOnce(int count) =>
        Assert.Equal(Enumerable.Range(0, count).Select(static i => $"{i}").Order(), _received.Select(static tick => tick.Grain).Order());

    private sealed class AheadTime(TimeProvider time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow().AddYears(1);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }
}
