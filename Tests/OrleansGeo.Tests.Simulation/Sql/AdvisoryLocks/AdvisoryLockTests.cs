using OrleansGeo.Localities;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.AdvisoryLocks;

/// <summary>Tests advisory locks between the sessions of several nodes, without faults.</summary>
public sealed class AdvisoryLockTests
{
    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(AdvisoryQueue.BugOvertakes, "did not wait")]
    public void Waiters_get_a_lock_in_the_order_of_their_arrival()
    {
        var (first, writer, reader) = (Holder(1, "pg_advisory_lock_shared(1)"), _story.Connect(Europe), _story.Connect(2));
        Assert.Equal(("t", "f"), (Try("_shared(1)"), Try("(1)")));
        var writing = _story.StartWaiting(writer, "SELECT pg_advisory_lock(1)");
        var reading = _story.StartWaiting(reader, "SELECT pg_advisory_lock_shared(1)");

        // A holder does not queue behind those that wait for it.
        Assert.Equal(("f", ""), (Try("_shared(1)"), _story.Send(first, "SELECT pg_advisory_xact_lock(1)")));
        Assert.Equal("t", _story.Send(first, "SELECT pg_advisory_unlock_shared(1)"));
        Assert.Equal((null, false), (_story.Finish(writing).Error, reading.IsCompleted));
        _story.Finish(_story.Start(writer.CloseAsync));
        Assert.Equal((null, "t"), (_story.Finish(reading).Error, Try("_shared(1)")));
    }

    [Theory]
    [Long]
    [InlineData("COMMIT", "4")]
    [InlineData("ROLLBACK", "4")]
    [InlineData("ROLLBACK TO b", "1 2 4")]
    [InlineData("ROLLBACK TO a", "1 4")]
    [InlineData("RELEASE a; SAVEPOINT c; ROLLBACK TO c", "1 2 3 4")]
    [InlineData("SELECT 1 / 0", "1 2 4")]
    [InlineData("RELEASE a; SELECT 1 / 0", "4")]
    [InlineData("SELECT pg_advisory_unlock_all()", "1 2 3")]
    [InlineData("COMMIT; BEGIN; SAVEPOINT a", "4")]
    [InlineData("COMMIT; DISCARD ALL", "")]
    public void A_lock_ends_with_its_savepoint_transaction_or_session(string end, string held)
    {
        var holder = _story.Begin(Europe, ReadCommitted, """
            SELECT pg_advisory_xact_lock(1); UPDATE items SET n = 1 WHERE id = 1; SAVEPOINT a; SELECT pg_advisory_xact_lock(2); SAVEPOINT b;
            SELECT pg_advisory_xact_lock(1), pg_advisory_xact_lock(3), pg_advisory_lock(4)
            """);
        _story.Send(holder, end);
        Assert.Equal(held, Held());
    }

    [Theory]
    [Long]
    [InlineData(1, "SET lock_timeout = '2s'", "55P03")]
    [InlineData(1, "SET statement_timeout = '2s'", "57014")]
    [InlineData(Europe, "SET lock_timeout = '2s'; BEGIN; UPDATE items SET n = 1 WHERE id = 1", "55P03")]
    [InlineData(Europe, "SET statement_timeout = '2s'; BEGIN; UPDATE items SET n = 1 WHERE id = 1", "57014")]
    public void A_timeout_ends_a_wait_and_leaves_the_queue(int node, string before, string state)
    {
        var (holder, waiter) = (Holder(2, "pg_advisory_lock_shared(1)"), _story.Connect(node));
        _story.Send(waiter, before);
        var (answer, ms) = Host.Measure(() => _story.Send(waiter, "SELECT pg_advisory_lock(1)"));
        Assert.Equal((state, true, "t"), (answer, ms is > 1_700 and < 3_000, Try("_shared(1)")));
        _story.Send(holder, "DISCARD ALL");
        Assert.Equal(0, StoredAdvisoryLocks.Count(Host.Cluster, SqlHost.Database));
    }

    [Fact]
    [Long]
    public void A_wait_outlasts_the_timeout_of_a_request_until_it_is_cancelled()
    {
        Holder(2, "pg_advisory_lock(1)");
        using var cancel = new CancellationTokenSource();
        var wait = _story.Start(() => _story.Connect(3).QueryAsync("SELECT pg_advisory_lock(1)", cancel.Token));
        Host.RunFor(70_000);
        Assert.False(wait.IsCompleted);
        Host.Begin(() =>
        {
            cancel.Cancel();
            return Task.CompletedTask;
        });
        Assert.Equal("57014", _story.Finish(wait).State);
    }

    [Theory]
    [Long]
    [InlineData(2, "SELECT pg_advisory_lock(2)", "SELECT pg_advisory_lock(2)", "SELECT pg_advisory_lock(1)")]
    [InlineData(
        2, "SELECT pg_advisory_lock_shared(2)", "SELECT pg_advisory_lock_shared(2), pg_advisory_lock(2)", "SELECT pg_advisory_lock(2)")]
    [InlineData(2, "BEGIN; UPDATE items SET n = 1 WHERE id = 1", "UPDATE items SET n = 2 WHERE id = 1", "SELECT pg_advisory_lock(1)")]
    [InlineData(Europe, "BEGIN; DELETE FROM items WHERE id = 1", "UPDATE items SET n = 2 WHERE id = 1", "SELECT pg_advisory_lock(1)")]
    [InlineData(Europe, "BEGIN; DELETE FROM items WHERE id = 1", "BEGIN; DELETE FROM items WHERE id = 1", "SELECT pg_advisory_lock(1)")]
    [InlineData(Europe, "BEGIN; DELETE FROM items WHERE id = 1", "SELECT 1; DELETE FROM items WHERE id = 1", "SELECT pg_advisory_lock(1)")]
    [InlineData(2, "BEGIN; LOCK TABLE items", "SELECT * FROM items", "SELECT pg_advisory_lock(1)")]
    [InlineData(2, "BEGIN; DELETE FROM items WHERE id = 1", "BEGIN; LOCK TABLE items", "SELECT pg_advisory_lock(1)")]
    public void One_member_of_a_deadlock_fails(int node, string taken, string awaited, string closing)
    {
        var (first, second) = (Holder(node, "pg_advisory_lock(1)"), _story.Connect(node + 1));
        Assert.Null(_story.Finish(_story.Start(second, taken)).Error);
        Task<SimSqlAnswer>[] waits = [_story.StartWaiting(first, awaited), _story.Start(second, closing)];
        Host.RunFor(3_000);
        var victim = Array.FindIndex(waits, static wait => wait.IsCompleted && wait.Result.State == "40P01");
        Assert.True(victim >= 0, string.Join(", ", waits.Select(static wait => wait.IsCompleted ? wait.Result.Text : "waits")));
        _story.Finish(_story.Start((victim == 0 ? first : second).CloseAsync));
        Assert.Null(_story.Finish(waits[1 - victim]).Error);
    }

    [Fact]
    [Long]
    public void A_deadlock_that_only_the_order_of_a_queue_causes_fails_no_statement()
    {
        var (reader, other) = (Holder(1, "pg_advisory_lock_shared(1)"), Holder(2, "pg_advisory_lock(2)"));
        var writing = _story.StartWaiting(_story.Connect(3), "SELECT pg_advisory_lock(1)");
        var sharing = _story.StartWaiting(other, "SELECT pg_advisory_lock_shared(1); DISCARD ALL");
        Assert.Equal(("", ""), (_story.Send(reader, "SELECT pg_advisory_lock(2); DISCARD ALL"), _story.Finish(sharing).Text));
        Assert.Null(_story.Finish(writing).Error);
    }

    [Theory]
    [Long]
    [InlineData(1, "")]
    [InlineData(Europe, "BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM items WHERE id = 4;")]
    public void A_statement_that_runs_again_keeps_only_the_locks_of_its_last_run(int node, string before)
    {
        var (worker, other) = (Holder(node, "pg_advisory_lock(3)"), _story.Begin(2, ReadCommitted, "UPDATE items SET n = 1 WHERE id = 1"));
        var taking = _story.StartWaiting(worker, $"""
            {before} SELECT id, pg_advisory_unlock(3) FROM items WHERE n = 0 AND pg_try_advisory_lock(id) LIMIT 1 FOR UPDATE
            """);
        _story.Send(other, "COMMIT");
        Assert.True((_story.Finish(taking).Text, Held()) == ("2 t", "2"), "a repeated statement has changed locks twice");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(AdvisorySession.BugStacksRepeats, "a repeated statement has changed locks twice")]
    public void A_repeated_write_takes_its_lock_once()
    {
        var (worker, other) = (_story.Connect(1), _story.Begin(2, ReadCommitted, "UPDATE items SET n = 1 WHERE id = 1"));
        var taking = _story.StartWaiting(worker, "UPDATE items SET n = n + 1 WHERE id + 0 = 1 AND pg_try_advisory_lock(id) RETURNING n");
        _story.Send(other, "COMMIT");
        var unlocks = (_story.Finish(taking).Text, _story.Send(worker, "SELECT pg_advisory_unlock(1) FROM generate_series(1, 2)"));
        Assert.True(unlocks == ("2", "t; f"), "a repeated statement has changed locks twice");
    }

    [Theory]
    [Long]
    [InlineData("regional", "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM items WHERE id = 0")]
    [InlineData("global", "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM zonal; SELECT FROM items WHERE id = 0")]
    [InlineData("by row", "BEGIN")]
    [InlineData("regional", "SET geo.optimistic_transactions = on; BEGIN")]
    public void The_statement_after_a_lock_sees_what_the_last_holder_has_committed(string locality, string begin)
    {
        var story = new LockStory(locality);
        var holder = story.Begin(1, ReadCommitted, "SELECT pg_advisory_xact_lock(1)");
        var next = story.StartWaiting(story.Connect(Europe), $"{begin}; SELECT FROM pg_advisory_xact_lock(1); SELECT sum(n) FROM items");
        story.Send(holder, "UPDATE items SET n = 1; COMMIT");
        Assert.Equal("; 4", story.Finish(next).Text);
    }

    [Fact]
    [Long]
    public void A_failed_unlock_warns_and_unsupported_places_refuse()
    {
        var connection = _story.Connect(Europe);
        var failed = _story.Finish(_story.Start(connection, "SELECT pg_advisory_unlock_shared(1)"));
        Assert.Equal(["you don't own a lock of type ShareLock"], failed.Results.Single().Warnings);
        Assert.Contains("needs a connection", Host.Query(1, "SELECT pg_advisory_xact_lock(1)").Error!.Detail, StringComparison.Ordinal);
        Assert.Equal("0A000", _story.Send(connection, "CREATE TABLE t (a boolean DEFAULT pg_try_advisory_lock(1))"));
        var reader = new SqlBatch(connection.Session, [SimSqlConnection.Command("SELECT pg_advisory_lock(1)")])
        {
            Rights = new(RightLevel.Read, null),
        };
        Assert.Equal("42501", _story.Finish(_story.Start(() => connection.SendAsync(reader))).State);
        Assert.Equal("0A000", _story.Send(
            connection, "SET geo.optimistic_transactions = on; BEGIN; SELECT FROM items; SELECT pg_advisory_xact_lock(1)"));
    }

    [Fact]
    [Long]
    public void A_writer_limits_its_wait_with_set_config_in_DO()
    {
        const string Wait = "DO $$ BEGIN PERFORM set_config('lock_timeout', '50', true); END $$; SELECT pg_advisory_lock(1)";
        Holder(1, "pg_advisory_lock(1)");
        var connection = _story.Connect(Europe);
        var writer = new SqlBatch(connection.Session, [SimSqlConnection.Command(Wait) with { IsSimple = true }])
        {
            Rights = new(RightLevel.Write, null),
        };
        Assert.Equal("55P03", _story.Finish(_story.Start(() => connection.SendAsync(writer))).State);
    }

    [Fact]
    [Long]
    public void Each_database_has_its_own_locks_in_a_table_that_users_never_meet()
    {
        Holder(1, "pg_advisory_lock(1)");
        Ok(Host.Query(1, "CREATE DATABASE other"));
        var other = new SimSqlConnection(Host.StoreOf(new(2))!, "other");
        Assert.Equal("t", _story.Send(other, "BEGIN; DROP SCHEMA public; SELECT pg_try_advisory_lock(1); COMMIT"));
        Assert.Empty(Ok(Host.Ask(1, store => store.ListTablesAsync("other", SqlHost.Patient, default))).Items);
        var drop = Host.Ask(1, store => store.DropTableAsync(new("other", AdvisoryTable.Name), SqlHost.Patient, default));
        Assert.Equal(GeoErrorKind.NotFound, drop.Error?.Kind);
        Assert.Equal("", _story.Send(other, "ALTER DATABASE other SET PRIMARY REGION \"europe-west1\""));
        Assert.Equal("t", _story.Send(other, "SELECT pg_try_advisory_lock(2)"));
        Host.RunFor(20_000);
        Assert.Equal(["europe-west1"], Host.Cluster.View.Databases["other"].Spec.Regions);
        Assert.Equal("europe-west1", ScenarioHost.RegionOf(Host.LeaseholderOf(new("other", AdvisoryTable.Name))));
        Assert.Equal("t", _story.Send(other, "SELECT pg_advisory_unlock(2)"));
        Ok(Host.Ask(1, store => store.DropDatabaseAsync("other", SqlHost.Patient, default)));
        Assert.Equal("57P01", _story.Send(other, "SELECT 1"));
    }

    [Fact]
    [Long]
    public void A_session_has_ten_thousand_locks_and_leaves_no_record_and_no_change_of_the_catalog()
    {
        var holder = Holder(1, "pg_advisory_lock(0)");
        var catalog = Host.Cluster.View.Applied;
        Assert.Equal("53200", _story.Send(holder, "SELECT count(*) FROM generate_series(1, 10000) n WHERE pg_try_advisory_lock(n)"));
        Assert.Equal((AdvisorySession.LocksMax, "f"), (StoredAdvisoryLocks.Count(Host.Cluster, SqlHost.Database), Try("(9999)")));

        // Refused locks do not count.
        Assert.Equal(
            "1", _story.Send(_story.Connect(2), "SELECT count(*) FROM generate_series(0, 10000) n WHERE pg_try_advisory_xact_lock(n)"));
        _story.Send(holder, "SELECT pg_advisory_unlock_all()");
        Assert.Equal(0, StoredAdvisoryLocks.Count(Host.Cluster, SqlHost.Database));
        Host.RunFor(80_000);
        Assert.Equal((0, catalog), (StoredAdvisoryLocks.Count(Host.Cluster, SqlHost.Database, ofLeases: true), Host.Cluster.View.Applied));
    }

    private SimSqlConnection Holder(int node, string call)
    {
        var connection = _story.Connect(node);
        Assert.Equal("", _story.Send(connection, $"SELECT {call}"));
        return connection;
    }

    private string Try(string rest) => _story.Send(_story.Connect(3), $"SELECT pg_try_advisory_xact_lock{rest}");

    private string Held() => _story.Send(_story.Connect(3), "SELECT n FROM generate_series(1, 4) n WHERE NOT pg_try_advisory_xact_lock(n)")
        .Replace(";", "", StringComparison.Ordinal);
}
