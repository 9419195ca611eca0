using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Tables;

/// <summary>Converts <c>interval</c> and <c>time</c>, which travel as the text that PostgreSQL prints. SQL has only microseconds.</summary>
internal static partial class SqlTimes
{
    public static string TextOf(TimeOnly time) => time.ToString("HH:mm:ss.ffffff", CultureInfo.InvariantCulture);

    public static string TextOf(TimeSpan span) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(span < TimeSpan.Zero ? "-" : "")}{Math.Abs(span.Ticks / TimeSpan.TicksPerHour)}:{span:mm\\:ss\\.ffffff}");

    /// <summary>Reads a time of day.</summary>
    /// <exception cref="FormatException">The text is another value, or 24:00:00.</exception>
    public static TimeOnly ParseTime(string text)
    {
        // .NET would read it as 00:00:00.
        if (text.StartsWith("24:", StringComparison.Ordinal))
        {
            throw new FormatException("a TimeOnly ends before 24:00:00");
        }

        return TimeOnly.ParseExact(text, "HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture);
    }

    /// <summary>Reads an interval or a time of day. A day has 24 hours.</summary>
    /// <exception cref="FormatException">The text is another value, or has months.</exception>
    /// <exception cref="OverflowException">The interval is too long.</exception>
    public static TimeSpan ParseInterval(string text)
    {
        if (Interval().Match(text) is not { Success: true, Length: > 0, Groups: var parts })
        {
            throw new FormatException("a TimeSpan needs an interval without months and years, whose length varies");
        }

        var clock = (Number("hours") * TimeSpan.TicksPerHour) + (Number("minutes") * TimeSpan.TicksPerMinute)
            + (Number("seconds") * TimeSpan.TicksPerSecond);
        return new((long)((Number("days") * TimeSpan.TicksPerDay) + (parts["sign"].Value == "-" ? -clock : clock)));

        decimal Number(string name) => parts[name].Success ? decimal.Parse(parts[name].Value, CultureInfo.InvariantCulture) : 0;
    }

    [GeneratedRegex(
        "^((?<days>-?[0-9]+) days? ?)?((?<sign>[+-]?)(?<hours>[0-9]+):(?<minutes>[0-9]{2}):(?<seconds>[0-9.]+))?$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Interval();
}
