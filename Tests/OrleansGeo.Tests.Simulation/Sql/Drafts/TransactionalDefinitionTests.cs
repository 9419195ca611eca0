using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests the changes of the schema in the transaction of one connection, which is far from its tables.</summary>
public sealed class TransactionalDefinitionTests
{
    private const string Migration = """
        ALTER TABLE items ADD cents bigint; UPDATE items SET cents = u * 100; ALTER TABLE items ALTER cents SET NOT NULL, DROP n;
        CREATE TABLE notes (id int PRIMARY KEY, item bigint REFERENCES items); INSERT INTO notes VALUES (1, 1);
        CREATE UNIQUE INDEX by_cents ON items (cents); DROP TABLE zonal; ALTER TABLE regional RENAME TO zonal
        """;

    private const string Tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1";

    // The first statement decides where the block runs: a read of rows takes it to their region.
    private const string AtHome = "SELECT FROM items WHERE id = 1";

    private readonly LockStory _story = new();
    private readonly SqlClientSession _far;

    public TransactionalDefinitionTests() => _far = new(Host, LockStory.Europe);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_migration_that_fails_leaves_nothing_and_its_repetition_takes_effect_once()
    {
        var before = Host.ShowCreate("items");
        Assert.Equal("23505", _far.Query($"BEGIN; {Migration}; UPDATE items SET cents = 1").State);
        Assert.Empty(_far.Query("ROLLBACK").Results.Single().Notices);
        Assert.Equal((before, "items; regional; zonal"), (Host.ShowCreate("items"), Host.Query(1, Tables).Text()));

        Assert.Null(_far.Query($"BEGIN; {Migration}; COMMIT").State);

        Assert.Equal("items; notes; zonal; 3", Host.Query(4, $"{Tables}; SELECT id FROM items WHERE cents = 300").Text());
        Host.Expect("23505 INSERT INTO items (id, cents) VALUES (9, 100)\n23503 DELETE FROM items WHERE id = 1");
    }

    [Theory]
    [Long]
    [InlineData("")]
    [InlineData(AtHome)]
    public void A_savepoint_brings_back_definitions_and_rows(string first)
    {
        Assert.Null(_far.Query($"BEGIN; {first}; ALTER TABLE items ADD early int DEFAULT 7; SAVEPOINT a; {Migration}").State);
        Assert.Equal("items, notes, zonal", _far.Run(Tables));
        Assert.Equal("ROLLBACK; items, regional, zonal", _far.Run($"ROLLBACK TO a; {Tables}"));
        Assert.Equal("42703", _far.Run("SELECT cents FROM items"));
        Assert.Null(_far.Query("ROLLBACK TO a; ALTER TABLE items ADD cents text; COMMIT").State);

        Assert.Equal("0 7 true", Host.Query(1, "SELECT n, early, cents IS NULL FROM items WHERE id = 1").Text());
        Assert.Single(Host.TableOf("items").Spec.Indexes);
    }

    [Theory]
    [Long]
    [InlineData("")]
    [InlineData(AtHome)]
    public void Every_kind_of_statement_sees_the_tables_of_its_block(string first)
    {
        Assert.Null(_far.Query($"BEGIN; {first}; CREATE TABLE fresh (id serial PRIMARY KEY, v text); LOCK TABLE fresh").State);
        var copy = SimSqlConnection.Command("COPY fresh (v) FROM STDIN");
        Assert.NotNull(_far.Send(copy).Batch.Copy);
        Assert.Equal("COPY 1", _far.Send(copy with { CopyData = new([.. "a\n"u8]) }).ToString());
        var described = Ok(Host.Ask(LockStory.Europe, store => store.DescribeSqlAsync(
            SqlHost.Database, _far.Session, "SELECT v FROM fresh WHERE id = $1", [], SqlHost.Patient, default)));
        Assert.Equal((23, "v"), (described.ParameterTypes.Single(), described.Columns.Single().Name));
        Assert.Contains("CREATE TABLE fresh", _far.Run("SHOW CREATE TABLE fresh"), StringComparison.Ordinal);
        Assert.Equal(("1 a", "42P01"), (_far.Run("TABLE fresh"), Host.Query(1, "TABLE fresh").State()));
        Assert.Equal(("COMMIT", "1 a"), (_far.Run("COMMIT"), Host.Query(1, "TABLE fresh").Text()));
    }

    [Fact]
    [Long]
    public void A_global_table_stays_usable_after_a_change_of_it_has_failed()
    {
        Ok(Host.Define("CREATE TABLE everywhere (id int PRIMARY KEY) LOCALITY GLOBAL; INSERT INTO everywhere VALUES (1)"));
        Assert.Null(_far.Query($"BEGIN; {AtHome}").State);
        Assert.Equal("1", _far.Run("TABLE everywhere"));
        Assert.Equal("23514", _far.Query("SAVEPOINT a; ALTER TABLE everywhere ADD CHECK (id > 1)").State);
        Assert.Equal("ROLLBACK; 1; COMMIT", _far.Run("ROLLBACK TO a; TABLE everywhere; COMMIT"));
    }

