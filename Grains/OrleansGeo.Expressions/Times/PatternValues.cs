namespace OrleansGeo.Expressions;

internal enum PatternField
{
    Century,
    Year,
    BeforeChrist,
    Month,
    Week,
    WeekOfMonth,
    Day,
    DayOfYear,
    DayOfWeek,
    Julian,
    Afternoon,
    Hour,
    Minute,
    Second,
    SecondOfDay,
    Millisecond,
    Microsecond,
    OffsetHours,
    OffsetMinutes,
}

/// <summary>The fields that a <see cref="PatternReader"/> has found in a text. As in PostgreSQL, a zero counts as missing.</summary>
internal sealed class PatternValues(string text)
{
    private readonly long[] _values = new long[(int)PatternField.OffsetMinutes + 1];
    private bool? _isIso;

    /// <summary>True if the hours count from 1 to 12.</summary>
    public bool HasHalfDays { get; set; }

    public int YearDigits { get; set; }

    public int? SecondDigits { get; set; }

    /// <summary>Null if the text has no offset.</summary>
    public int? OffsetSign { get; set; }

    public long this[PatternField field] { get => _values[(int)field]; set => _values[(int)field] = value; }

    /// <summary>Fails if the keywords so far mix the weeks of ISO 8601 with the Gregorian calendar.</summary>
    public void NoteCalendar(string keyword)
    {
        bool? isIso = keyword switch
        {
            ['I', ..] => true,
            ['Y', ..] or "D" or "DD" or "DDD" or "MM" or "MON" or "MONTH" or "RM" or "W" or "WW" => false,
            _ => null,
        };
        if (isIso is not null && _isIso is not null && _isIso != isIso)
        {
            throw new SqlException(SqlStates.InvalidDatetimeFormat, "invalid combination of date conventions");
        }

        _isIso = isIso ?? _isIso;
    }

    public long ToDate() => Calendar.AddDays(Resolve().Date, 0);

    /// <summary>Returns the instant. A text without an offset is in the given zone.</summary>
    public long ToInstant(Zone zone)
    {
        var (date, time, given) = Resolve();
        var instant = Calendar.CheckedTimestamp((given ?? zone).ToInstantWithoutBounds(((Int128)date * Calendar.Day) + time));
        return (SqlType.TimestampTz with { Precision = SecondDigits }).Fit(SqlValue.Int64(instant), truncates: false).AsInt64;
    }

    private static long MondayOfFirstWeek(long year) => Calendar.Date(year, 1, 4) - Calendar.IsoDayOfWeek(Calendar.Date(year, 1, 4)) + 1;

    private long Or(PatternField field, long otherwise) => this[field] != 0 ? this[field] : otherwise;

    private (long Date, long Time, Zone? Zone) Resolve()
    {
        var (hour, date) = (HourOf(), DateOf());
        var ofDay = this[PatternField.SecondOfDay];
        var (minute, second) = (Or(PatternField.Minute, ofDay / 60 % 60), Or(PatternField.Second, ofDay % 60));
        var fraction = (this[PatternField.Millisecond] * 1000) + this[PatternField.Microsecond];
        if (hour is < 0 or > 23 || minute is < 0 or > 59 || second is < 0 or > 59 || fraction is < 0 or >= Calendar.Second)
        {
            throw Overflow();
        }

        var (hours, minutes) = (this[PatternField.OffsetHours], this[PatternField.OffsetMinutes]);
        if (hours is < 0 or > 15 || minutes is < 0 or > 59)
        {
            throw new SqlException(
                SqlStates.InvalidTimeZoneOffset, $"time zone displacement out of range: \"{ValueLimits.Excerpt(text)}\"");
        }

        return (date, (hour * Calendar.Hour) + (minute * Calendar.Minute) + (second * Calendar.Second) + fraction,
            OffsetSign is { } sign ? Zone.Fixed(sign * ((hours * Calendar.Hour) + (minutes * Calendar.Minute))) : null);
    }

