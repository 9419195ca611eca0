namespace OrleansGeo.Primitives;

/// <summary>
/// The order of one value in the key of an index entry. The default is that of <see cref="KeyEncoding"/>: ascending, with nulls first.
/// <para>
/// A descending value has the inverted bytes of an ascending one. No encoding is a prefix of another, so this reverses their order. Its tag
/// is then above all plain ones, and a key can be decoded without its index. A null is one byte below or above all tags of both kinds.
/// </para>
/// </summary>
/// <param name="IsDescending">Greater values come first.</param>
/// <param name="HasNullsLast">Nulls come after all values.</param>
public readonly record struct PartOrder(bool IsDescending, bool HasNullsLast)
{
    private const byte FirstNull = 0x02;
    private const byte LastNull = 0xFD;
    private const byte InvertedTagMin = 0xA0;
    private const int StackBytesMax = 256;

    /// <summary>Returns the keys that continue a prefix with a value that is not null.</summary>
    public static KeySpan WithoutNulls(Key prefix) => new(new([.. prefix.Span, FirstNull + 1]), new([.. prefix.Span, LastNull]));

    /// <summary>True if the value at the start of some bytes has the form of <see cref="KeyEncoding"/>.</summary>
    internal static bool IsPlain(ReadOnlySpan<byte> source) => source is [] or [< InvertedTagMin, ..];

    /// <summary>Reads a value in any order and moves past it. Throws <see cref="CodecException"/> for an invalid encoding.</summary>
    public static void Decode(ref ReadOnlySpan<byte> source, out Datum value)
    {
        if (IsPlain(source))
        {
            KeyEncoding.Decode(ref source, out value);
        }
        else
        {
            source = source[DecodeInverted(source, out value)..];
        }
    }

    /// <summary>Appends the encoding of a value.</summary>
    public void Encode(CodecWriter output, Datum value)
    {
        if (value.IsNull)
        {
            output.WriteByte(HasNullsLast ? LastNull : FirstNull);
        }
        else if (IsDescending)
        {
            var bytes = KeyEncoding.EncodeTuple(value);
            Invert(bytes, bytes);
            output.WriteRaw(bytes);
        }
        else
        {
            KeyEncoding.Encode(output, value);
        }
    }

    // Returns the length of the value. The last null is the first one, inverted.
    private static int DecodeInverted(ReadOnlySpan<byte> source, out Datum value)
    {
        var plain = source.Length <= StackBytesMax ? stackalloc byte[source.Length] : new byte[source.Length];
        Invert(source, plain);
        ReadOnlySpan<byte> rest = plain;
        KeyEncoding.Decode(ref rest, out value);
        return source.Length - rest.Length;
    }

    private static void Invert(ReadOnlySpan<byte> from, Span<byte> to)
    {
        for (var i = 0; i < from.Length; i++)
        {
            to[i] = (byte)~from[i];
        }
    }
}
