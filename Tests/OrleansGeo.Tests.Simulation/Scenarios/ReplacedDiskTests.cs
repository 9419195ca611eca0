using OrleansGeo.Ranges;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A silo with an empty disk joins as a new node, and the cluster decommissions the node that it had before.</summary>
public sealed class ReplacedDiskTests
{
    private static readonly NodeId s_lost = new(1);
    private readonly ScenarioHost _host = new(830_001, syncMicros: 200);
    private byte _tokens;

    [Fact]
    [ShowsPlantedBug(ReplacedNodes.BugKeepsReplaced, "the lost node has not left")]
    public void A_new_disk_takes_over_the_replicas_of_its_silo_without_an_operator()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        _host.Crash([s_lost]);
        var second = Ok(Join("n1")).Node;
        Assert.Equal("n1~2", NameOf(second));

        // Long before the lost node would count as dead.
        _host.RunUntil(() => StandingOf("n1") == "left", 30_000, "the lost node has not left");
        Assert.Contains(second, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters);

        _host.Crash([second]);
        var third = Ok(Join("n1")).Node;
        Assert.Equal("n1~3", NameOf(third));
        _host.RunUntil(() => StandingOf("n1~2") == "left", 30_000, "the second node has not left");
        Assert.Contains(third, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters);
        Ok(_host.Write(third.Value, ScenarioHost.Zonal, "k", "v"));
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());
    }

    [Fact]
    public void A_node_is_not_decommissioned_until_its_successor_runs()
    {
        _host.Crash([s_lost]);
        var request = Request("n1");
        var member = _host.Cluster.Cluster.Nodes[new(5)].Dispatcher!;
        var joined = Ok(_host.Ask(5, _ => member.JoinAsync(request, new(TimeSpan.FromSeconds(15)), default)));
        _host.RunFor(10_000);
        Assert.Equal("silent", StandingOf("n1"));

        // The silo asks again with the token on its disk, and now starts.
        Assert.Equal(joined.Node, Ok(Join(request)).Node);
        _host.RunUntil(() => StandingOf("n1") == "left", 30_000, "the lost node has not left");
    }

    [Fact]
    [ShowsPlantedBug(NodeJoins.BugReplacesRunningNode, "a running node was replaced")]
    public void A_running_node_is_not_replaced()
    {
        var answer = Join("n1");
        Assert.False(answer.IsOk, "a running node was replaced");
        Assert.Equal("node n1 in us-east1, us-east1-a is running; stop it, or use another name", answer.Error.Detail);
    }

    [Fact]
    public void A_node_is_replaced_in_another_zone_only_after_it_was_decommissioned()
    {
        _host.Crash([s_lost]);
        var elsewhere = Request("n1") with { Zone = "us-east1-d" };
        Assert.Equal("node-name-taken", Join(elsewhere).Error?.Code);
        _host.RunFor(5_000);
        Ok(_host.Ask(5, store => store.ChangeNodeAsync("n1", NodeLifecycleAction.Leave, true, RequestOptions.Default, default)));
        Assert.Equal("n1~2", NameOf(Ok(Join(elsewhere)).Node));
    }

    [Fact]
    public void Names_of_removed_nodes_never_stand_for_their_successors()
    {
        var host = new ScenarioHost(830_002, options => options with { TimeUntilDeadMicros = 10_000_000 }, syncMicros: 200);
        var current = s_lost;
        foreach (var expected in new[] { "n1~2", "n1~3" })
        {
            host.Crash([current]);
            var request = Request("n1");
            var old = current;
            current = Ok(host.Ask(5, _ => host.Cluster.Cluster.JoinAsync(new(5), request, new(TimeSpan.FromSeconds(15))))).Node;
            host.RunUntil(() => !host.NodeOf(new(5)).System.Nodes.ContainsKey(old), 60_000, "the replaced node was not removed");
            var name = host.Cluster.Cluster.Nodes[old].Record.Name;
            var again = host.Ask(5, store => store.ChangeNodeAsync(name, NodeLifecycleAction.Leave, true, RequestOptions.Default, default));
            Assert.Equal($"there is no node {name}; its silo runs {expected}", again.Error?.Detail);
        }

        // A restart is about the silo.
        var permit = host.Ask(5, store => store.ChangeRestartPermitAsync("n1", true, RequestOptions.Default, default));
        Assert.Equal("n1~3", Ok(permit).Name);
    }

    [Fact]
    public void A_removed_node_keeps_its_name_and_its_disk_is_refused()
    {
        var host = new ScenarioHost(830_003, options => options with { TimeUntilDeadMicros = 10_000_000 }, syncMicros: 200);
        var spare = Request("spare");
        Ok(JoinTo(Request("neighbour")));
        NodeId[] removed = [s_lost, Ok(JoinTo(spare)).Node];
        host.RunFor(2_000);
        host.Crash(removed);
        host.RunFor(3_000);
        foreach (var name in new[] { "n1", "spare" })
        {
            Ok(host.Ask(5, store => store.ChangeNodeAsync(name, NodeLifecycleAction.Leave, true, RequestOptions.Default, default)));
        }

        host.RunUntil(() => !removed.Any(host.NodeOf(new(5)).System.Nodes.ContainsKey), 60_000, "the nodes were not removed");
        Assert.Equal("n1~2", Ok(JoinTo(Request("n1"))).Nodes[^1].Name);
        Assert.EndsWith("start with an empty one", JoinTo(spare).Error?.Detail, StringComparison.Ordinal);

        GeoResult<JoinAnswer> JoinTo(JoinRequest request) =>
            host.Ask(5, _ => host.Cluster.Cluster.JoinAsync(new(5), request, new(TimeSpan.FromSeconds(15))));
    }

    [Fact]
    public void A_silo_that_returns_with_its_earlier_disk_can_keep_that_node()
    {
        _host.Crash([s_lost]);
        var second = Ok(Join("n1")).Node;
        _host.RunUntil(() => StandingOf("n1") == "left", 30_000, "the lost node has not left");
        _host.Crash([second]);
        _host.Restart([s_lost]);
        _host.RunFor(5_000);
        Assert.Equal("n1", Ok(_host.Ask(5, store => store.ChangeRestartPermitAsync("n1", false, RequestOptions.Default, default))).Name);

        Ok(_host.Ask(5, store => store.ChangeNodeAsync("n1", NodeLifecycleAction.Leave, false, RequestOptions.Default, default)));
        Ok(_host.Ask(5, store => store.ChangeNodeAsync("n1~2", NodeLifecycleAction.Leave, true, RequestOptions.Default, default)));
        _host.RunUntil(() => StandingOf("n1~2") == "left", 30_000, "the successor has not left");
        Assert.Contains(s_lost, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters);
    }

    [Fact]
    public void The_restart_permit_of_a_node_ends_when_it_is_replaced()
    {
        Ok(TakePermit("n1"));
        _host.Crash([s_lost]);
        Ok(Join("n1"));
        _host.RunUntil(() => TakePermit("n2").IsOk, 60_000, "the lost node has kept the permit");

        GeoResult<NodeInfo> TakePermit(string node) =>
            _host.Ask(5, store => store.ChangeRestartPermitAsync(node, true, RequestOptions.Default, default));
    }

    [Fact]
    public void A_name_that_begins_like_another_is_a_first_generation()
    {
        Ok(Join("new-10"));
        Assert.Equal("new-1", NameOf(Ok(Join("new-1")).Node));
        Assert.Equal("bad-label", Join("new-1~2").Error?.Code);
    }

    private JoinRequest Request(string name) =>
        new("sim", name, ScenarioHost.Home, "us-east1-a", null, [++_tokens, .. new byte[15]]);

    private GeoResult<JoinAnswer> Join(string name) => Join(Request(name));

    private GeoResult<JoinAnswer> Join(JoinRequest request) =>
        _host.Ask(5, _ => _host.Cluster.Cluster.JoinAsync(new(5), request, new(TimeSpan.FromSeconds(15))));

    private string NameOf(NodeId node) => _host.Cluster.Cluster.Nodes[node].Record.Name;

    private string? StandingOf(string node) =>
        Ok(_host.Ask(5, store => store.ListNodesAsync(RequestOptions.Default, default))).Items.First(known => known.Name == node).Standing;
}
