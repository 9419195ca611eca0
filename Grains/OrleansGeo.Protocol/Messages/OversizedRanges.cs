namespace OrleansGeo.Protocol;

/// <summary>The answers of a range that is too large, and slows its writers.</summary>
internal static class OversizedRanges
{
    /// <summary>The name of the queue in which writes wait for their turn.</summary>
    public const string Queue = "writes to an oversized range";

    /// <summary>The outcome of a write that would have to wait too long.</summary>
    public static RangeOutcome.Overloaded Refusal { get; } = new(Queue);

    /// <summary>The error for that outcome.</summary>
    public static GeoError Error { get; } = new(
        GeoErrorKind.Overloaded,
        "range-too-large",
        "the range of this row is too large and cannot be split, usually because one row has many old versions, so it accepts writes only "
        + "slowly; this attempt wrote nothing: retry later, and lower keepVersions of the table, or write the row less often or smaller",
        RetryAfterMs: 1_000);
}
