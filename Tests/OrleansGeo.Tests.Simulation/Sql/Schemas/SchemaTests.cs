using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;

using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests the schemas of SQL together with the requests of REST. The scripts compare their statements with PostgreSQL.</summary>
public sealed class SchemaTests
{
    private static readonly TableRef s_orders = new(SqlHost.Database, "sales.orders");

    private readonly ScenarioHost _host = new(880_054, syncMicros: 200);

    [Fact]
    public void A_table_of_a_schema_has_a_name_with_a_dot()
    {
        Ok(_host.Define("CREATE SCHEMA sales; CREATE TABLE sales.orders (id int PRIMARY KEY); INSERT INTO sales.orders VALUES (1)"));

        Ok(_host.Ask(1, store => store.ReadRowAsync(s_orders, [Datum.FromInt64(1)], ReadBound.Strong, SqlHost.Patient, default)));
    }

    [Long]
    [Theory]
    [InlineData("sales.orders", null)]
    [InlineData("other.orders", "schema-not-found")]
    [InlineData("public.orders", "bad-name")]
    [InlineData("sales.a.b", "bad-name")]
    [InlineData("sales.", "bad-name")]
    [InlineData(".orders", "bad-name")]
    public void A_request_of_REST_can_use_only_a_schema_that_exists(string name, string? code)
    {
        Ok(_host.Define("CREATE SCHEMA sales; CREATE TABLE kept (); CREATE TABLE gone ()"));
        Ok(_host.Define("DROP TABLE gone"));
        var (kept, patient) = (s_orders with { Table = "kept" }, SqlHost.Patient);
        TableSpec spec = new(name, [new("k", DatumType.String)], ["k"], new TableLocality.Regional());

        Assert.Equal(code, Try(store => store.CreateTableAsync(SqlHost.Database, spec, patient, default)));
        Assert.Equal(code, Try(store => store.UndropTableAsync(kept with { Table = "gone" }, name, patient, default)));
        Assert.Equal(code, Try(store => store.CopyTableAsync(kept, name, null, patient, default)));
        Assert.Equal(code, Try(store => store.AlterTableAsync(kept, new TableAlteration.Rename(name), patient, default)));

        string? Try<T>(Func<IGeoStore, Task<GeoResult<T>>> ask)
            where T : class
        {
            var error = _host.Ask(1, ask).Error;
            _host.RunFor(error is null ? 20_000 : 0);
            _host.Expect($"{(error is null ? "ok" : "42P01")} DROP TABLE sales.orders");
            return error?.Code;
        }
    }

    [Long]
    [Fact]
    public void Show_names_the_schemas_of_tables()
    {
        var story = new LockStory();
        Ok(story.Host.Define("DROP TABLE regional, zonal; CREATE SCHEMA \"A\"; CREATE TABLE \"A\".items (id bigint REFERENCES items)"));
        var connection = story.Connect(1);

        Assert.Matches("^A items table .*; public items table ", story.Send(connection, "SHOW TABLES"));
        Assert.Matches("(?s)CREATE TABLE \"A\".items .* REFERENCES items", story.Send(connection, "SHOW CREATE TABLE \"A\".items"));
        Assert.Matches("(?s)REFERENCES public.items", story.Send(connection, "SET search_path = 'A'; SHOW CREATE TABLE items"));
    }

    [Long]
    [Fact]
    public void The_schema_with_the_name_of_the_user_comes_first()
    {
        var story = new LockStory();
        var connection = story.Connect(1);
        Assert.Equal("0A000", story.Send(connection, "CREATE SCHEMA AUTHORIZATION other"));
        Assert.Equal("4", story.Send(connection, "SELECT count(*) FROM items"));

        Assert.Equal("", story.Send(connection, "CREATE SCHEMA AUTHORIZATION tester; CREATE TABLE items ()"));

        Assert.Equal("0", story.Send(connection, "SELECT count(*) FROM items"));
        Assert.Equal("4", story.Host.Query(1, "SELECT count(*) FROM items").Text());
    }

    [Long]
    [Fact]
    public void A_node_that_is_cut_off_lists_its_types_with_their_schemas()
    {
        Ok(_host.Define("CREATE SCHEMA sales"));
        _host.Cluster.Net.Model.Partition(WanSide.Regions("europe-west1"), CutDirection.Both);
        _host.RunFor(10_000);

        var types = _host.Query(7, "SELECT nspname, current_schema() FROM pg_type JOIN pg_namespace n ON n.oid = typnamespace LIMIT 1");

        Assert.Equal("pg_catalog public", types.Text());
        Assert.False(_host.Query(7, "SELECT nspname FROM pg_namespace").IsOk);
    }

    [Long]
    [Fact]
    public void A_feed_names_a_table_with_its_schema()
    {
        Ok(_host.Define("CREATE SCHEMA sales; CREATE TABLE sales.orders (id int PRIMARY KEY); CREATE TABLE orders (id int PRIMARY KEY)"));
        var feed = new ChangeRequest(SqlHost.Database, s_orders.Table, ChangeStart.Now);
        var first = Ok(_host.Ask(2, store => store.ReadChangesAsync(feed, SqlHost.Patient, default)));
        Ok(_host.Define("INSERT INTO orders VALUES (1); INSERT INTO sales.orders VALUES (2)"));
        _host.RunFor(5_000);

        feed = feed with { Start = new ChangeStart.After(first.Cursor) };
        var page = Ok(_host.Ask(2, store => store.ReadChangesAsync(feed, SqlHost.Patient, default)));

        Assert.Equal(s_orders.Table, Assert.Single(page.Changes).Table);
    }
}
