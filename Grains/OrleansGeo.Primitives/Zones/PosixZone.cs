using System.Buffers;
using System.Globalization;

namespace OrleansGeo.Primitives;

/// <summary>A rule of POSIX for all years, such as <c>GMT-02:00</c> or <c>CET-1CEST,M3.5.0,M10.5.0/3</c>. It counts westwards.</summary>
internal sealed class PosixZone
{
    public const int LengthMax = 256;

    private const int SecondsPerHour = 3600;
    private const int SecondsPerDay = 86_400;
    private const int HoursMax = 167;

    // The dates and the days of the week repeat after 400 years.
    private const long CycleSeconds = 146_097L * SecondsPerDay;

    // The changes of a rule that names none are those of the United States.
    private const string UsualChanges = ",M3.2.0,M11.1.0";

    private static readonly SearchValues<char> s_endOfName = SearchValues.Create("0123456789,+-");
    private static readonly int s_epochDay = new DateOnly(1970, 1, 1).DayNumber;

    private readonly (ZonePeriod Period, YearlyChange Start, YearlyChange End)? _summer;

    private PosixZone(ZonePeriod standard, (ZonePeriod, YearlyChange, YearlyChange)? summer) => (Standard, _summer) = (standard, summer);

    public ZonePeriod Standard { get; }

    public bool HasSummer => _summer is not null;

    /// <summary>Returns null unless the text is such a rule.</summary>
    public static PosixZone? Read(ReadOnlySpan<char> text)
    {
        if (text.Length > LengthMax || ReadName(ref text) is not { } name || -ReadSeconds(ref text) is not { } offset)
        {
            return null;
        }

        if (text.IsEmpty)
        {
            return new(new(offset, name), summer: null);
        }

        if (ReadName(ref text) is not { Length: > 0 } summerName
            || (text is [] or [',', ..] ? offset + SecondsPerHour : -ReadSeconds(ref text)) is not { } summerOffset)
        {
            return null;
        }

        text = text.IsEmpty ? UsualChanges : text;
        return ReadChange(ref text) is { } start && ReadChange(ref text) is { } end && text.IsEmpty
            ? new(new(offset, name), (new(summerOffset, summerName), start, end))
            : null;
    }

    public ZonePeriod PeriodAt(long unixSeconds)
    {
        if (_summer is not var (summer, first, last))
        {
            return Standard;
        }

        var seconds = unixSeconds % CycleSeconds;
        var sinceYearOne = ((long)s_epochDay * SecondsPerDay) + seconds + Standard.OffsetSeconds;
        var year = DateOnly.FromDayNumber((int)(sinceYearOne / SecondsPerDay)).Year;
        var (start, end) = (first.LocalSecondsIn(year) - Standard.OffsetSeconds, last.LocalSecondsIn(year) - summer.OffsetSeconds);
        var isSummer = start < end ? seconds >= start && seconds < end : seconds >= start || seconds < end;
        return isSummer ? summer : Standard;
    }

    private static bool Take(ref ReadOnlySpan<char> text, char expected)
    {
        var isFound = text.StartsWith(expected);
        text = isFound ? text[1..] : text;
        return isFound;
    }

    // A negative length stands for the whole text.
    private static string TakeFirst(ref ReadOnlySpan<char> text, int length)
    {
        var taken = (length < 0 ? text : text[..length]).ToString();
        text = text[taken.Length..];
        return taken;
    }

    private static string? ReadName(ref ReadOnlySpan<char> text)
    {
        if (!Take(ref text, '<'))
        {
            return TakeFirst(ref text, text.IndexOfAny(s_endOfName));
        }

        var name = TakeFirst(ref text, text.IndexOf('>'));
        return Take(ref text, '>') ? name : null;
    }

    private static int? ReadSeconds(ref ReadOnlySpan<char> text)
    {
        var sign = !Take(ref text, '+') && Take(ref text, '-') ? -1 : 1;
        var seconds = ReadNumber(ref text, 0, HoursMax) * SecondsPerHour;
        if (Take(ref text, ':'))
        {
            seconds += ReadNumber(ref text, 0, 59) * 60;
            seconds += Take(ref text, ':') ? ReadNumber(ref text, 0, 60) : 0;
        }

        return sign * seconds;
    }

    private static int? ReadNumber(ref ReadOnlySpan<char> text, int least, int greatest) =>
        int.TryParse(TakeFirst(ref text, text.IndexOfAnyExceptInRange('0', '9')), CultureInfo.InvariantCulture, out var number)
        && number >= least && number <= greatest ? number : null;

    private static YearlyChange? ReadChange(ref ReadOnlySpan<char> text) => Take(ref text, ',') && ReadDay(ref text) is { } dateIn
        && (Take(ref text, '/') ? ReadSeconds(ref text) : 2 * SecondsPerHour) is { } time ? new(dateIn, time) : null;

    // Jn never counts February 29, and a plain n counts all days from 0. Week 5 of a month is its last.
    private static Func<int, DateOnly>? ReadDay(ref ReadOnlySpan<char> text)
    {
        if (Take(ref text, 'J'))
        {
            return ReadNumber(ref text, 1, 365) is { } day
                ? year => day < 60 ? new DateOnly(year, 1, 1).AddDays(day - 1) : new DateOnly(year, 3, 1).AddDays(day - 60)
                : null;
        }

        if (!Take(ref text, 'M'))
        {
            return ReadNumber(ref text, 0, 365) is { } days ? year => new DateOnly(year, 1, 1).AddDays(days) : null;
        }

        return ReadNumber(ref text, 1, 12) is { } month && Take(ref text, '.') && ReadNumber(ref text, 1, 5) is { } week
            && Take(ref text, '.') && ReadNumber(ref text, 0, 6) is { } dayOfWeek
            ? year => DateInWeek(year, month, week, dayOfWeek)
            : null;
    }

    private static DateOnly DateInWeek(int year, int month, int week, int dayOfWeek)
    {
        var first = new DateOnly(year, month, 1);
        var date = first.AddDays(((dayOfWeek - (int)first.DayOfWeek + 7) % 7) + (7 * (week - 1)));
        return date.Month == month ? date : date.AddDays(-7);
    }

    private sealed record YearlyChange(Func<int, DateOnly> DateIn, int Seconds)
    {
        public long LocalSecondsIn(int year) => ((long)(DateIn(year).DayNumber - s_epochDay) * SecondsPerDay) + Seconds;
    }
}
