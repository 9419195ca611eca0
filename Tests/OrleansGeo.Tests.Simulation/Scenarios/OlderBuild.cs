using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Makes a node behave like one of an older build.</summary>
internal static class OlderBuild
{
    // By then every node has the new version, and no envelope with the old one is on its way.
    private const long SpreadMs = 600;

    /// <summary>Keeps the cluster at the minimum version, as a node of the previous release does.</summary>
    public static void Keep(ScenarioHost host)
    {
        var loses = host.Cluster.Net.Loses;
        host.Cluster.Net.Loses = (envelope, message) => message is VersionReport || loses?.Invoke(envelope, message) == true;
        SetVersion(host, ClusterVersions.Minimum);
        host.RunUntil(
            () => host.Nodes.All(node => host.NodeOf(node).System.Version == ClusterVersions.Minimum), 5_000, "the version has stayed");
    }

    /// <summary>Sets the wall clock of a node ahead, and makes the node trust it without asking a majority.</summary>
    public static void JumpClock(ScenarioHost host, NodeId node, long ms)
    {
        host.Cluster.JumpClock(node, ms);
        var clock = host.NodeOf(node).Clock;
        clock.NotePeerTime(clock.RawWallMillis());
    }

    /// <summary>Makes a node neither ask for the wall clocks of others nor answer.</summary>
    public static void IgnoreClockReports(ScenarioHost host, NodeId node) =>
        host.Cluster.Net.Loses = (envelope, message) => message is ClockReport && (envelope.From == node || envelope.To == node);

    /// <summary>Writes the version of the cluster.</summary>
    public static void SetVersion(ScenarioHost host, ClusterVersion version)
    {
        var leader = host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId);
        var write = host.NodeOf(leader).SystemRange.CreateWrite(
            new(WriteKind.Put, SystemKeys.Version, SystemRecords.Encode(version), Precondition.None));
        var answer = host.World.RunTask(
            host.Cluster.Driver, () => host.Cluster.CallAsync(leader, SystemKeys.RangeId, write, TimeSpan.FromSeconds(2)), 5_000_000);
        Assert.IsType<RangeOutcome.Written>(answer.Outcome);

        // Only a test lowers the version. The nodes would go on teaching each other the higher one.
        RunWithOwnVersions(host, SpreadMs);
    }

    /// <summary>Runs the cluster while every node takes the version from its own replica of the system range alone.</summary>
    public static void RunWithOwnVersions(ScenarioHost host, long ms)
    {
        var nodes = host.Nodes.Select(node => host.Cluster.Cluster.Nodes[node].Node).OfType<Node>().ToList();
        host.World.RunUntil(Forget, host.World.NowMicros + (ms * 1000));

        bool Forget()
        {
            nodes.ForEach(static node => node.Version.Received = ClusterVersions.Minimum);
            return false;
        }
    }
}
