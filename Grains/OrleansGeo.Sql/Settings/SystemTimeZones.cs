namespace OrleansGeo.Sql;

/// <summary>The named time zones of SQL.</summary>
internal sealed class SystemTimeZones(TimeZoneFiles files) : ITimeZones
{
    public static SystemTimeZones Instance { get; } = new(TimeZoneFiles.OfSystem);

    public bool IsEmpty => files.IsEmpty;

    public ZoneRules? Find(string name)
    {
        if (IsEmpty)
        {
            throw SqlException.Unsupported("a named time zone on a node without the tz database (the package tzdata)");
        }

        return files.Find(name);
    }
}
