namespace OrleansGeo.Protocol;

/// <summary>Marks the record of a table that an open transaction changes. No other request can change it. See docs/adr/0052.</summary>
/// <param name="Draft">The id of the transaction's draft.</param>
internal sealed record TableHold(string Draft)
{
    /// <summary>
    /// The lowest schema version that the ranges are to accept, which only the draft has; zero while others may use the table.
    /// </summary>
    public int Fence { get; init; }

    /// <summary>The ids of the indexes that the draft has added. Their entries must be removed unless it publishes them.</summary>
    public ImmutableArray<long> Indexes { get; init; } = [];

    /// <summary>The definition that the table gets if the rows of the transaction commit; null until the draft is announced.</summary>
    public TableDescriptor? Next { get; init; }

    /// <summary>True if other requests cannot read or write the table, or soon will not.</summary>
    public bool IsClosed => Fence > 0;
}
