using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A seed node starts with an empty disk, as at its first start.</summary>
public sealed class LostDiskTests
{
    [Fact]
    [ShowsPlantedBug(SeedAdmission.BugStartsUnasked, "an acknowledged row is missing")]
    public void A_seed_that_lost_its_disk_never_votes_again()
    {
        var host = new ScenarioHost(820_001, syncMicros: 200);
        NodeId stale = new(1), wiped = new(2), other = new(3);
        host.Crash([stale]);
        Ok(host.Write(4, ScenarioHost.Zonal, "paid", "v", new(TimeSpan.FromSeconds(30))));
        host.Crash(host.Nodes);
        host.Cluster.Cluster.LoseDisk(wiped);
        host.Restart(host.Nodes.Except([other]));
        host.RunFor(15_000);
        Assert.False(host.Read(4, ScenarioHost.Zonal, "paid").Error?.Code == "row-not-found", "an acknowledged row is missing");
        AssertIsRefused(host, wiped);

        host.Restart([wiped, other]);
        host.RunFor(5_000);
        AssertIsRefused(host, wiped);
        Ok(host.Read(4, ScenarioHost.Zonal, "paid"));
    }

    [Fact]
    public void A_seed_is_refused_by_nodes_whose_older_build_recorded_no_disk()
    {
        var host = new ScenarioHost(820_002, syncMicros: 200);
        var wiped = new NodeId(2);
        host.Crash([wiped]);
        foreach (var node in host.Nodes.Except([wiped]))
        {
            var batch = new WriteBatch();
            batch.Delete(LocalKeys.DiskOf(wiped));
            host.NodeOf(node).Storage.Write(batch);
        }

        host.Cluster.Cluster.LoseDisk(wiped);
        host.Restart([wiped]);
        host.RunFor(1_000);
        AssertIsRefused(host, wiped);
    }

    [Fact]
    public void Seeds_that_lost_their_disks_together_stop_when_another_node_remembers_them()
    {
        var host = new ScenarioHost(820_004, syncMicros: 200);
        NodeId[] wiped = [.. host.Nodes.Take(6)];

        // The others stand for nodes that joined later, which a seed with an empty disk cannot ask.
        host.Cluster.Net.Loses = (envelope, message) => message is SeedAdmissionMessage && !wiped.Contains(envelope.To);
        host.Crash(wiped);
        Array.ForEach(wiped, host.Cluster.Cluster.LoseDisk);
        host.Restart(wiped);
        host.RunFor(1_000);
        Assert.All(wiped, node => AssertIsRefused(host, node));
    }

    // Otherwise the fifth seed could lose its disk, and begin a second cluster with the last four.
    [Fact]
    [ShowsPlantedBug(SeedAdmission.BugCountsItself, "a seed has started")]
    public void A_cluster_begins_when_each_seed_has_a_majority_of_the_others()
    {
        var world = new SimWorld(820_003);
        var cluster = new SimCluster(world, WanTopology.Demo);
        NodeId[] first = [new(1), new(2), new(4), new(5), new(7)];
        Array.ForEach(first, cluster.Restart);
        world.RunFor(5_000_000);
        Assert.All(first, node => Assert.True(cluster.Cluster.Nodes[node].Node!.Admission.IsPending, "a seed has started"));

        // A crash while it waits does not make a node count as another one.
        cluster.Crash(first[0]);
        cluster.Restart(first[0]);
        cluster.Restart(new(8));
        world.RunFor(5_000_000);
        Assert.All(first, node => Assert.NotNull(cluster.Cluster.Nodes[node].Node!.System.InstanceId));
    }

    [Fact]
    public void A_request_that_arrives_after_the_heartbeats_of_its_seed_stops_no_node()
    {
        var world = new SimWorld(820_005);
        var cluster = new SimCluster(world, WanTopology.Demo);
        cluster.Net.Observer = envelope =>
            cluster.Net.Delays = message => message is SeedAdmissionMessage { Kind: SeedAdmissionKind.Request } && envelope.To.Value == 9
                ? 3_000_000
                : 0;
        cluster.Start();
        world.RunFor(5_000_000);
        Assert.All(cluster.Cluster.Nodes.Values, static node => Assert.Null(node.Failure));
    }

    private static void AssertIsRefused(ScenarioHost host, NodeId node) => Assert.Contains(
        "has run before with other data", Assert.IsType<NodeExcludedException>(host.Cluster.Cluster.Nodes[node].Failure).Message);
}
