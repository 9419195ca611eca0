using OrleansGeo.Hosting;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Statistics;

/// <summary>Tests the figures that nodes collect for statements, and who sees them.</summary>
public sealed class StatementFigureTests
{
    private const int West = 4;
    private const int Europe = 7;

    private readonly ScenarioHost _host = new(680_005, syncMicros: 200);

    public StatementFigureTests()
    {
        Ok(_host.Define("CREATE TABLE items (id int PRIMARY KEY, n int)"));
        Ok(_host.Define("INSERT INTO items SELECT i, i % 10 FROM generate_series(1, 100) i"));
        _host.RunFor(3_000);
    }

    [Fact]
    public void A_statement_counts_once_wherever_it_is_called_and_executed()
    {
        var far = new SqlClientSession(_host, Europe);
        Ok(_host.Query(1, "SELECT id FROM items WHERE n = 1"));
        Ok(_host.Query(Europe, "SELECT id  FROM items /* secret */ WHERE n = -2;"));
        far.Run("SELECT id FROM items WHERE n = 3");
        far.Run("BEGIN");
        far.Send(SimSqlConnection.Command("SELECT id FROM items WHERE n = $1", "4"));
        far.Run("UPDATE items SET n = 0 WHERE id = 4");
        far.Run("COMMIT");
        Assert.Equal("22P02", far.Run("SELECT id FROM items WHERE n = 'secret'"));

        var select = Find("SELECT id FROM items WHERE n = $1");
        Assert.Equal((4, 1, 30, 400), (select.Calls, select.Errors, select.Rows, select.RowsRead));
        Assert.Equal(
            ["europe-west1 3 3", "us-east1 1 0"], select.Regions.Select(static one => $"{one.Region} {one.Calls} {one.RoundTrips}"));
        Assert.True(select is { MinMs: < 10, MaxMs: > 65 and < 70, TotalMs: > 195 and < 205 }, $"{select}");
        Assert.Equal((1, 1, 1), (Find("UPDATE items SET n = $1 WHERE id = $2").Rows, Find("COMMIT").Calls, Find("COMMIT").RoundTrips()));
        Assert.Equal(
            "4 30 400 1 3 3",
            new SqlClientSession(_host, West).Run("""
                SELECT calls, rows, rows_read, errors, round_trips, regions->'europe-west1'->>'calls' FROM pg_stat_statements s
                JOIN pg_database d ON d.oid = dbid WHERE datname = 'geo' AND query LIKE 'SELECT id%'
                """));
    }

    [Theory]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    public void Statements_that_are_sent_together_keep_their_own_time(bool isConnection)
    {
        const string Text = "SELECT count(*) FROM items; SELECT pg_sleep(1) FROM items WHERE id = 1";
        var (_, ms) = _host.Measure(() => isConnection ? new SqlClientSession(_host, Europe).Run(Text) : _host.Query(Europe, Text).Text());

        var (count, sleep) = (Find("SELECT count(*) FROM items"), Find("SELECT pg_sleep($1) FROM items WHERE id = $2"));
        Assert.InRange(sleep.TotalMs - count.TotalMs, 990, 1_010);
        Assert.InRange(sleep.TotalMs + count.TotalMs, ms - 5, ms);
        Assert.Equal((100, 1, 0.5), (count.RowsRead, sleep.RowsRead, sleep.RoundTrips()));
    }

    [Fact]
    [Long]
    public void Changes_of_the_schema_and_code_count_without_their_literals()
    {
        var session = new SqlClientSession(_host, Europe);
        session.Run("ALTER TABLE items ADD a text DEFAULT 'secret'");
        session.Run("BEGIN; COMMENT ON TABLE items IS 'secret'; DO $$ BEGIN UPDATE items SET n = 1 WHERE a = 'secret'; END $$; COMMIT");
        session.Run("DROP TABLE none");
        Assert.Equal("CREATE EXTENSION", session.Run("CREATE EXTENSION IF NOT EXISTS pg_stat_statements"));

        Assert.Equal(1, Find("ALTER TABLE items ADD a text DEFAULT $1").Calls);
        Assert.Equal((1, 1), (Find("COMMENT ON TABLE items IS $1").Calls, Find("DO $1").Calls));
        Assert.InRange(Find("DO $1").RowsRead, 100, 300);
        Assert.Equal((0, 1), (Find("DROP TABLE none").Calls, Find("DROP TABLE none").Errors));
        Assert.DoesNotContain(List().Statements, static one => one.Text.StartsWith("UPDATE", StringComparison.Ordinal));
        Assert.Equal("0", session.Run("SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%secret%' OR calls = 0"));
    }

