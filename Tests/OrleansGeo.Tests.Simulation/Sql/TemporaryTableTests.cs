using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Schema.Operations;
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

    private SystemView View => Host.NodeOf(new(1)).System;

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
        var ranges = View.RangesByStart.Count;
        var first = Story.Connect(1, "first", $"BEGIN; {Create}");
        var (second, other) = (Story.Connect(1, "second", "CREATE TEMP TABLE items AS VALUES (8), (9)"), Story.Connect(1, "other"));
        Assert.Equal("", Story.Send(first, "COMMIT"));
        Assert.Equal(["1", "2", "4", "1"], new[] { first, second, other, first }.Select(one => Story.Send(one, Count)));
        var name = TemporaryTables.In(View).First().Info.Spec.Name;
        Assert.Equal("42P01", Story.Send(other, $"TABLE {name}"));
        Assert.Equal("3F000", Story.Send(other, $"DROP TABLE {name}"));
        Assert.Equal("1", Story.Send(first, "SELECT count(*) FROM pg_class WHERE relname = 'items' AND relpersistence = 't'"));

        Story.Locks.Finish(Story.Locks.Start(first.Sql.CloseAsync));
        Host.RunFor(3_000);
        Assert.Equal((1, "2"), (TemporaryTables.In(View).Count(), Story.Send(second, Count)));
        Assert.Equal("4", Story.Send(second, $"DISCARD ALL; {Count}"));
        Host.RunUntil(() => View.RangesByStart.Count == ranges && View.Dropped.IsEmpty, 20_000, "ranges of temporary tables stay");
    }

    [Long]
    [Fact]
    public void A_connection_continues_after_another_has_dropped_its_only_view()
    {
        var (owner, other) = (Story.Connect(1, "owner"), Story.Connect(Europe, "other"));
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal("", Story.Send(owner, "CREATE TABLE source (id int); CREATE TEMP VIEW items AS TABLE source"));
            Assert.Equal("", Story.Send(other, "DROP TABLE source CASCADE"));
            Assert.Equal("4", Story.Send(owner, Count));
        }

        Assert.Single(TemporaryTables.In(View));
        Story.Locks.Finish(Story.Locks.Start(owner.Sql.CloseAsync));
        Host.RunUntil(() => !TemporaryTables.In(View).Any(), 20_000, "a record of the connection stays");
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

    [Long]
    [Fact]
    public void The_rows_are_near_the_connection_and_a_discard_asks_no_other_node()
    {
        var connection = Story.Connect(Europe, "near", $"{Create}; CREATE TEMP SEQUENCE s");
        Assert.All(TemporaryTables.In(View), table => Assert.Equal(ScenarioHost.RegionOf(new(Europe)), table.Info.HomeRegion));
        Assert.Equal(("1", "0"), (Story.Send(connection, Count), Story.Send(connection, "SHOW geo.round_trips")));
        Assert.Equal(("", "0"), (Story.Send(connection, "INSERT INTO items VALUES (8)"), Story.Send(connection, "SHOW geo.round_trips")));

        Host.Cluster.Network.Partition(WanSide.Nodes(new NodeId(Europe)), CutDirection.Both);
        Assert.Equal("", Story.Send(connection, "DISCARD ALL"));
    }

    [Long]
    [Fact]
    public void A_block_in_another_region_creates_and_finds_the_tables_of_its_connection()
    {
        var connection = Story.Connect(Europe, "far", "BEGIN; UPDATE items SET n = 1");
        Assert.NotEqual(Europe, connection.Sql.Session.Block!.Transaction!.Node);
        Assert.Equal("1", Story.Send(connection, $"{Create}; CREATE TEMP TABLE batch (a int) ON COMMIT DELETE ROWS; COMMIT; {Count}"));
        Assert.Equal("", Story.Send(connection, "BEGIN; UPDATE public.items SET n = 2"));
        Assert.Equal("7; 0", Story.Send(connection, "INSERT INTO batch TABLE items; TABLE batch; COMMIT; SELECT count(*) FROM batch"));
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
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_tables_of_a_crashed_node_are_dropped(bool restarts)
    {
        Story.Connect(Europe, "lost", $"{Create}; COMMIT; BEGIN; CREATE TEMP TABLE open AS TABLE items; ALTER TABLE items ADD n int");
        Host.Crash([new(Europe)]);
        Host.Restart(restarts ? [new(Europe)] : []);

        var waitMs = 30_000 + (restarts ? 0 : (long)TemporaryTableCleanup.SilenceMax.TotalMilliseconds);
        Host.RunUntil(() => !TemporaryTables.In(View).Any() && View.Dropped.IsEmpty, waitMs, "temporary tables stay");
    }

    [Long]
    [Theory]
    [InlineData(30_000, "1")]
    [InlineData(320_000, "55000")]
    [ShowsPlantedBug(TemporarySchema.BugIgnoresLoss, "Actual: 1; 1; 1; 1", 320_000, "55000")]
    public void A_connection_that_was_cut_off_never_uses_the_permanent_table_instead(int cutMs, string counted)
    {
        var connection = Story.Connect(Europe, "cut", Create);
        Host.Cluster.Network.Partition(WanSide.Nodes(new NodeId(Europe)), CutDirection.Both);
        Host.RunFor(cutMs);
        Host.Cluster.Network.HealAll();
        Host.RunFor(10_000);

        Assert.Equal(counted, Story.Send(connection, "DELETE FROM items RETURNING 1"));
        Assert.Equal(counted == "1" ? "" : counted, Story.Send(connection, "BEGIN; LOCK TABLE items"));
        Assert.Equal("", Story.Send(connection, "ROLLBACK"));
        Assert.Equal(counted == "1" ? "" : counted, Story.Send(connection, "DROP TABLE items"));
        Assert.Equal("4", Story.Send(connection, $"DISCARD TEMP; {Count}"));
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
        Assert.Null(CodeOf(new ExecuteSqlBatch(SqlHost.Database, new(plain, [SimSqlConnection.Command(Count)]))));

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

        var name = new TableRef(SqlHost.Database, TemporaryTables.In(host.NodeOf(new(1)).System).Single().Info.Spec.Name);
        Assert.Empty(backups.Do((store, options) => store.ListDroppedTablesAsync(name.Database, options, default)).Items);
        Assert.Equal(2, backups.Do((store, options) => store.ListTablesAsync(name.Database, options, default)).Items.Length);
        Assert.Equal("table-not-found", backups.Try((store, how) => store.GetTableAsync(name, ReadBound.Strong, how, default)).Error?.Code);
        Assert.Equal("table-not-found", backups.Try((store, options) => store.DropTableAsync(name, options, default)).Error?.Code);
        Assert.Equal(("0A000", "42P01"), (host.Query(1, Create).State(), host.Query(1, $"TABLE {name.Table}").State()));
        Assert.Equal("0", host.Query(1, "SELECT count(*) FROM pg_class WHERE relpersistence = 't'").Text());
        backups.BackUp(BackupStory.Spec("full"));
        backups.End(backups.BeginRestore("full", "other"));
        Assert.Single(TemporaryTables.In(host.NodeOf(new(1)).System));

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
