using System.Collections.Concurrent;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Chooses the table for the rows of a grain. A grain whose key names its region has them in a table of that region, so that a new grain is
/// not looked for in other regions.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="options">The common table.</param>
/// <param name="regionOf">Returns the region that the key of a grain names, or null; null if no key does.</param>
/// <param name="readsMax">The most rows that one request reads.</param>
internal sealed class HomeTables<TRow>(
    GeoClient client, IProviderTableOptions options, Func<GrainId, string?>? regionOf, int readsMax = ProviderTable<TRow>.ReadsMax)
    where TRow : class
{
    private readonly ConcurrentDictionary<string, ProviderTable<TRow>> _regional = new(StringComparer.Ordinal);

    public ProviderTable<TRow> Common { get; } = new(client, options, readsMax);

    /// <summary>The common table, and the tables of regions that this process has used.</summary>
    public IEnumerable<ProviderTable<TRow>> InUse => _regional.Values.Prepend(Common);

    public async ValueTask<ProviderTable<TRow>> FindAsync(GrainId grain, CancellationToken cancellation)
    {
        if (regionOf?.Invoke(grain) is not { } region)
        {
            return Common;
        }

        var name = ProviderOptions.TableName(options.Table, region);
        var table = _regional.GetOrAdd(name, _ => new(client, OptionsIn(region), readsMax));
        try
        {
            await table.OpenAsync(cancellation);
            return table;
        }
        catch (GeoException)
        {
            // Keys come from callers, and may name any number of regions that do not exist.
            _regional.TryRemove(name, out _);
            throw;
        }
    }

    private GeoProviderOptions OptionsIn(string region)
    {
        var regional = new GeoProviderOptions
        {
            Database = options.Database,
            Table = options.Table,
            CreateTable = options.CreateTable,
            Survive = options.Survive,
        };
        regional.MoveTo(region);
        return regional;
    }
}