    [Fact]
    [Long]
    public void Retries_on_the_node_of_the_rows_are_counted_by_the_called_node()
    {
        const string Update = "UPDATE items SET n = (SELECT max(n) + 1 FROM items) WHERE id IN (1, 2)";
        var answers = new List<GeoResult<SqlResults>>();

        foreach (var store in Enumerable.Range(0, 9).Select(i => _host.StoreOf(new(Europe + (i % 3)))!))
        {
            _host.Begin(async () =>
                answers.Add(await store.ExecuteSqlAsync(SqlHost.Database, new(Update, []), ReadBound.Strong, SqlHost.Patient, default)));
        }

        _host.RunUntil(() => answers.Count == 9, 30_000, "an update has not ended");
        Assert.All(answers, static one => Ok(one));
        var update = Assert.Single(List().Statements, static one => one.Text.StartsWith("UPDATE", StringComparison.Ordinal));
        Assert.Equal((9, 18), (update.Calls, update.Rows));
        Assert.InRange(update.Retries, 1, 100);
    }

    [Theory]
    [Long]
    [InlineData("")]
    [InlineData("BEGIN; ")]
    public void A_result_in_pieces_counts_once_with_all_its_rows(string begin)
    {
        var session = new SqlClientSession(_host, Europe);
        var command = SimSqlConnection.Command($"{begin}SELECT repeat('x', 200000) FROM items") with { IsSimple = true };

        var piece = session.Send(new SqlBatch(session.Session, [command]) { MayPause = true }).Results.Last();
        while (piece.Encoded!.Rest is { IsEmpty: false } rest)
        {
            piece = Ok(_host.Ask(Europe, store => store.FetchSqlRowsAsync(SqlHost.Database, rest, false, SqlHost.Patient, default)));
        }

        var select = Find("SELECT repeat($1, $2) FROM items");
        Assert.Equal((1, 100, 100), (select.Calls, select.Rows, select.RowsRead));
    }

    [Fact]
    [Long]
    public void A_caller_sees_and_resets_only_the_databases_of_its_rights()
    {
        const string Count = "SELECT count(DISTINCT dbid) FROM pg_stat_statements WHERE query = 'SELECT $1 AS mark'";
        Ok(_host.Define("CREATE DATABASE other"));
        Ok(_host.Define("SELECT 1 AS mark", "other", node: West));
        Ok(_host.Define("SELECT 1 AS mark", node: Europe));
        var (reader, owner) = (new SqlRights(RightLevel.Write, RightLevel.Observe), new SqlRights(RightLevel.Admin, RightLevel.Read));

        Assert.Equal(("1", "2"), (As(reader, Count).Text(), As(owner, Count).Text()));
        Assert.Equal("42501", As(reader, "SELECT pg_stat_statements_reset()").State());
        Assert.Equal("42501", As(owner, "SELECT pg_stat_statements_reset(0, oid, 0) FROM pg_database WHERE datname = 'other'").State());
        Assert.Equal("42501", As(reader, "SELECT pg_database_size('other')").State());
        Ok(As(owner, "SELECT pg_stat_statements_reset(0, 0, queryid) FROM pg_stat_statements WHERE query LIKE 'INSERT%'"));
        Assert.DoesNotContain(List().Statements, static one => one.Text.StartsWith("INSERT", StringComparison.Ordinal));
        Assert.Equal("2", As(owner, Count).Text());
        Ok(As(owner, "SELECT pg_stat_statements_reset()"));
        Assert.Equal(("0", "1"), (As(reader, Count).Text(), As(owner, Count).Text()));

        // Another database of that name has other callers.
        _host.DefineEach("DROP DATABASE other; CREATE DATABASE other");
        Assert.Equal("0", As(SqlRights.All, Count).Text());
    }

    [Fact]
    [Long]
    public void A_silent_region_is_named_within_two_seconds()
    {
        Ok(_host.Define("CREATE TABLE far (id int PRIMARY KEY) LOCALITY REGIONAL BY TABLE IN \"europe-west1\""));
        Ok(_host.Define("INSERT INTO far VALUES (1)"));
        Ok(_host.Define("CREATE DATABASE eu PRIMARY REGION \"europe-west1\""));
        Ok(_host.Define("CREATE TABLE t (id int PRIMARY KEY)", "eu"));
        _host.RunFor(3_000);
        _host.Crash(ScenarioHost.NodesOf("europe-west1"));

        var (sizes, sizesMs) = _host.Measure(() => Ok(_host.Ask(1, store => store.ListSizesAsync("eu", SqlHost.Patient, default))));
        var (answer, ms) = _host.Measure(() => _host.Query(1, "SELECT count(*) > 0, pg_table_size('far') > 0 FROM pg_stat_statements"));

        Assert.InRange(Math.Max(ms, sizesMs), 0, 2_000);
        Assert.Equal("true true", answer.Text());
        Assert.Contains("n7, n8, n9 in europe-west1", Assert.Single(answer.Value!.Items[0].Warnings), StringComparison.Ordinal);
        Assert.Equal((null, 3), (sizes.Tables[0].RowBytes, sizes.Missing.Length));
    }

