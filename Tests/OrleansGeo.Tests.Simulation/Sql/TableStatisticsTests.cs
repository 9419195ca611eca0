using System.Text.Json;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the samples by which nodes choose plans.</summary>
public sealed class TableStatisticsTests
{
    private const int Europe = 7;
    private const string Select = "SELECT count(note) FROM orders WHERE shop = $1 AND customer = $2";

    private readonly ScenarioHost _host = new(880_070, syncMicros: 200);

    [Fact]
    [ShowsPlantedBug(KeptSamples.BugIgnoresChanges, "Expected: 20")]
    public void A_plan_follows_a_load_without_a_command()
    {
        CreateOrders("SELECT g, g, 1, 'a' FROM generate_series(1, 60) g");
        Assert.Equal(2, RowsRead(1, shop: 1, customer: 1));

        Ok(_host.Query(1, "INSERT INTO orders SELECT g, 100, g % 100 + 100, 'a' FROM generate_series(1000, 1999) g"));
        _host.RunFor(1_100);

        Assert.Equal(20, RowsRead(1, shop: 100, customer: 107));
    }

    [Fact]
    [ShowsPlantedBug(Preparer.BugIgnoresParameters, "Values differ")]
    public void A_kept_plan_notices_a_parameter_for_which_it_is_bad()
    {
        // Shop 0 has half of the orders, each of another customer. Customer 0 has the other half, each in another shop.
        CreateOrders("SELECT g, g % 2 * g, (1 - g % 2) * g, 'a' FROM generate_series(1, 600) g");

        for (var round = 0; round < 2; round++)
        {
            Assert.Equal((2, 2), (RowsRead(Europe, shop: 0, customer: 8), RowsRead(Europe, shop: 9, customer: 0)));
        }
    }

    [Theory]
    [InlineData("(id) WHERE note = 'open'", "note = $1")]
    [InlineData("(note)", "$1 IS NULL OR note = $1")]
    [InlineData("(note)", "note = coalesce($1, note)")]
    public void The_value_of_a_typed_parameter_lets_a_query_use_an_index(string index, string condition)
    {
        CreateOrders("SELECT g, 1, g, CASE WHEN g % 100 = 0 THEN 'open' ELSE 'done' END FROM generate_series(1, 600) g");
        Ok(_host.Query(1, $"CREATE INDEX ON orders {index}"));

        for (var round = 0; round < 2; round++)
        {
            var (open, done) = (Find("open"), Find("done"));
            Assert.Equal((6L, 594L), (open.RowCount, done.RowCount));
            Assert.InRange(open.Work.RowsRead, 6, 12);
        }

        SqlResult Find(string note)
        {
            var connection = new SimSqlConnection(_host.StoreOf(new(1))!, SqlHost.Database);
            var select = SimSqlConnection.Command($"SELECT id FROM orders WHERE {condition}", note) with { ParameterTypes = [25] };
            return _host.Ask(1, _ => connection.SendAsync(new(connection.Session, [select]))).Results.Single();
        }
    }

