namespace OrleansGeo.Protocol;

/// <summary>The replica of a range on a node.</summary>
internal readonly record struct ReplicaPlace(RangeId Range, NodeId Node);

/// <summary>
/// All replicas of which the sender knows that they cannot acknowledge a write now: the lagging voters of the ranges that it leads, and its
/// own replicas that have failed. It travels in an envelope of its own, which older builds ignore.
/// </summary>
internal sealed class UnfitReplicas : NodeMessage
{
    public required ImmutableArray<ReplicaPlace> Replicas { get; init; }

    public static void Write(CodecWriter writer, UnfitReplicas unfit) => writer.WriteList(unfit.Replicas, static (writer, replica) =>
    {
        writer.WriteInt64(replica.Range.Value);
        writer.WriteInt32(replica.Node.Value);
    });

    public static UnfitReplicas Read(ref CodecReader reader) =>
        new() { Replicas = reader.ReadList(static (ref reader) => new ReplicaPlace(new(reader.ReadInt64()), new(reader.ReadInt32()))) };
}
