using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the limits of CREATE TABLE … AS. The script tables-from-queries.sql compares the rest with PostgreSQL.</summary>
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
    [Long]
    public void It_is_refused_where_it_would_not_be_whole_or_would_read_its_own_table()
    {
        var story = new LockStory();
        Ok(story.Host.Define("CREATE SCHEMA s"));
        string[] refused =
        [
            "SET search_path = s, public; CREATE TABLE items AS TABLE items",
            "CREATE TABLE t AS SELECT tablename::text FROM pg_tables",
            "CREATE TABLE t AS SELECT * FROM items AS OF SYSTEM TIME '-1s'",
            "CREATE TABLE t AS WITH gone AS (DELETE FROM items RETURNING id) TABLE gone",
        ];

        Assert.All(refused, text => Assert.Equal("0A000", story.Send(story.Connect(1), text)));
        Assert.Equal("0A000", story.Host.Define(refused[^1]).State());
        Assert.Equal(("0; 0; 0; 0", "42P01"), (story.Values(), story.Host.Define("TABLE t").State()));
    }
}
