namespace OrleansGeo.Expressions;

/// <summary>A part of a date, time or interval. The units come first, in the order of their length.</summary>
internal enum TimeField
{
    Microsecond,
    Millisecond,
    Second,
    Minute,
    Hour,
    Day,
    Week,
    Month,
    Quarter,
    Year,
    Decade,
    Century,
    Millennium,
    Timezone,
    TimezoneHour,
    TimezoneMinute,
    Epoch,
    DayOfWeek,
    IsoDayOfWeek,
    DayOfYear,
    IsoYear,
    Julian,
}

/// <summary>The spellings of fields.</summary>
internal static class TimeFields
{
    // PostgreSQL compares only this many characters.
    private const int SignificantLength = 10;

    public static TimeField? Find(string name) => name[..Math.Min(name.Length, SignificantLength)].ToLowerInvariant() switch
    {
        "microsecon" or "us" or "usec" or "usecs" or "usecond" or "useconds" => TimeField.Microsecond,
        "millisecon" or "ms" or "msec" or "msecs" or "msecond" or "mseconds" => TimeField.Millisecond,
        "second" or "seconds" or "s" or "sec" or "secs" => TimeField.Second,
        "minute" or "minutes" or "m" or "min" or "mins" => TimeField.Minute,
        "hour" or "hours" or "h" or "hr" or "hrs" => TimeField.Hour,
        "day" or "days" or "d" => TimeField.Day,
        "week" or "weeks" or "w" => TimeField.Week,
        "month" or "months" or "mon" or "mons" => TimeField.Month,
        "quarter" or "qtr" => TimeField.Quarter,
        "year" or "years" or "y" or "yr" or "yrs" => TimeField.Year,
        "decade" or "decades" or "dec" or "decs" => TimeField.Decade,
        "century" or "centuries" or "c" or "cent" => TimeField.Century,
        "millennium" or "millennia" or "mil" or "mils" => TimeField.Millennium,
        "timezone" => TimeField.Timezone,
        "timezone_h" => TimeField.TimezoneHour,
        "timezone_m" => TimeField.TimezoneMinute,
        "epoch" => TimeField.Epoch,
        "dow" => TimeField.DayOfWeek,
        "isodow" => TimeField.IsoDayOfWeek,
        "doy" => TimeField.DayOfYear,
        "isoyear" => TimeField.IsoYear,
        "julian" or "j" or "jd" => TimeField.Julian,
        _ => null,
    };

    /// <summary>Returns the length of a unit up to the hour.</summary>
    public static long MicrosecondsOf(TimeField unit) => unit switch
    {
        TimeField.Microsecond => 1,
        TimeField.Millisecond => 1000,
        TimeField.Second => Calendar.Second,
        TimeField.Minute => Calendar.Minute,
        _ => Calendar.Hour,
    };

    /// <summary>Returns the length of a unit from the month on.</summary>
    public static int MonthsOf(TimeField unit) => unit switch
    {
        TimeField.Month => 1,
        TimeField.Quarter => 3,
        TimeField.Year => 12,
        TimeField.Decade => 120,
        TimeField.Century => 1200,
        _ => 12_000,
    };

    public static SqlException Unknown(string name, string type) =>
        new(SqlStates.InvalidParameterValue, $"unit \"{ValueLimits.Excerpt(name)}\" not recognized for type {type}");

    public static SqlException Unsupported(string name, string type) =>
        new(SqlStates.FeatureNotSupported, $"unit \"{ValueLimits.Excerpt(name)}\" not supported for type {type}");
}
