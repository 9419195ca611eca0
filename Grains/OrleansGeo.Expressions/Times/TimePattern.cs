using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>A keyword of a pattern with its modifiers, or one character that stands for itself.</summary>
/// <param name="Keyword">In upper case; null for a character.</param>
/// <param name="Spelling">The keyword as it is written, or the character.</param>
internal readonly record struct PatternPart(string? Keyword, string Spelling)
{
    public bool IsQuoted { get; init; }

    public bool IsCompact { get; init; }

    public bool IsTranslated { get; init; }

    public string? Suffix { get; init; }

    public bool HasOrdinal => Suffix is "TH" or "th";

    public bool BeginsWithDigit => Keyword switch
    {
        null => char.IsAsciiDigit(Spelling[0]),
        ['A' or 'B' or 'O' or 'P' or 'R', ..] or "FX" or "DAY" or "DY" or "MON" or "MONTH" or "TZ" or "TZH" => false,
        _ => true,
    };
}

/// <summary>The function <c>to_char</c> for timestamps and intervals.</summary>
internal static class TimePattern
{
    private const int PatternLengthMax = 10_000;
    private const int NameWidth = 9;

    // A keyword comes before the shorter ones with which it begins. Each is also accepted in lower case.
    private static readonly string[] s_keywords =
    [
        "A.D.", "A.M.", "AD", "AM", "B.C.", "BC", "CC", "DAY", "Day", "DDD", "DD", "DY", "Dy", "D", "FF1", "FF2", "FF3", "FF4", "FF5",
        "FF6", "FX", "HH24", "HH12", "HH", "IDDD", "ID", "IW", "IYYY", "IYY", "IY", "I", "J", "MI", "MM", "MONTH", "Month", "MON", "Mon",
        "MS", "OF", "P.M.", "PM", "Q", "RM", "SSSSS", "SSSS", "SS", "TZH", "TZM", "TZ", "US", "WW", "W", "Y,YYY", "YYYY", "YYY",
        "YY", "Y",
    ];

    private static readonly string[] s_romanMonths = ["I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"];

    /// <summary>Formats an instant in a zone, or a local time without one.</summary>
    public static string? Format(long timestamp, string pattern, Zone? zone)
    {
        if (Calendar.IsInfinite(timestamp))
        {
            return null;
        }

        var local = zone?.ToLocal(timestamp) ?? timestamp;
        return Format(pattern, field => OfTime(field, Calendar.TimeOf(local)) ?? OfOffset(field, local - timestamp)
            ?? (field.Keyword == "TZ" ? field.Abbreviation(zone?.AbbreviationAt(timestamp) ?? "") : OfDate(field, Calendar.DateOf(local))));
    }

    public static string? Format(Interval interval, string pattern) =>
        Format(pattern, field => OfTime(field, interval.Microseconds) ?? OfInterval(field, interval));

    public static List<PatternPart> Split(string pattern)
    {
        if (pattern.Length > PatternLengthMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the pattern has more than {PatternLengthMax} characters");
        }

        var parts = new List<PatternPart>();
        for (var rest = pattern.AsSpan(); !rest.IsEmpty;)
        {
            var isCompact = rest.StartsWith("FM") || rest.StartsWith("fm");
            var isTranslated = rest.StartsWith("TM") || rest.StartsWith("tm");
            rest = isCompact || isTranslated ? rest[2..] : rest;
            if (KeywordAt(rest) is not { } keyword)
            {
                rest = AddLiteral(parts, rest);
                continue;
            }

            var spelling = rest[..keyword.Length].ToString();
            rest = rest[keyword.Length..];
            var suffix = rest.StartsWith("TH") || rest.StartsWith("th") || rest.StartsWith("SP") ? rest[..2].ToString() : "";
            rest = rest[suffix.Length..];
            parts.Add(new(keyword.ToUpperInvariant(), spelling) { IsCompact = isCompact, IsTranslated = isTranslated, Suffix = suffix });
        }

        return parts;
    }

