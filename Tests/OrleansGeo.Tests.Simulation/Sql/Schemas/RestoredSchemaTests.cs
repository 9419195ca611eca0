using OrleansGeo.Protocol;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests the schemas and the names of indexes after a restore, a copy and an undo.</summary>
[Long]
public sealed class RestoredSchemaTests
{
    private const string Schemas = "SELECT nspname FROM pg_namespace WHERE nspname !~ '_' ORDER BY 1";
    private const string Indexes = "SELECT indexname FROM pg_indexes WHERE tablename = $1 ORDER BY 1";

    private static readonly TableRef s_orders = new(SqlHost.Database, "sales.orders");

    private readonly BackupStory _story = new(880_055);

    public RestoredSchemaTests() => Ok(Host.Define("""
        CREATE SCHEMA idle; CREATE SCHEMA sales; CREATE TABLE sales.orders (id int PRIMARY KEY, u int UNIQUE, n int);
        CREATE INDEX by_n ON sales.orders (n); INSERT INTO sales.orders VALUES (1, 2, 3)
        """));

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("", null, "idle; public; sales")]
    [InlineData("CREATE DATABASE other", null, "idle; public; sales")]
    [InlineData("", "sales.orders", "public; sales")]
    public void A_restore_creates_the_schemas_of_its_backup(string before, string? table, string schemas)
    {
        _story.BackUp(BackupStory.Spec("full"));
        _ = before.Length == 0 ? null : Ok(Host.Define(before));

        Restore("other", table is null ? [] : [(table, table)]);

        Assert.Equal((schemas, "1 2 3"), (Host.Define(Schemas, "other").Text(), Host.Define("TABLE sales.orders", "other").Text()));
    }

    [Theory]
    [InlineData(null, "{search_path=sales}")]
    [InlineData("sales.orders", "")]
    public void Only_the_restore_of_a_whole_database_has_its_settings(string? table, string settings)
    {
        const string Settings = "SELECT setconfig::text FROM pg_db_role_setting, pg_database WHERE oid = setdatabase AND datname = 'b'";
        Ok(Host.Define($"ALTER DATABASE {SqlHost.Database} SET search_path = sales"));
        _story.BackUp(BackupStory.Spec("full"));

        Restore("b", table is null ? [] : [(table, table)]);

        Assert.Equal(settings, Host.Define(Settings, "b").Text());
    }

    [Fact]
    [ShowsPlantedBug(BackupCatalog.BugIgnoresSchemas, "lacks the schema")]
    public void A_backup_has_the_schemas_that_fit_its_rows()
    {
        var connection = new SimSqlConnection(Host.StoreOf(new(4))!, SqlHost.Database);
        Assert.Null(Host.Ask(4, _ => connection.QueryAsync("BEGIN; CREATE SCHEMA late; INSERT INTO zonal VALUES ('k')")).Error);
        Host.Cluster.Net.Loses = (envelope, message) => envelope.From.Value == 4
            && Host.Cluster.View.AnnouncedDraftIn(SqlHost.Database) is not null
            && message is RangeRequest { Operation.Unwrapped: RangeOperation.Write } write && write.Range == SystemKeys.RangeId;
        Assert.Null(Host.Ask(4, _ => connection.QueryAsync("COMMIT")).Error);
        var between = Host.Query(1, "TABLE regional").Meta.ReadTimestamp!.Value;
        Host.Cluster.Net.Loses = null;
        Host.RunFor(15_000);

        _story.BackUp(BackupStory.Spec("full") with { At = between });
        Restore("other");

        Assert.True(Host.Define(Schemas, "other").Text() == "idle; late; public; sales", "the backup lacks the schema");
    }

    [Fact]
    public void Schemas_come_back_with_their_database_and_with_a_table()
    {
        Host.DefineEach($"ALTER DATABASE {SqlHost.Database} SURVIVE ZONE FAILURE; DROP SCHEMA sales CASCADE");
        Ok(Host.Define($"DROP DATABASE {SqlHost.Database}", "postgres"));

        _story.Do((store, options) => store.UndropDatabaseAsync(SqlHost.Database, null, options, default));
        Assert.Equal("idle; public", Host.Define(Schemas).Text());
        _story.Do((store, options) => store.UndropTableAsync(s_orders, null, options, default));

        Assert.Equal(("idle; public; sales", "1 2 3"), (Host.Define(Schemas).Text(), Host.Define("TABLE sales.orders").Text()));
    }

    [Fact]
    public void Names_of_indexes_stay_unique_in_their_schema()
    {
        _story.BackUp(BackupStory.Spec("full"));
        Copy(s_orders, "sales.copied");
        Copy(s_orders, "idle.moved");
        Restore(SqlHost.Database, (s_orders.Table, "sales.restored"));
        Ok(Host.Define("DROP TABLE sales.orders; CREATE TABLE sales.orders (id int PRIMARY KEY)"));
        _story.Do((store, options) => store.UndropTableAsync(s_orders, "sales.undone", options, default));

        Assert.Equal("by_n1; orders_pkey1; orders_u_key1", IndexesOf("copied"));
        Assert.Equal("by_n; orders_pkey; orders_u_key", IndexesOf("moved"));
        Assert.Equal("by_n2; orders_pkey2; orders_u_key2", IndexesOf("restored"));
        Assert.Equal("by_n; orders_pkey3; orders_u_key", IndexesOf("undone"));
        Host.Expect("23505 INSERT INTO sales.copied VALUES (5, 2)\nok DROP INDEX sales.by_n1");
    }

    [Fact]
    public void Indexes_that_shared_a_name_keep_it_when_their_tables_return()
    {
        Ok(Host.Define("CREATE TABLE a (id int PRIMARY KEY, n int); CREATE TABLE b (id int PRIMARY KEY, n int)"));
        TableRef[] tables = [s_orders with { Table = "a" }, s_orders with { Table = "b" }];
        Array.ForEach(tables, table => _story.End(_story.Do((store, options) =>
            store.WorkOnIndexAsync(table, new IndexWork.Add(new("shared", ["n"])), options, default))));
        _story.BackUp(BackupStory.Spec("full"));

        Ok(Host.Define("DROP TABLE b"));
        _story.Do((store, options) => store.UndropTableAsync(tables[1], null, options, default));
        Assert.Equal("b_pkey; shared", IndexesOf("b"));

        Ok(Host.Define("DROP TABLE a, b"));
        Restore(SqlHost.Database, ("a", "a"), ("b", "b"));
        Assert.Equal(("a_pkey; shared", "b_pkey; shared"), (IndexesOf("a"), IndexesOf("b")));
    }

    [Fact]
    public void Indexes_of_REST_keep_their_names_in_a_copy()
    {
        Copy(_story.Create("users", new TableLocality.Regional()), "copied");

        Assert.Equal("by-v; copied_pkey", IndexesOf("copied"));
    }

    private string IndexesOf(string table) => Host.Query(1, Indexes, null, Datum.FromString(table)).Text();

    private void Copy(TableRef table, string name) =>
        _story.End(_story.Do((store, options) => store.CopyTableAsync(table, name, null, options, default)));

    private void Restore(string database, params (string Old, string New)[] tables) => _story.End(_story.Do((store, options) =>
        store.RestoreBackupAsync(new(new("main", "full"), database) { Tables = BackupStory.Pairs(tables) }, options, default)));
}
