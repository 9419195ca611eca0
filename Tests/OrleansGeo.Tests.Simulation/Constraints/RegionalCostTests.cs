using OrleansGeo.Localities;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Tests the round trips that cascades and identities need in tables that are regional by row.</summary>
public sealed class RegionalCostTests
{
    private const int Home = 1;
    private const int West = 4;
    private const string Delete = "DELETE FROM g0 WHERE id = 1";
    private const string Counts = "SELECT (SELECT count(*) FROM g1), (SELECT count(*) FROM g2), (SELECT count(*) FROM g3)";

    private readonly LockStory _story = new();

    [Fact]
    public void A_cascade_through_three_tables_costs_four_round_trips_from_afar()
    {
        CreateFamily();
        foreach (var (node, trips) in new[] { (Europe, 4), (West, 4), (Home, 2) })
        {
            // A node that does not know a leaseholder yet may need one more round trip to find it.
            InsertFamily();
            Ok(_story.Host.Query(node, Delete));
            InsertFamily();

            var (answer, ms) = _story.Host.Measure(() => _story.Host.Query(node, Delete));

            Ok(answer);
            Assert.Equal(trips, answer.Meta.RoundTrips);
            Assert.InRange(ms, 0, 100 * trips);
            Assert.Equal("0 0 0", _story.Host.Query(Home, Counts).Text());
        }
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(NearCascade.BugSkipsOtherRegions, "a child in another region has stayed")]
    public void A_cascade_finds_children_in_other_regions_at_every_level()
    {
        CreateFamily();
        foreach (var table in new[] { "g1", "g2", "g3" })
        {
            InsertFamily();
            Ok(_story.Host.Query(Europe, $"INSERT INTO {table} VALUES (2, 1)"));

            Ok(_story.Host.Query(Home, Delete));

            Assert.True(_story.Host.Query(Home, Counts).Text() == "0 0 0", "a child in another region has stayed");
        }
    }

    [Fact]
    [Long]
    public void A_cascade_with_many_rows_deletes_all_and_a_refused_one_none()
    {
        CreateFamily();
        Ok(_story.Host.Query(Home, "CREATE TABLE keeper (id int PRIMARY KEY, up int REFERENCES g3) LOCALITY REGIONAL BY ROW"));
        _story.Host.RunFor(5_000);
        InsertFamily();
        Ok(_story.Host.Query(Europe, "INSERT INTO keeper VALUES (1, 1)"));
        var far = _story.Connect(Europe);
        Assert.Equal("23503", _story.Send(far, Delete));
        Assert.Equal("1 1 1", _story.Host.Query(Home, Counts).Text());

        Ok(_story.Host.Query(Home, """
            DELETE FROM keeper;
            INSERT INTO g2 SELECT i, 1 FROM generate_series(2, 100) i;
            INSERT INTO g3 SELECT i, 1 + i % 100 FROM generate_series(2, 300) i
            """));
        Ok(_story.Host.Query(Europe, Delete));

        Assert.Equal("0 0 0", _story.Host.Query(Home, Counts).Text());
    }

    [Fact]
    [Long]
    public void A_cascade_stays_in_the_region_that_its_keys_compute()
    {
        const string Rule = "region text AS (CASE WHEN city = 'paris' THEN 'europe-west1' ELSE 'us-east1' END) STORED";
        Ok(_story.Host.Query(Home, $"""
            CREATE TABLE users (city text, u int, {Rule}, PRIMARY KEY (city, u)) LOCALITY REGIONAL BY ROW AS region;
            CREATE TABLE rides (city text, u int, r int, {Rule}, PRIMARY KEY (city, u, r),
                FOREIGN KEY (city, u) REFERENCES users ON DELETE CASCADE) LOCALITY REGIONAL BY ROW AS region;
            CREATE TABLE stops (city text, u int, r int, s int, {Rule}, PRIMARY KEY (city, u, r, s),
                FOREIGN KEY (city, u, r) REFERENCES rides ON DELETE CASCADE) LOCALITY REGIONAL BY ROW AS region
            """));
        _story.Host.RunFor(5_000);
        Ok(_story.Host.Query(Europe, """
            INSERT INTO users VALUES ('paris', 1); INSERT INTO rides VALUES ('paris', 1, 1); INSERT INTO stops VALUES ('paris', 1, 1, 1)
            """));

        var answer = _story.Host.Query(Europe, "DELETE FROM users WHERE city = 'paris' AND u = 1");

        Assert.Equal((null, 0, "0"), (answer.Error, answer.Meta.RoundTrips, _story.Host.Query(Home, "SELECT count(*) FROM stops").Text()));
    }

