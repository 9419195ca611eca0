namespace OrleansGeo.Expressions;

/// <summary>
/// The named functions of dates, times and intervals. Those that need a named time zone are stable, because its rules change.
/// </summary>
internal static class TimeFunctions
{
    private const FunctionTraits StableInZone = FunctionTraits.Stable | FunctionTraits.ReadsZone;

    private static readonly SqlType[] s_timestamps = [SqlType.Timestamp, SqlType.TimestampTz];

    public static void AddTo(FunctionCatalog catalog)
    {
        AddClock(catalog);
        AddFields(catalog);
        AddZones(catalog);
        AddConstructors(catalog);
        foreach (var type in s_timestamps)
        {
            catalog.Add("to_char", [type, SqlType.Text], SqlType.Text,
                call => SqlValue.Text(
                    TimePattern.Format(call[0].AsInt64, call[1].AsText, type == SqlType.TimestampTz ? call.Context.Times.Zone : null)),
                TraitsOf(type));
            catalog.Add("date_bin", SqlType.Interval, type, type, type,
                (a, b, c) => SqlValue.Int64(Bin(Interval.Of(a), b.AsInt64, c.AsInt64)));
            catalog.Add("isfinite", type, SqlType.Boolean, a => SqlValue.Boolean(!Calendar.IsInfinite(a.AsInt64)));
            catalog.Add("age", [type, type], SqlType.Interval,
                call => Interval.Age(call[0].AsInt64, call[1].AsInt64, ZoneFor(type, call)).ToValue(), TraitsOf(type));
            catalog.Add("age", [type], SqlType.Interval, call => AgeAtMidnight(call, ZoneFor(type, call)).ToValue(), StableInZone);
        }

        var interval = SqlType.Interval;
        catalog.Add("to_char", interval, SqlType.Text, SqlType.Text, (a, b) => SqlValue.Text(TimePattern.Format(Interval.Of(a), b.AsText)));
        catalog.Add("isfinite", SqlType.Date, SqlType.Boolean, a => SqlValue.Boolean(!Calendar.IsInfinite(a.AsInt64)));
        catalog.Add("isfinite", interval, SqlType.Boolean, _ => SqlValue.True);
        catalog.Add("justify_hours", interval, interval, a => Interval.Of(a).JustifyHours().ToValue());
        catalog.Add("justify_days", interval, interval, a => Interval.Of(a).JustifyDays().ToValue());
        catalog.Add("justify_interval", interval, interval, a => Interval.Of(a).Justify().ToValue());
    }

    /// <summary>Returns the zone in which the values of a type have their fields.</summary>
    public static Zone ZoneFor(SqlType type, Invocation call) => type.Kind == TypeKind.TimestampTz ? call.Context.Times.Zone : Zone.Utc;

    private static FunctionTraits TraitsOf(SqlType type) =>
        type.Kind == TypeKind.TimestampTz ? FunctionTraits.ReadsZone : FunctionTraits.None;

    /// <summary>Returns the result of clock_timestamp(), in microseconds since 1970.</summary>
    public static long ClockTime(Invocation call) =>
        Math.Max(StatementTime(call), call.Context.Session?.ClockUnixMicroseconds ?? long.MinValue);

    private static long StatementTime(Invocation call) =>
        Math.Max(call.Context.NowUnixMicroseconds, call.Context.StatementUnixMicroseconds ?? long.MinValue);

    private static long LocalNow(Invocation call) => call.Context.Times.Zone.ToLocal(call.Context.NowUnixMicroseconds);

    private static Interval AgeAtMidnight(Invocation call, Zone zone) =>
        Interval.Age(zone.ToInstant(Calendar.MidnightOf(Calendar.DateOf(LocalNow(call)))), call[0].AsInt64, zone);

