using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Locks;

/// <summary>Tests that a new child holds its parent, and that foreign keys cause no conflict at READ COMMITTED.</summary>
public sealed class ParentLockTests
{
    private const string Insert = "INSERT INTO parts VALUES (7, 1, 0)";
    private const string Delete = "DELETE FROM items WHERE id = 1";
    private const string Orphan = "a child has lost its parent";

    [Fact]
    [ShowsPlantedBug(ParentLocks.BugSharesNothing, "did not wait")]
    public void A_deletion_waits_for_a_new_child_and_cascades_to_it()
    {
        var story = Begin("regional");
        var child = story.Begin(1, ReadCommitted, Insert);
        var deletion = story.StartWaiting(story.Begin(2, ReadCommitted), $"{Delete}; COMMIT");
        Assert.Equal(("", "", ""), (story.Send(child, "COMMIT"), story.Finish(deletion).Text, Parts(story)));
    }

    [Theory]
    [Long]
    [InlineData("regional", "u")]
    [InlineData("by row", "id")]
    [InlineData("by row", "u")]
    [InlineData("global", "id")]
    [InlineData("global", "u")]
    [ShowsPlantedBug(ParentLocks.BugSkipsNodes, "did not wait", "global", "id")]
    public void The_later_of_a_child_and_a_deletion_waits_on_every_path(string locality, string column)
    {
        var story = Begin(locality, column);
        var host = story.Host;
        var parts = new TableRef(SqlHost.Database, "parts");
        RowWrite row = new(WriteKind.Put, [Datum.FromInt64(7)], [new("item", Datum.FromInt64(1))], Precondition.None);
        RowWrite removal = new(WriteKind.Delete, [Datum.FromInt64(1)], [], Precondition.None);
        foreach (var path in new[] { "block", "statement", "row" })
        {
            var child = story.Begin(2, ReadCommitted, Insert);
            var deletion = StartWaiting(path, Delete, Items, removal);
            Assert.Equal(("", null, ""), (story.Send(child, "COMMIT"), story.Finish(deletion), Parts(story)));
            Ok(host.Query(1, "INSERT INTO items (id, u) VALUES (1, 1)"));

            var deleter = story.Begin(1, ReadCommitted, Delete);
            var insert = StartWaiting(path, Insert, parts, row);
            Assert.Equal(("", "23503", ""), (story.Send(deleter, "COMMIT"), story.Finish(insert), Parts(story)));
            Ok(host.Query(1, "INSERT INTO items (id, u) VALUES (1, 1)"));

            var selector = story.Begin(1, ReadCommitted, "SELECT FROM items WHERE id = 1 FOR UPDATE");
            insert = StartWaiting(path, Insert, parts, row);
            Assert.Equal(("", null, "7"), (story.Send(selector, "COMMIT"), story.Finish(insert), Parts(story)));
            Ok(host.Query(1, "DELETE FROM parts"));
        }

        host.RunFor(500);
        Assert.Equal(0, story.CountLocks());

        Task<string?> StartWaiting(string path, string text, TableRef table, RowWrite write)
        {
            var connection = path == "block" ? story.Begin(3, ReadCommitted) : story.Connect(3);
            var state = story.Start(async () => path == "row"
                ? (await host.StoreOf(new(3))!.WriteRowAsync(table, write, SqlHost.Patient, default)).Error?.Facts?[SqlFacts.State]
                : (await connection.QueryAsync(path == "block" ? $"{text}; COMMIT" : text)).State);
            host.RunFor(1_500);
            Assert.False(state.IsCompleted, $"{text} did not wait as a {path}");
            return state;
        }
    }

