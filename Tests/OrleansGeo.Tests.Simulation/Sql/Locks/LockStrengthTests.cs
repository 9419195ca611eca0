using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Locks;

/// <summary>Tests the four strengths of row locks.</summary>
public sealed class LockStrengthTests
{
    private const string Row = "SELECT id FROM items WHERE id = 1";

    private static readonly string[] s_statements =
    [
        $"{Row} FOR KEY SHARE", $"{Row} FOR SHARE", $"{Row} FOR NO KEY UPDATE", $"{Row} FOR UPDATE",
        "UPDATE items SET n = 1, u = 1 WHERE id = 1", "UPDATE items SET u = 9 WHERE id = 1", "DELETE FROM items WHERE id = 1",
    ];

    // Table 13.3 of PostgreSQL's manual, with a line for each holder and an x for each statement that waits.
    private static readonly string[] s_conflicts = ["...x.xx", "..xxxxx", ".xxxxxx", "xxxxxxx", ".xxxxxx", "xxxxxxx", "xxxxxxx"];

    [Fact]
    public void Readers_share_a_row_and_a_writer_waits_for_all()
    {
        var story = new LockStory();
        var (first, second) = (story.Begin(1, ReadCommitted, $"{Row} FOR SHARE"), story.Begin(2, Serializable, $"{Row} FOR SHARE"));
        var writer = story.StartWaiting(story.Connect(3), "UPDATE items SET n = 1 WHERE id = 1");
        Assert.Equal("", story.Send(first, "COMMIT"));
        story.Host.RunFor(500);
        Assert.False(writer.IsCompleted);
        Assert.Equal(("", "", "1; 0; 0; 0"), (story.Send(second, "COMMIT"), story.Finish(writer).Text, story.Values()));
    }

    [Theory]
    [Long]
    [InlineData("regional", "BEGIN; ")]
    [InlineData("regional", "")]
    [InlineData("by row", "BEGIN; ")]
    [InlineData("global", "")]
    public void Strengths_conflict_as_in_PostgreSQL(string locality, string begin)
    {
        var story = new LockStory(locality);
        Assert.Equal(s_conflicts, s_statements.Select(held => string.Concat(s_statements.Select(wanted => Waits(held, wanted)))));

        char Waits(string held, string wanted)
        {
            var (holder, waiter) = (story.Begin(1, ReadCommitted, held), story.Connect(2));
            story.Send(waiter, $"SET lock_timeout = 400; {begin}");
            var state = story.Finish(story.Start(waiter, wanted)).State;
            story.Send(holder, "ROLLBACK");
            story.Send(waiter, "ROLLBACK");
            Ok(story.Host.Query(1, "UPSERT INTO items (id, u, n) VALUES (1, 1, 0)"));
            return state switch { null => '.', "55P03" => 'x', _ => '?' };
        }
    }

    [Fact]
    [Long]
    public void Two_holders_of_a_share_that_both_update_have_one_victim()
    {
        var story = new LockStory();
        var (older, younger) = (story.Begin(1, ReadCommitted, $"{Row} FOR SHARE"), story.Begin(2, ReadCommitted, $"{Row} FOR SHARE"));
        var update = story.StartWaiting(older, "UPDATE items SET n = 1 WHERE id = 1; COMMIT");
        Assert.Equal("40P01", story.Send(younger, "UPDATE items SET n = 2 WHERE id = 1"));
        Assert.Equal(("", "1; 0; 0; 0"), (story.Finish(update).Text, story.Values()));
    }

    [Theory]
    [Long]
    [InlineData("SAVEPOINT s; DELETE FROM items WHERE id = 1; ROLLBACK TO s; SELECT FROM items")]
    [InlineData("DELETE FROM items WHERE id = 1 AND n = 7")]
    public void A_stronger_lock_that_is_released_leaves_the_weaker_one(string stronger)
    {
        var story = new LockStory();
        var holder = story.Begin(1, ReadCommitted, $"{Row} FOR SHARE; {stronger}");
        story.Host.RunFor(100);
        var other = story.Connect(2);
        Assert.Equal(("1", "55P03"), (story.Send(other, $"{Row} FOR SHARE NOWAIT"), story.Send(other, $"{Row} FOR NO KEY UPDATE NOWAIT")));
        Assert.Equal("", story.Send(holder, "UPDATE items SET n = 1 WHERE id = 2; COMMIT"));
    }

