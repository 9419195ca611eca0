namespace OrleansGeo.Transactions;

/// <summary>
/// The storage keys of a switch: 0x08 and the escaped first key of a range for its state, and 0x09 and the escaped key for each prepared
/// write. The value of such a write has the form of an <see cref="MvccValue"/>. Encoders clear their buffer first.
/// </summary>
internal static class SwitchKeys
{
    public const byte StatePrefix = 0x08;
    public const byte WritePrefix = 0x09;

    public static void EncodeState(CodecWriter into, Key start) => EscapedKey.Begin(into, StatePrefix, start);

    public static void EncodeWrite(CodecWriter into, Key key) => EscapedKey.Begin(into, WritePrefix, key);

    public static Key DecodeWrite(ReadOnlySpan<byte> storageKey) => EscapedKey.Read(storageKey[1..], out _);

    public static StorageBounds StateBounds(KeySpan span) => EscapedKey.SpanBounds(StatePrefix, span);

    public static StorageBounds WriteBounds(KeySpan span) => EscapedKey.SpanBounds(WritePrefix, span);
}
