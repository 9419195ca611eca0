using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A node without a replica of a range votes in it, unless it has deleted a log of that range.</summary>
public sealed class VotesWithoutLogTests
{
    private const long Forever = 3_600_000_000;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_zonal = ScenarioHost.Zonal;
    private readonly ScenarioHost _host = new(810_020, static options => options with { LogKeepBytes = 1_024 }, syncMicros: 200);

    // Votes that are lost for a while leave a replica without state, which the node deletes if the directory does not list it.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(ReplicaCreation.BugMissedSplitNeverVotes, "the new range has no leader", false)]
    public void A_node_that_has_missed_a_split_completes_the_majority_of_the_new_range(bool isDeletedFirst)
    {
        var (left, leader) = (_host.RangeOf(s_zonal), _host.LeaseholderOf(s_zonal));
        var followers = left.Configuration.Voters.Remove(leader);
        var (behind, lost) = (followers[0], followers[1]);
        _host.Crash([behind]);
        Ok(_host.Ask(4, store => store.SplitRangeAsync(left.Id.Value, ScenarioHost.Key("m"), s_patient, default)));
        Ok(_host.Write(4, s_zonal, "z", "kept", s_patient));
        for (var i = 0; i < 8; i++)
        {
            Ok(_host.Write(4, s_zonal, $"a{i}", new('v', 4_000), s_patient));
        }

        _host.RunFor(3_000);
        var right = _host.NodeOf(leader).Replicas.Values
            .Single(one => one.Descriptor?.PartitionId == left.PartitionId && one.Id != left.Id);
        _host.Crash([lost]);
        _host.RunUntil(() => !right.Core.IsLeader, 30_000, "the leader has not stepped down");
        if (isDeletedFirst)
        {
            _host.Cluster.Net.Delays = message => message is Message sent
                && (sent.Range == SystemKeys.RangeId ? sent.To == behind : sent.Range == right.Id && sent.From == behind) ? Forever : 0;
        }

        _host.Restart([behind]);
        _host.RunFor(100);
        if (isDeletedFirst)
        {
            _host.RunUntil(() => _host.NodeOf(behind).Removal.IsRemoved(right.Id), 60_000, "the empty replica has stayed");
            _host.Crash([behind]);
            _host.Cluster.Net.Delays = null;
            _host.Restart([behind]);
        }

        _host.RunUntil(() => right.Core.IsLeader, 30_000, "the new range has no leader");
        _host.RunFor(2_000);
        Assert.Equal("kept", Ok(_host.Read(4, s_zonal, "z", null, s_patient)).Row["v"].AsString());
        Ok(_host.Write(4, s_zonal, "z", "new", s_patient));
    }

    // A candidate that has missed the removal still counts the node as a voter. It may lack entries that only the deleted log had.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(ReplicaRemoval.BugForgetsDeletedLog, "a node voted without its log", false)]
    public void A_node_that_has_deleted_its_log_does_not_vote(bool restarts)
    {
        var (range, leader) = (_host.RangeOf(s_zonal), _host.LeaseholderOf(s_zonal));
        var followers = range.Configuration.Voters.Remove(leader);
        var (stale, removed) = (followers[0], followers[1]);
        _host.Crash([stale]);
        Ok(_host.Write(4, s_zonal, "k", "v", s_patient));
        var node = _host.NodeOf(removed);
        _host.Crash([leader]);
        node.Timers.At(node.Clock.Mono(), () => node.Removal.RemoveNow(node.Replicas[range.Id]));
        _host.RunFor(3_000);
        if (restarts)
        {
            _host.Crash([removed]);
            _host.Restart([removed]);
        }

        _host.Restart([stale]);
        _host.RunFor(10_000);
        var candidate = _host.NodeOf(stale).Replicas[range.Id].Core;
        Assert.True(candidate.Role == ReplicaRole.PreCandidate, "a node voted without its log");
    }
}
