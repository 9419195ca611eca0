using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.MergeStory;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Merges with replicas that are behind, and with nodes and regions that fail between two steps.</summary>
public sealed class MergeFaultTests
{
    private readonly MergeStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_frozen_range_is_served_again_when_a_leader_crashes(int node)
    {
        _story.Freeze(Forever);
        Host.Crash([new(node)]);
        _story.DelayNothing();
        Assert.InRange(Host.Measure(() => _story.Write("z", "new")).Ms, 0, 2_500);
        Host.Restart([new(node)]);
        Host.AwaitReady();
        _story.Settle();
        Assert.Equal("new", _story.Read("z"));
    }

    [Fact]
    public void A_frozen_range_is_thawed_if_its_data_never_arrives()
    {
        _story.Freeze(Forever);
        _story.Write("z", "new");
        Assert.Equal(2, _story.Ranges.Length);
    }

    [Fact]
    public void A_region_that_is_cut_off_during_a_merge_serves_both_ranges()
    {
        _story.Freeze(10_000);
        Host.Cluster.Network.Partition(WanSide.Regions(ScenarioHost.Home), CutDirection.Both);
        Host.RunFor(5_000);
        _story.Write("z", "new");
        Assert.Equal(("old", "new"), (_story.Read("a", 2), _story.Read("z", 2)));
    }

    [Fact]
    public void A_merged_range_does_not_split_before_the_directory_has_the_merge()
    {
        _story.MergeUnpublished();
        var split = new RangeOperation.Split(_story.KeyOf("m"), new(9_000)).RoutedTo(_story.LeftRange);
        Assert.IsType<RangeOutcome.Unsuitable>(_story.Call(LeftLeader, _story.Left, split));
        _story.DelayNothing();
        _story.Merge();
        Assert.IsType<RangeOutcome.Described>(_story.Call(LeftLeader, _story.Left, split));
    }

    [Fact]
    [ShowsPlantedBug(RangeMerges.BugMergeOverwrites, "has different data")]
    public void A_merge_that_is_applied_late_does_not_overwrite_a_newer_range()
    {
        var (behind, _) = SplitAgainAheadOfOneReplica();
        _story.DelayNothing();
        _story.RunUntil(() => Host.NodeOf(behind).LocalReplica(_story.Left)?.Descriptor.MergeGeneration > 0, "the replica stays behind");
        Assert.Null(_story.Watch.CompareReplicas());
        _story.Settle();
    }

    [Fact]
    [ShowsPlantedBug(RangeSplits.BugRevivesRemoved, "Absorbed = AbsorbedRange")]
    public void A_split_that_is_applied_late_does_not_bring_a_removed_replica_back()
    {
        var (behind, newer) = SplitAgainAheadOfOneReplica();
        _story.MoveNonVoter(LeftLeader, newer, behind);
        _story.RunUntil(() => !Host.NodeOf(behind).Replicas.ContainsKey(newer), "the replica is not removed");
        var generation = _story.LeftRange.Generation;
        _story.DelayNothing();
        _story.RunUntil(
            () => Host.NodeOf(behind).LocalReplica(_story.Left)?.Descriptor.Generation >= generation, "the replica stays behind");
        Assert.Null(Host.NodeOf(behind).LocalReplica(newer));
        _story.Settle();
    }

    [Fact]
    [ShowsPlantedBug(ReplicaRemoval.BugRemovesAbsorbedEarly, "Code = quorum-unavailable")]
    public void A_lost_range_is_recovered_from_replicas_that_missed_its_merge()
    {
        _story.LeaveBehind(_story.LeftRange.Configuration.NonVoters);
        _story.Merge();
        Host.RunFor(5_000);
        Assert.Equal(2, LoseHome());
    }

    [Fact]
    public void A_lost_range_is_recovered_with_a_merge_that_the_directory_missed()
    {
        _story.MergeUnpublished();
        _story.Write("y", "new");
        Host.RunFor(1_000);
        Assert.Equal(1, LoseHome());
        Assert.Equal("new", _story.Read("y", 4));
    }

    [Fact]
    public void A_lost_range_that_was_frozen_is_recovered_and_accepts_writes()
    {
        _story.Freeze(Forever);
        Host.RunFor(500);
        Assert.Equal(2, LoseHome());
    }

