namespace OrleansGeo.Placement;

/// <summary>The next change of a range's placement. Each step is one entry in the range's log, or waits for one.</summary>
internal closed record RangeStep
{
    /// <summary>Change the replicas: non-voters directly, voters through a joint configuration.</summary>
    public sealed record Change(ReplicaSet Target) : RangeStep;

    /// <summary>Declare the survival goal, the lease preferences, and whether every region serves strong reads.</summary>
    public sealed record Declare(SurvivalGoal Goal, ImmutableArray<string> LeasePreferences, bool IsGlobal) : RangeStep;

    /// <summary>Transfer leadership to another voter, because the current leader will be removed.</summary>
    /// <param name="Heirs">The voters that can take over. The one that the lease preferences rank first should.</param>
    public sealed record HandOver(ImmutableArray<NodeId> Heirs) : RangeStep;

    /// <summary>Wait for other nodes.</summary>
    /// <param name="For">The nodes to wait for; empty while the range changes its voters.</param>
    public sealed record Wait(ImmutableArray<NodeId> For) : RangeStep;
}

/// <summary>A range as its leader knows it.</summary>
/// <param name="Replicas">The current replicas.</param>
/// <param name="IsJoint">True while the range changes its voters.</param>
/// <param name="Goal">The declared survival goal.</param>
/// <param name="LeasePreferences">The declared regions for the leaseholder, best first.</param>
/// <param name="Leader">The current leader.</param>
internal sealed record RangeSituation(
    ReplicaSet Replicas, bool IsJoint, SurvivalGoal Goal, ImmutableArray<string> LeasePreferences, NodeId Leader)
{
    /// <summary>True if every region is declared to serve strong reads.</summary>
    public bool IsGlobal { get; init; }

    /// <summary>True if its witness truncated entries that too few other voters hold.</summary>
    public bool IsWitnessLogTruncated { get; init; }

    /// <summary>Members that have the log, respond, and have promised the leader their vote: they may become voters.</summary>
    public required ImmutableArray<NodeId> Ready { get; init; }

    /// <summary>The voters among <see cref="Ready"/> that could take over now.</summary>
    public required ImmutableArray<NodeId> Heirs { get; init; }
}
