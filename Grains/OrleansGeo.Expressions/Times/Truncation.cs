namespace OrleansGeo.Expressions;

/// <summary>The function <c>date_trunc</c>.</summary>
internal static class Truncation
{
    public static long OfTimestamp(string name, long timestamp) =>
        Calendar.IsInfinite(timestamp) ? timestamp : Truncate(UnitOf(name, "timestamp without time zone"), timestamp);

    public static long OfInstant(string name, long instant, Zone zone)
    {
        if (Calendar.IsInfinite(instant))
        {
            return instant;
        }

        // Within a day the offset stays, so that both hours at the end of summer time keep their own beginning.
        var unit = UnitOf(name, "timestamp with time zone");
        var local = Truncate(unit, zone.ToLocal(instant));
        return unit < TimeField.Day ? Calendar.CheckedTimestamp(local - zone.OffsetAt(instant)) : zone.ToInstant(local);
    }

    public static Interval OfInterval(string name, Interval interval) => UnitOf(name, "interval") switch
    {
        TimeField.Week => throw TimeFields.Unsupported(name, "interval"),
        TimeField.Day => interval with { Microseconds = 0 },
        < TimeField.Day and var unit =>
            interval with { Microseconds = interval.Microseconds - (interval.Microseconds % TimeFields.MicrosecondsOf(unit)) },
        var unit => new(interval.Months - (interval.Months % TimeFields.MonthsOf(unit)), 0, 0),
    };

    private static TimeField UnitOf(string name, string type) => TimeFields.Find(name) switch
    {
        <= TimeField.Millennium and var unit => unit,
        <= TimeField.TimezoneMinute => throw TimeFields.Unsupported(name, type),
        _ => throw TimeFields.Unknown(name, type),
    };

    private static long Truncate(TimeField unit, long timestamp)
    {
        if (unit < TimeField.Day)
        {
            return timestamp - (Calendar.TimeOf(timestamp) % TimeFields.MicrosecondsOf(unit));
        }

        var date = Calendar.DateOf(timestamp);
        var (year, month, _) = Calendar.Split(date);
        return Calendar.CheckedTimestamp(Calendar.MidnightOf(unit switch
        {
            TimeField.Day => date,
            TimeField.Week => date - Calendar.IsoDayOfWeek(date) + 1,
            TimeField.Month => Calendar.Date(year, month, 1),
            TimeField.Quarter => Calendar.Date(year, month - ((month - 1) % 3), 1),
            TimeField.Year => Calendar.Date(year, 1, 1),
            TimeField.Decade => Calendar.Date(year - (year % 10), 1, 1),
            TimeField.Century => Calendar.Date(year - ((year - 1) % 100), 1, 1),
            _ => Calendar.Date(year - ((year - 1) % 1000), 1, 1),
        }));
    }
}
