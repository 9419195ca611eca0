namespace OrleansGeo.Protocol;

// The operation and the outcome of estimates.
internal closed partial record RangeOperation
{
    /// <summary>Asks the leaseholder for the approximate number of keys with a value in a span of its range.</summary>
    [Encoded(76)]
    public sealed record EstimateRows(KeySpan Span) : RangeOperation;

    /// <summary>
    /// Asks the replica of the receiving node about the rows in a span, for the planner of SQL. It reads the newest versions that it has,
    /// and disturbs no transaction.
    /// </summary>
    /// <param name="Span">Rows of a table.</param>
    /// <param name="Work">About the number of rows to read. With zero, the answer only has the number of changes.</param>
    [Encoded(219)]
    public sealed record SampleRows(KeySpan Span, int Work, ImmutableArray<ColumnSource> Columns, int RowsMax, int BytesMax)
        : RangeOperation;

    /// <summary>Makes the replica report more changes than its range has rows, so that all nodes take new samples.</summary>
    [Encoded(220)]
    public sealed record OutdateSamples : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.EstimateRows"/>.</summary>
    [Encoded(76)]
    public sealed record RowsEstimated(long Rows) : RangeOutcome;

    /// <summary>The answer to <see cref="RangeOperation.SampleRows"/> and <see cref="RangeOperation.OutdateSamples"/>.</summary>
    /// <param name="Changes">The number of keys that this replica has written since its node started.</param>
    /// <param name="Rows">The approximate number of rows in the span.</param>
    /// <param name="Sample">Some of them, in an order that has nothing to do with their values.</param>
    [Encoded(219)]
    public sealed record RowsSampled(long Changes, long Rows, ImmutableArray<SampledRow> Sample) : RangeOutcome;
}

/// <summary>The values of a row. Long texts are cut, and other long values are null.</summary>
[Encoded]
internal sealed record SampledRow(ImmutableArray<Datum> Values)
{
    /// <summary>A text that was cut has this length, or one less.</summary>
    public const int TextCharsMax = 128;
}
