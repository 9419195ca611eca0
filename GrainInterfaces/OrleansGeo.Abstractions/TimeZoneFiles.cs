namespace OrleansGeo;

/// <summary>
/// The time zones of the operating system's tz database, by their names in any case. Each file is read once. A name from a user is
/// only looked up in the list of files, and never becomes a path.
/// </summary>
internal sealed class TimeZoneFiles
{
    private readonly Lazy<Dictionary<string, Lazy<ZoneRules?>>> _zones;

    public TimeZoneFiles(string folder) => _zones = new(() => List(folder));

    public static TimeZoneFiles OfSystem { get; } = new(Environment.GetEnvironmentVariable("TZDIR") ?? "/usr/share/zoneinfo");

    /// <summary>True if the system has no tz database.</summary>
    public bool IsEmpty => _zones.Value.Count == 0;

    public ZoneRules? Find(string name) => _zones.Value.GetValueOrDefault(name)?.Value;

    private static Dictionary<string, Lazy<ZoneRules?>> List(string folder)
    {
        var zones = new Dictionary<string, Lazy<ZoneRules?>>(StringComparer.OrdinalIgnoreCase);
        var options = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
        foreach (var path in Directory.Exists(folder) ? Directory.EnumerateFiles(folder, "*", options) : [])
        {
            // Names in lower case are copies, tables, and the machine's own zone, which differs between nodes.
            var name = Path.GetRelativePath(folder, path).Replace('\\', '/');
            if (char.IsAsciiLetterUpper(name[0]))
            {
                zones[name] = new(() => Read(name, path));
            }
        }

        return zones;
    }

    private static ZoneRules? Read(string name, string path)
    {
        try
        {
            return ZoneRules.Read(name, File.ReadAllBytes(path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
