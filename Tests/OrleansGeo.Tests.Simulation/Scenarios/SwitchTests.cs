using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests the rules of a switch in one range, whose owner is the test. It has prepared the keys 10 to 209.</summary>
public sealed class SwitchTests
{
    private const int First = 10;
    private const int Count = 200;
    private const string Locked = "the switch was locked";
    private const string Answered = "a request has passed the lock";

    private static readonly TimeSpan s_short = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(5);

    private readonly ScenarioHost _host = new(
        880_100, static options => options with { WorkLimits = options.WorkLimits with { SwitchKeysMax = 2 }, SnapshotMemoryBytes = 100 });

    private readonly KeySpan _span;
    private readonly TransactionTag _owner;
    private readonly SwitchTicket _ticket;

    public SwitchTests()
    {
        _host.RunFor(10_000);
        _span = _host.RangeOf(ScenarioHost.Zonal).Span;
        _owner = TagOf(1);
        _ticket = new(7, Assert.IsType<RangeOutcome.SwitchBegun>(Ask(new SwitchStep.Begin(7).In(_span))).At, Round: 1);
        Assert.True(Prepare(_ticket, [.. Enumerable.Range(First, Count).Select(number => Put(number, 1))]));
    }

    private HlcTimestamp Now => _host.NodeOf(LeaderOf(_span.Start).Node).Clock.Peek();

    [Fact]
    public void Prepared_writes_appear_only_with_the_commit_and_at_its_timestamp()
    {
        Assert.Equal(0, CountAt(null));
        Resolve(Lock(), isCommitted: false);
        Assert.Equal(0, CountAt(null));

        var at = Lock(TagOf(2));
        Resolve(at, isCommitted: true, TagOf(2));

        Assert.Equal((Count, 0, Count), (CountAt(null), CountAt(at!.Value.Previous), CountAt(at)));
        AwaitEnd();
    }

