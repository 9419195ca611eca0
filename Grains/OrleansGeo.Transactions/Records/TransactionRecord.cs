namespace OrleansGeo.Transactions;

/// <summary>The status of a transaction attempt, as its record says. A missing record says nothing.</summary>
internal enum TransactionStatus : byte
{
    /// <summary>There is no record, and the attempt is undecided.</summary>
    Absent = 0,

    /// <summary>
    /// Committed at the record's timestamp as soon as every key that it lists has its intent at or below that timestamp. Until then
    /// undecided.
    /// </summary>
    Staging = 1,

    /// <summary>Committed at the record's timestamp. Final.</summary>
    Committed = 2,

    /// <summary>Aborted. Final: a staging that arrives later finds this record.</summary>
    Aborted = 3,
}

/// <summary>
/// The request that the attempt executes, if its client named it. It is stored with the record, so that the request is executed once.
/// </summary>
/// <param name="Id">The id of the request; empty if the client gave none.</param>
/// <param name="BodyHash">A hash of the request body.</param>
/// <param name="RetainMs">How long the request is remembered.</param>
internal sealed record RequestName(ImmutableArray<byte> Id, ImmutableArray<byte> BodyHash, long RetainMs)
{
    /// <summary>
    /// How long a request without an id is remembered. A gateway retries for at most 60 s, and no connection holds a message longer. The
    /// clock that measures this may have jumped forward by 288 s in the meantime.
    /// </summary>
    public const long UnnamedRetainMs = 6 * 60_000;

    /// <summary>The largest <see cref="Answer"/>.</summary>
    public const int AnswerBytesMax = 64 << 10;

    // The format has no version, so an impossible time stands in the place of RetainMs.
    private const long AnswerFollows = long.MinValue;

    /// <summary>No request id.</summary>
    public static RequestName None { get; } = new([], [], 0);

    /// <summary>
    /// The answer that a repetition gets if this attempt commits; empty if it can be read from the rows again.
    /// </summary>
    internal ImmutableArray<byte> Answer { get; init; } = [];

    /// <summary>True if the client named the request.</summary>
    public bool IsSome => !Id.IsEmpty;

    /// <summary>Appends the stored form.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteBytes(Id.AsSpan());
        writer.WriteBytes(BodyHash.AsSpan());
        if (!Answer.IsEmpty)
        {
            writer.WriteInt64(AnswerFollows);
            writer.WriteBytes(Answer.AsSpan());
        }

        writer.WriteInt64(RetainMs);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static RequestName Read(ref CodecReader reader)
    {
        var (id, hash, retain) = (reader.ReadBytes().ToImmutableArray(), reader.ReadBytes().ToImmutableArray(), reader.ReadInt64());
        if (retain != AnswerFollows)
        {
            return id.IsEmpty && hash.IsEmpty && retain == 0 ? None : new(id, hash, retain);
        }

        var answer = reader.ReadBytes().ToImmutableArray();
        return new(id, hash, reader.ReadInt64()) { Answer = answer };
    }
}

/// <summary>The record of a transaction attempt, stored beside its anchor.</summary>
/// <param name="Tag">The attempt.</param>
/// <param name="Status">The status; never <see cref="TransactionStatus.Absent"/>.</param>
/// <param name="Timestamp">The timestamp of the staging or the commit. For an aborted attempt, the time until which the record must be
/// kept.</param>
/// <param name="Keys">All keys that the attempt writes. Their intents must exist for it to be committed, and must be resolved before the
/// record is removed. A <see cref="CountedSpan"/> stands for keys that must stay in other regions.</param>
/// <param name="Request">The request that the attempt executes.</param>
internal sealed record TransactionRecord(
    TransactionTag Tag, TransactionStatus Status, HlcTimestamp Timestamp, ImmutableArray<Key> Keys, RequestName Request)
{
    private const byte KeysVersion = 1;
    private const byte SpansVersion = 2;

    /// <summary>The spans that contain all intents of a committed attempt that lists no <see cref="Keys"/>; else empty.</summary>
    internal ImmutableArray<KeySpan> Spans { get; init; } = [];

    /// <summary>The timestamp at which the intents of a committed transaction become versions; null if it is not committed.</summary>
    public HlcTimestamp? CommittedAt => Status == TransactionStatus.Committed ? Timestamp : null;

    /// <summary>Appends the stored form.</summary>
    public void Write(CodecWriter writer)
    {
        Invariant.Holds(Status != TransactionStatus.Absent);
        writer.WriteByte(Spans.IsEmpty ? KeysVersion : SpansVersion);
        Tag.Write(writer);
        writer.WriteByte((byte)Status);
        writer.WriteTimestamp(Timestamp);
        writer.WriteKeys(Keys);
        Request.Write(writer);
        if (!Spans.IsEmpty)
        {
            writer.WriteKeys([.. Spans.SelectMany(static span => (Key[])[span.Start, span.End])]);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="CodecException">The version is unknown or the bytes are not a record's.</exception>
    public static TransactionRecord Read(ref CodecReader reader)
    {
        var version = reader.ReadVersion("a transaction record", SpansVersion);
        var tag = TransactionTag.Read(ref reader);
        var status = (TransactionStatus)reader.ReadByte();
        if (status is < TransactionStatus.Staging or > TransactionStatus.Aborted)
        {
            throw new CodecException($"a transaction record says {(byte)status}");
        }

        return new(tag, status, reader.ReadTimestamp(), reader.ReadKeys(), RequestName.Read(ref reader))
        {
            Spans = version == KeysVersion ? [] : [.. reader.ReadKeys().Chunk(2).Select(SpanOf)],
        };

        static KeySpan SpanOf(Key[] bounds)
        {
            if (bounds is not [var start, var end])
            {
                throw new CodecException("a span of a transaction record has no end");
            }

            return new(start, end);
        }
    }

    /// <summary>Reads the stored form.</summary>
    /// <exception cref="CodecException">The version is unknown or the bytes are not a record's.</exception>
    public static TransactionRecord Decode(ReadOnlySpan<byte> stored)
    {
        var reader = new CodecReader(stored);
        var record = Read(ref reader);
        reader.ExpectEnd("a transaction record");
        return record;
    }
}

/// <summary>The storage key of a transaction record: 0x06, the escaped anchor, the attempt's id.</summary>
internal static class TransactionRecordKey
{
    /// <summary>The byte that begins every record's storage key.</summary>
    public const byte Prefix = 0x06;

    /// <summary>The storage key of an attempt's record; the buffer is cleared first.</summary>
    public static void Encode(CodecWriter into, Key anchor, TransactionId id)
    {
        EscapedKey.Begin(into, Prefix, anchor);
        id.Write(into);
    }

    /// <summary>Bounds of all records anchored in a span.</summary>
    public static StorageBounds SpanBounds(KeySpan span) => EscapedKey.SpanBounds(Prefix, span);
}
