namespace OrleansGeo.Transactions;

/// <summary>
/// The content of a version: a value, or a tombstone for a deleted key. It is stored as a kind byte and the bytes of the value. Kind 0 is a
/// tombstone and 1 a value. Kinds 2 and 3 are a value and a tombstone written by a transaction, whose id follows. Other kinds are refused.
/// <para>
/// With the id, a range knows what a transaction wrote to a key for as long as the version exists. A late copy of the same write finds the
/// id and is not applied again (<see cref="MvccReader.MadeBy"/>).
/// </para>
/// </summary>
internal readonly record struct MvccValue(HlcTimestamp Timestamp, bool IsTombstone, byte[] Bytes)
{
    private const byte TombstoneKind = 0;
    private const byte ValueKind = 1;
    private const byte TransactionValueKind = 2;
    private const byte TransactionTombstoneKind = 3;

    /// <summary>The stored form of a tombstone.</summary>
    public static ReadOnlySpan<byte> EncodedTombstone => [TombstoneKind];

    /// <summary>The stored form of a value; the buffer is cleared first.</summary>
    public static void Encode(CodecWriter into, ReadOnlySpan<byte> value)
    {
        into.Clear();
        into.WriteByte(ValueKind);
        into.WriteRaw(value);
    }

    /// <summary>The stored form of a transaction's write: a value, or a tombstone if null. The buffer is cleared first.</summary>
    public static void Encode(CodecWriter into, TransactionId by, byte[]? value)
    {
        into.Clear();
        into.WriteByte(value is null ? TransactionTombstoneKind : TransactionValueKind);
        by.Write(into);
        into.WriteRaw(value);
    }

    /// <summary>Reads the stored form and copies the value.</summary>
    /// <exception cref="CodecException">The kind is unknown, or a tombstone has a value.</exception>
    public static MvccValue Decode(HlcTimestamp timestamp, ReadOnlySpan<byte> stored) => IsStoredTombstone(stored)
        ? new(timestamp, true, [])
        : new(timestamp, false, StoredBytes(stored).ToArray());

    /// <summary>True if the stored form is a tombstone, false if it is a value.</summary>
    /// <exception cref="CodecException">It is neither.</exception>
    public static bool IsStoredTombstone(ReadOnlySpan<byte> stored)
    {
        CodecException.ThrowIf(stored.IsEmpty, "a version is empty");
        return (stored[0], stored.Length) switch
        {
            (ValueKind, _) => false,
            (TombstoneKind, 1) => true,
            (TransactionValueKind, > TransactionId.Length) => false,
            (TransactionTombstoneKind, TransactionId.Length + 1) => true,
            _ => throw UnknownKind(stored[0], stored.Length),
        };
    }

    /// <summary>The value's bytes in the stored form of a value.</summary>
    public static ReadOnlySpan<byte> StoredBytes(ReadOnlySpan<byte> stored) =>
        stored[(stored[0] == TransactionValueKind ? TransactionId.Length + 1 : 1)..];

    /// <summary>True if the stored form was written by the given transaction.</summary>
    public static bool IsBy(ReadOnlySpan<byte> stored, TransactionId id) =>
        stored.Length > TransactionId.Length && stored[0] is TransactionValueKind or TransactionTombstoneKind
        && TransactionId.Read(stored[1..]) == id;

    private static CodecException UnknownKind(byte kind, int length) => new($"a version of kind {kind} and {length} bytes");
}
