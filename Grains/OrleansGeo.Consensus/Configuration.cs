namespace OrleansGeo.Consensus;

/// <summary>
/// The replicas of a range. Lists are sorted by node and contain no node twice. <see cref="NonVoters"/> contains no node of
/// <see cref="Voters"/>. While <see cref="OutgoingVoters"/> is not empty the configuration is joint: every decision needs a majority of
/// both voter lists (Ongaro's thesis §4.3). An outgoing voter that is also in <see cref="NonVoters"/> stays a non-voter after the joint
/// configuration ends. <see cref="Witnesses"/> lists the members that store only the end of the log; one that does not vote yet will soon.
/// </summary>
internal sealed record Configuration(
    ImmutableArray<NodeId> Voters,
    ImmutableArray<NodeId> OutgoingVoters,
    ImmutableArray<NodeId> NonVoters,
    ImmutableArray<NodeId> Witnesses)
{
    /// <summary>Creates a configuration of voters and non-voters that is not joint.</summary>
    public static Configuration Of(
        IEnumerable<NodeId> voters, IEnumerable<NodeId>? nonVoters = null, IEnumerable<NodeId>? witnesses = null) =>
        new([.. voters.Order()], [], [.. (nonVoters ?? []).Order()], [.. (witnesses ?? []).Order()]);

    /// <summary>True while a change of voters is in progress.</summary>
    public bool IsJoint => !OutgoingVoters.IsEmpty;

    /// <summary>True if the node votes in either half.</summary>
    public bool IsVoter(NodeId node) => Voters.Contains(node) || OutgoingVoters.Contains(node);

    /// <summary>True if the node holds a replica in any role.</summary>
    public bool IsMember(NodeId node) => IsVoter(node) || NonVoters.Contains(node);

    /// <summary>True if the node is a member that should store only the end of the log.</summary>
    public bool IsWitness(NodeId node) => Witnesses.Contains(node);

    /// <summary>Every node with a replica, sorted and without duplicates.</summary>
    public IEnumerable<NodeId> Members() => Voters.Concat(OutgoingVoters).Concat(NonVoters).Distinct().Order();

    /// <summary>Structural equality.</summary>
    public bool Equals(Configuration? other) => other is not null && Voters.SequenceEqual(other.Voters)
        && OutgoingVoters.SequenceEqual(other.OutgoingVoters) && NonVoters.SequenceEqual(other.NonVoters)
        && Witnesses.SequenceEqual(other.Witnesses);

    public override int GetHashCode() => HashCode.Combine(Voters.Length, OutgoingVoters.Length, NonVoters.Length, Witnesses.Length);

    /// <summary>Writes a version byte and the configuration.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteByte(1);
        WriteNodes(writer, Voters);
        WriteNodes(writer, OutgoingVoters);
        WriteNodes(writer, NonVoters);
        WriteNodes(writer, Witnesses);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static Configuration Read(ref CodecReader reader)
    {
        reader.ReadVersion("a replica configuration", 1);
        return new(ReadNodes(ref reader), ReadNodes(ref reader), ReadNodes(ref reader), ReadNodes(ref reader));
    }

    private static void WriteNodes(CodecWriter writer, ImmutableArray<NodeId> nodes) =>
        writer.WriteList(nodes, static (w, node) => w.WriteInt32(node.Value));

    private static ImmutableArray<NodeId> ReadNodes(ref CodecReader reader) =>
        reader.ReadList(static (ref r) => new NodeId(r.ReadInt32()));
}
