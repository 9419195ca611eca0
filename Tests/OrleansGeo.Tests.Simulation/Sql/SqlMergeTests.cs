using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests what MERGE costs on a cluster, and what it needs there.</summary>
[Long]
public sealed class SqlMergeTests
{
    private const string Merge = "MERGE INTO items USING (VALUES (#)) s (k) ON id = k "
        + "WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED THEN INSERT (id, u, n) VALUES (k, k, 1)";

    private const string Upsert = "INSERT INTO items (id, u, n) VALUES (#, #, 1) ON CONFLICT (id) DO UPDATE SET n = items.n + 1";

    [Theory]
    [InlineData("regional")]
    [InlineData("global")]
    [InlineData("by row")]
    public void A_merge_by_key_costs_no_more_round_trips_than_on_conflict(string locality)
    {
        var story = new LockStory(locality);
        var key = 10;
        foreach (var (first, second) in new[] { (1, 1), (Europe, Europe), (1, Europe) })
        {
            foreach (var isBlock in new[] { false, true })
            {
                var (upsert, merge) = (key++, key++);
                Assert.All([first, second], node =>
                    Assert.InRange(Cost(node, Merge, merge, isBlock), 0, Cost(node, Upsert, upsert, isBlock)));
            }
        }

        Assert.Equal("12 24", story.Host.Query(1, "SELECT count(*), sum(n) FROM items WHERE id >= 10").Text());

        int Cost(int node, string text, int id, bool isBlock)
        {
            story.Host.RunFor(500);
            if (!isBlock)
            {
                var done = story.Host.Query(node, For(text, id));
                Assert.Equal(1, Ok(done).Items[0].RowCount);
                return done.Meta.RoundTrips;
            }

            var connection = story.Begin(node, ReadCommitted, For(text, id));
            var trips = connection.Session.RoundTrips;
            Assert.Equal("", story.Send(connection, "COMMIT"));
            return trips + connection.Session.RoundTrips;
        }
    }

    [Theory]
    [InlineData("regional")]
    [InlineData("by row")]
    public void Concurrent_merges_of_a_new_key_insert_it_once(string locality)
    {
        var story = new LockStory(locality);
        SimSqlConnection[] connections = [.. new[] { 1, 2, 4, Europe }.Select(node => story.Connect(node))];

        var answers = story.Finish(story.Start(() => Task.WhenAll(connections.Select(one => one.QueryAsync(For(Merge, 5))))));

        Assert.All(answers, static answer => Assert.Equal("MERGE 1", answer.ToString()));
        Assert.Equal("0; 0; 0; 0; 4", story.Values());
    }

    [Fact]
    public void A_merge_can_move_rows_and_returns_their_versions()
    {
        var host = new LockStory("by row").Host;
        var deleted = host.Query(1, "SELECT id, region, xmin FROM items WHERE id = 1").Text();

        var returned = host.Query(Europe, """
            WITH w AS (
                MERGE INTO items i USING (VALUES (1), (2), (5)) s (k) ON id = k WHEN MATCHED AND k = 1 THEN DELETE
                WHEN MATCHED THEN UPDATE SET region = 'us-west1' WHEN NOT MATCHED THEN INSERT (id) VALUES (k) RETURNING id, region, i.xmin)
            SELECT * FROM w ORDER BY id
            """).Text();

        Assert.Equal($"{deleted}; {host.Query(1, "SELECT id, region, xmin FROM items WHERE id IN (2, 5) ORDER BY id").Text()}", returned);
        Assert.Equal("us-west1; europe-west1", host.Query(1, "SELECT region FROM items WHERE id IN (2, 5) ORDER BY id").Text());
    }

    [Fact]
    public void A_merge_needs_the_right_to_write_and_takes_effect_once()
    {
        var story = new LockStory();
        GeoResult<SqlResults> Run(SqlRights rights) => story.Host.Ask(Europe, store => store.ExecuteSqlAsync(
            SqlHost.Database, new(For(Merge, 1), []) { Rights = rights }, ReadBound.Strong, SqlHost.Patient with { IdempotencyKey = "k" },
            default));

        Assert.Equal("42501", Run(new(RightLevel.Read, null)).State());
        Assert.All([Run(SqlRights.All), Run(SqlRights.All)], static done =>
            Assert.Equal(("MERGE", 1), (Ok(done).Items[0].Command, Ok(done).Items[0].RowCount)));
        Assert.Equal("1; 0; 0; 0", story.Values());
    }

    [Fact]
    public void A_merge_is_sent_to_its_rows()
    {
        var plan = new LockStory().Host.Query(Europe, $"EXPLAIN {For(Merge, 1)}").Text();

        Assert.Contains("Executed in: us-east1; Round trips between regions: 1 ", plan, StringComparison.Ordinal);
    }

    private static string For(string text, int id) => text.Replace("#", $"{id}", StringComparison.Ordinal);
}
