using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that requests about one parent stay in its region, and still find all rows.</summary>
public sealed class FollowingReadTests
{
    private static readonly (string Statement, string Rows)[] s_ofTenant =
    [
        ("SELECT id FROM issues WHERE tenant = 2", "20"),
        ("SELECT count(*) FROM log WHERE tenant = 2", "0"),
        ("SELECT number FROM issues WHERE tenant = 2 AND id = 20", "1"),
        ("SELECT number FROM issues WHERE tenant = 2 AND id = 10", ""),
        ("SELECT id FROM issues WHERE tenant = 2 AND number = 9", ""),
        ("SELECT name FROM labels WHERE issue IN (SELECT id FROM issues WHERE tenant = 2) AND issue = 20", "bug"),
        ("UPDATE issues SET number = number + 1 WHERE tenant = 2 RETURNING id", "20"),
        ("DELETE FROM log WHERE tenant = 2 AND note = 'old'", ""),
        ("INSERT INTO labels VALUES (20, 'new') RETURNING name; DELETE FROM labels WHERE issue = 20 AND name = 'new'", "new"),
        ("INSERT INTO log (tenant) VALUES (2)", ""),
        ("UPDATE issues SET number = 1 WHERE id = 20", ""),
    ];

    private readonly TenantStory _story = new();

    [Fact]
    public void The_requests_of_a_tenant_cost_no_round_trip_in_its_region()
    {
        foreach (var (statement, rows) in s_ofTenant)
        {
            var answer = _story.Host.Query(Europe, statement);
            Assert.Equal((statement, rows, 0), (statement, answer.Text(), answer.Meta.RoundTrips));
        }
    }

    [Fact]
    [Long]
    public void A_plan_shows_whether_a_scan_needs_only_the_region_of_its_parent()
    {
        Assert.Contains("the region of the parent in tenants", _story.Run(Europe, "EXPLAIN SELECT * FROM issues WHERE tenant = 2"));
        Assert.Contains("us-east1, us-west1", _story.Run(Europe, "EXPLAIN SELECT * FROM issues WHERE tenant > 1"));
    }

    [Fact]
    public void They_cost_one_round_trip_from_another_region_that_has_found_the_tenant_before()
    {
        _story.Run(West, "SELECT count(*) FROM issues WHERE tenant = 2; SELECT count(*) FROM labels WHERE issue = 20");
        foreach (var (statement, rows) in s_ofTenant[..^1])
        {
            var answer = _story.Host.Query(West, statement);
            Assert.Equal((statement, rows, 1), (statement, answer.Text(), answer.Meta.RoundTrips));
        }

        _story.Run(East, "UPDATE tenants SET region = 'us-west1' WHERE id = 2");
        Assert.Equal(0, _story.TripsOf(West, s_ofTenant[0].Statement));
    }

    [Theory]
    [InlineData("SELECT id FROM tenants WHERE id = 2")]
    [InlineData("SELECT id FROM tenants WHERE id = 2 FOR UPDATE")]
    [InlineData("UPDATE issues SET number = 1 WHERE id = 20")]
    [Long]
    public void So_do_the_statements_of_a_transaction_that_begins_with_a_parent(string first)
    {
        var session = _story.Sessions.Begin(West, LockStory.Serializable, first);
        _story.Sessions.Send(session, "COMMIT; BEGIN");

        foreach (var statement in s_ofTenant.Select(static one => one.Statement).Prepend(first).Append("COMMIT"))
        {
            Assert.Null(_story.Sessions.Finish(_story.Sessions.Start(session, statement)).Error);
            Assert.Equal((statement, 1), (statement, session.Session.RoundTrips));
        }
    }

    [Theory]
    [InlineData(LockStory.ReadCommitted)]
    [InlineData(LockStory.Serializable)]
    [Long]
    public void The_commit_of_a_cascade_costs_one_round_trip_with_the_region_goal(string level)
    {
        _story.Run(East, "ALTER DATABASE geo SURVIVE REGION FAILURE");
        _story.Host.RunFor(60_000);
        var session = _story.Sessions.Begin(Europe, level, "DELETE FROM issues WHERE id = 20");

        Assert.Equal(("", 1), (_story.Sessions.Send(session, "COMMIT"), session.Session.RoundTrips));
    }