    private static void AddClock(FunctionCatalog catalog)
    {
        foreach (var name in new[] { "now", "current_timestamp", "transaction_timestamp" })
        {
            catalog.Add(name, [], SqlType.TimestampTz, call => SqlValue.Int64(call.Context.NowUnixMicroseconds), FunctionTraits.Stable);
        }

        catalog.Add("statement_timestamp", [], SqlType.TimestampTz, call => SqlValue.Int64(StatementTime(call)), FunctionTraits.Stable);
        catalog.Add("clock_timestamp", [], SqlType.TimestampTz, call => SqlValue.Int64(ClockTime(call)), FunctionTraits.Volatile);
        Add("localtimestamp", SqlType.Timestamp, now => now);
        Add("current_date", SqlType.Date, Calendar.DateOf);
        Add("localtime", SqlType.Time, Calendar.TimeOf);

        void Add(string name, SqlType type, Func<long, long> part) =>
            catalog.Add(name, [], type, call => SqlValue.Int64(part(LocalNow(call))), StableInZone);
    }

    private static void AddFields(FunctionCatalog catalog)
    {
        var text = SqlType.Text;
        foreach (var type in new[] { SqlType.Date, SqlType.Time, SqlType.Timestamp, SqlType.TimestampTz, SqlType.Interval })
        {
            catalog.Add("extract", [text, type], SqlType.Numeric,
                call => Extraction.Of(call[0].AsText, call[1], type, ZoneFor(type, call))?.Exact.ToValue() ?? default, TraitsOf(type));
            catalog.Add("date_part", [text, type], SqlType.Double, type == SqlType.Date
                ? call => DatePart(call, SqlValue.Int64(Calendar.MidnightOf(call[1].AsInt64)), SqlType.Timestamp)
                : call => DatePart(call, call[1], type), TraitsOf(type));
        }

        catalog.Add("date_trunc", text, SqlType.Timestamp, SqlType.Timestamp,
            (a, b) => SqlValue.Int64(Truncation.OfTimestamp(a.AsText, b.AsInt64)));
        catalog.Add("date_trunc", [text, SqlType.TimestampTz], SqlType.TimestampTz,
            call => SqlValue.Int64(Truncation.OfInstant(call[0].AsText, call[1].AsInt64, call.Context.Times.Zone)),
            FunctionTraits.ReadsZone);
        catalog.Add("date_trunc", text, SqlType.Interval, SqlType.Interval,
            (a, b) => Truncation.OfInterval(a.AsText, Interval.Of(b)).ToValue());
        catalog.Add("date_trunc", [text, SqlType.TimestampTz, text], SqlType.TimestampTz,
            call => SqlValue.Int64(Truncation.OfInstant(call[0].AsText, call[1].AsInt64, ZoneOf(call, 2).WithoutAbbreviation)),
            FunctionTraits.Stable);

        static SqlValue DatePart(Invocation call, SqlValue source, SqlType type) =>
            Extraction.Of(call[0].AsText, source, type, ZoneFor(type, call)) is { } field ? SqlValue.Double(field.Approximate) : default;
    }

    private static void AddZones(FunctionCatalog catalog)
    {
        foreach (var (zone, traits) in new[] { (SqlType.Text, FunctionTraits.Stable), (SqlType.Interval, FunctionTraits.None) })
        {
            catalog.Add("timezone", [zone, SqlType.TimestampTz], SqlType.Timestamp,
                call => SqlValue.Int64(ZoneOf(call, 0).ToLocal(call[1].AsInt64)), traits);
            catalog.Add("timezone", [zone, SqlType.Timestamp], SqlType.TimestampTz,
                call => SqlValue.Int64(ZoneOf(call, 0).ToInstant(call[1].AsInt64)), traits);
            catalog.AddUnsupported("timezone", zone, SqlType.Time);
        }
    }

