using OrleansGeo.Requests;

namespace OrleansGeo.Hosting;

/// <summary>The store of a node that may restart. While the node is down, every request fails and nothing is executed.</summary>
internal sealed class RestartableNodeStore(string node, Func<IGeoStore?> current) : IForwardingStore, ILocalCatalog
{
    TableInfo? ILocalCatalog.FindTable(TableRef table) => (current() as ILocalCatalog)?.FindTable(table);

    Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
    {
        if (current() is { } store)
        {
            return request.CallAsync(store, options, cancellation);
        }

        var error = new GeoError(GeoErrorKind.RegionUnavailable, "node-down", $"Node {node} is down; nothing was executed.");
        return Task.FromResult(new GeoResult<T>(null, error, ResponseMeta.Local()));
    }
}
