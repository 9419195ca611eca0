using OrleansGeo.Expressions;

namespace OrleansGeo.Sql.Execution;

/// <summary>The time zones of the operating system, by their IANA names in any case.</summary>
internal sealed class SystemTimeZones : ITimeZones
{
    private const int NameLengthMax = 64;

    // .NET rounds offsets to minutes. Offsets with seconds are mean local times, and the last of them ended in 1972.
    private const int ExactFromYear = 1973;
    private const int RoundedBeforeYear = 1900;

    private static readonly Lazy<Dictionary<string, TimeZoneInfo>> s_listed = new(() =>
        TimeZoneInfo.GetSystemTimeZones(skipSorting: true).ToDictionary(zone => zone.Id, StringComparer.OrdinalIgnoreCase));

    private SystemTimeZones()
    {
    }

    public static SystemTimeZones Instance { get; } = new();

    public int? OffsetSeconds(string zone, long unixSeconds)
    {
        if (Find(zone) is not { } rules)
        {
            return null;
        }

        var instant = DateTimeOffset.FromUnixTimeSeconds(
            Math.Clamp(unixSeconds, DateTimeOffset.MinValue.ToUnixTimeSeconds(), DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
        var offset = (int)rules.GetUtcOffset(instant).TotalSeconds;
        return instant.Year < RoundedBeforeYear || (instant.Year < ExactFromYear && offset % 900 != 0)
            ? throw SqlException.Unsupported($"the time zone {rules.Id} in the year {instant.Year}")
            : offset;
    }

    // The name becomes a path below the folder of time zones, so it must not have a dot.
    private static TimeZoneInfo? Find(string name) =>
        name.Length is 0 or > NameLengthMax || !char.IsAsciiLetter(name[0])
        || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '+' or '-') || name is "localtime" or "Local" ? null
        : s_listed.IsValueCreated && s_listed.Value.TryGetValue(name, out var listed) ? listed
        : TimeZoneInfo.TryFindSystemTimeZoneById(name, out var found) ? found
        : s_listed.Value.GetValueOrDefault(name);
}
