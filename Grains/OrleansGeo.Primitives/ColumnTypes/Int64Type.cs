using System.Globalization;
using System.Text.Json;
using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>
/// A whole number. In keys the tag contains the length; then follow the fewest big-endian bytes. Zero needs none. The bytes of a negative
/// number are its two's complement, and a longer one is smaller.
/// </summary>
internal sealed class Int64Type() : ColumnType(DatumType.Int64)
{
    private const byte TagZero = 0x28;

    public override string Expected => "an int64, a whole number from -9223372036854775808 to 9223372036854775807";

    internal override (byte First, byte Last) KeyTags => (TagZero - 8, TagZero + 8);

    public override bool IsNumber => true;

    internal override string Format(Datum value) => value.AsInt64().ToString(CultureInfo.InvariantCulture);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        // Try the plain form first; 1.0 and 1e3 are whole numbers too.
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && !(DatumNumber.TryParse(text, out var exact) && exact.TryToInt64(out number)))
        {
            value = default;
            return false;
        }

        value = Datum.FromInt64(number);
        return true;
    }

    internal override void WriteJson(Utf8JsonWriter writer, Datum value) => writer.WriteNumberValue(value.AsInt64());

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteInt64(value.AsInt64());

    internal override Datum ReadValue(ref CodecReader input) => Datum.FromInt64(input.ReadInt64());

    internal override void SkipValue(ref CodecReader input) => input.ReadUInt64();

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        var number = value.AsInt64();
        var count = number < 0 ? Math.Max(1, ByteCount((ulong)~number)) : ByteCount((ulong)number);
        output.WriteByte((byte)(number < 0 ? TagZero - count : TagZero + count));
        WriteBigEndian(output, (ulong)number, count);
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag)
    {
        var signedCount = tag - TagZero;
        var count = Math.Abs(signedCount);
        var raw = ReadBigEndian(Take(ref source, count));
        if (signedCount < 0 && count < 8)
        {
            raw |= ulong.MaxValue << (8 * count);
        }

        var value = (long)raw;
        var expected = value < 0 ? -Math.Max(1, ByteCount((ulong)~value)) : ByteCount(raw);
        CodecException.ThrowIf(expected != signedCount, "an int64 in a key is not in canonical form");
        return Datum.FromInt64(value);
    }
}