    [Fact]
    [Long]
    public void The_statements_are_listed_without_any_quorum()
    {
        var session = new SqlClientSession(_host, Europe);
        Assert.Equal("1", session.Run("SELECT 1 AS mark"));
        _host.Crash([.. ScenarioHost.NodesOf("us-east1"), .. ScenarioHost.NodesOf("us-west1")]);

        var (answer, ms) = _host.Measure(() => session.Run("SELECT calls FROM pg_stat_statements WHERE query = 'SELECT $1 AS mark'"));

        Assert.Equal("1", answer);
        Assert.InRange(ms, 0, 2_000);
    }

    [Fact]
    [Long]
    public void A_slow_request_names_its_slowest_statement_and_its_application()
    {
        _host.GatewayOf(new(Europe)).Log = new SlowLog();
        var session = new SqlClientSession(_host, Europe);
        session.Run("SET application_name = 'reports'");
        session.Run("TABLE items; SELECT pg_sleep(2), 'secret' AS monthly; SELECT 1");
        Ok(_host.Query(Europe, "SELECT pg_sleep(2)"));

        var report = Ok(_host.Ask(Europe, store => store.GetNodeReportAsync(true, SqlHost.Patient, default)));
        Assert.Equal(
            [new("geo", "SELECT pg_sleep($1), $2 AS monthly") { Application = "reports" }, new("geo", "SELECT pg_sleep($1)")],
            report.SlowRequests.Select(static one => one.Statement));
        var observed = Ok(_host.Ask(1, store => ((IGeoStore)new Observer(store)).ListNodeReportsAsync(true, SqlHost.Patient, default)));
        Assert.Equal([null, null], observed.Items.SelectMany(static node => node.Report!.SlowRequests).Select(static one => one.Statement));
    }

    [Fact]
    [Long]
    public void Sizes_add_up_and_count_each_range_once_from_any_node()
    {
        Ok(_host.Define("""
            CREATE TABLE big (id int PRIMARY KEY, v text, INDEX by_v (v)) LOCALITY REGIONAL BY ROW;
            INSERT INTO big (id, v, region)
            SELECT i, repeat(md5(i::text), 10), CASE i % 2 WHEN 0 THEN 'us-west1' ELSE 'europe-west1' END FROM generate_series(1, 1000) i
            """));
        _host.RunFor(5_000);
        var session = new SqlClientSession(_host, Europe);

        var sizes = Ok(_host.Ask(West, store => store.ListSizesAsync(SqlHost.Database, SqlHost.Patient, default))).Tables;
        var (rows, entries) = (sizes[0].RowBytes!.Value, sizes[0].Indexes[0].Bytes!.Value);
        Assert.All([rows, entries], static bytes => Assert.InRange(bytes, 320_000, 450_000));
        Assert.Equal(
            $"{rows} {rows} {entries} {entries} {rows + entries} 0 0 null {sizes.Sum(static one => one.Total())} 0",
            session.Run("""
                SELECT pg_relation_size('big'), pg_table_size('big'), pg_indexes_size('big'), pg_total_relation_size('by_v'),
                    pg_total_relation_size('big'), pg_relation_size('big_pkey'), pg_relation_size('pg_class'), pg_table_size(7),
                    pg_database_size('geo'), pg_database_size('postgres')
                """));
        Assert.Equal("3D000", session.Run("SELECT pg_database_size('none')"));
        Assert.Equal(
            "t", session.Run("SELECT sum(pg_total_relation_size(oid)) = pg_database_size('geo') FROM pg_class WHERE relkind = 'r'"));
        Assert.InRange(session.Session.RoundTrips, 2, 3);
        Assert.Equal("BEGIN; CREATE TABLE; 0", session.Run("BEGIN; CREATE TABLE new (a int); SELECT pg_table_size('new')"));
    }

    private GeoResult<SqlResults> As(SqlRights rights, string sql) => _host.Ask(
        1, store => store.ExecuteSqlAsync(SqlHost.Database, new(sql, []) { Rights = rights }, ReadBound.Strong, SqlHost.Patient, default));

    private StatementList List() => Ok(_host.Ask(West, store => store.ListStatementsAsync(SqlHost.Database, SqlHost.Patient, default)));

    private StatementFigures Find(string text) => Assert.Single(List().Statements, one => one.Text == text);

    private sealed class Observer(IGeoStore store) : GuardedStore(store)
    {
        protected override RequestSource? Source => null;

        protected override IRequestLog? Log => null;

        protected override bool Has(StoreRight needed) => needed.Level == RightLevel.Observe;

        protected override string Refuse(StoreRight needed) => "refused";

        protected override TransactionBegin WithCaller(TransactionBegin begin) => begin;
    }

    private sealed class SlowLog : IRequestLog
    {
        public double SlowMs => 1_000;

        public void Changed(ChangeEntry entry) => Assert.Fail("nothing changes");

        public void Slow(SlowRequest request) => Assert.DoesNotContain("secret", request.ToString(), StringComparison.Ordinal);
    }
}
