using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Views;

/// <summary>Tests views on a cluster. The scripts views.sql and view-writes.sql compare their results with PostgreSQL.</summary>
public sealed class ViewTests
{
    private const string Create = "CREATE VIEW v AS SELECT id, n FROM items WHERE n >= 0";

    [Fact]
    public void A_view_is_read_and_written_and_keeps_its_table()
    {
        var host = new ScenarioHost(880_071, syncMicros: 200);
        Ok(host.Define($"CREATE TABLE items (id int PRIMARY KEY, n int); {Create}; INSERT INTO v VALUES (1, 2), (3, -4)"));
        Ok(host.Define("ALTER TABLE items RENAME n TO m"));

        Assert.Equal("1 2", host.Define("SELECT * FROM v").Text());
        Assert.Equal(" SELECT id, n FROM items items(id, n) WHERE n >= 0;", host.Define("SELECT pg_get_viewdef('v')").Text());
        host.Expect("2BP01 DROP TABLE items\nnotice DROP TABLE items CASCADE\n42P01 SELECT * FROM v");
    }

    [Fact]
    [Long]
    public void Unsupported_views_are_refused() => new LockStory().Host.Expect($"""
        ok {Create}
        0A000 CREATE VIEW w AS SELECT 1 WHERE EXISTS (SELECT * FROM (items a CROSS JOIN items b) j)
        0A000 CREATE VIEW w WITH (security_barrier) AS SELECT 1
        0A000 CREATE OR REPLACE VIEW v AS SELECT * FROM v
        0A000 ALTER VIEW v ALTER n SET DEFAULT 1
        0A000 ALTER VIEW v SET (check_option = local)
        0A000 ALTER TABLE items ALTER n SET NOT VISIBLE
        0A000 CREATE TABLE t (LIKE v)
        0A000 UPSERT INTO v VALUES (1, 1)
        """);

    [Theory]
    [Long]
    [InlineData(Create, "DROP TABLE items", "2BP01")]
    [InlineData(Create, "ALTER TABLE items DROP n", "2BP01")]
    [InlineData(Create, "ALTER TABLE items ALTER n TYPE int", "0A000")]
    [InlineData("DROP TABLE items", Create, "42P01")]
    [InlineData("DROP TABLE items", $"BEGIN; {Create}; COMMIT", "42P01")]
    [InlineData("ALTER TABLE items ALTER n TYPE text", Create, "42883")]
    [ShowsPlantedBug(UseRules.BugIgnoresDrops, "both succeeded", Create, "DROP TABLE items", "2BP01")]
    public void A_new_view_and_a_change_of_its_table_exclude_each_other(string block, string other, string state)
    {
        var story = new LockStory();
        var open = story.Begin(Europe, Serializable, block);
        var later = story.Start(story.Connect(1), other);
        story.Host.RunFor(3_000);

        Assert.Null(story.Finish(story.Start(open, "COMMIT")).Error);
        Assert.True(story.Finish(later).Error is not null, "both succeeded");
        Assert.Equal(state, story.Finish(later).Text);
    }

    [Theory]
    [Long]
    [InlineData("FROM items WHERE id = 1")]
    [InlineData("FROM v WHERE id = 1")]
    [InlineData("")]
    [ShowsPlantedBug(CatalogEdits.BugLeavesTablesOfView, "used the former view", "FROM v WHERE id = 1")]
    [ShowsPlantedBug(StoredViews.BugTrustsViewWithoutTables, "used the former view", "")]
    public void A_node_that_was_cut_off_uses_no_replaced_view(string from)
    {
        // A node of another region would forward the statement.
        var story = new LockStory();
        var (host, node) = (story.Host, story.Followers[^1]);
        Ok(host.Query(Europe, $"{Create}; CREATE VIEW w AS SELECT 'old' AS age {from}"));
        Assert.Equal("old", host.Query(node, "SELECT * FROM w").Text());

        story.ChangeBehind(node, "CREATE OR REPLACE VIEW w AS SELECT 'new' AS age");

        var behind = host.NodeOf(new(node)).System.FindTable(new(SqlHost.Database, "w"))!.Info;
        Assert.Contains("old", behind.Spec.View!.Query, StringComparison.Ordinal);
        Assert.True(host.Query(node, "SELECT * FROM w").Text() == "new", "the node has used the former view");
    }

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("global")]
    [InlineData("by row")]
    public void A_view_costs_the_round_trips_of_its_query(string locality)
    {
        var story = new LockStory(locality);
        Ok(story.Host.Define(Create));
        story.Host.RunFor(25_000);
        var connection = story.Connect(Europe);
        string[] texts = ["SELECT n FROM v WHERE id = 1", "SELECT sum(n) FROM v WHERE id > 0", "UPDATE v SET n = 7 WHERE id = 1"];
        foreach (var text in texts)
        {
            Assert.Equal(Run($"{text.Replace(" v ", " items ", StringComparison.Ordinal)} AND n >= 0"), Run(text));
        }

        (string, int) Run(string text)
        {
            story.Send(connection, text);
            story.Host.RunFor(3_000);
            return (story.Send(connection, text), connection.Session.RoundTrips);
        }
    }

    [Fact]
    [Long]
    public void A_read_of_the_past_has_the_view_of_that_time()
    {
        var host = new LockStory().Host;
        Ok(host.Define($"UPDATE items SET n = 5; {Create}"));
        host.RunFor(3_000);
        var then = new ReadBound.At(host.Query(1, "SELECT * FROM v").Meta.ReadTimestamp!.Value);
        host.RunFor(3_000);
        Ok(host.Define("UPDATE items SET n = 6; ALTER TABLE items RENAME n TO m; CREATE OR REPLACE VIEW v AS SELECT id, -m n FROM items"));

        Assert.Equal("1 5", host.Query(Europe, "SELECT * FROM v WHERE id = 1", then).Text());
        Ok(host.Define("ALTER TABLE items ADD number serial"));
        Assert.Equal("1 5", host.Query(Europe, "SELECT * FROM v WHERE id = 1", then).Text());
        Assert.Equal("1 -6", host.Query(Europe, "SELECT * FROM v WHERE id = 1").Text());
    }

    [Fact]
    [Long]
    public void A_request_with_a_key_replaces_a_view_after_a_rollback()
    {
        var story = new LockStory();
        Ok(story.Host.Define(Create));
        var open = story.Begin(Europe, Serializable, "LOCK TABLE items");
        var replaced = story.Start(() => story.Host.StoreOf(new(1))!.ExecuteSqlAsync(
            SqlHost.Database, new("CREATE OR REPLACE VIEW v AS SELECT id, n FROM items", []), ReadBound.Strong,
            SqlHost.Patient with { IdempotencyKey = "once" }, default));
        story.Host.RunFor(3_000);

        story.Send(open, "ROLLBACK");

        Ok(story.Finish(replaced));
    }

    [Theory]
    [Long]
    [InlineData("", "FOR UPDATE")]
    [InlineData("FOR UPDATE", "")]
    public void A_lock_through_a_view_holds_the_row_of_its_table(string inView, string inQuery)
    {
        var story = new LockStory();
        Ok(story.Host.Define($"{Create} {inView}"));
        story.Begin(Europe, Serializable, $"SELECT * FROM v WHERE id = 1 {inQuery}");

        Assert.Equal("55P03", story.Send(story.Connect(1), "BEGIN; SELECT * FROM items WHERE id = 1 FOR UPDATE NOWAIT"));
    }
}
