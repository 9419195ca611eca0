namespace OrleansGeo.Requests;

/// <summary>A store that handles all requests alike. It needs this one method instead of one for every operation.</summary>
internal interface IForwardingStore : IGeoStore
{
    /// <summary>Executes a request, or passes it on to another store.</summary>
    Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class;
}

/// <summary>A store in the process of its node, which can read the node's copy of the catalog.</summary>
internal interface ILocalCatalog
{
    /// <summary>
    /// Returns a table as the node knows it; null if it does not know the table. Every thread can call this. The answer is that of
    /// <see cref="IGeoStore.GetTableAsync"/>, without the cost of a request.
    /// </summary>
    TableInfo? FindTable(TableRef table);
}
