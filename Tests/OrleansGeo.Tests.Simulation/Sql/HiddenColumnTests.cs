using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests what <c>hidden.sql</c> cannot compare with PostgreSQL, such as changes of the locality.</summary>
public sealed class HiddenColumnTests
{
    private readonly ScenarioHost _host = new(880_032, syncMicros: 200);

    [Fact]
    public void A_new_locality_changes_the_meaning_of_no_statement()
    {
        const string Queries = """
            SELECT * FROM orders; SELECT region, orders.region FROM orders;
            SELECT id FROM customers WHERE EXISTS (SELECT FROM orders WHERE home = 'north')
            """;
        _host.Expect("""
            ok CREATE TABLE customers (id int PRIMARY KEY, home text); CREATE TABLE orders (id int PRIMARY KEY, "Region" text)
            ok INSERT INTO customers VALUES (1, 'north'); INSERT INTO orders VALUES (7, 'EMEA')
            """);
        const string Expected = "7 EMEA; EMEA EMEA; 1";
        Assert.Equal(Expected, _host.Query(1, Queries).Text());

        var move = new TableMove(new TableLocality.RegionalByRow("region"));
        Ok(_host.Ask(1, store => store.MoveTableAsync(new(SqlHost.Database, "orders"), move, SqlHost.Patient, default)));
        _host.RunFor(3_000);
        Assert.Equal(Expected, _host.Query(1, Queries).Text());
        Assert.Equal("INSERT", Ok(_host.Query(1, "INSERT INTO orders (id, region) VALUES (8, 'x') RETURNING 1")).Items[0].Command);
        Assert.Equal("x us-east1", _host.Query(1, "DELETE FROM orders WHERE id = 8 RETURNING region, \"region\"").Text());

        _host.Expect("ok ALTER TABLE orders RENAME region TO home");
        Assert.Equal(Expected, _host.Query(1, Queries).Text());
        Assert.Equal("us-east1", _host.Query(1, "SELECT home FROM orders").Text());
    }

    [Fact]
    [Long]
    public void A_renamed_region_column_still_places_the_rows()
    {
        _host.Expect("""
            ok CREATE TABLE t (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW; INSERT INTO t (id, region) VALUES (1, 'us-west1')
            notice ALTER TABLE t ADD region int
            ok INSERT INTO t (id, region, crdb_region) VALUES (2, 5, 'europe-west1')
            """);
        Assert.Equal("1 us-west1; 2 europe-west1", _host.Query(1, "SELECT id, crdb_region FROM t ORDER BY id").Text());

        _host.Expect("notice ALTER TABLE t SET LOCALITY REGIONAL");
        Assert.Equal("2 5", _host.Query(1, "SELECT * FROM t WHERE region = 5").Text());
    }

    [Fact]
    [Long]
    public void A_column_that_the_user_hides_keeps_its_name()
    {
        _host.Expect("""
            ok CREATE TABLE a (secret int); CREATE TABLE b (id int, secret int NOT VISIBLE DEFAULT 2)
            ok INSERT INTO a VALUES (1); INSERT INTO b VALUES (1)
            42701 ALTER TABLE b ADD secret int
            """);
        Assert.Equal("2", _host.Query(1, "SELECT (SELECT secret FROM b) FROM a").Text());
    }
}
