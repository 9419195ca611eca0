using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>A field as <c>extract</c> returns it, and as <c>date_part</c> does. The second is not always the nearest double.</summary>
internal readonly record struct FieldValue(Numeric Exact, double Approximate)
{
    public static implicit operator FieldValue(long whole) => new(new(whole, 0), whole);
}

/// <summary>The functions <c>extract</c> and <c>date_part</c>. A field that an infinite value lacks is null.</summary>
internal static class Extraction
{
    // A year of an interval has 365.25 days.
    private const long SecondsPerYear = 31_557_600;
    private const long SecondsPerDay = 86_400;

    public static FieldValue? Of(string name, SqlValue source, SqlType type, Zone zone)
    {
        var field = TimeFields.Find(name) ?? throw TimeFields.Unknown(name, type.Name);
        var value = source.AsInt64;
        if (!Has(type.Kind, field) && !(type.Kind == TypeKind.Timestamp && Calendar.IsInfinite(value)))
        {
            throw TimeFields.Unsupported(name, type.Name);
        }

        return type.Kind switch
        {
            TypeKind.Interval => OfInterval(field, Interval.Of(source)),
            _ when Calendar.IsInfinite(value) => OfInfinity(field, Math.Sign(value)),
            TypeKind.Date => OfDate(field, value),
            _ when field == TimeField.Epoch => new FieldValue(new(value, 6), value / 1e6),
            TypeKind.Time => OfTime(field, value),
            _ when field is >= TimeField.Timezone and <= TimeField.TimezoneMinute => OfOffset(field, zone.OffsetAt(value)),
            _ when field <= TimeField.Hour => OfTime(field, Calendar.TimeOf(value + zone.OffsetAt(value))),
            _ when field == TimeField.Julian => throw TimeFields.Unsupported(name, type.Name),
            _ => OfDate(field, Calendar.DateOf(zone.ToLocal(value))),
        };
    }

    private static bool Has(TypeKind kind, TimeField field) => kind switch
    {
        TypeKind.Date => field is > TimeField.Hour and (< TimeField.Timezone or > TimeField.TimezoneMinute),
        TypeKind.Time => field is <= TimeField.Hour or TimeField.Epoch,
        TypeKind.Timestamp => field is < TimeField.Timezone or > TimeField.TimezoneMinute,
        TypeKind.Interval => field is (<= TimeField.Millennium and not TimeField.Week) or TimeField.Epoch,
        _ => true,
    };

    private static FieldValue? OfInfinity(TimeField field, int sign) =>
        field is (>= TimeField.Year and <= TimeField.Millennium) or TimeField.IsoYear or TimeField.Julian or TimeField.Epoch
            ? new FieldValue(new(0, 0, sign > 0 ? NumericKind.Infinity : NumericKind.NegativeInfinity), sign * double.PositiveInfinity)
            : null;

    private static long OfOffset(TimeField field, long offset) => field switch
    {
        TimeField.Timezone => offset / Calendar.Second,
        TimeField.TimezoneHour => offset / Calendar.Hour,
        _ => offset / Calendar.Minute % 60,
    };

    private static FieldValue OfTime(TimeField field, long time)
    {
        var (seconds, fraction) = Math.DivRem(time % Calendar.Minute, Calendar.Second);
        return field switch
        {
            TimeField.Microsecond => time % Calendar.Minute,
            TimeField.Millisecond => new FieldValue(new(time % Calendar.Minute, 3), (seconds * 1e3) + (fraction / 1e3)),
            TimeField.Second => new FieldValue(new(time % Calendar.Minute, 6), seconds + (fraction / 1e6)),
            TimeField.Minute => time / Calendar.Minute % 60,
            _ => time / Calendar.Hour,
        };
    }

    private static long OfDate(TimeField field, long date)
    {
        var (year, month, day) = Calendar.Split(date);
        return field switch
        {
            TimeField.Day => day,
            TimeField.Week => Calendar.IsoWeek(date).Week,
            TimeField.Month => month,
            TimeField.Quarter => (month + 2) / 3,
            TimeField.Year => year,
            TimeField.Decade => year / 10,
            TimeField.Century => (year + 99) / 100,
            TimeField.Millennium => (year + 999) / 1000,
            TimeField.Epoch => date * SecondsPerDay,
            TimeField.DayOfWeek => Calendar.DayOfWeek(date),
            TimeField.IsoDayOfWeek => Calendar.IsoDayOfWeek(date),
            TimeField.DayOfYear => Calendar.DayOfYear(date),
            TimeField.IsoYear => Calendar.IsoWeek(date).Year,
            _ => date + Calendar.JulianEpoch,
        };
    }

    private static FieldValue OfInterval(TimeField field, Interval interval)
    {
        var (years, months) = Math.DivRem(interval.Months, 12);
        var ofYears = years * SecondsPerYear;
        var ofMonths = months * Interval.DaysPerMonth * SecondsPerDay;
        var ofDays = interval.Days * SecondsPerDay;
        return field switch
        {
            <= TimeField.Hour => OfTime(field, interval.Microseconds),
            TimeField.Day => interval.Days,
            TimeField.Month => months,
            TimeField.Quarter => (months / 3) + 1,
            TimeField.Epoch => new FieldValue(
                new(((BigInteger)(ofYears + ofMonths + ofDays) * Calendar.Second) + interval.Microseconds, 6),
                (interval.Microseconds / 1e6) + ofYears + ofMonths + ofDays),
            _ => interval.Months / TimeFields.MonthsOf(field),
        };
    }
}
