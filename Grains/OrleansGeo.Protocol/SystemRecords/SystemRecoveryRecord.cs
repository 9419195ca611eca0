namespace OrleansGeo.Protocol;

/// <summary>Records that the system range lost its majority permanently, and which nodes continue. See docs/adr/0018.</summary>
/// <param name="Term">
/// The term of the system range in which the recovery was written. Its upper half identifies the recovery; elections count in the lower.
/// </param>
/// <param name="Survivors">The nodes that continue.</param>
/// <param name="FirstNewNode">The lowest id of nodes that join afterwards.</param>
/// <param name="Lost">The nodes that this recovery or an earlier one declared lost. They are told so if they return.</param>
internal sealed record SystemRecoveryRecord(
    Term Term, ImmutableArray<NodeId> Survivors, NodeId FirstNewNode, ImmutableArray<NodeRecord> Lost)
{
    private const int ElectionBits = 32;
    private const int HashBits = 20;

    private static readonly RecordFormat<SystemRecoveryRecord> s_format = new("a system recovery record", Write, Read);

    /// <summary>The number of recoveries of the cluster, including this one.</summary>
    public int Number => (int)(IdOf(Term) >> HashBits);

    /// <summary>Identifies the last recovery before a term of the system range; 0 if there was none.</summary>
    public static long IdOf(Term term) => term.Value >> ElectionBits;

    /// <summary>Returns the term of a recovery. The hash distinguishes recoveries that were made from different reports.</summary>
    public static Term TermOf(int number, uint hash) => new((((long)number << HashBits) | (hash % (1u << HashBits))) << ElectionBits);

    /// <summary>Returns the later of two recoveries.</summary>
    public static SystemRecoveryRecord? Later(SystemRecoveryRecord? one, SystemRecoveryRecord? other) =>
        one is null || (other is not null && other.Term > one.Term) ? other : one;

    /// <summary>True if a node is not part of the recovered cluster. This includes nodes that joined in lost log entries.</summary>
    public bool Excludes(NodeId node) => node.Value < FirstNewNode.Value && !Survivors.Contains(node);

    public byte[] Encode() => s_format.Encode(this);

    public static SystemRecoveryRecord Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    private static void Write(CodecWriter writer, SystemRecoveryRecord record)
    {
        writer.WriteInt64(record.Term.Value);
        writer.WriteList(record.Survivors, static (w, node) => w.WriteInt32(node.Value));
        writer.WriteInt32(record.FirstNewNode.Value);
        writer.WriteList(record.Lost, static (w, node) => w.WriteBytes(SystemRecords.Encode(node)));
    }

    private static SystemRecoveryRecord Read(ref CodecReader reader) => new(
        new(reader.ReadInt64()), reader.ReadList(static (ref r) => new NodeId(r.ReadInt32())), new(reader.ReadInt32()),
        reader.ReadList(static (ref r) => SystemRecords.DecodeNode(r.ReadBytes())));
}
