using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The survival check and the list of ranges count only replicas that could acknowledge a write now.</summary>
public sealed class UnfitVoterTests
{
    private readonly ScenarioHost _host = new(810_006, syncMicros: 200);
    private readonly RangeId _range;
    private readonly NodeId _voter;

    public UnfitVoterTests()
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        (_range, _voter) = (_host.RangeOf(ScenarioHost.Zonal).Id, ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader));
        AssertCounts(true);
    }

    [Fact]
    [ShowsPlantedBug(ReplicaHealth.BugCountsLagging, "any node may fail: True")]
    public void A_voter_with_a_full_disk_does_not_count()
    {
        _host.Cluster.FillDisk(_voter, true);
        _host.RunFor(2_000);
        AssertCounts(false);
        _host.Cluster.FillDisk(_voter, false);
        _host.RunFor(2_000);
        AssertCounts(true);
    }

    [Fact]
    public void A_voter_that_gets_no_entries_does_not_count_until_it_has_caught_up()
    {
        _host.Cluster.Net.Delays = message =>
            message is Message { Entries.Count: > 0 } append && append.To == _voter && append.Range == _range ? 3_600_000_000 : 0;
        Ok(_host.Write(4, ScenarioHost.Zonal, "k", "v"));
        _host.RunFor(5_000);
        AssertCounts(false);
        _host.Cluster.Net.Delays = null;
        _host.RunFor(5_000);
        AssertCounts(true);
    }

    [Fact]
    public void A_voter_that_returns_does_not_count_before_it_has_caught_up()
    {
        _host.Crash([_voter]);
        Ok(_host.Write(4, ScenarioHost.Zonal, "k", "v"));
        _host.RunFor(3_000);
        _host.Cluster.Net.Delays = message => message is Message append && append.To == _voter && append.Range == _range ? 10_000_000 : 0;
        _host.Restart([_voter]);
        _host.RunUntil(() => _host.NodeOf(new(9)).IsLive(_voter), 5_000, "the node has not returned");
        AssertCounts(false);
    }

    [Fact]
    public void A_failed_replica_of_an_idle_range_does_not_count()
    {
        _host.Cluster.FailReplica(_voter, _range);
        _host.RunFor(1_200);
        AssertCounts(false);
        _host.RunFor(3_000);
        AssertCounts(true);
    }

    // The node that answers has no replica of the range.
    private void AssertCounts(bool counts)
    {
        var survival = Ok(_host.Ask(9, store => store.GetSurvivalAsync(RequestOptions.Default, default))).Cluster;
        Assert.True(survival.AnyNode == counts, $"any node may fail: {survival.AnyNode}");
        Assert.Equal(counts, survival.GoalsMet);
        var range = Ok(_host.Ask(9, store => store.ListRangesAsync(ScenarioHost.Zonal, RequestOptions.Default, default))).Items.Single();
        Assert.Equal(counts, range.Replicas.Single(replica => replica.Node == _voter.ToString()).Live);
    }
}
