using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>A range whose planned steps all succeed, in a cluster that the test changes. Each step is checked for safety.</summary>
internal sealed class PlannedRange
{
    private readonly HashSet<NodeId> _caughtUp = [];

    private PlannedRange(ImmutableArray<PlacementNode> nodes, RegionRtts rtts, RangeNeeds? needs, PlacementResult.Placed placed)
    {
        (Nodes, Rtts, Needs, Replicas, Goal, Preferences) =
            (nodes, rtts, needs, placed.Replicas, placed.Goal, placed.LeasePreferences);
        Leader = placed.Voters.First(voter => !placed.Witnesses.Contains(voter));
        _caughtUp.UnionWith(placed.Voters);
    }

    public ImmutableArray<PlacementNode> Nodes { get; set; }

    public RegionRtts Rtts { get; set; }

    /// <summary>Null for system data.</summary>
    public RangeNeeds? Needs { get; set; }

    public ReplicaSet Replicas { get; private set; }

    public SurvivalGoal Goal { get; private set; }

    public ImmutableArray<string> Preferences { get; private set; }

    public NodeId Leader { get; private set; }

    /// <summary>Creates a range with the planned placement, or returns null if the placement is refused.</summary>
    public static PlannedRange? Make(ImmutableArray<PlacementNode> nodes, RegionRtts rtts, RangeNeeds needs) =>
        ReplicaPlacement.Place(new(nodes, rtts, needs)) is PlacementResult.Placed placed ? new(nodes, rtts, needs, placed) : null;

    /// <summary>Creates the system range of a new cluster with these nodes.</summary>
    public static PlannedRange OfSystem(ImmutableArray<PlacementNode> nodes) =>
        new(nodes, RegionRtts.Unknown, null, ReplicaPlacement.System(nodes));

    /// <summary>Returns the planned placement, or null if no nodes can meet the needs of the range.</summary>
    public PlacementResult.Placed? Wanted() => Needs is null
        ? ReplicaPlacement.System(Nodes, Replicas, Preferences)
        : ReplicaPlacement.Place(new(Nodes, Rtts, Needs) { Today = Replicas, PreferencesToday = Preferences }) as PlacementResult.Placed;

    /// <summary>Returns the next planned step.</summary>
    public RangeStep? Next() => Wanted() is { } wanted ? RangePlanner.Next(Situation(), wanted) : null;

    /// <summary>Takes steps until there is none. New replicas catch up when a step waits for them.</summary>
    /// <returns>The number of steps.</returns>
    public int Settle()
    {
        var steps = 0;
        for (; Next() is { } step; steps++)
        {
            Assert.True(steps < 8, $"the steps do not end: {step} of {Replicas}");
            Take(step);
        }

        return steps;
    }

    public void Take(RangeStep step)
    {
        switch (step)
        {
            case RangeStep.Change { Target: var target }:
                Check(target);
                Replicas = target;
                Leader = target.Voters.Contains(Leader) ? Leader : target.Voters.First(voter => !target.Witnesses.Contains(voter));
                break;
            case RangeStep.Declare declare:
                (Goal, Preferences) = (declare.Goal, declare.LeasePreferences);
                break;
            case RangeStep.HandOver { Heirs: var heirs }:
                Assert.Contains(heirs[0], Replicas.Voters);
                Leader = heirs[0];
                break;
            case RangeStep.Wait { For: var late }:
                Assert.All(late, node => Assert.True(NodeOf(node).TakesNew || NodeOf(node).Keeps));
                _caughtUp.UnionWith(late);
                break;
        }
    }

    public PlacementNode NodeOf(NodeId node) => Nodes.First(other => other.Id == node);

    public ImmutableArray<VoterPlace> Places(ReplicaSet replicas) =>
        [.. replicas.Voters.Select(voter => Nodes.FirstOrDefault(node => node.Id == voter) is { } node
            ? new VoterPlace(voter, node.Region, node.Zone, node.Status != NodeStatus.Dead)
            : new VoterPlace(voter, "gone", "gone", false))];

    /// <summary>True if no region, or no zone, has a majority of the voters.</summary>
    public bool IsSpread(ReplicaSet replicas, SurvivalGoal goal) => Places(replicas)
        .CountBy(place => (place.Region, goal == SurvivalGoal.Zone ? place.Zone : null))
        .All(place => place.Value <= replicas.Voters.Length / 2);

    /// <summary>Gives the range other voters, without any check.</summary>
    public void Misplace(params int[] voters)
    {
        Replicas = new([.. voters.Select(static voter => new NodeId(voter))], [], []);
        Leader = Replicas.Voters[0];
        _caughtUp.UnionWith(Replicas.Voters);
    }

    private RangeSituation Situation()
    {
        ImmutableArray<NodeId> ready = [.. Replicas.Voters.Concat(Replicas.NonVoters)
            .Where(node => _caughtUp.Contains(node) && Nodes.Any(other => other.Id == node && other.Status != NodeStatus.Dead))];
        return new(Replicas, false, Goal, Preferences, Leader)
        {
            Ready = ready,
            Heirs = ready.RemoveAll(node => !Replicas.Voters.Contains(node) || Replicas.Witnesses.Contains(node)),
        };
    }

    // In a joint configuration both the old and the new voters decide, so each set must meet the old and the new survival goal.
    private void Check(ReplicaSet target)
    {
        Assert.True(!target.Voters.Intersect(target.NonVoters).Any() && target.Witnesses.Count(target.Voters.Contains) <= 1, $"{target}");
        if (target.Voters.SequenceEqual(Replicas.Voters))
        {
            return;
        }

        Assert.All(target.Voters, voter => Assert.Contains(voter, _caughtUp.Concat(Replicas.Voters)));
        var wanted = Wanted()!;
        var goal = Goal < wanted.Goal ? Goal : wanted.Goal;
        foreach (var kept in (SurvivalGoal[])[SurvivalGoal.Zone, wanted.Goal])
        {
            Assert.True(IsSpread(target, kept) || !IsSpread(Replicas, kept), $"one {kept} gets a majority: {Replicas} becomes {target}");
        }

        if (wanted.Missing is null && Needs is not null)
        {
            Assert.Equal(1, target.Voters.Length % 2);
            Assert.Null(GoalCheck.Evaluate(Places(target), wanted.Goal));
            Assert.Equal(target.Voters.Length, Places(target).Select(place => (place.Region, place.Zone)).Distinct().Count());
        }
        else if (GoalCheck.Evaluate(Places(Replicas), goal) is null)
        {
            Assert.Null(GoalCheck.Evaluate(Places(target), goal));
        }
    }
}
