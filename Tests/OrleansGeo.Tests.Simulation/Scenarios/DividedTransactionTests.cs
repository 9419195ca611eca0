using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A large transaction writes several parts in one range. Here each row is a part.</summary>
public sealed class DividedTransactionTests
{
    private static readonly TableRef s_table = TransactionStory.Near;

    private readonly TransactionStory _story =
        new(91, static options => options with { WorkLimits = options.WorkLimits with { TransactionPartBytes = 1 } });

    private readonly int _leader;
    private readonly int _coordinator;

    public DividedTransactionTests()
    {
        _leader = _story.Host.LeaseholderOf(s_table).Value;
        _coordinator = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node.Value != _leader).Value;
    }

    // The second part arrives after a read of its row, so it lies above the staged timestamp. Its first answer is lost.
    [Fact]
    [ShowsPlantedBug(Ranges.IntentEvaluator.BugTrustsWaiting, "Expected: typeof(OrleansGeo.Protocol.RangeOutcome+CurrentRecord)")]
    public void A_late_copy_that_has_waited_does_not_write_what_its_parts_have_committed()
    {
        var range = new RangeCalls(_story.Host, ScenarioHost.Zonal);
        var (first, second) = (range.KeyOf("a"), range.KeyOf("b"));
        var (other, tag) = (range.Begin(second), range.Begin(first));
        var whole = range.IntentsOf(tag, first, second);
        var part = Assert.IsType<RangeOutcome.IntentsWritten>(range.Call(whole with { Writes = [whole.Writes[0]] }));
        Assert.IsType<RangeOutcome.IntentsWritten>(range.Call(range.IntentsOf(other, second)));
        var late = range.Send(whole);
        _story.Host.RunFor(5);
        range.Call(RangeOperation.Finish.Resolve(tag.Id, [first], part.Timestamp));
        range.Call(RangeOperation.Finish.Resolve(other.Id, [second], null));
        Assert.IsType<RangeOutcome.CurrentRecord>(late());
    }

    [Fact]
    [ShowsPlantedBug(RecordRules.BugAnyPartIsStaged, "the acknowledged transaction is lost")]
    public void A_repeated_part_above_the_staged_timestamp_needs_an_explicit_commit()
    {
        var (requests, answers) = (0, 0);
        _story.Lose(passing => passing.Operation is RangeOperation.WriteIntents { Stage: null } && ++requests == 1);
        _story.Lose(passing => passing.Outcome is RangeOutcome.IntentsWritten { Staged: false } && ++answers == 1);
        _story.Lose(passing => passing.Operation is RangeOperation.Finish);
        var pending = _story.Begin(_coordinator, PutAll("k", "other"), timeoutMs: 10_000);
        _story.Host.RunFor(20);
        Assert.Equal("row-not-found", _story.Host.Read(_leader, s_table, "other").Error?.Code);
        _story.Host.RunUntil(() => pending.Answer is not null, 10_000, "the coordinator did not answer");
        Ok(pending.Answer!);
        Assert.InRange(requests, 3, int.MaxValue);

        _story.Host.Crash([new NodeId(_coordinator)]);
        _story.LoseNothing();
        _story.Host.RunFor(10_000);
        Assert.True(_story.Host.Read(_leader, s_table, "other").IsOk, "the acknowledged transaction is lost");
    }

    [Fact]
    public void Parts_are_not_sent_after_one_was_refused()
    {
        var sent = 0;
        _story.Lose(passing => passing.Operation is RangeOperation.WriteIntents && ++sent < 0);
        var request = PutAll(["k", .. Enumerable.Range(0, 50).Select(static key => $"{key}")]);
        var refused = _story.Transact(_coordinator, request with { Conditions = [TransactionStory.Is(s_table, "k", 5)] });
        Assert.Equal("condition-failed", refused.Error?.Code);
        Assert.InRange(sent, 1, 16);
        Assert.Equal("row-not-found", _story.Host.Read(_leader, s_table, "0").Error?.Code);
    }

    [Theory]
    [InlineData(0, 8, 1)]
    [InlineData(0, 20, 3)]
    [InlineData(20, 1, 1)]
    public void Explain_predicts_the_round_trips_of_the_parts(int nearRows, int wideRows, int roundTrips)
    {
        var request = PutAll(Enumerable.Range(0, nearRows).Select(static key => $"{key}"));
        var wide = PutsOf(TransactionStory.Wide, Enumerable.Range(0, wideRows).Select(static key => $"{key}"));
        request = request with { Writes = [.. request.Writes, .. wide] };
        var explained = Ok(_story.Host.Ask(
            _coordinator, store => store.ExplainAsync(new ExplainRequest.Transact("geo", request), RequestOptions.Default, default)));
        Assert.Equal((roundTrips, roundTrips), (explained.RoundTrips, _story.Transact(_coordinator, request).Meta.RoundTrips));
    }

    private static TransactionRequest PutAll(params IEnumerable<string> keys) =>
        new(TransactionIsolation.Serializable, [], [], [.. PutsOf(s_table, keys)]);

    private static IEnumerable<TransactionWrite> PutsOf(TableRef table, IEnumerable<string> keys) =>
        keys.Select(key => new TransactionWrite(table.Table, TransactionStory.PutOf(key, 1)));
}