    [Fact]
    [Long]
    public void A_key_share_commits_after_an_update_of_other_columns()
    {
        var story = new LockStory();
        var holder = story.Begin(1, ReadCommitted, $"{Row} FOR KEY SHARE");
        Ok(story.Host.Query(2, "UPDATE items SET n = 1 WHERE id = 1"));
        Assert.Equal("1", story.Send(holder, "SELECT n FROM items WHERE id = 1 FOR KEY SHARE; UPDATE items SET n = n + 1; COMMIT"));
        Assert.Equal("2; 1; 1; 1", story.Values());
    }

    [Theory]
    [Long]
    [InlineData("UPDATE items SET n = 1 WHERE id = 1", "0")]
    [InlineData("UPDATE items SET u = 9 WHERE id = 1", "40001")]
    [InlineData("DELETE FROM items WHERE id = 1", "40001")]
    public void A_key_share_under_snapshot_isolation_accepts_only_changes_of_other_columns(string change, string answer)
    {
        var story = new LockStory();
        var holder = story.Connect(1);
        story.Send(holder, $"{Levels.LevelStory.BeginSnapshot}; {Row}");
        Ok(story.Host.Query(2, change));
        Assert.Equal(answer, story.Send(holder, "SELECT n FROM items WHERE id = 1 FOR KEY SHARE"));
        Ok(story.Host.Query(2, "UPDATE items SET n = 2 WHERE id = 1"));
        Assert.Equal(answer == "0" ? "" : "25P02", story.Send(holder, "UPDATE items SET n = 1 WHERE id = 2; COMMIT"));
    }

    [Fact]
    [Long]
    public void An_insert_that_was_rolled_back_leaves_no_reservation()
    {
        var story = new LockStory("by row");
        var first = story.Begin(1, ReadCommitted, "SAVEPOINT s; INSERT INTO items (id, u) VALUES (7, 7); ROLLBACK TO s; SELECT FROM items");
        Ok(story.Host.Query(Europe, "INSERT INTO items (id, u) VALUES (7, 7)"));
        Assert.Equal("", story.Send(first, "UPDATE items SET n = 1 WHERE id = 2; COMMIT"));
    }

    [Theory]
    [Long]
    [InlineData("BEGIN ISOLATION LEVEL READ COMMITTED")]
    [InlineData("SELECT pg_advisory_lock(1)")]
    public void A_statement_gives_its_locks_to_a_transaction_for_which_it_waits(string before)
    {
        var story = new LockStory();
        var other = story.Connect(2);
        story.Send(other, before);
        var holder = story.Begin(1, ReadCommitted, "UPDATE items SET n = 1 WHERE id = 3");
        var all = story.StartWaiting(other, "UPDATE items SET n = n + 10");
        Assert.Equal("", story.Send(holder, "UPDATE items SET n = 1 WHERE id = 1; COMMIT"));
        Assert.Equal(("", "", "11; 10; 11; 10"), (story.Finish(all).Text, story.Send(other, "COMMIT"), story.Values()));
    }

    [Theory]
    [Long]
    [InlineData("FOR SHARE", "FOR SHARE", "")]
    [InlineData("FOR SHARE", "FOR NO KEY UPDATE", "40001")]
    [InlineData("FOR KEY SHARE", "FOR NO KEY UPDATE", "")]
    [InlineData("FOR KEY SHARE", "FOR UPDATE", "40001")]
    [InlineData("FOR UPDATE", "FOR KEY SHARE", "40001")]
    public void A_lock_is_lost_only_to_a_conflicting_one(string held, string taken, string state)
    {
        var story = new LockStory();
        var node = story.Followers[0];
        var holder = story.Begin(node, ReadCommitted, $"{Row} {held}");
        story.Host.Crash([story.Host.LeaseholderOf(Items)]);
        Assert.Equal("", story.Send(story.Begin(node, ReadCommitted, $"{Row} {taken}"), "COMMIT"));
        Assert.Equal(state, story.Send(holder, "UPDATE items SET n = 1 WHERE id = 2; COMMIT"));
    }

    [Fact]
    [Long]
    public void Shares_follow_a_lease_that_is_handed_over()
    {
        var story = new LockStory();
        var (host, heir) = (story.Host, story.Followers[0]);
        var holders = new[] { 1, 2 }.Select(node => story.Begin(node, ReadCommitted, $"{Row} FOR SHARE")).ToArray();
        story.MoveLease(heir);
        host.RunFor(200);
        Assert.Equal("1", story.Send(story.Connect(3), $"{Row} FOR SHARE NOWAIT"));
        foreach (var holder in holders)
        {
            Assert.Equal("55P03", story.Send(story.Connect(3), $"{Row} FOR UPDATE NOWAIT"));
            Assert.Equal("", story.Send(holder, "UPDATE items SET n = n + 1 WHERE id = 2; COMMIT"));
        }

        host.RunFor(200);
        Assert.Equal(0, story.CountLocks());
    }
}