    private static string? Format(string pattern, Func<Field, string> print)
    {
        var text = new StringBuilder();
        foreach (var part in Split(pattern))
        {
            if (part.Keyword is null)
            {
                text.Append(part.Spelling);
                continue;
            }

            var field = new Field(part.Keyword, part.Spelling, part.IsCompact, part.IsTranslated);
            var value = print(field);
            var ordinal = part.HasOrdinal ? Ordinal(field, value) : "";
            text.Append(value).Append(part.Suffix is "TH" ? ordinal.ToUpperInvariant() : ordinal);
        }

        return pattern.Length == 0 ? null : text.ToString();
    }

    private static string? KeywordAt(ReadOnlySpan<char> rest)
    {
        foreach (var keyword in s_keywords)
        {
            if (rest.StartsWith(keyword, StringComparison.OrdinalIgnoreCase)
                && (rest.StartsWith(keyword) || !rest[..keyword.Length].ContainsAnyInRange('A', 'Z')))
            {
                return keyword;
            }
        }

        return null;
    }

    private static ReadOnlySpan<char> AddLiteral(List<PatternPart> parts, ReadOnlySpan<char> rest)
    {
        if (rest is not ['"', ..])
        {
            return rest.IsEmpty ? rest : AddCharacter(parts, rest.StartsWith("\\\"") ? rest[1..] : rest, isQuoted: false);
        }

        for (rest = rest[1..]; rest is [not '"', ..];)
        {
            rest = AddCharacter(parts, rest is ['\\', _, ..] ? rest[1..] : rest, isQuoted: true);
        }

        return rest.IsEmpty ? rest : rest[1..];
    }

    private static ReadOnlySpan<char> AddCharacter(List<PatternPart> parts, ReadOnlySpan<char> rest, bool isQuoted)
    {
        var length = rest.Length > 1 && char.IsHighSurrogate(rest[0]) ? 2 : 1;
        parts.Add(new(null, rest[..length].ToString()) { IsQuoted = isQuoted });
        return rest[length..];
    }

    private static string Ordinal(Field field, string number) =>
        number.Length == 0 || !char.IsAsciiDigit(number[^1]) || field.Keyword is "OF" or "TZ" or "TZH" or "TZM" ? ""
        : number is [.., '1', _] ? "th"
        : number[^1] switch { '1' => "st", '2' => "nd", '3' => "rd", _ => "th" };

    private static string? OfTime(Field field, long time) => field.Keyword switch
    {
        "HH24" => field.Number(time / Calendar.Hour, 2),
        "HH12" or "HH" => field.Number(time / Calendar.Hour % 12 is not 0 and var hour ? hour : 12, 2, time <= -Calendar.Hour),
        "MI" => field.Number(time / Calendar.Minute % 60, 2),
        "SS" => field.Number(time / Calendar.Second % 60, 2),
        "SSSS" or "SSSSS" => field.Number(time / Calendar.Second, 1),
        "MS" => Fraction(time, 3),
        "US" => Fraction(time, 6),
        ['F', 'F', var digits] => Fraction(time, digits - '0'),
        "AM" or "PM" => field.Word(time / Calendar.Hour % 24 >= 12 ? "PM" : "AM"),
        "A.M." or "P.M." => field.Word(time / Calendar.Hour % 24 >= 12 ? "P.M." : "A.M."),
        "FX" => "",
        _ => null,
    };

    // A sign takes the place of a digit.
    private static string Fraction(long time, int digits) =>
        time % Calendar.Second / (long)Math.Pow(10, 6 - digits) is var value && value < 0
            ? "-" + (-value).ToString().PadLeft(digits - 1, '0')
            : value.ToString().PadLeft(digits, '0');

