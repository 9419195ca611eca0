namespace OrleansGeo.Expressions;

/// <summary>Reads a text by a pattern of <c>to_char</c>, for <c>to_date</c> and <c>to_timestamp</c>.</summary>
internal sealed class PatternReader
{
    private static readonly string[] s_months = [.. Calendar.MonthNames];
    private static readonly string[] s_days = [.. Calendar.DayNames];
    private static readonly string[] s_shortMonths = Array.ConvertAll(s_months, static name => name[..3]);
    private static readonly string[] s_shortDays = Array.ConvertAll(s_days, static name => name[..3]);

    // A numeral comes before the shorter ones with which it begins.
    private static readonly string[] s_romanMonths = ["XII", "XI", "X", "IX", "VIII", "VII", "VI", "V", "IV", "III", "II", "I"];

    private readonly string _text;
    private readonly List<PatternPart> _parts;
    private readonly PatternValues _values;
    private int _position;
    private int _index;
    private bool _isExact;

    // The spaces that were skipped although the pattern had no place for them.
    private int _spareSpaces;

    private PatternReader(string text, string pattern) => (_text, _parts, _values) = (text, TimePattern.Split(pattern), new(text));

    private PatternPart Part => _parts[_index];

    private char Next => _position < _text.Length ? _text[_position] : '\0';

    // Only a number that another follows directly has a fixed width.
    private bool IsDelimited => Part.IsCompact || Part.HasOrdinal || _index + 1 == _parts.Count || !_parts[_index + 1].BeginsWithDigit;

    public static PatternValues Read(string text, string pattern)
    {
        var reader = new PatternReader(text, pattern);
        for (; reader._index < reader._parts.Count && reader._position < text.Length; reader._index++)
        {
            reader.ReadPart();
        }

        return reader._values;
    }

    private static SqlException Invalid(string message) => new(SqlStates.InvalidDatetimeFormat, message);

    private static bool IsSpace(char next) => next is ' ' or (>= '\t' and <= '\r');

    private static bool IsSeparator(char next) => IsSpace(next) || (next is > ' ' and <= '~' && !char.IsAsciiLetterOrDigit(next));

    private void ReadPart()
    {
        if (!_isExact && Part.Keyword != "FX" && (Part.Keyword is not null || _index == 0))
        {
            _spareSpaces += SkipSpaces();
        }

        if (Part.Keyword is { } keyword)
        {
            _values.NoteCalendar(keyword);
            ReadField(keyword);
            _spareSpaces = _isExact ? 0 : SkipSpaces();
        }
        else if (!_isExact && !Part.IsQuoted && IsSeparator(Part.Spelling[0]))
        {
            (_position, _spareSpaces) = IsSeparator(Next) ? (_position + 1, _spareSpaces) : (_position, _spareSpaces - 1);
        }
        else if (!_isExact && _spareSpaces > 0)
        {
            _spareSpaces--;
        }
        else
        {
            SkipCharacter();
        }
    }

    private void ReadField(string keyword)
    {
        switch (keyword)
        {
            case "FX":
                _isExact = true;
                break;
            case "TZ" or "OF":
                throw new SqlException(SqlStates.FeatureNotSupported, $"formatting field \"{Part.Spelling}\" is only supported in to_char");
            case "AM" or "PM" or "A.M." or "P.M.":
                Set(PatternField.Afternoon, ReadWord(keyword.Length == 2 ? ["AM", "PM"] : ["A.M.", "P.M."]));
                _values.HasHalfDays = true;
                break;
            case "AD" or "BC" or "A.D." or "B.C.":
                Set(PatternField.BeforeChrist, ReadWord(keyword.Length == 2 ? ["AD", "BC"] : ["A.D.", "B.C."]));
                break;
            case "MONTH" or "MON":
                Set(PatternField.Month, ReadWord(keyword == "MON" ? s_shortMonths : s_months) + 1);
                break;
            case "RM":
                Set(PatternField.Month, 12 - ReadWord(s_romanMonths));
                break;
            case "DAY" or "DY":
                Set(PatternField.DayOfWeek, ReadWord(keyword == "DY" ? s_shortDays : s_days));
                _values[PatternField.DayOfWeek]++;
                break;
            case "TZH":
                var isWest = Next is '+' or '-' or ' ' ? _text[_position++] == '-' : _spareSpaces > 0 && _text[_position - 1] == '-';
                _values.OffsetSign = isWest ? -1 : 1;
                Set(PatternField.OffsetHours, ReadNumber(2).Value);
                break;
            default:
                ReadNumeric(keyword);
                for (var letters = Part.HasOrdinal ? 2 : 0; letters > 0; letters--)
                {
                    SkipCharacter();
                }

                break;
        }
    }

