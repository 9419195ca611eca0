using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A closed timestamp is a promise. A leader makes it only under a valid lease and never withdraws it.</summary>
public sealed class ClosedTimestampTests
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10));

    // The clock of the leader is ahead, so it may close what its supporters have reserved. A partition isolates it together with one
    // follower, and it sleeps while its lease ends. The other voters elect a new leader and acknowledge a write.
    [Fact]
    [Long]
    [ShowsPlantedBug("closed.trusts-ended-lease", "the old value can be read")]
    public void A_follower_misses_no_write_when_its_leader_sleeps_past_its_lease()
    {
        // The leader must fall asleep shortly before its lease ends.
        for (var cutOffMs = 1_000; cutOffMs <= 1_500; cutOffMs += 50)
        {
            SleepPastLease(cutOffMs);
        }
    }

    // The node whose clock is behind reserves no bound for the others but continues to support them. Then another voter crashes. The lease
    // now depends on the slow node, and a quorum has reserved only what the crashed one reserved.
    [Fact]
    public void A_node_with_a_slow_clock_does_not_delay_closed_timestamps()
    {
        var host = new ScenarioHost(900_070);
        var range = host.RangeOf(ScenarioHost.Zonal);
        var leader = host.LeaseholderOf(ScenarioHost.Zonal);
        var slow = range.Configuration.Voters.First(node => node != leader);
        OlderBuild.IgnoreClockReports(host, slow);
        foreach (var node in host.Nodes.Except([slow]))
        {
            host.Cluster.JumpClock(node, 660_000);
        }

        host.RunFor(10_000);
        leader = host.LeaseholderOf(ScenarioHost.Zonal);
        Assert.NotEqual(slow, leader);
        foreach (var table in new[] { ScenarioHost.Zonal, ScenarioHost.Regional })
        {
            var leaseholder = host.NodeOf(host.LeaseholderOf(table));
            var resolved = leaseholder.LocalReplica(host.RangeOf(table).Id)!.Resolved;
            Assert.InRange(leaseholder.Clock.Peek().WallMillis - resolved.WallMillis, 0, 3_000);
        }

        host.Crash(range.Configuration.Voters.Where(node => node != leader && node != slow));
        for (var ms = 0; ms < 10_000; ms += 10)
        {
            host.RunFor(10);
            var replica = host.NodeOf(leader).Replicas[range.Id];
            var promise = host.NodeOf(leader).Closed.PromiseFor(range.Id, leader, replica.Applied);
            Assert.True(!replica.MayServe() || !(promise?.Closed > replica.Core.Bound), "no quorum reserved the closed timestamp");
        }
    }

    [Fact]
    [ShowsPlantedBug("closed.forgets-promise", "Expected: v Actual: null")]
    public void All_replicas_of_a_partitioned_region_serve_reads_below_the_closed_timestamp()
    {
        var host = new ScenarioHost(900_050);
        Assert.True(host.Write(1, ScenarioHost.Regional, "k", "v").IsOk);
        var range = host.RangeOf(ScenarioHost.Regional);
        var region = ScenarioHost.RegionOf(host.LeaseholderOf(ScenarioHost.Regional));

        // The range is idle. Its leader repeats the promise for all idle ranges together, and a replica reads it only when a request needs
        // it.
        host.RunFor(20_000);
        var replicas = range.Configuration.Members().Where(node => ScenarioHost.RegionOf(node) == region).ToArray();
        Assert.True(replicas.Length > 1);
        host.Cluster.Network.Partition(WanSide.Regions(region), CutDirection.Both);
        host.RunFor(5_000);
        foreach (var node in replicas)
        {
            foreach (var bound in new ReadBound[] { new ReadBound.Exact(7_000, true), new ReadBound.Bounded(7_000, true) })
            {
                var read = host.Read(node.Value, ScenarioHost.Regional, "k", bound, s_options);
                Assert.Equal("v", read.Value?.Row["v"].AsString());
            }

            // The age of a promise grows with elapsed time, even when its leader does not repeat it.
            Assert.InRange(host.NodeOf(node).LocalReplica(range.Id)!.PromiseAgeMicros, 3_000_000, 7_000_000);
        }
    }

    private static void SleepPastLease(long cutOffMs)
    {
        const long AsleepMs = 1_400;
        var host = new ScenarioHost(900_001);
        Assert.True(host.Write(1, ScenarioHost.Zonal, "k", "old").IsOk);
        host.Cluster.JumpClock(host.LeaseholderOf(ScenarioHost.Zonal), 5_000);
        host.RunFor(3_000);
        var leader = host.LeaseholderOf(ScenarioHost.Zonal);
        var range = host.RangeOf(ScenarioHost.Zonal);
        var follower = range.Configuration.NonVoters.First(node => ScenarioHost.RegionOf(node) == "europe-west1");
        host.Cluster.Network.Partition(WanSide.Nodes(leader, follower), CutDirection.Both);
        host.RunFor(cutOffMs);
        host.Cluster.Pause(leader, AsleepMs * 1_000);
        var other = range.Configuration.Voters.First(node => node != leader);
        var written = host.Write(other.Value, ScenarioHost.Zonal, "k", "new", s_options);
        Assert.True(written.IsOk, written.Error?.ToString());
        for (var ms = 0; ms < AsleepMs + 1_000; ms += 10)
        {
            host.RunFor(10);
            Assert.True(host.NodeOf(follower).LocalReplica(range.Id)!.Resolved < written.Value.Version, "the old value can be read");
        }
    }
}