    [Theory]
    [InlineData("us-west1", LockStory.ReadCommitted)]
    [InlineData("us-east1", LockStory.Serializable)]
    [Long]
    public void They_succeed_while_another_region_is_cut_off(string lost, string level)
    {
        _story.Host.Cluster.Net.Model.Partition(WanSide.Nodes([.. ScenarioHost.NodesOf(lost)]), CutDirection.Both);
        _story.Host.RunFor(15_000);

        var session = _story.Sessions.Begin(Europe, level);
        foreach (var (statement, _) in s_ofTenant.Append(("COMMIT", "")))
        {
            Assert.Equal((statement, null), (statement, _story.Sessions.Finish(_story.Sessions.Start(session, statement)).Error));
        }
    }

    [Fact]
    [Long]
    public void A_global_table_outlasts_the_primary_region_unless_it_asks_for_the_zone_goal()
    {
        _story.Run(East, """
            CREATE TABLE plans (id int PRIMARY KEY) LOCALITY GLOBAL; INSERT INTO plans VALUES (1);
            CREATE TABLE flags (id int PRIMARY KEY) LOCALITY GLOBAL SURVIVE ZONE FAILURE;
            CREATE TABLE rates (id int PRIMARY KEY); CREATE TABLE codes (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW
            """);
        Array.ForEach(["rates", "codes"], table => _story.Run(East, $"ALTER TABLE {table} SET LOCALITY GLOBAL"));
        _story.Run(East, "ALTER TABLE plans ALTER id TYPE text");
        _story.Host.RunFor(60_000);
        _story.Host.Cluster.Net.Model.Partition(WanSide.Nodes([.. ScenarioHost.NodesOf("us-east1")]), CutDirection.Both);
        _story.Host.RunFor(15_000);

        Assert.All(["plans", "rates", "codes"], table => Assert.Null(_story.StateOf(Europe, $"SELECT * FROM {table}")));
        Assert.Equal("57P03", _story.StateOf(Europe, "SELECT * FROM flags"));
    }

    [Fact]
    public void Rows_of_several_regions_and_rows_without_a_parent_are_all_found()
    {
        _story.Run(East, "INSERT INTO log (tenant) VALUES (1), (2); INSERT INTO issues VALUES (30, NULL, 1)");
        Assert.Equal("10; 20", _story.Run(West, "SELECT id FROM issues WHERE tenant IN (1, 2, 9) ORDER BY 1"));
        Assert.Equal("30", _story.Run(West, "SELECT id FROM issues WHERE tenant IS NULL"));

        _story.Run(East, "DELETE FROM tenants WHERE id = 2");

        Assert.Equal("1", _story.Run(West, "SELECT count(*) FROM log WHERE tenant = 2"));
    }

    [Theory]
    [InlineData(LockStory.Serializable, "name = 'new'")]
    [InlineData(LockStory.ReadCommitted, "region = 'us-west1'")]
    [Long]
    public void A_change_of_the_parent_that_no_query_depends_on_fails_no_transaction(string level, string change)
    {
        var session = _story.Sessions.Begin(East, level, "SELECT count(*) FROM issues WHERE tenant = 1");
        _story.Run(East, $"UPDATE tenants SET {change} WHERE id = 1; UPDATE items SET n = 1 WHERE id = 1");

        Assert.Equal("", _story.Sessions.Send(session, "UPDATE items SET n = n + 1 WHERE id = 1; COMMIT"));
    }

    [Fact]
    [ShowsPlantedBug(TenantReads.BugForgetsParent, "a transaction has missed a row")]
    public void A_transaction_that_has_found_no_follower_notices_one_that_arrives_after_a_move()
    {
        const string Count = "SELECT count(*) FROM log WHERE tenant = 1";
        var session = _story.Sessions.Begin(East, LockStory.Serializable, Count);
        _story.Run(East, "UPDATE tenants SET region = 'europe-west1' WHERE id = 1");
        _story.Run(East, "INSERT INTO log (tenant) VALUES (1); UPDATE items SET n = 1 WHERE id = 1");

        var seen = _story.Sessions.Send(session, "UPDATE items SET n = n + 1 WHERE id = 1; COMMIT");

        Assert.True(seen == "40001", $"a transaction has missed a row: {seen}");
    }
}
