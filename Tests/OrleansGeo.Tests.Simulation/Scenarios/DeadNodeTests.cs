using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Replicas of a dead node are rebuilt on other nodes, under load. They move back when the node returns.</summary>
public sealed class DeadNodeTests
{
    private const long DeadMs = 20_000;

    private readonly ScenarioHost _host = new(
        51, options => options with { TimeUntilDeadMicros = DeadMs * 1000, LogKeepBytes = 4 << 10 }, syncMicros: 200);

    private readonly SimWatch _watch;

    public DeadNodeTests() => _watch = new(_host.Cluster);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_dead_voter_is_replaced_and_returns_after_its_node_restarts(bool isLeaseholder)
    {
        Assert.Null(_host.FirstMisplaced());
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        var dead = isLeaseholder ? leader : range.Configuration.Voters.First(voter => voter != leader);
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        load.AwaitProgress(5_000);
        _host.Crash([dead]);

        // A restart is shorter than this and moves no replica.
        _host.RunFor(DeadMs - 5_000);
        Assert.Contains(dead, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters);
        _host.RunUntil(
            () => _host.RangeOf(ScenarioHost.Zonal).Configuration is { IsJoint: false } members && !members.IsMember(dead)
                && Unmet() is null,
            20_000, "the dead node was not replaced");
        Assert.Equal(3, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters.Length);

        _host.Restart([dead]);
        _host.RunUntil(() => _host.FirstMisplaced() is null, 30_000, $"not where it should be: {_host.FirstMisplaced()}");
        Assert.Contains(dead, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters);
        Finish(load);
    }

    private void Finish(ScenarioLoad load)
    {
        load.AwaitProgress(5_000);
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());
        _host.RunFor(2_000);
        Assert.Null(_watch.CompareReplicas());
    }

    // Returns the shortfall of the first range that does not meet its survival goal now.
    private string? Unmet()
    {
        var asked = _host.Nodes.First(node => _host.StoreOf(node) is not null);
        var ranges = _host.Ask(asked.Value, store => store.ListRangesAsync(null, RequestOptions.Default, CancellationToken.None));
        return ranges.Value!.Items.FirstOrDefault(range => !range.GoalMet)?.Shortfall;
    }
}
