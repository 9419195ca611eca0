using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>Reads dates and times in the forms of appendix B of PostgreSQL's manual. The fields may come in almost any order.</summary>
internal sealed partial class DateTimeParser
{
    private const string TimeLabel = "t";
    private const int OffsetHoursMax = 15;

    private readonly TimeScanner _scanner;
    private readonly EvaluationContext _context;
    private readonly DateTimeFields _fields;
    private readonly List<TimeToken> _tokens;
    private readonly bool _isTimeOfDay;
    private string? _label;
    private string? _halfOfDay;
    private long? _special;
    private long? _date;
    private Zone? _zone;
    private bool _isBeforeChrist;
    private bool _zoneNeedsDate;
    private bool _zoneTakesSummer;
    private bool _addsSummer;

    private DateTimeParser(string text, string type, EvaluationContext context)
    {
        (_scanner, _context) = (new(Separated(text), type), context);
        (_fields, _tokens) = (new(_scanner, context.Times.DateOrder), TimeTokens.Split(_scanner));

        // A time may also be taken from a whole timestamp.
        _isTimeOfDay = type == "time" && _tokens is not [{ Kind: not TimeTokenKind.Clock }, { Text: TimeLabel }, ..]
            && !_tokens.Exists(static token => TimeWords.MonthOf(token.Text) > 0);
        for (var i = 0; i < _tokens.Count; i++)
        {
            Read(i);
        }

        Finish();
    }

    private long Date => _special ?? _date ?? throw _scanner.Invalid();

    private Int128 Local => ((Int128)Date * Calendar.Day) + _fields.Time;

    private long LocalNow => _context.Times.Zone.ToLocal(_context.NowUnixMicroseconds);

    public static long ParseDate(string text, EvaluationContext context) =>
        IsoTimes.TryReadDate(text) ?? Calendar.AddDays(new DateTimeParser(text, "date", context).Date, 0);

    public static long ParseTime(string text, EvaluationContext context)
    {
        if (IsoTimes.TryReadTime(text) is { } time)
        {
            return time;
        }

        var parser = new DateTimeParser(text, "time", context);
        parser._fields.CheckTime();
        var lacksDate = parser._date is null && (parser._zoneNeedsDate || (parser._zone is null && parser._fields.HasAny(TimeParts.Date)));
        parser._scanner.Require(parser._fields.Has(TimeParts.Time) && !lacksDate);

        return parser._fields.Time;
    }

    /// <summary>Parses a timestamp without time zone. It ignores a zone, as PostgreSQL does.</summary>
    public static long ParseTimestamp(string text, EvaluationContext context)
    {
        if (IsoTimes.TryReadTimestamp(text) is var (local, _))
        {
            return local;
        }

        var parser = new DateTimeParser(text, "timestamp", context);
        return parser._special ?? Calendar.CheckedTimestamp(parser.Local);
    }

    public static long ParseInstant(string text, EvaluationContext context)
    {
        if (IsoTimes.TryReadTimestamp(text) is var (local, given))
        {
            return (given ?? context.Times.Zone).ToInstant(local);
        }

        var parser = new DateTimeParser(text, "timestamp with time zone", context);
        var summer = parser._addsSummer ? Calendar.Hour : 0;
        return parser._special
            ?? Calendar.CheckedTimestamp((parser._zone ?? context.Times.Zone).ToInstantWithoutBounds(parser.Local) - summer);
    }

