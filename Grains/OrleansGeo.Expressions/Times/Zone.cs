namespace OrleansGeo.Expressions;

/// <summary>A time zone: a fixed offset, or rules that the host knows by their name.</summary>
internal readonly struct Zone
{
    private readonly long _offset;
    private readonly string? _name;
    private readonly ITimeZones? _zones;

    private Zone(long offset, string? name, ITimeZones? zones) => (_offset, _name, _zones) = (offset, name, zones);

    public static Zone Utc => default;

    /// <summary>Returns the zone that is this many microseconds east of Greenwich.</summary>
    public static Zone Fixed(long offset) => new(offset, null, null);

    /// <summary>Returns the zone of <c>AT TIME ZONE</c>.</summary>
    public static Zone Of(string name, ITimeZones? zones) => Abbreviated(name) ?? Posix(name) ?? Named(name, zones);

    /// <summary>An abbreviation has one offset all year, even if a zone with summer time has the same name.</summary>
    public static Zone? Abbreviated(string name) => name[..Math.Min(name.Length, 5)].ToUpperInvariant() switch
    {
        "Z" or "ZULU" or "UT" or "UTC" or "UCT" or "GMT" or "WET" => 0,
        "CET" or "MET" or "MEZ" or "BST" => 1,
        "CEST" or "MEST" or "MESZ" or "EET" => 2,
        "EEST" => 3,
        "JST" or "KST" => 9,
        "AEST" => 10,
        "AEDT" => 11,
        "EDT" => -4,
        "EST" or "CDT" => -5,
        "CST" or "MDT" => -6,
        "MST" or "PDT" => -7,
        "PST" => -8,
        "HST" => -10,
        _ => default(int?),
    } is { } hours ? Fixed(hours * Calendar.Hour) : null;

    /// <summary>Returns the offset east of Greenwich at an instant, in microseconds.</summary>
    public long OffsetAt(long instant) =>
        _zones?.OffsetSeconds(_name!, Calendar.FloorDivide(instant, Calendar.Second)) * Calendar.Second ?? _offset;

    public long ToLocal(long instant) =>
        Calendar.IsInfinite(instant) ? instant : Calendar.CheckedTimestamp((Int128)instant + OffsetAt(instant));

    /// <summary>A local time that occurs twice is the later one. One that the clocks skip has the offset from before the change.</summary>
    public long ToInstant(long local)
    {
        if (Calendar.IsInfinite(local))
        {
            return local;
        }

        var after = OffsetAt(local + Calendar.Day);
        var offset = OffsetAt(local - after) == after ? after : OffsetAt(local - Calendar.Day);
        return Calendar.CheckedTimestamp((Int128)local - offset);
    }

    private static Zone Named(string name, ITimeZones? zones)
    {
        if (zones is null)
        {
            throw SqlException.Unsupported("a named time zone in this place");
        }

        if (zones.OffsetSeconds(name, 0) is not null)
        {
            return new(0, name, zones);
        }

        throw OtherTimeForms.IsZone(name)
            ? new SqlException(
                SqlStates.FeatureNotSupported, $"the time zone \"{name}\" is not supported; use an offset, or a name such as Europe/Paris")
            : new SqlException(SqlStates.InvalidParameterValue, $"time zone \"{ValueLimits.Excerpt(name)}\" not recognized");
    }

    // POSIX counts westwards: UTC+2 is two hours behind Greenwich.
    private static Zone? Posix(string name)
    {
        if (name.Length > 32)
        {
            return null;
        }

        var scanner = new TimeScanner(name, "time zone");
        scanner.Word();
        var sign = scanner.Sign();
        var offset = 0L;
        for (var unit = Calendar.Hour; unit >= Calendar.Second && (unit == Calendar.Hour || scanner.Take(':')); unit /= 60)
        {
            if (!scanner.IsAtDigit || scanner.Number() is var count && count > (unit == Calendar.Hour ? 167 : 59))
            {
                return null;
            }

            offset += count * unit;
        }

        return scanner.IsAtEnd ? Fixed(-sign * offset) : null;
    }
}
