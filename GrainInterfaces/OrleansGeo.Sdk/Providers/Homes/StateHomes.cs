using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The home of a grain.</summary>
/// <param name="Region">The region that stores its state; null if it has no state yet, or every region stores it.</param>
/// <param name="Allowed">The regions of its super region; empty if it may run in any region.</param>
/// <param name="Destinations">The regions to which its state can move.</param>
internal sealed record GrainHome(string? Region, ImmutableArray<string> Allowed, ImmutableArray<string> Destinations)
{
    public static GrainHome Unknown { get; } = new(null, [], []);
}

/// <summary>Finds and changes the regions of the rows of one grain storage. The first row of a grain decides its home.</summary>
internal sealed class StateHomes(GeoClient client, ProviderTable<GrainStateRow> states, string serviceId)
{
    // An outdated answer costs only time, so the replicas of this region answer even if they are cut off.
    private static readonly ReadBound s_nearest = ReadBound.BoundedStaleness(TimeSpan.FromHours(1));
    private static readonly TimeSpan s_layoutRefresh = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private volatile Layout? _layout;
    private Task<Layout>? _reading;
    private long _askedAt;

    /// <summary>Returns the home of a grain whose key names its region.</summary>
    public async Task<GrainHome> FindAsync(string region) => new(region, SuperRegionOf((await GetLayoutAsync()).Database, region), []);

    public async Task<GrainHome> FindAsync(GrainId grain)
    {
        var (table, database) = await GetLayoutAsync();
        if (table.Spec.Locality is not TableLocality.RegionalByRow byRow)
        {
            if (table.Spec.Locality is TableLocality.Global)
            {
                return GrainHome.Unknown;
            }

            return await FindAsync(table.HomeRegion);
        }

        var first = (await ScanAsync(table, byRow, grain, limit: 1, s_nearest)).Value;
        if (first is not { Rows: [_] } && !database.SuperRegions.IsEmpty)
        {
            // A guess could take the state out of its super region.
            first = RequestLoop.ValueOf(await ScanAsync(table, byRow, grain, limit: 1, ReadBound.Strong), null);
        }

        var region = first is { Rows: [var row] } ? row.Row[byRow.Column].AsString() : null;
        var allowed = SuperRegionOf(database, region);

        // No state moves into a super region either, because callers that know the old silo would activate the grain outside it.
        var destinations = database.Regions.Where(other => byRow.As is null && SuperRegionOf(database, other).SequenceEqual(allowed));
        return new(region, allowed, [.. destinations]);
    }

    /// <summary>Moves the rows of a grain, which changes their ETags. So the grain must not be active.</summary>
    /// <exception cref="GeoException">Some rows were not moved.</exception>
    public async Task MoveAsync(GrainId grain, string region, CancellationToken cancellation)
    {
        var (table, _) = await GetLayoutAsync();
        if (table.Spec.Locality is not TableLocality.RegionalByRow byRow)
        {
            return;
        }

        var page = RequestLoop.ValueOf(await ScanAsync(table, byRow, grain, GeoLimits.PageRowsMax, ReadBound.Strong), null);
        foreach (var row in page.Rows.Where(row => row.Row[byRow.Column].AsString() != region).Reverse())
        {
            // A move that arrives late must not invalidate the ETag of a later write.
            var unchanged = Precondition.VersionIs(row.Version);
            var write = new RowWrite(WriteKind.Merge, row.Key, [new(byRow.Column, Datum.FromString(region))], unchanged);
            var requestId = client.Requests.NewRequestId();
            var result = await client.Requests.RunAsync(
                (store, options, token) => store.WriteRowAsync(new(table.Database, table.Spec.Name), write, options, token), requestId,
                null, cancellation);
            RequestLoop.ValueOf(result, requestId);
        }
    }

    private static ImmutableArray<string> SuperRegionOf(DatabaseSpec database, string? region) =>
        database.SuperRegions.FirstOrDefault(group => group.Regions.Contains(region!, StringComparer.Ordinal))?.Regions ?? [];

    private Task<GeoResult<ScanPage>> ScanAsync(
        TableInfo table, TableLocality.RegionalByRow byRow, GrainId grain, int limit, ReadBound bound)
    {
        var scan = new ScanRequest(GrainKeyText.RowKeyOf(serviceId, grain).Values, null, null, [], false, limit, null)
        {
            Columns = [byRow.Column],
        };
        return client.Requests.RunAsync(
            (store, options, token) => store.ScanAsync(new(table.Database, table.Spec.Name), scan, bound, options, token), null, null,
            CancellationToken.None);
    }

    // Only the first activations wait for the catalog. Later ones use the last answer, and ask again in the background.
    private ValueTask<Layout> GetLayoutAsync()
    {
        var time = client.Options.Time;
        lock (_lock)
        {
            if (_reading is null || (_reading.IsCompleted && (_layout is null || time.GetElapsedTime(_askedAt) > s_layoutRefresh)))
            {
                (_askedAt, _reading) = (time.GetTimestamp(), client.RunDetached(ReadLayoutAsync));
                _reading.Ignore();
            }

            return _layout is { } known ? new(known) : new(_reading);
        }
    }

    private async Task<Layout> ReadLayoutAsync()
    {
        var name = (await states.OpenAsync(CancellationToken.None)).Reference;
        var table = client.Requests.ReadAsync(
            (store, options, token) => store.GetTableAsync(name, ReadBound.Strong, options, token), CancellationToken.None);
        var database = client.Requests.ReadAsync(
            (store, options, token) => store.GetDatabaseAsync(name.Database, options, token), CancellationToken.None);
        await Task.WhenAll(table, database);
        return _layout = new(await table, (await database).Spec);
    }

    private sealed record Layout(TableInfo Table, DatabaseSpec Database);
}
