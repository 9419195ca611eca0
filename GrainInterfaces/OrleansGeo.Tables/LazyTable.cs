namespace OrleansGeo.Tables;

/// <summary>Opens a table at its first use. After a failure, the next use tries again.</summary>
internal sealed class LazyTable<TRow>(Func<Task<GeoTable<TRow>>> open)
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
                // All callers wait for this, so it must not run on the scheduler of the first one, or end with its token.
                _table = Task.Run(open, CancellationToken.None);
            }

            return _table.WaitAsync(cancellation);
        }
    }
}
