namespace OrleansGeo.Placement;

/// <summary>A replica to move from one node to another, for balance.</summary>
internal sealed record ReplicaMove(NodeId From, NodeId To);

/// <summary>A range to place, and the nodes available for it.</summary>
/// <param name="Nodes">All nodes of the cluster, in any order.</param>
/// <param name="Rtts">Measured round-trip times between regions.</param>
/// <param name="Needs">The requirements of the range.</param>
internal sealed record PlacementRequest(ImmutableArray<PlacementNode> Nodes, RegionRtts Rtts, RangeNeeds Needs)
{
    /// <summary>The current replicas. Null for a new range, which is refused if its goal cannot be met.</summary>
    public ReplicaSet? Today { get; init; }

    /// <summary>The currently declared regions for the leaseholder, best first.</summary>
    public ImmutableArray<string> PreferencesToday { get; init; } = [];

    /// <summary>A move to make if the placement stays equally good; null if there is none.</summary>
    public ReplicaMove? Move { get; init; }

    /// <summary>The nodes of the current voters. A voter that is not among the nodes counts as dead, in a region of its own.</summary>
    public List<PlacementNode> CurrentVoters() =>
    [
        .. (Today?.Voters ?? []).Select(voter =>
            Nodes.FirstOrDefault(node => node.Id == voter) ?? new(voter, $"?{voter}", "?", NodeStatus.Dead, 0)),
    ];
}

/// <summary>The placement of a range, or the reason why there is none.</summary>
internal closed record PlacementResult
{
    /// <summary>A placement that meets the goal or, for an existing range, the best one available. Node lists are sorted.</summary>
    /// <param name="Voters">The voters, witnesses included.</param>
    /// <param name="NonVoters">The replicas that do not vote and serve stale reads.</param>
    /// <param name="Witnesses">Voters that store only the end of the log.</param>
    /// <param name="LeasePreferences">Preferred regions for the leaseholder, best first.</param>
    public sealed record Placed(
        ImmutableArray<NodeId> Voters,
        ImmutableArray<NodeId> NonVoters,
        ImmutableArray<NodeId> Witnesses,
        ImmutableArray<string> LeasePreferences) : PlacementResult
    {
        /// <summary>The survival goal of the range.</summary>
        public required SurvivalGoal Goal { get; init; }

        /// <summary>True if every region should serve strong reads.</summary>
        public bool IsGlobal { get; init; }

        /// <summary>The reason why the goal is not met; null if it is met.</summary>
        public string? Missing { get; init; }

        /// <summary>All replicas of the range.</summary>
        public ReplicaSet Replicas => new(Voters, NonVoters, Witnesses);
    }

    /// <summary>The goal cannot be met, with the current nodes or at all.</summary>
    /// <param name="Code">A stable error code.</param>
    /// <param name="Missing">What is missing, such as <c>needs 3 zones in us-east1; has 2</c>.</param>
    public sealed record Refused(string Code, string Missing) : PlacementResult;
}
