using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Several silos and clusters offer the same ticks of a reminder.</summary>
public sealed class ReminderTicksTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static readonly DateTime s_start = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);

    private readonly GrainId _grain = GrainId.Create("clock", TestContext.Current.TestMethod!.MethodName);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_period_ticks_once_and_keeps_the_tag()
    {
        var tag = await RegisterAsync(Table());
        Assert.Equal([true, false, true, false, false], await OfferAsync(Table(), 0, 0.5, 2, 1, 2));
        Assert.Equal(tag, (await Table().ReadRow(_grain, "a", Cancellation))!.ETag);
    }

    [Fact]
    public async Task Changed_or_removed_reminder_does_not_tick()
    {
        var tag = await RegisterAsync(Table(), s_start.AddSeconds(1));
        Assert.Equal([false], await OfferAsync(Table(), 1));
        Assert.True(await Table().RemoveRow(_grain, "a", await RegisterAsync(Table()), Cancellation));
        Assert.Equal([false], await OfferAsync(Table(), 1));
        Assert.False(await Table().RemoveRow(_grain, "a", tag, Cancellation));
    }

    [Fact]
    public async Task Clock_that_was_a_year_ahead_does_not_stop_the_reminder()
    {
        await RegisterAsync(Table());
        Assert.Equal([true, true, false], await OfferAsync(Table(), 525_600, 1, 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Other_cluster_gets_a_tick_only_if_the_owner_has_left_it(bool isOwnerAlive)
    {
        var (time, grace, grain) = (new ManualTime(), TimeSpan.FromSeconds(5), GrainId.Create("owned", $"{isOwnerAlive}"));
        await Table("us").UpsertRow(new() { GrainId = grain, ReminderName = "a", StartAt = s_start, Period = s_period }, Cancellation);
        await cluster.PauseAsync(TimeSpan.FromSeconds(2));
        var other = Table("eu", time).Ticks.DeliverAsync(grain, "a", Tick(1), static () => Task.CompletedTask, Cancellation);
        await time.UntilDelayAsync(grace);
        Assert.True(
            !isOwnerAlive || await Table("us").Ticks.DeliverAsync(grain, "a", Tick(1), static () => Task.CompletedTask, Cancellation));
        time.Advance(grace);
        Assert.Equal(!isOwnerAlive, await other);
    }

    [Fact]
    public async Task Tick_that_cannot_reach_its_grain_is_repeated_and_then_released()
    {
        await RegisterAsync(Table());
        var (time, calls) = (new ManualTime(), 0);
        var delivering = Table(time: time).Ticks.DeliverAsync(
            _grain, "a", Tick(0), () => throw new SiloUnavailableException($"{++calls}"), Cancellation);
        foreach (var seconds in new[] { 1, 2, 4, 8 })
        {
            await time.UntilDelayAsync(TimeSpan.FromSeconds(seconds));
            time.Advance(TimeSpan.FromSeconds(seconds));
        }

        Assert.Equal("5", (await Assert.ThrowsAsync<SiloUnavailableException>(() => delivering)).Message);
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => Table().Ticks.DeliverAsync(_grain, "a", Tick(0), static () => throw new InvalidOperationException(), Cancellation));
        Assert.Equal([false], await OfferAsync(Table(), 0));
    }

    private static TickStatus Tick(double periods) => new(s_start, s_period, s_start + (s_period * periods));

    private async Task<string> RegisterAsync(GeoReminderTable table, DateTime? start = null) =>
        (await table.UpsertRow(
            new() { GrainId = _grain, ReminderName = "a", StartAt = start ?? s_start, Period = s_period }, Cancellation))!;

    private async Task<List<bool>> OfferAsync(GeoReminderTable table, params double[] times)
    {
        var delivered = new List<bool>();
        foreach (var time in times)
        {
            delivered.Add(await table.Ticks.DeliverAsync(_grain, "a", Tick(time), static () => Task.CompletedTask, Cancellation));
        }

        return delivered;
    }

    private GeoReminderTable Table(string? owner = null, TimeProvider? time = null) => new(
        new(cluster.HomeStore, cluster.Options with { Time = time ?? cluster.Options.Time }),
        new() { Database = "geo", Table = "reminders", Owner = owner }, "service");
}
