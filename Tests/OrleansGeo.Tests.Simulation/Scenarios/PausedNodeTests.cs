using OrleansGeo.Consensus;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The first requests of a node whose process was paused for longer than a lease lasts.</summary>
public sealed class PausedNodeTests
{
    private const long PausedMs = 3_000;
    private const string Refused = "a healthy cluster has refused a request";

    private readonly ScenarioHost _host = new(11);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [ShowsPlantedBug(StoreLiveness.BugIgnoresOwnPause, Refused, false, true)]
    public void A_node_waits_for_its_peers_after_its_own_pause(bool areAllPaused, bool writes)
    {
        Assert.Null(_host.Write(1, ScenarioHost.Regional, "k", "before").Error);
        foreach (var node in new[] { _host.LeaseholderOf(ScenarioHost.Regional), new(9) })
        {
            Pause(areAllPaused ? _host.Nodes : [node]);

            var error = writes ? _host.Write(node.Value, ScenarioHost.Regional, "k", "after").Error
                : _host.Read(node.Value, ScenarioHost.Regional, "k").Error;

            Assert.True(error is null, $"{Refused}: {error}");
            _host.RunFor(PausedMs);
        }
    }

    [Theory]
    [InlineData(PausedMs, 200)]
    [InlineData(0, 2_000)]
    public void A_node_reports_a_lost_quorum_also_after_its_own_pause(long lostBeforeMs, long answeredWithinMs)
    {
        _host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home).Skip(1));
        _host.RunFor(lostBeforeMs);
        Pause([new(9)]);

        var (error, ms) = _host.Measure(() => _host.Read(9, ScenarioHost.Zonal, "k").Error);

        Assert.Equal(GeoErrorKind.QuorumUnavailable, error?.Kind);
        Assert.InRange(ms, PausedMs, PausedMs + answeredWithinMs);
    }

    private void Pause(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            _host.Cluster.Pause(node, PausedMs * 1_000);
        }
    }
}
