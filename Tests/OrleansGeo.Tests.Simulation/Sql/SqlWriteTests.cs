using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests statements that write: what they store, what they cost, and how they behave beside other writers.</summary>
public sealed class SqlWriteTests
{
    private const int Europe = 7;

    private readonly ScenarioHost _host = new(880_003, syncMicros: 200);

    [Fact]
    public void A_text_is_bulk_work_unless_its_last_plan_was_by_key()
    {
        const string ByKey = "UPDATE items SET n = 1 WHERE id = $1;";
        const string AllRows = "UPDATE items SET n = 1 WHERE n = $1";
        const string TwoParts = $"{ByKey} DROP TABLE IF EXISTS other";
        _host.CreateItems("regional");
        var (dispatcher, key) = (_host.Cluster.Cluster.Nodes[new(1)].Dispatcher!, Datum.FromInt64(1));
        Assert.True(IsBulk(ByKey, key));

        Assert.All([ByKey, AllRows, TwoParts], text => Ok(_host.Query(1, text, null, key)));
        Assert.False(IsBulk(ByKey, Datum.FromInt64(2)));
        Assert.Equal((true, true, true), (IsBulk(AllRows, key), IsBulk(TwoParts, key), IsBulk(ByKey, Datum.FromFloat64(1))));

        Ok(_host.Query(1, "DROP TABLE items; CREATE TABLE items (id bigint, n bigint, k bigint PRIMARY KEY)"));
        Ok(_host.Query(1, ByKey, null, key));
        Assert.True(IsBulk(ByKey, key));

        bool IsBulk(string text, Datum value) => dispatcher.IsBulk(new ExecuteSql(SqlHost.Database, new(text, [value]), ReadBound.Strong));
    }

    [Fact]
    public void The_statements_of_a_request_are_one_transaction_in_one_round_trip()
    {
        _host.CreateItems("regional");
        var done = _host.Query(Europe, """
            INSERT INTO items (id, u, n) VALUES (1, 1, 10), (2, 2, 20);
            UPDATE items SET n = n + (SELECT sum(n) FROM items) WHERE u = 2 RETURNING n;
            DELETE FROM items WHERE id = 1;
            SELECT id, n FROM items
            """);
        Assert.Equal(("50; 2 50", 1), (done.Text(), done.Meta.RoundTrips));
        Assert.Equal(
            ["INSERT 2", "UPDATE 1", "DELETE 1", "SELECT 1"], done.Value!.Items.Select(static one => $"{one.Command} {one.RowCount}"));
        Assert.Equal(0, _host.Query(2, "UPDATE items SET n = n + 1").Meta.RoundTrips);

        var refused = _host.Query(Europe, "DELETE FROM items WHERE id = 2; INSERT INTO items (id, u) VALUES (3, 7), (4, 7)");
        Assert.Equal(("23505", "byU", "items"), (refused.State(), refused.Error!.Facts!["constraint"], refused.Error.Facts["table"]));
        Assert.Contains("(u)=(7)", refused.Error.Detail, StringComparison.Ordinal);
        Assert.Equal("23505", _host.Query(1, "INSERT INTO items (id) VALUES (2); SELECT 1 / (n - n) FROM items WHERE id = 2").State());
        Assert.Equal("23502", _host.Query(1, "INSERT INTO items (id) VALUES (NULL)").State());
        Assert.Equal("2 51", _host.Query(1, "SELECT id, n FROM items").Text());
    }

    [Fact]
    public void Begin_and_its_end_must_be_in_one_request()
    {
        _host.CreateItems("regional");
        const string Insert = "INSERT INTO items (id) VALUES";
        var done = _host.Query(Europe, $"BEGIN; {Insert} (1); COMMIT; BEGIN; {Insert} (2); SELECT count(*) FROM items; ROLLBACK");
        Assert.Equal(
            ["BEGIN", "INSERT", "COMMIT", "BEGIN", "INSERT", "SELECT", "ROLLBACK"], Ok(done).Items.Select(static one => one.Command));
        Assert.Equal("2", done.Text());

        Assert.Equal("23505", _host.Query(1, $"BEGIN; {Insert} (1); ROLLBACK").State());
        Assert.Equal("0A000", _host.Query(1, $"BEGIN; {Insert} (3)").State());
        Assert.Equal("25P01", _host.Query(1, $"{Insert} (3); ROLLBACK").State());
        Assert.Equal("25006", _host.Query(1, $"BEGIN READ ONLY; {Insert} (3); COMMIT").State());
        Assert.Equal("25001", _host.Query(1, $"BEGIN; {Insert} (3); CREATE DATABASE d; ROLLBACK").State());
        Assert.Equal("25006", _host.Query(1, $"{Insert} (3)", ReadBound.BoundedStaleness(TimeSpan.FromSeconds(5))).State());
        Assert.Equal("25006", _host.Query(1, $"{Insert} (3); SELECT 1 FROM items AS OF SYSTEM TIME '-1s'").State());

        var text = $"BEGIN; {Insert} (4); COMMIT; SELECT '😀', nothing FROM items";
        var late = _host.Query(Europe, text).Error!.Facts!;
        Assert.Equal(("3", $"{text.IndexOf("nothing", StringComparison.Ordinal)}"), (late["completed"], late["position"]));
        Assert.Equal("1; 4", _host.Query(1, "SELECT id FROM items ORDER BY id").Text());
    }