    [Fact]
    [Long]
    public void The_statements_of_one_query_are_one_transaction()
    {
        Assert.Equal("CREATE TABLE; UPDATE 4; 22012", _far.Run("CREATE TABLE fresh (); UPDATE items SET n = 1; SELECT 1 / 0"));
        Assert.Equal(("0; 0; 0; 0", "42P01"), (_story.Values(), Host.Query(1, "TABLE fresh").State()));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(DraftIndexes.BugSkipsOwnRows, "Expected: 23505")]
    public void An_index_has_the_rows_that_its_block_wrote_before_it()
    {
        const string Rows = "UPDATE items SET n = id WHERE id > 1; INSERT INTO items (id, n) VALUES (9, 9); DELETE FROM items WHERE id = 2";
        const string Index = "CREATE UNIQUE INDEX by_n ON items (n)";
        Assert.Equal("23505", _far.Query($"BEGIN; {Rows}; UPDATE items SET n = 0 WHERE id = 3; {Index}").State);
        Assert.Null(_far.Query($"ROLLBACK; BEGIN; {Rows}; {Index}; COMMIT").State);

        Host.Expect("""
            23505 INSERT INTO items (id, n) VALUES (10, 0)
            23505 INSERT INTO items (id, n) VALUES (10, 3)
            23505 INSERT INTO items (id, n) VALUES (10, 9)
            ok INSERT INTO items (id, n) VALUES (10, 2)
            """);
        Host.RunUntil(() => CountKeys() == 5 * 3, 30_000, "the five rows do not have two entries each");
    }

    [Theory]
    [Long]
    [InlineData("n = NULL", "ALTER n SET NOT NULL", "23502")]
    [InlineData("n = -1", "ADD CHECK (n >= 0)", "23514")]
    [InlineData("n = 100000", "ALTER n TYPE smallint", "22003")]
    [InlineData("n = 7", "ADD FOREIGN KEY (n) REFERENCES items", "23503")]
    [ShowsPlantedBug(DraftValidations.BugSkipsOwnRows, "Expected: 23502", "n = NULL", "ALTER n SET NOT NULL", "23502")]
    public void A_constraint_is_tested_on_the_rows_as_its_block_sees_them(string wrong, string constraint, string state)
    {
        const string Repair = "UPDATE items SET n = 1";
        var (damage, alter) = ($"UPDATE items SET {wrong} WHERE id = 2", $"ALTER TABLE items {constraint}");
        Ok(Host.Query(1, Repair));
        Assert.Equal(state, _far.Query($"BEGIN; {damage}; {alter}").State);
        Assert.Equal(state, _far.Query($"ROLLBACK; {damage}; COMMIT; BEGIN; UPDATE items SET n = 1 WHERE id = 1; {alter}").State);
        Assert.Equal(state, _far.Query($"ROLLBACK; BEGIN; {Repair}; {alter}; SAVEPOINT a; {damage}").State);
        Assert.Equal(("ROLLBACK; COMMIT", state), (_far.Run("ROLLBACK TO a; COMMIT"), Host.Query(1, damage).State()));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(CatalogEdits.BugReusesCounter, "Expected: 5")]
    public void A_sequence_forgets_a_restart_that_was_rolled_back()
    {
        const string Insert = "INSERT INTO counted DEFAULT VALUES RETURNING id";
        Ok(Host.Define("CREATE TABLE counted (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY)"));
        Assert.Equal("100", _far.Query($"BEGIN; ALTER TABLE counted ALTER id RESTART 100; {Insert}; ROLLBACK").Text);
        Assert.Equal("1", _far.Query(Insert).Text);
        Assert.Null(_far.Query("ALTER TABLE counted ALTER id RESTART 5").State);
        Assert.Equal("5", _far.Query(Insert).Text);
    }

    [Fact]
    [Long]
    public void A_rollback_leaves_no_ranges_and_no_entries()
    {
        var (ranges, keys) = (Host.Cluster.View.RangesByStart.Count, CountKeys());
        Assert.Null(_far.Query($"BEGIN; CREATE INDEX ON items (n); {Migration}").State);
        Assert.True(Host.Cluster.View.RangesByStart.Count > ranges && CountKeys() > keys);

        _far.Run("ROLLBACK");

        Host.RunUntil(
            () => Host.Cluster.View is { Drafts.IsEmpty: true, Dropped.IsEmpty: true } view && view.RangesByStart.Count == ranges
                && CountKeys() == keys,
            120_000, "something of the draft stays");
    }

    // The keys are rows and index entries.
    private int? CountKeys()
    {
        var (range, node) = (Host.RangeOf(LockStory.Items), Host.LeaseholderOf(LockStory.Items));
        var scan = new RangeOperation.Versioned(int.MaxValue, new RangeOperation.Scan(range.Span, null, false, 1_000, 1 << 20));
        var call = _story.Start(() => Host.Cluster.CallAsync(node, range.Id, scan, TimeSpan.FromSeconds(5)));
        return (_story.Finish(call).Outcome as RangeOutcome.Scanned)?.Rows.Length;
    }
}
