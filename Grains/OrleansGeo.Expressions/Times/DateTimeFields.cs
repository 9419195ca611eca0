namespace OrleansGeo.Expressions;

/// <summary>The parts that the text of a date or time can have, each once.</summary>
[Flags]
internal enum TimeParts
{
    None = 0,
    Year = 1,
    Month = 2,
    Day = 4,
    Date = Year | Month | Day,
    Hour = 8,
    Minute = 16,
    Second = 32,
    Fraction = 64,
    Time = Hour | Minute | Second | Fraction,
    Zone = 128,

    /// <summary>The word DST, or an abbreviation that decides about summer time.</summary>
    Summer = 256,
    HalfOfDay = 512,
    Era = 1024,
    DayOfWeek = 2048,
    Special = 4096,
}

/// <summary>Collects the numbers of a date and a time. The meaning of a number follows from its length and from those before it.</summary>
/// <param name="whole">The whole text, for errors.</param>
/// <param name="order">Decides where the lengths do not.</param>
internal sealed class DateTimeFields(TimeScanner whole, DateOrder order)
{
    private const int FirstShortYear = 70;

    private long _year;
    private long _month;
    private long _day;
    private long? _dayOfYear;
    private long? _givenDate;
    private bool _isShortYear;
    private bool _hasMonthName;

    public TimeParts Parts { get; private set; }

    public long Hour { get; set; }

    public long Minute { get; private set; }

    /// <summary>The seconds with their fraction.</summary>
    public long Microseconds { get; private set; }

    public long Time => (Hour * Calendar.Hour) + (Minute * Calendar.Minute) + Microseconds;

    public bool Has(TimeParts parts) => (Parts & parts) == parts;

    public bool HasAny(TimeParts parts) => (Parts & parts) != TimeParts.None;

    /// <summary>Notes parts, and fails if the text had one of them already.</summary>
    public void Add(TimeParts parts)
    {
        whole.Require(!HasAny(parts));

        Parts |= parts;
    }

    public void SetDate(long date)
    {
        Add(TimeParts.Date);
        _givenDate = date;
    }

    public void SetTime(long time) => SetTime(time / Calendar.Hour, time / Calendar.Minute % 60, time % Calendar.Minute);

    /// <summary>Reads <c>h:m</c>, <c>h:m:s.f</c> or <c>m:s.f</c>.</summary>
    public void ReadClock(string text, bool limitsHours)
    {
        var field = whole.Part(text);
        var first = Integer(field);
        field.Take(':');
        var second = Integer(field);
        var (hour, minute, seconds) = field.Peek() == '.' ? (0, first, second) : (first, second, field.Take(':') ? Integer(field) : 0);
        var microseconds = field.Seconds(seconds);
        whole.Require(field.IsAtEnd);
        RequireInRange(minute <= 59 && seconds <= 60 && !(limitsHours && Overflows(hour, minute, microseconds)));

        SetTime(hour, minute, microseconds);
    }

    /// <summary>Reads a date whose parts have punctuation between them. The name of a month counts first, wherever it stands.</summary>
    public void ReadDate(string text)
    {
        var (field, parts) = (whole.Part(text), new List<string>(3));
        for (; !field.IsAtEnd; field.Position += field.IsAtEnd ? 0 : 1)
        {
            field.TakeWhile(static c => !char.IsAsciiLetterOrDigit(c));
            whole.Require(!field.IsAtEnd);

            parts.Add(field.IsAtDigit ? field.TakeWhile(char.IsAsciiDigit) : field.Word());
        }

        var hadMonthName = _hasMonthName;
        _hasMonthName = false;
        foreach (var word in parts.Where(static part => !char.IsAsciiDigit(part[0])))
        {
            var month = TimeWords.MonthOf(word);
            whole.Require(month > 0);

            (_month, _hasMonthName) = (month, true);
            Add(TimeParts.Month);
        }

        parts.FindAll(static part => char.IsAsciiDigit(part[0])).ForEach(ReadNumber);
        whole.Require((Parts & ~(TimeParts.Zone | TimeParts.DayOfWeek)) == TimeParts.Date);

        _hasMonthName = hadMonthName;
    }

    /// <summary>Takes the name of a month. A number that was taken for the month is then the day.</summary>
    public void SetMonthName(int month)
    {
        var wasDay = Has(TimeParts.Month) && !_hasMonthName && !Has(TimeParts.Day) && _month is >= 1 and <= 31;
        Add(wasDay ? TimeParts.Day : TimeParts.Month);
        (_day, _month, _hasMonthName) = (wasDay ? _month : _day, month, true);
    }

