namespace OrleansGeo.Reports;

/// <summary>The rows or the entries of one index in a partition, by the ids with which their keys begin.</summary>
[Encoded]
internal sealed record StoredIndex(long Partition, long Index);

/// <summary>The approximate bytes that the replica of a range stores for an index.</summary>
[Encoded]
internal sealed record ReplicaSize(long Range, bool Leads, StoredIndex Index, long Bytes);

/// <summary>The approximate bytes of one copy of a table. A size is null if no node with a replica of some range has answered.</summary>
/// <param name="Table">The stored name.</param>
/// <param name="RowBytes">The rows, which are also its primary key.</param>
/// <param name="Indexes">The other indexes.</param>
[Encoded]
internal sealed record TableBytes(string Table, long? RowBytes, ImmutableArray<IndexBytes> Indexes)
{
    public long? OfIndexes() => Indexes.Aggregate((long?)0, static (sum, index) => sum + index.Bytes);

    public long? Total() => RowBytes + OfIndexes();
}

/// <summary>The same for an index.</summary>
[Encoded]
internal sealed record IndexBytes(string Index, long? Bytes);

/// <summary>The sizes of the tables of a database, by name.</summary>
[Encoded]
internal sealed record SizeList(ImmutableArray<TableBytes> Tables, ImmutableArray<MissingNode> Missing);
