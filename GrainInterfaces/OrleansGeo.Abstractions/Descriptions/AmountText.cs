using System.Globalization;

namespace OrleansGeo;

/// <summary>Writes amounts for people, short and rounded.</summary>
internal static class AmountText
{
    private const int NamesMax = 3;

    /// <summary>Formats a number of bytes.</summary>
    public static string Bytes(long bytes) => bytes switch
    {
        < 1_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes} B"),
        < 1_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e3:0} kB"),
        < 1_000_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0.#} MB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0.#} GB"),
    };

    /// <summary>Formats a part of a whole, given from 0 to 1.</summary>
    public static string Percent(double share) => string.Create(CultureInfo.InvariantCulture, $"{100 * share:F0}%");

    /// <summary>Formats an age in one unit.</summary>
    public static string Age(double seconds) => Math.Max(0, seconds) switch
    {
        < 120 and var few => string.Create(CultureInfo.InvariantCulture, $"{few:F0} s"),
        < 2 * 3_600 => string.Create(CultureInfo.InvariantCulture, $"{seconds / 60:F0} min"),
        < 2 * 86_400 => string.Create(CultureInfo.InvariantCulture, $"{seconds / 3_600:F0} h"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{seconds / 86_400:F0} days"),
    };

    /// <summary>Joins the first names, and counts the others: "a, b, c and 4 more".</summary>
    public static string Some(IEnumerable<string> names)
    {
        string[] all = [.. names];
        return all.Length <= NamesMax
            ? string.Join(", ", all)
            : string.Create(CultureInfo.InvariantCulture, $"{string.Join(", ", all[..NamesMax])} and {all.Length - NamesMax} more");
    }
}
