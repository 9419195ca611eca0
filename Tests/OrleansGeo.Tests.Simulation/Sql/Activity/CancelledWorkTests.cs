using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Activity.ActivityStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Activity;

/// <summary>Tests that a cancelled or ended session leaves no work that continues, and no advisory lock.</summary>
[Long]
public sealed class CancelledWorkTests
{
    private const string Hold = "BEGIN; UPDATE items SET n = 77 WHERE id = 1";
    private const string Lock = "SELECT pg_advisory_lock(1)";
    private const string Try = "SELECT pg_try_advisory_xact_lock(1)";
    private const string CancelWaiters = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";

    private readonly ActivityStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_session_that_loses_an_advisory_lock_stops_its_statement()
    {
        var holder = _story.Connect(Europe, "holder", $"{Lock}; {Hold}");
        var sleeping = _story.Locks.StartWaiting(holder.Sql, "SELECT pg_sleep(25)");
        Host.Cluster.Net.Loses = static (envelope, message) =>
            envelope.From.Value == Europe && message is RangeRequest { Operation.Unwrapped: RangeOperation.Write };
        Host.RunUntil(() => holder.Sql.Session.Link!.Ending is not null, 15_000, "the session has kept its lock");
        Host.RunFor(1_000);

        Assert.True(sleeping.IsCompleted, "the statement has continued");
        Assert.Equal("advisory-lock-lost", _story.Locks.Finish(sleeping).Error?.Code);
        Assert.Equal(0, _story.Locks.CountLocks());
    }

    [Fact]
    public void A_terminated_session_has_released_its_advisory_locks_at_its_end()
    {
        var holder = _story.Connect(2, "holder", Lock);
        Assert.Equal("true", _story.Ask($"SELECT pg_terminate_backend({holder.Pid}, 5000)"));
        Assert.Equal("t", _story.Locks.Send(_story.Locks.Connect(1), Try));
    }

    [Fact]
    public void A_lock_that_is_granted_after_a_cancellation_is_not_kept()
    {
        var (holder, waiter) = (_story.Connect(1, "holder", Lock), _story.Connect(2, "waiter"));
        for (var ms = 0; ms < 250; ms += 50)
        {
            var waiting = _story.Locks.StartWaiting(waiter.Sql, "SELECT pg_advisory_lock(2), pg_advisory_lock(1)");
            Host.RunFor(ms);
            _story.Send(holder, $"SELECT pg_cancel_backend({waiter.Pid}), pg_advisory_unlock(1)");
            Assert.Equal("57014", _story.Locks.Finish(waiting).State);
            Assert.Equal("t f", _story.Send(holder, "SELECT pg_try_advisory_lock(1), pg_try_advisory_lock(2)"));
        }
    }

    [Fact]
    [ShowsPlantedBug(AdvisorySession.BugReleasesBeforeDraft, "the change may still take effect")]
    public void A_lock_outlasts_a_change_of_the_schema_with_an_unknown_outcome() => CancelPublication("CREATE TABLE made ()", "COMMIT");

    [Fact]
    public void A_lock_outlasts_a_truncation_that_is_sent_with_its_commit()
    {
        _story.Connect(1, "owner", "CREATE TABLE made (id int GENERATED ALWAYS AS IDENTITY (CACHE 10))");
        CancelPublication("SELECT FROM made", "TRUNCATE made RESTART IDENTITY; COMMIT");
    }

    [Fact]
    public void The_writes_of_a_cancelled_batch_and_import_are_not_repeated()
    {
        _story.Connect(1, "holder", Hold);
        var store = Host.StoreOf(new(2))!;
        RowWrite delete = new(WriteKind.Delete, [Datum.FromInt64(1)], [], Precondition.None);
        var batch = _story.Locks.Start(() => store.WriteRowsAsync(Items, [delete], SqlHost.Patient, default));
        var import = _story.Locks.Start(() => store.ImportRowsAsync(Items, [delete], SqlHost.Patient, default));
        Host.RunFor(1_000);

        Assert.Equal("true; true", _story.Ask("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE '%geo/items'"));
        Assert.Equal("request-cancelled", Ok(_story.Locks.Finish(batch)).Items[0].Error?.Code);
        Assert.Equal("request-cancelled", Ok(_story.Locks.Finish(import)).Failures[0].Error.Code);
    }

