using OrleansGeo.Localities;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that every write leaves each row in the region of its parent.</summary>
public sealed class FollowingWriteTests
{
    private const string Apart = "are not with their parents";
    private const string MoveToEurope = "UPDATE tenants SET region = 'europe-west1' WHERE id = 1";

    private readonly TenantStory _story = new();

    [Fact]
    public void Each_kind_of_statement_stores_and_returns_the_region_of_the_parent()
    {
        string[] statements =
        [
            "INSERT INTO issues VALUES (21, 2, 2) RETURNING region",
            "INSERT INTO issues (id, tenant, number, region) VALUES (22, 2, 3, 'us-west1') RETURNING region",
            "INSERT INTO issues VALUES (23, 2, 4) ON CONFLICT (id) DO UPDATE SET number = 0 RETURNING region",
            "UPDATE issues SET tenant = 2, number = 5 WHERE id = 10 RETURNING region",
            "MERGE INTO issues USING (VALUES (24)) v (n) ON id = n WHEN NOT MATCHED THEN INSERT VALUES (n, 2, 6);"
            + "SELECT region FROM issues WHERE id = 24",
        ];

        Assert.All(statements, statement => Assert.Equal("europe-west1", _story.Run(West, statement)));
        Assert.Equal("europe-west1", _story.RegionsOf("labels", "issue = 10"));
        Assert.Equal("us-west1", _story.Run(West, "INSERT INTO issues VALUES (30, NULL, 1) RETURNING region"));
        _story.AssertTogether();
    }

