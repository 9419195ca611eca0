using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A node whose disk is full gets space again without an operator.</summary>
public sealed class FreeingSpaceTests
{
    [Fact]
    [Long]
    [ShowsPlantedBug(ReplicaShrinking.BugStaysFull, "the node is still low on space")]
    public void A_full_node_gets_space_when_its_rows_are_deleted()
    {
        var host = new ScenarioHost(
            810_007, static options => options with { VersionRetentionMs = 5_000, FreeDiskBytesMin = 2 << 20 }, syncMicros: 200);
        var leader = host.LeaseholderOf(ScenarioHost.Zonal);
        var full = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader);
        host.Cluster.DiskOf(full).CapacityBytes = 8 << 20;
        string[] keys = [.. Enumerable.Range(0, 200).Select(static i => $"k{i}")];
        foreach (var key in keys)
        {
            Ok(host.Write(4, ScenarioHost.Zonal, key, new('v', 50_000)));
            host.RunFor(150);
        }

        Assert.True(host.NodeOf(leader).Liveness.IsLowOnSpace(full));
        Assert.All(keys, key => Ok(host.Ask(4, store => store.WriteRowAsync(
            ScenarioHost.Zonal, new(WriteKind.Delete, ScenarioHost.Key(key), [], Precondition.None), RequestOptions.Default, default))));
        host.RunUntil(() => !host.NodeOf(leader).Liveness.IsLowOnSpace(full), 60_000, "the node is still low on space");
        Ok(host.Write(4, ScenarioHost.Zonal, "k", "v"));
        host.RunUntil(
            () => host.ReplicationOf(ScenarioHost.Zonal) is var (committed, everywhere) && committed == everywhere,
            10_000,
            "the node has not caught up");
    }

    [Fact]
    [ShowsPlantedBug(RangeRebalancer.BugKeepsFullNodes, "the replica has not moved")]
    public void Replicas_move_from_a_full_node_to_another_of_its_region()
    {
        var host = new ScenarioHost(810_010, syncMicros: 200);
        var full = host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(node => ScenarioHost.RegionOf(node) != ScenarioHost.Home);
        host.Cluster.FillDisk(full, true);
        host.RunUntil(() => !host.RangeOf(ScenarioHost.Regional).Configuration.IsMember(full), 60_000, "the replica has not moved");
        host.RunFor(2_000);
        var survival = Ok(host.Ask(1, store => store.GetSurvivalAsync(RequestOptions.Default, default)));
        Assert.True(survival.Cluster.GoalsMet);
    }
}
