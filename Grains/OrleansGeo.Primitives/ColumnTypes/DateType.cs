using System.Globalization;
using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>
/// A day of the calendar. In keys it is three bytes of days since year 1. Infinity is the day after the last one, and minus infinity has a
/// tag of its own.
/// </summary>
internal sealed class DateType() : ColumnType(DatumType.Date)
{
    private const byte TagMinusInfinity = 0x59;
    private const byte Tag = 0x5A;

    /// <summary>A key after all dates. It stands for the datetime minus infinity, because no tag is free between the two types.</summary>
    public static ReadOnlySpan<byte> KeyAfterDates => [Tag, 0xFF];

    public override string Expected => "a date of the years 1 to 9999, like 2025-03-01";

    internal override (byte First, byte Last) KeyTags => (TagMinusInfinity, Tag);

    internal override string Format(Datum value) =>
        DatumTime.FormatInfinity(value) ?? value.AsDate().ToString("O", CultureInfo.InvariantCulture);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) =>
        DatumTime.TryParseDate(text, out value) || DatumTime.TryParseInfinity(Type, text, out value);

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteUInt64((ulong)value.Numbers.Number);

    internal override Datum ReadValue(ref CodecReader input) => FromDays(input.ReadUInt64(), "of a row");

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        if (value.InfinitySign < 0)
        {
            output.WriteByte(TagMinusInfinity);
            return;
        }

        output.WriteByte(Tag);
        WriteBigEndian(output, (ulong)value.Numbers.Number, 3);
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag)
    {
        if (tag == TagMinusInfinity)
        {
            return Datum.FromInfinity(Type, -1);
        }

        if (source.StartsWith(KeyAfterDates[1]))
        {
            source = source[1..];
            return Datum.FromInfinity(DatumType.DateTime, -1);
        }

        return FromDays(ReadBigEndian(Take(ref source, 3)), "in a key");
    }

    private static Datum FromDays(ulong days, string place) => days switch
    {
        _ when days <= (ulong)DateOnly.MaxValue.DayNumber => Datum.FromDate(DateOnly.FromDayNumber((int)days)),
        _ when days == (ulong)DateOnly.MaxValue.DayNumber + 1 => Datum.FromInfinity(DatumType.Date, 1),
        ulong.MaxValue => Datum.FromInfinity(DatumType.Date, -1),
        _ => throw new CodecException($"a date {place} is outside its range"),
    };
}
