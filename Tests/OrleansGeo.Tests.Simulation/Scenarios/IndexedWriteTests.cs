using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Writes with an idempotency key to a table with a unique index, when messages are lost or delayed.</summary>
public sealed class IndexedWriteTests
{
    private static readonly TableRef s_orders = new("geo", "orders");
    private static readonly RequestOptions s_once = new(TimeSpan.FromSeconds(5), "once");

    private readonly TransactionStory _story = new(37);

    public IndexedWriteTests()
    {
        var spec = new TableSpec(
            s_orders.Table, [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.Regional())
        {
            Indexes = [new("by-v", ["v"], Unique: true)],
        };
        Ok(_story.Host.Ask(1, store => store.CreateTableAsync("geo", spec, RequestOptions.Default, default)));
        _story.Host.RunFor(3_000);
    }

    [Fact]
    public void Outcome_is_unknown_while_a_delayed_message_can_still_execute_the_write()
    {
        var leader = _story.Host.LeaseholderOf(s_orders);
        var caller = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader);
        var (delayed, isRefused) = ((RangeOperation?)null, false);
        _story.Lose(passing =>
        {
            isRefused |= passing.To == caller && passing.Outcome is RangeOutcome.Refused;
            if (delayed is null && passing.From == caller && IsWrite(passing.Operation))
            {
                delayed = passing.Operation;
                return true;
            }

            return isRefused && passing.From == caller && passing.Operation is not null;
        });

        // Another row takes the unique value before the write is repeated, and is deleted after the answer.
        GeoResult<WriteResult>? answer = null;
        _story.Host.Begin(async () => answer = await _story.Host.StoreOf(caller)!.WriteRowAsync(
            s_orders, TransactionStory.PutOf("late", 5), s_once, default));
        _story.Host.RunUntil(() => delayed is not null, 2_000, "the write was not sent");
        Ok(_story.Put(leader.Value, s_orders, "other", 5));
        _story.Host.RunUntil(() => answer is not null, 10_000, "no answer");
        Assert.True(isRefused);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, answer!.Error?.Kind);
        Ok(_story.Host.Ask(leader.Value, store => store.WriteRowAsync(
            s_orders, new(WriteKind.Delete, ScenarioHost.Key("other"), [], Precondition.None), RequestOptions.Default, default)));
        Assert.IsType<RangeOutcome.Written>(_story.Deliver(s_orders, delayed!));
        Ok(_story.Host.Read(leader.Value, s_orders, "late"));
    }

    /// <summary>While an index was being filled, the write also changed an entry in another range, and no answer arrived.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Write_is_executed_once_when_an_attempt_over_several_ranges_is_undecided(bool isByRow, bool isComplete)
    {
        var table = new TableRef("geo", "plain");
        Ok(_story.Host.Ask(1, store => store.CreateTableAsync("geo", new(
            table.Table, [new("region", DatumType.String), new("k", DatumType.String), new("v", DatumType.Int64)], ["region", "k"],
            isByRow ? new TableLocality.RegionalByRow("region") : new TableLocality.Regional()), RequestOptions.Default, default)));
        _story.Host.RunFor(3_000);
        var add = new RowWrite(
            WriteKind.Increment, [Datum.FromString(ScenarioHost.Home), Datum.FromString("k")], [new("v", Datum.FromInt64(1))],
            Precondition.None);
        Ok(Write(add with { Kind = WriteKind.Put }, RequestOptions.Default));

        var info = _story.Host.NodeOf(new(1)).System.Tables[("geo", table.Table)].Info;
        Assert.Null(RowMapper.TryMap(info, add, new byte[16], out _, out var mapped));
        var name = new RequestName(RequestIds.FromKey("geo", "once", 0), RequestIds.BodyHash(info.Id, add), 3_600_000);
        var now = ((IGatewayHost)_story.Host.NodeOf(_story.Host.LeaseholderOf(table))).Clock;
        var entry = TableKeys.Row(_story.Host.RangeOf(TransactionStory.Far).PartitionId, TableKeys.PrimaryIndex, Datum.FromString("e"));
        Assert.IsType<RangeOutcome.IntentsWritten>(_story.Deliver(table, new RangeOperation.WriteIntents(
            new(new(7, 1), mapped.Key, now, new(4)), now, [mapped], [],
            new(isComplete ? [mapped.Key] : [mapped.Key, entry], MayMove: true, name))));
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal(2, Ok(Write(add, s_once)).Row!["v"].AsInt64());
        }

        GeoResult<WriteResult> Write(RowWrite write, RequestOptions options) =>
            _story.Host.Ask(1, store => store.WriteRowAsync(table, write, options, default));
    }

    private static bool IsWrite(RangeOperation? operation) =>
        operation is RangeOperation.Write or RangeOperation.Versioned { Operation: RangeOperation.Write };
}
