using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>New nodes get their share of replicas, and decommissioned nodes give up all replicas.</summary>
public sealed class LeavingNodeTests
{
    private const long DeadMs = 20_000;
    private readonly ScenarioHost _host = new(61, options => options with { TimeUntilDeadMicros = DeadMs * 1000 }, syncMicros: 200);

    [Fact]
    public void A_decommissioned_node_moves_its_replicas_away_and_is_removed()
    {
        // The zone has no other node, so the home region would lose its third zone.
        var refused = Change("n1", NodeLifecycleAction.Leave, true);
        Assert.Equal("node-needed", refused.Error?.Code);
        Assert.Contains("needs 3 zones in us-east1; has 2", refused.Error!.Detail, StringComparison.Ordinal);

        var neighbour = Join("us-east1", "us-east1-a");
        _host.RunFor(2_000);
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        Assert.Equal("leaving", Change("n1", NodeLifecycleAction.Leave, true).Value?.Standing);
        _host.RunUntil(() => StatusOf("n1") == "left", 60_000, "the node did not give up its replicas");
        Assert.Contains(neighbour, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters);
        load.AwaitProgress(5_000);
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());

        _host.Crash([new(1)]);
        _host.RunUntil(
            () => StatusOf("n1") is null && _host.FirstMisplaced() is null, DeadMs + 20_000, "the node was not removed");
        Assert.True(_host.Write(5, ScenarioHost.Zonal, "k", "on").IsOk);

        // The id is not reused.
        Assert.Equal(neighbour.Value + 1, Join("us-east1", "us-east1-a").Value);
    }

    [Fact]
    public void A_dead_node_without_replicas_is_removed_during_repeated_requests()
    {
        var joined = Join("us-east1", "us-east1-a");
        _host.RunFor(2_000);
        var name = _host.Cluster.Cluster.Nodes[joined].Record.Name;
        _host.Crash([joined]);
        _host.RunUntil(() => StatusOf(name) == "dead", DeadMs + 20_000, "the node does not count as dead");
        _host.RunFor(10_000);
        var (asked, answers) = (0, new List<string?>());
        for (var isKnown = true; isKnown; isKnown = answers is not [.., "node-not-found"])
        {
            asked++;
            _host.Begin(async () =>
            {
                var answer = await _host.StoreOf(new(5))!.ChangeNodeAsync(
                    name, NodeLifecycleAction.Leave, true, RequestOptions.Default, CancellationToken.None);
                answers.Add(answer.Value?.Standing ?? answer.Error?.Code);
            });
            _host.RunFor(5);
        }

        _host.RunUntil(() => answers.Count == asked, 10_000, "a request was not answered");
        Assert.Equal(["dead", "left", "node-not-found"], answers.Distinct());
    }

    [Fact]
    public void A_draining_node_gets_no_leases_until_it_is_resumed_or_restarted()
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        var name = $"{leader}";
        foreach (var undo in new Action[]
        {
            () => Assert.True(Change(name, NodeLifecycleAction.Drain, false).IsOk),
            () =>
            {
                _host.Crash([leader]);
                _host.Restart([leader]);
            },
        })
        {
            Assert.Equal("draining", Change(name, NodeLifecycleAction.Drain, true).Value?.Standing);
            _host.RunUntil(
                () => _host.LeaseholderOf(ScenarioHost.Zonal) is { IsSome: true } next && next != leader, 10_000, "the lease did not move");
            _host.RunFor(5_000);
            Assert.NotEqual(leader, _host.LeaseholderOf(ScenarioHost.Zonal));
            undo();
            _host.RunUntil(() => StatusOf(name) == "live", 10_000, "the node is still draining");
        }
    }

    [Fact]
    [Long]
    public void Replicas_move_to_a_new_node_until_the_load_is_balanced()
    {
        for (var i = 0; i < 12; i++)
        {
            _host.CreateTable(new("geo", $"t{i}"), SurvivalGoal.Zone);
        }

        var joined = Join("us-east1", "us-east1-b");
        _host.RunUntil(() => ReplicasOn(joined) >= 5, 300_000, $"{ReplicasOn(joined)} replicas moved");
        _host.RunFor(120_000);
        Assert.InRange(ReplicasOn(joined), 5, 10);
        Assert.Null(_host.FirstMisplaced());
    }

    private int ReplicasOn(NodeId node) =>
        _host.NodeOf(new(5)).System.RangesByStart.Values.Count(range => range.Configuration.IsMember(node));

    private NodeId Join(string region, string zone)
    {
        var name = $"joins{_host.Cluster.Cluster.Nodes.Count}";
        var token = new byte[16];
        token[0] = (byte)_host.Cluster.Cluster.Nodes.Count;
        return _host.World.RunTask(
            _host.Cluster.Driver,
            () => _host.Cluster.Cluster.JoinAsync(new(5), new("sim", name, region, zone, null, [.. token]), new(TimeSpan.FromSeconds(5))),
            20_000_000).Value!.Node;
    }

    private GeoResult<NodeInfo> Change(string node, NodeLifecycleAction action, bool isWanted) =>
        _host.Ask(5, store => store.ChangeNodeAsync(node, action, isWanted, RequestOptions.Default, CancellationToken.None));

    private string? StatusOf(string node) => _host.Ask(5, store => store.ListNodesAsync(RequestOptions.Default, CancellationToken.None))
        .Value!.Items.FirstOrDefault(known => known.Name == node)?.Standing;
}
