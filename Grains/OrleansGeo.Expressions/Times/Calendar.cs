namespace OrleansGeo.Expressions;

/// <summary>
/// Arithmetic of the proleptic Gregorian calendar. A date counts days from 1970-01-01, and a timestamp microseconds. The least and the
/// greatest <see cref="long"/> are the infinities of both.
/// </summary>
internal static class Calendar
{
    public const long Second = 1_000_000;
    public const long Minute = 60 * Second;
    public const long Hour = 60 * Minute;
    public const long Day = 24 * Hour;
    public const long Infinity = long.MaxValue;
    public const long MinusInfinity = long.MinValue;

    /// <summary>0001-01-01.</summary>
    public const long FirstDate = -719_162;

    /// <summary>9999-12-31.</summary>
    public const long LastDate = 2_932_896;

    /// <summary>PostgreSQL counts from this timestamp. That decides how it rounds.</summary>
    public const long Year2000 = 10_957 * Day;

    /// <summary>The Julian day of 1970-01-01.</summary>
    public const long JulianEpoch = 2_440_588;

    private const int YearMax = 9999;

    // PostgreSQL's dates and timestamps begin with the Julian day 0, and end before these years.
    private const int PostgresDateYears = 5_874_898;
    private const int PostgresTimestampYears = 294_277;

    public static ImmutableArray<string> MonthNames { get; } =
        ["January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November", "December"];

    public static ImmutableArray<string> DayNames { get; } = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

    private static ReadOnlySpan<short> DaysBeforeMonth => [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365];

    public static bool IsInfinite(long value) => value is Infinity or MinusInfinity;

    public static long FloorDivide(long value, long divisor) => (value / divisor) - (value % divisor < 0 ? 1 : 0);

    public static long DateOf(long timestamp) => IsInfinite(timestamp) ? timestamp : FloorDivide(timestamp, Day);

    public static long TimeOf(long timestamp) => ((timestamp % Day) + Day) % Day;

    public static long MidnightOf(long date) => IsInfinite(date) ? date : date * Day;

    public static int DaysInMonth(long year, int month) => DaysBefore(year, month + 1) - DaysBefore(year, month);

    /// <summary>Returns the date of a day that exists. The year may be outside the supported range.</summary>
    public static long Date(long year, int month, int day)
    {
        var past = year - 1;
        var leapDays = FloorDivide(past, 4) - FloorDivide(past, 100) + FloorDivide(past, 400);
        return FirstDate + (past * 365) + leapDays + DaysBefore(year, month) + day - 1;
    }

    /// <summary>Returns the date of fields that a user gave.</summary>
    public static long CheckedDate(long year, long month, long day)
    {
        if (year == 0 || month is < 1 or > 12 || day < 1 || day > DaysInMonth(year, (int)month))
        {
            throw new SqlException(SqlStates.DatetimeOverflow, $"date field value out of range: {year}-{month:00}-{day:00}");
        }

        return CheckedDate(Date(year, (int)month, (int)day));
    }

    /// <summary>Returns the time of day of fields that a user gave. It may be 24:00:00, and have a leap second.</summary>
    public static long CheckedTime(long hour, long minute, long microseconds)
    {
        var time = (hour * Hour) + (minute * Minute) + microseconds;
        if (hour is < 0 or > 24 || minute is < 0 or >= 60 || microseconds is < 0 or > Minute + Second || time > Day)
        {
            throw new SqlException(SqlStates.DatetimeOverflow,
                $"time field value out of range: {hour}:{minute:00}:{microseconds / Second:00}");
        }

        return time;
    }

    public static (int Year, int Month, int Day) Split(long date)
    {
        // 400 years have 146,097 days. The estimate is at most one year too low.
        var year = (int)FloorDivide((date - FirstDate) * 400, 146_097) + 1;
        year += Date(year + 1L, 1, 1) <= date ? 1 : 0;
        var dayOfYear = (int)(date - Date(year, 1, 1));
        var month = (dayOfYear / 31) + 1;
        month += DaysBefore(year, month + 1) <= dayOfYear ? 1 : 0;
        return (year, month, dayOfYear - DaysBefore(year, month) + 1);
    }

    /// <summary>Returns 0 for Sunday, and 6 for Saturday.</summary>
    public static int DayOfWeek(long date) => (int)(((date % 7) + 11) % 7);

    /// <summary>Returns 1 for Monday, and 7 for Sunday.</summary>
    public static int IsoDayOfWeek(long date) => ((DayOfWeek(date) + 6) % 7) + 1;

    public static int DayOfYear(long date) => (int)(date - Date(Split(date).Year, 1, 1)) + 1;

    /// <summary>ISO 8601: a week belongs to the year of its Thursday.</summary>
    public static (int Year, int Week) IsoWeek(long date)
    {
        var thursday = date - IsoDayOfWeek(date) + 4;
        return (Split(thursday).Year, ((DayOfYear(thursday) - 1) / 7) + 1);
    }

    public static long AddDays(long date, long days) => IsInfinite(date) ? date : CheckedDate(date + days);

    /// <summary>Adds the months, then the days, then the time. A day that the new month lacks becomes its last day.</summary>
    public static long Add(long timestamp, Interval interval) =>
        IsInfinite(timestamp) ? timestamp : CheckedTimestamp(AddWithoutBounds(timestamp, interval));

    public static Int128 AddWithoutBounds(long timestamp, Interval interval)
    {
        var date = DateOf(timestamp);
        if (interval.Months != 0)
        {
            var (year, month, day) = Split(date);
            var months = (year * 12L) + month - 1 + interval.Months;
            var newYear = FloorDivide(months, 12);
            var newMonth = (int)(months - (newYear * 12)) + 1;
            date = Date(newYear, newMonth, Math.Min(day, DaysInMonth(newYear, newMonth)));
        }

        return ((Int128)(date + interval.Days) * Day) + TimeOf(timestamp) + interval.Microseconds;
    }

    public static long CheckedTimestamp(Int128 microseconds)
    {
        if (microseconds < FirstDate * Day || microseconds >= (LastDate + 1) * Day)
        {
            throw Beyond("timestamp", microseconds / Day, PostgresTimestampYears);
        }

        return (long)microseconds;
    }

    public static SqlException OutOfRange(string type) =>
        new(SqlStates.DatetimeOverflow, $"{type} out of range: the year must be between 1 and {YearMax}");

    private static long CheckedDate(long date)
    {
        if (date is < FirstDate or > LastDate)
        {
            throw Beyond("date", date, PostgresDateYears);
        }

        return date;
    }

    private static SqlException Beyond(string type, Int128 date, int postgresYears) =>
        date >= -JulianEpoch && date < Date(postgresYears, 1, 1)
            ? SqlException.Unsupported($"a {type} outside the years 1 to {YearMax}")
            : OutOfRange(type);

    private static int DaysBefore(long year, int month) =>
        DaysBeforeMonth[month - 1] + (month > 2 && year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 1 : 0);
}