    private long HourOf() => Or(PatternField.Hour, this[PatternField.SecondOfDay] / 3600) switch
    {
        var hour when !HasHalfDays => hour,
        >= 1 and <= 12 and var hour => (hour % 12) + (12 * this[PatternField.Afternoon]),
        var hour => throw new SqlException(SqlStates.InvalidDatetimeFormat, $"hour \"{hour}\" is invalid for the 12-hour clock"),
    };

    // The year 0 is 1 BC.
    private long YearOf()
    {
        var sign = this[PatternField.BeforeChrist] == 0 ? 1 : -1;
        var (year, century) = (this[PatternField.Year], sign * this[PatternField.Century]);
        if (century == 0 || (year != 0 && YearDigits > 2))
        {
            return (sign * year) + (sign * year < 0 ? 1 : 0);
        }

        return year == 0 ? ((century > 0 ? century - 1 : century) * 100) + 1
            : year % 100 == 0 ? (century * 100) + (century > 0 ? 0 : 1)
            : century > 0 ? ((century - 1) * 100) + (year % 100)
            : ((century + 1) * 100) - (year % 100) + 1;
    }

    private long DateOf()
    {
        (long Year, long Month, long Day) date = (YearOf(), 1, 1);
        var (week, dayOfYear) = (this[PatternField.Week], this[PatternField.DayOfYear]);
        date = this[PatternField.Julian] == 0 ? date : Split(this[PatternField.Julian] - Calendar.JulianEpoch);
        if (week != 0 && _isIso == true)
        {
            var days = this[PatternField.DayOfWeek] switch { 0 => 0, <= 1 => 6, var day => day - 2 };
            date = Split(MondayOfFirstWeek(date.Year) + ((week - 1) * 7) + days);
        }
        else if (week != 0)
        {
            dayOfYear = ((week - 1) * 7) + 1;
        }

        date.Day = this[PatternField.WeekOfMonth] is not 0 and var ofMonth ? ((ofMonth - 1) * 7) + 1 : Or(PatternField.Day, date.Day);
        date.Month = Or(PatternField.Month, date.Month);
        date = dayOfYear != 0 && (date.Month <= 1 || date.Day <= 1) ? WithDayOfYear(date, dayOfYear) : date;
        if (date.Month is < 1 or > 12 || date.Day < 1 || date.Day > Calendar.DaysInMonth(date.Year, (int)date.Month))
        {
            throw Overflow();
        }

        return Calendar.Date(date.Year, (int)date.Month, (int)date.Day);
    }

    private (long Year, long Month, long Day) WithDayOfYear((long Year, long Month, long Day) date, long dayOfYear)
    {
        if (date.Year == 0 && this[PatternField.BeforeChrist] == 0)
        {
            throw new SqlException(SqlStates.InvalidDatetimeFormat, "cannot calculate day of year without year information");
        }

        if (_isIso == true)
        {
            return Split(MondayOfFirstWeek(date.Year) + dayOfYear - 1);
        }

        var first = Calendar.Date(date.Year, 1, 1);
        var (year, month, day) = Split(first + dayOfYear - 1);
        (month, day) = year == date.Year ? (month, day)
            : dayOfYear < 0 ? (1, dayOfYear)
            : (13, first + dayOfYear - Calendar.Date(date.Year + 1, 1, 1));
        return (date.Year, date.Month <= 1 ? month : date.Month, date.Day <= 1 ? day : date.Day);
    }

    private (long Year, long Month, long Day) Split(long date)
    {
        if (Math.Abs(date) > int.MaxValue)
        {
            throw Overflow();
        }

        return Calendar.Split(date);
    }

    private SqlException Overflow() =>
        new(SqlStates.DatetimeOverflow, $"date/time field value out of range: \"{ValueLimits.Excerpt(text)}\"");
}
