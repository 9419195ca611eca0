using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests CREATE TABLE … AS on the past and on many rows. The script tables-from-queries.sql has the rest.</summary>
public sealed class TableFromQueryTests
{
    [Fact]
    public void The_table_has_the_rows_of_its_query()
    {
        var story = new LockStory();

        Assert.Null(story.Finish(story.Start(story.Connect(1), "CREATE TABLE t AS SELECT id + 1 AS n FROM items")).Error);

        Assert.Equal("4", story.Host.Define("SELECT count(DISTINCT n) FROM t").Text());
    }

    [Fact]
    public void A_table_can_get_the_rows_and_columns_of_the_past()
    {
        var story = new LockStory();
        story.Host.RunFor(20_000);
        Ok(story.Host.Define("DELETE FROM items WHERE id > 1; ALTER TABLE items RENAME n TO m"));
        const string Past = "SELECT id, n FROM items AS OF SYSTEM TIME '-15s'";

        Ok(story.Host.Define($"CREATE TABLE a AS {Past}"));
        story.Send(story.Connect(7), $"BEGIN; DELETE FROM items; CREATE TABLE b AS {Past}; COMMIT");

        Assert.Equal("4 4 0", story.Host.Define("SELECT (SELECT count(n) FROM a), (SELECT count(n) FROM b), count(*) FROM items").Text());
    }

    [Fact]
    [Long]
    public void A_query_that_runs_first_can_have_more_rows_than_a_result()
    {
        var story = new LockStory();
        var connection = story.Connect(1);

        story.Send(connection, """
            CREATE TABLE t AS SELECT i, repeat('x', 5000) || i AS filler FROM generate_series(1, 4000) i,
                pg_tables WHERE tablename = 'items'
            """);

        Assert.Equal("4000", story.Send(connection, "SELECT count(DISTINCT i) FROM t WHERE substr(filler, 5001) = i::text"));
    }
}