    [Fact]
    public void A_cancelled_script_names_its_committed_statements_and_is_not_repeated()
    {
        _story.Connect(1, "holder", Hold);
        const string Script = "BEGIN; UPDATE items SET n = 5 WHERE id = 2; COMMIT; DELETE FROM items WHERE id = 1";
        var script = _story.Locks.Start(() =>
            Host.StoreOf(new(2))!.ExecuteSqlAsync(SqlHost.Database, new(Script, []), ReadBound.Strong, SqlHost.Patient, default));
        Host.RunFor(1_000);

        Assert.Equal("true", _story.Ask(CancelWaiters));
        var error = _story.Locks.Finish(script).Error!;
        Assert.Equal(("request-cancelled", "3", false), (error.Code, error.Facts![SqlFacts.Completed], RetryPolicy.IsRepeated(error)));
    }

    [Theory]
    [InlineData("SELECT endless()")]
    [InlineData("DO 'BEGIN PERFORM endless(); END'")]
    public void Another_session_cancels_an_endless_loop(string call)
    {
        var looping = _story.Connect(Europe, "looping", """
            CREATE FUNCTION endless() RETURNS void LANGUAGE plpgsql AS
            'BEGIN LOOP BEGIN UPDATE items SET n = 1 WHERE id = 1; PERFORM pg_sleep(0.01); EXCEPTION WHEN others THEN END; END LOOP; END'
            """);
        var running = _story.Locks.StartWaiting(looping.Sql, call);

        Assert.Equal("true", _story.Ask($"SELECT pg_cancel_backend({looping.Pid})"));

        Host.RunFor(2_000);
        Assert.True(running.IsCompleted, "the loop has continued");
        Assert.Equal(("57014", "0; 0; 0; 0", 0), (_story.Locks.Finish(running).State, _story.Locks.Values(), _story.Locks.CountLocks()));
    }

    [Fact]
    public void A_cancelled_build_leaves_no_index()
    {
        Ok(Host.Query(1, "INSERT INTO items (id, u, n) SELECT i, i, 0 FROM generate_series(5, 5000) i"));
        var builder = _story.Connect(West, "builder");
        var build = _story.Locks.Start(builder.Sql, "CREATE UNIQUE INDEX built ON items (n, id)");
        Host.RunUntil(() => Running() is not null, 10_000, "no build began");
        Ok(Host.Ask(1, store => store.SteerOperationAsync(Running()!, OperationCommand.Pause, SqlHost.Patient, default)));

        Assert.Equal("true", _story.Ask($"SELECT pg_cancel_backend({builder.Pid})"));
        Assert.Equal("57014", _story.Locks.Finish(build).State);
        Assert.Equal((null, "0"), (Running(), _story.Send(builder, "SELECT count(*) FROM pg_class WHERE relname = 'built'")));

        string? Running() => Host.NodeOf(new(West)).System.Operations.Values.FirstOrDefault(static one => !one.HasEnded)?.Id;
    }

    [Fact]
    public void A_holder_can_prepare_its_release_while_waiters_fill_its_node()
    {
        var holder = _story.Connect(1, "holder", Lock);
        for (var i = 0; i < SharedLimit.RequestsOfCallerMax; i++)
        {
            _ = _story.Locks.Start(_story.Locks.Connect(1), Lock);
        }

        Host.RunFor(500);
        Ok(Host.Ask(1, store => store.DescribeSqlAsync(
            SqlHost.Database, holder.Sql.Session, "SELECT pg_advisory_unlock($1)", [], SqlHost.Patient, default)));
    }

    private void CancelPublication(string first, string last)
    {
        var holder = _story.Connect(West, "holder", $"BEGIN; SELECT pg_advisory_xact_lock(1); {first}");
        var next = _story.Locks.StartWaiting(_story.Connect(1, "next").Sql, Lock);
        var isDelayed = false;
        using var cancel = new CancellationTokenSource();
        Host.Cluster.Net.Delays = message => message is RangeRequest { Operation.Unwrapped: RangeOperation.Write write }
            && write.Writes.Any(static one => one.Kind == WriteKind.Delete) && (isDelayed = true) ? 3_000_000 : 0;
        var commit = _story.Locks.Start(() => holder.Sql.QueryAsync(last, cancel.Token));
        Host.RunUntil(() => isDelayed, 10_000, "no publication began");
        cancel.Cancel();

        Assert.Null(_story.Locks.Finish(next).Error);
        Assert.True(Host.NodeOf(new(1)).System.Drafts.IsEmpty, "the change may still take effect");
        Assert.Equal("40003", _story.Locks.Finish(commit).State);
    }
}
