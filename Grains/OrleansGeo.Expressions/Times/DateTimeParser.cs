namespace OrleansGeo.Expressions;

/// <summary>
/// Reads dates and times: the forms of ISO 8601, and dates with the name of their month. It refuses <c>01/02/2024</c> and years of two
/// digits, whose meaning depends on a setting.
/// </summary>
internal sealed class DateTimeParser
{
    private readonly TimeScanner _scanner;
    private readonly EvaluationContext _context;
    private long? _date;
    private long? _time;
    private Zone? _zone;

    private DateTimeParser(string text, string type, EvaluationContext context)
    {
        (_scanner, _context) = (new(text, type), context);
        _scanner.SkipSpaces();
        if (type != "time" || !IsAtPackedClock())
        {
            ReadDateOrWord();
        }

        ReadTime();
        ReadZone();
        if (!_scanner.IsAtEnd)
        {
            throw _scanner.Invalid();
        }
    }

    private long Date => _date ?? throw _scanner.Invalid();

    private long Local => Calendar.IsInfinite(Date) ? Date : Calendar.CheckedTimestamp(Calendar.MidnightOf(Date) + (_time ?? 0));

    private long Now => _context.NowUnixMicroseconds;

    public static long ParseDate(string text, EvaluationContext context) => Read(text, "date", context).Date;

    public static long ParseTime(string text, EvaluationContext context)
    {
        var parser = Read(text, "time", context);
        return parser._time ?? throw parser._scanner.Invalid();
    }

    /// <summary>Parses a timestamp without time zone. It ignores a zone, as PostgreSQL does.</summary>
    public static long ParseTimestamp(string text, EvaluationContext context) => Read(text, "timestamp", context).Local;

    public static long ParseInstant(string text, EvaluationContext context)
    {
        var parser = Read(text, "timestamp with time zone", context);
        return (parser._zone ?? Zone.Utc).ToInstant(parser.Local);
    }

    /// <summary>Returns the number of the month that a word in lower case names, or 0.</summary>
    public static int MonthOf(string word) => word == "sept" ? 9 : IndexOfName(Calendar.MonthNames, word) + 1;

    public static bool IsDayOfWeek(string word) => IndexOfName(Calendar.DayNames, word) >= 0;

    private static DateTimeParser Read(string text, string type, EvaluationContext context)
    {
        try
        {
            return new(text, type, context);
        }
        catch (SqlException error)
            when (error.State == SqlStates.InvalidDatetimeFormat && OtherTimeForms.MayBeValid(text, needsDate: type != "time"))
        {
            throw new TimeScanner(text, type).Unsupported();
        }
    }

    private static int IndexOfName(ImmutableArray<string> names, string word)
    {
        for (var index = 0; index < names.Length; index++)
        {
            if (word.Equals(word.Length == 3 ? names[index][..3] : names[index], StringComparison.OrdinalIgnoreCase))
            {
                return index;
            }
        }

        return -1;
    }

    private void ReadDateOrWord()
    {
        var start = _scanner.Position;
        var word = (_scanner.Take('-') ? "-" : "") + ReadWord();
        (_date, _time) = word switch
        {
            "infinity" => (Calendar.Infinity, null),
            "-infinity" => (Calendar.MinusInfinity, null),
            "epoch" => (0, null),
            "now" => (Calendar.DateOf(Now), Calendar.TimeOf(Now)),
            "today" => (Calendar.DateOf(Now), null),
            "tomorrow" => (Calendar.DateOf(Now) + 1, null),
            "yesterday" => (Calendar.DateOf(Now) - 1, null),
            "allballs" => (null, 0),
            _ => default((long?, long?)),
        };
        _scanner.SkipSpacesAndCommas();
        if (_date is null && _time is null)
        {
            _scanner.Position = IsDayOfWeek(word) ? _scanner.Position : start;
            _date = IsAtClock() ? null : ReadDate();
        }
        else if (!_scanner.IsAtEnd && word is not ("today" or "tomorrow" or "yesterday"))
        {
            throw _scanner.Unsupported();
        }
    }

    // PostgreSQL reads a word with a hyphen after it as a date or a zone. So "pm-03" is three hours east, and leaves the hour as it is.
    private string ReadWord()
    {
        var word = _scanner.Word();
        return _scanner.Peek() == '-' && MonthOf(word) == 0 && OtherTimeForms.IsKeyword(word) ? throw _scanner.Unsupported() : word;
    }

    private bool IsAtClock() => _scanner.IsAtDigit && _scanner.Peek(_scanner.DigitCount) == ':';

    private bool IsAtPackedClock() => _scanner.DigitCount is 4 or 6 && _scanner.Peek(_scanner.DigitCount) is '\0' or 'Z' or '+' or ' ';

