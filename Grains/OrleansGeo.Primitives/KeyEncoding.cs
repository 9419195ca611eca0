using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>
/// Encodes values as bytes whose unsigned order is the order of the values (<see cref="Datum.CompareTo"/>). Every encoding marks its own
/// end, and none is a prefix of another. So a tuple is the concatenation of its elements: tuples have the order of their bytes, and the
/// tuples that begin with given elements are exactly the keys that begin with the bytes of these elements.
/// <para>
/// The first byte is a tag for type, sign and length, so the order of tags is part of the order of values. Tags never change; none is above
/// 0x5F. Each <see cref="ColumnType"/> defines the bytes after its tags. A value has exactly one encoding: <see cref="Decode"/> refuses
/// every other form.
/// </para>
/// </summary>
public static class KeyEncoding
{
    private const byte TagNull = 0x02;
    private const byte UnsignedDirectMax = 240;

    /// <summary>Returns the bytes of a tuple.</summary>
    public static byte[] EncodeTuple(params ReadOnlySpan<Datum> tuple)
    {
        var output = new CodecWriter(16 * Math.Max(1, tuple.Length));
        foreach (var value in tuple)
        {
            Encode(output, value);
        }

        return output.ToArray();
    }

    /// <summary>Appends the encoding of a value.</summary>
    public static void Encode(CodecWriter output, Datum value)
    {
        if (value.IsNull)
        {
            output.WriteByte(TagNull);
        }
        else
        {
            ColumnType.Of(value.Type).EncodeKey(output, value);
        }
    }

    /// <summary>Reads one value and moves past it. Throws <see cref="CodecException"/> for an invalid encoding.</summary>
    public static void Decode(ref ReadOnlySpan<byte> source, out Datum value)
    {
        var tag = TakeByte(ref source);
        value = tag == TagNull ? Datum.Null : ColumnType.FindByKeyTag(tag)?.DecodeKey(ref source, tag)
            ?? throw new CodecException($"a value in a key begins with the unknown byte 0x{tag:x2}");
    }

    /// <summary>
    /// Appends a non-negative number so that the order of bytes is the order of numbers: up to 240 one byte, above that 240 plus the number
    /// of big-endian bytes that follow. For ids inside keys.
    /// </summary>
    public static void EncodeUnsigned(CodecWriter output, long value)
    {
        Invariant.Holds(value >= 0);
        if (value <= UnsignedDirectMax)
        {
            output.WriteByte((byte)value);
            return;
        }

        var count = ByteCount((ulong)value);
        output.WriteByte((byte)(UnsignedDirectMax + count));
        WriteBigEndian(output, (ulong)value, count);
    }

    /// <summary>
    /// Reads the output of <see cref="EncodeUnsigned"/> and moves past it. Throws <see cref="CodecException"/> for other bytes.
    /// </summary>
    public static void DecodeUnsigned(ref ReadOnlySpan<byte> source, out long value)
    {
        var first = TakeByte(ref source);
        var count = first - UnsignedDirectMax;
        value = count <= 0 ? first : count <= 8 ? (long)ReadBigEndian(Take(ref source, count)) : -1;
        CodecException.ThrowIf(
            value < 0 || (count > 0 && (value <= UnsignedDirectMax || ByteCount((ulong)value) != count)),
            "an id in a key is not in canonical form");
    }
}
