using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests that a request of SQL is executed once, however often and through whatever node it is sent.</summary>
public sealed class SqlRepetitionTests
{
    private const int Europe = 7;
    private const string Append = "INSERT INTO items (id) SELECT coalesce(max(id), 0) + 1 FROM items RETURNING id, random()";

    private readonly ScenarioHost _host = new(880_004, syncMicros: 200);

    [Theory]
    [InlineData("regional")]
    [InlineData("by row")]
    [InlineData("global")]
    public void A_repetition_through_any_node_gets_the_first_results(string locality)
    {
        _host.CreateItems(locality);
        var first = Send(1, "a", Append);
        Assert.All([1, 4, Europe], node => Assert.Equal(
            (first.Text(), first.Meta.ReadTimestamp), Send(node, "a", Append) is var again ? (again.Text(), again.Meta.ReadTimestamp) : default));
        Assert.Equal("idempotency-mismatch", Send(5, "a", "DELETE FROM items").Error?.Code);

        // The first attempt wrote no row, and a repetition would.
        Assert.Equal(0, Ok(Send(1, "b", "DELETE FROM items WHERE id = 2")).Items[0].RowCount);
        Ok(Send(1, "c", Append));
        Assert.Equal(0, Ok(Send(Europe, "b", "DELETE FROM items WHERE id = 2")).Items[0].RowCount);
        Assert.Equal("1; 2", _host.Query(1, "SELECT id FROM items ORDER BY id").Text());
    }

    [Fact]
    [ShowsPlantedBug(WriteAttempts.BugFailsUnrecorded, "the repetition failed on its own row")]
    public void A_repetition_neither_fails_on_its_own_row_nor_succeeds_after_its_failure()
    {
        _host.CreateItems("regional");
        const string Insert = "INSERT INTO items (id) VALUES (1)";
        Ok(Send(1, "a", Insert));
        Assert.True(Send(Europe, "a", Insert).IsOk, "the repetition failed on its own row");

        Assert.True(RetryPolicy.Settles(Send(1, "b", Insert).Error));
        Ok(_host.Query(1, "DELETE FROM items"));
        Assert.Equal("23505", Send(Europe, "b", Insert).State());
    }

    [Fact]
    [ShowsPlantedBug(RequestRecords.BugForgetsEarlierPlaces, "the request was executed twice")]
    public void A_repetition_finds_its_results_after_the_table_was_changed()
    {
        _host.CreateItems("regional");
        const string Update = "UPDATE items SET n = 5 RETURNING n";
        var first = Send(Europe, "a", Append, "europe-west1").Text();
        Assert.Equal("5", Send(1, "b", Update).Text());

        Ok(_host.Query(1, "ALTER TABLE items DROP COLUMN n"));
        Assert.Equal(("5", "42703"), (Send(4, "b", Update).Text(), Send(4, "c", Update).State()));
        Ok(_host.Query(1, "ALTER TABLE items SET LOCALITY REGIONAL BY ROW"));
        Assert.True(Send(8, "a", Append, "europe-west1").Text() == first, "the request was executed twice");
    }

    [Fact]
    public void Results_that_are_too_large_for_the_record_are_returned_only_once()
    {
        _host.CreateItems("regional");
        const string Insert = "INSERT INTO items (id) VALUES (1) RETURNING repeat('x', 70000)";
        var first = Send(Europe, "a", Insert);
        Assert.Equal(70_000, first.Text().Length);
        var again = Send(1, "a", Insert);
        Assert.Equal(("40003", $"{first.Meta.ReadTimestamp}"), (again.State(), again.Error!.Facts!["committedAt"]));
    }

    [Fact]
    public void A_script_with_changes_of_the_schema_can_be_repeated()
    {
        const string Script = """
            CREATE TABLE notes (id serial PRIMARY KEY); INSERT INTO notes DEFAULT VALUES RETURNING id;
            ALTER TABLE notes ADD body text; INSERT INTO notes (body) VALUES ('b') RETURNING id
            """;
        Assert.Equal(("1; 2", "1; 2"), (Send(1, "a", Script).Text(), Send(Europe, "a", Script).Text()));
        Assert.Equal("2", _host.Query(1, "SELECT count(*) FROM notes").Text());
    }

    // The other node has committed, and fails before its answer arrives. The called node then executes the request too.
    [Fact]
    [ShowsPlantedBug(RequestForwarder.BugNoAnswerIsNotExecuted, "the request was executed twice")]
    public void A_forwarded_request_without_a_key_is_executed_once_if_its_answer_is_lost()
    {
        _host.CreateItems("regional");
        var (table, done) = (new TableRef(SqlHost.Database, "items"), default(GeoResult<SqlResults>));
        Ok(_host.Query(Europe, "SELECT count(*) FROM items"));
        var (home, end) = (_host.LeaseholderOf(table), _host.LogEndOf(table));
        _host.Begin(async () =>
            done = await _host.StoreOf(new(Europe))!.ExecuteSqlAsync(SqlHost.Database, new(Append, []), ReadBound.Strong, SqlHost.Patient, default));
        var follower = _host.NodeOf(ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != home)).Replicas[_host.RangeOf(table).Id];
        _host.RunUntil(() => follower.Core.LastIndex > end, 5_000, "nothing was written");
        _host.Crash([home]);

        _host.RunUntil(() => done is not null, 30_000, "the request has not ended");
        Ok(done!);
        Assert.True(_host.Query(Europe, "SELECT id FROM items").Text() == "1", "the request was executed twice");
    }

    private GeoResult<SqlResults> Send(int node, string key, string sql, string? region = null) => _host.Ask(node, store =>
        store.ExecuteSqlAsync(SqlHost.Database, new(sql, []), ReadBound.Strong, SqlHost.Patient with { IdempotencyKey = key, Region = region }, default));
}
