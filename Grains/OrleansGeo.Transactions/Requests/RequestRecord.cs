namespace OrleansGeo.Transactions;

/// <summary>
/// A range's record of an executed request, so that a retry gets the same answer and is not executed again. It is stored in the same batch
/// as the request's writes, and checked again when a batch is applied.
/// </summary>
/// <param name="KeepUntil">When the record expires: the time of execution plus the time during which the client may retry.</param>
/// <param name="BodyHash">A hash of the request's body, given by the caller: 16 to 32 bytes.</param>
/// <param name="Outcome">The answer, as the caller encoded it.</param>
internal sealed record RequestRecord(HlcTimestamp KeepUntil, byte[] BodyHash, byte[] Outcome)
{
    private const byte Version = 1;
    private const int HashLengthMin = 16;
    private const int HashLengthMax = 32;

    /// <summary>The stored form; the buffer is cleared first.</summary>
    public void Encode(CodecWriter into)
    {
        Invariant.Holds(BodyHash.Length is >= HashLengthMin and <= HashLengthMax);
        into.Clear();
        into.WriteByte(Version);
        into.WriteTimestamp(KeepUntil);
        into.WriteBytes(BodyHash);
        into.WriteBytes(Outcome);
    }

    /// <summary>Reads the stored form.</summary>
    /// <exception cref="CodecException">The version is unknown or the bytes are not a record's.</exception>
    public static RequestRecord Decode(ReadOnlySpan<byte> stored)
    {
        var reader = new CodecReader(stored);
        var keepUntil = ReadKeepUntil(ref reader);
        var hash = reader.ReadBytes();
        if (hash.Length is < HashLengthMin or > HashLengthMax)
        {
            throw new CodecException($"a request record has a hash of {hash.Length} bytes");
        }

        var record = new RequestRecord(keepUntil, hash.ToArray(), reader.ReadBytes().ToArray());
        reader.ExpectEnd("a request record");
        return record;
    }

    /// <summary>The expiry of a stored record, without reading the rest.</summary>
    internal static HlcTimestamp KeepUntilOf(ReadOnlySpan<byte> stored)
    {
        var reader = new CodecReader(stored);
        return ReadKeepUntil(ref reader);
    }

    private static HlcTimestamp ReadKeepUntil(ref CodecReader reader)
    {
        reader.ReadVersion("a request record", Version);
        return reader.ReadTimestamp();
    }
}

/// <summary>
/// The storage key of a request record: 0x03, the escaped anchor key, then the bytes of the request id. The anchor is a user key determined
/// by the request itself, so every retry looks in the same place. When the range splits, the record moves with that key.
/// </summary>
internal static class RequestRecordKey
{
    /// <summary>The byte that begins every record's storage key.</summary>
    public const byte Prefix = 0x03;

    /// <summary>The storage key of a request's record; the buffer is cleared first.</summary>
    public static void Encode(CodecWriter into, Key anchor, ReadOnlySpan<byte> requestId)
    {
        Invariant.Holds(requestId.Length > 0);
        EscapedKey.Begin(into, Prefix, anchor);
        into.WriteRaw(requestId);
    }

    /// <summary>The anchor key and request id in a record's storage key.</summary>
    /// <exception cref="CodecException">The bytes are not a record's storage key.</exception>
    public static (Key Anchor, byte[] RequestId) Decode(ReadOnlySpan<byte> storageKey)
    {
        CodecException.ThrowIf(storageKey.IsEmpty || storageKey[0] != Prefix, "a request record's storage key does not begin with 0x03");
        var anchor = EscapedKey.Read(storageKey[1..], out var length);
        var id = storageKey[(1 + length)..];
        CodecException.ThrowIf(id.IsEmpty, "a request record's storage key has no request id");
        return (anchor, id.ToArray());
    }

    /// <summary>Bounds of all records anchored in a key span. Records move with their anchors when a range splits.</summary>
    public static StorageBounds SpanBounds(KeySpan span) => EscapedKey.SpanBounds(Prefix, span);
}
