using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests partial indexes, expressions and NULLS NOT DISTINCT on the paths that no script of PostgreSQL can show.</summary>
[Long]
public sealed class DeclaredIndexTests
{
    private const string Indexes = """
        CREATE UNIQUE INDEX live ON t (n DESC) WHERE state = 'live'; CREATE INDEX halves ON t ((100 / n), (doc ->> 'k') DESC);
        CREATE UNIQUE INDEX codes ON t (code) NULLS NOT DISTINCT
        """;

    private static readonly TableRef s_table = new(SqlHost.Database, "t");

    private readonly BackupStory _story = new(880_071);

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("REGIONAL")]
    [InlineData("GLOBAL")]
    [InlineData("REGIONAL BY ROW")]
    [ShowsPlantedBug(RowIndex.BugIgnoresInputs, "Expected: unique-violation Actual: null", "REGIONAL")]
    public void Writes_and_imports_of_REST_keep_the_indexes(string locality)
    {
        Create(locality);
        Ok(Write(1, Put(1, 5, "live")));
        Ok(Write(4, Put(2, 5, "gone")));
        Assert.Equal("unique-violation", Write(7, Merge(2, "state", Datum.FromString("live"))).Error?.Code);
        Ok(Write(7, Merge(1, "state", Datum.Null)));
        Ok(Write(1, Merge(2, "state", Datum.FromString("live"))));
        Ok(Write(1, Merge(1, "code", Datum.Null)));
        Assert.Equal("unique-violation", Write(7, Merge(2, "code", Datum.Null)).Error?.Code);

        var failed = Write(4, new(WriteKind.Increment, [Datum.FromInt64(2)], [new("n", Datum.FromInt64(-5))], Precondition.None)).Error!;
        Assert.Equal(("index-expression-failed", "22012"), (failed.Code, failed.Facts![OrleansGeo.Sql.SqlFacts.State]));

        var imported = Ok(Host.Ask(1, store =>
            store.WriteRowsAsync(s_table, [Put(3, 0, "gone"), Put(4, 5, "live"), Put(5, 6, "live")], SqlHost.Patient, default)));
        Assert.Equal(["index-expression-failed", "unique-violation", null], imported.Items.Select(static one => one.Error?.Code));
        Assert.Equal("5; 2", Host.Define("SELECT id FROM t WHERE state = 'live' ORDER BY n DESC").Text());
        Verify(SqlHost.Database);
    }

    [Fact]
    public void A_scan_of_REST_is_refused_for_a_partial_index_and_for_an_expression()
    {
        Create("REGIONAL");
        Assert.Equal(["index-needs-sql", "index-needs-sql", null], ((string[])["live", "halves", "codes"]).Select(name =>
        {
            var scan = new ScanRequest([], null, null, [], false, 10, null) { Index = name };
            return Host.Ask(1, store => store.ScanAsync(s_table, scan, ReadBound.Strong, SqlHost.Patient, default)).Error?.Code;
        }));

        var add = new IndexWork.Add(new("own", ["(n + 1)"]));
        Assert.Equal("bad-index", Host.Ask(1, store => store.WorkOnIndexAsync(s_table, add, SqlHost.Patient, default)).Error?.Code);
        var drop = new TableAlteration.DropColumn("state");
        Assert.Equal("column-in-use", Host.Ask(1, store => store.AlterTableAsync(s_table, drop, SqlHost.Patient, default)).Error?.Code);
        var retyped = Host.Ask(1, store => store.SetSqlTypeAsync(s_table, "state", "character(9)", SqlHost.Patient, default));
        Assert.Equal("column-in-use", retyped.Error?.Code);
    }

    [Fact]
    public void Queries_read_the_indexes_without_a_sort()
    {
        Create("REGIONAL");
        Ok(Host.Define("CREATE INDEX mixed ON t (state, n DESC, code NULLS FIRST); CREATE INDEX lowered ON t (lower(state))"));
        (string Query, string Index)[] cases =
        [
            ("SELECT id FROM t WHERE state = 'live' AND n = 5", "live"),
            ("SELECT id FROM t WHERE 100 / n = 5 ORDER BY doc ->> 'k' NULLS LAST LIMIT 3", "halves"),
            ("SELECT id FROM t WHERE 100 / n > 5 ORDER BY 100 / n DESC, doc ->> 'k' LIMIT 3", "halves"),
            ("SELECT id FROM t ORDER BY state, n DESC, code NULLS FIRST LIMIT 3", "mixed"),
            ("SELECT id FROM t ORDER BY state DESC, n, code DESC NULLS LAST LIMIT 3", "mixed"),
            ("SELECT id FROM t WHERE lower(state) LIKE 'l%' ORDER BY lower(state) LIMIT 3", "lowered"),
            ("INSERT INTO t SELECT g, g FROM generate_series(1, 9) g ON CONFLICT (code) DO NOTHING", "codes"),
        ];
        Assert.All(cases, one =>
        {
            var plan = Host.Define($"EXPLAIN {one.Query}").Text();
            Assert.True(plan.Contains(one.Index) && !plan.Contains("Sort") && !plan.Contains("full scan"), $"{one.Query}: {plan}");
        });
        Assert.DoesNotContain("live", Host.Define("EXPLAIN SELECT id FROM t WHERE n = 5").Text());
    }

    [Fact]
    public void Statements_that_differ_in_literals_use_the_index_only_where_it_has_their_rows()
    {
        Create("REGIONAL");
        Ok(Host.Define("INSERT INTO t SELECT g, g / 2, CASE g % 2 WHEN 0 THEN 'live' ELSE 'gone' END, g FROM generate_series(2, 3000) g"));
        var session = new SqlClientSession(Host, 1);
        string[] states = ["live", "gone", "live", "gone"];
        Assert.Equal(
            ["14", "15", "14", "15"], states.Select(state => session.Query($"SELECT id FROM t WHERE n = 7 AND state = '{state}'").Text));

        // The primary key gives each of these a plan without a full scan.
        Ok(Host.Define("SELECT pg_stat_statements_reset()"));
        int[] numbers = [1, 2, 3, 4];
        Assert.Equal(["2", "4", "6", "8"], numbers.Select(n => Run($"SELECT id FROM t WHERE id > 0 AND n = {n} AND state = 'live'", n)));
        Assert.Equal(["2", "4", "6", "8"],
            numbers.Select(n => Run($"SELECT id FROM t WHERE id % 2 = 0 AND id > 0 AND 100 / n = {100 / n}", n)));
        Assert.All(numbers, n => Run($"INSERT INTO t VALUES ({-n}, {n}, 'live', 0) ON CONFLICT (n) WHERE state = 'live' DO NOTHING", n));
        Assert.Equal("true", Host.Define("SELECT sum(rows_read) < 100 FROM pg_stat_statements WHERE query LIKE '% t %'").Text());
        Assert.Equal("4; 5", session.Query("SELECT id FROM t WHERE id > 0 AND 200 / n = 100 ORDER BY id").Text);

        // The fourth statement of a kind must have a plan already, like its repetition.
        string? Run(string text, int number)
        {
            var scheduler = (SimNodeScheduler)Host.Cluster.Cluster.Nodes[new(1)].Scheduler!;
            var (before, rows) = (scheduler.RunsBeside, session.Query(text).Text);
            var first = scheduler.RunsBeside - before;
            session.Query(text);
            Assert.True(number < 4 || scheduler.RunsBeside - before == 2 * first, $"{text} was planned again");
            return rows;
        }
    }

    [Fact]
    public void Large_writes_rewrites_and_restores_give_the_right_entries()
    {
        Create("REGIONAL");
        Ok(Host.Define("INSERT INTO t SELECT g, 1 + g / 2, CASE g % 2 WHEN 0 THEN 'live' END, g FROM generate_series(1, 300) g"));
        Host.Expect("""
            0A000 CREATE INDEX ON t (exp(n::float8))
            0A000 CREATE INDEX ON t (upper(state COLLATE "de-x-icu"))
            0A000 CREATE INDEX ON t ((to_timestamp(n) AT TIME ZONE 'Asia/Tokyo'))
            ok ALTER TABLE t ALTER n TYPE numeric
            22012 ALTER TABLE t ALTER n TYPE int USING n - 1
            23505 ALTER TABLE t ALTER state TYPE text USING 'live'
            ok ALTER TABLE t SET LOCALITY REGIONAL BY ROW
            0A000 CREATE INDEX ON t (n) WHERE region = 'us-east1'
            """);
        _story.BackUp(BackupStory.Spec("full"));
        _story.End(_story.BeginRestore("full", "other"));
        Verify(SqlHost.Database);
        Verify("other");
        Host.Expect("23505 INSERT INTO t VALUES (0, 7, 'live', 0)\nok INSERT INTO t VALUES (0, 7, 'gone', 0)", "other");

        var shown = Host.ShowCreate("t");
        Ok(Host.Define($"DROP TABLE t; {shown}"));
        Assert.Equal(shown, Host.ShowCreate("t"));
    }

    [Theory]
    [InlineData("3,5,gone,3\n4,6,live,4\n", null)]
    [InlineData("3,5,live,3\n", "23505")]
    [InlineData("3,6,gone,\n", "23505")]
    [InlineData("3,0,gone,3\n", "22012")]
    public void A_COPY_in_pieces_keeps_the_indexes(string last, string? state)
    {
        var story = new LockStory();
        Ok(story.Host.Define($"CREATE TABLE t (id int PRIMARY KEY, n int, state text, code int, doc jsonb); {Indexes}"));
        var connection = story.Connect(1);
        var copy = story.Start(() => connection.CopyAsync("COPY t (id, n, state, code) FROM STDIN CSV", ["1,5,live,\n2,5,,2\n", last]));
        Assert.Equal(state, story.Finish(copy).State);
        Assert.Equal(state is null ? "4; 1" : "", story.Host.Define("SELECT id FROM t WHERE state = 'live' ORDER BY n DESC").Text());
    }

    [Theory]
    [InlineData("(n)", "(n)", "5")]
    [InlineData("((n + 1) DESC) WHERE state = 'live'", "((n + 1)) WHERE state = 'live'", "5")]
    [InlineData("(n) NULLS NOT DISTINCT", "(n)", "NULL")]
    public void Concurrent_upserts_of_one_value_make_one_row(string index, string target, string value)
    {
        var story = new LockStory();
        Ok(story.Host.Define($"CREATE TABLE t (id int PRIMARY KEY, n int, state text, uses int); CREATE UNIQUE INDEX ON t {index}"));
        story.Host.RunFor(3_000);
        var upserts = Enumerable.Range(1, 6).Select(id => (Session: story.Connect(id), Text: $"""
            INSERT INTO t VALUES ({id}, {value}, 'live', 1) ON CONFLICT {target} DO UPDATE SET uses = t.uses + 1
            """)).Select(one => story.Start(() => one.Session.QueryAsync(one.Text))).ToList();
        Assert.All(upserts, upsert => Assert.Null(story.Finish(upsert).Error));
        Assert.Equal("6", story.Host.Define("SELECT uses FROM t").Text());
    }

    [Fact]
    public void A_folded_time_of_REST_leaves_the_table_readable()
    {
        Ok(Host.Define("CREATE TABLE t (id int PRIMARY KEY, at time); INSERT INTO t VALUES (1, '8:30'), (2, '8:30:00.5')"));
        var add = new IndexWork.Add(new("folded", [IndexSpec.Lower("at")]));
        _story.End(_story.Do((store, options) => store.WorkOnIndexAsync(s_table, add, options, default)));
        Assert.Equal("1; 2", Host.Define("SELECT id FROM t WHERE lower(at::text) IN ('08:30:00', '08:30:00.5') ORDER BY id").Text());
    }

    [Fact]
    public void An_expired_row_holds_no_value_and_fails_no_build()
    {
        Host.Expect("""
            ok CREATE TABLE t (id int PRIMARY KEY, n int, until timestamptz) WITH (expire_column = 'until')
            ok INSERT INTO t VALUES (1, 0, '2000-01-01'), (2, 5, NULL)
            ok CREATE UNIQUE INDEX halves ON t ((100 / n)) WHERE id > 0
            ok INSERT INTO t VALUES (3, 4, '2000-01-01')
            ok INSERT INTO t VALUES (4, 4, NULL)
            23505 INSERT INTO t VALUES (5, 4, NULL)
            """);
        Verify(SqlHost.Database);
    }

    private static RowWrite Put(int id, int n, string state) => new(
        WriteKind.Put, [Datum.FromInt64(id)],
        [new("n", Datum.FromInt64(n)), new("state", Datum.FromString(state)), new("code", Datum.FromInt64(id))], Precondition.None);

    private static RowWrite Merge(int id, string column, Datum value) =>
        new(WriteKind.Merge, [Datum.FromInt64(id)], [new(column, value)], Precondition.None);

    private void Create(string locality)
    {
        Ok(Host.Define($"CREATE TABLE t (id int PRIMARY KEY, n int, state text, code int, doc jsonb) LOCALITY {locality}; {Indexes}"));
        Host.RunFor(3_000);
    }

    private GeoResult<WriteResult> Write(int node, RowWrite write) =>
        Host.Ask(node, store => store.WriteRowAsync(s_table, write, SqlHost.Patient, default));

    private void Verify(string database)
    {
        foreach (var index in Host.TableOf("t", database).Spec.Indexes)
        {
            var work = new IndexWork.Verify(index.Name);
            var ended = _story.End(_story.Do((store, options) => store.WorkOnIndexAsync(new(database, "t"), work, options, default)));
            Assert.Equal((index.Name, OperationState.Done, 0), (index.Name, ended.State, ended.Faults));
        }
    }
}
