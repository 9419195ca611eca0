using OrleansGeo.Tables;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Each program has a clock of its own, which only the test moves.</summary>
public sealed class LockTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_poll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_renewal = TimeSpan.FromSeconds(10);

    private readonly ManualTime _holder = new();
    private readonly ManualTime _waiter = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // The clocks of the tests would not end the pauses between attempts, which a new table can need.
    public async ValueTask InitializeAsync() =>
        await (await cluster.Database(cluster.HomeStore).EnsureTableAsync<LockRow>("locks")).GetAsync("any");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Released_lock_goes_to_the_waiter_with_a_greater_token()
    {
        var first = await Locks(_holder).AcquireAsync("released", Cancellation);
        var waiting = Locks(_waiter).AcquireAsync("released", Cancellation);
        await _waiter.UntilDelayAsync(s_poll);
        await first.DisposeAsync();
        _waiter.Advance(s_poll);
        await using var second = await waiting;
        Assert.True(first.Lost.IsCancellationRequested && second.Token > first.Token);
    }

    [Fact]
    public async Task Paused_holder_loses_the_lock_after_a_lease_and_cannot_write()
    {
        await using var paused = await Locks(_holder).AcquireAsync("paused", Cancellation);
        await RequireAsync(paused);
        var waiting = Locks(_waiter).TryAcquireAsync("paused", Cancellation);
        await _waiter.UntilDelayAsync(s_poll);
        _waiter.Advance(s_lease - s_poll);
        await _waiter.UntilDelayAsync(s_poll);
        _waiter.Advance(s_poll);
        await using var next = (await waiting)!;
        await Assert.ThrowsAsync<GeoConditionException>(() => RequireAsync(paused));

        await _holder.UntilDelayAsync(s_renewal);
        _holder.Advance(s_renewal);
        await Eventually.HoldsAsync("the holder learns of its loss", () => paused.Lost.IsCancellationRequested);
        await paused.DisposeAsync();
        await RequireAsync(next);

        Task RequireAsync(GeoLock held) =>
            cluster.Database(cluster.HomeStore).TransactAsync(t => t.RequireLock(held), cancellation: Cancellation);
    }

    [Fact]
    public async Task Renewed_lock_is_not_taken_however_fast_the_other_clock_runs()
    {
        await using var held = await Locks(_holder).AcquireAsync("renewed", Cancellation);
        var waiting = Locks(_waiter).TryAcquireAsync("renewed", Cancellation);
        await _waiter.UntilDelayAsync(s_poll);
        await _holder.UntilDelayAsync(s_renewal);
        _holder.Advance(s_renewal);
        await _holder.UntilDelayAsync(s_renewal);
        _waiter.Advance(TimeSpan.FromDays(365));
        Assert.Null(await waiting);
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Holder_without_answers_gives_up_before_its_lease_ends()
    {
        var store = ScriptedStore.Over(cluster.HomeStore);
        await using var held = await Locks(_holder, store.Store).AcquireAsync("silent", Cancellation);
        await _holder.UntilDelayAsync(s_renewal);
        store.Silence();
        _holder.Advance(s_renewal);
        await Eventually.HoldsAsync("the renewal is sent", () => store.Writes.Count == 2);
        _holder.Advance(s_lease - s_renewal - s_poll);
        await Eventually.HoldsAsync("the holder gives up", () => held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Only_renewals_use_the_reserve_of_the_store()
    {
        var reserve = ScriptedStore.Over(cluster.HomeStore);
        await using var held = await Locks(_holder, new Reserving(cluster.HomeStore, reserve.Store)).AcquireAsync("reserve", Cancellation);
        await _holder.UntilDelayAsync(s_renewal);
        _holder.Advance(s_renewal);
        await _holder.UntilDelayAsync(s_renewal);
        Assert.Single(reserve.Options);
    }

    private GeoLocks Locks(ManualTime time, IGeoStore? store = null) =>
        new(new GeoClient(store ?? cluster.HomeStore, new() { Time = time }).Database("geo")) { Lease = s_lease };

    private sealed class Reserving(IGeoStore common, IGeoStore renewals) : RemoteGeoStore, IReservingStore
    {
        public IGeoStore ReserveFor(UrgentWork work) => work == UrgentWork.LockRenewal ? renewals : this;

        protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation) =>
            StoreWire.AnswerAsync(common, area, request, cancellation);
    }
}
