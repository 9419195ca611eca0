using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Tests that reserved values of a sequence ascend and never repeat. Its first value, 1, has reserved those up to 33.</summary>
public sealed class SequenceReservationTests
{
    private static readonly TableRef s_table = new(SqlHost.Database, "orders");

    private readonly ScenarioHost _host = new(880_047, syncMicros: 200);
    private readonly int _holder;
    private readonly int _other;

    public SequenceReservationTests()
    {
        Ok(_host.Query(1, "CREATE TABLE orders (id serial PRIMARY KEY) SURVIVE REGION FAILURE"));
        _host.RunFor(5_000);
        _holder = _host.LeaseholderOf(s_table).Value;
        _other = _host.RangeOf(s_table).Configuration.Voters
            .First(node => node.Value != _holder && ScenarioHost.RegionOf(node) == ScenarioHost.Home).Value;
        Assert.Equal(1, Next(_holder));
    }

    [Fact]
    public void Values_ascend_without_gaps_across_nodes_and_moves_of_the_lease()
    {
        var before = _host.LogEndOf(s_table);
        Assert.Equal([2, 3, 4], [Next(_other), Next(7), Next(_holder)]);
        Assert.Equal(before, _host.LogEndOf(s_table));

        Ok(_host.Ask(1, store => store.TransferLeaderAsync(_host.RangeOf(s_table).Id.Value, $"n{_other}", SqlHost.Patient, default)));
        Assert.Equal([5, 6, 7], [Next(_other), Next(_holder), Next(7)]);
    }

    [Fact]
    public void A_crash_skips_the_reserved_values()
    {
        _host.Crash([new(_holder)]);
        _host.RunFor(5_000);
        Assert.Equal(34, Next(_other));

        _host.Restart([new(_holder)]);
        _host.RunFor(10_000);
        Assert.Equal(35, Next(_holder));
    }

    [Fact]
    [Long]
    public void Setval_ends_the_values_that_were_too_few_for_a_statement()
    {
        Ok(_host.Query(_other, $"SELECT setval('orders_id_seq', {int.MaxValue - 3})"));
        var refused = _host.Query(_other, "INSERT INTO orders VALUES (DEFAULT), (DEFAULT), (DEFAULT), (DEFAULT), (DEFAULT)");
        Assert.Equal("2200H", refused.Error?.Facts?[SqlFacts.State]);

        Ok(_host.Query(_other, "SELECT setval('orders_id_seq', 100)"));

        Assert.Equal([101, 102], [Next(_other), Next(_holder)]);
    }

    [Fact]
    [ShowsPlantedBug(SequenceReservations.BugTrustsReservation, "Expected: 35")]
    public void A_node_that_was_not_reached_drops_its_values()
    {
        _host.Cluster.Net.Loses = static (_, message) =>
            message is RangeRequest { Operation: RangeOperation.TakeSequenceValues or RangeOperation.ReturnSequenceValues };
        Assert.Equal(34, Next(_other));

        _host.Cluster.Net.Loses = null;
        Assert.Equal(35, Next(_holder));
    }

    [Fact]
    [ShowsPlantedBug(SequenceReservations.BugKeepsReturned, "a value was handed out twice")]
    public void A_node_hands_out_no_value_that_it_has_returned()
    {
        var (first, second, isReturned) = (0L, 0L, false);
        _host.Cluster.Net.Loses = (_, message) =>
        {
            isReturned |= message is RangeReply { Outcome: RangeOutcome.SequenceValues };
            return message is RangeRequest { Operation: RangeOperation.TakeSequenceValues };
        };
        _host.Begin(async () => first = await NextAsync(_other));
        _host.RunUntil(() => isReturned, 10_000, "the values were not returned");
        _host.Begin(async () => second = await NextAsync(_holder));
        _host.RunUntil(() => first > 0 && second > 0, 30_000, "a node has got no value");

        Assert.True(first != second, "a value was handed out twice");
    }

    [Fact]
    [ShowsPlantedBug(SequenceCounter.BugIgnoresReserved, "Expected: 11")]
    public void Setval_and_advance_end_a_reservation()
    {
        Ok(_host.Ask(_other, store => store.AdvanceSequenceAsync(s_table, "id", 10, SqlHost.Patient, default)));
        Assert.Equal(11, Next(_holder));

        Ok(_host.Query(_other, "SELECT setval('orders_id_seq', 5)"));
        Assert.Equal(6, Next(_holder));

        Ok(_host.Query(_other, "TRUNCATE orders RESTART IDENTITY"));
        Assert.Equal(1, Next(_holder));
    }

    [Fact]
    public void A_new_increment_does_not_run_past_the_reserved_values()
    {
        Ok(_host.Ask(_holder, store => store.AlterTableAsync(
            s_table, new TableAlteration.SetSequence("id", new(Increment: 4)), SqlHost.Patient, default)));
        var last = Enumerable.Range(0, 12).Max(_ => Next(_holder));

        _host.Crash([new(_holder)]);
        _host.RunFor(5_000);
        Assert.InRange(Next(_other), last + 4, last + (33 * 4));
    }

    [Fact]
    public void Explain_predicts_no_write_for_a_reserved_value()
    {
        var insert = new RowWrite(WriteKind.Insert, [Datum.Null], [], Precondition.None);
        var request = new ExplainRequest.Write(s_table, [insert]);
        foreach (var (node, trips) in ((int, int)[])[(_holder, 1), (7, 3)])
        {
            var plan = Ok(_host.Ask(node, store => store.ExplainAsync(request, SqlHost.Patient, default)));
            var written = _host.Ask(node, store => store.WriteRowAsync(s_table, insert, SqlHost.Patient, default));
            Assert.Equal((trips, trips), (plan.RoundTrips, written.Meta.RoundTrips));
        }
    }

    [Fact]
    public void A_busy_sequence_of_a_zone_table_rarely_writes_its_counter()
    {
        Ok(_host.Query(1, "CREATE TABLE busy (id serial PRIMARY KEY)"));
        _host.RunFor(3_000);
        var table = s_table with { Table = "busy" };
        var before = _host.LogEndOf(table).Value;

        Assert.All(Enumerable.Range(1, 200), n => Assert.Equal($"{n}", _host.Query(1 + (n % 3), "SELECT nextval('busy_id_seq')").Text()));

        Assert.InRange(_host.LogEndOf(table).Value - before, 32, 45);
    }

    private long Next(int node) => _host.Ask(node, _ => NextAsync(node));

    private async Task<long> NextAsync(int node)
    {
        var answer = await _host.StoreOf(new(node))!.ExecuteSqlAsync(
            SqlHost.Database, new("SELECT nextval('orders_id_seq')", []), ReadBound.Strong, SqlHost.Patient, default);
        return Ok(answer).Items[0].Rows[0][0].AsInt64();
    }
}
