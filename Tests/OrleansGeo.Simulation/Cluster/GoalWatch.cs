using OrleansGeo.Consensus;
using OrleansGeo.Embedded;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation;

/// <summary>
/// Checks at every commit of a leader that the entry is on the disks of two regions, or of two zones, as the goal of its range demands, and
/// that no single one has a majority of the voters. A range owes this from its creation. After a goal was raised, or a quorum recovered, it
/// owes it as soon as its voters have been placed so once. The check shares no code with the placement.
/// </summary>
internal sealed class GoalWatch
{
    /// <summary>Counts the commits that were checked while a voter of their range counted as dead.</summary>
    public const string CommitsWithDeadVoter = "commits with a dead voter";

    private readonly SimCluster _cluster;
    private readonly SurvivalGoal _firstGoalOfSystem;
    private readonly Dictionary<NodeId, long> _applied = [];
    private readonly Dictionary<RangeId, (LogIndex Commit, SurvivalGoal? Owed)> _ranges = [];
    private readonly HashSet<(RangeId Range, string Voters)> _chosenByTest = [];

    /// <summary>Observes the disks of a cluster. A leader writes in the turn in which it commits.</summary>
    public GoalWatch(SimCluster cluster)
    {
        _cluster = cluster;
        _firstGoalOfSystem = GoalOfSystem(cluster.Network.Topology.Nodes.Select(static node => node.Region));
        cluster.Writing += (node, _, _) => CheckLeaders(node);
    }

    /// <summary>Accepts voters that a test gives to a range, past the placement.</summary>
    public void Accept(RangeId range, Configuration target) => _chosenByTest.Add((range, string.Join(',', target.Voters)));

    private void CheckLeaders(EmbeddedNode embedded)
    {
        if (embedded.Node is not { } node || _applied.GetValueOrDefault(node.Id) == node.Counters.Applied)
        {
            return;
        }

        _applied[node.Id] = node.Counters.Applied;
        foreach (var replica in node.Replicas.Values)
        {
            if (replica is { Stopped: false, Descriptor: { } range, Core.LeaderStartApplied: true }
                && replica.Core.CommitIndex > _ranges.GetValueOrDefault(range.Id).Commit)
            {
                _cluster.World.Observe(() => Check(node, range, replica.Core));
            }
        }
    }

    private bool Check(Node node, RangeDescriptor range, Replica core)
    {
        var owed = OwedBy(node, range, core);
        _ranges[range.Id] = (core.CommitIndex, owed);
        if (owed is not { } goal)
        {
            return false;
        }

        var voters = core.Configuration!.Voters;
        var holders = core.Progress(node.Clock.Mono()).Where(peer => peer.Match >= core.CommitIndex).Select(static peer => peer.Peer);
        if (holders.All(holder => PlaceOf(holder, goal) == PlaceOf(node.Id, goal)))
        {
            _cluster.World.Fail($"{range.Id} commits {core.CommitIndex}, which is only on disks of {PlaceOf(node.Id, goal)}");
        }

        if (MajorityPlace(voters, goal) is { } place)
        {
            _cluster.World.Fail($"{range.Id} could commit on disks of {place} alone: its voters are {string.Join(',', voters)}");
        }

        _cluster.World.Count(CommitsWithDeadVoter, voters.Any(node.Rebalancer.NodeStatuses.IsDead) ? 1 : 0);
        return true;
    }

    private SurvivalGoal? OwedBy(Node node, RangeDescriptor range, Replica core)
    {
        if (_chosenByTest.Count > 0 && _chosenByTest.Contains((range.Id, string.Join(',', core.Configuration!.Voters))))
        {
            return null;
        }

        // The goal of system data follows from the nodes, whatever the range has declared. A third region that joins raises it.
        var isSystem = range.Id == SystemKeys.RangeId;
        var goal = isSystem ? GoalOfSystem(RegionsOf(node.System)) : range.Goal;
        var isAsCreated = range.Generation == 1 && (!isSystem || goal <= _firstGoalOfSystem);
        if (isAsCreated || (!range.Configuration.IsJoint && MajorityPlace(range.Configuration.Voters, goal) is null))
        {
            return goal;
        }

        var before = _ranges.GetValueOrDefault(range.Id).Owed;
        return before > goal ? goal : before;
    }

    private static IEnumerable<string> RegionsOf(SystemView view) =>
        view.Nodes.Values.Where(node => !view.IsLeaving(node.Id)).Select(static node => node.Region);

    private static SurvivalGoal GoalOfSystem(IEnumerable<string> regions) =>
        regions.Distinct(StringComparer.Ordinal).Count() >= 3 ? SurvivalGoal.Region : SurvivalGoal.Zone;

    private string? MajorityPlace(ImmutableArray<NodeId> voters, SurvivalGoal goal) =>
        voters.CountBy(voter => PlaceOf(voter, goal), StringComparer.Ordinal).FirstOrDefault(place => place.Value > voters.Length / 2).Key;

    private string PlaceOf(NodeId node, SurvivalGoal goal)
    {
        // The cluster may have admitted a node that has not got its answer yet.
        var record = _cluster.Cluster.Nodes.GetValueOrDefault(node)?.Record ?? _cluster.View.Nodes[node];
        return goal == SurvivalGoal.Region ? $"region {record.Region}" : $"zone {record.Zone} of {record.Region}";
    }
}
