using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests statements that find a row by a unique value, while that value moves to another row.</summary>
[Long]
public sealed class UniqueLookupTests
{
    private const string Move = "UPDATE items SET u = 9 WHERE id = 1; UPDATE items SET u = 1 WHERE id = 2";
    private const string Absent = "SELECT n FROM items WHERE u = 9";
    private const string Insert = "INSERT INTO items (id, u) VALUES (9, 9)";

    [Fact]
    [ShowsPlantedBug(UniqueReads.BugTrustsEntry, "the value was in no row")]
    public void A_query_finds_a_value_that_moves_between_its_entry_and_its_row()
    {
        var story = new LockStory();
        var delayed = 0;
        story.Host.Cluster.Net.Delays = message => message is RangeRequest { Operation.Unwrapped: RangeOperation.Get { Keys: [var key] } }
            && TableKeys.TryDecodeRow(key.Span, out _, out var index, out _) && index == TableKeys.PrimaryIndex && delayed++ == 0
                ? 100_000 : 0;
        var query = story.Start(story.Connect(story.Followers[0]), "SELECT id, n FROM items WHERE u = 1");
        story.Host.RunFor(20);
        Ok(story.Host.Query(story.Host.LeaseholderOf(Items).Value, Move));
        Assert.Equal((1, false), (delayed, query.IsCompleted));
        Assert.True(story.Finish(query).Text == "2 0", "the value was in no row");
    }

    [Theory]
    [InlineData("regional", Serializable)]
    [InlineData("by row", ReadCommitted)]
    [ShowsPlantedBug(OpenUniqueReads.BugTrustsEntry, "the update has missed its row", "regional", Serializable)]
    public void An_update_that_has_waited_follows_its_value_to_another_row(string locality, string level)
    {
        var story = new LockStory(locality);
        var holder = story.Begin(1, level, Move);
        var waiter = story.Begin(2, level);
        var update = story.StartWaiting(waiter, "UPDATE items SET n = n + 1 WHERE u = 1");
        Assert.Equal(("", "", ""), (story.Send(holder, "COMMIT"), story.Finish(update).Text, story.Send(waiter, "COMMIT")));
        Assert.True(story.Values() == "0; 1; 0; 0", "the update has missed its row");
    }

    [Theory]
    [InlineData("SELECT n FROM items WHERE u = 1", Move)]
    [InlineData("SELECT n FROM items WHERE u = 1 AND id > 1", Move)]
    [InlineData("SELECT id FROM items WHERE u = 1", Move)]
    [InlineData(Absent, Insert)]
    [ShowsPlantedBug(OpenUniqueReads.BugForgetsAbsence, "Expected: 40001", Absent, Insert)]
    public void A_transaction_fails_if_its_value_is_in_another_row_at_the_commit(string query, string change)
    {
        var story = new LockStory();
        var writer = story.Begin(1, Serializable, $"{query}; UPDATE items SET n = 1 WHERE id = 4");
        Ok(story.Host.Query(2, $"SELECT n FROM items WHERE id = 4; {change}"));
        Assert.Equal("40001", story.Send(writer, "COMMIT"));
    }

    [Fact]
    public void A_transaction_finds_the_values_that_it_has_written_and_undone()
    {
        const string Find = "SELECT id, n FROM items WHERE u = 1; SELECT id, n FROM items WHERE u = 9";
        var story = new LockStory();
        var writer = story.Begin(2, Serializable, "UPDATE items SET n = 7 WHERE u = 1; SAVEPOINT unmoved");
        Assert.Equal("2 0; 1 7", story.Send(writer, $"{Move}; {Find}"));
        Assert.Equal("1 7", story.Send(writer, $"ROLLBACK TO unmoved; {Find}"));
        Assert.Equal("9 ", story.Send(writer, $"DELETE FROM items WHERE u = 1; {Insert}; {Find}"));
        Assert.Equal("9 3", story.Send(writer, $"UPDATE items SET n = 3 WHERE u = 9; COMMIT; {Find}"));
    }

    [Fact]
    public void An_update_by_a_unique_value_reads_one_key_and_locks_with_its_second_read()
    {
        var story = new LockStory();
        var (writer, calls) = (story.Begin(story.Followers[0], Serializable), new List<string>());
        story.Host.Cluster.Net.Delays = message =>
        {
            calls.AddRange(message is RangeRequest { Operation.Unwrapped: { IsRead: true } or RangeOperation.LockRows } request
                ? [request.Operation.Unwrapped.GetType().Name]
                : []);
            return 0;
        };
        Assert.Equal("", story.Send(writer, "UPDATE items SET n = n + 1 WHERE u = 1"));
        Assert.Equal([nameof(RangeOperation.TransactionalGet), nameof(RangeOperation.LockRows)], calls);
    }

    [Fact]
    public void An_update_by_a_unique_value_refreshes_nothing()
    {
        var story = new LockStory();
        var (follower, refreshes) = (story.Followers[0], 0);
        story.Host.Cluster.Net.Delays = message =>
        {
            refreshes += message is RangeRequest { Operation.Unwrapped: RangeOperation.Refresh } ? 1 : 0;
            return 0;
        };
        var writer = story.Begin(follower, Serializable, "UPDATE items SET n = n + 1 WHERE u = 1");
        Ok(story.Host.Query(follower, "UPDATE items SET n = 5 WHERE id = 2"));
        Assert.Equal(("", "1; 6; 0; 0"), (story.Send(writer, "UPDATE items SET n = n + 1 WHERE u = 2; COMMIT"), story.Values()));
        Assert.Equal(0, refreshes);
    }
}
