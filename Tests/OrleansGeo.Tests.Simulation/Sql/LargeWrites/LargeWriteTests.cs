using OrleansGeo.Localities;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;

using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.LargeWrites;

/// <summary>Tests writes that are stored before their commit. A COPY in pieces is one, however short it is.</summary>
public sealed class LargeWriteTests
{
    private const string CopyItems = "COPY items (id, u, n) FROM STDIN CSV";
    private const string CopyChildren = "COPY c FROM STDIN CSV";
    private const string Children = "CREATE TABLE c (id int PRIMARY KEY, p bigint REFERENCES items)";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private string Ids => Host.Query(Europe, "SELECT id FROM items ORDER BY id").Text();

    [Fact]
    public void A_COPY_in_pieces_is_one_statement_that_others_see_whole()
    {
        var before = Host.Query(1, "TABLE items").Meta.ReadTimestamp!.Value;
        var loader = _story.Begin(Europe, ReadCommitted, "UPDATE items SET n = 7 WHERE id = 1");
        Assert.Equal("COPY 3", Copy(loader, CopyItems, "5,5,", "1\n6,6,1\n7", ",7,1\n"));
        var reader = _story.StartWaiting(_story.Connect(1), "SELECT sum(n) FROM items");

        Assert.Equal("6", _story.Send(loader, "DELETE FROM items WHERE u = 5; SELECT count(*) FROM items; COMMIT"));

        Assert.Equal(("9", "1; 2; 3; 4; 6; 7"), (_story.Finish(reader).Text, Ids));
        Assert.Equal("4 0", Host.Query(1, "SELECT count(*), sum(n) FROM items", new ReadBound.At(before)).Text());
    }

