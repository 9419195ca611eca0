using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The table of a provider. Its first use opens or creates it, because a node starts after the providers of its silo.</summary>
internal sealed class ProviderTable<TRow>(GeoClient client, IProviderTableOptions options)
    where TRow : class
{
    private readonly LazyTable<TRow> _table = new(() => FindOrCreateAsync(client, options));

    public GeoDatabase Database => client.Database(options.Database);

    public Task<GeoTable<TRow>> OpenAsync(CancellationToken cancellation) => _table.OpenAsync(cancellation);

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

    private static async Task<GeoTable<TRow>> FindOrCreateAsync(GeoClient client, IProviderTableOptions options)
    {
        var database = client.Database(options.Database);
        if (options is GeoGrainStorageOptions { CreateTable: true, Locality: null, PreferredLocality: { } preferred })
        {
            try
            {
                return await database.EnsureTableAsync<TRow>(options.Table, preferred, options.Survive);
            }
            catch (GeoRequestException refused) when (refused.Error.Code == "goal-cannot-be-met")
            {
                var actual = $"regional, because {refused.Message}";
                client.Report([new(options.Database, options.Table, "locality", "regional by row", actual)]);
            }
        }

        if (options.CreateTable)
        {
            return await database.EnsureTableAsync<TRow>(options.Table, options.Locality, options.Survive);
        }

        var table = database.Table<TRow>(options.Table);
        client.Report(Mismatches.Of(options.Locality, options.Survive, (await table.FitAsync(CancellationToken.None)).Table));
        return table;
    }
}
