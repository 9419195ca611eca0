namespace OrleansGeo.Expressions;

/// <summary>A span of time. Its parts are separate and have their own signs, because months and days differ in length.</summary>
internal readonly record struct Interval(int Months, int Days, long Microseconds)
{
    public const int DaysPerMonth = 30;

    /// <summary>The length by which intervals are compared, in microseconds. So '1 mon' equals '30 days'.</summary>
    public Int128 Length => ((Int128)(((long)Months * DaysPerMonth) + Days) * Calendar.Day) + Microseconds;

    public static Interval Of(SqlValue value) => value.As<Interval>();

    public static Interval Checked(Int128 months, Int128 days, Int128 microseconds)
    {
        if (months < int.MinValue || months > int.MaxValue || days < int.MinValue || days > int.MaxValue
            || microseconds < long.MinValue || microseconds > long.MaxValue)
        {
            throw OutOfRange();
        }

        return new((int)months, (int)days, (long)microseconds);
    }

    /// <summary>Returns the difference of two timestamps, in days and a time.</summary>
    public static Interval Between(long later, long earlier)
    {
        if (Calendar.IsInfinite(later) || Calendar.IsInfinite(earlier))
        {
            throw new SqlException(SqlStates.DatetimeOverflow, "cannot subtract infinite timestamps");
        }

        return new(0, (int)((later - earlier) / Calendar.Day), (later - earlier) % Calendar.Day);
    }

    /// <summary>Returns the difference of two timestamps, field by field. It borrows the days of the earlier timestamp's month.</summary>
    public static Interval Age(long later, long earlier, Zone zone)
    {
        if (Calendar.IsInfinite(later) || Calendar.IsInfinite(earlier))
        {
            throw Calendar.OutOfRange("timestamp");
        }

        if (later < earlier)
        {
            return Age(later: earlier, earlier: later, zone).Negate();
        }

        (later, earlier) = (zone.ToLocal(later), zone.ToLocal(earlier));
        var to = Calendar.Split(Calendar.DateOf(later));
        var from = Calendar.Split(Calendar.DateOf(earlier));
        var time = Calendar.TimeOf(later) - Calendar.TimeOf(earlier);
        var days = to.Day - from.Day - (time < 0 ? 1 : 0);
        var months = ((to.Year - from.Year) * 12) + to.Month - from.Month - (days < 0 ? 1 : 0);
        return new(months, days < 0 ? days + Calendar.DaysInMonth(from.Year, from.Month) : days, time < 0 ? time + Calendar.Day : time);
    }

    public SqlValue ToValue() => SqlValue.Object(this);

    public Interval Negate() => default(Interval).Subtract(this);

    public Interval Add(Interval other) =>
        Checked((long)Months + other.Months, (long)Days + other.Days, (Int128)Microseconds + other.Microseconds);

    public Interval Subtract(Interval other) =>
        Checked((long)Months - other.Months, (long)Days - other.Days, (Int128)Microseconds - other.Microseconds);

    public Interval Multiply(double factor) => Spread(Months * factor, Days * factor, Microseconds * factor);

    public Interval Divide(double divisor)
    {
        NumericArithmetic.CheckDivisor(isZero: divisor == 0);

        return Spread(Months / divisor, Days / divisor, Microseconds / divisor);
    }

    /// <summary>Turns each 24 hours into a day, and gives days and time the same sign.</summary>
    public Interval JustifyHours()
    {
        var total = ((Int128)Days * Calendar.Day) + Microseconds;
        return Checked(Months, total / Calendar.Day, total % Calendar.Day);
    }

    /// <summary>Turns each 30 days into a month, and gives months and days the same sign.</summary>
    public Interval JustifyDays()
    {
        var total = ((long)Months * DaysPerMonth) + Days;
        return Checked(total / DaysPerMonth, total % DaysPerMonth, Microseconds);
    }

    public Interval Justify()
    {
        var days = Length / Calendar.Day;
        return Checked(days / DaysPerMonth, days % DaysPerMonth, Length % Calendar.Day);
    }

    // Fractions of months become days, and fractions of days become time. Nothing moves up. Rounding to six digits keeps a third of
    // three days from being a microsecond short.
    private static Interval Spread(double months, double days, double microseconds)
    {
        if (!double.IsFinite(months + days + microseconds) || Math.Abs(months) + Math.Abs(days) + Math.Abs(microseconds) > 1e20)
        {
            throw OutOfRange();
        }

        var moreDays = RoundToMillionths((months - Math.Truncate(months)) * DaysPerMonth);
        var seconds = RoundToMillionths((days - Math.Truncate(days) + moreDays - Math.Truncate(moreDays)) * 86_400);
        var carried = Math.Truncate(seconds / 86_400);
        var time = Math.Round(microseconds + ((seconds - (carried * 86_400)) * Calendar.Second));
        return Checked((Int128)months, (Int128)days + (Int128)moreDays + (Int128)carried, (Int128)time);
    }

    private static double RoundToMillionths(double value) => Math.Round(value * 1e6) / 1e6;

    private static SqlException OutOfRange() => new(SqlStates.DatetimeOverflow, "interval out of range");
}
