using System.Globalization;
using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>A day of the calendar. In keys it is three bytes of days since year 1.</summary>
internal sealed class DateType() : ColumnType(DatumType.Date)
{
    private const byte Tag = 0x5A;

    public override string Expected => "a date of the years 1 to 9999, like 2025-03-01";

    internal override (byte First, byte Last) KeyTags => (Tag, Tag);

    internal override string Format(Datum value) => value.AsDate().ToString("O", CultureInfo.InvariantCulture);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) => DatumTime.TryParseDate(text, out value);

    internal override void WriteValue(CodecWriter output, Datum value) => output.WriteUInt64((ulong)value.AsDate().DayNumber);

    internal override Datum ReadValue(ref CodecReader input) => FromDays(input.ReadUInt64(), "of a row");

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        output.WriteByte(Tag);
        WriteBigEndian(output, (ulong)value.AsDate().DayNumber, 3);
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) => FromDays(ReadBigEndian(Take(ref source, 3)), "in a key");

    private static Datum FromDays(ulong days, string place) => days <= (ulong)DateOnly.MaxValue.DayNumber
        ? Datum.FromDate(DateOnly.FromDayNumber((int)days))
        : throw new CodecException($"a date {place} is outside its range");
}
