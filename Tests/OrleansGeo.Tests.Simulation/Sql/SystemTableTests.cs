using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the system tables where they differ from PostgreSQL's. The script catalog.sql compares the rest.</summary>
public sealed class SystemTableTests
{
    private const int Europe = 9;
    private const string OwnTables = "SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'own%' ORDER BY 1";

    private readonly ScenarioHost _host = new(880_039, syncMicros: 200);

    [Theory]
    [InlineData(OwnTables, "", "own")]
    [InlineData("SELECT to_regclass('own')", "null", "own")]
    [ShowsPlantedBug(Preparer.BugTrustsOldView, "the node did not show the new table", OwnTables, "", "own")]
    public void A_node_that_was_cut_off_shows_a_table_of_another_node(string sql, string before, string after)
    {
        Assert.Equal(before, _host.Query(Europe, sql).Text());

        // A change of the catalog waits for all live nodes.
        _host.Cluster.Net.Model.Partition(WanSide.Regions("europe-west1"), CutDirection.Both);
        _host.RunFor(10_000);
        Ok(_host.Ask(1, static store => store.CreateTableAsync(
            SqlHost.Database, new("own", [new("id", DatumType.Int64)], ["id"], new TableLocality.Regional()), SqlHost.Patient, default)));

        // The node hears the others again before it gets the change.
        _host.Cluster.Net.Delays = static message =>
            message is Message { Kind: MessageKind.Append or MessageKind.SnapshotOffer, To.Value: Europe } sent
            && sent.Range == SystemKeys.RangeId ? 3_000_000 : 0;
        _host.Cluster.Net.Model.HealAll();
        _host.RunFor(2_000);
        Assert.Null(_host.NodeOf(new(Europe)).System.FindTable(new(SqlHost.Database, "own")));
        Assert.True(_host.Query(Europe, sql).Text() == after, "the node did not show the new table");
    }

    [Fact]
    public void A_node_without_a_quorum_describes_the_types_but_not_the_tables()
    {
        const string Types = """
            SELECT t.typname, p.proname, c.relname, a.attname FROM pg_type t JOIN pg_proc p ON p.oid = t.typreceive
            LEFT JOIN pg_class c ON t.typrelid = c.oid LEFT JOIN pg_attribute a ON a.attrelid = t.typrelid WHERE t.typelem = 25
            """;
        Ok(_host.Query(Europe, "CREATE TABLE own (id int PRIMARY KEY)"));
        _host.Crash(_host.Nodes.Where(static node => node.Value != Europe));
        _host.RunFor(10_000);

        Assert.Equal("_text array_recv null null", _host.Query(Europe, Types).Text());
        Assert.Equal(" geo", _host.Query(Europe, "SELECT pg_advisory_unlock_all(), current_database()").Text());
        Assert.False(_host.Query(Europe, OwnTables).IsOk);
        Assert.Equal("own", _host.Query(Europe, OwnTables, new ReadBound.Bounded(60_000, LocalOnly: true)).Text());
    }

    [Fact]
    [Long]
    public void Oids_are_the_same_on_all_nodes_and_after_other_changes()
    {
        const string Oids = """
            SELECT oid FROM pg_class WHERE relname LIKE 'kept%' UNION ALL SELECT oid FROM pg_constraint WHERE conname LIKE 'kept%'
            ORDER BY 1
            """;
        Ok(_host.Query(1, "CREATE TABLE gone (id serial PRIMARY KEY); CREATE TABLE kept (a int UNIQUE, id serial PRIMARY KEY, n int)"));
        Ok(_host.Query(1, "ALTER TABLE kept ADD CONSTRAINT gone_check CHECK (n < 9), ADD CHECK (n > 0)"));
        var before = _host.Query(1, Oids).Text();
        Assert.Equal(7, before.Split("; ").Distinct().Count());

        Ok(_host.Query(1, "DROP TABLE gone; ALTER TABLE kept DROP CONSTRAINT gone_check; ALTER TABLE kept RENAME TO kept2"));
        Assert.Equal(before, _host.Query(Europe, Oids).Text());
    }

    [Fact]
    [Long]
    public void Hidden_columns_have_negative_numbers_and_no_row_of_information_schema()
    {
        Ok(_host.Query(1, "CREATE TABLE visits (page text) LOCALITY REGIONAL BY ROW; ALTER TABLE visits ADD n int"));
        Assert.Equal(
            "page 1; n 2; region true; rowid true",
            _host.Query(1, """
                SELECT column_name, ordinal_position FROM information_schema.columns WHERE table_name = 'visits';
                SELECT attname, attnum < -6 FROM pg_attribute WHERE attrelid = 'visits'::regclass AND attnum < 0 ORDER BY 1
                """).Text());
    }

    [Fact]
    public void The_database_postgres_seems_to_exist_and_callers_see_only_their_databases()
    {
        GeoResult<SqlResults> Run(string database, string sql, SqlRights rights) => _host.Ask(
            1, store => store.ExecuteSqlAsync(database, new(sql, []) { Rights = rights }, ReadBound.Strong, SqlHost.Patient, default));
        const string Databases = "SELECT datname FROM pg_database ORDER BY 1";
        Ok(_host.Query(1, "CREATE TABLE own (id int PRIMARY KEY)"));

        Assert.Equal("postgres", Run("postgres", $"SELECT current_catalog; {OwnTables}", SqlRights.All).Text());
        Assert.Equal("3D000", Run("missing", "SELECT 1", SqlRights.All).State());
        Ok(Run("postgres", "CREATE DATABASE second", SqlRights.All));
        Assert.Equal("geo; postgres; second", Run("postgres", Databases, new(null, RightLevel.Read)).Text());
        Assert.Equal("geo", Run("geo", Databases, new(RightLevel.Admin, RightLevel.Observe)).Text());
    }
}