    [Fact]
    [Long]
    public void Analyze_makes_all_nodes_take_a_new_sample()
    {
        CreateOrders("SELECT g, 1, g, 'a' FROM generate_series(1, 300) g");
        Assert.Equal((300, 300), (Estimate(1, "shop = 1"), Estimate(Europe, "shop = 1")));
        Ok(_host.Query(1, "UPDATE orders SET shop = 2 WHERE id <= 10"));
        _host.RunFor(2_000);
        Assert.Equal((300, 300), (Estimate(1, "shop = 1"), Estimate(Europe, "shop = 1")));

        Ok(_host.Query(1, "ANALYZE orders"));

        Assert.Equal(290, Estimate(1, "shop = 1"));
        _host.RunFor(1_100);
        Assert.Equal(290, Estimate(Europe, "shop = 1"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(TableSampler.BugTakesFarValues, "Values differ")]
    public void A_region_that_may_not_store_rows_learns_only_their_number()
    {
        _host.DefineEach("DROP TABLE regional; ALTER DATABASE geo PLACEMENT RESTRICTED");
        CreateOrders("SELECT g, 1, g, 'a' FROM generate_series(1, 300) g");

        // A statement does not wait for another region. Only the first EXPLAIN does, for the distances.
        Plan(Europe, "COSTS OFF,", "SELECT * FROM orders");
        Assert.InRange(_host.Measure(() => Estimate(Europe, "true")).Ms, 0, 20);
        _host.RunFor(1_000);

        Assert.Equal((300, 1), (Estimate(1, "shop = 1"), Estimate(1, "shop = 2")));
        Assert.Equal((300, Estimate(Europe, "shop = 2")), (Estimate(Europe, "true"), Estimate(Europe, "shop = 1")));
    }

    [Fact]
    [Long]
    public void A_sample_follows_changes_of_the_columns()
    {
        CreateOrders("SELECT g, g % 3, g % 10, repeat('x', 200 * (g % 2)) FROM generate_series(1, 300) g");
        Assert.Equal((100, 150), (Estimate(1, "shop = 1"), Estimate(1, "note LIKE 'x%'")));

        Ok(_host.Query(1, "DROP INDEX orders_shop_idx; ALTER TABLE orders DROP shop, ADD tags text[] DEFAULT '{a}'"));

        Assert.Equal((30, 300), (Estimate(1, "customer = 1"), Estimate(1, "tags @> '{a}'")));
    }

    [Fact]
    [Long]
    public void Explain_analyze_shows_the_rows_and_round_trips_of_each_step()
    {
        CreateOrders("SELECT g, g % 3, g, 'a' FROM generate_series(1, 300) g");
        Ok(_host.Query(1, """CREATE TABLE shops (id int PRIMARY KEY) LOCALITY REGIONAL IN "europe-west1" """));
        Ok(_host.Query(1, "INSERT INTO shops VALUES (1)"));

        var join = Plan(
            1, "ANALYZE,", "SELECT * FROM orders LEFT JOIN shops ON shops.id = shop WHERE orders.id <= 30 AND customer % 10 = 1");

        var (orders, shops) = (join.GetProperty("Plans")[0], join.GetProperty("Plans")[1]);
        string[] names = ["Plan Rows", "Actual Rows", "Rows Read", "Actual Round Trips"];
        int[] FiguresOf(JsonElement step) => [.. names.Select(name => step.GetProperty(name).GetInt32())];
        Assert.Equal([3, 3, 30, 1], FiguresOf(orders));
        Assert.Equal([1, 1, 1, 1], FiguresOf(shops));
        Assert.Equal([3, 3, 31, 2], FiguresOf(join));
        Assert.InRange(shops.GetProperty("Actual Total Time").GetDouble(), 50, 200);
    }

    private void CreateOrders(string rows)
    {
        Ok(_host.Query(1, """
            CREATE TABLE orders (id int PRIMARY KEY, shop int, customer int, note text);
            CREATE INDEX ON orders (shop); CREATE INDEX ON orders (customer)
            """));
        Ok(_host.Query(1, $"INSERT INTO orders {rows}"));
        _host.RunFor(1_000);
    }

    private long RowsRead(int node, int shop, int customer) =>
        Ok(_host.Query(node, Select, null, Datum.FromInt64(shop), Datum.FromInt64(customer))).Items[0].Work.RowsRead;

    private int Estimate(int node, string condition) =>
        Plan(node, "", $"SELECT * FROM orders WHERE {condition}").GetProperty("Plan Rows").GetInt32();

    private JsonElement Plan(int node, string options, string sql) =>
        JsonElement.Parse(Ok(_host.Query(node, $"EXPLAIN ({options} FORMAT JSON) {sql}")).Items[0].Rows[0][0].AsJson())[0]
            .GetProperty("Plan");
}
