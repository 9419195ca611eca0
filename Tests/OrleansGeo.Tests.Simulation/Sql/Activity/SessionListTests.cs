using OrleansGeo.Hosting;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Undo;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Activity.ActivityStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Activity;

/// <summary>Tests what pg_stat_activity, pg_locks and pg_blocking_pids show of a cluster.</summary>
public sealed class SessionListTests
{
    private const string Hold = "BEGIN; UPDATE items SET n = 77 WHERE id = 1";
    private const string Named = "FROM pg_stat_activity WHERE application_name <> '' ORDER BY application_name";

    private readonly ActivityStory _story = new();

    [Fact]
    public void Waiters_in_three_regions_are_shown_with_their_holder()
    {
        var holder = _story.Connect(Europe, "holder", Hold);
        _ = _story.Locks.StartWaiting(_story.Connect(West, "alone").Sql, "UPDATE items SET n = 78 WHERE id = 1 AND 'secret' <> ''");
        _ = _story.Locks.StartWaiting(_story.Connect(2, "block", "BEGIN").Sql, "DELETE FROM items WHERE id = 1");
        _ = _story.Locks.Start(() => _story.Host.StoreOf(new(8))!.WriteRowAsync(
            Items, new(WriteKind.Delete, [Datum.FromInt64(1)], [], Precondition.None), SqlHost.Patient, default));
        _story.Host.RunFor(1_000);

        Assert.Equal("alone tuple holder; block tuple holder; request tuple holder", _story.Waits());
        Assert.Equal(
            "n4 active Lock UPDATE items SET n = $1 WHERE id = $2 AND $3 <> $4; n2 active Lock DELETE FROM items WHERE id = $1; "
            + "n7 idle in transaction Client BEGIN; UPDATE items SET n = $1 WHERE id = $2",
            _story.Ask($"SELECT geo_node, state, wait_event_type, query {Named}"));
        Assert.Equal($"3 {holder.Pid} items", _story.Ask("""
            SELECT count(*), h.pid, h.relation::regclass::text FROM pg_locks w JOIN pg_locks h USING (locktype, relation, page, tuple)
            WHERE h.granted AND NOT w.granted AND w.waitstart < now() GROUP BY 2, 3
            """));
        Assert.Equal($"{holder.Pid} 0", _story.Send(holder, "SELECT pg_backend_pid(), n FROM items WHERE id = 2"));

        _story.Send(holder, "COMMIT");
        _story.Host.RunFor(1_000);
        Assert.Equal("idle false", _story.Ask($"SELECT state, xact_start IS NOT NULL FROM pg_stat_activity WHERE pid = {holder.Pid}"));
    }

    [Fact]
    [Long]
    public void Waits_for_a_table_are_shown_with_all_that_are_in_the_way()
    {
        var reader = _story.Connect(Europe, "reader", "BEGIN; SELECT n FROM items WHERE id = 2");
        var writer = _story.Connect(2, "writer", Hold);
        var migration = _story.Connect(West, "migration", "BEGIN");
        var locking = _story.Locks.StartWaiting(migration.Sql, "LOCK TABLE items");
        _story.Host.RunFor(2_000);
        Assert.Equal("migration relation reader; migration relation writer", _story.Waits());
        Assert.Equal("AccessShareLock; RowExclusiveLock", _story.Ask(
            $"SELECT mode FROM pg_locks WHERE pid IN ({reader.Pid}, {writer.Pid}) AND relation = 'items'::regclass ORDER BY 1"));

        Assert.Equal(("", ""), (_story.Send(reader, "COMMIT"), _story.Send(writer, "COMMIT")));
        Assert.Null(_story.Locks.Finish(locking).Error);
        _ = _story.Locks.StartWaiting(reader.Sql, "SELECT n FROM items");
        _ = _story.Locks.StartWaiting(writer.Sql, "ALTER TABLE items ADD note text");
        Assert.Equal("reader relation migration; writer relation migration", _story.Waits());
        Assert.Equal("AccessExclusiveLock true", _story.Ask($"SELECT mode, granted FROM pg_locks WHERE pid = {migration.Pid}"));
    }

    [Fact]
    [Long]
    public void A_block_that_has_only_the_record_of_a_table_shows_as_its_holder()
    {
        var first = _story.Connect(1, "first");
        OlderBuild.Keep(_story.Host);
        Assert.Equal("", _story.Send(first, "BEGIN; LOCK items"));
        _ = _story.Locks.StartWaiting(_story.Connect(2, "second", "BEGIN").Sql, "LOCK items");
        Assert.Equal("second relation first", _story.Waits());
    }

