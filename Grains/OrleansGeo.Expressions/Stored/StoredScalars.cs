using System.Buffers.Binary;
using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>The conversions of <see cref="StoredType"/> for numbers, times and UUIDs. Null means that a value cannot be stored.</summary>
internal static class StoredScalars
{
    private const int NanosPerMicro = 1_000;

    private static readonly int s_epochDay = new DateOnly(1970, 1, 1).DayNumber;

    public static SqlValue ToSql(Guid uuid)
    {
        Span<byte> bytes = stackalloc byte[16];
        uuid.TryWriteBytes(bytes, bigEndian: true, out _);
        return SqlValue.Uuid(BinaryPrimitives.ReadUInt128BigEndian(bytes));
    }

    public static SqlValue ToSql((long Seconds, int Nanos) time) =>
        SqlValue.Int64((time.Seconds * Calendar.Second) + (time.Nanos / NanosPerMicro));

    /// <summary>Converts a number without an allocation; null if it has too many digits for that.</summary>
    public static SqlValue? ToSmall(decimal number)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(number, bits);
        var digits = ((long)bits[1] << 32) | (uint)bits[0];
        return bits[2] == 0 && digits >= 0 && number.Scale <= Numeric.SmallScaleMax
            ? Numeric.Small(bits[3] < 0 ? -digits : digits, number.Scale)
            : null;
    }

    public static SqlValue ToSql(DateOnly date) => SqlValue.Int64(date.DayNumber - s_epochDay);

    public static Datum? TextOf(string text) => DatumText.IsWellFormed(text) ? Datum.FromString(text) : null;

    public static Datum? DateOf(long days) =>
        Calendar.IsInfinite(days) ? null : Datum.FromDate(DateOnly.FromDayNumber((int)days + s_epochDay));

    public static Datum? TimeOf(long micros, DatumType type)
    {
        var seconds = Calendar.FloorDivide(micros, Calendar.Second);
        if (seconds is < Datum.UnixSecondsMin or > Datum.UnixSecondsMax)
        {
            return null;
        }

        var nanos = (int)(micros - (seconds * Calendar.Second)) * NanosPerMicro;
        return type == DatumType.Timestamp ? Datum.FromTimestamp(seconds, nanos) : Datum.FromDateTime(seconds, nanos);
    }

    public static Datum LastNanosecondOf(Datum time) => time.Type == DatumType.Timestamp
        ? Datum.FromTimestamp(time.AsTimestamp().UnixSeconds, time.AsTimestamp().Nanos + NanosPerMicro - 1)
        : Datum.FromDateTime(time.AsDateTime().Seconds, time.AsDateTime().Nanos + NanosPerMicro - 1);

    public static Datum? DecimalOf(SqlValue value)
    {
        if (Numeric.ScaleIfSmall(value) is >= 0 and var scale)
        {
            var digits = (ulong)Int128.Abs(value.AsInt64);
            return Datum.FromDecimal(new((int)digits, (int)(digits >> 32), 0, value.AsInt64 < 0, (byte)scale));
        }

        // The parser of .NET rounds digits that do not fit.
        var number = value.AsNumeric;
        return decimal.TryParse(number.ToString(), NumberStyles.Number, CultureInfo.InvariantCulture, out var parsed)
            && Numeric.Of(parsed).CompareTo(number) == 0 ? Datum.FromDecimal(parsed) : null;
    }

    public static Datum UuidOf(UInt128 value)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, value);
        return Datum.FromUuid(new(bytes, bigEndian: true));
    }
}
