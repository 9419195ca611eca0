using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Activity.ActivityStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Activity;

/// <summary>Tests pg_cancel_backend and pg_terminate_backend on a cluster.</summary>
public sealed class SessionEndTests
{
    private const string Hold = "BEGIN; UPDATE items SET n = 77 WHERE id = 1";
    private const string Write = "UPDATE items SET n = n + 1 WHERE id = 1";
    private const string CancelWaiters = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";

    private readonly ActivityStory _story = new();

    [Fact]
    [Long]
    public void A_terminated_holder_in_another_region_frees_its_waiter()
    {
        var holder = _story.Connect(Europe, "holder", Hold);
        var waiter = _story.Locks.StartWaiting(_story.Connect(West, "waiter").Sql, Write);

        Assert.Equal("true", _story.Ask($"SELECT pg_terminate_backend({holder.Pid}, 5000)"));
        Assert.Equal(("UPDATE 1", "1; 0; 0; 0"), (_story.Locks.Finish(waiter).ToString(), _story.Locks.Values()));
        Assert.Equal([$"terminateDatabaseSession geo/{holder.Pid} ok"], _story.Audited);
        var again = Ok(_story.Host.Query(1, $"SELECT pg_terminate_backend({holder.Pid}), pg_cancel_backend(-1)")).Items[0];
        Assert.Equal(
            ("false false", "PID -1 is not a PostgreSQL backend process"), (string.Join(' ', again.Rows[0]), again.Warnings[1]));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SessionSignals.BugCancelsOnlyHere, "a cancelled request has continued")]
    public void Cancelled_writers_stop_on_the_node_of_their_rows_and_write_nothing()
    {
        var (holder, far) = (_story.Connect(1, "holder", Hold), _story.Host.StoreOf(new(Europe))!);
        var alone = _story.Locks.StartWaiting(_story.Connect(Europe, "alone").Sql, Write);
        var block = _story.Locks.StartWaiting(_story.Connect(West, "block", "BEGIN").Sql, Write);
        var sql = _story.Locks.Start(() =>
            far.ExecuteSqlAsync(SqlHost.Database, new(Write, []), ReadBound.Strong, SqlHost.Patient, default));
        var row = _story.Locks.Start(() => far.WriteRowAsync(
            Items, new(WriteKind.Delete, [Datum.FromInt64(1)], [], Precondition.None), SqlHost.Patient, default));
        _story.Host.RunFor(1_000);

        Assert.Equal("true; true; true; true", _story.Ask(CancelWaiters));
        _story.Host.RunFor(900);
        Assert.True(Task.WhenAll(alone, block, sql, row).IsCompleted, "a cancelled request has continued");
        Assert.Equal(("57014", "57014"), (_story.Locks.Finish(alone).State, _story.Locks.Finish(block).State));
        Assert.All(
            [_story.Locks.Finish(sql).Error!, _story.Locks.Finish(row).Error!],
            static error => Assert.Equal(("request-cancelled", false), (error.Code, RetryPolicy.IsRepeated(error))));
        _story.Send(holder, "COMMIT");
        _story.Host.RunFor(2_000);
        Assert.Equal(("77; 0; 0; 0", 0), (_story.Locks.Values(), _story.Locks.CountLocks()));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SessionErrors.BugHidesUnknownOutcome, "a write that has committed was reported as cancelled")]
    public void A_cancelled_write_whose_answer_is_lost_has_an_unknown_outcome()
    {
        var writer = _story.Connect(Europe, "writer");
        _story.Host.Cluster.Net.Loses = static (_, message) => message is RangeReply { Outcome: RangeOutcome.Executed };
        var write = _story.Locks.StartWaiting(writer.Sql, Write);
        _story.Host.Cluster.Net.Loses = null;

        Assert.Equal(("true", "1; 0; 0; 0"), (_story.Ask($"SELECT pg_cancel_backend({writer.Pid})"), _story.Locks.Values()));
        Assert.True(_story.Locks.Finish(write).State == "40003", "a write that has committed was reported as cancelled");
    }

    [Fact]
    [Long]
    public void A_cancellation_ends_a_sleep_and_leaves_an_idle_session_alone()
    {
        var idle = _story.Connect(Europe, "idle", Hold);
        var sleeping = _story.Locks.Start(() => _story.Host.StoreOf(new(2))!.ExecuteSqlAsync(
            SqlHost.Database, new("SELECT pg_sleep(25)", []), ReadBound.Strong, SqlHost.Patient, default));
        _story.Host.RunFor(100);

        Assert.Equal("true; true", _story.Ask("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()"));
        var (state, ms) = _story.Host.Measure(() => _story.Locks.Finish(sleeping).State());
        Assert.Equal(("57014", true), (state, ms < 500));
        Assert.Equal(("", "77; 0; 0; 0"), (_story.Send(idle, "COMMIT"), _story.Locks.Values()));
        Assert.Equal("57014", _story.Send(idle, "SELECT pg_cancel_backend(pg_backend_pid())"));
    }

    [Fact]
    [Long]
    public void An_open_transaction_of_REST_is_ended_while_it_is_idle_or_waits()
    {
        var holder = _story.Connect(1, "holder", Hold);
        string[] ids = [BeginDeletion(), BeginDeletion()];
        var commit = _story.Locks.Start(() => StepAsync(ids[0], new TransactionStep.Commit()));
        _story.Host.RunFor(1_000);
        const string Open = "FROM pg_stat_activity WHERE backend_type = 'open transaction'";
        Assert.Equal("open transaction tuple holder", _story.Waits());
        Assert.Equal("n7 active; n7 idle in transaction", _story.Ask($"SELECT geo_node, state {Open} ORDER BY 2"));

        Assert.Equal("true; true", _story.Ask($"SELECT pg_terminate_backend(pid, 5000) {Open}"));
        Assert.Equal("request-cancelled", _story.Locks.Finish(commit).Error?.Code);
        _story.Send(holder, "COMMIT");
        Assert.All(ids, id => Assert.Equal("transaction-terminated", Step(id, new TransactionStep.Commit()).Error?.Code));
        Assert.Equal(("77; 0; 0; 0", null), (_story.Locks.Values(), Step(ids[1], new TransactionStep.Rollback()).Error));
    }

    [Fact]
    [Long]
    public void A_change_of_the_schema_over_REST_is_cancelled_while_it_waits()
    {
        var holder = _story.Connect(1, "holder", Hold);
        var change = _story.Locks.Start(() => _story.Host.StoreOf(new(West))!.ExecuteSqlAsync(
            SqlHost.Database, new("ALTER TABLE items ALTER n TYPE text", []), ReadBound.Strong, SqlHost.Patient, default));
        _story.Host.RunFor(5_000);
        Assert.Equal("request relation holder", _story.Waits());

        Assert.Equal("true", _story.Ask(CancelWaiters));
        Assert.Equal("57014", _story.Locks.Finish(change).State());
        Assert.Equal("", _story.Send(holder, "COMMIT"));
        Assert.Equal("bigint 0", _story.Ask("SELECT pg_typeof(n)::text, (SELECT count(*) FROM pg_locks) FROM items WHERE id = 1"));
    }

    [Fact]
    [Long]
    public void A_block_whose_connection_no_node_knows_is_a_session_of_its_own()
    {
        var holder = _story.Locks.Begin(Europe, Serializable, "UPDATE items SET n = 77 WHERE id = 1");
        var waiter = _story.Locks.StartWaiting(_story.Connect(2, "waiter").Sql, Write);

        Assert.Equal("true", _story.Ask("SELECT pg_terminate_backend(b) FROM pg_stat_activity, unnest(pg_blocking_pids(pid)) b"));
        Assert.Equal(("UPDATE 1", "40001"), (_story.Locks.Finish(waiter).ToString(), _story.Locks.Send(holder, "COMMIT")));
        Assert.Equal("request", _story.Locks.Send(holder, "SELECT backend_type FROM pg_stat_activity WHERE pid = pg_backend_pid()"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SessionCalls.BugEndsWithoutRight, "a writer has ended the session of another key")]
    public void A_caller_ends_the_sessions_of_its_key_or_needs_to_be_an_administrator()
    {
        var (own, other) = (_story.Connect(2, "own", key: "shop"), _story.Connect(3, "other", key: "reports"));
        var writer = new SqlRights(RightLevel.Write, null);

        // These statements run on the node of the table.
        var caller = _story.Connect(Europe, "caller", key: "shop");
        Assert.True(End(other, writer) == "42501", "a writer has ended the session of another key");
        Assert.Equal(("t", "t"), (End(own, writer), End(other, new(RightLevel.Admin, null))));
        Assert.Equal(
            [$"geo/{other.Pid} not-allowed shop", $"geo/{own.Pid} ok shop", $"geo/{other.Pid} ok shop"],
            _story.Audited.Select(static line => line["terminateDatabaseSession ".Length..]));

        string End(PortConnection target, SqlRights rights) =>
            _story.Send(caller, $"SELECT pg_terminate_backend({target.Pid}) FROM items WHERE id = 1", rights).Text;
    }

    private string BeginDeletion()
    {
        var id = Ok(_story.Host.Ask(Europe, static store =>
            store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default))).Id;
        Ok(Step(id, new TransactionStep.Write([new("items", new(WriteKind.Delete, [Datum.FromInt64(1)], [], Precondition.None))])));
        return id;
    }

    private GeoResult<TransactionAnswer> Step(string id, TransactionStep step) => _story.Host.Ask(West, _ => StepAsync(id, step));

    private Task<GeoResult<TransactionAnswer>> StepAsync(string id, TransactionStep step) =>
        _story.Host.StoreOf(new(West))!.StepTransactionAsync(SqlHost.Database, id, step, SqlHost.Patient, default);
}