    // Clients may give their own values to an identity. Only if it is the whole key does a region get the grants of its values.
    [Theory]
    [InlineData("region, id", 0)]
    [InlineData("id", 0)]
    [InlineData("id, n", 1)]
    public void Identities_cost_no_round_trip_after_the_first_insert_of_a_node(string key, int trips)
    {
        const string Insert = "INSERT INTO orders (n) SELECT generate_series(1, 70)";
        Ok(_story.Host.Query(Home, $"""
            CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY, n int, region text, PRIMARY KEY ({key}))
            LOCALITY REGIONAL BY ROW AS region
            """));
        _story.Host.RunFor(5_000);
        foreach (var node in new[] { West, Europe })
        {
            Ok(_story.Host.Query(node, Insert));
            for (var i = 0; i < 4; i++)
            {
                _story.Host.RunFor(200);
                var (answer, ms) = _story.Host.Measure(() => _story.Host.Query(node, Insert));
                Ok(answer);
                Assert.Equal(trips, answer.Meta.RoundTrips);
                Assert.InRange(ms, 0, 10 + (150 * trips));
            }
        }

        Assert.Equal("700", _story.Host.Query(Home, "SELECT count(DISTINCT id) FROM orders").Text());
    }

    [Fact]
    [Long]
    public void Identities_that_were_taken_ahead_do_not_repeat_after_a_crash()
    {
        Ok(_story.Host.Query(Home, "CREATE TABLE orders (id smallserial, n int) LOCALITY REGIONAL BY ROW"));
        _story.Host.RunFor(5_000);
        for (var i = 0; i < 3; i++)
        {
            Ok(_story.Host.Query(Europe, "INSERT INTO orders (n) SELECT generate_series(1, 200)"));
            _story.Host.RunFor(40 * i);
            _story.Host.Crash([new(Europe)]);
            _story.Host.Restart([new(Europe)]);
            _story.Host.RunFor(8_000);
        }

        Ok(_story.Host.Query(Home, "SELECT setval('orders_id_seq', 32700)"));
        Ok(_story.Host.Query(Europe, "INSERT INTO orders (n) SELECT generate_series(1, 66)"));
        _story.Host.RunFor(1_000);
        Ok(_story.Host.Query(Europe, "INSERT INTO orders (n) VALUES (1)"));

        Assert.Equal("2200H", _story.Send(_story.Connect(Europe), "INSERT INTO orders (n) VALUES (1)"));
        Assert.Equal("667 32767", _story.Host.Query(Home, "SELECT count(DISTINCT id), max(id) FROM orders").Text());
    }

    private void CreateFamily()
    {
        Ok(_story.Host.Query(Home, "CREATE TABLE g0 (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW"));
        for (var level = 1; level <= 3; level++)
        {
            Ok(_story.Host.Query(Home, $"""
                CREATE TABLE g{level} (id int PRIMARY KEY, up int NOT NULL REFERENCES g{level - 1} ON DELETE CASCADE, INDEX (up))
                LOCALITY REGIONAL BY ROW
                """));
        }

        _story.Host.RunFor(5_000);
    }

    private void InsertFamily() => Ok(_story.Host.Query(
        Home, "INSERT INTO g0 VALUES (1); INSERT INTO g1 VALUES (1, 1); INSERT INTO g2 VALUES (1, 1); INSERT INTO g3 VALUES (1, 1)"));
}
