using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>
/// Tests that another foreign key between followers needs no other region while it stays within regions, and still holds when it does not.
/// Comments follow their tenant, and refer to an issue.
/// </summary>
public sealed class LocalChildrenTests
{
    private const string Missed = "a child in another region is missed";
    private const string AddKey = "ALTER TABLE comments ADD CONSTRAINT of_issue FOREIGN KEY (issue) REFERENCES issues ON DELETE CASCADE";
    private const string DropKey = "ALTER TABLE comments DROP CONSTRAINT of_issue";

    // A comment of the tenant in America on the issue of the tenant in Europe.
    private const string Across = "INSERT INTO comments (tenant, issue, place) VALUES (1, 20, 7)";

    private static readonly string[] s_ofTenant =
    [
        "INSERT INTO comments (tenant, issue, place) VALUES (2, 20, 1), (2, 20, 2) RETURNING id",
        "INSERT INTO votes VALUES (2, 20, 1)",
        "SELECT c.place FROM issues i JOIN comments c ON c.issue = i.id WHERE i.id = 20",
        "UPDATE comments SET place = place + 2 WHERE issue = 20",
        "DELETE FROM issues WHERE id = 20",
    ];

    private readonly TenantStory _story = new();

    public LocalChildrenTests()
    {
        _story.Run(East, $"""
            CREATE TABLE comments (
                id uuid PRIMARY KEY DEFAULT gen_random_uuid(), tenant int REFERENCES tenants ON DELETE CASCADE, issue int, place int,
                UNIQUE (issue, place), INDEX (tenant)) LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant);
            CREATE TABLE votes (tenant int, issue int REFERENCES issues ON DELETE CASCADE, voter int, PRIMARY KEY (issue, voter))
                LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant);
            {AddKey}
            """);
        Host.RunFor(5_000);
    }

    private ScenarioHost Host => _story.Host;

    private LockStory Sessions => _story.Sessions;

    [Theory]
    [InlineData(LockStory.ReadCommitted)]
    [InlineData(LockStory.Serializable)]
    [Long]
    public void Joins_unique_values_and_cascades_succeed_in_a_region_that_is_cut_off(string level)
    {
        Host.Cluster.Net.Model.Partition(WanSide.Nodes([.. ScenarioHost.NodesOf("europe-west1")]), CutDirection.Both);
        Host.RunFor(15_000);

        var session = Sessions.Begin(Europe, level);
        foreach (var statement in s_ofTenant.Append("COMMIT"))
        {
            Assert.Equal((statement, null), (statement, Sessions.Finish(Sessions.Start(session, statement)).Error));
        }
    }

    [Fact]
    public void They_cost_no_round_trip_also_after_a_move_and_a_migration()
    {
        _story.Run(East, "INSERT INTO comments (tenant, issue, place) VALUES (2, 20, 9)");
        _story.Run(East, "UPDATE tenants SET region = 'us-west1' WHERE id = 2");
        _story.Run(West, "ALTER TABLE comments ADD COLUMN body text; CREATE INDEX ON comments (body)");

        Assert.All(s_ofTenant, statement => Assert.Equal((statement, 0), (statement, _story.TripsOf(West, statement))));
        Assert.Equal("0", _story.Run(East, "SELECT count(*) FROM comments"));
    }

    [Fact]
    [Long]
    public void A_reference_between_regions_costs_only_the_region_of_its_parent_and_only_until_it_is_gone()
    {
        const string OfEurope = "SELECT count(*) FROM comments WHERE issue = 20";
        _story.Run(East, Across);
        Assert.Equal((0, 1), (_story.TripsOf(East, "SELECT count(*) FROM comments WHERE issue = 10"), _story.TripsOf(Europe, OfEurope)));
        Assert.Contains("unless rows of other regions", _story.Run(Europe, $"EXPLAIN {OfEurope}"));

        _story.Run(East, "DELETE FROM comments");
        Host.RunFor(70_000);

        Assert.Equal(0, _story.TripsOf(Europe, OfEurope));
    }

