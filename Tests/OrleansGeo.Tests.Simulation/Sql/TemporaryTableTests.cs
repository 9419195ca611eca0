using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql.Activity;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests what temporary.sql cannot compare with PostgreSQL: several connections, rights, regions and faults.</summary>
public sealed class TemporaryTableTests
{
    private const string Create = "CREATE TEMP TABLE items AS SELECT 7 AS id";
    private const string Count = "SELECT count(*) FROM items";

    private static readonly SqlRights s_writer = new(RightLevel.Write, Everywhere: null);

    private ActivityStory Story => field ??= new();

    private ScenarioHost Host => Story.Host;

    private IEnumerable<TableRecord> InCatalog =>
        Host.NodeOf(new(1)).System.Tables.Values.Where(static table => TemporaryNames.IsTable(table.Info.Spec.Name));

    [Fact]
    [Long]
    public void The_commit_empties_a_table_whose_rows_a_large_write_has_stored()
    {
        var loader = Story.Connect(1, "loader", "BEGIN; CREATE TEMP TABLE c (id int) ON COMMIT DELETE ROWS");
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal("COPY 2", Host.Ask(1, _ => loader.Sql.CopyAsync("COPY c FROM STDIN", ["1\n", "2\n"])).ToString());
            Assert.Equal("2; 0", Story.Send(loader, "SELECT count(*) FROM c; COMMIT; BEGIN; SELECT count(*) FROM c"));
        }
    }

    [Fact]
    public void Connections_have_their_own_tables_until_they_end()
    {
        var first = Story.Connect(1, "first", $"BEGIN; {Create}");
        var (second, other) = (Story.Connect(1, "second", "CREATE TEMP TABLE items AS VALUES (8), (9)"), Story.Connect(1, "other"));
        Assert.Equal("", Story.Send(first, "COMMIT"));
        Assert.Equal(["1", "2", "4", "1"], new[] { first, second, other, first }.Select(one => Story.Send(one, Count)));
        var name = $"{TemporarySchema.Of(first.Sql.Session.Settings)!.Value.Name}.items";
        Assert.Equal("42P01", Story.Send(other, $"TABLE {name}"));
        Assert.Equal("3F000", Story.Send(other, $"DROP TABLE {name}"));
        Assert.Equal("1", Story.Send(first, "SELECT count(*) FROM pg_class WHERE relname = 'items' AND relpersistence = 't'"));

        Story.Locks.Finish(Story.Locks.Start(first.Sql.CloseAsync));
        Host.RunFor(3_000);
        Assert.Equal("2", Story.Send(second, Count));
        Assert.Equal("4", Story.Send(second, $"DISCARD ALL; {Count}"));
        Assert.Empty(InCatalog);
    }

    [Fact]
    public void Temporary_tables_cost_no_round_trip_and_no_log_entry_and_work_on_a_node_that_is_cut_off()
    {
        (string Text, string Rows)[] steps =
        [
            ("CREATE TEMP TABLE own (id serial PRIMARY KEY, v text UNIQUE)", ""),
            ("CREATE TEMP TABLE child (id int REFERENCES own ON DELETE CASCADE) ON COMMIT PRESERVE ROWS", ""),
            ("INSERT INTO own (v) SELECT i::text FROM generate_series(1, 5) i", ""),
            ("BEGIN; INSERT INTO child SELECT id FROM own; UPDATE own SET v = 'x' WHERE id = 2; DELETE FROM own WHERE id = 1; COMMIT", ""),
            ("CREATE INDEX ON child (id)", ""),
            ("ALTER TABLE own ALTER v TYPE varchar(9) USING v || '!'", ""),
            ("CREATE TEMP VIEW last AS SELECT v FROM own JOIN child USING (id) ORDER BY v DESC LIMIT 2", ""),
            ("TABLE last", "x!; 5!"),
            ("TRUNCATE child", ""),
            ("DROP TABLE own CASCADE", ""),
            ("DISCARD ALL", ""),
        ];
        var connection = Story.Connect(Europe, "near");
        var calls = 0;
        Host.RunFor(10_000);
        Host.Cluster.Net.Loses = (envelope, message) => envelope.From.Value == Europe && message is RangeRequest && ++calls < 0;
        var applied = Host.NodeOf(new(1)).System.Applied;
        Assert.All(steps, step => Assert.Equal(
            (step.Rows, "0"), (Story.Send(connection, step.Text), Story.Send(connection, "SHOW geo.round_trips"))));
        Assert.Equal((0, applied), (calls, Host.NodeOf(new(1)).System.Applied));

        Host.Cluster.Network.Partition(WanSide.Nodes(new NodeId(Europe)), CutDirection.Both);
        Host.RunFor(10_000);
        Assert.All(steps, step => Assert.Equal(step.Rows, Story.Send(connection, step.Text)));
    }

    [Fact]
    public void Temporary_rows_commit_only_with_the_permanent_ones()
    {
        var connection = Story.Connect(Europe, "both", "CREATE TABLE ids (id uuid PRIMARY KEY); CREATE TEMP TABLE own AS SELECT 1 AS a");
        const string Changes = "BEGIN; UPDATE own SET a = 2; INSERT INTO own VALUES (3); CREATE TEMP TABLE more (); "
            + "SELECT n FROM items WHERE id = 1; UPDATE items SET n = n + 1 WHERE id = 2";
        const string Shown = "SELECT a, to_regclass('more') IS NULL FROM own ORDER BY a";
        Assert.Equal("0", Story.Send(connection, Changes));
        Assert.Equal("", Story.Ask("UPDATE items SET n = (SELECT n + 5 FROM items WHERE id = 2) WHERE id = 1"));
        Assert.Equal(("40001", "1 t"), (Story.Send(connection, "COMMIT"), Story.Send(connection, Shown)));

        Assert.Equal(("5", "2 f; 3 f"), (Story.Send(connection, $"{Changes}; COMMIT"), Story.Send(connection, Shown)));
        Assert.Equal("5; 1; 0; 0", Story.Locks.Values());
    }

    [Fact]
    public void A_connection_ends_if_it_is_unknown_whether_its_temporary_rows_have_committed()
    {
        var connection = Story.Connect(Europe, "doubt", "CREATE TEMP TABLE own (a int)");
        Assert.Equal("", Story.Send(connection, "BEGIN; INSERT INTO own VALUES (1); UPDATE items SET n = 1 WHERE id = 1"));
        Host.Cluster.Net.Loses = static (envelope, message) => envelope.To.Value == Europe && message is RangeReply;

        Assert.Equal("40003", Story.Send(connection, "COMMIT"));
        Assert.Equal("temporary-tables-unknown", connection.Port.Ending?.Code);
    }

    [Theory]
    [InlineData("DROP TABLE source CASCADE; CREATE TABLE source (a int, b int)", "55000", "ok")]
    [InlineData("ALTER TABLE source RENAME a TO c; ALTER TABLE source RENAME b TO a", "55000", "ok")]
    [InlineData("ALTER TABLE source ADD c int; CREATE INDEX ON source (a)", "1", "ok")]
    [InlineData("DROP SEQUENCE numbers", "1", "55000")]
    [InlineData("ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'", "1", "55000")]
    public void A_temporary_object_fails_after_another_session_has_changed_what_it_uses(string change, string viewed, string inserted)
    {
        const string Insert = "INSERT INTO own (m) VALUES ('ok') RETURNING m";
        var owner = Story.Connect(1, "owner", """
            CREATE TABLE source AS SELECT 1 AS a, 2 AS b; CREATE SEQUENCE numbers; CREATE TYPE mood AS ENUM ('ok');
            CREATE TEMP VIEW items AS SELECT a FROM source; CREATE TEMP TABLE own (id int DEFAULT nextval('numbers'), m mood)
            """);
        Assert.Equal(("1", "ok"), (Story.Send(owner, "TABLE items"), Story.Send(owner, Insert)));
        Story.Connect(Europe, "other", change);

        Assert.Equal((viewed, inserted), (Story.Send(owner, "TABLE items"), Story.Send(owner, Insert)));
        Assert.Equal("4", Story.Send(owner, $"DROP VIEW items; DROP TABLE own; {Count}"));
    }

    [Fact]
    public void A_temporary_view_follows_the_changes_of_its_own_session()
    {
        var owner = Story.Connect(1, "owner", "CREATE TEMP VIEW ids AS SELECT max(id) FROM items");
        Assert.Equal("", Story.Send(owner, "ALTER TABLE items RENAME id TO code"));
        Assert.Equal("4", Story.Send(owner, "BEGIN; ALTER TABLE items RENAME TO things; TABLE ids; ROLLBACK"));
        Assert.Equal(("4", "2BP01"), (Story.Send(owner, "TABLE ids"), Story.Send(owner, "DROP TABLE items")));
        Assert.Equal("42P01", Story.Send(owner, "DROP TABLE items CASCADE; TABLE ids"));
    }

    [Long]
    [Theory]
    [InlineData("PRESERVE ROWS", "2")]
    [InlineData("DELETE ROWS", "0")]
    [InlineData("DROP", "42P01")]
    public void A_caller_that_may_write_rows_loads_them_through_a_temporary_table(string action, string left)
    {
        var connection = Story.Connect(Europe, "loader");
        const string Drop = "DROP TABLE IF EXISTS incoming";
        Assert.Equal("", Write(connection, "BEGIN", Drop, $"CREATE TEMP TABLE incoming (LIKE items) ON COMMIT {action}"));
        var copy = SimSqlConnection.Command("COPY incoming (id, u) FROM STDIN");
        Assert.Equal(2, Send(connection, copy).Batch.Copy?.Columns);
        Assert.Equal("COPY 2", Send(connection, copy with { CopyData = new([.. "5\t5\n6\t6\n"u8]) }).ToString());
        Assert.Equal("", Write(connection, "CREATE INDEX ON incoming (u)", "INSERT INTO items TABLE incoming", "COMMIT"));

        Assert.Equal(("6", left), (Write(connection, Count), Write(connection, "SELECT count(*) FROM incoming")));
        Assert.Equal("", Write(connection, Drop));
    }

    [Long]
    [Fact]
    public void The_right_to_write_changes_no_permanent_table()
    {
        var connection = Story.Connect(Europe, "writer", "CREATE TEMP TABLE own (a int)");
        string[] changes =
        [
            "CREATE TABLE t (a int)", "DROP TABLE IF EXISTS items", "DROP TABLE own, items", "ALTER TABLE items ADD x int",
            "CREATE INDEX ON items (n)", "CREATE SCHEMA s", "CREATE TABLE t AS TABLE own", "COMMENT ON TABLE items IS 'x'",
        ];
        foreach (var change in changes)
        {
            Assert.Equal((change, "42501"), (change, Write(connection, change)));
            Assert.Equal((change, "42501"), (change, Write(connection, "BEGIN", "ALTER TABLE own ADD b int", change)));
            Write(connection, "ROLLBACK");
        }

        Assert.Equal("42501", Story.Send(connection, Create, new(RightLevel.Read, Everywhere: null)).State);
    }

    [Fact]
    public void A_block_in_another_region_creates_and_finds_the_tables_of_its_connection()
    {
        var connection = Story.Connect(Europe, "far", "BEGIN; UPDATE items SET n = 1");
        Assert.NotEqual(Europe, connection.Sql.Session.Block!.Transaction!.Node);
        Assert.Equal("1", Story.Send(connection, $"{Create}; CREATE TEMP TABLE batch (a int) ON COMMIT DELETE ROWS; COMMIT; {Count}"));
        Assert.Equal("", Story.Send(connection, "BEGIN; UPDATE public.items SET n = 2"));
        Assert.Equal("7; 0", Story.Send(connection, "INSERT INTO batch TABLE items; TABLE batch; COMMIT; SELECT count(*) FROM batch"));
        Assert.Empty(InCatalog);
    }

    [Long]
    [Fact]
    public void A_block_in_another_region_stores_a_large_write_on_the_node_of_its_connection()
    {
        var connection = Story.Connect(Europe, "far", "BEGIN; UPDATE items SET n = 1; CREATE TEMP TABLE c (id serial, n int UNIQUE)");
        Assert.Equal("COPY 2", Host.Ask(Europe, _ => connection.Sql.CopyAsync("COPY c (n) FROM STDIN", ["5\n", "6\n"])).ToString());
        Assert.Equal("", Story.Send(connection, "CREATE INDEX ON c (id); ALTER TABLE c ALTER n TYPE text; DELETE FROM c WHERE id = 1"));
        Assert.Equal("", Story.Send(connection, "COMMIT"));
        Assert.Equal("2 6; 3", Story.Send(connection, "TABLE c; INSERT INTO c (n) VALUES ('7') RETURNING id"));
        Assert.Equal("0", Story.Send(connection, "SHOW geo.round_trips"));
    }

    [Long]
    [Fact]
    public void Reports_and_all_isolation_levels_work_with_temporary_tables()
    {
        var connection = Story.Connect(
            Europe, "any", "SET geo.isolation_levels = postgresql; CREATE TEMP TABLE own (id serial PRIMARY KEY, n int UNIQUE)");
        string[] statements =
        [
            "INSERT INTO own (n) SELECT id FROM items", "EXPLAIN SELECT * FROM own JOIN items USING (id)", "SHOW CREATE TABLE own",
            "EXPLAIN ANALYZE UPDATE own SET n = -n", "EXPLAIN DELETE FROM own WHERE n = 1", "ANALYZE own", "SELECT xmin FROM own",
            "SELECT pg_total_relation_size('own'), setval('own_id_seq', 50)", "SELECT last_value FROM own_id_seq",
            "SELECT reltuples FROM pg_class WHERE relname = 'own'", "BEGIN; LOCK TABLE own; SELECT * FROM own FOR UPDATE; COMMIT",
            "SELECT * FROM items AS OF SYSTEM TIME '-1ms'", "TRUNCATE own RESTART IDENTITY",
        ];
        Assert.All(statements, text => Assert.Null(Story.Locks.Finish(Story.Locks.Start(connection.Sql, text)).Error));
        Assert.StartsWith($"truncateTable {SqlHost.Database}/pg_temp_", Story.Audited[^1]);
        foreach (var (i, level) in ((string[])["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]).Index())
        {
            var changes = "UPDATE own SET n = n + 10; INSERT INTO own (n) VALUES (1); UPDATE items SET n = n + 1";
            Assert.Equal($"{i + 1}", Story.Send(connection, $"BEGIN ISOLATION LEVEL {level}; {changes}; COMMIT; SELECT max(id) FROM own"));
        }

        Assert.Equal("21; 11; 1", Story.Send(connection, "SELECT n FROM own ORDER BY id"));
    }

    // Snapshots ask only the leaseholders of permanent tables.
    [Long]
    [Theory]
    [InlineData("READ ONLY")]
    [InlineData("ISOLATION LEVEL REPEATABLE READ")]
    public void A_snapshot_has_the_last_writes_to_temporary_tables(string mode)
    {
        var connection = Story.Connect(Europe, "reader", $"SET geo.isolation_levels = postgresql; {Create}");
        for (var rows = 2; rows < 5; rows++)
        {
            Assert.Equal("", Story.Send(connection, "INSERT INTO items VALUES (8)"));
            Assert.Equal("4", Story.Send(connection, $"BEGIN {mode}; SELECT count(*) FROM public.items"));
            Assert.Equal($"{rows}", Story.Send(connection, $"{Count}; COMMIT"));
        }
    }

    [Long]
    [Fact]
    public void The_tables_of_the_previous_release_work_until_the_upgrade_ends_and_are_then_dropped()
    {
        OlderBuild.Keep(Host);
        var (older, far) = (Story.Connect(Europe, "older"), Story.Connect(Europe, "far", "BEGIN; UPDATE items SET n = 1"));
        Assert.Equal(("40001", ""), (Story.Send(far, Create), Story.Send(far, "ROLLBACK")));
        Assert.Equal("1", Story.Send(far, $"BEGIN; UPDATE items SET n = 1; {Create}; COMMIT; {Count}"));

        var settings = new TemporarySchema("pg_temp_7_00ff_0", HasTables: false).AddTo(older.Sql.Session.Settings);
        var create = new SqlBatch(older.Sql.Session with { Settings = settings }, [SimSqlConnection.Command(Create)]);
        Assert.Null(Story.Locks.Finish(Story.Locks.Start(() => older.Sql.SendAsync(create))).Error);
        Host.RunFor(10_000);
        Assert.Equal((1, "1"), (InCatalog.Count(), Story.Send(older, Count)));

        Host.Cluster.Net.Loses = null;
        Host.RunUntil(() => !InCatalog.Any(), 60_000, "the tables of the previous release stay");
        Assert.Equal("1", Story.Send(far, Count));
    }

    [Long]
    [Fact]
    [ShowsPlantedBug(TemporarySchema.BugIgnoresLoss, "Actual: 1; 1; 1; 1")]
    public void A_connection_that_has_lost_its_tables_never_uses_the_permanent_table_instead()
    {
        var session = Story.Connect(Europe, "lost", Create).Sql.Session;
        Host.Crash([new(Europe)]);
        Host.Restart([new(Europe)]);
        Host.RunFor(10_000);
        var connection = Story.Connect(Europe, "again");
        var delete = new SqlBatch(
            connection.Sql.Session with { Settings = session.Settings }, [SimSqlConnection.Command("DELETE FROM items RETURNING 1")]);

        Assert.Equal("55000", Story.Locks.Finish(Story.Locks.Start(() => connection.Sql.SendAsync(delete))).Text);
        Assert.Equal(("55000", ""), (Story.Send(connection, "BEGIN; LOCK TABLE items"), Story.Send(connection, "ROLLBACK")));
        Assert.Equal("55000", Story.Send(connection, "DROP TABLE items"));
        Assert.Equal("4; 1", Story.Send(connection, $"DISCARD TEMP; {Count}; {Create}; {Count}"));
    }

    [Long]
    [Fact]
    public void A_client_that_knows_the_name_of_a_schema_cannot_use_its_tables()
    {
        var owner = Story.Connect(1, "owner", Create).Sql.Session.Settings;
        var (plain, none) = (new SqlSession("other", SqlSession.NoSettings), SqlSession.NoSettings);
        var text = new SqlText(Count, []) { Connection = new("other", owner, 0, [], []) };
        SqlSession[] sessions =
        [
            plain with { Settings = owner },
            plain with { Block = new(0, owner) },
            plain with { Block = new(0, none) { LocalSettings = owner } },
            plain with { Block = new(0, none) { Savepoints = [new("s", 0, owner, none)] } },
        ];

        Assert.All(sessions, session => Assert.Equal(StoreRight.RefusalCode, CodeOf(new ExecuteSqlBatch(
            SqlHost.Database, new(session, [SimSqlConnection.Command(Count)])))));
        Assert.Equal(StoreRight.RefusalCode, CodeOf(new ExecuteSql(SqlHost.Database, text, ReadBound.Strong)));
        Assert.Null(CodeOf(new ExecuteSql(SqlHost.Database, text with { Connection = new("other", none, 0, [], []) }, ReadBound.Strong)));

        string? CodeOf<T>(StoreRequest<T> request)
            where T : class => Host.Ask(2, store => new ClientStore(store).AskAsync(request, SqlHost.Patient, default)).Error?.Code;
    }

    [Long]
    [Fact]
    public void Other_interfaces_have_no_temporary_tables()
    {
        var backups = new BackupStory(880_066);
        var (host, feed) = (backups.Host, new ChangeRequest(SqlHost.Database, null, ChangeStart.Now));
        var page = backups.Do((store, options) => store.ReadChangesAsync(feed, options, default));
        var connection = new SimSqlConnection(host.StoreOf(new(1))!, SqlHost.Database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
        foreach (var text in (string[])[Create, "CREATE TEMP TABLE old AS SELECT 1", "DROP TABLE old"])
        {
            Assert.Null(host.Ask(1, _ => connection.QueryAsync(text)).Error);
        }

        var name = new TableRef(SqlHost.Database, $"{TemporarySchema.Of(connection.Session.Settings)!.Value.Name}.items");
        Assert.Empty(backups.Do((store, options) => store.ListDroppedTablesAsync(name.Database, options, default)).Items);
        Assert.Equal(2, backups.Do((store, options) => store.ListTablesAsync(name.Database, options, default)).Items.Length);
        Assert.Equal("table-not-found", backups.Try((store, how) => store.GetTableAsync(name, ReadBound.Strong, how, default)).Error?.Code);
        Assert.Equal("table-not-found", backups.Try((store, options) => store.DropTableAsync(name, options, default)).Error?.Code);
        Assert.Equal(("0A000", "42P01"), (host.Query(1, Create).State(), host.Query(1, $"TABLE {name.Table}").State()));
        Assert.Equal("0", host.Query(1, "SELECT count(*) FROM pg_class WHERE relpersistence = 't'").Text());

        host.RunFor(10_000);
        feed = feed with { Start = new ChangeStart.After(page.Cursor) };
        Assert.Empty(backups.Do((store, options) => store.ReadChangesAsync(feed, options, default)).Changes);
    }

    [Long]
    [Fact]
    public void Limits_and_forms_that_are_not_built_are_refused()
    {
        var connection = Story.Connect(1, "refused", "CREATE TEMP TABLE t (a int); CREATE TEMP SEQUENCE s");
        string[] forms =
        [
            "CREATE TEMP TABLE u (a int) LOCALITY GLOBAL", "ALTER TABLE t SET LOCALITY GLOBAL", "ALTER SCHEMA pg_temp RENAME TO mine",
            "CREATE TABLE u (a int DEFAULT nextval('s'))", "ALTER TABLE items ALTER n SET DEFAULT nextval('s')",
            "SELECT * FROM t AS OF SYSTEM TIME '-1s'",
        ];
        Assert.All(forms, form => Assert.Equal("0A000", Story.Send(connection, form)));
        Assert.Equal("42704", Story.Send(connection, "SET geo.temporary_schema = 'pg_temp_1_0_0'"));

        var creations = Enumerable.Range(3, TemporaryTables.OfConnectionMax - 2).Select(static i => $"CREATE TEMP TABLE t{i} (a int)");
        Assert.Equal("", Story.Send(connection, $"BEGIN; {string.Join("; ", creations)}"));
        Assert.Equal("54000", Story.Send(connection, "CREATE TEMP SEQUENCE further"));
    }

    [Long]
    [Fact]
    public void A_large_table_is_emptied_at_each_commit()
    {
        var connection = Story.Connect(Europe, "large", "CREATE TEMP TABLE batch (id int PRIMARY KEY) ON COMMIT DELETE ROWS");
        Assert.Equal("", Story.Send(connection, "CREATE TEMP TABLE items AS SELECT generate_series AS id FROM generate_series(1, 6000)"));
        Assert.All([1, 2, 3], _ => Assert.Equal("", Story.Send(connection, "INSERT INTO batch TABLE items")));
        Assert.Equal("", Story.Send(connection, "TRUNCATE items"));
        Host.RunFor(10_000);
        Assert.Equal("0; 0", Story.Send(connection, $"{Count}; SELECT count(*) FROM batch"));
    }

    private SimSqlAnswer Send(PortConnection connection, SqlCommand command) => Story.Locks.Finish(
        Story.Locks.Start(() => connection.Sql.SendAsync(new(connection.Sql.Session, [command]) { Rights = s_writer })));

    // Returns the rows of the statements, or the first SQLSTATE.
    private string Write(PortConnection connection, params string[] texts) =>
        texts.Select(text => Story.Send(connection, text, s_writer).Text).FirstOrDefault(static text => text.Length > 0) ?? "";

    private sealed class ClientStore(IGeoStore store) : GuardedStore(store)
    {
        protected override RequestSource? Source => null;

        protected override IRequestLog? Log => null;

        protected override bool Has(StoreRight needed) => true;

        protected override string Refuse(StoreRight needed) => "refused";

        protected override TransactionBegin WithCaller(TransactionBegin begin) => begin;
    }
}
