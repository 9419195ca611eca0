using OrleansGeo.Localities;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Tests definitions that call functions, where bound-definitions.sql cannot compare them with PostgreSQL.</summary>
public sealed class CallingDefinitionTests
{
    private const string Valid = "CREATE OR REPLACE FUNCTION is_valid(n int) RETURNS boolean LANGUAGE sql IMMUTABLE AS";

    private static readonly TableRef s_items = new(SqlHost.Database, "items");

    private readonly ConstraintStory _story = new(880_131);

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("REGIONAL")]
    [InlineData("GLOBAL")]
    [InlineData("REGIONAL BY ROW")]
    public void A_write_without_SQL_calls_the_functions_of_its_table(string locality)
    {
        Create(locality);

        Ok(_story.Send(s_items, Write(WriteKind.Insert, 1, ("n", 5)), node: 7));
        Assert.Equal("23514 valid", Describe(_story.Send(s_items, Write(WriteKind.Put, 2, ("n", -1))).Error));
        Assert.Equal("23514 valid", Describe(_story.Send(s_items, Write(WriteKind.Merge, 1, ("n", -1))).Error));
        Ok(_story.Send(s_items, Write(WriteKind.Merge, 1, ("n", 6)), node: 4));

        Assert.Equal("1 6 12 c1", Rows());
    }

    [Fact]
    [ShowsPlantedBug(CallingRules.BugSkipsChecks, "collection was empty")]
    public void A_retried_import_stores_each_valid_row_once()
    {
        Create();
        ImmutableArray<RowWrite> rows = [.. Enumerable.Range(0, 30).Select(id => Write(WriteKind.Put, id, ("n", id == 7 ? -1 : id)))];
        var stored = new List<string>();
        foreach (var node in (int[])[1, 2])
        {
            var done = Host.Ask(node, store => store.ImportRowsAsync(s_items, rows, Patient with { IdempotencyKey = "once" }, default));
            Assert.Equal("23514 valid", Describe(Assert.Single(Ok(done).Failures).Error));
            stored.Add(Rows());
        }

        Assert.Equal(stored[0], stored[1]);
        Assert.Equal("29", Host.Query(1, "SELECT count(DISTINCT code) FROM items WHERE doubled = 2 * n").Text());
    }

    [Fact]
    public void A_retried_write_keeps_the_default_of_its_first_attempt()
    {
        Create();
        foreach (var node in (int[])[1, 1, 7])
        {
            Ok(_story.Send(s_items, Write(WriteKind.Insert, 1, ("n", 5)), node, "once"));
        }

        Assert.Equal("1 5 10 c1", Rows());
    }

    [Fact]
    public void Every_node_uses_the_new_body_of_a_function()
    {
        Create();
        Assert.All(Host.Nodes, node => Ok(_story.Send(s_items, Write(WriteKind.Put, 1, ("n", 5)), node.Value)));

        Host.Expect($"ok {Valid} 'SELECT n > 5'");

        foreach (var node in Host.Nodes)
        {
            Assert.Equal("23514 valid", Describe(_story.Send(s_items, Write(WriteKind.Put, 1, ("n", 5)), node.Value).Error));
            Assert.Equal("23514 valid", Describe(Host.Query(node.Value, "UPDATE items SET n = 4").Error));
        }
    }

    [Fact]
    [Long]
    public void A_restored_database_uses_its_own_functions_and_sequences()
    {
        Create();
        Host.Expect("ok INSERT INTO items (id, n) VALUES (1, 1)");
        _story.Cluster.BackUp(BackupStory.Spec("b"));
        _story.Cluster.End(_story.Cluster.BeginRestore("b", "copy"));

        Host.Expect("notice DROP FUNCTION is_valid, twice, prefix CASCADE");

        Host.Expect(
            """
            23514 INSERT INTO items (id, n, code) VALUES (2, -1, '')
            ok INSERT INTO items (id, n) VALUES (2, 2)
            2BP01 DROP FUNCTION twice
            2BP01 DROP SEQUENCE codes
            """,
            "copy");
    }

    [Fact]
    public void A_dropped_table_comes_back_only_after_the_function_of_its_check()
    {
        Create();
        Host.Expect("ok DROP TABLE items\nok DROP FUNCTION is_valid");

        Assert.Equal("needed-object-missing", Undrop("items").Error?.Code);
        Ok(Undrop("is_valid()"));
        Ok(Undrop("items"));

        Host.Expect("23514 INSERT INTO items (id, n) VALUES (1, -1)");

        GeoResult<TableInfo> Undrop(string name) =>
            _story.Cluster.Try((store, options) => store.UndropTableAsync(s_items with { Table = name }, null, options, default));
    }

    [Theory]
    [InlineData("REGIONAL BY TABLE IN \"europe-west1\"")]
    [InlineData("REGIONAL BY ROW")]
    public void A_shared_or_detached_serial_gives_no_number_twice(string locality)
    {
        Host.Expect($"""
            ok CREATE TABLE items (k int PRIMARY KEY, id serial) LOCALITY {locality}
            ok CREATE TABLE copies (LIKE items INCLUDING ALL)
            """);

        WriteEverywhere(firstKey: 10);
        Host.Expect("ok ALTER SEQUENCE items_id_seq MAXVALUE 1000000");
        WriteEverywhere(firstKey: 20);

        Assert.Equal("36", Host.Query(1, "SELECT count(*) FROM (SELECT id FROM items UNION SELECT id FROM copies) ids").Text());

        void WriteEverywhere(int firstKey)
        {
            foreach (var node in Host.Nodes.Select(static node => node.Value))
            {
                Ok(_story.Send(s_items, Write(WriteKind.Insert, firstKey + node), node));
                Ok(_story.Send(s_items with { Table = "copies" }, Write(WriteKind.Insert, firstKey + node), node));
            }
        }
    }

    [Fact]
    public void A_function_that_fills_existing_rows_has_the_search_path_of_its_session()
    {
        var story = new LockStory();
        Ok(story.Host.Define("""
            CREATE SCHEMA s; CREATE TABLE s.rates (n int); INSERT INTO s.rates VALUES (7);
            CREATE TABLE t (id int); INSERT INTO t VALUES (1);
            CREATE FUNCTION rate() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT n FROM rates); END'
            """));
        var connection = story.Connect(1);
        story.Send(connection, "SET search_path = s, public");

        Assert.Equal("", story.Send(connection, "ALTER TABLE t ADD n int DEFAULT rate()"));

        Assert.Equal("7", story.Send(connection, "SELECT n FROM t"));
    }

    [Fact]
    public void During_an_upgrade_only_what_older_nodes_can_read_is_stored()
    {
        Host.Cluster.Net.Loses = static (_, message) => message is VersionReport;
        OlderBuild.SetVersion(Host, ClusterVersions.Minimum);
        Host.RunFor(2_000);
        Host.Expect($"""
            ok {Valid} 'SELECT n >= 0'
            ok CREATE TABLE items (id int PRIMARY KEY, n int DEFAULT 1 + 1 CHECK (n < 9), m int GENERATED ALWAYS AS (-n) STORED)
            ok CREATE INDEX ON items ((n + 1)) WHERE m < 0
            ok ALTER TABLE items RENAME n TO amount
            55000 ALTER TABLE items ADD CHECK (is_valid(amount))
            55000 CREATE TABLE log (author text DEFAULT current_user)
            ok CREATE TABLE words (w text COLLATE "C" CHECK (w ~ '^a'))
            55000 ALTER TABLE words ADD CHECK (w ~ '\w')
            55000 CREATE INDEX ON words (w) WHERE w ~* 'a'
            55000 CREATE DOMAIN word AS text CHECK (VALUE COLLATE "C" ~ '\w')
            ok CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
            55000 CREATE TRIGGER pass BEFORE INSERT ON words FOR EACH ROW WHEN (NEW.w ~* 'a') EXECUTE FUNCTION pass()
            ok CREATE TABLE turns (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME numbers MINVALUE 0 START 1))
            ok ALTER TABLE turns ALTER id SET INCREMENT 2 RESTART
            55000 ALTER SEQUENCE numbers CYCLE
            55000 COMMENT ON SEQUENCE numbers IS 'a'
            55000 CREATE TABLE seats (id int GENERATED ALWAYS AS IDENTITY (MAXVALUE 9))
            ok CREATE TABLE places (id int GENERATED ALWAYS AS IDENTITY)
            55000 ALTER SEQUENCE places_id_seq AS smallint
            55000 CREATE SEQUENCE a OWNED BY turns.id; CREATE SEQUENCE b OWNED BY turns.id
            """);
        Assert.All(TableExpressions.In(Host.TableOf("items").Spec), static one => Assert.Null(one.Tree));

        Host.Cluster.Net.Loses = null;
        Host.RunFor(6_000);
        Host.Expect("""
            ok ALTER TABLE items ADD CHECK (is_valid(amount)); ALTER TABLE items RENAME amount TO n
            23514 INSERT INTO items VALUES (1, 9)
            23514 INSERT INTO items VALUES (1, -1)
            """);
        Assert.Equal("-2", Host.Query(1, "INSERT INTO items (id) VALUES (1) RETURNING m").Text());
    }

    private void Create(string locality = "REGIONAL") => Ok(Host.Define($"""
        {Valid} 'SELECT n >= 0';
        CREATE FUNCTION twice(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 2 * n; END';
        CREATE FUNCTION prefix() RETURNS text LANGUAGE sql AS 'SELECT chr(99)';
        CREATE SEQUENCE codes;
        CREATE TABLE items (
            id int PRIMARY KEY, n int CONSTRAINT valid CHECK (is_valid(n)), doubled int GENERATED ALWAYS AS (twice(n)) STORED,
            code text DEFAULT prefix() || nextval('codes')) LOCALITY {locality}
        """));

    private string Rows() => Host.Query(1, "SELECT concat_ws(' ', id, n, doubled, code) FROM items ORDER BY id").Text();
}
