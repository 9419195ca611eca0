using OrleansGeo.Schema.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Nodes that are told to stop take turns.</summary>
public sealed class RestartPermitTests
{
    private readonly ScenarioHost _host = new(840_001, syncMicros: 200);

    [Fact]
    [ShowsPlantedBug(RestartPermits.BugIgnoresHolder, "two nodes are stopped")]
    public void All_nodes_that_are_told_to_stop_at_once_restart_one_after_the_other()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        var (down, restarted, mostDown) = (0, 0, 0);
        foreach (var node in _host.Nodes)
        {
            _host.Begin(() => RestartAsync(node));
        }

        _host.RunUntil(() => restarted == _host.Nodes.Count || mostDown > 1, 120_000, "not all nodes have restarted");
        Assert.True(mostDown == 1, "two nodes are stopped");
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());

        async Task RestartAsync(NodeId node)
        {
            while (!(await _host.StoreOf(node)!.ChangeRestartPermitAsync($"{node}", true, RequestOptions.Default, default)).IsOk)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), _host.Time);
            }

            mostDown = Math.Max(mostDown, ++down);
            await Task.Delay(TimeSpan.FromMilliseconds(500), _host.Time);
            _host.Crash([node]);
            await Task.Delay(TimeSpan.FromSeconds(2), _host.Time);
            _host.Restart([node]);
            (down, restarted) = (down - 1, restarted + 1);
        }
    }

    [Fact]
    [ShowsPlantedBug(RestartPermits.BugIgnoresVoters, "n2 may stop")]
    public void A_node_waits_while_another_voter_of_its_ranges_is_down_or_draining()
    {
        Ok(Take("n2"));
        _host.Crash([new(1)]);
        _host.RunFor(3_000);

        // Also the holder is refused now.
        var refused = Take("n2");
        Assert.False(refused.IsOk, "n2 may stop");
        Assert.Equal("restart-not-safe", refused.Error.Code);
        Assert.Matches("^n2 must wait: n1, another voter of .*, does not answer$", refused.Error.Detail);
        Ok(Return("n2"));

        // A restart of the node that is down takes nothing away.
        Ok(Take("n1"));
        _host.Restart([new(1)]);
        _host.RunUntil(() => Take("n2").IsOk, 20_000, "n2 got no permit");
        Ok(_host.Ask(5, store => store.ChangeNodeAsync("n3", NodeLifecycleAction.Drain, true, RequestOptions.Default, default)));
        Assert.EndsWith("is draining", Take("n2").Error?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_its_holder_returns_the_permit()
    {
        Ok(Take("n1"));
        Ok(Return("n9"));
        Assert.Equal("n9 must wait: n1 is restarting", Take("n9").Error?.Detail);
        Ok(Return("n1"));
        Ok(Take("n9"));
        Assert.Equal("node-not-found", Take("n99").Error?.Code);
    }

    [Fact]
    [Long]
    public void An_unused_permit_ends_after_ten_minutes()
    {
        Ok(Take("n1"));
        _host.RunFor(590_000);
        Assert.Equal("restart-not-safe", Take("n2").Error?.Code);
        _host.RunFor(20_000);
        Ok(Take("n2"));
    }

    private GeoResult<NodeInfo> Take(string node) => Change(node, isWanted: true);

    private GeoResult<NodeInfo> Return(string node) => Change(node, isWanted: false);

    private GeoResult<NodeInfo> Change(string node, bool isWanted) =>
        _host.Ask(5, store => store.ChangeRestartPermitAsync(node, isWanted, new(TimeSpan.FromSeconds(15)), default));
}
