using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Wall clocks jump by up to ±288 s. No guarantee may break; see docs/consistency.md#clocks.</summary>
public sealed class ClockJumpTests(ITestOutputHelper output)
{
    private const long JumpMs = 288_000;
    private readonly ScenarioHost _host = new(23, syncMicros: 200);

    [Fact]
    public void Clock_jumps_of_one_node_or_all_nodes_break_nothing()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        load.AwaitProgress(2_000);
        var before = Leaders();
        foreach (var node in _host.Nodes)
        {
            foreach (var ms in new[] { JumpMs, -JumpMs, -JumpMs, JumpMs })
            {
                Jump(load, before, [node], ms);
            }
        }

        foreach (var ms in new[] { JumpMs, -JumpMs, -JumpMs, JumpMs })
        {
            Jump(load, before, _host.Nodes, ms);
        }

        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());
    }

    [Fact]
    [Long]
    public void A_write_is_executed_once_when_its_answers_are_lost()
    {
        // The request record must last until the gateway gives up, although a clock jump makes the record look older than it is.
        var story = new TransactionStory(29);
        story.Host.RunFor(420_000);
        var leader = story.Host.LeaseholderOf(TransactionStory.Near);
        story.Lose(passing => passing.From == leader && passing.Outcome is RangeOutcome.Written);
        GeoResult<WriteResult>? answer = null;
        story.Host.Begin(async () => answer = await story.Host.StoreOf(new(4))!.WriteRowAsync(
            TransactionStory.Near, TransactionStory.Add(TransactionStory.Near, "k").Write, new(TimeSpan.FromSeconds(60)),
            CancellationToken.None));
        story.Host.RunFor(300);
        OlderBuild.JumpClock(story.Host, leader, JumpMs);
        story.Host.RunFor(40_000);
        story.LoseNothing();
        story.Host.RunUntil(() => answer is not null, 30_000, "no answer");
        Assert.True(answer!.IsOk, answer.Error?.ToString());
        Assert.Equal([1, 0, 0], story.Values(1).Values);
    }

    [Fact]
    public void A_read_in_the_future_is_rejected_whatever_other_clocks_show()
    {
        foreach (var off in _host.Nodes)
        {
            OlderBuild.JumpClock(_host, off, JumpMs);
            _host.RunFor(500);
            foreach (var node in _host.Nodes)
            {
                var now = ((IGatewayHost)_host.NodeOf(node)).Clock;
                var read = _host.Read(node.Value, ScenarioHost.Zonal, "k", new ReadBound.At(now.AddMillis(60_000)));
                Assert.Equal(GeoErrorKind.Invalid, read.Error?.Kind);
                Assert.Equal("timestamp-in-future", read.Error!.Code);
            }

            _host.Cluster.JumpClock(off, -JumpMs);
        }
    }

    [Fact]
    public void An_older_build_an_hour_ahead_is_ignored_and_reported()
    {
        var off = new NodeId(8);
        OlderBuild.JumpClock(_host, off, 3_600_000);
        _host.RunFor(30_000);
        Assert.Equal(_host.Nodes.Except([off]).Order(), _host.Cluster.ClocksRefused.Select(refused => refused.Node).Order());
        Assert.All(_host.Cluster.ClocksRefused, refused => Assert.Equal(off, refused.Peer));
        Assert.All(_host.Cluster.ClocksRefused, refused => Assert.InRange(refused.Ahead.TotalSeconds, 3_590, 3_610));

        // No other clock followed, and every node is served. The reports are repeated, but not continuously.
        Assert.InRange(AheadMs(off), 0, 5_000);
        foreach (var node in _host.Nodes.Except([off]))
        {
            Assert.True(_host.Write(node.Value, ScenarioHost.Zonal, "k", "v").IsOk);
        }

        _host.RunFor(60_000);
        Assert.Equal(2 * (_host.Nodes.Count - 1), _host.Cluster.ClocksRefused.Count);
    }

    [Fact]
    public void An_older_build_whose_clock_falls_11_minutes_behind_can_write()
    {
        // This happens after its virtual machine was paused. The node rejects the clocks of all others.
        var behind = new NodeId(8);
        OlderBuild.IgnoreClockReports(_host, behind);
        _host.RunFor(5_000);
        foreach (var node in _host.Nodes.Except([behind]))
        {
            _host.Cluster.JumpClock(node, 660_000);
        }

        _host.RunFor(5_000);
        Assert.Contains(_host.Cluster.ClocksRefused, refused => refused.Node == behind);
        foreach (var table in new[] { ScenarioHost.Zonal, ScenarioHost.Regional })
        {
            var written = _host.Write(behind.Value, table, "k", "v");
            Assert.True(written.IsOk, written.Error?.ToString());
        }
    }

    [Fact]
    public void A_leaseholder_of_an_older_build_an_hour_ahead_is_replaced()
    {
        var off = _host.LeaseholderOf(ScenarioHost.Zonal);
        OlderBuild.JumpClock(_host, off, 3_600_000);
        Assert.True(_host.Write(4, ScenarioHost.Zonal, "k", "v").IsOk);
        Assert.True(_host.Read(4, ScenarioHost.Zonal, "k").IsOk);
        Assert.NotEqual(off, _host.LeaseholderOf(ScenarioHost.Zonal));
        Assert.InRange(AheadMs(off), 0, 5_000);

        // The clock is not ahead either after a restart with the correct time.
        _host.Crash([off]);
        _host.Cluster.JumpClock(off, -3_600_000);
        _host.Restart([off]);
        _host.AwaitReady();
        Assert.InRange(AheadMs(), 0, 5_000);
        Assert.True(_host.Write(off.Value, ScenarioHost.Zonal, "k", "w").IsOk);
    }

    [Fact]
    public void A_strong_read_after_a_large_clock_jump_costs_one_quorum_round()
    {
        foreach (var (table, quorumMs) in new[] { (ScenarioHost.Zonal, 1.0), (ScenarioHost.Regional, 64.0) })
        {
            var leaseholder = _host.LeaseholderOf(table);
            Assert.Equal("row-not-found", _host.Read(leaseholder.Value, table, "k").Error?.Code);
            OlderBuild.JumpClock(_host, leaseholder, JumpMs);
            var (read, ms) = _host.Measure(() => _host.Read(leaseholder.Value, table, "k"));
            Assert.Equal("row-not-found", read.Error?.Code);
            Assert.InRange(ms, quorumMs, (quorumMs * 1.15) + 3);

            // The next read does not pay it again.
            var (_, againMs) = _host.Measure(() => _host.Read(leaseholder.Value, table, "k"));
            Assert.InRange(againMs, 0, 1);
        }
    }

    [Fact]
    public void New_tables_and_lease_transfers_keep_clocks_near_wall_time()
    {
        for (var i = 0; i < 10; i++)
        {
            _host.CreateTable(new("geo", $"t{i}"), SurvivalGoal.Zone);
        }

        Assert.InRange(AheadMs(), 0, 50);
        var range = _host.RangeOf(ScenarioHost.Zonal);
        for (var i = 0; i < 20; i++)
        {
            // A leader starts above the bound of its predecessor, which is D ahead. The next leader must not start D above that.
            var to = range.Configuration.Voters[i % 3];
            Assert.True(_host.Ask(1, store => store.TransferLeaderAsync(
                range.Id.Value, to.ToString(), RequestOptions.Default, CancellationToken.None)).IsOk);
            Assert.True(_host.Write(1, ScenarioHost.Zonal, "k", $"{i}").IsOk);
            Assert.True(_host.Read(1, ScenarioHost.Zonal, "k").IsOk);
            output.WriteLine($"{AheadMs()} ms ahead");
        }

        Assert.InRange(AheadMs(), 0, 3_000);
    }

    [Fact]
    [Long]
    public void A_restart_with_many_ranges_keeps_clocks_near_wall_time()
    {
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Zonal);
        for (var i = 0; i < 300; i++)
        {
            var at = TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString($"{999 - i}"));
            var answer = _host.World.RunTask(_host.Cluster.Driver, () => _host.Cluster.CallAsync(
                leaseholder, range.Id, new RangeOperation.Split(at, new(9_000 + i)), TimeSpan.FromSeconds(2)), 3_000_000);
            Assert.IsType<RangeOutcome.Described>(answer.Outcome);
        }

        _host.RunFor(5_000);
        var home = ScenarioHost.NodesOf(ScenarioHost.Home);
        _host.Crash(home);
        _host.RunFor(5_000);
        _host.Restart(home);
        long aheadMs = 0;
        for (var i = 0; i < 100; i++)
        {
            _host.RunFor(100);
            aheadMs = Math.Max(aheadMs, AheadMs());
        }

        output.WriteLine($"{aheadMs} ms ahead");
        Assert.True(home.Sum(node => _host.NodeOf(node).Replicas.Values.Count(replica => replica.Leads)) > 300);
        Assert.InRange(aheadMs, 0, 3_000);
    }

    // How far the fastest clock is ahead of wall time, without the given nodes.
    private long AheadMs(params NodeId[] without)
    {
        var wallMs = SimClock.Epoch.ToUnixTimeMilliseconds() + (_host.World.NowMicros / 1000);
        return _host.Nodes.Except(without).Max(node => ((IGatewayHost)_host.NodeOf(node)).Clock.WallMillis) - wallMs;
    }

    private void Jump(ScenarioLoad load, (NodeId, Term, NodeId, Term) before, IReadOnlyList<NodeId> nodes, long ms)
    {
        foreach (var node in nodes)
        {
            _host.Cluster.JumpClock(node, ms);
        }

        load.AwaitProgress(2_000);
        Assert.Equal(before, Leaders());
    }

    // The leases hold: leaseholders and terms are unchanged.
    private (NodeId, Term, NodeId, Term) Leaders() => (
        _host.LeaseholderOf(ScenarioHost.Zonal), TermOf(ScenarioHost.Zonal),
        _host.LeaseholderOf(ScenarioHost.Regional), TermOf(ScenarioHost.Regional));

    private Term TermOf(TableRef table) =>
        _host.NodeOf(_host.LeaseholderOf(table)).LocalReplica(_host.RangeOf(table).Id)!.Term;
}
