using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests which requests wait for a row lock, and how a wait ends.</summary>
public sealed class RowLockTests
{
    private const string Increment = "UPDATE items SET n = n + 1 WHERE id = 1 RETURNING n";

    [Fact]
    [ShowsPlantedBug(RowLockTable.BugServesLast, "the waiters were not served in order")]
    public void Waiters_get_a_row_in_order_and_readers_do_not_wait()
    {
        var story = new LockStory();
        var holder = story.Begin(1, Serializable, Increment);
        var first = story.StartWaiting(story.Begin(Europe, Serializable), $"{Increment}; COMMIT");
        var second = story.StartWaiting(story.Begin(2, ReadCommitted), "UPDATE items SET n = n + 1 WHERE u = 1 RETURNING n; COMMIT");
        var third = story.StartWaiting(story.Begin(3, ReadCommitted), "UPDATE items SET n = n + 1 WHERE id < 2 RETURNING n; COMMIT");
        Assert.Equal(("0; 0; 0; 0", "0"), (story.Values(), story.Send(story.Begin(2, Serializable), "SELECT sum(n) FROM items")));

        Assert.Equal("", story.Send(holder, "COMMIT"));
        var seen = string.Join(' ', new[] { first, second, third }.Select(reply => story.Finish(reply).Text));
        Assert.True(seen == "2 3 4", $"the waiters were not served in order: {seen}");
        story.Host.RunFor(200);
        Assert.Equal(0, story.CountLocks());
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowLocks.BugWritesPass, "a writer has passed the lock")]
    [ShowsPlantedBug(RowLocks.BugNeverConfirmed, "a writer has passed the lock")]
    public void Other_writers_wait_for_the_holder_without_blocking_readers()
    {
        var story = new LockStory();
        var (store, holder) = (story.Host.StoreOf(new(2))!, story.Begin(1, Serializable, "SELECT FROM items WHERE id = 1 FOR SHARE"));
        RowWrite merge = new(WriteKind.Merge, [Datum.FromInt64(1)], [new("region", Datum.FromString("x"))], Precondition.None);
        var rest = story.Start(() => store.WriteRowAsync(Items, merge, SqlHost.Patient, default));
        var overRanges = story.Start(story.Connect(3), $"INSERT INTO zonal VALUES ('a', 'b'); {Increment}");
        story.Host.RunFor(10_000);
        Assert.False(rest.IsCompleted || overRanges.IsCompleted, "a writer has passed the lock");

        var (count, readMs) = story.Host.Measure(() => story.Host.Query(1, "SELECT count(*) FROM zonal").Text());
        Assert.Equal(("0", true), (count, readMs < 50));
        Assert.Equal("", story.Send(holder, "UPDATE items SET n = 10 WHERE id = 1; COMMIT"));
        Ok(story.Finish(rest));
        Assert.Equal("11", story.Finish(overRanges).Text);
    }

    [Fact]
    [Long]
    public void A_wait_ends_by_nowait_lock_timeout_deadline_or_cancellation()
    {
        var story = new LockStory();
        var holder = story.Begin(1, Serializable, Increment);
        foreach (var begin in (string[])["BEGIN;", ""])
        {
            Assert.Equal("55P03", story.Send(story.Connect(2), $"{begin} SELECT id FROM items FOR UPDATE NOWAIT"));
            Assert.Equal("2; 3", story.Send(
                story.Connect(Europe), $"{begin} SELECT id FROM items ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED; COMMIT"));
            var impatient = story.Connect(Europe);
            Assert.Equal("", story.Send(impatient, "SET lock_timeout = '700ms'"));
            var (state, waitedMs) = story.Host.Measure(() => story.Send(impatient, $"{begin} {Increment}"));
            Assert.Equal(("55P03", true), (state, waitedMs is >= 700 and < 1_500));
            Assert.Equal("57014", story.Send(story.Connect(2, timeoutSeconds: 2), $"{begin} {Increment}"));
        }

        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(600), story.Host.Time);
        var cancelled = story.Begin(2, Serializable);
        Assert.Equal("57014", story.Finish(story.Start(() => cancelled.QueryAsync(Increment, cancellation.Token))).Text);

        Assert.Equal("25006", story.Send(story.Connect(2), "BEGIN READ ONLY; SELECT FROM items FOR UPDATE"));
        Assert.Equal("", story.Send(holder, "COMMIT"));
        story.Host.RunFor(50);
        Assert.Equal("1; 0; 0; 0", story.Send(story.Connect(2), "SELECT n FROM items ORDER BY id FOR UPDATE NOWAIT"));
    }

    [Theory]
    [Long]
    [InlineData(1, 1, 1)]
    [InlineData(1, 2, Europe)]
    [ShowsPlantedBug(LockHolders.BugFindsNoDeadlock, "the youngest is not the victim", 1, 1, 1)]
    [ShowsPlantedBug(LockHolders.BugAllAreVictims, "the youngest is not the victim", 1, 1, 1)]
    public void The_youngest_member_of_a_deadlock_fails_and_the_others_commit(int first, int second, int third)
    {
        var story = new LockStory();
        static string Update(int id) => $"UPDATE items SET n = n + 1 WHERE id = {id}";
        var members = new[] { first, second, third }.Select((node, i) => story.Begin(node, ReadCommitted, Update(i + 1))).ToArray();
        var youngest = story.StartWaiting(members[2], Update(1));
        var middle = story.StartWaiting(members[1], $"{Update(3)}; COMMIT");
        var oldest = story.Start(members[0], $"{Update(2)}; COMMIT");
        story.Host.RunFor(1_500);
        Assert.True(youngest.IsCompleted && story.Finish(youngest).State == "40P01", "the youngest is not the victim");
        Assert.Equal(("", "", "1; 2; 1; 0"), (story.Finish(oldest).Text, story.Finish(middle).Text, story.Values()));
    }

    [Fact]
    [Long]
    public void A_request_that_the_store_can_repeat_gives_way_in_a_deadlock()
    {
        var story = new LockStory();
        var block = story.Begin(1, Serializable, "UPDATE items SET n = 1 WHERE id = 2");
        var request = story.StartWaiting(story.Connect(2), "UPDATE items SET n = n + 10 WHERE id IN (1, 2)");
        Assert.Equal("1", story.Send(block, $"{Increment}; COMMIT"));
        Assert.Equal(("", "11; 11; 0; 0"), (story.Finish(request).Text, story.Values()));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowLocks.BugNeverExpire, "the lock of a lost node has stayed")]
    public void The_locks_of_a_lost_node_end_within_seconds()
    {
        var story = new LockStory();
        var (lost, other) = (story.Followers[0], story.Followers[1]);
        story.Begin(lost, Serializable, Increment);
        var waiter = story.StartWaiting(story.Begin(other, Serializable), $"{Increment}; COMMIT");
        story.Host.Crash([new(lost)]);
        story.Host.RunFor(4_000);
        Assert.True(waiter.IsCompleted, "the lock of a lost node has stayed");
        Assert.Equal("1", story.Finish(waiter).Text);
    }

    [Theory]
    [Long]
    [InlineData("lost rollback")]
    [InlineData("late first step")]
    [InlineData("quick restart")]
    [ShowsPlantedBug(BlockDiscards.BugSendsOnce, "a block without a connection has kept its locks", "lost rollback")]
    public void A_block_that_its_connection_has_left_releases_its_locks(string fault)
    {
        var (story, steps) = (new LockStory(), 0);
        static bool IsStep(object message) => message is RangeRequest { Operation: RangeOperation.AskGateway };
        if (fault == "late first step")
        {
            story.Host.Cluster.Net.Delays = message => IsStep(message) && steps++ == 0 ? 3_000_000 : 0;
            Assert.Equal("57014", story.Send(story.Connect(Europe, timeoutSeconds: 1), $"BEGIN; {Increment}"));
        }
        else if (story.Begin(Europe, Serializable, Increment) is var remote && fault == "lost rollback")
        {
            story.Host.Cluster.Net.Loses = (_, message) => IsStep(message) && steps++ < 2;
            Assert.Equal("", story.Send(remote, "ROLLBACK"));
        }
        else
        {
            story.Host.Crash([new(Europe)]);
            story.Host.Restart([new(Europe)]);
        }

        story.Host.RunFor(4_000);
        Assert.True(story.CountLocks() == 0, "a block without a connection has kept its locks");
    }

    [Theory]
    [Long]
    [InlineData(Serializable, Increment)]
    [InlineData(ReadCommitted, Increment)]
    [InlineData(Serializable, "SELECT n FROM items WHERE id = 1 FOR UPDATE")]
    [InlineData(ReadCommitted, "SELECT n FROM items WHERE id = 1 FOR UPDATE; INSERT INTO zonal VALUES ('a', 'b')")]
    [ShowsPlantedBug(TransactionLocks.BugTrustsLocks, "the commit has relied on a lost lock", Serializable, Increment)]
    [ShowsPlantedBug(StatementReads.BugForgetsAll, "the commit has relied on a lost lock", ReadCommitted, Increment)]
    public void A_lock_that_is_lost_with_its_leaseholder_costs_a_conflict(string level, string statements)
    {
        var story = new LockStory();
        var node = story.Followers[0];
        var (loser, lucky) = (story.Begin(node, level, statements), story.Begin(node, level, "UPDATE items SET n = 7 WHERE id = 2"));
        story.Host.Crash([story.Host.LeaseholderOf(Items)]);
        Assert.Equal("", story.Send(story.Connect(node), "UPDATE items SET n = n + 10 WHERE id = 1"));

        Assert.True(story.Send(loser, "SELECT FROM items WHERE id = 3; COMMIT") == "40001", "the commit has relied on a lost lock");
        Assert.Equal(("", "10; 7; 0; 0"), (story.Send(lucky, "COMMIT"), story.Values()));
    }

    [Fact]
    [Long]
    public void A_statement_keeps_only_the_locks_of_its_rows()
    {
        var story = new LockStory();
        var holder = story.Begin(1, ReadCommitted, "UPDATE items SET n = 1 WHERE id = 1 AND n = 5; DELETE FROM items WHERE id = 9");
        Assert.Equal(("4", 0), (story.Send(holder, "SELECT count(*) FROM items"), story.CountLocks()));
        Assert.Equal("3", story.Send(holder, "SELECT id FROM (SELECT * FROM items) s WHERE u + id = 6 AND id = 3 FOR UPDATE"));
        Assert.Equal(1, story.CountLocks());

        Assert.Equal("", story.Send(holder, "INSERT INTO items (id) SELECT generate_series(10, 1509)"));
        Assert.Equal(1 + 1_500, story.CountLocks());
        Assert.Equal("1504", story.Send(holder, "COMMIT; SELECT count(*) FROM items"));
    }

    [Theory]
    [Long]
    [InlineData(ReadCommitted, "", "1; 5; 5; 0")]
    [InlineData(Serializable, "40001", "0; 5; 5; 0")]
    [ShowsPlantedBug(OpenBlock.BugKeepsLocksAfterSavepoint, "a lock has stayed", ReadCommitted, "", "1; 5; 5; 0")]
    public void A_return_to_a_savepoint_releases_the_later_locks(string level, string commit, string values)
    {
        var story = new LockStory();
        var holder = story.Begin(1, level, $"{Increment}; SAVEPOINT a; UPDATE items SET n = 1 WHERE id = 2");
        Assert.Equal("", story.Send(holder, "ROLLBACK TO a; UPDATE items SET n = 1 WHERE id = 3"));
        var waiter = story.StartWaiting(story.Connect(2), "UPDATE items SET n = 5 WHERE id IN (2, 3)");
        Assert.Equal("22012", story.Send(holder, "SELECT 1 / 0"));
        Assert.True(story.Finish(waiter).Text == "", "a lock has stayed");
        Assert.Equal("55P03", story.Send(story.Connect(2), "SELECT FROM items WHERE id = 1 FOR UPDATE NOWAIT"));
        Assert.Equal((commit, values), (story.Send(holder, "ROLLBACK TO a; COMMIT"), story.Values()));
    }

    [Fact]
    [Long]
    public void A_row_whose_lock_was_released_is_checked_when_the_timestamp_moves()
    {
        var story = new LockStory();
        var reader = story.Begin(1, Serializable, "SAVEPOINT a; SELECT n FROM items WHERE id = 1 FOR UPDATE; ROLLBACK TO a; SELECT 1");
        Ok(story.Host.Query(2, "UPDATE items SET n = 5 WHERE id < 3"));
        Assert.Equal("40001", story.Send(reader, "SELECT n FROM items WHERE id = 2 FOR UPDATE"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowLocks.BugStayBehind, "the lock was lost with the lease")]
    public void Locks_follow_a_lease_that_is_transferred()
    {
        var story = new LockStory();
        var (heir, node) = (new NodeId(story.Followers[0]), story.Followers[1]);
        var holder = story.Begin(node, ReadCommitted, $"{Increment}; UPDATE items SET n = 1 WHERE id = 2");
        var waiter = story.StartWaiting(story.Begin(node, ReadCommitted), $"{Increment}; COMMIT");
        story.MoveLease(heir.Value);
        story.Host.RunFor(1_000);
        Assert.Equal(heir, story.Host.LeaseholderOf(Items));
        Assert.False(waiter.IsCompleted, "the lock was lost with the lease");

        Assert.Equal("", story.Send(holder, "COMMIT"));
        story.Host.RunFor(20);
        Assert.Equal("1", story.Send(story.Connect(node), "SELECT n FROM items WHERE id = 2 FOR UPDATE NOWAIT"));
        Assert.Equal("2", story.Finish(waiter).Text);
    }

    [Theory]
    [Long]
    [InlineData("n + 1")]
    [InlineData("2")]
    [ShowsPlantedBug(RangeLocks.BugGrantsDuringHandover, "the writer has overtaken the lock", "n + 1")]
    public void A_writer_waits_for_the_locks_that_arrive_after_the_lease(string value)
    {
        var story = new LockStory();
        var (heir, node, messages) = (story.Followers[0], story.Followers[1], 0);
        Ok(story.Host.Query(1, "INSERT INTO items (id, u, n) SELECT i, i, 0 FROM generate_series(5, 3000) i"));
        var holder = story.Begin(node, ReadCommitted, "UPDATE items SET n = 1");
        var waiter = story.StartWaiting(story.Connect(node), $"UPDATE items SET n = {value} WHERE id = 3000");
        story.Host.Cluster.Net.Delays = message =>
            message is RangeRequest { Operation: RangeOperation.AdoptLocks } && ++messages > 1 ? 800_000 : 0;

        story.MoveLease(heir);
        story.Host.RunFor(2_000);

        Assert.False(waiter.IsCompleted, "the writer has overtaken the lock");
        Assert.Equal(("", ""), (story.Send(holder, "COMMIT"), story.Finish(waiter).Text));
        Assert.Equal("2", story.Host.Query(1, "SELECT n FROM items WHERE id = 3000").Text());
    }

    [Fact]
    [Long]
    public void Locks_outlast_a_split()
    {
        var story = new LockStory();
        var holder = story.Begin(1, Serializable, "UPDATE items SET n = 1 WHERE id IN (1, 4)");
        var range = story.Host.RangeOf(Items).Id.Value;
        Ok(story.Host.Ask(1, store => store.SplitRangeAsync(range, [Datum.FromInt64(3)], SqlHost.Patient, default)));
        var waiter = story.StartWaiting(story.Connect(2), "UPDATE items SET n = n + 1 WHERE id = 4 RETURNING n");
        Assert.Equal(("", "2"), (story.Send(holder, "COMMIT"), story.Finish(waiter).Text));
    }
}
