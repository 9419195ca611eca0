namespace OrleansGeo.Expressions;

/// <summary>
/// Reads the forms that drivers and dumps write, without allocating. No setting changes their meaning. For all other texts, also wrong
/// ones, the result is null, and <see cref="DateTimeParser"/> decides.
/// </summary>
internal static class IsoTimes
{
    private const int DateLength = 10;
    private const int ClockLength = 8;

    /// <summary>Reads <c>2024-01-31</c>.</summary>
    public static long? TryReadDate(ReadOnlySpan<char> text) => text is [_, _, _, _, '-', _, _, '-', _, _]
        && Digits(text[..4]) is > 0 and var year && Digits(text[5..7]) is >= 1 and <= 12 and var month
        && Digits(text[8..]) is >= 1 and var day && day <= Calendar.DaysInMonth(year, month)
            ? Calendar.Date(year, month, day)
            : null;

    /// <summary>Reads <c>23:59:59</c>, with up to six decimals.</summary>
    public static long? TryReadTime(ReadOnlySpan<char> text)
    {
        if (text is not [_, _, ':', _, _, ':', _, _, .. var rest] || rest is not ([] or ['.', .. { Length: >= 1 and <= 6 }]))
        {
            return null;
        }

        var (hour, minute, second) = (Digits(text[..2]), Digits(text[3..5]), Digits(text[6..8]));
        var fraction = rest.IsEmpty ? 0 : Digits(rest[1..]);
        for (var digits = rest.Length - 1; digits < SqlType.SecondDigitsMax; digits++)
        {
            fraction *= 10;
        }

        return hour is >= 0 and < 24 && minute is >= 0 and < 60 && second is >= 0 and < 60 && fraction >= 0
            ? (hour * Calendar.Hour) + (minute * Calendar.Minute) + (second * Calendar.Second) + fraction
            : null;
    }

    /// <summary>Reads a date and a time, which may end with <c>Z</c>, <c>+01</c> or <c>+01:00</c>.</summary>
    public static (long Local, Zone? Zone)? TryReadTimestamp(ReadOnlySpan<char> text)
    {
        if (text.Length <= DateLength + ClockLength || text[DateLength] is not (' ' or 'T')
            || TryReadDate(text[..DateLength]) is not { } date)
        {
            return null;
        }

        text = text[(DateLength + 1)..];
        var end = text.IndexOfAny('+', '-', 'Z') is >= 0 and var found ? found : text.Length;
        var offset = text[end..];
        var (hours, minutes) = offset switch
        {
            [] or ['Z'] => (0, 0),
            ['+' or '-', _, _] => (Digits(offset[1..]), 0),
            ['+' or '-', _, _, ':', _, _] => (Digits(offset[1..3]), Digits(offset[4..])),
            _ => (-1, 0),
        };
        if (TryReadTime(text[..end]) is not { } time || hours is < 0 or > 15 || minutes is < 0 or > 59)
        {
            return null;
        }

        var east = (hours * Calendar.Hour) + (minutes * Calendar.Minute);
        return (Calendar.MidnightOf(date) + time, offset.IsEmpty ? null : Zone.Fixed(offset[0] == '-' ? -east : east));
    }

    // Returns -1 if a character is not a digit.
    private static int Digits(ReadOnlySpan<char> text)
    {
        var value = 0;
        foreach (var digit in text)
        {
            value = value >= 0 && char.IsAsciiDigit(digit) ? (value * 10) + digit - '0' : -1;
        }

        return value;
    }
}
