namespace OrleansGeo.Sql.Reading;

/// <summary>
/// The optional part of an <see cref="IStoreReads"/> that sends fragments and returns rows in their stored form. Runs on the gateway's
/// thread. Each method throws <see cref="StoreFailedException"/> if the rows could not be read.
/// </summary>
internal interface IFragmentReads
{
    /// <summary>Makes the first calls of a scan. Returns false if its spans must be read by <see cref="IStoreReads.ScanAsync"/>.</summary>
    /// <param name="scan">The scan.</param>
    /// <param name="first">One of its spans.</param>
    /// <param name="isOnlyCall">The request reads nothing but this span.</param>
    Task<bool> TryBeginAsync(FragmentScan scan, ScanRequest first, bool isOnlyCall);

    /// <summary>Makes the next calls of a scan.</summary>
    Task ContinueAsync(FragmentScan scan);

    /// <summary>True if <see cref="FindAllAsync"/> can read from a table. Any thread may call it.</summary>
    bool FindsManyRows(TableDescriptor table, bool isOnlyCall) => true;

    /// <summary>Returns the stored form of the row of each primary key. It is null or has no value if there is no such row.</summary>
    Task<FoundValue?[]> FindAllAsync(TableDescriptor table, List<RowSearch> searches);
}

/// <summary>Reads that can also scan an index with a fragment if its entries are not enough.</summary>
internal interface IIndexedRowReads : IFragmentReads
{
    /// <summary>Reads stored keys at the timestamp of a scan, and returns the row of each.</summary>
    Task<FoundValue[]> LookUpAsync(FragmentScan scan, Key[] keys);
}