    private static string? OfOffset(Field field, long offset) => field.Keyword switch
    {
        "TZH" => $"{(offset < 0 ? '-' : '+')}{Math.Abs(offset) / Calendar.Hour:00}",
        "TZM" => $"{Math.Abs(offset) / Calendar.Minute % 60:00}",
        "OF" => (offset < 0 ? "-" : "+") + field.Number(Math.Abs(offset) / Calendar.Hour, 2)
            + (offset % Calendar.Hour == 0 ? "" : $":{Math.Abs(offset) / Calendar.Minute % 60:00}"),
        _ => null,
    };

    private static string OfDate(Field field, long date)
    {
        var (year, month, day) = Calendar.Split(date);
        return field.Keyword switch
        {
            "AD" or "BC" => field.Word("AD"),
            "A.D." or "B.C." => field.Word("A.D."),
            "CC" => field.Number((year + 99) / 100, 2),
            "Y,YYY" => $"{year / 1000},{year % 1000:000}",
            ['Y', ..] => field.Year(year),
            "IYYY" or "IYY" or "IY" or "I" => field.Year(Calendar.IsoWeek(date).Year),
            "Q" => field.Number((month + 2) / 3, 1),
            "MM" => field.Number(month, 2),
            "MONTH" => field.Name(Calendar.MonthNames[month - 1]),
            "MON" => field.Word(Calendar.MonthNames[month - 1][..3]),
            "RM" => field.Word(s_romanMonths[month - 1]).PadRight(field.IsCompact ? 0 : 4),
            "WW" => field.Number((Calendar.DayOfYear(date) + 6) / 7, 2),
            "W" => field.Number((day + 6) / 7, 1),
            "IW" => field.Number(Calendar.IsoWeek(date).Week, 2),
            "DAY" => field.Name(Calendar.DayNames[Calendar.DayOfWeek(date)]),
            "DY" => field.Word(Calendar.DayNames[Calendar.DayOfWeek(date)][..3]),
            "DDD" => field.Number(Calendar.DayOfYear(date), 3),
            "IDDD" => field.Number(((Calendar.IsoWeek(date).Week - 1) * 7) + Calendar.IsoDayOfWeek(date), 3),
            "DD" => field.Number(day, 2),
            "D" => field.Number(Calendar.DayOfWeek(date) + 1, 1),
            "ID" => field.Number(Calendar.IsoDayOfWeek(date), 1),
            _ => field.Number(date + Calendar.JulianEpoch, 1),
        };
    }

    private static string OfInterval(Field field, Interval interval) => field.Keyword switch
    {
        "YYYY" or "YYY" or "YY" or "Y" => field.Year(interval.Months / 12),
        "MM" => field.Number(interval.Months % 12, 2),
        "DD" when interval.Days >= 0 => field.Number(interval.Days, 2),
        "DD" => field.Number(interval.Days, 1),
        "AD" or "BC" or "A.D." or "B.C." or "MONTH" or "MON" or "DAY" or "DY" or "D" or "ID" or "TZ" or "TZH" or "TZM" or "OF" =>
            throw new SqlException(SqlStates.InvalidDatetimeFormat, "invalid format specification for an interval value"),
        _ => throw SqlException.Unsupported($"the pattern {field.Keyword} of to_char for an interval"),
    };

    private readonly record struct Field(string Keyword, string Spelling, bool IsCompact, bool IsTranslated)
    {
        public string Number(long value, int digits, bool isNegative = false) =>
            IsCompact ? value.ToString() : value.ToString($"D{digits + (isNegative && value >= 0 ? 1 : 0)}");

        public string Year(int year) =>
            Number(Keyword.Length == 4 ? year : year % (int)Math.Pow(10, Keyword.Length), Keyword.Length, year < 0 && Keyword.Length > 1);

        /// <summary>Returns a word in the case in which the keyword is spelled.</summary>
        public string Word(string word) =>
            Spelling == Keyword ? word.ToUpperInvariant() : char.IsLower(Spelling[0]) ? word.ToLowerInvariant() : word;

        public string Abbreviation(string name) => Spelling == Keyword ? name : name.ToLowerInvariant();

        public string Name(string name) => Word(name).PadRight(IsCompact || IsTranslated ? 0 : NameWidth);
    }
}
