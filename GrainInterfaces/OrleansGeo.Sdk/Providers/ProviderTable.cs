using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The table of a provider. Its first use opens or creates it, because a node starts after the providers of its silo.</summary>
internal sealed class ProviderTable<TRow>
    where TRow : class
{
    /// <summary>The default for the most rows that one request reads. Large rows need a lower limit.</summary>
    public const int ReadsMax = 200;

    /// <summary>The most bytes of a state or an event in one row. The rest is for its key and its small columns.</summary>
    public const int DataBytesMax = GeoLimits.RowBytesMax - (2 * GeoLimits.KeyBytesMax);

    private readonly IProviderTableOptions _options;
    private readonly LazyTable<TRow> _table;

    public ProviderTable(GeoClient client, IProviderTableOptions options, int readsMax = ReadsMax)
    {
        (Client, _options) = (client, options);
        (_table, Reads, Writes) = (new(client, FindOrCreateAsync), new(this, readsMax), new(this));
    }

    public GeoClient Client { get; }

    public GeoDatabase Database => Client.Database(_options.Database);

    /// <summary>Writes of single rows, of which concurrent ones share a request.</summary>
    public BatchedWrites<TRow> Writes { get; }

    /// <summary>Strong reads of single rows, of which concurrent ones share a request.</summary>
    public BatchedReads<TRow> Reads { get; }

    /// <summary>Creates the table if it is missing and needs more than the columns of its rows.</summary>
    public Func<Task>? Create { get; init; }

    public Task<GeoTable<TRow>> OpenAsync(CancellationToken cancellation) => _table.OpenAsync(cancellation);

    /// <summary>Executes a transaction. Returns false if a row is not as its steps require.</summary>
    public Task<bool> TryTransactAsync(Action<TransactionSteps> steps, CancellationToken cancellation) =>
        GeoConditionException.TryAsync(Database.TransactAsync(steps, cancellation: cancellation));

    private async Task<GeoTable<TRow>> FindOrCreateAsync()
    {
        var (client, options, database) = (Client, _options, Database);
        if (options.CreateTable && Create is not null && await database.Table<TRow>(options.Table).FindAsync(default) is null)
        {
            await Create();
        }

        if (options is { CreateTable: true, Locality: null, PreferredLocality: { } preferred })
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
