namespace OrleansGeo.Protocol;

// The operation and the outcome of estimates.
internal abstract partial record RangeOperation
{
    /// <summary>Asks the leaseholder for the approximate number of keys with a value in a span of its range.</summary>
    [Encoded(76)]
    public sealed record EstimateRows(KeySpan Span) : RangeOperation;
}

internal abstract partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.EstimateRows"/>.</summary>
    [Encoded(76)]
    public sealed record RowsEstimated(long Rows) : RangeOutcome;
}