    [Theory]
    [Long]
    [InlineData("6,5,0\n", "23505", "Key (u)=(5) already exists.")]
    [InlineData("1,6,0\n", "23505", "Key (id)=(1) already exists.")]
    [InlineData("6,6\n", "22P04", "line 2")]
    public void An_error_in_a_later_piece_leaves_nothing(string last, string state, string detail)
    {
        var answer = _story.Finish(_story.Start(() => _story.Connect(1).CopyAsync(CopyItems, ["5,5,0\n", last])));

        Assert.Equal((state, "1; 2; 3; 4"), (answer.State, Ids));
        Assert.Contains(detail, answer.Error!.Facts!.GetValueOrDefault(SqlFacts.Detail, answer.Error.Detail), StringComparison.Ordinal);
        Host.RunUntil(() => Host.Cluster.View is { Drafts.IsEmpty: true, Dropped.IsEmpty: true }, 600_000, "the copy of the table stays");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LargeStep.BugPlansBeforeHold, "40001")]
    public void Loads_that_begin_together_take_turns()
    {
        var loads = ScenarioHost.NodesOf(ScenarioHost.Home).Select(node =>
        {
            var (connection, id) = (_story.Connect(node.Value), 10 * node.Value);
            return _story.Start(() => connection.CopyAsync(CopyItems, [$"{id},{id},0\n", $"{id + 1},{id + 1},0\n"]));
        }).ToArray();

        Assert.Equal("COPY 2, COPY 2, COPY 2", string.Join(", ", loads.Select(load => _story.Finish(load))));
        Assert.Equal("10", Host.Query(1, "SELECT count(*) FROM items").Text());
    }

    [Fact]
    [Long]
    public void A_load_whose_node_crashes_leaves_the_table_as_it_was()
    {
        var loader = _story.Begin(_story.Followers[0], Serializable);
        Assert.Equal("COPY 2", Copy(loader, CopyItems, "5,5,0\n", "6,6,0\n"));

        Host.Crash([new(_story.Followers[0])]);

        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 60_000, "the table stays closed");
        Assert.Equal("1; 2; 3; 4", Ids);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(PrivateTables.BugIgnoresSavepoints, "Expected: 1; 2; 3; 4; 5; 6")]
    public void A_savepoint_returns_to_the_rows_of_an_earlier_load()
    {
        var loader = _story.Begin(1, Serializable, "DELETE FROM items WHERE id = 4; SAVEPOINT first");
        Copy(loader, CopyItems, "4,4,0\n", "9,9,0\n");
        Assert.Equal("3", _story.Send(loader, "ROLLBACK TO first; SELECT count(*) FROM items"));
        Copy(loader, CopyItems, "4,4,0\n5,5,0\n", "6,6,0\n");
        _story.Send(loader, "SAVEPOINT second");
        Copy(loader, CopyItems, "7,7,0\n", "8,8,0\n");

        Assert.Equal("", _story.Send(loader, "ROLLBACK TO second; COMMIT"));
        Assert.Equal("1; 2; 3; 4; 5; 6", Ids);
    }

    [Fact]
    [Long]
    public void A_write_before_a_savepoint_commits_although_a_load_was_undone()
    {
        var loader = _story.Begin(1, ReadCommitted, "DELETE FROM items WHERE id = 4; SAVEPOINT first");
        Copy(loader, CopyItems, "4,4,0\n", "9,9,0\n");

        Assert.Equal(("", "1; 2; 3"), (_story.Send(loader, "ROLLBACK TO first; COMMIT"), Ids));
    }

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(PrivateTables.BugLeavesParentOpen, "did not wait", true)]
    public void The_deletion_of_a_parent_waits_for_loaded_children(bool isNewTable)
    {
        _ = isNewTable ? null : Ok(Host.Query(1, Children));
        var loader = _story.Begin(1, ReadCommitted, isNewTable ? Children : "");
        Assert.Equal("COPY 2", Copy(loader, CopyChildren, "1,1\n", "2,2\n"));

        var deletion = _story.StartWaiting(_story.Connect(Europe), "DELETE FROM items WHERE id = 2");

        Assert.Equal(("", "23503"), (_story.Send(loader, "COMMIT"), _story.Finish(deletion).Text));
    }

    [Theory]
    [Long]
    [InlineData("2,3\n3,1\n", "COPY 3")]
    [InlineData("2,3\n", "23503")]
    [ShowsPlantedBug(LargeWrite.BugSkipsOwnReferences, "Expected: 23503", "2,3\n", "23503")]
    public void A_row_may_refer_to_one_of_a_later_piece(string last, string answer)
    {
        Ok(Host.Query(1, "CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES c)"));

        Assert.Equal(answer, Copy(_story.Connect(1), CopyChildren, "1,2\n", last));
    }

    [Theory]
    [Long]
    [InlineData("INSERT INTO c VALUES (9, 9)", "2,2\n", "54000")]
    [InlineData("", "2,9\n", "54000")]
    [InlineData("INSERT INTO c VALUES (9, 9); INSERT INTO items (id) VALUES (9)", "2,9\n", "COPY 2")]
    [ShowsPlantedBug(PrivateTables.BugSkipsDeferred, "Expected: 54000", "INSERT INTO c VALUES (9, 9)", "2,2\n", "54000")]
    public void Deferred_keys_must_hold_when_their_rows_are_stored(string first, string last, string answer)
    {
        var loader = _story.Begin(1, Serializable, $"{Children[..^1]} INITIALLY DEFERRED); {first}");

        Assert.Equal(answer, Copy(loader, CopyChildren, "1,1\n", last));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ClosedReads.BugTrustsLocks, "Expected: 40001")]
    public void A_lock_that_another_took_before_the_load_ends_the_transaction()
    {
        const string Lock = "SELECT FROM items WHERE id = 4 FOR UPDATE";
        var node = _story.Followers[0];
        var loser = _story.Begin(node, ReadCommitted, Lock);
        Host.Crash([Host.LeaseholderOf(Items)]);
        Assert.Equal("", _story.Send(_story.Begin(node, ReadCommitted, Lock), "COMMIT"));

        Assert.Equal("40001", Copy(loser, CopyItems, "5,5,0\n", "6,6,0\n"));
    }

    [Theory]
    [Long]
    [InlineData(Serializable, "40001")]
    [InlineData(ReadCommitted, "")]
    [ShowsPlantedBug(FrozenReads.BugForgetsSources, "Expected: 40001", Serializable, "40001")]
    public void The_source_of_a_large_write_stays_open_and_counts_as_read(string level, string commit)
    {
        var loader = _story.Begin(1, level, "CREATE TABLE t AS SELECT id, repeat('x', 100000) FROM items, generate_series(1, 90)");
        Assert.Equal(0, _story.CountLocks());

        Ok(Host.Query(Europe, "DELETE FROM items WHERE id = 1"));

        Assert.Equal(commit, _story.Send(loader, "COMMIT"));
    }

    [Theory]
    [Long]
    [InlineData("", true)]
    [InlineData("BEGIN; TABLE t", false)]
    public void A_load_replaces_an_empty_table_unless_it_would_wait_for_another_transaction(string other, bool isReplaced)
    {
        Ok(Host.Query(1, "CREATE TABLE t (id int PRIMARY KEY)"));
        var reader = _story.Connect(2);
        _story.Send(reader, other);

        Assert.Equal("", _story.Send(_story.Connect(1), "INSERT INTO t SELECT generate_series(1, 10001)"));

        var table = Host.Cluster.View.FindTable(new(SqlHost.Database, "t"))!.Info;
        Assert.Equal(("10001", isReplaced), (Host.Query(1, "SELECT count(*) FROM t").Text(), table.Lineage is not null));
        Assert.Equal("", _story.Send(reader, "COMMIT"));
    }

    [Theory]
    [Long]
    [InlineData("CREATE TABLE t (id serial PRIMARY KEY, n int)", "")]
    [InlineData("SELECT 1", "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, n int); ")]
    public void The_values_that_a_load_took_before_it_became_large_leave_no_gap(string before, string first)
    {
        Ok(Host.Query(1, before));

        Assert.Equal("", _story.Send(_story.Connect(Europe), $"{first}INSERT INTO t (n) SELECT generate_series(1, 12000)"));

        Assert.Equal("12000", Host.Query(1, "SELECT count(*) FROM t WHERE id = n").Text());
        Assert.Equal("12001", Host.Query(1, "INSERT INTO t (n) VALUES (0) RETURNING id").Text());
        Assert.NotEqual(HlcTimestamp.Zero, Host.Cluster.View.FindTable(new(SqlHost.Database, "t"))!.Info.FilledAt);
    }

    [Fact]
    [Long]
    public void A_load_that_fits_into_memory_keeps_its_checks_deferred()
    {
        var loader = _story.Begin(1, Serializable, $"{Children[..^1]} INITIALLY DEFERRED)");
        Assert.Equal("", _story.Send(loader, "INSERT INTO c SELECT generate_series(1, 10001), 9"));

        Assert.Equal("", _story.Send(loader, "INSERT INTO items (id) VALUES (9); COMMIT"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(DraftPublication.BugShowsLoadEarly, "Expected: 40001")]
    public void The_loaded_rows_of_a_new_table_are_not_seen_without_the_rest_of_their_transaction()
    {
        var loader = _story.Begin(1, Serializable, "CREATE TABLE c (id int PRIMARY KEY, p int)");
        Copy(loader, CopyChildren, "1,1\n", "2,2\n");
        Host.RunFor(1_000);
        var reader = _story.Begin(2, Serializable, "SELECT n FROM items WHERE id = 1");

        Assert.Equal("", _story.Send(loader, "UPDATE items SET n = 1 WHERE id = 1; COMMIT"));

        Assert.Equal("40001", _story.Send(reader, "SELECT count(*) FROM c"));
    }

    [Fact]
    [Long]
    public void Statements_write_more_rows_than_a_transaction_keeps_in_memory()
    {
        var (rows, connection) = (TransactionLimits.OfStatements.RowsMax + 10_000, _story.Connect(1));
        Ok(Host.Query(1, "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (0, 0)"));

        Assert.Equal($"INSERT {rows}", Run($"INSERT INTO t SELECT i, 0 FROM generate_series(1, {rows}) i"));
        Assert.Equal($"UPDATE {rows}; {rows}", Run("UPDATE t SET n = n + 1 WHERE id > 0; SELECT sum(n) FROM t"));
        Assert.Equal(($"DELETE {rows}", "0 0"), (Run("DELETE FROM t WHERE n = 1"), Run("TABLE t")));

        string Run(string text) => _story.Finish(_story.Start(connection, text)).ToString();
    }

    [Theory]
    [Long]
    [InlineData("", "SERIALIZABLE READ ONLY")]
    [InlineData("SET geo.isolation_levels = postgresql", "REPEATABLE READ")]
    [ShowsPlantedBug(ReadBeforeLoad.BugMovesUp, "Expected: 4; 0", "", "SERIALIZABLE READ ONLY")]
    public void A_snapshot_from_before_two_loads_keeps_its_rows(string setting, string level)
    {
        var reader = _story.Connect(Europe);
        _story.Send(reader, setting);
        Assert.Equal("0", _story.Send(reader, $"BEGIN ISOLATION LEVEL {level}; SELECT count(*) FROM zonal"));

        Ok(Host.Query(1, "INSERT INTO zonal VALUES ('a', 'b')"));
        Assert.Equal("COPY 2", Copy(_story.Connect(1), CopyItems, "5,5,0\n", "6,6,0\n"));
        Assert.Equal("COPY 2", Copy(_story.Connect(1), CopyItems, "7,7,0\n", "8,8,0\n"));

        Assert.Equal("4; 0", _story.Send(reader, "SELECT count(*) FROM items WHERE u > 0; SELECT count(*) FROM zonal; COMMIT"));
    }

    [Fact]
    [Long]
    public void A_snapshot_that_has_read_a_table_before_its_load_cannot_write_it()
    {
        var reader = _story.Connect(1);
        _story.Send(reader, "SET geo.isolation_levels = postgresql");
        _story.Send(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE zonal");
        Copy(_story.Connect(1), CopyItems, "5,5,0\n", "6,6,0\n");

        Assert.Equal(("4", "40001"), (_story.Send(reader, "SELECT count(*) FROM items"), _story.Send(reader, "UPDATE items SET n = 1")));
    }

    [Fact]
    [Long]
    public void Many_rows_with_one_unique_value_fail_after_few_log_entries()
    {
        Ok(Host.Query(1, "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE)"));
        var node = Host.NodeOf(new(1));
        var before = node.Counters.Applied;

        var answer = _story.Finish(_story.Start(_story.Connect(1), "INSERT INTO t SELECT i, 0 FROM generate_series(1, 12000) i"));

        Assert.Equal(("23505", "Key (u)=(0) already exists."), (answer.State, answer.Error!.Facts![SqlFacts.Detail]));
        Assert.InRange(node.Counters.Applied - before, 1, 200);
    }

    [Fact]
    [Long]
    public void Rows_without_a_key_are_stored_in_the_order_of_their_load()
    {
        var pieces = Enumerable.Range(1, 20).Chunk(7).Select(static some => string.Concat(some.Select(static id => $"{id},0\n")));
        Ok(Host.Query(1, "CREATE TABLE c (id int, p int)"));

        Assert.Equal("COPY 20", Copy(_story.Connect(1), CopyChildren, [.. pieces]));

        Assert.Equal(string.Join("; ", Enumerable.Range(1, 20)), Host.Query(1, "SELECT id FROM c ORDER BY rowid").Text());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LargeWrite.BugKeepsEntries, "23503")]
    public void A_later_chunk_finds_a_parent_by_the_unique_value_of_an_earlier_one()
    {
        const int RowBytes = 500_000;
        var rows = (TransactionLimits.OfStatements.BytesMax / RowBytes) + 1;
        Ok(Host.Query(1, "CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE, t text); CREATE TABLE c (u int REFERENCES p (u))"));

        var answer = _story.Finish(_story.Start(
            _story.Connect(1),
            $"WITH parents AS (INSERT INTO p SELECT i, i, repeat('x', {RowBytes}) FROM generate_series(0, {rows}) i RETURNING u) "
            + "INSERT INTO c SELECT min(u) FROM parents"));

        Assert.Equal("INSERT 1", answer.ToString());
    }

    [Fact]
    [Long]
    public void A_table_whose_rows_expire_takes_no_large_write()
    {
        Host.Create(new("c", [new("id", DatumType.Int64), new("p", DatumType.Int64)], ["id"], SqlHost.LocalityOf("regional"))
        {
            Expiry = new(Column: null, TimeSpan.FromDays(1)),
        });

        Assert.Equal("54000", Copy(_story.Connect(1), CopyChildren, "1,1\n", "2,2\n"));
    }

    private string Copy(SimSqlConnection connection, string text, params string[] pieces) =>
        _story.Finish(_story.Start(() => connection.CopyAsync(text, pieces))).ToString();
}
