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

    [Fact]
    public void A_dead_region_is_replaced_so_that_one_more_loss_is_survived()
    {
        var region = ScenarioHost.NodesOf("europe-west1");
        Assert.True(_host.Write(1, ScenarioHost.Regional, "k", "before").IsOk);
        _host.Crash(region);
        _host.RunUntil(
            () => _host.RangeOf(ScenarioHost.Regional).Configuration is { IsJoint: false } members && !members.Voters.Any(region.Contains),
            DeadMs + 20_000, "the region was not replaced");
        Assert.Equal(5, _host.RangeOf(ScenarioHost.Regional).Configuration.Voters.Length);

        // Without the replacement, three of five voters would be left, and one more loss would stop the range.
        var another = _host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(
            voter => voter != _host.LeaseholderOf(ScenarioHost.Regional) && ScenarioHost.RegionOf(voter) == ScenarioHost.Home);
        _host.Crash([another]);
        Assert.True(_host.Write(4, ScenarioHost.Regional, "k", "after").IsOk);

        _host.Restart([.. region, another]);
        _host.RunUntil(() => _host.FirstMisplaced() is null, 60_000, $"not where it should be: {_host.FirstMisplaced()}");
        _host.RunUntil(() => Unmet() is null, 2_000, "the voters that returned do not count yet");
        Assert.Equal("after", _host.Read(7, ScenarioHost.Regional, "k").Value!.Row["v"].AsString());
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
