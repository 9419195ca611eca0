using System.Globalization;

namespace OrleansGeo;

/// <summary>Writes durations for people.</summary>
internal static class DurationText
{
    /// <summary>Returns whole seconds in the largest unit that divides them, such as "90 minutes" or "7 days".</summary>
    public static string Of(TimeSpan time)
    {
        var seconds = (long)time.TotalSeconds;
        var (size, unit) = seconds % 86_400 == 0 ? (86_400, "day")
            : seconds % 3_600 == 0 ? (3_600, "hour")
            : seconds % 60 == 0 ? (60, "minute") : (1, "second");
        return string.Create(CultureInfo.InvariantCulture, $"{seconds / size} {unit}{(seconds == size ? "" : "s")}");
    }
}