    /// <summary>Reads <c>+h</c>, <c>+hhmm</c> or <c>+h:m:s</c>, and returns microseconds east of Greenwich; null for other texts.</summary>
    public static long? TryReadOffset(TimeScanner field)
    {
        if (field.Peek() is not ('+' or '-'))
        {
            return null;
        }

        var sign = field.Sign();
        var isPacked = field.DigitCount > 2;
        var (hours, minutes, seconds) = (Next(), 0L, 0L);
        if (field.Take(':'))
        {
            (minutes, seconds) = (Next(), field.Take(':') ? Next() : 0);
        }
        else if (isPacked && field.IsAtEnd)
        {
            (hours, minutes) = Math.DivRem(hours, 100);
        }

        if (hours > OffsetHoursMax || minutes is < 0 or > 59 || seconds is < 0 or > 59)
        {
            throw field.OutOfRange(SqlStates.InvalidTimeZoneOffset, "time zone displacement");
        }

        return field.IsAtEnd ? sign * ((hours * 3600) + (minutes * 60) + seconds) * Calendar.Second : null;

        long Next() => field.IsAtDigit || (field.Peek() == '-' && char.IsAsciiDigit(field.Peek(1))) ? field.Sign() * field.Number() : 0;
    }

    // PostgreSQL needs a space in "2024-01-05-05:00" and "05-Jan-2024T10:00". Released versions did not, and stored checks may have them.
    private static string Separated(string text) => text.Length > TimeScanner.LengthMax ? text : JoinedDate().Replace(text, "${date} ");

    [GeneratedRegex(
        @"^\s*((?<date>\d{4}-\d\d?-\d\d?)(?=-\d\d?:\d\d\s*$)|(?<date>\d\d?-[a-z]{3,9}-\d{4})t(?=\d))",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: -1)]
    private static partial Regex JoinedDate();

    private void Read(int index)
    {
        var (kind, text) = _tokens[index];
        var mayBeDate = !_isTimeOfDay || (index == 0 && _tokens is [_, .., { Kind: TimeTokenKind.Compound }]);
        switch (kind)
        {
            case TimeTokenKind.Compound:
                ReadCompound(text, mayBeDate || (index == 0 && _tokens is [_, { Kind: TimeTokenKind.Clock }, ..]));
                break;
            case TimeTokenKind.Clock:
                EndTimeLabel();
                _fields.ReadClock(text, limitsHours: !_isTimeOfDay);
                break;
            case TimeTokenKind.Offset:
                ReadOffset(text);
                break;
            case TimeTokenKind.Number:
                ReadNumber(text, mayBeDate);
                break;
            case TimeTokenKind.Word when text == TimeLabel:
                var precedesTime = index + 1 < _tokens.Count && _tokens[index + 1].Kind is not (TimeTokenKind.Word or TimeTokenKind.Offset);
                _scanner.Require(precedesTime && (_isTimeOfDay || _fields.Has(TimeParts.Date)));

                _label = text;
                break;
            default:
                ReadWord(text);
                break;
        }
    }

    private void EndTimeLabel()
    {
        _scanner.Require(_label is null or TimeLabel || _isTimeOfDay);

        _label = null;
    }

    private void ReadCompound(string text, bool mayBeDate)
    {
        if (mayBeDate && _label is null && !_fields.Has(TimeParts.Month | TimeParts.Day))
        {
            _fields.ReadDate(text);
        }
        else if (char.IsAsciiDigit(text[0]) || (_label is not null && !_isTimeOfDay))
        {
            // A Julian day or a packed time, and an offset to the west.
            var sign = text.IndexOf('-', StringComparison.Ordinal);
            _scanner.Require(sign > 0 && !_fields.Has(TimeParts.Time));

            ReadOffset(text[sign..]);
            if (_label is ['j', ..])
            {
                _fields.ReadLabelled(_label, text[..sign]);
                _fields.SetTime(0);
                _label = null;
            }
            else
            {
                EndTimeLabel();
                _fields.ReadPacked(text[..sign], mayBeDate: !_isTimeOfDay);
            }
        }
        else
        {
            SetNamedZone(Zone.Named(text, _context.TimeZones));
        }
    }

