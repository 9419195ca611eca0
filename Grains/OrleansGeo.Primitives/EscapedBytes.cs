namespace OrleansGeo.Primitives;

/// <summary>
/// Encodes bytes inside a key: 0x00 becomes 0x00 0xFF, and 0x00 0x01 ends them. Escaped bytes sort like the bytes themselves, and none are
/// a prefix of others. So what follows them (a column, a timestamp, a request id) never mixes with the next key.
/// </summary>
public static class EscapedBytes
{
    private const byte Escape = 0x00;
    private const byte EscapedZero = 0xFF;
    private const byte Terminator = 0x01;

    // Above the terminator and below every escaped zero: the end of everything that begins with the terminated bytes.
    private const byte AfterTerminator = 0x02;

    /// <summary>Appends the bytes with their terminator.</summary>
    public static void Write(CodecWriter into, ReadOnlySpan<byte> bytes) => Write(into, bytes, Terminator);

    /// <summary>Appends the first bytes that sort after everything that begins with these bytes and their terminator.</summary>
    public static void WriteEnd(CodecWriter into, ReadOnlySpan<byte> bytes) => Write(into, bytes, AfterTerminator);

    /// <summary>Reads bytes from the beginning of the source. Returns their length there, terminator included.</summary>
    /// <exception cref="CodecException">An escape is unknown or the terminator is missing.</exception>
    public static byte[] Read(ReadOnlySpan<byte> source, out int length)
    {
        var (bytes, zeros) = Measure(source);
        length = bytes + zeros + 2;
        var result = new byte[bytes];
        var rest = result.AsSpan();
        var from = source[..(length - 2)];
        for (var zero = from.IndexOf(Escape); zero >= 0; zero = from.IndexOf(Escape))
        {
            from[..(zero + 1)].CopyTo(rest);
            rest = rest[(zero + 1)..];
            from = from[(zero + 2)..];
        }

        from.CopyTo(rest);
        return result;
    }

    /// <summary>Like <see cref="Read"/>, but into a buffer, which is cleared first.</summary>
    /// <exception cref="CodecException">An escape is unknown or the terminator is missing.</exception>
    public static void Unescape(ReadOnlySpan<byte> source, CodecWriter into)
    {
        var (bytes, zeros) = Measure(source);
        var from = source[..(bytes + zeros)];
        into.Clear();
        for (var zero = from.IndexOf(Escape); zero >= 0; zero = from.IndexOf(Escape))
        {
            into.WriteRaw(from[..(zero + 1)]);
            from = from[(zero + 2)..];
        }

        into.WriteRaw(from);
    }

    /// <summary>Like <see cref="Unescape"/>, but returns the bytes. They are copied into the buffer only if they have a zero.</summary>
    public static ReadOnlySpan<byte> Unescaped(ReadOnlySpan<byte> source, CodecWriter buffer)
    {
        if (source.IndexOf(Escape) is >= 0 and var zero && source[zero..] is [_, Terminator, ..])
        {
            return source[..zero];
        }

        Unescape(source, buffer);
        return buffer.Written;
    }

    private static (int Bytes, int Zeros) Measure(ReadOnlySpan<byte> source)
    {
        for (int position = 0, zeros = 0; ; zeros++)
        {
            var zero = source[position..].IndexOf(Escape);
            CodecException.ThrowIf(zero < 0 || position + zero + 1 >= source.Length, "bytes in a key have no end marker");
            position += zero + 2;
            switch (source[position - 1])
            {
                case Terminator: return (position - 2 - zeros, zeros);
                case EscapedZero: break;
                case var other: throw new CodecException($"bytes in a key have 0x00 before 0x{other:x2}");
            }
        }
    }

    private static void Write(CodecWriter into, ReadOnlySpan<byte> bytes, byte last)
    {
        for (var zero = bytes.IndexOf(Escape); zero >= 0; zero = bytes.IndexOf(Escape))
        {
            into.WriteRaw(bytes[..(zero + 1)]);
            into.WriteByte(EscapedZero);
            bytes = bytes[(zero + 1)..];
        }

        into.WriteRaw(bytes);
        into.WriteByte(Escape);
        into.WriteByte(last);
    }
}
