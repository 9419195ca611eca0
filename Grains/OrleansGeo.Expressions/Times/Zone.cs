namespace OrleansGeo.Expressions;

/// <summary>A time zone: a fixed offset, rules, or the offsets that an abbreviation has had in some rules. The default is UTC.</summary>
internal readonly record struct Zone
{
    private const string UtcName = "UTC";

    private readonly long _offset;
    private readonly ZoneRules? _rules;
    private readonly string? _abbreviation;

    private Zone(long offset, ZoneRules? rules, string? abbreviation) => (_offset, _rules, _abbreviation) = (offset, rules, abbreviation);

    public static Zone Utc => default;

    /// <summary>True if it has the offset and the abbreviation of UTC.</summary>
    public bool IsUtc => this == Utc;

    /// <summary>True if it has had only one offset.</summary>
    public bool IsFixed => _rules?.IsFixed != false;

    /// <summary>The zone in which an abbreviation has its history.</summary>
    public Zone WithoutAbbreviation => new(_offset, _rules, null);

    /// <summary>Returns the zone that is this many microseconds east of Greenwich.</summary>
    public static Zone Fixed(long offset) => new(offset, null, null);

    public static Zone Of(ZoneRules rules, string? abbreviation = null) =>
        rules.IsFixed && rules.PeriodAt(0) == new ZonePeriod(0, UtcName) ? Utc : new(0, rules, abbreviation);

    /// <summary>Returns the zone of <c>AT TIME ZONE</c>. An abbreviation hides a zone with summer time that has the same name.</summary>
    public static Zone Of(string name, ITimeZones? zones) => ZoneAbbreviations.Find(name, zones) ?? Named(name, zones);

    /// <summary>Returns the zone that has a name of the tz database or a rule of POSIX.</summary>
    public static Zone Named(string name, ITimeZones? zones) => FindRules(name, zones) switch
    {
        { } rules => Of(rules),
        null when zones is null => throw SqlException.Unsupported("a named time zone in this place"),
        null => throw new SqlException(SqlStates.InvalidParameterValue, $"time zone \"{ValueLimits.Excerpt(name)}\" not recognized"),
    };

    /// <summary>Does the same, but returns null for an unknown name.</summary>
    public static ZoneRules? FindRules(string name, ITimeZones? zones) =>
        ZoneRules.OfPosix(name) is var posix && posix is not null && zones is not { IsEmpty: false } ? posix : zones?.Find(name) ?? posix;

    /// <summary>Returns the offset east of Greenwich at an instant, in microseconds.</summary>
    public long OffsetAt(long instant) => _rules is null ? _offset
        : AbbreviatedOffsetAt(instant) ?? (_rules.PeriodAt(Calendar.FloorDivide(instant, Calendar.Second)).OffsetSeconds * Calendar.Second);

    /// <summary>Returns the abbreviation with which a session prints an instant.</summary>
    public string AbbreviationAt(long instant) => _rules?.PeriodAt(Calendar.FloorDivide(instant, Calendar.Second)).Abbreviation ?? UtcName;

    public long ToLocal(long instant) =>
        Calendar.IsInfinite(instant) ? instant : Calendar.CheckedTimestamp((Int128)instant + OffsetAt(instant));

    /// <summary>A local time that occurs twice is the later one. One that the clocks skip has the offset from before the change.</summary>
    public long ToInstant(long local) => Calendar.IsInfinite(local) ? local : Calendar.CheckedTimestamp(ToInstantWithoutBounds(local));

    public Int128 ToInstantWithoutBounds(Int128 local)
    {
        // A time far outside of the supported years fails with any offset.
        if (_rules is null || Int128.Abs(local) > long.MaxValue / 2)
        {
            return local - _offset;
        }

        var (plain, time) = (WithoutAbbreviation, (long)local);
        var after = plain.OffsetAt(time + Calendar.Day);
        var offset = plain.OffsetAt(time - after) == after ? after : plain.OffsetAt(time - Calendar.Day);
        return local - (AbbreviatedOffsetAt(time - offset) ?? offset);
    }

    /// <summary>Adds the months and then the days to the local time, and the rest to the instant.</summary>
    public long Add(long instant, Interval interval) =>
        Calendar.IsInfinite(instant) ? instant : Calendar.CheckedTimestamp(AddWithoutBounds(instant, interval));

    public Int128 AddWithoutBounds(long instant, Interval interval) => _rules is null && _offset == 0
        ? Calendar.AddWithoutBounds(instant, interval)
        : AddLocally(AddLocally(instant, new(interval.Months, 0, 0)), new(0, interval.Days, 0)) + interval.Microseconds;

    /// <summary>
    /// Returns a local time that is at or before those of all later instants, or at or after those of all earlier ones. Around a change of
    /// the offset, local times have another order than their instants.
    /// </summary>
    public long LocalBound(long instant, bool isUpper)
    {
        if (Calendar.IsInfinite(instant))
        {
            return instant;
        }

        var (before, now, after) = (OffsetAt(instant - Calendar.Day), OffsetAt(instant), OffsetAt(instant + Calendar.Day));
        return Calendar.CheckedTimestamp(
            (Int128)instant + (isUpper ? Math.Max(now, Math.Max(before, after)) : Math.Min(now, Math.Min(before, after))));
    }

    private long? AbbreviatedOffsetAt(long instant) =>
        _abbreviation is null ? null : _rules!.OffsetOf(_abbreviation, Calendar.FloorDivide(instant, Calendar.Second)) * Calendar.Second;

    private Int128 AddLocally(Int128 instant, Interval step)
    {
        if (step == default)
        {
            return instant;
        }

        if (Int128.Abs(instant) > long.MaxValue / 2)
        {
            throw Calendar.OutOfRange("timestamp");
        }

        return ToInstantWithoutBounds(Calendar.AddWithoutBounds((long)instant + OffsetAt((long)instant), step));
    }
}
