using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;
using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>A double. In keys it is eight bytes with the sign bit flipped, or with all bits flipped if it is negative.</summary>
internal sealed class Float64Type() : ColumnType(DatumType.Float64)
{
    private const byte Tag = 0x34;

    public override string Expected => "a float64, a finite number like -12.5 or 1e9";

    internal override (byte First, byte Last) KeyTags => (Tag, Tag);

    public override bool IsNumber => true;

    // In .NET, NaN is below all other values.
    internal override int Compare(Datum a, Datum b) => (-b.AsFloat64()).CompareTo(-a.AsFloat64());

    internal override string Format(Datum value) => value.AsFloat64().ToString(CultureInfo.InvariantCulture);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        var read = double.TryParse(text, Styles, CultureInfo.InvariantCulture, out var number)
            && (double.IsFinite(number) || NonFiniteText.Find(text) is not null);
        value = read ? Datum.FromAnyFloat64(number) : default;
        return read;
    }

    internal override void WriteJson(Utf8JsonWriter writer, Datum value)
    {
        if (value.IsNonFiniteNumber)
        {
            writer.WriteStringValue(Format(value));
        }
        else
        {
            writer.WriteNumberValue(value.AsFloat64());
        }
    }

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteDouble(value.AsFloat64());

    internal override Datum ReadValue(ref CodecReader input) => Checked(input.ReadDouble());

    internal override void SkipValue(ref CodecReader input) => input.ReadFixed64();

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        var bits = BitConverter.DoubleToUInt64Bits(value.AsKey().AsFloat64());
        output.WriteByte(Tag);
        output.WriteFixed64((bits >> 63) != 0 ? ~bits : bits | (1UL << 63));
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag)
    {
        var sortable = BinaryPrimitives.ReadUInt64BigEndian(Take(ref source, 8));
        var value = Checked(BitConverter.UInt64BitsToDouble((sortable >> 63) != 0 ? sortable ^ (1UL << 63) : ~sortable));
        CodecException.ThrowIf(value.IsChangedByKey, "a float64 in a key is minus zero");
        return value;
    }

    private static Datum Checked(double number)
    {
        var value = Datum.FromAnyFloat64(number);
        var isCanonical = value.Numbers.Number == BitConverter.DoubleToInt64Bits(number);
        CodecException.ThrowIf(!isCanonical, "a float64 is a NaN that is not in canonical form");
        return value;
    }
}
