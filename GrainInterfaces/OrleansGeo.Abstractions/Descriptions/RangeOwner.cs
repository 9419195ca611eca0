namespace OrleansGeo.Descriptions;

/// <summary>The data that a range holds.</summary>
/// <param name="Kind">The kind of data.</param>
/// <param name="Database">The database; null for system data, and if it is not known.</param>
/// <param name="Table">The table; null for system data, and for a dropped table whose record is gone.</param>
[Encoded]
internal sealed record RangeOwner(RangeOwnerKind Kind, string? Database = null, string? Table = null)
{
    /// <summary>Returns the table; null unless it is in use.</summary>
    public TableRef? TableInUse() =>
        this is { Kind: RangeOwnerKind.Table, Database: { } database, Table: { } table } ? new(database, table) : null;

    /// <summary>Returns the text for <see cref="RangeInfo.Table"/>. Only that of a table in use has a dot, which clients rely on.</summary>
    public string Format(long partition) => Kind switch
    {
        RangeOwnerKind.System => "system",
        RangeOwnerKind.Table => $"{Database}.{Table}",
        _ => Table is null ? FormattableString.Invariant($"dropped table {partition}") : $"dropped table {Table} of {Database}",
    };
}

/// <summary>The kind of data that a range holds.</summary>
internal enum RangeOwnerKind : byte
{
    System = 1,
    Table = 2,
    DroppedTable = 3,
}
