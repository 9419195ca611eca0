using System.Collections.Immutable;

namespace OrleansGeo.Sql.Reading;

/// <summary>The search for the row with a key or a unique value.</summary>
/// <param name="Table">The table.</param>
/// <param name="Index">The unique index, of a table with one partition whose rows do not expire; null for the primary key.</param>
/// <param name="Values">The value of each of its columns.</param>
/// <param name="Name">Their key, without a partition.</param>
internal readonly record struct RowSearch(TableDescriptor Table, RowIndex? Index, ImmutableArray<Datum> Values, Key Name);

/// <summary>Reads the rows of one request, so that all of them are valid at one timestamp. Runs on the gateway's thread.</summary>
internal interface IStoreReads
{
    /// <summary>True if <see cref="FindAsync"/> can read from a table.</summary>
    bool FindsStoredRows(TableDescriptor table, bool isOnlyCall);

    /// <summary>True if <see cref="FindRegionAsync"/> may return a region.</summary>
    bool FindsRegions => false;

    /// <summary>Returns the only region in which a table has the rows that name some parents; or null.</summary>
    /// <exception cref="StoreFailedException">The parents could not be read.</exception>
    /// <exception cref="TimestampNeededException">The request was expected to make only one call.</exception>
    Task<string?> FindRegionAsync(TableDescriptor table, NamedParents parents) => Task.FromResult<string?>(null);

    /// <summary>Returns the stored form of a row. It is null or has no value if there is no such row.</summary>
    /// <exception cref="StoreFailedException">The row could not be read.</exception>
    /// <exception cref="TimestampNeededException">The row has lost its unique value while it was read.</exception>
    ValueTask<FoundValue?> FindAsync(RowSearch search);

    /// <summary>Returns the rows that exist of some keys.</summary>
    /// <exception cref="StoreFailedException">The rows could not be read.</exception>
    Task<ImmutableArray<VersionedRow>> ReadAsync(TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall);

    /// <summary>Returns a page of each scan.</summary>
    /// <exception cref="StoreFailedException">The rows could not be read.</exception>
    /// <exception cref="TimestampNeededException">The only call needs a further page.</exception>
    Task<ScanPage[]> ScanAsync(TableDescriptor table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall);
}
