using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Tests that no node runs a routine which was replaced or dropped, and what that costs.</summary>
[Long]
public sealed class ReplacedRoutineTests
{
    private const string Head = "CREATE OR REPLACE FUNCTION era(item bigint) RETURNS text LANGUAGE plpgsql AS";
    private const string Reads = "PERFORM FROM items WHERE id = item; RETURN 'old';";
    private const string Former = "ran the former function";

    [Theory]
    [InlineData("regional", "RETURN 'old';", "SELECT era(1)")]
    [InlineData("regional", Reads, "SELECT era(1)")]
    [InlineData("regional", "RETURN 'old';", "BEGIN; UPDATE items SET region = era(id) WHERE id = 1 RETURNING region")]
    [InlineData("regional", "RETURN 'old';", "SELECT outer_era()")]
    [InlineData("by row", Reads, "SELECT era(1)")]
    [InlineData("by row", $"IF item < 0 THEN {Reads} END IF; RETURN 'old';", "SELECT era(1)")]
    [InlineData("by row", $"ASSERT item < 0; {Reads}", "SELECT era(1)")]
    [InlineData("global", Reads, "SELECT era(1)")]
    [ShowsPlantedBug(RoutineVersions.BugTrustsCatalog, Former, "regional", Reads, "SELECT era(1)")]
    [ShowsPlantedBug(CatalogEdits.BugLeavesTablesOfRoutine, Former, "by row", Reads, "SELECT era(1)")]
    public void A_node_that_was_cut_off_runs_no_replaced_function(string locality, string body, string call)
    {
        var (story, node) = Begin(locality, body);
        Ok(story.Host.Query(Europe, "CREATE FUNCTION outer_era() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN era(1::bigint); END'"));

        story.ChangeBehind(node, $"{Head} $$BEGIN RETURN 'new'; END$$");

        Assert.True(story.Send(story.Connect(node), call) == "new", $"the node {Former}");
    }

    [Fact]
    public void A_node_that_was_cut_off_inlines_no_dropped_function()
    {
        var story = new LockStory();
        var node = story.Followers[^1];
        const string Query = "SELECT twice(u) FROM items WHERE id = 1";
        Ok(story.Host.Query(Europe, "CREATE FUNCTION twice(n bigint) RETURNS bigint IMMUTABLE RETURN 2 * n"));
        Assert.Equal("2", story.Send(story.Connect(node), Query));

        story.ChangeBehind(node, "DROP FUNCTION twice");

        Assert.Equal("42883", story.Send(story.Connect(node), Query));
    }

    [Theory]
    [InlineData("regional", Reads, 1)]
    [InlineData("global", Reads, 0)]
    [InlineData("by row", "PERFORM FROM items WHERE id = 9; RETURN 'old';", 0)]
    [InlineData("regional", "RETURN 'old';", 1)]
    public void Only_a_function_without_tables_adds_a_round_trip(string locality, string body, int roundTrips)
    {
        var (story, _) = Begin(locality, body);
        var far = story.Connect(Europe);
        story.Send(far, "INSERT INTO items (id, u, n) VALUES (9, 9, 0)");
        story.Host.RunFor(25_000);
        story.Send(far, "SELECT era(1)");

        Assert.Equal(("old", roundTrips), (story.Send(far, "SELECT era(1)"), far.Session.RoundTrips));
    }

    [Fact]
    public void A_replacement_does_not_wait_for_a_transaction_that_has_called_the_function()
    {
        var (story, node) = Begin("regional", Reads);
        var open = story.Begin(node, ReadCommitted, "SELECT era(1)");

        Ok(story.Host.Query(Europe, $"{Head} $$BEGIN RETURN 'new'; END$$"));

        Assert.Equal(("new", ""), (story.Send(open, "SELECT era(1)"), story.Send(open, "COMMIT")));
    }

    // A node of another region would forward the statement.
    private static (LockStory Story, int Node) Begin(string locality, string body)
    {
        var story = new LockStory(locality);
        Ok(story.Host.Query(Europe, $"{Head} $$BEGIN {body} END$$"));
        return (story, story.Followers[^1]);
    }
}