    [Fact]
    [ShowsPlantedBug(LocalChildrenWatch.BugIgnoresChildren, Missed)]
    [ShowsPlantedBug(TenantReads.BugNeedsNoGrant, Missed)]
    public void A_child_in_another_region_is_read_counts_as_a_duplicate_and_is_deleted()
    {
        _story.Run(East, $"{Across}; INSERT INTO votes VALUES (1, 20, 1)");

        AssertFound();
        Assert.Equal("23505", _story.StateOf(Europe, "INSERT INTO comments (tenant, issue, place) VALUES (2, 20, 7)"));
        Assert.Equal("23505", _story.StateOf(Europe, "INSERT INTO votes VALUES (2, 20, 1)"));
        _story.Run(Europe, "DELETE FROM issues WHERE id = 20");
        Assert.Equal("0 0", _story.Run(West, "SELECT (SELECT count(*) FROM comments), (SELECT count(*) FROM votes)"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LocalValues.BugIgnoresParent, "a value is stored twice")]
    public void A_child_of_a_parent_in_another_region_checks_its_unique_value_there()
    {
        _story.Run(Europe, "INSERT INTO comments (tenant, issue, place) VALUES (2, 20, 7)");

        Assert.True(_story.StateOf(East, Across) == "23505", "a value is stored twice");
    }

    [Theory]
    [InlineData("UPDATE comments SET tenant = 1")]
    [InlineData("UPDATE comments SET issue = 10; UPDATE comments SET tenant = 1; UPDATE comments SET issue = 20")]
    [InlineData("BEGIN; DELETE FROM comments; " + Across + "; ALTER TABLE comments ALTER place TYPE bigint; COMMIT")]
    [InlineData("BEGIN; " + Across + "; TRUNCATE comments; " + Across + "; COMMIT")]
    [InlineData("BEGIN; DELETE FROM comments; " + Across + "; ALTER TABLE comments ADD n int; CREATE INDEX ON comments (n); COMMIT")]
    [InlineData("BEGIN; DELETE FROM comments; SAVEPOINT s; " + Across + "; ROLLBACK TO s; " + Across + "; COMMIT")]
    [InlineData(
        "DELETE FROM comments; UPDATE tenants SET region = 'europe-west1'; " + Across
        + "; UPDATE tenants SET region = 'us-east1' WHERE id = 1")]
    [Long]
    public void Every_way_in_which_a_child_leaves_the_region_of_its_parent_is_noticed(string statements)
    {
        _story.Run(Europe, "INSERT INTO comments (tenant, issue, place) VALUES (2, 20, 1)");

        Assert.Null(Sessions.Finish(Sessions.Start(Sessions.Connect(Europe), statements)).Error);

        AssertFound();
        Host.RunFor(70_000);
        AssertFound();
    }

    [Fact]
    [Long]
    public void A_write_of_a_row_over_REST_is_noticed()
    {
        var row = Write(WriteKind.Insert, 0, ("tenant", 1), ("issue", 20)) with { Key = [Datum.Null] };
        Ok(_story.Send(West, "comments", row));

        AssertFound();
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LocalChildrenWatch.BugIgnoresDeferred, Missed)]
    public void A_child_whose_parent_another_transaction_adds_before_the_commit_is_noticed()
    {
        _story.Run(East, "ALTER TABLE comments ALTER CONSTRAINT of_issue INITIALLY DEFERRED; DELETE FROM issues WHERE id = 20");
        var session = Sessions.Begin(East, LockStory.ReadCommitted, Across);
        _story.Run(Europe, "INSERT INTO issues VALUES (20, 2, 1)");

        Assert.Equal("", Sessions.Send(session, "COMMIT"));

        AssertFound();
    }

    [Fact]
    [Long]
    public void A_deferred_key_is_watched_also_over_REST()
    {
        _story.Run(East, "ALTER TABLE comments ALTER CONSTRAINT of_issue INITIALLY DEFERRED");

        A_write_of_a_row_over_REST_is_noticed();
    }

    [Fact]
    [Long]
    public void Two_keys_with_the_same_columns_share_their_grant()
    {
        _story.Run(East, AddKey.Replace("of_issue", "again", StringComparison.Ordinal));
        Host.RunFor(5_000);

        Assert.All(s_ofTenant, statement => Assert.Equal((statement, 0), (statement, _story.TripsOf(Europe, statement))));
    }