    [Fact]
    public void An_update_keeps_the_exact_values_that_it_does_not_assign()
    {
        _host.Create(new("events", [new("at", DatumType.Timestamp), new("doc", DatumType.Json), new("n", DatumType.Int64)], ["at"],
            SqlHost.LocalityOf("regional")));
        ImmutableArray<Datum>[] keys = [[Datum.FromTimestamp(1_000, 1)], [Datum.FromTimestamp(1_000, 2)]];
        _host.Fill(1, "events", keys.Select(static (key, n) =>
            new RowWrite(
                WriteKind.Put, key, [new("doc", Datum.FromJson("""{"a":1}""")), new("n", Datum.FromInt64(n))], Precondition.None)));

        Ok(_host.Query(1, """UPDATE events SET doc = '{"b": null}' WHERE n = 1; DELETE FROM events WHERE n = 0"""));
        var rows = Ok(_host.Ask(1, store =>
            store.ReadRowsAsync(new(SqlHost.Database, "events"), [.. keys], ReadBound.Strong, SqlHost.Patient, default)));
        Assert.Equal([null, """{"b":null}"""], rows.Items.Select(static row => row?.Row["doc"].AsJson()));
    }

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("by row")]
    public void Rows_can_exchange_keys_and_unique_values_in_a_large_statement(string locality)
    {
        _host.CreateItems(locality);
        Ok(_host.Query(1, "INSERT INTO items (id, u, n) SELECT n, n, n FROM generate_series(1, 600) n"));
        Ok(_host.Query(1, "UPDATE items SET u = 601 - u; UPDATE items SET id = id + 1"));
        Assert.Equal("600 600", _host.Query(1, "SELECT count(*), count(*) FILTER (WHERE id = n + 1 AND u = 601 - n) FROM items").Text());
        Assert.Equal("601", _host.Query(1, "SELECT id FROM items WHERE u = 1").Text());
        Assert.Equal("23505", _host.Query(1, "UPDATE items SET u = u % 599").State());
    }

    [Fact]
    [ShowsPlantedBug(TransactionState.BugTrustsAssumed, "a duplicate key was accepted")]
    public void An_insert_of_an_existing_key_fails_although_the_request_deletes_it()
    {
        _host.CreateItems("regional");
        Ok(_host.Query(1, "INSERT INTO items (id) VALUES (1)"));
        string[] deletions = ["DELETE FROM items WHERE id = 1", "UPDATE items SET n = 1; DELETE FROM items"];
        var states = deletions.Select(deletion => _host.Query(1, $"INSERT INTO items (id) VALUES (1); {deletion}").State());
        Assert.True(states.All(static state => state == "23505"), "a duplicate key was accepted");
    }

    [Fact]
    [ShowsPlantedBug(BlindUpdate.BugPatchesAnyColumn, "the index has missed an update")]
    public void An_update_that_needs_no_stored_value_has_the_same_effects()
    {
        Ok(_host.Query(1, """
            CREATE TABLE t (id int PRIMARY KEY, a text NOT NULL, b text, u int UNIQUE, low int, high int, CHECK (low <= high));
            INSERT INTO t VALUES (1, 'a', 'b', 1, 1, 5)
            """));
        string Set(string change, string? key = null) => _host.Ask(Europe, store => store.ExecuteSqlAsync(
            SqlHost.Database, new($"UPDATE t SET {change}", []), ReadBound.Strong, SqlHost.Patient with { IdempotencyKey = key }, default))
            is var done && done.IsOk ? $"{done.Value.Items[0].RowCount} {done.Text()}".Trim() : done.State()!;

        Assert.Equal(["1 1 x", "1"], [Set("a = 'x' WHERE id = 1 RETURNING id, a"), Set("b = NULL WHERE id = 1", "k1")]);
        Assert.Equal(["0", "0", "0"], [Set("a = 'y' WHERE id = 2", "k2"), Set("a = NULL WHERE id = 2"), Set("a = 'y' WHERE id = 1.5")]);
        Assert.Equal(["23502", "1"], [Set("a = NULL WHERE id = 1"), Set("u = 2 WHERE id = 1")]);
        Assert.True(_host.Query(1, "SELECT id FROM t WHERE u = 2").Text() == "1", "the index has missed an update");
        Assert.Equal("23514", Set("low = 6 WHERE id = 1"));

        Ok(_host.Query(1, "UPDATE t SET b = 'c'; INSERT INTO t (id, a) VALUES (2, repeat('a', 4193728))"));
        Assert.Equal(["1", "0"], [Set("b = NULL WHERE id = 1", "k1"), Set("a = 'y' WHERE id = 2", "k2")]);
        Assert.All([null, "k3", "k3"], key => Assert.Equal("54000", Set($"b = '{new string('b', 1_000)}' WHERE id = 2", key)));
        Assert.Equal("1 x c 2 1 5", _host.Query(1, "SELECT * FROM t WHERE id = 1").Text());
    }

    [Theory]
    [Long]
    [InlineData("UPDATE items SET n = n + 1 WHERE id = 1 RETURNING n")]
    [InlineData("INSERT INTO items (id, n) VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = items.n + 1 RETURNING n")]
    [InlineData("UPDATE items SET n = n + 1 WHERE u = 1 RETURNING n")]
    public void All_writers_of_one_row_succeed_from_every_region(string increment)
    {
        _host.CreateItems("regional");
        Ok(_host.Query(1, "INSERT INTO items (id, u, n) VALUES (1, 1, 0)"));
        var answers = new List<GeoResult<SqlResults>>();
        foreach (var node in _host.Nodes)
        {
            _host.Begin(async () =>
            {
                for (var i = 0; i < 5; i++)
                {
                    answers.Add(await _host.StoreOf(node)!.ExecuteSqlAsync(
                        SqlHost.Database, new(increment, []), ReadBound.Strong, RequestOptions.Default, default));
                }
            });
        }

        _host.RunUntil(() => answers.Count == 45, 60_000, "the writers have not ended");
        Assert.Equal(Enumerable.Range(1, 45).Select(static n => $"{n}").Order(), answers.Select(static answer => answer.Text()).Order());
    }

    [Fact]
    public void Rows_of_the_own_region_cost_no_round_trip_and_need_no_other_region()
    {
        var (city, uuid) =
            (new ColumnSpec("city", DatumType.String), new ColumnSpec("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"));
        var rule = new RegionRule([new("europe-west1", [new("city", [Datum.FromString("rome")])]), new("us-east1", [])]);
        _host.Create(
            new("rides", [city, uuid, new("n", DatumType.Int64)], ["city", "id"], new TableLocality.RegionalByRow("region", rule)));
        _host.Create(new("users", [uuid, city], ["id"], new TableLocality.RegionalByRow("region")));
        const string Ride = """
            INSERT INTO rides (city, n) VALUES ('rome', 1) RETURNING region;
            UPDATE rides SET n = n + 1 WHERE city = 'rome';
            SELECT count(*) FROM rides a JOIN rides b USING (city, id) WHERE city = 'rome'
            """;
        Assert.Equal(("europe-west1; 1", 1), CostOf(1, Ride));

        _host.Crash(ScenarioHost.NodesOf("us-west1"));
        _host.RunFor(5_000);
        Assert.Equal(("europe-west1; 2", 0), CostOf(Europe, Ride));
        Assert.Equal(("europe-west1", 0), CostOf(Europe, "INSERT INTO users (city) VALUES ('rome') RETURNING region"));
        Assert.Equal(
            ("2; 2", 0), CostOf(Europe, "SELECT count(*) FROM rides WHERE city = 'rome'; SELECT min(n) FROM rides WHERE city = 'rome'"));
    }

    // A query of xmin is read in pages, and the other with a fragment.
    [Theory]
    [Long]
    [InlineData("")]
    [InlineData("WHERE xmin IS NOT NULL")]
    [ShowsPlantedBug(OpenReads.BugScansAtManyTimestamps, "the transaction saw half of another", "WHERE xmin IS NOT NULL")]
    public void A_scan_in_a_transaction_sees_all_regions_at_one_timestamp(string filter)
    {
        _host.CreateItems("by row");
        Ok(_host.Query(1, "INSERT INTO items (id, n, region) VALUES (1, 0, 'us-east1'), (2, 0, 'europe-west1')"));
        var (sums, isOver) = (new List<string>(), false);
        _host.Begin(async () =>
        {
            while (!isOver)
            {
                await _host.StoreOf(new(Europe))!.ExecuteSqlAsync(
                    SqlHost.Database, new("UPDATE items SET n = n + 3 - 2 * id WHERE id IN (1, 2)", []), ReadBound.Strong,
                    SqlHost.Patient, default);
            }
        });
        for (var i = 0; i < 25; i++)
        {
            sums.Add(_host.Query(1 + (i % 9), $"SELECT sum(n) FROM items {filter}; SELECT 0 FROM items WHERE id = 1").Text());
            _host.RunFor(37);
        }

        isOver = true;
        Assert.True(sums.TrueForAll(static sum => sum == "0; 0"), "the transaction saw half of another");
    }

    [Fact]
    public void Each_statement_needs_its_right()
    {
        _host.CreateItems("regional");
        string? StateWith(RightLevel level, string text) => _host.Ask(Europe, store => store.ExecuteSqlAsync(
            SqlHost.Database, new(text, []) { Rights = new(level, null) }, ReadBound.Strong, SqlHost.Patient, default)).State();

        Assert.Null(StateWith(RightLevel.Read, "SELECT 1 FROM items; EXPLAIN DELETE FROM items; SHOW TABLES"));
        Assert.Equal("42501", StateWith(RightLevel.Read, "WITH gone AS (DELETE FROM items) SELECT 1"));
        Assert.Equal("42501", StateWith(RightLevel.Read, "EXPLAIN ANALYZE DELETE FROM items"));
        Assert.Null(StateWith(RightLevel.Write, "DELETE FROM items"));
        Assert.Equal("42501", StateWith(RightLevel.Write, "DROP TABLE items"));
        Assert.Equal("42501", StateWith(RightLevel.Admin, "CREATE DATABASE other"));
        Assert.Null(StateWith(RightLevel.Admin, "DROP TABLE items; CREATE TABLE counted (id serial)"));
        Assert.Equal("42501", StateWith(RightLevel.Read, "SELECT nextval('counted_id_seq')"));
    }

    [Fact]
    [Long]
    public void A_scan_sees_many_pages_of_the_transactions_own_writes_in_both_directions()
    {
        _host.CreateItems("by row");
        Ok(_host.Query(1, "INSERT INTO items (id) SELECT 2 * n FROM generate_series(1, 1500) n"));
        var done = _host.Query(1, """
            INSERT INTO items (id) SELECT 2 * n - 1 FROM generate_series(1, 4000) n; DELETE FROM items WHERE id BETWEEN 1 AND 2500;
            SELECT count(*), sum(id) FROM items; SELECT id FROM items ORDER BY id DESC OFFSET 2999; SELECT id FROM items ORDER BY id LIMIT 1
            """);
        Assert.Equal("3000 15125250; 2501; 2501", done.Text());
    }

    [Fact]
    [Long]
    public void A_transaction_writes_up_to_its_limit_and_is_refused_above_it()
    {
        _host.CreateItems("regional");
        var rows = TransactionLimits.OfStatements.RowsMax;
        Assert.Equal("54000", _host.Query(1, $"INSERT INTO items (id, u) SELECT n, n FROM generate_series(0, {rows}) n").State());
        Ok(_host.Query(1, $"INSERT INTO items (id, u) SELECT n, n FROM generate_series(1, {rows}) n"));
        Ok(_host.Query(1, "UPDATE items SET n = id"));
        Assert.Equal($"{rows}", _host.Query(1, "SELECT count(*) FROM items WHERE n = u").Text());
        Assert.Equal(rows, Ok(_host.Query(1, "DELETE FROM items")).Items[0].RowCount);
        Assert.Equal("0", _host.Query(1, "SELECT count(*) FROM items WHERE u > 0").Text());
    }

    [Fact]
    [Long]
    public void A_transaction_writes_up_to_32_MiB_in_one_range()
    {
        Ok(_host.Query(1, "CREATE TABLE pages (id integer PRIMARY KEY, body text)"));
        const string Insert = "INSERT INTO pages SELECT n, repeat('x', 1 << 16) FROM generate_series(1, $1) n";
        Assert.Equal("54000", _host.Query(1, Insert, values: Datum.FromInt64(512)).State());
        Assert.Equal(511, Ok(_host.Query(1, Insert, values: Datum.FromInt64(511))).Items[0].RowCount);
        Assert.Equal($"{511 << 16}", _host.Query(1, "SELECT sum(length(body)) FROM pages").Text());
    }

    [Fact]
    public void A_long_write_in_another_region_is_not_begun_a_second_time()
    {
        _host.CreateItems("regional");
        var (answer, ms) = _host.Measure(() => _host.Query(7, "INSERT INTO items (id) SELECT 1 FROM pg_sleep(11)"));
        Assert.Equal(1, Ok(answer).Items[0].RowCount);
        Assert.InRange(ms, 11_000, 12_000);
    }

    private (string Rows, int RoundTrips) CostOf(int node, string sql)
    {
        var answer = _host.Query(node, sql);
        return (answer.Text(), answer.Meta.RoundTrips);
    }
}