    private static void AddConstructors(FunctionCatalog catalog)
    {
        var integer = SqlType.Integer;
        ImmutableArray<SqlType> fields = [integer, integer, integer, integer, integer, SqlType.Double];
        catalog.Add("make_date", fields[..3], SqlType.Date, call => SqlValue.Int64(DateOf(call)));
        catalog.Add("make_time", fields[3..], SqlType.Time, call => SqlValue.Int64(TimeOf(call, 0)));
        catalog.Add("make_timestamp", fields, SqlType.Timestamp, call => SqlValue.Int64(TimestampOf(call)));
        catalog.Add("make_timestamptz", fields, SqlType.TimestampTz,
            call => SqlValue.Int64(call.Context.Times.Zone.ToInstant(TimestampOf(call))), FunctionTraits.ReadsZone);
        catalog.Add("make_timestamptz", [.. fields, SqlType.Text], SqlType.TimestampTz,
            call => SqlValue.Int64(InGivenZone(TimestampOf(call), call[6].AsText, call.Context)), FunctionTraits.Stable);
        catalog.Add("to_timestamp", SqlType.Double, SqlType.TimestampTz, seconds => SqlValue.Int64(FromEpoch(seconds.AsDouble)));
        catalog.Add("to_timestamp", [SqlType.Text, SqlType.Text], SqlType.TimestampTz,
            call => SqlValue.Int64(PatternReader.Read(call[0].AsText, call[1].AsText).ToInstant(call.Context.Times.Zone)), StableInZone);
        catalog.Add("to_date", [SqlType.Text, SqlType.Text], SqlType.Date,
            call => SqlValue.Int64(PatternReader.Read(call[0].AsText, call[1].AsText).ToDate()), FunctionTraits.Stable);

        static long DateOf(Invocation call) => Calendar.CheckedDate(call[0].AsInt64, call[1].AsInt64, call[2].AsInt64);

        static long TimeOf(Invocation call, int first) => Calendar.CheckedTime(call[first].AsInt64, call[first + 1].AsInt64,
            Math.Round(call[first + 2].AsDouble * Calendar.Second) is >= 0 and <= Calendar.Minute and var seconds ? (long)seconds : -1);

        static long TimestampOf(Invocation call) => Calendar.CheckedTimestamp(Calendar.MidnightOf(DateOf(call)) + TimeOf(call, 3));
    }

    // Unlike in AT TIME ZONE, an offset counts eastwards here.
    private static long InGivenZone(long local, string zone, EvaluationContext context)
    {
        long? offset;
        try
        {
            if (zone is [>= '0' and <= '9', ..])
            {
                throw Invalid();
            }

            offset = DateTimeParser.TryReadOffset(new(zone, "time zone"));
        }
        catch (SqlException)
        {
            throw Invalid();
        }

        return (offset is { } east ? Zone.Fixed(east) : Zone.Of(zone, context.TimeZones)).ToInstant(local);

        SqlException Invalid() => new(SqlStates.InvalidParameterValue, $"invalid numeric time zone: \"{ValueLimits.Excerpt(zone)}\"");
    }

    private static Zone ZoneOf(Invocation call, int index)
    {
        if (call.TypeOf(index).Kind != TypeKind.Interval)
        {
            return Zone.Of(call[index].AsText, call.Context.TimeZones);
        }

        if (Interval.Of(call[index]) is not { Months: 0, Days: 0, Microseconds: var offset })
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "an interval that is a time zone must not include months or days");
        }

        return Zone.Fixed(offset - (offset % Calendar.Second));
    }

    // The seconds are counted from 2000 before they are rounded, as in PostgreSQL.
    private static long FromEpoch(double seconds) => seconds switch
    {
        double.PositiveInfinity => Calendar.Infinity,
        double.NegativeInfinity => Calendar.MinusInfinity,
        > -9e12 and < 9e12 => Calendar.CheckedTimestamp((long)Math.Round((seconds - (Calendar.Year2000 / 1e6)) * 1e6) + Calendar.Year2000),
        _ => throw Calendar.OutOfRange("timestamp"),
    };

    private static long Bin(Interval stride, long timestamp, long origin)
    {
        if (Calendar.IsInfinite(timestamp))
        {
            return timestamp;
        }

        SqlException.UnsupportedIf(stride.Months != 0, "date_bin with an interval of months or years");
        var length = stride.Length;
        if (length <= 0 || length > long.MaxValue)
        {
            throw new SqlException(SqlStates.DatetimeOverflow, length <= 0 ? "stride must be greater than zero" : "interval out of range");
        }

        var distance = (Int128)timestamp - Calendar.CheckedTimestamp(origin);
        return Calendar.CheckedTimestamp(timestamp - (((distance % length) + length) % length));
    }
}
