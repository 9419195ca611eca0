using System.Globalization;
using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>Converts times to and from RFC 3339 text, in the proleptic Gregorian calendar.</summary>
public static class DatumTime
{
    /// <summary>Describes the expected text, for error messages.</summary>
    public const string Expected = "an RFC 3339 time of the years 1 to 9999 with at most 9 fraction digits, like 2025-03-01T12:30:00.5Z";

    private const int SecondsPerDay = 86_400;

    /// <summary>Returns the time in UTC, without trailing zeros in the fraction.</summary>
    public static string Format(long unixSeconds, int nanos) => DateAndTime(unixSeconds, nanos).Append('Z').ToString();

    /// <summary>Returns a date with its time of day, without trailing zeros in the fraction.</summary>
    public static string FormatDateTime(long seconds, int nanos) => DateAndTime(seconds, nanos).ToString();

    private static StringBuilder DateAndTime(long unixSeconds, int nanos)
    {
        var days = Math.DivRem(unixSeconds - Datum.UnixSecondsMin, SecondsPerDay, out var second);
        var (year, month, day) = DateOnly.FromDayNumber((int)days);
        var text = new StringBuilder(30);
        text.Append(
            CultureInfo.InvariantCulture,
            $"{year:D4}-{month:D2}-{day:D2}T{second / 3600:D2}:{second / 60 % 60:D2}:{second % 60:D2}");
        if (nanos != 0)
        {
            text.Append('.').Append(CultureInfo.InvariantCulture, $"{nanos:D9}");
            while (text[^1] == '0')
            {
                text.Length--;
            }
        }

        return text;
    }

    /// <summary>Reads RFC 3339 text with any offset; false for all other text, including leap seconds.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out Datum instant)
    {
        instant = default;
        if (!TryTakeDateTime(ref text, out var seconds, out var nanos) || !TryOffset(text, out var offsetMinutes))
        {
            return false;
        }

        seconds -= offsetMinutes * 60;
        if (seconds is < Datum.UnixSecondsMin or > Datum.UnixSecondsMax)
        {
            return false;
        }

        instant = Datum.FromTimestamp(seconds, nanos);
        return true;
    }

    /// <summary>Reads a date with a time of day. Text with an offset is refused: dropping the offset would change its meaning.</summary>
    public static bool TryParseDateTime(ReadOnlySpan<char> text, out Datum value)
    {
        var read = TryTakeDateTime(ref text, out var seconds, out var nanos) && text.IsEmpty;
        value = read ? Datum.FromDateTime(seconds, nanos) : default;
        return read;
    }

    /// <summary>Reads a date as year, month and day with hyphens; false for all other text.</summary>
    public static bool TryParseDate(ReadOnlySpan<char> text, out Datum value)
    {
        var read = TryTakeDate(ref text, out var date) && text.IsEmpty;
        value = read ? Datum.FromDate(date) : default;
        return read;
    }

    /// <summary>Returns the text of an infinity; null for other values.</summary>
    internal static string? FormatInfinity(Datum value) => value.InfinitySign switch { > 0 => "infinity", < 0 => "-infinity", _ => null };

    internal static bool TryParseInfinity(DatumType type, ReadOnlySpan<char> text, out Datum value)
    {
        value = text is "infinity" or "-infinity" ? Datum.FromInfinity(type, text[0] == '-' ? -1 : 1) : default;
        return !value.IsNull;
    }

    private static bool TryTakeDate(ref ReadOnlySpan<char> text, out DateOnly date)
    {
        date = default;
        if (text.Length < 10 || text[4] != '-' || text[7] != '-'
            || !TryDigits(text[..4], 1, 9999, out var year)
            || !TryDigits(text[5..7], 1, 12, out var month)
            || !TryDigits(text[8..10], 1, DaysOfMonth(year, month), out var day))
        {
            return false;
        }

        date = new(year, month, day);
        text = text[10..];
        return true;
    }

    private static bool TryTakeDateTime(ref ReadOnlySpan<char> text, out long seconds, out int nanos)
    {
        (seconds, nanos) = (0, 0);
        if (!TryTakeDate(ref text, out var date)
            || text is not ['T' or 't' or ' ', _, _, ':', _, _, ':', _, _, ..]
            || !TryDigits(text[1..3], 0, 23, out var hour)
            || !TryDigits(text[4..6], 0, 59, out var minute)
            || !TryDigits(text[7..9], 0, 59, out var second))
        {
            return false;
        }

        seconds = Datum.UnixSecondsMin + ((long)date.DayNumber * SecondsPerDay) + (hour * 3600) + (minute * 60) + second;
        text = text[9..];
        return TryTakeNanos(ref text, out nanos);
    }

    private static int DaysOfMonth(int year, int month) => month switch
    {
        2 => year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28,
        4 or 6 or 9 or 11 => 30,
        _ => 31,
    };

    private static bool TryTakeNanos(ref ReadOnlySpan<char> rest, out int nanos)
    {
        nanos = 0;
        if (rest is not ['.', ..])
        {
            return true;
        }

        rest = rest[1..];
        var end = rest.IndexOfAnyExceptInRange('0', '9') is >= 0 and var other ? other : rest.Length;
        if (end is < 1 or > 9)
        {
            return false;
        }

        for (var i = 0; i < 9; i++)
        {
            nanos = (nanos * 10) + (i < end ? rest[i] - '0' : 0);
        }

        rest = rest[end..];
        return true;
    }

    private static bool TryOffset(ReadOnlySpan<char> rest, out int minutes)
    {
        minutes = 0;
        if (rest is ['Z'] or ['z'])
        {
            return true;
        }

        if (rest.Length != 6 || rest[0] is not ('+' or '-') || rest[3] != ':'
            || !TryDigits(rest[1..3], 0, 23, out var hours) || !TryDigits(rest[4..], 0, 59, out minutes))
        {
            return false;
        }

        minutes += hours * 60;
        minutes = rest[0] == '-' ? -minutes : minutes;
        return true;
    }

    private static bool TryDigits(ReadOnlySpan<char> text, int min, int max, out int value)
    {
        value = 0;
        foreach (var c in text)
        {
            if (!char.IsAsciiDigit(c))
            {
                return false;
            }

            value = (value * 10) + (c - '0');
        }

        return value >= min && value <= max;
    }
}
