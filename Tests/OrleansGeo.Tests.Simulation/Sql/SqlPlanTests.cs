using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the plans that a node keeps, and the costs that EXPLAIN predicts.</summary>
public sealed class SqlPlanTests
{
    private const int Europe = 7;

    private readonly ScenarioHost _host = new(880_005, syncMicros: 200);

    [Fact]
    public void A_kept_plan_follows_parameters_time_and_changes_of_the_table()
    {
        Ok(_host.Query(1, "CREATE TABLE days (day date PRIMARY KEY, name varchar(3), n numeric(4,1))"));
        GeoResult<OrleansGeo.Sql.SqlResults> Run(string sql, params string?[] values) =>
            _host.Query(1, sql, null, [.. values.Select(static value => value is null ? Datum.Null : Datum.FromString(value))]);
        const string Insert = "INSERT INTO days SELECT $1, $2, $3 RETURNING *";
        const string Select = "SELECT * FROM days WHERE day = $1";

        Assert.Equal("2026-01-01 a 1.3", Run(Insert, "2026-01-01", "a", "1.25").Text());
        Assert.Equal("2026-01-02 null 7.0", Run(Insert, "2026-01-02", null, "7").Text());
        Assert.Equal(("22001", "22P02"), (Run(Insert, "2026-01-03", "long", "1").State(), Run(Insert, "2026-01-03", "b", "x").State()));
        Assert.Equal(("2026-01-01 a 1.3", ""), (Run(Select, "2026-01-01").Text(), Run(Select, [null]).Text()));
        var wrong = Run(Select, "no day");
        Assert.Equal(("22007", "30"), (wrong.State(), wrong.Error!.Facts!["position"]));
        Assert.Equal("42883", _host.Query(1, Select, null, Datum.FromInt64(1)).State());
        Assert.Equal("25006",
            _host.Query(1, Insert, ReadBound.BoundedStaleness(TimeSpan.FromSeconds(5)), Datum.Null, Datum.Null, Datum.Null).State());

        Assert.All(["SELECT 'now'::timestamptz = now()", "SELECT 'now'::timestamptz = now()"], sql =>
            Assert.Equal("true", Run(sql).Text()));
        Assert.All(["now", "now"], now => Assert.Equal("true", Run("SELECT $1::timestamptz = now()", now).Text()));

        Ok(_host.Query(Europe, "ALTER TABLE days DROP name"));
        Assert.Equal("2026-01-01 1.3", Run(Select, "2026-01-01").Text());
    }

    [Fact]
    [Long]
    public void Explain_predicts_the_round_trips_of_a_statement()
    {
        Ok(_host.Query(1, """
            CREATE TABLE home (id int PRIMARY KEY, n int); CREATE INDEX ON home (n);
            CREATE TABLE abroad (id int PRIMARY KEY, n int) LOCALITY REGIONAL IN "europe-west1";
            CREATE TABLE codes (id int PRIMARY KEY, n int) LOCALITY GLOBAL;
            CREATE TABLE users (id int PRIMARY KEY, n int) LOCALITY REGIONAL BY ROW;
            CREATE TABLE rides (
                city text, id int, n int, PRIMARY KEY (city, id),
                region text AS (CASE WHEN city = 'rome' THEN 'europe-west1' ELSE 'us-east1' END) STORED) LOCALITY REGIONAL BY ROW AS region;
            INSERT INTO home VALUES (1, 1); INSERT INTO abroad VALUES (1, 1); INSERT INTO codes VALUES (1, 1);
            INSERT INTO rides VALUES ('rome', 0, 1)
            """));
        var ranges = string.Join(" OR ", Enumerable.Range(0, 9).Select(static n => $"id BETWEEN {n}00 AND {n}09"));
        string[] statements =
        [
            "SELECT n FROM home WHERE id = 1", "SELECT * FROM home JOIN codes USING (id) WHERE home.n = 1", "SELECT n FROM codes",
            "SELECT * FROM home JOIN abroad USING (id) WHERE id = 1", "SELECT count(*) FROM users",
            "SELECT n FROM rides WHERE city = 'rome'",
            $"SELECT n FROM users WHERE region = 'us-east1' AND ({ranges})",
            "UPDATE home SET n = n + 1 WHERE id = 1", "DELETE FROM home WHERE n < 0", "UPDATE codes SET n = 2 WHERE id = 1",
            "INSERT INTO users VALUES ($1, 1)", "INSERT INTO rides VALUES ('rome', $1, 1)", "UPDATE rides SET n = 2 WHERE city = 'rome'",
        ];

        // The first call of a node to a range may have to search its leaseholder.
        Ok(_host.Query(1, "SELECT count(*) FROM users"));
        Ok(_host.Query(Europe, "SELECT count(*) FROM users"));
        Ok(_host.Query(Europe, "UPDATE codes SET n = 1"));
        var (predicted, counted) = (new List<string>(), new List<string>());
        foreach (var (node, sql) in statements.SelectMany(static sql => ((int, string)[])[(1, sql), (Europe, sql)]))
        {
            _host.RunFor(2_000);
            var plan = Ok(_host.Query(node, $"EXPLAIN {sql}", null, Datum.FromInt64(node))).Items[0].Rows;
            predicted.Add($"{node}: {sql}: {plan[^1][0].AsString().Split(' ', ',')[4]}");
            counted.Add($"{node}: {sql}: {_host.Query(node, sql, null, Datum.FromInt64(node)).Meta.RoundTrips}");
        }

        Assert.Equal(string.Join('\n', counted.Except(predicted)), string.Join('\n', predicted.Except(counted)));
        var text = _host.Query(1, "EXPLAIN ANALYZE UPDATE rides SET n = 3 WHERE city = 'rome'").Text();
        Assert.Contains("regional by row: europe-west1; ", text, StringComparison.Ordinal);
        Assert.Contains("Executed in: europe-west1; Round trips between regions: 1 (about ", text, StringComparison.Ordinal);
    }
}
