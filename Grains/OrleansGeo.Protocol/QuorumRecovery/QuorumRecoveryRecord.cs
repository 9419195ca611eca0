namespace OrleansGeo.Protocol;

/// <summary>
/// Records that a range lost its quorum permanently and was replaced by a new range, built from a surviving replica if there was one. The
/// system range keeps this record forever. It locks out replicas of the old range that return later, and reports what may be missing.
/// </summary>
/// <param name="Lost">The lost range. Its id is never used again.</param>
/// <param name="New">The range that has its keys now.</param>
/// <param name="Span">The keys.</param>
/// <param name="Table">Their table as <c>db.table</c>.</param>
/// <param name="Operation">The operation that requested the recovery.</param>
/// <param name="At">The time of the recovery.</param>
/// <param name="Source">The node where the new range began, from its replica if there was one.</param>
internal sealed record QuorumRecoveryRecord(
    RangeId Lost, RangeId New, KeySpan Span, string Table, string Operation, HlcTimestamp At, NodeId Source)
{
    private const byte Version = 1;

    /// <summary>
    /// The range of the replica that was used. This is the lost range, or the range from which it was split if the node had missed the
    /// split. Null when no replica survived and the new range began empty.
    /// </summary>
    public RangeId? From { get; init; }

    /// <summary>The last index of the log of <see cref="From"/> that was used.</summary>
    public LogIndex Through { get; init; }

    /// <summary>The term of that entry.</summary>
    public Term Term { get; init; }

    /// <summary>The new range has everything that was acknowledged at or below this; zero when nothing is known about that.</summary>
    public HlcTimestamp CompleteUpTo { get; init; }

    /// <summary>Writes the record after a version byte.</summary>
    public byte[] Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Version);
        writer.WriteInt64(New.Value);
        writer.WriteKey(Span.Start);
        writer.WriteKey(Span.End);
        writer.WriteString(Table);
        writer.WriteString(Operation);
        writer.WriteTimestamp(At);
        writer.WriteInt32(Source.Value);
        writer.WriteInt64(From?.Value ?? 0);
        writer.WriteInt64(Through.Value);
        writer.WriteInt64(Term.Value);
        writer.WriteTimestamp(CompleteUpTo);
        return writer.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote; the lost range is in the record's key.</summary>
    public static QuorumRecoveryRecord Decode(RangeId lost, ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        reader.ReadVersion("a quorum recovery record", Version);
        var record = new QuorumRecoveryRecord(
            lost, new(reader.ReadInt64()), new(reader.ReadKey(), reader.ReadKey()), reader.ReadString(), reader.ReadString(),
            reader.ReadTimestamp(), new(reader.ReadInt32()))
        {
            From = reader.ReadInt64() is var from and not 0 ? new(from) : null,
            Through = new(reader.ReadInt64()),
            Term = new(reader.ReadInt64()),
            CompleteUpTo = reader.ReadTimestamp(),
        };
        reader.ExpectEnd("a quorum recovery record");
        return record;
    }
}

/// <summary>
/// The writes that a returning node had in an old replica of a recovered range, and that the new range does not have. The node keeps them.
/// </summary>
/// <param name="Writes">The number of versions of rows and index entries.</param>
/// <param name="First">The timestamp of the earliest; zero when there is none.</param>
/// <param name="Last">The timestamp of the latest; zero when there is none.</param>
/// <param name="IsExact">
/// False when the node had too little of its log left. Then the new range may have some of the writes, or a witness has lost their values.
/// </param>
[Encoded]
internal sealed record UnrecoveredWrites(long Writes, HlcTimestamp First, HlcTimestamp Last, bool IsExact)
{
    private static readonly RecordFormat<UnrecoveredWrites> s_format =
        new("a record of unrecovered writes", ProtocolCodec.Write, ProtocolCodec.ReadUnrecoveredWrites);

    /// <summary>Returns the writes of two replicas together.</summary>
    public UnrecoveredWrites With(UnrecoveredWrites other) => new(
        Writes + other.Writes,
        Writes == 0 ? other.First : other.Writes == 0 ? First : HlcTimestamp.Earlier(First, other.First),
        HlcTimestamp.Later(Last, other.Last),
        IsExact && other.IsExact);

    /// <summary>Writes the record after a version byte.</summary>
    public byte[] Encode() => s_format.Encode(this);

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    public static UnrecoveredWrites Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);
}
