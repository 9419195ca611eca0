using OrleansGeo.Consensus;
using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>
/// Describes a range: its keys, its replicas and its survival goal. The log of the range is authoritative. A copy in the directory is a
/// hint, and <see cref="Generation"/> shows how old it is.
/// </summary>
/// <param name="Id">The range.</param>
/// <param name="Span">Its keys.</param>
/// <param name="Generation">
/// Increased by every split, merge and reconfiguration. A quorum recovery increases it to the next <see cref="Era"/>.
/// </param>
/// <param name="Configuration">Its replicas.</param>
/// <param name="PartitionId">The partition of a table that it belongs to; 0 for system data.</param>
/// <param name="Goal">Its survival goal.</param>
/// <param name="LeasePreferences">Regions in which the leaseholder should be, best first.</param>
internal sealed record RangeDescriptor(
    RangeId Id,
    KeySpan Span,
    long Generation,
    Configuration Configuration,
    long PartitionId,
    SurvivalGoal Goal,
    ImmutableArray<string> LeasePreferences)
{
    /// <summary>
    /// The schema version of a dropped table, which no request uses. A range that accepts nothing older accepts no writes and no new
    /// transaction records. It confirms the next fence only when all transactions that began there are finished. Then it may be removed.
    /// </summary>
    public const int DroppedSchema = int.MaxValue;

    private const byte Plain = 1;
    private const byte WithFlags = 2;
    private const byte WithWitness = 3;
    private const byte WithSchema = 4;
    private const byte WithMerge = 5;
    private const byte WithErasure = 6;

    // No range is split and reconfigured this often.
    private const long GenerationsInEra = 1_000_000_000;

    /// <summary>
    /// How often these keys were recovered after a permanent loss of the quorum. If a range has a key that another range has in a later
    /// era, the range is obsolete, whatever its replicas believe: it serves nothing and decides nothing.
    /// </summary>
    public long Era => Generation / GenerationsInEra;

    /// <summary>The first generation of the next era.</summary>
    public long NextEra => (Era + 1) * GenerationsInEra;

    /// <summary>Whether strong reads are served in every region, as for a global table.</summary>
    public bool IsGlobal { get; init; }

    /// <summary>The lowest schema version of its table that requests may use here; zero when every version is accepted.</summary>
    public int MinSchemaVersion { get; init; }

    /// <summary>
    /// Whether a witness has truncated log entries that too few other voters have. Until those have caught up, the loss of a region may
    /// stop the range.
    /// </summary>
    public bool IsWitnessLogTruncated { get; init; }

    /// <summary>The state of merges; null if the range never took part in one.</summary>
    public MergeState? Merge { get; init; }

    /// <summary>The generation that the last merge of these keys created; zero if there was none.</summary>
    public long MergeGeneration => Merge?.Generation ?? 0;

    /// <summary>An erasure has removed versions up to this timestamp, so the changes since an earlier one are not known.</summary>
    public HlcTimestamp ErasedUpTo { get; init; }

    /// <summary>The replica has applied all steps of the erasures that have sealed their ranges up to this time.</summary>
    public HlcTimestamp ErasureSeal { get; init; }

    /// <summary>Returns the range as input for the planner, with no replica known to be ready.</summary>
    internal RangeSituation ToSituation(NodeId leader) => new(
        new(Configuration.Voters, Configuration.NonVoters, Configuration.Witnesses), Configuration.IsJoint, Goal, LeasePreferences, leader)
    {
        IsGlobal = IsGlobal,
        IsWitnessLogTruncated = IsWitnessLogTruncated,
        Ready = [],
        Heirs = [],
    };

    /// <summary>Writes the descriptor after a version byte, in the oldest format that can represent it.</summary>
    public void Write(CodecWriter writer)
    {
        var format = ErasedUpTo != HlcTimestamp.Zero || ErasureSeal != HlcTimestamp.Zero ? WithErasure
            : Merge is not null ? WithMerge
            : MinSchemaVersion != 0 ? WithSchema
            : IsWitnessLogTruncated ? WithWitness
            : IsGlobal ? WithFlags : Plain;
        writer.WriteByte(format);
        writer.WriteInt64(Id.Value);
        writer.WriteKey(Span.Start);
        writer.WriteKey(Span.End);
        writer.WriteInt64(Generation);
        Configuration.Write(writer);
        writer.WriteInt64(PartitionId);
        writer.WriteByte((byte)Goal);
        writer.WriteStrings(LeasePreferences);
        if (format >= WithFlags)
        {
            writer.WriteBool(IsGlobal);
        }

        if (format >= WithWitness)
        {
            writer.WriteBool(IsWitnessLogTruncated);
        }

        if (format >= WithSchema)
        {
            writer.WriteInt32(MinSchemaVersion);
        }

        if (format == WithErasure)
        {
            writer.WriteTimestamp(ErasedUpTo);
            writer.WriteTimestamp(ErasureSeal);
            writer.WriteBool(Merge is not null);
        }

        if (Merge is not null)
        {
            ProtocolCodec.Write(writer, Merge);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static RangeDescriptor Read(ref CodecReader reader)
    {
        var format = reader.ReadVersion("a range descriptor", WithErasure);
        var id = new RangeId(reader.ReadInt64());
        var span = new KeySpan(reader.ReadKey(), reader.ReadKey());
        var generation = reader.ReadInt64();
        var configuration = Configuration.Read(ref reader);
        var partition = reader.ReadInt64();
        var goal = reader.ReadEnum<SurvivalGoal>("survival goal");
        return new(id, span, generation, configuration, partition, goal, reader.ReadStrings())
        {
            IsGlobal = format >= WithFlags && reader.ReadBool(),
            IsWitnessLogTruncated = format >= WithWitness && reader.ReadBool(),
            MinSchemaVersion = format >= WithSchema ? reader.ReadInt32() : 0,
            ErasedUpTo = format == WithErasure ? reader.ReadTimestamp() : HlcTimestamp.Zero,
            ErasureSeal = format == WithErasure ? reader.ReadTimestamp() : HlcTimestamp.Zero,
            Merge = format == WithMerge || (format == WithErasure && reader.ReadBool()) ? ProtocolCodec.ReadMergeState(ref reader) : null,
        };
    }

    /// <summary>Encodes the descriptor.</summary>
    public byte[] Encode()
    {
        var writer = new CodecWriter();
        Write(writer);
        return writer.ToArray();
    }

    /// <summary>Decodes a descriptor.</summary>
    public static RangeDescriptor Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        var descriptor = Read(ref reader);
        reader.ExpectEnd("a range descriptor");
        return descriptor;
    }
}
