using System.Net;
using Orleans;
using Orleans.Runtime;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>A silo starts at a new address while the membership has an active silo with its name. Time is virtual.</summary>
public sealed class SiloSuccessionTests : IAsyncLifetime
{
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_stale = 3 * s_heartbeat;

    private readonly MemoryDatabases _databases = new();
    private readonly MembershipEntry _predecessor = Entries.Entry(1, SiloStatus.Active);
    private readonly HashSet<IPEndPoint> _reacting = [];
    private readonly HurriedTime _time = new();
    private Membership _membership = null!;
    private MajorityMembershipTable _table = null!;

    public async ValueTask InitializeAsync()
    {
        _membership = await Membership.FoundAsync(_databases);
        _table = _membership.Table();
        await Entries.InsertAsync(_table, _predecessor);
    }

    public ValueTask DisposeAsync() => _membership.DisposeAsync();

    [Fact]
    public async Task Silo_with_the_data_declares_only_its_predecessor_dead_at_once()
    {
        var other = await AddAsync(2, SiloStatus.Active, reacts: false);
        await StartAsync(hasData: true);
        Assert.Equal(TimeSpan.Zero, _time.Passed);
        Assert.Equal(SiloStatus.Active, await StatusAsync(other));
        _predecessor.Status = SiloStatus.Dead;
        await Entries.AssertSameAsync(_table, _predecessor);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Second_silo_with_the_name_of_a_live_one_is_refused(bool hasData, bool isReached)
    {
        if (isReached)
        {
            _reacting.Add(_predecessor.SiloAddress.Endpoint);
        }

        await AddAsync(2, SiloStatus.Joining, isReached);
        _time.At(s_heartbeat, () => _table.UpdateIAmAlive(Entries.Entry(1, age: -s_heartbeat)));
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => StartAsync(hasData));
        Assert.StartsWith("A silo with the name silo-1 is running at 127.0.0.1:11111.", refused.Message, StringComparison.Ordinal);
        Assert.Equal(SiloStatus.Active, await StatusAsync(_predecessor));
    }

    [Fact]
    public async Task Empty_silo_leaves_its_predecessor_to_the_active_silos()
    {
        await AddAsync(2, SiloStatus.Active, reacts: true);
        await AddAsync(3, SiloStatus.Joining, reacts: true);
        _time.At(s_heartbeat, () => Entries.UpdateAsync(_table, Entries.Entry(1, SiloStatus.Dead)));
        await StartAsync(hasData: false);
        Assert.Equal(s_heartbeat, _time.Passed);
    }

    [Fact]
    public async Task Empty_silo_declares_its_predecessor_dead_when_only_joining_silos_run()
    {
        await AddAsync(2, SiloStatus.Active, reacts: false);
        await AddAsync(3, SiloStatus.Joining, reacts: true);
        await StartAsync(hasData: false);
        Assert.Equal(TimeSpan.FromSeconds(1), _time.Passed);
        Assert.Equal(SiloStatus.Dead, await StatusAsync(_predecessor));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Predecessor_without_heartbeats_is_dead_whatever_runs_at_its_address(bool reacts)
    {
        if (reacts)
        {
            _reacting.Add(_predecessor.SiloAddress.Endpoint);
        }

        await StartAsync(hasData: false);
        Assert.InRange(_time.Passed, s_stale, s_stale + TimeSpan.FromSeconds(1));
        Assert.Equal(SiloStatus.Dead, await StatusAsync(_predecessor));
    }

    private Task StartAsync(bool hasData) =>
        new SiloSuccession(_table, new(), silo => Task.FromResult(_reacting.Contains(silo)), _time, new RecordedLog<SiloSuccession>())
            .WaitAsync(_predecessor.SiloName, new(IPAddress.Loopback, 1), hasData, TestContext.Current.CancellationToken);

    private async Task<MembershipEntry> AddAsync(int number, SiloStatus status, bool reacts)
    {
        var entry = Entries.Entry(number, status);
        await Entries.InsertAsync(_table, entry);
        if (reacts)
        {
            _reacting.Add(entry.SiloAddress.Endpoint);
        }

        return entry;
    }

    private async Task<SiloStatus> StatusAsync(MembershipEntry entry) => (await Entries.ReadAsync(_table, entry)).Entry.Status;

    /// <summary>A clock that jumps to the end of each delay.</summary>
    private sealed class HurriedTime : TimeProvider
    {
        private (TimeSpan At, Func<Task> Act)? _event;

        public TimeSpan Passed { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void At(TimeSpan time, Func<Task> act) => _event = (time, act);

        public override long GetTimestamp() => Passed.Ticks;

        public override DateTimeOffset GetUtcNow() => new(Entries.Now + Passed);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Passed += dueTime;
            var happens = _event is var (at, act) && at == Passed ? act() : Task.CompletedTask;
            _ = happens.ContinueWith(_ => callback(state), TaskScheduler.Default);
            return System.CreateTimer(static _ => { }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