    [Theory]
    [Long]
    [InlineData("regional", "id")]
    [InlineData("regional", "u")]
    [InlineData("global", "u")]
    public void A_parent_with_a_new_child_is_skipped_and_stays_free_for_updates(string locality, string column)
    {
        var story = Begin(locality, column);
        var child = story.Begin(2, ReadCommitted, Insert);
        Assert.Equal("55P03", story.Send(story.Connect(1), "SELECT id FROM items WHERE id = 1 FOR UPDATE NOWAIT"));
        var worker = story.Begin(1, ReadCommitted);
        Assert.Equal("2", story.Send(worker, "SELECT id FROM items ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
        Ok(story.Host.Query(3, "UPDATE items SET n = 1 WHERE id = 1"));
        Assert.Equal(("", ""), (story.Send(worker, "UPDATE items SET n = 2 WHERE id = 2; COMMIT"), story.Send(child, "COMMIT")));
    }

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("global")]
    [ShowsPlantedBug(KeyLocks.BugMissesNewChildren, "the deletion has a conflict", "global")]
    public void A_deletion_that_has_read_the_children_before_its_wait_finds_the_new_one(string locality)
    {
        var story = Begin(locality, "u");
        var child = story.Begin(1, ReadCommitted, Insert);
        var deletion = story.StartWaiting(
            story.Begin(2, ReadCommitted, "SELECT FROM items"), $"{Delete} AND NOT EXISTS (SELECT FROM parts WHERE n = 99); COMMIT");
        Assert.Equal("", story.Send(child, "COMMIT"));
        Assert.True(story.Finish(deletion).Text == "", "the deletion has a conflict");
        Assert.Equal("", Parts(story));
    }

    [Theory]
    [Long]
    [InlineData("", "")]
    [InlineData(", INDEX (item)", "")]
    [InlineData("", "; ROLLBACK TO s")]
    public void Children_of_other_parents_do_not_fail_a_deletion(string index, string undo)
    {
        var story = Begin("regional", index: index);
        var deleter = story.Begin(1, ReadCommitted, $"{Insert}; SAVEPOINT s; {Delete}{undo}; SELECT FROM items");
        Ok(story.Host.Query(2, "INSERT INTO parts SELECT g, 2, 0 FROM generate_series(10, 1210) g"));
        Assert.Equal("1201", story.Send(deleter, "SELECT count(*) FROM parts WHERE item = 2; COMMIT"));
    }

    [Theory]
    [Long]
    [InlineData("", false)]
    [InlineData(", INDEX (item)", false)]
    [InlineData("", true)]
    [ShowsPlantedBug(AbsentChildren.BugTrustsSearch, Orphan, "", false)]
    [ShowsPlantedBug(LongChangeListing.BugSkipsIntents, Orphan, "", true)]
    public void A_child_that_has_passed_a_lost_lock_fails_the_deletion(string index, bool staysIntent)
    {
        var story = Begin("global", index: index);
        story.Host.Cluster.Net.Loses = static (_, message) =>
            message is RangeRequest { Operation: RangeOperation.LockRows { IsForNode: true } };
        var deleter = story.Begin(story.Host.LeaseholderOf(Items).Value, ReadCommitted, Delete);
        var node = story.Followers.First(node => node != story.Host.LeaseholderOf(new(SqlHost.Database, "parts")).Value);
        Ok(story.Host.Query(node, "INSERT INTO parts SELECT g, 2, 0 FROM generate_series(10, 1210) g"));
        story.Host.RunFor(500);
        story.Host.Cluster.Net.Loses = (_, message) => staysIntent
            && message is RangeRequest { Operation.Unwrapped: RangeOperation.AnnounceCommit or RangeOperation.ResolveIntents };
        Ok(story.Host.Query(node, "INSERT INTO zonal VALUES ('a', 'b'); INSERT INTO parts VALUES (2000, 1, 0)"));
        var commit = story.Start(deleter, "COMMIT");
        story.Host.RunFor(500);
        story.Host.Cluster.Net.Loses = null;
        Assert.True(story.Finish(commit).Text == "40001", Orphan);
    }

    [Theory]
    [Long]
    [InlineData("regional", "id", "UPDATE items SET u = 9 WHERE id = 1")]
    [InlineData("regional", "u", Delete)]
    [InlineData("global", "id", Delete)]
    [InlineData("global", "u", "SELECT FROM items WHERE id = 1 FOR UPDATE")]
    [ShowsPlantedBug(LockHolder.BugNeverYields, "40P01", "regional", "u", Delete)]
    public void The_holder_of_a_parent_updates_it_while_another_waits_for_it(string locality, string column, string waiting)
    {
        var story = Begin(locality, column);
        var waiter = story.Begin(story.Followers[0], ReadCommitted, "SELECT FROM parts");
        var child = story.Begin(story.Followers[1], ReadCommitted, Insert);
        var wait = story.StartWaiting(waiter, $"{waiting}; COMMIT");
        var update = story.Send(child, "UPDATE items SET n = 5 WHERE id = 1 RETURNING n; COMMIT");
        Assert.Equal(("5", ""), (update, story.Finish(wait).Text));
    }

    [Fact]
    [Long]
    public void Two_deletions_of_a_global_parent_from_different_regions_both_end()
    {
        var story = Begin("global");
        var deletions = Array.ConvertAll([4, Europe], node => story.Start(story.Connect(node), $"{Delete} RETURNING id"));
        Assert.Equal(["", "1"], deletions.Select(one => story.Finish(one).Text).Order());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(IncomingRequests.BugMixesLocks, "40001")]
    public void The_lock_of_a_global_parent_follows_its_lease_past_a_waiting_deletion()
    {
        var story = Begin("global");
        var (holder, heir) = (story.Begin(1, ReadCommitted, "UPDATE items SET n = 1 WHERE id = 1"), story.Followers[0]);
        var deletion = story.StartWaiting(story.Connect(Europe), $"{Delete} RETURNING n");
        story.MoveLease(heir);
        story.Host.RunFor(1_000);
        Assert.Equal(("", "1"), (story.Send(holder, "COMMIT"), story.Finish(deletion).Text));
    }

    [Fact]
    [Long]
    public void A_child_that_waits_too_long_names_the_lock()
    {
        var story = Begin("regional");
        story.Begin(1, ReadCommitted, Delete);
        var error = story.Finish(story.Start(story.Begin(2, ReadCommitted, "SET lock_timeout = 200"), Insert)).Error;
        Assert.StartsWith("canceling statement due to lock timeout", error?.Detail);
    }

    [Theory]
    [Long]
    [InlineData(5_000, "")]
    [InlineData(150, "40001")]
    public void The_commit_of_many_deleted_parents_finds_a_child_of_any(int parent, string state)
    {
        var story = Begin("global", index: ", INDEX (item)");
        Ok(story.Host.Query(1, "INSERT INTO items (id, u) SELECT g, g FROM generate_series(100, 400) g UNION ALL SELECT 5000, 5000"));
        story.Host.Cluster.Net.Loses = static (_, message) =>
            message is RangeRequest { Operation: RangeOperation.LockRows { IsForNode: true } };
        var deleter = story.Begin(story.Host.LeaseholderOf(Items).Value, ReadCommitted, "DELETE FROM items WHERE id BETWEEN 100 AND 400");
        Ok(story.Host.Query(story.Followers[0], $"INSERT INTO parts VALUES (1, {parent}, 0)"));
        Assert.Equal(state, story.Send(deleter, "COMMIT"));
    }

    private static LockStory Begin(string locality, string column = "id", string index = "")
    {
        var story = new LockStory(locality);
        Ok(story.Host.Define(
            $"CREATE TABLE parts (id bigint PRIMARY KEY, item bigint REFERENCES items ({column}) ON DELETE CASCADE, n int{index})"));
        return story;
    }

    private static string Parts(LockStory story) => story.Host.Query(1, "SELECT id FROM parts").Text();
}
