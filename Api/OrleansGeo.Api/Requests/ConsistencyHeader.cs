using System.Globalization;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Parses <c>Geo-Consistency: strong | bounded;max-ms=N | exact;ms=N | at;ts=T</c>. The last three forms may end with <c>;local-only</c>. T
/// is the text of a version or an RFC 3339 time. An unknown level is an error, because a read with a silently weaker level would return
/// wrong data.
/// </summary>
internal static class ConsistencyHeader
{
    /// <summary>The name of the header.</summary>
    public const string Name = "Geo-Consistency";

    /// <summary>The expected values, for error messages.</summary>
    public const string Expected = "strong, bounded;max-ms=N, exact;ms=N or at;ts=T, the last three optionally with ;local-only";

    // A hundred years: no history is longer, and sums of milliseconds cannot overflow an int64.
    private const long StalenessMsMax = 3_155_760_000_000;

    /// <summary>Parses the header's value. Returns false if it is invalid.</summary>
    public static bool TryParse(string text, out ReadBound bound)
    {
        bound = ReadBound.Strong;
        var parts = text.Split(';', StringSplitOptions.TrimEntries);
        if (parts is ["strong"])
        {
            return true;
        }

        var local = parts.Length == 3 && parts[2] == "local-only";
        if (parts.Length != 2 && !local)
        {
            return false;
        }

        switch (parts[0])
        {
            case "bounded" when TryMillis(parts[1], "max-ms=", out var most):
                bound = new ReadBound.Bounded(most, local);
                return true;
            case "exact" when TryMillis(parts[1], "ms=", out var exactly):
                bound = new ReadBound.Exact(exactly, local);
                return true;
            case "at" when parts[1].StartsWith("ts=", StringComparison.Ordinal) && TryTimestamp(parts[1].AsSpan(3), out var timestamp):
                bound = new ReadBound.At(timestamp, local);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Parses the text of a version or an RFC 3339 time. A time stands for the start of its millisecond.</summary>
    public static bool TryTimestamp(ReadOnlySpan<char> text, out HlcTimestamp timestamp)
    {
        if (HlcTimestamp.TryParse(text, out timestamp))
        {
            return true;
        }

        if (!DatumTime.TryParse(text, out var instant))
        {
            return false;
        }

        var (seconds, nanos) = instant.AsTimestamp();
        timestamp = HlcTimestamp.FromMillis((seconds * 1000) + (nanos / 1_000_000));
        return true;
    }

    private static bool TryMillis(string part, string name, out long millis)
    {
        millis = 0;
        return part.StartsWith(name, StringComparison.Ordinal)
            && long.TryParse(part.AsSpan(name.Length), NumberStyles.None, CultureInfo.InvariantCulture, out millis)
            && millis <= StalenessMsMax;
    }
}
