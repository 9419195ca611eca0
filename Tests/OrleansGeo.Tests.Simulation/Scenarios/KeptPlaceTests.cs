using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Queue positions that a leader keeps for transactions whose conditions failed. The tests send intents directly to the leader, because the
/// order of their arrival matters.
/// </summary>
public sealed class KeptPlaceTests
{
    private const int Coordinator = 4;
    private const int RememberedMax = 1_024;

    // A queue position is kept for one second after the last message of its transaction.
    private const int PositionExpiresMs = 2_500;

    private readonly TransactionStory _story = new(51);
    private readonly RangeDescriptor _range;
    private readonly NodeId _leader;
    private ulong _ids;

    public KeptPlaceTests()
    {
        foreach (var key in (string[])["a", "b", "c"])
        {
            Ok(_story.Put(1, TransactionStory.Near, key, 0));
        }

        (_range, _leader) = (_story.Host.RangeOf(TransactionStory.Near), _story.Host.LeaseholderOf(TransactionStory.Near));
    }

    [Fact]
    public void Rows_are_writable_after_transactions_with_equal_priority_were_refused()
    {
        var lockBoth = Intents(NextPriority(), "b", "c");
        Assert.IsType<RangeOutcome.IntentsWritten>(Deliver(lockBoth));
        var priority = NextPriority();
        Assert.IsType<RangeOutcome.Refused>(Deliver(Refusable(priority, "a")));
        var waiting = ((string[])["b", "c"]).Select(key => Send(Refusable(priority, key))).ToArray();
        _story.Host.RunFor(20);
        Assert.All(waiting, static call => Assert.Null(call.Outcome));
        Deliver(Abort(lockBoth));
        _story.Host.RunFor(20);
        Assert.All(waiting, static call => Assert.IsType<RangeOutcome.Refused>(call.Outcome));

        _story.Host.RunFor(PositionExpiresMs);
        foreach (var key in (string[])["a", "b", "c"])
        {
            Assert.InRange(MsToWrite(key), 0, 50);
        }
    }

    [Fact]
    public void Waiting_transaction_stays_in_its_queue_when_an_earlier_attempt_ends()
    {
        // Two attempts are refused, so the third one has a reserved queue position. It waits for "a", and is in the log when the fourth one
        // arrives.
        var (lockA, lockB) = (Intents(NextPriority(), "a"), Intents(NextPriority(), "b"));
        var priority = NextPriority();
        Deliver(Refusable(priority, "c"));
        Deliver(Refusable(priority, "c"));
        Assert.IsType<RangeOutcome.IntentsWritten>(Deliver(lockA));
        Assert.IsType<RangeOutcome.IntentsWritten>(Deliver(lockB));
        var third = Send(Intents(priority, "a"));
        _story.Host.RunFor(5);
        Deliver(Abort(lockA));
        var others = _range.Configuration.Voters.Where(voter => voter != _leader).ToArray();
        SyncsTake(1_200);
        var fourth = Send(Intents(priority, "b"));
        _story.Host.RunFor(1_100);
        Assert.True(third.Outcome is null && fourth.Outcome is null, $"{third.Outcome} {fourth.Outcome}");
        SyncsTake(0);
        _story.Host.RunFor(1_000);
        Assert.IsType<RangeOutcome.IntentsWritten>(third.Outcome);
        Deliver(Abort(lockB));
        _story.Host.RunFor(100);
        Assert.IsType<RangeOutcome.IntentsWritten>(fourth.Outcome);

        void SyncsTake(int ms)
        {
            foreach (var other in others)
            {
                _story.Host.Cluster.DiskOf(other).SyncLatency = () => TimeSpan.FromMicroseconds((ms * 1_000) + 200);
            }
        }
    }

    [Fact]
    public void Oldest_transaction_keeps_its_queue_position_when_many_others_are_refused()
    {
        var oldest = NextPriority();
        Deliver(Refusable(oldest, "a"));
        Deliver([.. Enumerable.Range(0, RememberedMax + 100).Select(_ => Refusable(NextPriority(), "b"))]);
        Assert.IsType<RangeOutcome.Refused>(Deliver(Refusable(oldest, "a")));
        Assert.InRange(MsToWrite("a"), 500, PositionExpiresMs);

        // Transactions that were refused once and did not return are forgotten, which frees space for others.
        _story.Host.RunFor(PositionExpiresMs);
        var late = NextPriority();
        Deliver(Refusable(late, "a"), Refusable(late, "a"));
        Assert.InRange(MsToWrite("a"), 500, PositionExpiresMs);
    }