    private long ReadDate()
    {
        if (_scanner.DigitCount == 8)
        {
            var packed = _scanner.Number();
            return Calendar.CheckedDate(packed / 10_000, packed / 100 % 100, packed % 100);
        }

        if (_scanner.DigitCount >= 6)
        {
            throw _scanner.Unsupported();
        }

        var first = ReadDatePart();
        var separator = ReadSeparator();
        var second = ReadDatePart();
        var isRegular = ReadSeparator() == separator;
        var third = ReadDatePart();
        return (isRegular, first.Digits, second.Digits, third.Digits) switch
        {
            (true, >= 4, <= 2, 1 or 2) => Calendar.CheckedDate(first.Value, second.Value, third.Value),
            (true, 1 or 2, 0, >= 4) => Calendar.CheckedDate(third.Value, second.Value, first.Value),
            (true, 0, 1 or 2, >= 4) => Calendar.CheckedDate(third.Value, first.Value, second.Value),
            _ => throw _scanner.Unsupported(),
        };
    }

    // The name of a month has no digits.
    private (long Value, int Digits) ReadDatePart()
    {
        var digits = _scanner.DigitCount;
        return digits > 0 ? (_scanner.Number(), digits)
            : MonthOf(_scanner.Word()) is > 0 and var month ? (month, 0)
            : throw _scanner.Invalid();
    }

    private char ReadSeparator() =>
        _scanner.Take('-') ? '-' : _scanner.Take('/') ? '/' : _scanner.Take('.') ? '.'
        : _scanner.SkipSpacesAndCommas() ? ' ' : throw _scanner.Invalid();

    private void ReadTime()
    {
        _scanner.SkipSpacesAndCommas();
        if (_scanner.Peek() is 'T' or 't' && char.IsAsciiDigit(_scanner.Peek(1)))
        {
            _scanner.Position++;
        }

        long hours, minutes, microseconds;
        if (IsAtClock())
        {
            var first = _scanner.Number();
            _scanner.Take(':');
            (hours, minutes, microseconds) = _scanner.Clock(first);
        }
        else if (IsAtPackedClock())
        {
            var packed = _scanner.DigitCount == 4 ? _scanner.Number() * 100 : _scanner.Number();
            (hours, minutes, microseconds) = (packed / 10_000, packed / 100 % 100, packed % 100 * Calendar.Second);
        }
        else
        {
            return;
        }

        _scanner.SkipSpaces();
        var start = _scanner.Position;
        if (ReadWord() is ("am" or "pm") and var half)
        {
            hours = hours > 12
                ? throw _scanner.OutOfRange(SqlStates.DatetimeOverflow, "date/time field value")
                : (hours % 12) + (half == "pm" ? 12 : 0);
        }
        else
        {
            _scanner.Position = start;
        }

        _time = Calendar.CheckedTime(hours, minutes, microseconds);
    }

    private void ReadZone()
    {
        _scanner.SkipSpaces();
        if (_scanner.Peek() is '+' or '-')
        {
            _zone = Zone.Fixed(_scanner.Sign() * ReadOffset());
        }
        else if (_scanner.IsAtLetter)
        {
            var name = _scanner.TakeWhile(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '+' or '-' or ':');
            if (OtherTimeForms.IsKeyword(string.Concat(name.TakeWhile(char.IsAsciiLetter))) && !name.All(char.IsAsciiLetter))
            {
                // "BC+03" is an era and an offset, and not a zone of POSIX.
                throw _scanner.Unsupported();
            }

            _zone = Zone.Abbreviated(name)
                ?? (_date is null || (name.All(char.IsAsciiLetter) && _context.TimeZones?.OffsetSeconds(name, 0) is null)
                    ? throw _scanner.Invalid()
                    : Zone.Of(name, _context.TimeZones));
        }

        _scanner.SkipSpaces();
    }

    private long ReadOffset()
    {
        _scanner.SkipSpaces();
        var isPacked = _scanner.DigitCount > 2;
        var (hours, minutes, seconds) = (_scanner.Number(), 0L, 0L);
        if (_scanner.Take(':'))
        {
            minutes = _scanner.Number();
            seconds = _scanner.Take(':') ? _scanner.Number() : 0;
        }
        else if (isPacked)
        {
            (hours, minutes) = Math.DivRem(hours, 100);
        }

        return hours > 15 || minutes > 59 || seconds > 59
            ? throw _scanner.OutOfRange(SqlStates.InvalidTimeZoneOffset, "time zone displacement")
            : ((hours * 3600) + (minutes * 60) + seconds) * Calendar.Second;
    }
}