    private void ReadNumber(string text, bool mayBeDate)
    {
        var point = text.IndexOf('.', StringComparison.Ordinal);
        (var label, _label) = (_label, null);
        _special = label is null ? _special : null;
        if (label is not (null or TimeLabel))
        {
            _fields.ReadLabelled(label, text);
        }
        else if (label is null && point >= 0 && mayBeDate && !_fields.HasAny(TimeParts.Date))
        {
            _fields.ReadDate(text);
        }
        else if (label is not null || _isTimeOfDay || point > 2 || (text.Length >= 6 && !_fields.Has(TimeParts.Date | TimeParts.Time)))
        {
            _fields.ReadPacked(text, mayBeDate: label is null && !_isTimeOfDay);
        }
        else
        {
            _fields.ReadNumber(text);
        }
    }

    private void ReadOffset(string text)
    {
        SetZone(Zone.Fixed(TryReadOffset(_scanner.Part(text)) ?? throw _scanner.Invalid()));
        _zoneTakesSummer = true;
    }

    private void ReadWord(string word)
    {
        if (ZoneAbbreviations.Find(word, _context.TimeZones) is { } abbreviated)
        {
            SetZone(abbreviated);
            _zoneTakesSummer = ZoneAbbreviations.IsStandardTime(word);
            _fields.Add(_zoneTakesSummer ? TimeParts.None : TimeParts.Summer);
        }
        else if (TimeWords.MonthOf(word) is > 0 and var month)
        {
            _fields.SetMonthName(month);
        }
        else if (TimeWords.IsDayOfWeek(word))
        {
            _scanner.Require(!_isTimeOfDay);

            _fields.Add(TimeParts.DayOfWeek);
        }
        else if (TimeWords.IsLabel(word))
        {
            _label = word;
        }
        else if (!TryReadModifier(word) && !TryReadMoment(word))
        {
            SetNamedZone(Zone.Of(Zone.FindRules(word, _context.TimeZones) ?? throw _scanner.Invalid()));
        }
    }

    private bool TryReadModifier(string word)
    {
        switch (word)
        {
            case "am" or "pm":
                _fields.Add(TimeParts.HalfOfDay);
                _halfOfDay = word;
                return true;
            case "ad" or "bc":
                _fields.Add(TimeParts.Era);
                _isBeforeChrist = word == "bc";
                return true;
            case "dst":
                _fields.Add(TimeParts.Summer);
                _addsSummer = true;
                return true;
            default:
                return word is "at" or "on";
        }
    }

    private bool TryReadMoment(string word)
    {
        // In "epoch today", the second word replaces the first.
        _special = TimeWords.IsKeyword(word) ? null : _special;
        switch (word)
        {
            case "now":
                _fields.SetTime(Calendar.TimeOf(LocalNow));
                if (!_isTimeOfDay)
                {
                    _fields.SetDate(Calendar.DateOf(LocalNow));
                    SetZone(Zone.Fixed(LocalNow - _context.NowUnixMicroseconds));
                }

                return true;
            case "allballs":
                _fields.SetTime(0);
                SetZone(Zone.Utc);
                return true;
            case "today" or "tomorrow" or "yesterday" when !_isTimeOfDay:
                _fields.SetDate(Calendar.DateOf(LocalNow) + word switch { "today" => 0, "tomorrow" => 1, _ => -1 });
                return true;
            case "epoch" or "infinity" or "-infinity" when !_isTimeOfDay:
                _fields.Add(TimeParts.Special);
                _special = word switch { "epoch" => 0, "infinity" => Calendar.Infinity, _ => Calendar.MinusInfinity };
                return true;
            default:
                return false;
        }
    }

    private void SetNamedZone(Zone zone)
    {
        SetZone(zone);
        _zoneNeedsDate = !zone.IsFixed;
    }

    private void SetZone(Zone zone)
    {
        _fields.Add(TimeParts.Zone);
        _zone = zone;
    }

    private void Finish()
    {
        _date = _fields.ToDate(_isBeforeChrist);
        if (_halfOfDay is not null)
        {
            _fields.RequireInRange(_fields.Hour <= 12);

            _fields.Hour = (_fields.Hour % 12) + (_halfOfDay == "pm" ? 12 : 0);
        }

        _scanner.Require(!_addsSummer || _zoneTakesSummer || _special is not null);
    }
}
