using System.Globalization;

namespace OrleansGeo.Primitives;

/// <summary>An exact decimal number. JSON has it as a string. For keys, see <see cref="NumberKeys"/>.</summary>
internal sealed class DecimalType() : ColumnType(DatumType.Decimal)
{
    private const int DigitsMax = 400;
    private const byte TagZero = 0x39;
    private const byte NegativeFlag = 0x80;

    // In a row, this takes the place of the scale, and the text of the number follows.
    private const byte LongHead = 0x7F;

    public override string Expected => "a decimal, like 12.50, of at most 28 digits, or 400 in a column with a sqlType";

    internal override (byte First, byte Last) KeyTags => (TagZero - 1, TagZero + 1);

    public override bool IsNumber => true;

    internal override int Compare(Datum a, Datum b) =>
        a.IsLongDecimal || b.IsLongDecimal ? NumberOf(a).CompareTo(NumberOf(b)) : a.AsDecimal().CompareTo(b.AsDecimal());

    internal override string Format(Datum value) => value.LongDecimalText ?? value.AsDecimal().ToString(CultureInfo.InvariantCulture);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        value = default;
        if (!DatumNumber.TryParse(text, out var exact))
        {
            return false;
        }

        if (!exact.TryToDecimal(out var number))
        {
            value = LongOf(exact, scale: text.Contains('.') && !text.ContainsAny('e', 'E') ? text.Length - text.IndexOf('.') - 1 : 0);
            return !value.IsNull;
        }

        // decimal.Parse keeps trailing zeros but rounds numbers that do not fit. A stored amount must equal the given one.
        const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint;
        var isSame = decimal.TryParse(text, Styles, CultureInfo.InvariantCulture, out var written) && written == number;
        value = Datum.FromDecimal(isSame ? written : number);
        return true;
    }

    internal override void WriteValue(CodecWriter output, Datum value)
    {
        if (value.LongDecimalText is { } text)
        {
            output.WriteByte(LongHead);
            output.WriteString(text);
            return;
        }

        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value.AsDecimal(), bits);
        output.WriteByte((byte)(((bits[3] >> 16) & 0xFF) | (bits[3] < 0 ? NegativeFlag : 0)));
        output.WriteUInt64(((ulong)(uint)bits[1] << 32) | (uint)bits[0]);
        output.WriteUInt64((uint)bits[2]);
    }

    internal override Datum ReadValue(ref CodecReader input)
    {
        var head = input.ReadByte();
        if (head == LongHead)
        {
            var text = input.ReadString();
            return TryParse(text, out var value) && value.LongDecimalText == text
                ? value : throw new CodecException("a long decimal of a row is not in canonical form");
        }

        var (low, high, scale) = (input.ReadUInt64(), input.ReadUInt64(), head & ~NegativeFlag);
        return scale <= 28 && high <= uint.MaxValue
            ? Datum.FromDecimal(new decimal((int)low, (int)(low >> 32), (int)(uint)high, (head & NegativeFlag) != 0, (byte)scale))
            : throw new CodecException("a decimal of a row has more than 96 bits or 28 digits after the point");
    }

    internal override void SkipValue(ref CodecReader input)
    {
        if (input.ReadByte() == LongHead)
        {
            input.ReadBytes();
            return;
        }

        input.ReadUInt64();
        input.ReadUInt64();
    }

    internal override void EncodeKey(CodecWriter output, Datum value) => NumberKeys.Encode(output, TagZero, NumberOf(value));

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag)
    {
        var number = NumberKeys.Decode(ref source, tag - TagZero);
        return number.TryToDecimal(out var small) ? Datum.FromDecimal(small)
            : LongOf(number, scale: 0) is { IsNull: false } value ? value
            : throw new CodecException("a decimal in a key has too many digits");
    }

    private static DatumNumber NumberOf(Datum value) => value.LongDecimalText is { } text && DatumNumber.TryParse(text, out var number)
        ? number : DatumNumber.FromDecimal(value.AsDecimal());

    // Adds trailing zeros up to a scale, as far as there is room. Returns null if the number has too many digits without them.
    private static Datum LongOf(DatumNumber number, int scale)
    {
        var (whole, fraction) = (Math.Max(0, number.Exponent), Math.Max(0, number.Digits.Length - number.Exponent));
        if (whole + fraction > DigitsMax)
        {
            return Datum.Null;
        }

        scale = Math.Clamp(scale, fraction, DigitsMax - whole);
        var digits = (new string('0', Math.Max(0, -number.Exponent)) + number.Digits).PadRight(whole + scale, '0');
        return Datum.FromLongDecimal(
            $"{(number.IsNegative ? "-" : "")}{(whole > 0 ? digits[..whole] : "0")}{(scale > 0 ? "." : "")}{digits[whole..]}");
    }
}