    [Fact]
    [Long]
    public void Each_state_of_a_connection_has_its_name()
    {
        _story.Connect(1, "a");
        _story.Connect(1, "b", "BEGIN");
        Assert.Equal("22012", _story.Send(_story.Connect(1, "c", "BEGIN"), "SELECT 1 / 0"));
        _ = _story.Locks.StartWaiting(_story.Connect(1, "d").Sql, "SELECT pg_sleep(20)");
        _story.Connect(1, "e").Port.IsClosed = true;
        _story.Connect(1, "f", $"SELECT '{new string('x', 100_000)}'");

        Assert.Equal("idle; idle in transaction; idle in transaction (aborted); active; idle", _story.Ask($"SELECT state {Named}"));
        Assert.Equal("SELECT $1", _story.Ask("SELECT query FROM pg_stat_activity WHERE application_name = 'f'"));
        Assert.Equal("request geo", _story.Ask("SELECT backend_type, datname FROM pg_stat_activity WHERE pid = pg_backend_pid()"));
    }

    [Fact]
    [Long]
    public void A_caller_sees_only_the_databases_that_it_may_read()
    {
        Ok(_story.Host.Define("CREATE DATABASE other", SqlHost.Database));
        Ok(_story.Host.Define("CREATE TABLE t (id int PRIMARY KEY)", "other"));
        Assert.Equal("BEGIN; INSERT 1", _story.Host.Connect(1, "other")("BEGIN; INSERT INTO t VALUES (1)"));
        var caller = _story.Connect(2, "caller");
        const string Query = "SELECT (SELECT count(DISTINCT datname) FROM pg_stat_activity), (SELECT count(*) FROM pg_locks)";

        Assert.Equal("2 1", _story.Send(caller, Query, new(RightLevel.Read, RightLevel.Read)).Text);
        Assert.Equal("1 0", _story.Send(caller, Query, new(RightLevel.Admin, RightLevel.Observe)).Text);

        var hidden = _story.Ask("SELECT pid FROM pg_stat_activity WHERE datname = 'other'");
        Assert.Equal("f", _story.Send(caller, $"SELECT pg_terminate_backend({hidden})", new(RightLevel.Admin, RightLevel.Observe)).Text);
    }

    [Fact]
    [Long]
    public void A_silent_region_is_named_and_delays_a_statement_once()
    {
        var (caller, far) = (_story.Connect(1, "caller"), _story.Connect(Europe, "far"));
        _story.Host.Cluster.Net.Loses = static (envelope, message) =>
            envelope.To.Value >= Europe && message is RangeRequest { Operation: RangeOperation.AskGateway };
        var query = $"SELECT application_name, pg_cancel_backend({far.Pid}), (SELECT count(*) FROM pg_locks) {Named}";

        var (answer, ms) = _story.Host.Measure(() => _story.Send(caller, query, SqlRights.All));
        Assert.Equal("caller f 0", answer.Text);
        Assert.Equal(
            ["the result lacks n7, n8, n9 in europe-west1: no answer in time", $"could not signal PID {far.Pid} on n7"],
            answer.Results.Single().Warnings);
        Assert.InRange(ms, 1_900, 2_000);

        _story.Host.Cluster.Network.Partition(WanSide.Regions("europe-west1"), CutDirection.Both);
        _story.Host.RunFor(10_000);
        (answer, ms) = _story.Host.Measure(() => _story.Send(caller, query, SqlRights.All));
        Assert.Equal("the result lacks n7, n8, n9 in europe-west1: no heartbeats", answer.Results.Single().Warnings[0]);
        Assert.InRange(ms, 0, 200);
    }

    [Fact]
    [Long]
    public void A_node_without_a_quorum_lists_its_own_sessions()
    {
        var caller = _story.Connect(Europe, "caller");
        _story.Host.Cluster.Network.Partition(WanSide.Nodes(new NodeId(Europe)), CutDirection.Both);
        _story.Host.RunFor(10_000);
        Assert.Equal("caller", _story.Send(caller, $"SELECT application_name {Named}"));
    }

    [Fact]
    [Long]
    public void The_reports_of_nodes_have_the_longest_wait_and_the_longest_idle_transaction()
    {
        var holder = _story.Connect(Europe, "holder", Hold);
        _story.Host.RunFor(5_000);
        var waiter = _story.Locks.StartWaiting(_story.Connect(West, "waiter").Sql, "DELETE FROM items WHERE id = 1");
        _story.Host.RunFor(2_500);
        Assert.Equal((3, 8), Worst());

        _story.Send(holder, "COMMIT");
        _story.Locks.Finish(waiter);
        Assert.Equal((0, 0), Worst());

        (int Wait, int Idle) Worst()
        {
            var nodes = Ok(_story.Host.Ask(1, static store => store.ListNodeReportsAsync(false, SqlHost.Patient, default))).Items;
            SessionFigures[] all = [.. nodes.Select(static node => node.Report!.Usage.Sessions!)];
            return (all.Max(static one => one.LongestWait.Seconds), all.Max(static one => one.LongestIdle.Seconds));
        }
    }
}
