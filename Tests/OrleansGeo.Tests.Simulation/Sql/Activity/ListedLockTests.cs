using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Activity.ActivityStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Activity;

/// <summary>Tests how pg_locks shows advisory locks, and the strengths of row locks.</summary>
[Long]
public sealed class ListedLockTests
{
    private const string Locks = "FROM pg_locks JOIN pg_stat_activity USING (pid)";

    private readonly ActivityStory _story = new();

    [Fact]
    public void Advisory_locks_have_the_columns_of_PostgreSQL()
    {
        var holder = _story.Connect(Europe, "a", "SELECT pg_advisory_lock(-2), pg_advisory_lock(-2), pg_advisory_lock_shared(1, -2)");
        _story.Connect(West, "b", "BEGIN; SELECT pg_advisory_xact_lock(4294967298)");
        const string Query = $"""
            SELECT application_name, classid, objid, objsubid, mode, granted {Locks}
            WHERE locktype = 'advisory' AND relation IS NULL AND database = datid ORDER BY 1, 2
            """;
        Assert.Equal(
            "a 1 4294967294 2 ShareLock true; a 4294967295 4294967294 1 ExclusiveLock true; b 1 2 1 ExclusiveLock true", _story.Ask(Query));

        _story.Send(holder, "SELECT pg_advisory_unlock_all()");
        Assert.Equal("b 1 2 1 ExclusiveLock true", _story.Ask(Query));
    }

    [Fact]
    public void A_wait_for_an_advisory_lock_has_its_holders_and_its_duration()
    {
        _story.Connect(1, "a", "SELECT pg_advisory_lock_shared(1)");
        _story.Connect(Europe, "b", "SELECT pg_advisory_lock_shared(1)");
        _ = _story.Locks.StartWaiting(_story.Connect(West, "c", "BEGIN; SELECT FROM items").Sql, "SELECT pg_advisory_xact_lock(1)");
        _ = _story.Locks.StartWaiting(_story.Connect(2, "d").Sql, "SELECT pg_advisory_lock_shared(1)");

        var nodes = Ok(_story.Host.Ask(1, static store => store.ListNodeReportsAsync(false, SqlHost.Patient, default))).Items;
        Assert.InRange(nodes.Max(static node => node.Report!.Usage.Sessions!.LongestWait.TotalMilliseconds), 1_500, 3_000);
        Assert.Equal("c advisory a; c advisory b; d advisory c", _story.Waits());
        Assert.Equal(
            "a ShareLock true; b ShareLock true; c ExclusiveLock false; d ShareLock false",
            _story.Ask($"SELECT application_name, mode, granted {Locks} WHERE locktype <> 'relation' ORDER BY 1"));
    }

    [Fact]
    public void A_wait_for_a_row_has_all_holders_with_their_strengths()
    {
        _story.Connect(1, "a", "BEGIN; SELECT FROM items WHERE id = 1 FOR KEY SHARE");
        _story.Connect(Europe, "b", "BEGIN; SELECT FROM items WHERE id = 1 FOR SHARE");
        _story.Connect(3, "c", "BEGIN; UPDATE items SET n = 1 WHERE id = 2");
        _ = _story.Locks.StartWaiting(_story.Connect(West, "d", "BEGIN").Sql, "SELECT FROM items WHERE id = 1 FOR UPDATE");
        _ = _story.Locks.StartWaiting(_story.Connect(2, "e", "BEGIN").Sql, "SELECT FROM items WHERE id = 2 FOR SHARE");

        Assert.Equal("d tuple a; d tuple b; e tuple c", _story.Waits());
        Assert.Equal(
            "a AccessShareLock true; b RowShareLock true; c ExclusiveLock true; d AccessExclusiveLock false; e RowShareLock false",
            _story.Ask($"SELECT application_name, mode, granted {Locks} WHERE locktype = 'tuple' ORDER BY 1"));
    }
}
