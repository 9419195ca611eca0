using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests requests to a node whose view does not have the new version of the cluster yet.</summary>
[Long]
public sealed class MissedUpgradeTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));

    [Theory]
    [InlineData("verify")]
    [InlineData("diagnose")]
    [InlineData("create")]
    [InlineData("keep versions")]
    [ShowsPlantedBug(GatewayServices.BugTrustsOldVersion, "upgrade-needed", "verify")]
    public void A_request_is_not_refused_for_an_upgrade_that_is_done(string request)
    {
        var (host, behind) = (new ScenarioHost(64, syncMicros: 200), new NodeId(9));
        OlderBuild.StopForwarding(host);
        host.Cluster.Net.Loses = null;
        host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == behind && sent.Range == SystemKeys.RangeId ? 3_000_000 : 0;
        host.RunUntil(() => host.NodeOf(new(4)).System.Version == ClusterVersions.Newest, 10_000, "the version does not rise");
        Assert.Equal(ClusterVersion.Initial, host.NodeOf(behind).System.Version);
        host.Cluster.Net.Delays = null;

        var table = new TableSpec("Upper", [new("k", DatumType.String)], ["k"], new TableLocality.Regional());
        var keep = new TableAlteration.KeepVersions(TimeSpan.FromHours(2));
        var error = request switch
        {
            "verify" => host.Ask(behind.Value, store => store.VerifyReplicasAsync(ScenarioHost.Zonal, null, s_patient, default)).Error,
            "diagnose" => host.Ask(behind.Value, store => store.GetNodeDiagnosticsAsync("n4", s_patient, default)).Error,
            "create" => host.Ask(behind.Value, store => store.CreateTableAsync("geo", table, s_patient, default)).Error,
            _ => host.Ask(behind.Value, store => store.AlterTableAsync(ScenarioHost.Zonal, keep, s_patient, default)).Error,
        };
        Assert.True(error is null, error?.Code);
    }

    [Fact]
    [ShowsPlantedBug(BatchRun.BugTrustsOldVersion, "0A000")]
    public void A_node_that_knows_neither_the_upgrade_nor_the_database_learns_both_before_a_batch()
    {
        var (host, behind) = (new ScenarioHost(64, syncMicros: 200), new NodeId(9));
        OlderBuild.StopForwarding(host);
        host.Cluster.Net.Loses = null;
        host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == behind && sent.Range == SystemKeys.RangeId ? 60_000_000 : 0;
        host.RunUntil(() => host.NodeOf(new(4)).System.Version == ClusterVersions.Newest, 10_000, "the version does not rise");
        var database = new DatabaseSpec("d", ScenarioHost.Home, [ScenarioHost.Home]);
        var created = host.Ask(4, store => store.CreateDatabaseAsync(database, s_patient, default));
        Assert.Equal(GeoErrorKind.OutcomeUnknown, created.Error?.Kind);
        Assert.Equal(ClusterVersion.Initial, host.NodeOf(behind).System.Version);
        host.Cluster.Net.Delays = null;

        var connection = new SimSqlConnection(host.StoreOf(behind)!, "d") { Options = s_patient };

        Assert.Equal("55000", host.Ask(behind.Value, _ => connection.QueryAsync("SELECT lastval()")).State);
    }

    [Fact]
    public void A_request_waits_for_the_report_of_a_node_that_has_just_started()
    {
        var (host, late) = (new ScenarioHost(64, syncMicros: 200), new NodeId(9));
        OlderBuild.StopForwarding(host);
        host.Crash([late]);
        host.Cluster.Net.Loses = null;
        host.RunFor(11_000);
        Assert.Equal("upgrade-needed", Create()?.Code);

        host.Restart([late]);
        host.RunUntil(() => host.NodeOf(new(4)).IsLive(late), 5_000, "the node does not return");
        Assert.Equal(["n9"], host.NodeOf(new(4)).OlderNodes().ToList());
        Assert.Null(Create());

        GeoError? Create() => host.Ask(4, static store => store.CreateTableAsync(
            "geo", new("Upper", [new("k", DatumType.String)], ["k"], new TableLocality.Regional()), s_patient, default)).Error;
    }
}
