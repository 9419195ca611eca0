namespace OrleansGeo.Expressions;

/// <summary>The form in which dates and timestamps are printed.</summary>
internal enum DateForm
{
    Iso,
    Sql,
    Postgres,
    German,
}

/// <summary>The order of the fields in a date such as <c>01/02/03</c>.</summary>
internal enum DateOrder
{
    Mdy,
    Dmy,
    Ymd,
}

internal enum IntervalForm
{
    Postgres,
    PostgresVerbose,
    SqlStandard,
    Iso8601,
}

/// <summary>The settings TimeZone, DateStyle and IntervalStyle. Without a session, they have their defaults.</summary>
/// <param name="Zones">Without them, only offsets and abbreviations are known.</param>
internal sealed record TimeSettings(ITimeZones? Zones)
{
    public static TimeSettings Default { get; } = new(Zones: null);

    public Zone Zone { get; init; }

    public DateForm DateForm { get; init; }

    public DateOrder DateOrder { get; init; }

    public IntervalForm IntervalForm { get; init; }

    /// <summary>The uses for which these settings may give other results than the defaults.</summary>
    public TimeUse Changed => (Zone.IsUtc ? TimeUse.None : TimeUse.Zone)
        | (DateForm == DateForm.Iso ? TimeUse.None : TimeUse.DateOutput)
        | (DateOrder == DateOrder.Mdy ? TimeUse.None : TimeUse.DateInput)
        | (IntervalForm == IntervalForm.Postgres ? TimeUse.None : TimeUse.IntervalText);

    /// <summary>Tells if a node, without regard to its children, may have another value than with the defaults.</summary>
    public bool Affects(Expression node) => Changed is not TimeUse.None and var changed && (TimeUses.Of(node) & changed) != TimeUse.None;
}
