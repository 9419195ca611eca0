using System.Buffers;
using System.Text;

namespace OrleansGeo.Expressions;

internal sealed class ByteaBehavior : TypeBehavior
{
    public override DatumType Storage => DatumType.Bytes;

    /// <summary>Reads pairs of hexadecimal digits, with optional white space between the pairs.</summary>
    public static byte[] ParseHex(ReadOnlySpan<char> text)
    {
        var (bytes, count) = (new byte[text.Length / 2], 0);
        for (; (text = text.TrimStart(" \t\n\r")).Length > 0; text = text[2..])
        {
            if (text is not [var high, var low, ..] || !char.IsAsciiHexDigit(high) || !char.IsAsciiHexDigit(low))
            {
                throw new SqlException(SqlStates.InvalidParameterValue, "invalid hexadecimal data: each byte needs two digits");
            }

            Convert.FromHexString(text[..2], bytes.AsSpan(count++), out _, out _);
        }

        return bytes[..count];
    }

    /// <summary>Reads text in which a backslash precedes another one, or three octal digits.</summary>
    public static byte[] ParseEscaped(string text)
    {
        var (bytes, count) = (Encoding.UTF8.GetBytes(text), 0);
        for (var i = 0; i < bytes.Length;)
        {
            var (value, width) = bytes.AsSpan(i) switch
            {
                [not (byte)'\\' and var plain, ..] => (plain, 1),
                [_, (byte)'\\', ..] => ((byte)'\\', 2),
                [_, >= 48 and <= 51 and var a, >= 48 and <= 55 and var b, >= 48 and <= 55 and var c, ..] =>
                    ((byte)(((a & 7) << 6) | ((b & 7) << 3) | (c & 7)), 4),
                _ => throw InvalidText("bytea", text),
            };
            bytes[count++] = value;
            i += width;
        }

        return bytes[..ValueLimits.CheckLength(count)];
    }

    public override int Compare(SqlValue left, SqlValue right) => left.AsBytes.AsSpan().SequenceCompareTo(right.AsBytes);

    public override int Hash(SqlValue value)
    {
        var hash = default(HashCode);
        hash.AddBytes(value.AsBytes);
        return hash.ToHashCode();
    }

    public override SqlValue Parse(string text, EvaluationContext context) =>
        SqlValue.Bytea(text.StartsWith(@"\x", StringComparison.Ordinal) ? ParseHex(text.AsSpan(2)) : ParseEscaped(text));

    public override string Format(SqlValue value, EvaluationContext context)
    {
        ValueLimits.CheckLength(2 + (2L * value.AsBytes.Length));
        return @"\x" + Convert.ToHexStringLower(value.AsBytes);
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) =>
        SqlValue.Bytea(reader.Take(ValueLimits.CheckLength(reader.BytesLeft)).ToArray());

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.Write(value.AsBytes);

    public override void Encode(CodecWriter writer, SqlValue value) => writer.WriteBytes(value.AsBytes);

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Bytea(reader.ReadBytes().ToArray());

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => SqlValue.Bytea(value.AsBytes());

    public override Datum? ToStored(SqlValue value, StoredType column) => Datum.FromBytes(value.AsBytes);
}
