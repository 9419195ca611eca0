using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Retention;

/// <summary>A transaction never keeps itself out of an oversized range. The ranges here accept 4 KiB in a second.</summary>
public sealed class SlowedTransactionTests
{
    private const string TooLarge = "range-too-large";
    private static readonly string s_forFiveSeconds = new('x', 20_000);

    private readonly ScenarioHost _host = new(
        23,
        static options => options with { OversizedBytes = 1 << 10, WorkLimits = options.WorkLimits with { StoredBytes = 10_000 } },
        syncMicros: 200);

    public SlowedTransactionTests()
    {
        Ok(_host.Write(1, ScenarioHost.Zonal, "k", s_forFiveSeconds));
        Ok(_host.Write(1, ScenarioHost.Regional, "k", s_forFiveSeconds));
        _host.RunFor(2_000);
    }

    [Fact]
    [ShowsPlantedBug(WriteThrottle.BugRefusesLaterParts, TooLarge)]
    public void All_parts_of_a_transaction_share_one_turn_and_delay_later_writes()
    {
        var writes = Enumerable.Range(0, 400).Select(static i => Put(ScenarioHost.Zonal, $"row{i}", "v"));
        Assert.Null(Transact([.. writes])?.Code);

        _host.RunFor(10_000);
        Assert.Equal(TooLarge, _host.Write(1, ScenarioHost.Zonal, "k", "v").Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(WriteThrottle.BugChargesAborted, TooLarge)]
    public void A_transaction_that_another_range_refuses_returns_its_turn()
    {
        Ok(_host.Write(1, ScenarioHost.Regional, "k", s_forFiveSeconds));
        var refused = Transact(Put(ScenarioHost.Zonal, "k", s_forFiveSeconds), Put(ScenarioHost.Regional, "k", "v"));
        Assert.Equal(TooLarge, refused?.Code);

        _host.RunFor(500);
        Assert.Null(_host.Write(1, ScenarioHost.Zonal, "k", "v").Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(WriteThrottle.BugChargesUnwritten, TooLarge)]
    public void A_write_that_the_range_sends_back_to_be_divided_returns_its_turn()
    {
        Assert.Null(Transact(Put(ScenarioHost.Zonal, "k", s_forFiveSeconds), Put(ScenarioHost.Zonal, "l", "v"))?.Code);
        Assert.Equal(TooLarge, _host.Write(1, ScenarioHost.Zonal, "k", "v").Error?.Code);
    }

    [Fact]
    public void A_write_whose_refusal_is_recorded_returns_its_turn()
    {
        var insert = ScenarioHost.Put("k", s_forFiveSeconds) with { Kind = WriteKind.Insert };
        var refused = _host.Ask(1, store => store.WriteRowAsync(ScenarioHost.Zonal, insert, new(TimeSpan.FromSeconds(3), "once"), default));
        Assert.Equal(GeoErrorKind.AlreadyExists, refused.Error?.Kind);
        Assert.Null(_host.Write(1, ScenarioHost.Zonal, "k", "v").Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(TransactionAttempt.BugSlowsRepeats, TooLarge)]
    public void The_repeat_of_a_committed_transaction_needs_no_turn()
    {
        ImmutableArray<TransactionWrite> writes = [Put(ScenarioHost.Zonal, "k", s_forFiveSeconds), Put(ScenarioHost.Regional, "k", "v")];
        var transaction = new TransactionRequest(TransactionIsolation.Serializable, [], [], writes);
        GeoError? Send() => _host.Ask(1, store =>
            store.TransactAsync(ScenarioHost.Zonal.Database, transaction, new(TimeSpan.FromSeconds(3), "once"), default)).Error;

        Assert.Null(Send()?.Code);
        Assert.Null(Send()?.Code);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowBatch.BugFailuresTakeAllTurns, TooLarge)]
    public void Inserts_of_existing_rows_do_not_keep_the_rest_of_their_batch_out()
    {
        var table = ScenarioHost.Zonal with { Table = "indexed" };
        _host.CreateTable(table, SurvivalGoal.Zone);
        Ok(_host.Ask(1, store => store.WorkOnIndexAsync(table, new IndexWork.Add(new("byV", ["v"])), RequestOptions.Default, default)));
        _host.RunFor(5_000);

        // The index gets a range of its own, which is oversized.
        var range = _host.RangeOf(table).Id.Value;
        Ok(_host.Ask(1, store => store.SplitRangeAsync(range, ScenarioHost.Key("z"), RequestOptions.Default, default)));
        ImmutableArray<RowWrite> inserts =
            [.. Enumerable.Range(0, 13).Select(static i => ScenarioHost.Put($"{i}", "v") with { Kind = WriteKind.Insert })];
        Assert.All(inserts[..^1], insert => Ok(_host.Ask(1, store => store.WriteRowAsync(table, insert, RequestOptions.Default, default))));
        Ok(_host.Write(1, table, "z", new('v', 1_500)));
        _host.RunFor(5_000);

        var results = Ok(_host.Ask(1, store => store.WriteRowsAsync(table, inserts, new(TimeSpan.FromSeconds(3), "batch"), default))).Items;

        Assert.All(results[..^1], static result => Assert.Equal(GeoErrorKind.AlreadyExists, result.Error?.Kind));
        Assert.Null(results[^1].Error?.Code);
    }

    private static TransactionWrite Put(TableRef table, string key, string value) => new(table.Table, ScenarioHost.Put(key, value));

    private GeoError? Transact(params ImmutableArray<TransactionWrite> writes) => _host.Ask(1, store => store.TransactAsync(
        ScenarioHost.Zonal.Database, new(TransactionIsolation.Serializable, [], [], writes), RequestOptions.Default, default)).Error;
}
