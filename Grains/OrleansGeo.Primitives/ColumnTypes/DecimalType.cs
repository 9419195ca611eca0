using System.Globalization;

namespace OrleansGeo.Primitives;

/// <summary>An exact decimal number. JSON has it as a string. For keys, see <see cref="NumberKeys"/>.</summary>
internal sealed class DecimalType() : ColumnType(DatumType.Decimal)
{
    private const byte TagZero = 0x39;
    private const byte NegativeFlag = 0x80;

    public override string Expected =>
        "a decimal, like 12.50, of at most 28 digits after the point and below 79228162514264337593543950336";

    internal override (byte First, byte Last) KeyTags => (TagZero - 1, TagZero + 1);

    public override bool IsNumber => true;

    internal override int Compare(Datum a, Datum b) => a.AsDecimal().CompareTo(b.AsDecimal());

    internal override string Format(Datum value) => value.AsDecimal().ToString(CultureInfo.InvariantCulture);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        value = default;
        if (!DatumNumber.TryParse(text, out var exact) || !exact.TryToDecimal(out var number))
        {
            return false;
        }

        // decimal.Parse keeps trailing zeros but rounds numbers that do not fit. A stored amount must equal the given one.
        const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint;
        var isSame = decimal.TryParse(text, Styles, CultureInfo.InvariantCulture, out var written) && written == number;
        value = Datum.FromDecimal(isSame ? written : number);
        return true;
    }

    internal override void WriteValue(CodecWriter output, Datum value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value.AsDecimal(), bits);
        output.WriteByte((byte)(((bits[3] >> 16) & 0xFF) | (bits[3] < 0 ? NegativeFlag : 0)));
        output.WriteUInt64(((ulong)(uint)bits[1] << 32) | (uint)bits[0]);
        output.WriteUInt64((uint)bits[2]);
    }

    internal override Datum ReadValue(ref CodecReader input)
    {
        var head = input.ReadByte();
        var (low, high, scale) = (input.ReadUInt64(), input.ReadUInt64(), head & ~NegativeFlag);
        return scale <= 28 && high <= uint.MaxValue
            ? Datum.FromDecimal(new decimal((int)low, (int)(low >> 32), (int)(uint)high, (head & NegativeFlag) != 0, (byte)scale))
            : throw new CodecException("a decimal of a row has more than 96 bits or 28 digits after the point");
    }

    internal override void SkipValue(ref CodecReader input)
    {
        input.ReadByte();
        input.ReadUInt64();
        input.ReadUInt64();
    }

    internal override void EncodeKey(CodecWriter output, Datum value) =>
        NumberKeys.Encode(output, TagZero, DatumNumber.FromDecimal(value.AsDecimal()));

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) =>
        NumberKeys.Decode(ref source, tag - TagZero).TryToDecimal(out var value)
            ? Datum.FromDecimal(value)
            : throw new CodecException("a decimal in a key does not fit a decimal");
}
