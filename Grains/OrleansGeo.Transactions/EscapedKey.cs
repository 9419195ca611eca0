namespace OrleansGeo.Transactions;

/// <summary>Encodes a user key inside a storage key, as <see cref="EscapedBytes"/>.</summary>
internal static class EscapedKey
{
    /// <summary>Fills a buffer with the start of a storage key: the byte of its space, and the key with its terminator.</summary>
    public static void Begin(CodecWriter into, byte space, Key key)
    {
        into.Clear();
        into.WriteByte(space);
        EscapedBytes.Write(into, key.Span);
    }

    /// <summary>
    /// The storage bounds of the keys of a span within a space. With <see cref="Key.Max"/> as the end they include every stored key.
    /// </summary>
    public static StorageBounds SpanBounds(byte space, KeySpan span)
    {
        var buffer = new CodecWriter();
        Begin(buffer, space, span.Start);
        var start = buffer.ToArray();
        Begin(buffer, space, span.End);
        return new(start, buffer.ToArray());
    }

    /// <summary>Reads a key from the beginning of the source. Returns its length in bytes, terminator included.</summary>
    /// <exception cref="CodecException">An escape is unknown or the terminator is missing.</exception>
    public static Key Read(ReadOnlySpan<byte> source, out int length) => new(EscapedBytes.Read(source, out length));
}

/// <summary>Storage keys from <see cref="Start"/> up to, not including, <see cref="End"/>.</summary>
internal readonly record struct StorageBounds(byte[] Start, byte[] End)
{
    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start) >= 0 && key.SequenceCompareTo(End) < 0;
}