    [Fact]
    [ShowsPlantedBug(RowFollowing.BugIgnoresParent, Apart)]
    public void Writes_of_rows_go_to_the_region_of_the_parent()
    {
        var inserted = Ok(_story.Send(West, "issues", Write(WriteKind.Insert, 21, ("tenant", 2))));
        Ok(_story.Send(West, "issues", Write(WriteKind.Merge, 10, ("tenant", 2), ("number", 7))));
        TransactionWrite[] childFirst =
        [
            new("issues", Write(WriteKind.Put, 30, ("tenant", 3))), new("tenants", Write(WriteKind.Put, 3, ("region", "europe-west1"))),
        ];
        var transaction = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. childFirst]);
        Ok(_story.Host.Ask(West, store => store.TransactAsync(SqlHost.Database, transaction, SqlHost.Patient, default)));
        ImmutableArray<RowWrite> imported = [.. Enumerable.Range(100, 20).Select(id => Write(WriteKind.Put, id, ("tenant", 1 + (id % 3))))];
        Ok(_story.Host.Ask(West, store => store.ImportRowsAsync(NameOf("issues"), imported, SqlHost.Patient, default)));

        _story.AssertTogether();
        Assert.Equal("europe-west1", inserted.Row!["region"].AsString());
        Assert.Equal("24", _story.Run(East, "SELECT count(*) FROM issues"));
    }

    [Fact]
    [ShowsPlantedBug(RowFollowing.BugMovesOneLevel, Apart)]
    public void A_move_takes_all_followers_along_and_changes_nothing_else()
    {
        const string Rows = "SELECT xmin, * FROM issues ORDER BY id; SELECT xmin, * FROM labels ORDER BY issue";
        _story.Run(East, """
            CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''fired''; END';
            CREATE TRIGGER refuse BEFORE INSERT OR UPDATE OR DELETE ON issues FOR EACH ROW EXECUTE FUNCTION refuse();
            INSERT INTO log (tenant) VALUES (1), (2)
            """);
        var before = _story.Run(East, Rows);

        _story.Run(East, $"{MoveToEurope} RETURNING xmin");
        _story.AssertTogether();
        Ok(_story.Send(Europe, "tenants", Write(WriteKind.Put, 1, ("region", "us-west1"))));

        _story.AssertTogether();
        Assert.Equal("us-west1", _story.RegionsOf("labels", "issue = 10"));
        Assert.Equal(before, _story.Run(East, Rows));
    }

    [Fact]
    public void A_row_cannot_leave_its_parent_or_name_one_that_is_missing()
    {
        Assert.Equal("428C9", _story.StateOf(East, "UPDATE issues SET region = 'us-west1' WHERE id = 10"));
        Assert.Equal("region-follows-parent", _story.Send(East, "issues", Write(WriteKind.Merge, 10, ("region", "us-west1"))).Error?.Code);
        Assert.Contains("has no parent to follow", _story.Host.Query(East, "INSERT INTO log (tenant) VALUES (9)").Error?.Detail);
        Assert.Contains("issues_tenant_fkey", _story.Host.Query(East, "INSERT INTO issues VALUES (90, 9, 1)").Error?.Detail);
        Assert.Equal("23503", _story.StateOf(East, "INSERT INTO log (tenant) VALUES (9)"));
        Assert.Null(_story.StateOf(East, "INSERT INTO issues VALUES (10, 9, 1) ON CONFLICT DO NOTHING"));
        _story.AssertTogether();
    }

    [Fact]
    [ShowsPlantedBug(FollowerSearch.BugLeavesOrphans, Apart)]
    public void A_log_outlives_its_tenant_and_joins_a_new_one_with_the_same_key()
    {
        _story.Run(East, """
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO log (tenant, note) VALUES (OLD.tenant, TG_OP); RETURN NULL; END';
            CREATE TRIGGER note AFTER DELETE ON issues FOR EACH ROW EXECUTE FUNCTION note()
            """);

        _story.Run(West, "DELETE FROM tenants WHERE id = 2");
        _story.Run(West, "UPDATE log SET note = 'gone' WHERE tenant = 2");
        Assert.Equal("europe-west1", _story.RegionsOf("log", "tenant = 2 AND note = 'gone'"));
        _story.Run(West, "INSERT INTO tenants VALUES (2)");

        _story.AssertTogether();
    }

    [Fact]
    public void Actions_and_deferred_keys_leave_rows_with_their_parents()
    {
        _story.Run(West, "UPDATE tenants SET id = 5, region = 'us-west1' WHERE id = 2");
        Assert.Equal("us-west1", _story.RegionsOf("labels", "issue = 20"));

        _story.Run(East, "ALTER TABLE issues ALTER CONSTRAINT issues_tenant_fkey DEFERRABLE INITIALLY DEFERRED");
        var session = _story.Sessions.Begin(East, LockStory.ReadCommitted, "INSERT INTO issues VALUES (30, 3, 1)");
        _story.Sessions.Send(session, "INSERT INTO labels VALUES (30, 'new'); INSERT INTO tenants (id, region) VALUES (3, 'europe-west1')");
        Assert.Equal("", _story.Sessions.Send(session, "COMMIT"));

        Assert.Equal("europe-west1", _story.RegionsOf("labels", "issue = 30"));
        _story.AssertTogether();
    }

    [Theory]
    [InlineData(LockStory.ReadCommitted, true)]
    [InlineData(LockStory.ReadCommitted, false)]
    [InlineData(LockStory.Serializable, true)]
    [InlineData(LockStory.Serializable, false)]
    public void A_move_and_a_new_follower_wait_for_each_other(string level, bool isMoveFirst)
    {
        const string Insert = "INSERT INTO issues VALUES (11, 1, 2)";
        var first = _story.Sessions.Begin(East, level, isMoveFirst ? MoveToEurope : Insert);

        var second = _story.Sessions.StartWaiting(_story.Sessions.Connect(West), isMoveFirst ? Insert : MoveToEurope);
        Assert.Equal("", _story.Sessions.Send(first, "COMMIT"));

        Assert.Null(_story.Sessions.Finish(second).Error);
        Assert.Equal("europe-west1", _story.RegionsOf("issues", "id IN (10, 11)"));
    }

    [Fact]
    [ShowsPlantedBug(TenantKeys.BugChecksFirstRegion, "a value of a tenant is taken twice")]
    public void Keys_and_values_of_a_tenant_stay_unique_through_any_node()
    {
        var duplicate = _story.Send(West, "issues", Write(WriteKind.Insert, 21, ("tenant", 2), ("number", 1)));

        Assert.True(duplicate.Error?.Kind == GeoErrorKind.AlreadyExists, $"a value of a tenant is taken twice: {duplicate.Error}");
        foreach (var node in new[] { West, West, Europe })
        {
            Assert.Equal("23505", _story.StateOf(node, "INSERT INTO issues VALUES (21, 2, 1)"));
            Assert.Equal("23505", _story.StateOf(node, "UPDATE issues SET tenant = 2 WHERE id = 10"));
            Assert.Equal("23505", _story.StateOf(node, "INSERT INTO labels VALUES (20, 'bug')"));
            Assert.Equal("23505", _story.StateOf(node, "UPDATE labels SET issue = 20 WHERE issue = 10"));
        }
    }

    [Fact]
    public void A_row_that_is_written_through_another_region_leaves_none_of_its_values_there()
    {
        const string Secret = "ann@example.org";
        _story.Run(East, """CREATE DATABASE eu PRIMARY REGION "us-east1" REGIONS "europe-west1" PLACEMENT RESTRICTED""");
        var session = _story.Sessions.Connect(East, database: "eu");
        Assert.Equal("", _story.Sessions.Send(session, """
            CREATE TABLE firms (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE users (id int PRIMARY KEY, firm int REFERENCES firms INITIALLY DEFERRED, mail text UNIQUE, INDEX (mail, id))
                LOCALITY REGIONAL BY ROW FOLLOWS firms (firm);
            INSERT INTO firms (id, region) VALUES (1, 'us-east1'), (2, 'europe-west1'); INSERT INTO users VALUES (1, 1, 'old')
            """));
        _story.Host.RunFor(5_000);
        _story.Host.Cluster.Residency.Plant(Secret, "europe-west1");

        foreach (var (kind, id) in new[] { (WriteKind.Insert, 2), (WriteKind.Merge, 1) })
        {
            var write = Write(kind, id, ("firm", 2), ("mail", $"{Secret}{id}"));
            Ok(_story.Host.Ask(East, store => store.WriteRowAsync(new("eu", "users"), write, SqlHost.Patient, default)));
        }

        Assert.Equal("", _story.Sessions.Send(
            session, $"INSERT INTO users VALUES (3, 3, '{Secret}'); INSERT INTO firms (id, region) VALUES (3, 'europe-west1')"));
        _story.Host.RunFor(2_000);
        Assert.Equal("3", _story.Sessions.Send(session, "SELECT count(*) FROM users WHERE region = 'europe-west1'"));
    }

    [Fact]
    [Long]
    public void A_row_that_gets_another_key_cannot_leave_its_parent() =>
        Assert.Equal("428C9", _story.StateOf(East, "UPDATE labels SET name = 'other', region = 'us-west1' WHERE issue = 10"));

    [Fact]
    [Long]
    public void The_log_of_a_parent_that_was_moved_and_deleted_goes_to_its_last_region()
    {
        _story.Run(East, """
            UPDATE tenants SET region = 'europe-west1' WHERE id = 1; DELETE FROM tenants WHERE id = 1; INSERT INTO log (tenant) VALUES (1)
            """);

        Assert.Equal("europe-west1", _story.RegionsOf("log", "true"));
    }

    [Fact]
    [Long]
    public void A_large_write_places_its_rows()
    {
        var session = _story.Sessions.Connect(West, timeoutSeconds: 60);

        _story.Sessions.Send(session, $"SET {OrleansGeo.Sql.Running.LargeWriteRules.AlwaysSetting} = on");
        var regions = _story.Sessions.Send(
            session, "INSERT INTO issues SELECT i, 1 + i % 2, i FROM generate_series(100, 103) i RETURNING region");
        _story.Sessions.Send(session, "UPDATE tenants SET region = 'us-west1'");

        Assert.Equal("us-east1; europe-west1; us-east1; europe-west1", regions);
        Assert.Equal("us-west1", _story.RegionsOf("labels", "true"));
        _story.AssertTogether();
    }
}
