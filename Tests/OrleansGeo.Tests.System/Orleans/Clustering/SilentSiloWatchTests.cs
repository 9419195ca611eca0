using Orleans;
using Orleans.Runtime;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>One silo watches another, without a third one. Time is virtual.</summary>
public sealed class SilentSiloWatchTests : IAsyncLifetime
{
    private readonly MemoryDatabases _databases = new();
    private readonly MembershipEntry _self = Entries.Entry(1, SiloStatus.Active);
    private readonly MembershipEntry _other = Entries.Entry(2, SiloStatus.Active);
    private readonly HandTime _time = new();
    private Membership _membership = null!;
    private MajorityMembershipTable _table = null!;
    private SilentSiloWatch _watch = null!;
    private bool _reacts;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _membership = await Membership.FoundAsync(_databases);
        _table = _membership.Table();
        _watch = new(_table, _self.SiloAddress, _ => Task.FromResult(_reacts), _time, new RecordedLog<SilentSiloWatch>());
        await Entries.InsertAsync(_table, _self);
        await Entries.InsertAsync(_table, _other);
        await _watch.CheckAsync(Cancellation);
    }

    public ValueTask DisposeAsync() => _membership.DisposeAsync();

    [Fact]
    public async Task Silo_is_evicted_45_seconds_after_its_last_heartbeat()
    {
        Assert.Equal(SiloStatus.Active, await WatchAsync(seconds: 30));
        await _table.UpdateIAmAlive(Entries.Entry(2, age: TimeSpan.FromSeconds(-30)));
        await _watch.CheckAsync(Cancellation);
        Assert.Equal(SiloStatus.Active, await WatchAsync(seconds: 40));
        Assert.Equal(SiloStatus.Dead, await WatchAsync(seconds: 5));
        Assert.Equal(SiloStatus.Active, (await Entries.ReadAsync(_table, _self)).Entry.Status);
    }

    [Fact]
    public async Task Silo_that_reacts_stays_without_heartbeats()
    {
        _reacts = true;
        Assert.Equal(SiloStatus.Active, await WatchAsync(seconds: 120));
    }

    [Fact]
    public async Task Joining_silo_evicts_the_silo_of_a_lost_node()
    {
        var joining = Entries.Entry(3, SiloStatus.Joining);
        await Entries.InsertAsync(_table, joining);
        _watch = new(_table, joining.SiloAddress, _ => Task.FromResult(false), _time, new RecordedLog<SilentSiloWatch>());
        await _watch.CheckAsync(Cancellation);
        Assert.Equal(SiloStatus.Active, await WatchAsync(seconds: 40));
        Assert.Equal(SiloStatus.Dead, await WatchAsync(seconds: 5));
    }

    [Fact]
    public async Task Evicted_silo_evicts_no_other()
    {
        await Entries.UpdateAsync(_table, Entries.Entry(1, SiloStatus.Dead));
        Assert.Equal(SiloStatus.Active, await WatchAsync(seconds: 120));
    }

    [Fact]
    public async Task Time_without_a_majority_does_not_count_as_silence()
    {
        _databases.Stop(0);
        _databases.Stop(1);
        await _watch.CheckAsync(Cancellation);
        _time.Advance(TimeSpan.FromMinutes(2));
        _databases.Start(0);
        await _watch.CheckAsync(Cancellation);
        Assert.Equal(SiloStatus.Active, await WatchAsync(seconds: 40));
        Assert.Equal(SiloStatus.Dead, await WatchAsync(seconds: 5));
    }

    // Returns the status of the other silo afterwards.
    private async Task<SiloStatus> WatchAsync(int seconds)
    {
        for (var passed = TimeSpan.Zero; passed.TotalSeconds < seconds; passed += SilentSiloWatch.Period)
        {
            _time.Advance(SilentSiloWatch.Period);
            await _watch.CheckAsync(Cancellation);
        }

        return (await Entries.ReadAsync(_table, _other)).Entry.Status;
    }
}
