using System.Globalization;

namespace OrleansGeo.Primitives;

/// <summary>An exact decimal number. JSON has it as a string. For keys, see <see cref="NumberKeys"/>.</summary>
internal sealed class DecimalType() : ColumnType(DatumType.Decimal)
{
    /// <summary>The bit for the sign, in the first byte of a value in a row. The other bits are its scale.</summary>
    public const byte NegativeFlag = 0x80;

    /// <summary>In a row, this takes the place of the scale, and the text of the number follows.</summary>
    public const byte LongHead = 0x7F;

    private const int DigitsMax = 400;
    private const byte TagZero = 0x39;

    // In a key, these take the place of the exponent. They are beyond the first bytes of all exponents.
    private const byte MinusInfinityByte = 0x01;
    private const byte InfinityByte = 0xF0;
    private const byte NaNByte = 0xF1;

    public override string Expected => "a decimal, like 12.50, of at most 28 digits, or 400 in a column with a sqlType";

    internal override (byte First, byte Last) KeyTags => (TagZero - 1, TagZero + 1);

    public override bool IsNumber => true;

    internal override int Compare(Datum a, Datum b)
    {
        if (!a.IsLongDecimal && !b.IsLongDecimal)
        {
            return a.AsDecimal().CompareTo(b.AsDecimal());
        }

        var (left, right) = (NonFiniteText.RankOf(a.LongDecimalText), NonFiniteText.RankOf(b.LongDecimalText));
        return left != 0 || right != 0 ? left.CompareTo(right) : NumberOf(a).CompareTo(NumberOf(b));
    }

    internal override string Format(Datum value)
    {
        var text = value.LongDecimalText ?? value.AsDecimal().ToString(CultureInfo.InvariantCulture);
        return value.ExtraZeros == 0 ? text : text + (text.Contains('.') ? "" : ".") + new string('0', value.ExtraZeros);
    }

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value)
    {
        if (!DatumNumber.TryParse(text, out var exact))
        {
            value = NonFiniteText.Find(text) is { } name ? Datum.FromLongDecimal(name) : default;
            return !value.IsNull;
        }

        var scale = text.ContainsAny('e', 'E') ? 0 : Math.Min(DatumNumber.ScaleOf(text), DigitsMax - Math.Max(0, exact.Exponent));
        if (!exact.TryToDecimal(out var number))
        {
            value = LongOf(exact, scale);
            return !value.IsNull;
        }

        // decimal.Parse keeps trailing zeros but rounds numbers that do not fit. A stored amount must equal the given one.
        const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint;
        var isSame = decimal.TryParse(text, Styles, CultureInfo.InvariantCulture, out var written) && written == number;
        number = isSame ? written : number;
        value = Datum.FromDecimal(number).WithExtraZeros(scale - number.Scale);
        return true;
    }

    internal override void WriteValue(CodecWriter output, Datum value)
    {
        if (value.IsLongDecimal || value.ExtraZeros > 0)
        {
            output.WriteByte(LongHead);
            output.WriteString(Format(value));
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
            var isCanonical = TryParse(text, out var value) && (value.IsLongDecimal || value.ExtraZeros > 0) && Format(value) == text;
            CodecException.ThrowIf(!isCanonical, "a long decimal of a row is not in canonical form");
            return value;
        }

        var (low, high, scale) = (input.ReadUInt64(), input.ReadUInt64(), head & ~NegativeFlag);
        CodecException.ThrowIf(scale > 28 || high > uint.MaxValue, "a decimal of a row has more than 96 bits or 28 digits after the point");
        return Datum.FromDecimal(new decimal((int)low, (int)(low >> 32), (int)(uint)high, (head & NegativeFlag) != 0, (byte)scale));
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

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        switch (value.LongDecimalText)
        {
            case NonFiniteText.MinusInfinity:
                output.WriteRaw([TagZero - 1, MinusInfinityByte]);
                break;
            case NonFiniteText.Infinity:
                output.WriteRaw([TagZero + 1, InfinityByte]);
                break;
            case NonFiniteText.NaN:
                output.WriteRaw([TagZero + 1, NaNByte]);
                break;
            default:
                NumberKeys.Encode(output, TagZero, NumberOf(value));
                break;
        }
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag)
    {
        var name = (tag - TagZero, source.IsEmpty ? 0 : source[0]) switch
        {
            (-1, MinusInfinityByte) => NonFiniteText.MinusInfinity,
            (1, InfinityByte) => NonFiniteText.Infinity,
            (1, NaNByte) => NonFiniteText.NaN,
            _ => null,
        };
        if (name is not null)
        {
            source = source[1..];
            return Datum.FromLongDecimal(name);
        }

        var number = NumberKeys.Decode(ref source, tag - TagZero);
        if (number.TryToDecimal(out var small))
        {
            return Datum.FromDecimal(small);
        }

        if (LongOf(number, scale: 0) is { IsNull: false } value)
        {
            return value;
        }

        throw new CodecException("a decimal in a key has too many digits");
    }

    private static DatumNumber NumberOf(Datum value) => value.LongDecimalText is { } text && DatumNumber.TryParse(text, out var number)
        ? number : DatumNumber.FromDecimal(value.AsDecimal());

    // Adds trailing zeros up to a scale. Returns null if the number has too many digits without them.
    private static Datum LongOf(DatumNumber number, int scale) => Math.Max(0, number.Exponent) + number.Scale > DigitsMax
        ? Datum.Null
        : Datum.FromLongDecimal(number.ToPlainText(Math.Max(scale, number.Scale)));
}
