using System.Buffers;
using System.Globalization;

namespace OrleansGeo.Sql;

/// <summary>A setting of a connection.</summary>
/// <param name="Name">The name, with the capitals that PostgreSQL shows.</param>
/// <param name="Default">Its value unless a connection sets another.</param>
/// <param name="Read">
/// Returns the usual form of a value, or null if it is refused. Null for a fixed setting.
/// </param>
/// <param name="Accepted">The values that are not refused, for messages.</param>
internal sealed record Setting(string Name, string Default, Func<string, string?>? Read = null, string Accepted = "")
{
    /// <summary>True if the protocol tells the client about each change.</summary>
    public bool IsReported { get; init; }

    /// <summary>Tells whether PostgreSQL takes a value that is refused here. Such a value is not wrong, but not supported.</summary>
    public Func<string, bool>? IsValidInPostgres { get; init; }

    public bool IsDuration { get; init; }

    /// <summary>Returns a value as pg_settings shows it.</summary>
    public string WithoutUnit(string value) => IsDuration ? $"{SettingForms.MillisecondsOf(value)}" : value;
}

/// <summary>Makes settings by the form of their values: flags, choices, numbers, and amounts with a unit.</summary>
internal static class SettingForms
{
    private static readonly SearchValues<char> s_number = SearchValues.Create("0123456789.");

    // In descending order.
    private static readonly (string Name, double Size)[] s_milliseconds =
        [("d", 86_400_000), ("h", 3_600_000), ("min", 60_000), ("s", 1_000), ("ms", 1), ("us", 0.001)];
    private static readonly (string Name, double Size)[] s_kilobytes =
        [("TB", 1 << 30), ("GB", 1 << 20), ("MB", 1 << 10), ("kB", 1), ("B", 1.0 / 1024)];

    /// <summary>Makes a choice whose first value is the default.</summary>
    public static Setting OneOf(string name, params string[] values) =>
        new(name, values[0], value => Find(values, value), string.Join(" or ", values));

    public static Setting Flag(string name, string value) => new(name, value, ReadFlag, "on or off");

    public static Setting FlagOr(string name, string value, params string[] others) =>
        new(name, value, text => ReadFlag(text) ?? Find(others, text), $"on or off or {string.Join(" or ", others)}");

    public static Setting Number(string name, string value, int least, int most) => new(
        name, value,
        text => AmountOf(text, []) is { } number && number >= least && number <= most ? Print(number) : null,
        $"between {least} and {most}");

    public static Setting Cost(string name, string value, int least = 0) => new(
        name, value,
        text => NumberOf(text) is { } cost && cost >= least ? cost.ToString("g6", CultureInfo.InvariantCulture) : null,
        $"a number that is at least {least}");

    public static Setting Duration(string name, string value) => new(
        name, value,
        static text => MillisecondsOf(text) is { } ms ? WithUnit(ms, s_milliseconds) : null,
        "a number of ms, s, min, h or d")
    {
        IsDuration = true,
    };

    public static Setting Memory(string name, string value, int leastKilobytes, int unitKilobytes = 1) => new(
        name, value,
        text => AmountOf(text, s_kilobytes, unitKilobytes) is { } size && size >= leastKilobytes ? WithUnit(size, s_kilobytes) : null,
        $"a number of kB, MB, GB or TB, and at least {leastKilobytes}kB");

    public static long? MillisecondsOf(string text) => AmountOf(text, s_milliseconds) is >= 0 and var ms ? ms : null;

    /// <summary>Returns "on" or "off" for each word of a truth value and its unique beginnings; otherwise null.</summary>
    public static string? ReadFlag(string text) => text.ToLowerInvariant() switch
    {
        "on" or "t" or "tr" or "tru" or "true" or "y" or "ye" or "yes" or "1" => "on",
        "of" or "off" or "f" or "fa" or "fal" or "fals" or "false" or "n" or "no" or "0" => "off",
        _ => null,
    };

    public static string? Find(string[] values, string value) =>
        Array.Find(values, one => one.Equals(value, StringComparison.OrdinalIgnoreCase));

    public static double? NumberOf(ReadOnlySpan<char> text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;

    // The result is a multiple of the step, which is also the unit of a number without one.
    private static long? AmountOf(ReadOnlySpan<char> text, (string Name, double Size)[] units, int step = 1)
    {
        var end = text.LastIndexOfAny(s_number) + 1;
        if (NumberOf(text[..end]) is not { } number || InUnit(number, text[end..].Trim(' '), units, step) is not { } amount)
        {
            return null;
        }

        var steps = Math.Round(amount / step);
        return Math.Abs(steps) <= int.MaxValue ? (long)steps * step : null;
    }

    // As in PostgreSQL, a fraction is rounded to the next smaller unit.
    private static double? InUnit(double number, ReadOnlySpan<char> unit, (string Name, double Size)[] units, int step)
    {
        if (unit.IsEmpty)
        {
            return number * step;
        }

        for (var i = 0; i < units.Length; i++)
        {
            if (unit.SequenceEqual(units[i].Name))
            {
                var smaller = units[Math.Min(i + 1, units.Length - 1)].Size;
                return Math.Round(number * units[i].Size / smaller) * smaller;
            }
        }

        return null;
    }

    private static string WithUnit(long amount, (string Name, double Size)[] units)
    {
        var (name, size) = Array.Find(units, unit => amount % unit.Size == 0);
        return amount == 0 ? "0" : Print((long)(amount / size)) + name;
    }

    private static string Print(long number) => number.ToString(CultureInfo.InvariantCulture);
}
