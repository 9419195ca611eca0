using System.Globalization;

namespace OrleansGeo.Files.Values;

/// <summary>The time zone of the option <c>timeZone</c>. A named one has the rules that SQL uses.</summary>
/// <param name="Name">The name, for messages.</param>
/// <param name="OffsetAt">Returns the offset east of Greenwich at an instant. Both are in seconds.</param>
internal sealed record FileZone(string Name, Func<long, int> OffsetAt)
{
    private const int SecondsPerDay = 86_400;

    /// <summary>Returns a zone by its name or offset; null if there is none. In a query, a plus sign may have become a space.</summary>
    public static FileZone? Find(string name)
    {
        if (name is ['+' or '-' or ' ', .. var rest]
            && TimeSpan.TryParseExact(rest, @"hh\:mm", CultureInfo.InvariantCulture, out var offset))
        {
            var seconds = (int)(name[0] == '-' ? -offset : offset).TotalSeconds;
            return offset.TotalHours > 14 ? null : new(name, _ => seconds);
        }

        // UTC also works on a system without a tz database.
        return name.Equals("UTC", StringComparison.OrdinalIgnoreCase) ? new("UTC", static _ => 0)
            : TimeZoneFiles.OfSystem.Find(name) is { } rules ? new(rules.Name, instant => rules.PeriodAt(instant).OffsetSeconds)
            : null;
    }

    /// <summary>Returns the instants of a local time, ascending: none if the clocks skip the time, and two if they repeat it.</summary>
    public long[] InstantsAt(long localSeconds)
    {
        var (before, after) = (OffsetAt(localSeconds - SecondsPerDay), OffsetAt(localSeconds + SecondsPerDay));
        long[] candidates = before == after ? [localSeconds - before] : [localSeconds - before, localSeconds - after];
        return Array.FindAll(candidates, instant => instant + OffsetAt(instant) == localSeconds);
    }

    /// <summary>Returns the date and the time that the clocks show at a time with an offset; null if there are none.</summary>
    public (string Date, string Time)? ToLocal(string date, string time, string offset)
    {
        if (!DatumTime.TryParse($"{date}T{time}{offset}", out var instant))
        {
            return null;
        }

        var (seconds, nanos) = instant.AsTimestamp();
        seconds += OffsetAt(seconds);
        return seconds is >= Datum.UnixSecondsMin and <= Datum.UnixSecondsMax
            && DatumTime.FormatDateTime(seconds, nanos).Split('T') is [var localDate, var localTime] ? (localDate, localTime) : null;
    }
}