    [Fact]
    [ShowsPlantedBug("merges.recovers-offered", "QuorumRecoveryRecord { Lost")]
    public void A_lost_range_is_not_recovered_while_its_neighbour_may_merge_it()
    {
        // The table moves to us-west1, but its right range cannot follow. The entry of the merge is proposed, and not replicated yet.
        _story.Delay(Forever, message => message is Message sent
            && ((sent.Range == _story.Right && sent.To.Value > 3) || sent.Entries.Any(IsMerge)));
        Change(new DatabaseChange.Set(PrimaryRegion: "us-west1"));
        _story.RunUntil(() => Host.NodeOf(RightLeader).Replicas[_story.Right].MergeState.IsFrozen, "the range is not frozen");
        Host.RunFor(500);
        Assert.Equal(ScenarioHost.NodesOf("us-west1"), _story.Ranges[0].Configuration.Voters);
        DropHome();
        Assert.Empty(Host.NodeOf(new(4)).System.QuorumRecoveries);
        _story.Settle();
        Assert.Equal("old", _story.Read("z", 4));
    }

    [Fact]
    public void A_frozen_range_is_recovered_when_only_its_neighbour_is_lost()
    {
        // The table moves to us-west1, but its left range cannot follow.
        _story.Delay(Forever, message => message is Message sent
            && ((sent.Range == _story.Left && sent.To.Value > 3) || sent.Entries.Any(IsMerge)));
        Change(new DatabaseChange.Set(PrimaryRegion: "us-west1"));
        _story.RunUntil(
            () => Host.NodeOf(new(4)).Replicas.GetValueOrDefault(_story.Right)?.MergeState.IsFrozen == true, "the range is not frozen");
        Assert.Equal(ScenarioHost.NodesOf("us-west1"), _story.Ranges[1].Configuration.Voters);
        Assert.Equal(2, LoseHome());
    }

    [Fact]
    [ShowsPlantedBug(RangeMerges.BugMergesUnlatched, "the merge misses a write")]
    public void A_replica_that_has_a_write_behind_a_merge_offers_it_for_recovery()
    {
        // The replica gets no message that only announces a commit.
        var survivor = _story.LeftRange.Configuration.NonVoters[0];
        var leader = Host.NodeOf(LeftLeader).Replicas[_story.Left];
        _story.RunUntil(() => leader.Core.EntriesBehind(leader.Applied).Any(IsMerge), "no merge is proposed");
        _story.Delay(Forever, message => message is Message { Entries.Count: 0 } sent && sent.To == survivor);
        _story.Write("a", "new", LeftLeader.Value);
        var (written, replica) = (leader.Applied, Host.NodeOf(survivor).Replicas[_story.Left]);
        _story.RunUntil(() => replica.Core.LastIndex >= written, "the write does not arrive");
        Host.RunFor(5);
        Assert.True(replica.Recovery.AsSurvivor().Through >= written, "the merge misses a write");
    }

    // One replica of the left range is still before the merge, while its node has the right half of a later split.
    private (NodeId Behind, RangeId Newer) SplitAgainAheadOfOneReplica()
    {
        var behind = _story.LeftRange.Configuration.NonVoters[0];
        _story.LeaveBehind(behind);
        _story.Merge();
        var newer = _story.Split(_story.Left, "m");
        _story.Write("z", "new");
        Host.RunFor(2_000);
        Assert.NotNull(Host.NodeOf(behind).LocalReplica(newer));
        return (behind, newer);
    }

    // Drops the home region by force, checks the table, and returns the number of recovered ranges.
    private int LoseHome()
    {
        _story.DelayNothing();
        DropHome();
        Assert.Equal(("old", "old"), (_story.Read("a", 4), _story.Read("z", 4)));
        _story.Write("z", "new", 4);
        _story.Settle();
        return Host.NodeOf(new(4)).System.QuorumRecoveries.Count;
    }

    private void DropHome()
    {
        Host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        Host.RunFor(3_000);
        Answers.Ok(Host.Ask(4, store => store.PurgeTableAsync(ScenarioHost.Regional, Patient, CancellationToken.None)));
        Change(new DatabaseChange.Set(PrimaryRegion: "us-west1"));
        Change(new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true));
        Host.RunFor(5_000);
    }

    private void Change(DatabaseChange change) =>
        Answers.Ok(Host.Ask(4, store => store.ChangeDatabaseAsync(Table.Database, change, Patient, CancellationToken.None)));
}
