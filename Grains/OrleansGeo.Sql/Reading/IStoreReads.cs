using System.Collections.Immutable;

namespace OrleansGeo.Sql;

/// <summary>Reads the rows of one request, so that all of them are valid at one timestamp. Runs on the node's thread.</summary>
internal interface IStoreReads
{
    /// <summary>Returns the rows that exist of some keys.</summary>
    /// <exception cref="StoreFailedException">The rows could not be read.</exception>
    Task<ImmutableArray<VersionedRow>> ReadAsync(TableInfo table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall);

    /// <summary>Returns a page of each scan.</summary>
    /// <exception cref="StoreFailedException">The rows could not be read.</exception>
    /// <exception cref="TimestampNeededException">The only call needs a further page.</exception>
    Task<ScanPage[]> ScanAsync(TableInfo table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall);
}
