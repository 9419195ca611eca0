namespace OrleansGeo;

/// <summary>
/// When the rows of a table expire. No read or write at a timestamp from then on sees the row, and the cluster removes it later.
/// </summary>
/// <param name="Column">A timestamp column; a row in which it is null never expires. Null to count from the last write of the row.</param>
/// <param name="After">How long after that time the row expires: whole seconds, and at least one without a column.</param>
[Encoded]
public sealed record TableExpiry(string? Column, TimeSpan After)
{
    /// <summary>The maximum of <see cref="After"/>: 100 years.</summary>
    public static readonly TimeSpan AfterMax = TimeSpan.FromDays(36_500);

    /// <summary>Rows expire at the time in a column, or some time after it.</summary>
    public static TableExpiry At(string column, TimeSpan after = default) => new(column, after);

    /// <summary>Rows expire some time after their last write.</summary>
    public static TableExpiry AfterLastWrite(TimeSpan age) => new(null, age);
}

/// <summary>The expiry of a table.</summary>
/// <param name="Rule">When its rows expire; null if they never do.</param>
[Encoded]
public sealed record ExpiryInfo(TableExpiry? Rule);

/// <summary>The rows to delete from a table. It needs a prefix, a condition, or <see cref="AllRows"/>.</summary>
/// <param name="Prefix">The first key values of the rows; empty for any.</param>
/// <param name="Where">The conditions that a row must satisfy when it is deleted.</param>
[Encoded]
public sealed record RowSelection(ImmutableArray<Datum> Prefix, ImmutableArray<ScanCondition> Where)
{
    /// <summary>Selects all rows of a table.</summary>
    public static RowSelection All { get; } = new([], []) { AllRows = true };

    /// <summary>Confirms that all rows are meant. It is refused together with a prefix or a condition.</summary>
    public bool AllRows { get; init; }
}
