using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The options that say which table a provider uses.</summary>
internal interface IProviderTableOptions
{
    string Database { get; set; }

    string Table { get; set; }

    bool CreateTable { get; set; }

    TableLocality? Locality { get; }

    SurvivalGoal? Survive { get; }
}

/// <summary>The table of a provider. Its first use opens or creates it, because a node starts after the providers of its silo.</summary>
internal sealed class ProviderTable<TRow>(GeoClient client, IProviderTableOptions options)
    where TRow : class
{
    private readonly Lock _lock = new();
    private Task<GeoTable<TRow>>? _table;

    public GeoDatabase Database => client.Database(options.Database);

    public Task<GeoTable<TRow>> OpenAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_table is null or { IsFaulted: true } or { IsCanceled: true })
            {
                // All callers wait for this, so it must not run on the scheduler of the first grain, or end with its token.
                _table = Task.Run(FindOrCreateAsync, CancellationToken.None);
            }

            return _table.WaitAsync(cancellation);
        }
    }

    /// <summary>Deletes a row if it has a version. Returns false if it has another one, or does not exist.</summary>
    public async Task<bool> TryDeleteAsync(RowKey key, HlcTimestamp version, CancellationToken cancellation)
    {
        var table = await OpenAsync(cancellation);
        try
        {
            await table.DeleteAsync(key, Precondition.VersionIs(version), cancellation);
            return true;
        }
        catch (GeoConditionException)
        {
            return false;
        }
    }

    /// <summary>Executes a transaction. Returns false if a row is not as its steps require.</summary>
    public async Task<bool> TryTransactAsync(Action<TransactionSteps> steps, CancellationToken cancellation)
    {
        try
        {
            await Database.TransactAsync(steps, cancellation: cancellation);
            return true;
        }
        catch (GeoConditionException)
        {
            return false;
        }
    }

    private async Task<GeoTable<TRow>> FindOrCreateAsync()
    {
        if (options.CreateTable)
        {
            return await Database.EnsureTableAsync<TRow>(options.Table, options.Locality, options.Survive);
        }

        var table = Database.Table<TRow>(options.Table);
        client.Report(Mismatches.Of(options.Locality, options.Survive, (await table.FitAsync(CancellationToken.None)).Table));
        return table;
    }
}
