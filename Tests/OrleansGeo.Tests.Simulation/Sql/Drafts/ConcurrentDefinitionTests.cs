using OrleansGeo.Localities;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests who waits for whom when a transaction changes tables that others use.</summary>
[Long]
public sealed class ConcurrentDefinitionTests
{
    private const string Update = "UPDATE items SET n = 1 WHERE id = 1";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("CREATE INDEX ON items (n)")]
    [InlineData("ALTER TABLE items ADD extra int")]
    [InlineData("CREATE TABLE notes (item bigint REFERENCES items)")]
    [InlineData("BEGIN; CREATE INDEX ON items (n); COMMIT")]
    [InlineData("BEGIN; ALTER TABLE items DROP region; COMMIT")]
    [InlineData("BEGIN; ALTER TABLE items ALTER n SET NOT NULL; COMMIT")]
    [ShowsPlantedBug(TableUsers.BugFindsNone, "did not wait", "BEGIN; CREATE INDEX ON items (n); COMMIT")]
    [ShowsPlantedBug(DraftCommitter.BugPublishesOpenTables, "did not wait", "BEGIN; ALTER TABLE items DROP region; COMMIT")]
    public void A_change_waits_for_an_open_transaction_instead_of_aborting_it(string change)
    {
        var open = _story.Begin(Europe, Serializable, Update);
        var changed = _story.StartWaiting(_story.Connect(1), change);
        Host.RunFor(8_000);
        Assert.False(changed.IsCompleted, $"{change} did not wait");

        Assert.Equal("", _story.Send(open, "INSERT INTO items (id, n) VALUES (5, 1); COMMIT"));

        Assert.Equal(("", "1; 5"), (_story.Finish(changed).Text, Host.Query(4, "SELECT id FROM items WHERE n = 1 ORDER BY id").Text()));
    }

    [Fact]
    public void Others_write_a_table_until_the_block_that_has_indexed_it_commits()
    {
        var migration = _story.Begin(Europe, Serializable, "CREATE UNIQUE INDEX by_region ON items (region); ALTER TABLE items ADD a int");

        Host.Expect("ok INSERT INTO items (id, region) VALUES (5, 'x')\n42703 SELECT a FROM items");
        Assert.Equal("0", Host.Query(1, "SELECT count(*) FROM pg_indexes WHERE indexname = 'by_region'").Text());
        Assert.Equal("", _story.Send(migration, "COMMIT"));

        Host.Expect("23505 INSERT INTO items (id, region) VALUES (6, 'x')");
    }

    [Theory]
    [InlineData("COMMIT", "23502")]
    [InlineData("ROLLBACK", null)]
    [ShowsPlantedBug(DraftHolds.BugSkipsFence, "did not wait", "COMMIT", "23502")]
    public void A_write_waits_for_the_block_that_has_tested_the_rows(string end, string? state)
    {
        var migration = _story.Begin(Europe, Serializable, "ALTER TABLE items ALTER n SET NOT NULL");
        var write = _story.StartWaiting(_story.Connect(1), "INSERT INTO items (id) VALUES (5)");
        var block = _story.StartWaiting(_story.Connect(4), "BEGIN; INSERT INTO items (id) VALUES (6); COMMIT");
        Assert.Equal("55P03", _story.Send(_story.Connect(2), "SET lock_timeout = 200; TABLE items"));

        Assert.Equal("", _story.Send(migration, end));

        Assert.Equal((state, state), (_story.Finish(write).State, _story.Finish(block).State));
    }

    [Fact]
    [ShowsPlantedBug(BlockTables.BugUsesOpenTable, "did not wait")]
    public void No_write_falls_between_the_copy_of_a_column_and_its_drop()
    {
        var migration = _story.Begin(1, ReadCommitted, "ALTER TABLE items ADD m bigint; UPDATE items SET m = n");
        var write = _story.StartWaiting(_story.Connect(2), "INSERT INTO items (id, n) VALUES (5, 5)");

        Assert.Equal("", _story.Send(migration, "ALTER TABLE items DROP n; COMMIT"));

        Assert.Equal("42703", _story.Finish(write).State);
    }

    [Fact]
    [ShowsPlantedBug(DraftHolds.BugHoldsChangedTable, "Expected: 40001")]
    public void A_block_cannot_take_a_table_that_was_changed_since_it_wrote_it()
    {
        var block = _story.Begin(1, Serializable, "INSERT INTO items (id) VALUES (5)");
        var forbidden = Ok(Host.Ask(1, store => store.ForbidNullAsync(Items, "n", SqlHost.Patient, default)));
        Host.RunUntil(() => Host.Cluster.View.Operations[forbidden.Id].HasEnded, 30_000, "the operation does not end");

        Assert.Equal("40001", _story.Send(block, "ALTER TABLE items ADD extra int; COMMIT"));
    }

    [Theory]
    [InlineData("ALTER TABLE items ALTER n SET DEFAULT 3")]
    [InlineData("BEGIN; ALTER TABLE items ALTER n SET DEFAULT 3; COMMIT")]
    public void Two_changes_of_one_table_take_turns(string second)
    {
        var first = _story.Begin(Europe, Serializable, "ALTER TABLE items ADD extra int DEFAULT 2");
        var waiting = _story.StartWaiting(_story.Connect(1), second);
        Assert.Equal("55P03", _story.Send(_story.Connect(2), $"SET lock_timeout = 200; {second}"));

        Assert.Equal(("", ""), (_story.Send(first, "COMMIT"), _story.Finish(waiting).Text));

        Assert.Equal("3 2", Host.Query(4, "INSERT INTO items (id) VALUES (5) RETURNING n, extra").Text());
    }

    [Fact]
    [ShowsPlantedBug(DraftGate.BugIgnoresHolds, "Expected: 3 2")]
    public void A_change_by_REST_is_not_overwritten_by_the_block_that_holds_its_table()
    {
        var block = _story.Begin(Europe, Serializable, "ALTER TABLE items ADD extra int DEFAULT 2");
        var alteration = new TableAlteration.SetDefault("n", Datum.FromInt64(3), null);
        var altered = _story.Start(() => Host.StoreOf(new(1))!.AlterTableAsync(Items, alteration, SqlHost.Patient, default));
        Host.RunFor(1_000);

        Assert.Equal(("", true), (_story.Send(block, "COMMIT"), _story.Finish(altered).IsOk));

        Assert.Equal("3 2", Host.Query(4, "INSERT INTO items (id) VALUES (5) RETURNING n, extra").Text());
    }

    [Theory]
    [InlineData("")]
    [InlineData("INSERT INTO fresh VALUES (2)")]
    [ShowsPlantedBug(DraftPublication.BugIgnoresNames, "Expected: 40001", "INSERT INTO fresh VALUES (2)")]
    public void The_second_of_two_tables_with_one_name_fails_its_commit(string rows)
    {
        var first = _story.Begin(1, Serializable, "CREATE TABLE fresh (a int); INSERT INTO fresh VALUES (1)");
        var second = _story.Begin(Europe, Serializable, $"CREATE TABLE fresh (b int); {Update}; {rows}");

        Assert.Equal("", _story.Send(first, "COMMIT"));
        Assert.Equal("40001", _story.Send(second, "COMMIT"));

        Assert.Equal(("1", "0; 0; 0; 0"), (Host.Query(4, "SELECT a FROM fresh").Text(), _story.Values()));
    }

    [Theory]
    [InlineData("ALTER TABLE items ADD a int", "ALTER TABLE zonal ADD b int", "ALTER TABLE zonal ADD a int", "ALTER TABLE items ADD b int")]
    [InlineData(Update, "TABLE items", "ALTER TABLE items ALTER n SET NOT NULL", "ALTER TABLE items ADD b int")]
    [InlineData("INSERT INTO zonal VALUES ('k')", Update, "ALTER TABLE items ALTER n SET NOT NULL", "INSERT INTO zonal VALUES ('k')")]
    [InlineData("ALTER TABLE items ALTER n SET NOT NULL", "INSERT INTO zonal VALUES ('k')", "INSERT INTO zonal VALUES ('k')", Update)]
    [ShowsPlantedBug(
        TableWait.BugFindsNoDeadlock, "the deadlock was not found", "ALTER TABLE items ADD a int", "ALTER TABLE zonal ADD b int",
        "ALTER TABLE zonal ADD a int", "ALTER TABLE items ADD b int")]
    public void One_of_two_transactions_in_a_deadlock_fails(string firstOfA, string firstOfB, string nextOfA, string nextOfB)
    {
        var (a, b) = (_story.Begin(1, ReadCommitted, firstOfA), _story.Begin(Europe, ReadCommitted, firstOfB));
        var ends = new[] { _story.StartWaiting(a, $"{nextOfA}; COMMIT"), _story.Start(b, $"{nextOfB}; COMMIT") };

        Host.RunUntil(() => ends.All(static end => end.IsCompleted), 10_000, "the deadlock was not found");

        Assert.Equal([null, "40P01"], ends.Select(end => _story.Finish(end).State).Order());
    }

    [Theory]
    [InlineData("")]
    [InlineData("SAVEPOINT s")]
    public void A_change_that_gives_up_waiting_leaves_the_others_alone(string savepoint)
    {
        var open = _story.Begin(Europe, Serializable, Update);
        var migration = _story.Begin(1, Serializable, $"SET lock_timeout = 500; {savepoint}");
        Assert.Equal("55P03", _story.Send(migration, "ALTER TABLE items ALTER n SET NOT NULL"));
        Assert.Equal("0", _story.Send(_story.Connect(2), "BEGIN; SELECT n FROM items WHERE id = 2; COMMIT"));

        Assert.Equal(("", "1; 1; 0; 0"), (_story.Send(open, "UPDATE items SET n = 1 WHERE id = 2; COMMIT"), _story.Values()));
    }

    [Fact]
    public void A_change_on_another_node_stops_when_its_connection_has_given_up()
    {
        _story.Begin(2, Serializable, Update);
        var migration = _story.Begin(Europe, Serializable, "TABLE zonal; SET statement_timeout = 500; SAVEPOINT s");
        Assert.Equal("57014", _story.Send(migration, "ALTER TABLE items ALTER n SET NOT NULL"));

        Assert.Equal("0", _story.Send(_story.Connect(3), "BEGIN; SELECT n FROM items WHERE id = 2; COMMIT"));
    }

    [Theory]
    [InlineData("SELECT count(*) FROM items")]
    [InlineData("SELECT FROM zonal FOR UPDATE; CREATE TABLE kept (id bigint); INSERT INTO kept SELECT id FROM items")]
    [ShowsPlantedBug(DraftCommitter.BugKeepsTimestamp, "Expected: 40001", "SELECT count(*) FROM items")]
    public void A_block_does_not_drop_a_row_that_it_has_not_seen(string read)
    {
        Ok(Host.Query(1, "INSERT INTO zonal VALUES ('k')"));
        var migration = _story.Begin(1, Serializable, $"{read}; DROP TABLE items");
        Ok(Host.Query(2, "INSERT INTO items (id) VALUES (5)"));

        Assert.Equal("40001", _story.Send(migration, "COMMIT"));
    }

    [Theory]
    [InlineData("CREATE INDEX IF NOT EXISTS by_n ON items (n)")]
    [InlineData("BEGIN; CREATE INDEX IF NOT EXISTS by_n ON items (n); COMMIT")]
    public void An_index_that_is_not_committed_does_not_count_as_existing(string create)
    {
        var first = _story.Begin(Europe, Serializable, "CREATE INDEX by_n ON items (n)");
        var second = _story.StartWaiting(_story.Connect(1), create);
        var add = new IndexWork.Add(new("by_n", ["n"]));
        var third = Host.Ask(2, store => store.WorkOnIndexAsync(Items, add, new(TimeSpan.FromSeconds(1)), default));

        Assert.Equal(("", ""), (_story.Send(first, "ROLLBACK"), _story.Finish(second).Text));

        Assert.Equal((GeoErrorKind.DeadlineExceeded, 2), (third.Error?.Kind, Host.TableOf("items").Spec.Indexes.Length));
    }

    [Fact]
    public void A_statement_that_has_waited_finds_the_new_table_of_its_name()
    {
        var replacement = _story.Begin(1, Serializable, "DROP TABLE items; CREATE TABLE items ()");
        var drop = _story.StartWaiting(_story.Connect(2), "DROP TABLE IF EXISTS items");

        Assert.Equal(("", ""), (_story.Send(replacement, "COMMIT"), _story.Finish(drop).Text));

        Host.Expect("42P01 TABLE items");
    }

    [Fact]
    public void The_validation_of_a_foreign_key_leaves_its_tables_open()
    {
        const string Validate = "ALTER TABLE notes VALIDATE CONSTRAINT k";
        Ok(Host.Define("CREATE TABLE notes (item bigint); INSERT INTO notes VALUES (1), (7); "
            + "ALTER TABLE notes ADD CONSTRAINT k FOREIGN KEY (item) REFERENCES items NOT VALID"));
        Assert.Equal("23503", _story.Send(_story.Connect(1), $"BEGIN; {Validate}"));
        Ok(Host.Query(1, "DELETE FROM notes WHERE item = 7"));
        var migration = _story.Begin(Europe, Serializable, Validate);

        Host.Expect("ok INSERT INTO notes VALUES (2)\n23503 DELETE FROM items WHERE id = 2");

        Assert.Equal(("", true), (_story.Send(migration, "COMMIT"), Host.TableOf("notes").Spec.ForeignKeys[0].Valid));
    }

    [Fact]
    public void The_undo_of_the_drop_of_a_database_brings_back_a_table_that_was_held()
    {
        var migration = _story.Begin(Europe, Serializable, "ALTER TABLE items ADD extra int; UPDATE items SET n = 1");
        Ok(Host.Define("DROP DATABASE geo WITH (FORCE)"));
        Assert.NotEqual("", _story.Send(migration, "COMMIT"));
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");

        Ok(Host.Ask(1, store => store.UndropDatabaseAsync(SqlHost.Database, null, SqlHost.Patient, default)));

        Assert.Equal(("0; 0; 0; 0", 4), (_story.Values(), Host.TableOf("items").Spec.Columns.Length));
    }
}