    private void ReadNumeric(string keyword)
    {
        switch (keyword)
        {
            case "Y,YYY":
                SkipSpaces();
                var thousands = ReadDigits(int.MaxValue) ?? throw WrongValue();
                if (Next != ',')
                {
                    throw WrongValue();
                }

                _position++;
                Set(PatternField.Year, (thousands * 1000) + (ReadDigits(3) ?? throw WrongValue()));
                _values.YearDigits = 4;
                break;
            case ['Y', ..] or "IYYY" or "IYY" or "IY" or "I":
                var (year, length) = ReadNumber(keyword.Length);
                Set(PatternField.Year, year);
                _values[PatternField.Year] = keyword.Length == 4 || length >= 4 ? year : NearestTo2020(year);
                _values.YearDigits = keyword.Length;
                break;
            case "MS" or "US" or ['F', 'F', _]:
                var width = keyword switch { "MS" => 3, "US" => 6, _ => keyword[2] - '0' };
                var (fraction, digits) = ReadNumber(width);
                var (unit, places) = keyword == "MS" ? (PatternField.Millisecond, 3) : (PatternField.Microsecond, 6);
                Set(unit, fraction);
                _values[unit] *= (long)Math.Pow(10, Math.Max(0, places - digits));
                _values.SecondDigits = keyword[0] == 'F' ? width : _values.SecondDigits;
                break;
            case "ID":
                Set(PatternField.DayOfWeek, ReadNumber(1).Value);
                _values[PatternField.DayOfWeek] = _values[PatternField.DayOfWeek] + 1 is <= 7 and var day ? day : 1;
                break;
            case "Q":
                ReadNumber(1);
                break;
            default:
                var (field, digitsOfField) = FieldOf(keyword);
                Set(field, ReadNumber(digitsOfField).Value);
                _values.HasHalfDays |= keyword is "HH" or "HH12";
                _values.OffsetSign ??= keyword == "TZM" ? 1 : null;
                break;
        }

        static long NearestTo2020(long year) => year + year switch { < 70 => 2000, < 100 => 1900, < 520 => 2000, < 1000 => 1000, _ => 0 };
    }

    private static (PatternField Field, int Digits) FieldOf(string keyword) => keyword switch
    {
        "HH" or "HH12" or "HH24" => (PatternField.Hour, 2),
        "MI" => (PatternField.Minute, 2),
        "SS" => (PatternField.Second, 2),
        "SSSS" or "SSSSS" => (PatternField.SecondOfDay, keyword.Length),
        "TZM" => (PatternField.OffsetMinutes, 2),
        "MM" => (PatternField.Month, 2),
        "DD" => (PatternField.Day, 2),
        "DDD" or "IDDD" => (PatternField.DayOfYear, 3),
        "D" => (PatternField.DayOfWeek, 1),
        "WW" or "IW" => (PatternField.Week, 2),
        "W" => (PatternField.WeekOfMonth, 1),
        "CC" => (PatternField.Century, 2),
        _ => (PatternField.Julian, 1),
    };

    // As in PostgreSQL, a repeated field is compared as it is written, before it is scaled.
    private void Set(PatternField field, long value)
    {
        if (_values[field] != 0 && _values[field] != value)
        {
            throw Invalid($"conflicting values for \"{Part.Spelling}\" field in formatting string");
        }

        _values[field] = value;
    }

    private int ReadWord(string[] words)
    {
        var found = Array.FindIndex(words, word => _text.AsSpan(_position).StartsWith(word, StringComparison.OrdinalIgnoreCase));
        if (found < 0)
        {
            throw WrongValue();
        }

        _position += words[found].Length;
        return found;
    }

    // The length includes a sign, and spaces before the number.
    private (long Value, int Length) ReadNumber(int width)
    {
        var start = _position;
        var first = start + SkipSpaces();
        if (!IsDelimited && _text.Length - first < width)
        {
            throw Invalid($"source string too short for \"{Part.Spelling}\" formatting field");
        }

        var value = ReadDigits(IsDelimited ? int.MaxValue : width);
        if (value is null ? first == start || IsDelimited : !IsDelimited && _position - first < width)
        {
            throw WrongValue();
        }

        return (value ?? 0, _position - start);
    }

    // Returns null, and takes nothing, if no number comes next.
    private long? ReadDigits(int lengthMax)
    {
        var (start, sign, value) = (_position, Next == '-' ? -1 : 1, default(long?));
        for (_position += Next is '+' or '-' ? 1 : 0; char.IsAsciiDigit(Next) && _position - start < lengthMax; _position++)
        {
            value = ((value ?? 0) * 10) + Next - '0';
            if (value > int.MaxValue)
            {
                throw new SqlException(SqlStates.DatetimeOverflow, $"value for \"{Part.Spelling}\" in source string is out of range");
            }
        }

        _position = value is null ? start : _position;
        return sign * value;
    }

    private int SkipSpaces()
    {
        var start = _position;
        while (IsSpace(Next))
        {
            _position++;
        }

        return _position - start;
    }

    private void SkipCharacter() => _position = Math.Min(_text.Length, _position + (char.IsHighSurrogate(Next) ? 2 : 1));

    private SqlException WrongValue() => Invalid($"invalid value \"{ValueLimits.Excerpt(_text[_position..])}\" for \"{Part.Spelling}\"");
}
