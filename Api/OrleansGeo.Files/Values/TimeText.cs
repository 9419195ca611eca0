using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Values;

/// <summary>A date, and perhaps a time and an offset, each in the form of RFC 3339.</summary>
/// <param name="Date">The date with the day first, and with the month first.</param>
/// <param name="Time">The time of day; null if the text has none.</param>
/// <param name="Offset">The offset from UTC; null if the text has none.</param>
/// <param name="HasPoints">True for a date such as 01.02.2024. Where dates have points, the day is first.</param>
internal sealed record TimeParts(Readings Date, string? Time, string? Offset, bool HasPoints)
{
    /// <summary>True for a date such as 17-06-19 or 6/19/17, in which no number has four digits.</summary>
    public bool HasOnlyShortNumbers { get; init; }

    /// <summary>A date of only short numbers, read with the year first; null if that reading is invalid.</summary>
    public string? YearFirst { get; init; }
}

/// <summary>The way to read years with two digits.</summary>
/// <param name="From">The first of the hundred years that they stand for.</param>
/// <param name="AreFirst">True if they are before the month and the day.</param>
internal readonly record struct ShortYears(int From, bool AreFirst)
{
    /// <summary>The first year of PostgreSQL and of Unix.</summary>
    public const int UsualFrom = 1970;

    public int YearOf(int digits) => From + ((digits + 100 - (From % 100)) % 100);
}

/// <summary>Reads dates and times as people write them. The century of a year with two digits is never guessed.</summary>
internal static partial class TimeText
{
    public const string Midnight = "00:00:00";

    private const int CharsMax = 80;
    private static readonly string[] s_months = CultureInfo.InvariantCulture.DateTimeFormat.MonthNames;

    /// <summary>Returns the parts of a text; null if it is not a date.</summary>
    public static TimeParts? Read(string text, ShortYears? shortYears = null)
    {
        if (text.Length > CharsMax || DateAndTime().Match(text) is not { Success: true, Groups: var parts }
            || (parts["year"].Length == 2 && shortYears is null))
        {
            return null;
        }

        var isShort = parts["year"].Length == 2;
        var year = isShort ? shortYears!.Value.YearOf(Number(parts["year"])) : Number(parts["year"]);
        var (first, second) = parts["first"].Success
            ? (Number(parts["first"]), Number(parts["second"]))
            : (Number(parts["day"]), parts["name"].Success ? MonthOf(parts["name"].Value) : Number(parts["month"]));
        var dayFirst = DateOf(year, second, first);
        var date = new Readings(dayFirst, parts["first"].Success ? DateOf(year, first, second) : dayFirst);
        var yearFirst = isShort && parts["first"].Length == 2
            ? DateOf(shortYears!.Value.YearOf(first), second, Number(parts["year"]))
            : null;
        if (isShort && parts["first"].Success && shortYears!.Value.AreFirst)
        {
            date = new(yearFirst, yearFirst);
        }

        var time = parts["hour"].Success ? TimeOf(parts) : null;
        var offset = parts["sign"].Success ? $"{parts["sign"]}{Number(parts["hours"]):D2}:{Number(parts["minutes"]):D2}"
            : parts["utc"].Success ? "Z"
            : null;
        return date.Possible == Reading.None || (parts["hour"].Success && time is null)
            ? null
            : new(date, time, offset, parts["separator"].Value == ".")
            {
                HasOnlyShortNumbers = isShort && parts["first"].Success,
                YearFirst = yearFirst,
            };
    }

    /// <summary>Whether a text is a date only with a year of two digits, in any place.</summary>
    public static bool HasShortYear(string text) => Read(text) is null
        && (Read(text, new(ShortYears.UsualFrom, AreFirst: false)) ?? Read(text, new(ShortYears.UsualFrom, AreFirst: true))) is not null;

    /// <summary>Returns the time since midnight of a text such as 8:30 or 1:05:01.5 PM; null for other texts.</summary>
    public static (long Seconds, int Nanos)? ReadTimeOfDay(string text)
    {
        if (text is "24:00")
        {
            return (24 * 60 * 60, 0);
        }

        return Read($"1970-01-01 {text}") is { Time: { } time, Offset: null }
            && DatumTime.TryParseDateTime($"1970-01-01T{time}", out var read) ? read.AsDateTime() : null;
    }

    private static int Number(Group digits) => digits.Success ? int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0;

    private static int MonthOf(string name) =>
        1 + Array.FindIndex(s_months, month => month.StartsWith(name, StringComparison.OrdinalIgnoreCase));

    private static string? DateOf(int year, int month, int day) =>
        year is >= 1 and <= 9999 && month is >= 1 and <= 12 && day >= 1 && day <= DateTime.DaysInMonth(year, month)
            ? $"{year:D4}-{month:D2}-{day:D2}"
            : null;

    private static string? TimeOf(GroupCollection parts)
    {
        var (hour, minute, second) = (Number(parts["hour"]), Number(parts["minute"]), Number(parts["seconds"]));
        if (parts["half"].Success)
        {
            hour = hour is < 1 or > 12 ? 24 : (hour % 12) + (parts["half"].Value is "p" or "P" ? 12 : 0);
        }

        var fraction = parts["fraction"].Value.TrimEnd('0');
        return hour > 23 || minute > 59 || second > 59
            ? null
            : $"{hour:D2}:{minute:D2}:{second:D2}{(fraction.Length == 0 ? "" : ".")}{fraction}";
    }

    [GeneratedRegex("""
        ^\s* (?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,?\s+)?
        (?: (?<year>[0-9]{4}) (?<between>[-/.]) (?<month>[0-9]{1,2}) \k<between> (?<day>[0-9]{1,2})
          | (?<year>[0-9]{4}) 年 (?<month>[0-9]{1,2}) 月 (?<day>[0-9]{1,2}) 日
          | (?<year>(?:19|20)[0-9]{2}) (?<month>[0-9]{2}) (?<day>[0-9]{2})
          | (?<first>[0-9]{1,2}) (?<separator>[-/.]) \s? (?<second>[0-9]{1,2}) \k<separator> \s? (?<year>(?:[0-9]{2}){1,2})
          | (?<day>[0-9]{1,2}) (?:st|nd|rd|th|\.)? [-\s] (?<name>[a-z]{3,9}) \.? ,? [-\s] (?<year>(?:[0-9]{2}){1,2})
          | (?<name>[a-z]{3,9}) \.? \s (?<day>[0-9]{1,2}) (?:st|nd|rd|th)? ,? \s (?<year>(?:[0-9]{2}){1,2}) )
        (?: (?:T|,?\s+) (?<hour>[0-9]{1,2}) : (?<minute>[0-9]{2}) (?: : (?<seconds>[0-9]{2}) (?:[.,](?<fraction>[0-9]{1,9}))? )?
          (?: \s? (?<half>[ap]) m )? \s? (?<utc>Z|UTC|GMT)? (?: (?<sign>[-+]) (?<hours>[0-9]{2}) (?: :? (?<minutes>[0-9]{2}) )? )? )?
        \s*$
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex DateAndTime();
}
