using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests requests to a node whose view does not have the new version of the cluster yet.</summary>
[Long]
public sealed class MissedUpgradeTests
{
    private readonly ScenarioHost _host = new(64, syncMicros: 200);

    public MissedUpgradeTests() => OlderBuild.Keep(_host);

    [Fact]
    [ShowsPlantedBug(GatewayServices.BugTrustsOldVersion, "upgrade-needed")]
    public void A_request_is_not_refused_for_an_upgrade_that_is_done()
    {
        var behind = new NodeId(9);
        _host.Cluster.Net.Loses = null;
        _host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == behind && sent.Range == SystemKeys.RangeId ? 3_000_000 : 0;
        _host.RunUntil(() => _host.NodeOf(new(4)).System.Version == ClusterVersions.Newest, 10_000, "the version does not rise");
        Assert.Equal(ClusterVersions.Minimum, _host.NodeOf(behind).System.Version);
        _host.Cluster.Net.Delays = null;

        var error = Upsert(behind.Value);

        Assert.True(error is null, error?.Code);
    }

    [Fact]
    public void A_request_waits_for_the_report_of_a_node_that_has_just_started()
    {
        var late = new NodeId(9);
        _host.Crash([late]);
        _host.Cluster.Net.Loses = null;
        _host.RunFor(11_000);
        Assert.Equal("upgrade-needed", Upsert(4)?.Code);

        _host.Restart([late]);
        _host.RunUntil(() => _host.NodeOf(new(4)).IsLive(late), 5_000, "the node does not return");
        Assert.Equal(["n9"], _host.NodeOf(new(4)).OlderNodes().ToList());
        Assert.Null(Upsert(4));
    }

    private GeoError? Upsert(int node) => _host.Ask(node, static store => store.WriteRowAsync(
        ScenarioHost.Zonal, ScenarioHost.Put("k", "v") with { Kind = WriteKind.Upsert }, SqlHost.Patient, default)).Error;
}
