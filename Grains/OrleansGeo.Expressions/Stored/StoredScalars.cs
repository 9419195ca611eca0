namespace OrleansGeo.Expressions;

/// <summary>Converts numbers and times to and from stored values. Null means that a value cannot be stored.</summary>
internal static class StoredScalars
{
    public const int NanosPerMicro = 1_000;

    private static readonly int s_epochDay = new DateOnly(1970, 1, 1).DayNumber;

    /// <summary>Converts a timestamp, a datetime or a date.</summary>
    public static SqlValue TimeToSql(Datum time) => SqlValue.Int64(time switch
    {
        { InfinitySign: > 0 } => Calendar.Infinity,
        { InfinitySign: < 0 } => Calendar.MinusInfinity,
        { Type: DatumType.Date } => DaysOf(time.AsDate().DayNumber),
        _ => MicrosOf(time.Type == DatumType.Timestamp ? time.AsTimestamp() : time.AsDateTime()),
    });

    /// <summary>Converts a <see cref="DateOnly.DayNumber"/>.</summary>
    public static long DaysOf(int dayNumber) => dayNumber - s_epochDay;

    public static Numeric NumericOf(Datum number) =>
        number.IsLongDecimal || number.ExtraZeros > 0 ? Numeric.Parse(number.ToString()) : Numeric.Of(number.AsDecimal());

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

    public static Datum DateOf(long days) => Calendar.IsInfinite(days)
        ? Datum.FromInfinity(DatumType.Date, Math.Sign(days)) : Datum.FromDate(DateOnly.FromDayNumber((int)days + s_epochDay));

    public static Datum? TimeOf(long micros, DatumType type)
    {
        if (Calendar.IsInfinite(micros))
        {
            return Datum.FromInfinity(type, Math.Sign(micros));
        }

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

        return DatumText.TryParse(DatumType.Decimal, value.AsNumeric.ToString(), ValueForm.Scaled, out var number, out _) ? number : null;
    }

    private static long MicrosOf((long Seconds, int Nanos) time) => (time.Seconds * Calendar.Second) + (time.Nanos / NanosPerMicro);
}