    [Fact]
    [Long]
    public void A_child_that_comes_before_its_parent_is_noticed()
    {
        _story.Run(East, "ALTER TABLE comments ALTER CONSTRAINT of_issue INITIALLY DEFERRED; DELETE FROM issues WHERE id = 20");
        var session = Sessions.Begin(Europe, LockStory.ReadCommitted, Across);

        Assert.Equal("", Sessions.Send(session, "INSERT INTO issues VALUES (20, 2, 1); COMMIT"));

        AssertFound();
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LocalChildrenWatch.BugIgnoresParents, Missed)]
    public void A_parent_that_leaves_its_children_behind_is_noticed()
    {
        _story.Run(East, "UPDATE issues SET tenant = 1, number = 2 WHERE id = 20");
        _story.Run(East, Across);

        _story.Run(East, "UPDATE issues SET tenant = 2 WHERE id = 20");

        AssertFound();
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LocalChildrenWatch.BugSearchesSource, Missed)]
    public void A_parent_whose_children_were_elsewhere_before_its_move_is_noticed()
    {
        _story.Run(East, Across);

        _story.Run(East, "UPDATE tenants SET region = 'us-west1' WHERE id = 2");

        AssertFound(West);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ChildSurvey.BugIgnoresRows, Missed)]
    [ShowsPlantedBug(ForeignKeyRecords.BugKeepsWatch, Missed)]
    public void A_child_from_a_time_without_the_key_is_found()
    {
        _story.Run(East, DropKey);
        _story.Run(East, AddKey);
        Host.RunFor(5_000);
        _story.Run(East, DropKey);
        _story.Run(East, Across);

        _story.Run(East, AddKey);

        Host.RunFor(5_000);
        AssertFound();
    }

    [Fact]
    [Long]
    public void A_child_from_a_time_in_which_its_parent_did_not_follow_is_found()
    {
        _story.Run(East, "ALTER TABLE issues SET LOCALITY REGIONAL BY ROW");
        _story.Run(East, Across);

        _story.Run(East, "ALTER TABLE issues SET LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant)");

        AssertFound();
        Host.RunFor(5_000);
        AssertFound();
        Assert.Equal(0, _story.TripsOf(East, "SELECT count(*) FROM comments WHERE issue = 10"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LocalChildrenReads.BugMissesRequest, Missed)]
    public void A_child_whose_transaction_is_open_during_a_survey_is_found_or_refused()
    {
        _story.Run(East, $"{Across}; DELETE FROM comments");
        var session = Sessions.Begin(East, LockStory.ReadCommitted, Across);
        for (var second = 0; second < 70; second += 5)
        {
            Host.RunFor(5_000);
            Sessions.Send(session, "SELECT 1");
        }

        var end = Sessions.Send(session, "COMMIT");

        AssertFound(expected: end == "40001" ? "0" : "1");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ChildSurvey.BugIgnoresRevocation, Missed)]
    public void A_child_that_arrives_behind_the_scan_of_a_survey_is_found()
    {
        _story.Run(East, $"{Across}; DELETE FROM comments");
        _story.Run(Europe, "INSERT INTO comments (tenant, issue, place) SELECT 2, 20, n FROM generate_series(100, 200) n");
        var isRequested = false;
        Host.Cluster.Net.Delays = message =>
        {
            var operation = (message as RangeRequest)?.Operation.Unwrapped;
            var isOfSurvey = operation is RangeOperation.Write { Writes: [var write] }
                && write.Value.Span.SequenceEqual(LocalChildren.Request);
            var isScanOfEurope = isRequested && operation is RangeOperation.Scan scan
                && Host.NodeOf(new(East)).System.TableOf(TableKeys.TableOf(scan.Span.Start.Span))?.Info is { } table
                && table.HomeOf(scan.Span.Start) == "europe-west1";
            isRequested |= isOfSurvey;
            return isScanOfEurope ? 2_000_000 : 0;
        };
        Host.RunUntil(() => isRequested, 90_000, "no survey has begun");
        Host.RunFor(600);

        _story.Run(East, Across);

        Host.RunFor(15_000);
        AssertFound(expected: "102");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(LocalChildrenReads.BugTrustsGrant, "a transaction has missed a child")]
    public void A_transaction_that_relies_on_a_grant_fails_if_it_ends()
    {
        var session = Sessions.Begin(Europe, LockStory.Serializable, "SELECT count(*) FROM comments WHERE issue = 20");
        _story.Run(East, Across);

        var end = Sessions.Send(session, "UPDATE items SET n = n + 1 WHERE id = 1; COMMIT");

        Assert.True(end == "40001", $"a transaction has missed a child: {end}");
    }

    [Fact]
    [Long]
    public void Only_SQL_can_drop_such_a_key_because_it_fences_the_ranges_first()
    {
        var drop = new TableAlteration.DropForeignKey("of_issue");
        var dropped = Host.Ask(East, store => store.AlterTableAsync(NameOf("comments"), drop, SqlHost.Patient, default));

        Assert.Equal("used-by-follows", dropped.Error?.Code);
    }

    private void AssertFound(int node = Europe, string expected = "1")
    {
        var count = _story.Run(node, "SELECT count(*) FROM comments WHERE issue = 20");
        Assert.True(count == expected, $"{Missed}: {count} rows");
    }
}