    [Fact]
    public void Transaction_keeps_its_queue_position_after_a_long_wait_between_two_refusals()
    {
        var lockA = Intents(NextPriority(), "a");
        var priority = NextPriority();
        Deliver(Refusable(priority, "a"));
        Assert.IsType<RangeOutcome.IntentsWritten>(Deliver(lockA));
        var second = Send(Refusable(priority, "a"));
        _story.Host.RunFor(PositionExpiresMs);
        Deliver(Abort(lockA));
        _story.Host.RunFor(5);
        Assert.IsType<RangeOutcome.Refused>(second.Outcome);
        Assert.InRange(MsToWrite("a"), 500, PositionExpiresMs);
    }

    [Fact]
    public void Batch_writes_and_concurrent_transactions_have_different_priorities()
    {
        var priorities = new Dictionary<HlcTimestamp, HashSet<Key>>();
        _story.Lose(passing =>
        {
            var operation = passing.Operation is RangeOperation.Versioned versioned ? versioned.Operation : passing.Operation;
            if (operation is RangeOperation.WriteIntents intents)
            {
                priorities.TryAdd(intents.Transaction.Priority, []);
                priorities[intents.Transaction.Priority].Add(intents.Transaction.Anchor);
            }

            return false;
        });
        var table = new TableRef("geo", "people");
        var spec = new TableSpec(
            table.Table, [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.RegionalByRow("region"));
        var options = new RequestOptions(TimeSpan.FromSeconds(10));
        Ok(_story.Host.Ask(1, store => store.CreateTableAsync("geo", spec, options, default)));
        _story.Host.RunFor(2_000);
        ImmutableArray<RowWrite> writes = [.. Enumerable.Range(0, 20).Select(i => TransactionStory.PutOf($"k{i}", i))];
        var made = Ok(_story.Host.Ask(Coordinator, store => store.WriteRowsAsync(table, writes, options, default)));
        Assert.All(made.Items, static item => Ok(item));

        // Each write moves its row to another region, which needs a transaction.
        var region = new KeyValuePair<string, Datum>("region", Datum.FromString(ScenarioHost.Home));
        writes = [.. writes.Select(write => write with { Kind = WriteKind.Merge, Values = [region] })];
        made = Ok(_story.Host.Ask(Coordinator, store => store.WriteRowsAsync(table, writes, options, default)));
        Assert.All(made.Items, static item => Ok(item));
        string[] keys = ["a", "b", "c"];
        var transactions = keys.Select(
            key => _story.Begin(Coordinator, TransactionStory.AddOne(key, TransactionStory.Near, TransactionStory.Far))).ToArray();
        _story.Host.RunUntil(() => transactions.All(static one => one.Answer is not null), 10_000, "no answer");
        Assert.True(priorities.Count >= writes.Length + keys.Length, $"{priorities.Count} priorities");
        Assert.All(priorities.Values, static anchors => Assert.Single(anchors));
    }

    private HlcTimestamp NextPriority() => new(((IGatewayHost)_story.Host.NodeOf(_leader)).Clock.AddMillis(-100).Value + ++_ids);

    private RangeOperation.WriteIntents Intents(HlcTimestamp priority, params string[] keys)
    {
        var writes = keys.Select(key => new KeyWrite(WriteKind.Delete, KeyOf(key), default, Precondition.None)).ToImmutableArray();
        return new(new(new(7, ++_ids), writes[0].Key, priority, new(Coordinator)), priority, writes, [], null);
    }

    // The check requires a row that does not exist, so the intent is refused.
    private RangeOperation.WriteIntents Refusable(HlcTimestamp priority, string key) =>
        Intents(priority, key) with { Checks = [KeyCheck.AsFound(KeyOf(key), HlcTimestamp.Zero)] };

    private static RangeOperation.Finish Abort(RangeOperation.WriteIntents intents) =>
        new([], [.. intents.Writes.Select(write => new Resolution(write.Key, intents.Transaction.Id, null))], []);

    private Key KeyOf(string key) => TableKeys.Row(_range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString(key));

    private RangeOutcome? Deliver(params RangeOperation[] operations) => _story.Deliver(TransactionStory.Near, operations);

    private double MsToWrite(string key) => _story.Host.Measure(() => Ok(_story.Put(_leader.Value, TransactionStory.Near, key, 1))).Ms;

    private Call Send(RangeOperation operation)
    {
        var call = new Call();
        _story.Host.Begin(async () => call.Outcome =
            (await _story.Host.Cluster.CallAsync(_leader, _range.Id, operation, TimeSpan.FromSeconds(20))).Outcome);
        return call;
    }

    private sealed class Call
    {
        public RangeOutcome? Outcome { get; set; }
    }
}