    [Fact]
    [ShowsPlantedBug(SwitchGate.BugReadsPass, Answered)]
    [ShowsPlantedBug(SwitchGate.BugWritesPass, Answered)]
    [ShowsPlantedBug(SwitchGate.BugRefreshesPass, Answered)]
    public void The_lock_stops_the_requests_for_prepared_keys_and_no_others()
    {
        var (before, at) = (Now, Lock()!.Value);
        foreach (var (key, passes) in new[] { (KeyOf(First), false), (KeyOf(1), true) })
        {
            var refresh = Ask(new RangeOperation.Refresh([key], [], before, at.Next, IsNewest: false, By: null));
            RangeOperation[] waiting =
            [
                new RangeOperation.Get([key], null), new RangeOperation.TransactionalGet([key], before, HlcTimestamp.Max),
                new RangeOperation.LatestTimestamp(KeySpan.Of(key)), new RangeOperation.Scan(KeySpan.Of(key), at, false, 10, 1_000),
                new RangeOperation.Write([Put(0, 2) with { Key = key }], [.. new byte[16]], [.. new byte[16]], 60_000, MayRepeat: false),
            ];
            Assert.True(refresh is RangeOutcome.ConditionChecked { Holds: var holds } && holds == passes, Answered);
            Assert.All(waiting, operation => Assert.True(Ask(operation, s_short) is not null == passes, Answered));
        }

        Assert.IsType<RangeOutcome.Found>(Ask(new RangeOperation.Get([KeyOf(First)], at.Previous)));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(PreparedWrites.BugScansPast, "rows are missing")]
    public void Reads_after_the_commit_get_their_keys_first_and_followers_do_not_miss_them()
    {
        var (at, last) = (Lock()!.Value, KeyOf(First + Count - 1));
        Resolve(at, isCommitted: true);
        _host.RunFor(750);

        var (leader, range) = LeaderOf(last);
        var follower = _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters.First(node => node != leader);
        Assert.IsType<RangeOutcome.TooFresh>(Call(follower, range, new RangeOperation.Get([last], at, LocalOnly: true), s_long));
        Assert.True(Ask(new RangeOperation.Get([last], null)) is RangeOutcome.Found { Values: [{ Value: not null }] }, "a row is missing");
        Assert.NotNull(_host.NodeOf(leader).Replicas[range].Data.Prepared.Find(KeyOf(First + Count - 5)));
        Assert.True(CountAt(null, isDescending: true) == Count, "rows are missing");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(IntentEvaluator.BugSwitchIgnoresReads, "the lock is below a read")]
    public void The_lock_is_above_all_reads_of_the_range()
    {
        var read = Assert.IsType<RangeOutcome.Found>(Ask(new RangeOperation.Get([KeyOf(First)], null))).ReadAt;

        Assert.True(Lock() > read, "the lock is below a read");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SwitchSteps.BugLocksUsedKeys, Locked)]
    public void The_lock_is_refused_while_another_transaction_has_an_intent_on_a_prepared_key()
    {
        Assert.IsType<RangeOutcome.IntentsWritten>(Ask(new RangeOperation.WriteIntents(TagOf(2), Now, [Put(First, 2)], [], null)));

        Assert.True(Lock() is null, Locked);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SwitchSteps.BugAcceptsOldRound, "a late copy was taken")]
    public void A_late_copy_of_an_earlier_round_changes_nothing()
    {
        Assert.True(Prepare(_ticket with { Round = 2 }, [new(WriteKind.Delete, KeyOf(First), default, Precondition.None)]));
        Prepare(_ticket, [Put(First, 1)]);
        Resolve(Lock(), isCommitted: true);

        Assert.True(CountAt(null) == Count - 1, "a late copy was taken");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SwitchSteps.BugAcceptsLateBegin, Locked)]
    public void A_switch_whose_owner_is_silent_is_dropped_and_stays_lost_after_a_late_copy_of_its_beginning()
    {
        Assert.IsType<RangeOutcome.ConditionChecked>(Ask(new SwitchStep.Begin(8).In(_span)));
        AwaitEnd();
        Assert.IsType<RangeOutcome.SwitchBegun>(Ask(new SwitchStep.Begin(_ticket.Id).In(_span)));

        Assert.True(Lock() is null, Locked);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SwitchSteps.BugLocksAnySpan, Locked)]
    public void After_a_split_each_half_needs_its_own_lock()
    {
        Assert.True(TrySplit());

        Assert.True(Lock() is null, Locked);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RangeSplits.BugSplitsLocked, "a locked range was split")]
    [ShowsPlantedBug(SwitchApplier.BugForgottenOnSplit, "rows are missing")]
    public void A_range_is_split_only_after_the_commit_and_both_halves_unfold()
    {
        var at = Lock();
        Assert.False(TrySplit(), "a locked range was split");
        Resolve(at, isCommitted: true);
        Assert.True(TrySplit());

        Assert.True(CountAt(null) == Count, "rows are missing");
        AwaitEnd();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [Long]
    public void Each_stage_survives_a_restart_of_all_replicas(int stage)
    {
        HlcTimestamp? at = null;
        Action[] stages = [static () => { }, () => at = Lock(), () => Resolve(at, isCommitted: true)];
        foreach (var (position, run) in stages.Index())
        {
            run();
            if (position == stage)
            {
                _host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
                _host.Restart(ScenarioHost.NodesOf(ScenarioHost.Home));
                _host.RunFor(6_000);
            }
        }

        Assert.Equal(Count, CountAt(null));
        AwaitEnd();
    }

    private Key KeyOf(int number) =>
        TableKeys.Row(TableKeys.TableOf(_span.Start.Span), TableKeys.PrimaryIndex, Datum.FromString($"{number:D3}"));

    private KeyWrite Put(int number, int value) =>
        new(WriteKind.Put, KeyOf(number), RowCodec.Encode([new(2, Datum.FromString($"{value}"))]), Precondition.None);

    // The coordinator is in another region, so it outlives the replicas.
    private TransactionTag TagOf(ulong id) => new(new(9, id), KeyOf(0), _owner?.Priority ?? Now, new(7));

    private (NodeId Node, RangeId Range) LeaderOf(Key key)
    {
        _host.RunUntil(() => Find() is not null, 10_000, "the range has no leaseholder");
        return Find()!.Value;

        (NodeId, RangeId)? Find() => _host.Nodes.SelectMany(node => _host.NodeOf(node).Replicas.Values
            .Where(replica => replica.Descriptor?.Span.Contains(key) == true && replica.MayServe())
            .Select(replica => ((NodeId, RangeId)?)(node, replica.Id))).FirstOrDefault();
    }

    private RangeOutcome? Call(NodeId node, RangeId range, RangeOperation operation, TimeSpan timeout) => _host.World.RunTask(
        _host.Cluster.Cluster.Nodes[node].Scheduler!, () => _host.NodeOf(node).CallAsync(node, range, operation, timeout, default),
        10_000_000).Outcome;

    private RangeOutcome? Ask(RangeOperation operation, TimeSpan? timeout = null, Key? route = null)
    {
        var (node, range) = LeaderOf(route ?? _span.Start);
        return Call(node, range, operation, timeout ?? s_long);
    }

    private bool Prepare(SwitchTicket ticket, ImmutableArray<KeyWrite> writes) =>
        Ask(new SwitchStep.Prepare(ticket, writes).In(_span)) is RangeOutcome.ConditionChecked { Holds: true };

    private HlcTimestamp? Lock(TransactionTag? by = null) =>
        (Ask(new RangeOperation.WriteIntents(by ?? _owner, _owner.Priority, [new SwitchLock(_ticket, _span).ToWrite()], [], null))
            as RangeOutcome.IntentsWritten)?.Timestamp;

    private void Resolve(HlcTimestamp? at, bool isCommitted, TransactionTag? by = null) => Assert.IsType<RangeOutcome.Finished>(
        Ask(RangeOperation.Finish.Resolve((by ?? _owner).Id, [_span.Start.Successor], isCommitted ? at!.Value : null)));

    private bool TrySplit() => Ask(new RangeOperation.Split(KeyOf(First + (Count * 3 / 4)), new(9_000))) is RangeOutcome.Described;

    private int CountAt(HlcTimestamp? at, bool isDescending = false)
    {
        var count = 0;
        for (KeySpan? next = _span; next is { } rest;)
        {
            var scan = new RangeOperation.Scan(rest, at, isDescending, 1_000, 1 << 20);
            var page = Assert.IsType<RangeOutcome.Scanned>(Ask(scan, route: rest.Start));
            (count, next) = (count + page.Rows.Length, page.Resume);
        }

        return count;
    }

    private void AwaitEnd() => _host.RunUntil(() => !_host.HasSwitch(), 40_000, "a replica keeps the switch");
}
