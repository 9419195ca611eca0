using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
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
    [Long]
    [InlineData("regional")]
    [InlineData("by row")]
    [InlineData("global")]
    public void A_repetition_through_any_node_gets_the_first_results(string locality)
    {
        _host.CreateItems(locality);
        var first = Send(1, "a", Append);
        Assert.All([1, 4, Europe], node => Assert.Equal(
            (first.Text(), first.Meta.ReadTimestamp),
            Send(node, "a", Append) is var again ? (again.Text(), again.Meta.ReadTimestamp) : default));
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
        const string IntoEmpty = "INSERT INTO items (id) SELECT 1 / (1 - count(*)) FROM items";
        Ok(Send(1, "a", IntoEmpty));
        Assert.True(Send(Europe, "a", IntoEmpty).IsOk, "the repetition failed on its own row");

        Assert.True(RetryPolicy.Settles(Send(1, "b", Insert).Error));
        Ok(_host.Query(1, "DELETE FROM items"));
        Assert.Equal("23505", Send(Europe, "b", Insert).State());
    }

    [Fact]
    [Long]
    public void A_repetition_does_not_set_a_sequence_again()
    {
        Ok(_host.Define("CREATE TABLE numbers (id serial PRIMARY KEY)"));
        const string Set = "SELECT setval('numbers_id_seq', 10)";
        const string Insert = "INSERT INTO numbers DEFAULT VALUES RETURNING id";
        Assert.Equal(("10", "11"), (Send(Europe, "a", Set).Text(), _host.Query(1, Insert).Text()));
        Assert.Equal(("10", "12"), (Send(4, "a", Set).Text(), _host.Query(1, Insert).Text()));
    }

    [Fact]
    [Long]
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
        Assert.Equal("INSERT", Ok(Send(8, "d", Append, "europe-west1")).Items[0].Command);
    }

    [Long]
    [Fact]
    public void A_record_is_in_the_region_that_a_parameter_names()
    {
        Ok(_host.Define("""
            CREATE TABLE rides (
                id uuid PRIMARY KEY DEFAULT gen_random_uuid(), city text,
                region text AS (CASE city WHEN 'paris' THEN 'europe-west1' ELSE 'us-east1' END) STORED) LOCALITY REGIONAL BY ROW AS region
            """));
        _host.RunFor(3_000);
        SqlText insert = new("INSERT INTO rides (city) VALUES ($1) RETURNING id", [Datum.FromString("paris")]);
        GeoResult<SqlResults> Insert(int node) => _host.Ask(node, store => store.ExecuteSqlAsync(
            SqlHost.Database, insert, ReadBound.Strong, SqlHost.Patient with { IdempotencyKey = "a" }, default));

        var first = Insert(Europe);
        Assert.Equal((0, first.Text()), (first.Meta.RoundTrips, Insert(1).Text()));
        Ok(_host.Define("ALTER TABLE rides SET LOCALITY REGIONAL BY TABLE"));
        Assert.Equal((first.Text(), first.Text()), (Insert(4).Text(), _host.Query(1, "SELECT id FROM rides").Text()));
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
    [Long]
    public void A_repetition_runs_the_parts_after_results_that_were_not_recorded()
    {
        _host.CreateItems("regional");
        const string Script = "BEGIN; INSERT INTO items (id) VALUES (1) RETURNING repeat('x', 70000); COMMIT; "
            + "BEGIN; CREATE INDEX ON items (n); COMMIT; UPDATE items SET n = 7";
        Assert.Equal("3", _host.Define(Script, options: new(TimeSpan.FromMilliseconds(300), "a")).Error?.Facts![SqlFacts.Completed]);
        Assert.Contains("committedAt", Send(1, "a", Script).Error!.Facts!.Keys);
        Assert.Equal("7", _host.Query(1, "SELECT n FROM items").Text());
    }

    [Fact]
    [Long]
    public void A_script_with_changes_of_the_schema_can_be_repeated()
    {
        const string Script = """
            CREATE TABLE notes (id serial PRIMARY KEY); INSERT INTO notes DEFAULT VALUES RETURNING id;
            ALTER TABLE notes ADD body text; INSERT INTO notes (body) VALUES ('b') RETURNING id
            """;
        Assert.Equal(("1; 2", "1; 2"), (Send(1, "a", Script).Text(), Send(Europe, "a", Script).Text()));
        Assert.Equal("2", _host.Query(1, "SELECT count(*) FROM notes").Text());
    }

    [Fact]
    [Long]
    public void A_sequence_is_restarted_only_by_a_commit_and_set_only_once()
    {
        const string Add = "INSERT INTO notes DEFAULT VALUES RETURNING id";
        const string Restart = $"TRUNCATE notes RESTART IDENTITY; {Add}";
        const string Import = "INSERT INTO notes VALUES (10); SELECT setval('notes_id_seq', 10)";
        Assert.Equal("1; 2", _host.Query(1, $"CREATE TABLE notes (id serial PRIMARY KEY); {Add}; {Add}").Text());
        Assert.Equal(("1", "22012"), (_host.Query(1, $"BEGIN; {Restart}; ROLLBACK").Text(), _host.Query(1, $"{Restart} / 0").State()));
        Assert.Equal(["3", "1", "2", "1", "3"], [Next(), Send(1, "a", Restart).Text(), Next(), Send(4, "a", Restart).Text(), Next()]);
        Assert.Equal(["10", "11", "10", "12"], [Send(1, "b", Import).Text(), Next(), Send(4, "b", Import).Text(), Next()]);

        Ok(_host.Query(1, "CREATE TABLE cached (id int GENERATED BY DEFAULT AS IDENTITY (CACHE 10))"));
        const string Cached = "INSERT INTO cached DEFAULT VALUES RETURNING id";
        Assert.Equal(
            ["1", "", "1"],
            [_host.Query(4, Cached).Text(), _host.Query(1, "TRUNCATE cached RESTART IDENTITY").Text(), _host.Query(4, Cached).Text()]);
        Assert.Equal("1", _host.Query(1, $"TRUNCATE cached RESTART IDENTITY; {Cached}").Text());

        string Next() => _host.Query(Europe, Add).Text();
    }

    [Fact]
    [Long]
    public void A_record_shows_no_rows_that_must_stay_in_another_region()
    {
        _host.DefineEach($"""
            DROP TABLE regional; ALTER DATABASE {SqlHost.Database} PLACEMENT RESTRICTED; CREATE TABLE items (id int PRIMARY KEY);
            CREATE TABLE people (name text PRIMARY KEY) LOCALITY REGIONAL BY TABLE IN "europe-west1"; INSERT INTO people VALUES ('Ada')
            """);
        string[] Twice(string key, string sql) => [.. Enumerable.Range(0, 2).Select(_ => Send(1, key, sql))
            .Select(static sent =>
                sent.IsOk ? sent.Text() : $"{sent.State()} {sent.Error.Detail.Contains("Ada", StringComparison.Ordinal)}")];

        Assert.Equal(["Ada", "40003 False"], Twice("a", "INSERT INTO items (id) VALUES (1); SELECT name FROM people"));
        Assert.Equal(["23505 True", "23505 False"], Twice("b", "DELETE FROM items; INSERT INTO people VALUES ('Ada')"));
        Assert.Equal(["Bo", "Bo"], Twice("c", "INSERT INTO people VALUES ('Bo') RETURNING name"));
    }

    // The other node has committed, and fails before its answer arrives. The called node then executes the request too.
    [Fact]
    public void A_forwarded_request_without_a_key_is_executed_once_if_its_answer_is_lost()
    {
        _host.CreateItems("regional");
        var (table, done) = (new TableRef(SqlHost.Database, "items"), default(GeoResult<SqlResults>));
        Ok(_host.Query(Europe, "SELECT count(*) FROM items"));
        var (home, end) = (_host.LeaseholderOf(table), _host.LogEndOf(table));
        _host.Begin(async () =>
            done = await _host.StoreOf(new(Europe))!.ExecuteSqlAsync(
                SqlHost.Database, new(Append, []), ReadBound.Strong, SqlHost.Patient, default));
        var follower = _host.NodeOf(ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != home)).Replicas[_host.RangeOf(table).Id];
        _host.RunUntil(() => follower.Core.LastIndex > end, 5_000, "nothing was written");
        _host.Crash([home]);

        _host.RunUntil(() => done is not null, 30_000, "the request has not ended");
        Ok(done!);
        Assert.True(_host.Query(Europe, "SELECT id FROM items").Text() == "1", "the request was executed twice");
    }

    private GeoResult<SqlResults> Send(int node, string key, string sql, string? region = null) => _host.Ask(node, store =>
        store.ExecuteSqlAsync(
            SqlHost.Database, new(sql, []), ReadBound.Strong, SqlHost.Patient with { IdempotencyKey = key, Region = region }, default));
}
