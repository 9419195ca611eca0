namespace OrleansGeo.Tables;

/// <summary>Opens a table at its first use. After a failure, the next use tries again.</summary>
internal sealed class LazyTable<TRow>(GeoClient client, Func<Task<GeoTable<TRow>>> open)
    where TRow : class
{
    private readonly Lock _lock = new();
    private Task<GeoTable<TRow>>? _table;

    public Task<GeoTable<TRow>> OpenAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_table is null or { IsFaulted: true } or { IsCanceled: true })
            {
                _table = client.RunDetached(open);
            }

            return _table.WaitAsync(cancellation);
        }
    }
}
