namespace OrleansGeo.Protocol;

/// <summary>The replica of a range on a node.</summary>
[Encoded]
internal readonly record struct ReplicaPlace(RangeId Range, NodeId Node);

/// <summary>
/// All replicas of which the sender knows that they cannot acknowledge a write now: the lagging voters of the ranges that it leads, and its
/// own replicas that have failed. It travels in an envelope of its own.
/// </summary>
[Encoded]
internal sealed class UnfitReplicas : NodeMessage
{
    public required ImmutableArray<ReplicaPlace> Replicas { get; init; }
}