    /// <summary>Reads the next field of the date, or a packed time after it.</summary>
    public void ReadNumber(string text)
    {
        var field = whole.Part(text);
        whole.Require(field.IsAtDigit);

        var value = Integer(field);
        if (Has(TimeParts.Date) || (!field.IsAtEnd && field.Position > 2))
        {
            ReadPacked(text, mayBeDate: false);
            return;
        }

        Microseconds = field.IsAtEnd ? Microseconds : (Microseconds / Calendar.Second * Calendar.Second) + field.Seconds(0);
        var isYear = text.Length >= 3 || order == DateOrder.Ymd;
        switch (Parts & TimeParts.Date)
        {
            case TimeParts.Year when text.Length == 3 && value is >= 1 and <= 366:
                Add(TimeParts.Month | TimeParts.Day);
                _dayOfYear = value;
                break;
            case TimeParts.None when isYear:
            case TimeParts.Month when isYear && _hasMonthName:
            case TimeParts.Month | TimeParts.Day:
                Set(TimeParts.Year, value);
                _isShortYear = text.Length <= 2;
                break;
            case TimeParts.Year | TimeParts.Month when _hasMonthName && _isShortYear && text.Length >= 3:
                Set(TimeParts.Day, _year);
                (_year, _isShortYear) = (value, false);
                break;
            case TimeParts.None when order == DateOrder.Dmy:
            case TimeParts.Month or (TimeParts.Year | TimeParts.Month):
                Set(TimeParts.Day, value);
                break;
            default:
                whole.Require(!Has(TimeParts.Year | TimeParts.Day));

                Set(TimeParts.Month, value);
                break;
        }
    }

    /// <summary>Reads <c>yymmdd</c> with a year of any length, or else <c>hhmm</c> or <c>hhmmss</c> with a fraction.</summary>
    public void ReadPacked(string text, bool mayBeDate)
    {
        var field = whole.Part(text);
        var digits = field.DigitCount;
        var value = field.Number();
        if (field.IsAtEnd && mayBeDate && !Has(TimeParts.Date) && digits >= 6)
        {
            Add(TimeParts.Date);
            (_year, _month, _day, _isShortYear) = (value / 10_000, value / 100 % 100, value % 100, digits == 6);
            return;
        }

        value *= digits switch
        {
            4 => 100,
            6 => 1,
            _ => throw whole.Invalid(),
        };
        SetTime(value / 10_000, value / 100 % 100, field.Seconds(value % 100));
        whole.Require(field.IsAtEnd);
    }

    /// <summary>Reads the number after a label, as in <c>J2451187.5</c> or <c>y1999m01d08</c>.</summary>
    public void ReadLabelled(string label, string text)
    {
        var field = whole.Part(text);
        var value = Integer(field);
        var isJulian = label[0] == 'j';
        if (isJulian)
        {
            SetDate(value - Calendar.JulianEpoch);
            if (field.Peek() == '.')
            {
                SetTime((long)(field.Fraction() * Calendar.Day));
            }
        }
        else if (label == "s")
        {
            Add(field.IsAtEnd ? TimeParts.None : TimeParts.Fraction);
            Set(TimeParts.Second, field.Seconds(value));
        }
        else if (field.IsAtEnd)
        {
            var part = label switch
            {
                "y" => TimeParts.Year,
                "m" => Has(TimeParts.Month | TimeParts.Hour) ? TimeParts.Minute : TimeParts.Month,
                "d" => TimeParts.Day,
                "h" => TimeParts.Hour,
                "mm" => TimeParts.Minute,
                _ => throw whole.Invalid(),
            };
            Set(part, value);
        }
        else
        {
            throw whole.Invalid();
        }
    }

    /// <summary>Checks the fields of the date, and returns it without regard to the supported years; null if a field is missing.</summary>
    public long? ToDate(bool isBeforeChrist)
    {
        if (_givenDate is not null)
        {
            return _givenDate;
        }

        RequireInRange(!Has(TimeParts.Year) || (_year <= int.MaxValue && (_year != 0 || (_isShortYear && !isBeforeChrist))));

        var year = isBeforeChrist ? 1 - _year : !_isShortYear ? _year : _year + (_year < FirstShortYear ? 2000 : 1900);
        if (_dayOfYear is { } days)
        {
            return Calendar.Date(year, 1, 1) + days - 1;
        }

        RequireInRange(!Has(TimeParts.Month) || _month is >= 1 and <= 12);
        RequireInRange(!Has(TimeParts.Day) || _day is >= 1 and <= 31);
        RequireInRange(!Has(TimeParts.Date) || _day <= Calendar.DaysInMonth(year, (int)_month));

        return Has(TimeParts.Date) ? Calendar.Date(year, (int)_month, (int)_day) : null;
    }

    /// <summary>Fails unless the time is that of a day. It may be 24:00:00, and have a leap second.</summary>
    public void CheckTime() => RequireInRange(!Overflows(Hour, Minute, Microseconds));

    public void RequireInRange(bool isInRange)
    {
        if (!isInRange)
        {
            throw whole.OutOfRange(SqlStates.DatetimeOverflow, "date/time field value");
        }
    }

    private static bool Overflows(long hour, long minute, long microseconds) => hour > 24 || minute > 59
        || microseconds > Calendar.Minute + Calendar.Second
        || (hour * Calendar.Hour) + (minute * Calendar.Minute) + microseconds > Calendar.Day;

    // A field without digits is zero.
    private long Integer(TimeScanner field)
    {
        var value = field.IsAtDigit ? field.Number() : 0;
        RequireInRange(value <= int.MaxValue);

        return value;
    }

    private void SetTime(long hour, long minute, long microseconds)
    {
        Add(TimeParts.Time);
        (Hour, Minute, Microseconds) = (hour, minute, microseconds);
    }

    private void Set(TimeParts part, long value)
    {
        Add(part);
        _ = part switch
        {
            TimeParts.Year => _year = value,
            TimeParts.Month => _month = value,
            TimeParts.Day => _day = value,
            TimeParts.Hour => Hour = value,
            TimeParts.Minute => Minute = value,
            _ => Microseconds = value,
        };
    }
}
