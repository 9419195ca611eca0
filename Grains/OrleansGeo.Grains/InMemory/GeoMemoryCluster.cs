using OrleansGeo.Primitives;
using OrleansGeo.Requests;

namespace OrleansGeo.Grains;

/// <summary>
/// A cluster in the memory of this process, with one empty database, for tests. It runs the same engine as a silo, and needs no port, file
/// or Orleans cluster.
/// </summary>
public sealed class GeoMemoryCluster : IAsyncDisposable
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromMinutes(1));
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _disposed = new();
    private readonly ImmutableArray<string> _regions;
    private readonly MemoryNodes _nodes;

    /// <summary>Starts the cluster in the background.</summary>
    /// <param name="database">The name of the database. With three or more regions, it has the goal to survive a region.</param>
    /// <param name="regions">The regions, beginning with the primary one; by default one, <c>local</c>.</param>
    /// <exception cref="ArgumentException">A region is named twice, or has an invalid name.</exception>
    public GeoMemoryCluster(string database = "test", params ImmutableArray<string> regions)
    {
        (Database, _regions) = (database, regions.IsDefaultOrEmpty ? ["local"] : regions);
        if (_regions.Distinct(StringComparer.Ordinal).Count() != _regions.Length || !_regions.All(NodeRecord.IsLabel))
        {
            throw new ArgumentException($"Each region must be named once, with {NodeRecord.LabelRule}.", nameof(regions));
        }

        _nodes = new(_regions);
        Started = StartAsync(database);
    }

    /// <summary>The name of the database.</summary>
    public string Database { get; }

    /// <summary>Completes when the database exists. Requests wait for this, but on a busy machine that can use up their time.</summary>
    public Task Started { get; }

    /// <summary>The store of a node in the primary region.</summary>
    public IGeoStore Store => StoreIn(_regions[0]);

    /// <summary>Returns the store of a node in a region.</summary>
    /// <exception cref="ArgumentException">The cluster does not have the region.</exception>
    public IGeoStore StoreIn(string region)
    {
        if (!_regions.Contains(region, StringComparer.Ordinal))
        {
            throw new ArgumentException($"The regions are {string.Join(", ", _regions)}, not {region}.", nameof(region));
        }

        return new RegionStore(this, region);
    }

    /// <summary>Stops the nodes. All data is lost.</summary>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await Task.WhenAny(Started);
        await _nodes.StopAsync();
    }

    private async Task StartAsync(string database)
    {
        await _nodes.StartAsync();
        var spec = new DatabaseSpec(database, _regions[0], _regions, _regions.Length >= 3 ? SurvivalGoal.Region : SurvivalGoal.Zone);
        while ((await _nodes.StoreIn(_regions[0]).CreateDatabaseAsync(spec, s_patient, _disposed.Token)).Error is
            { Kind: not GeoErrorKind.AlreadyExists } error)
        {
            // Other errors end when the nodes have seen each other.
            if (error is { Kind: GeoErrorKind.Invalid } or { Code: "bad-name" })
            {
                throw new ArgumentException($"The database {database} cannot be created: {error.Detail}", nameof(database));
            }

            await Task.Delay(s_pause, TimeProvider.System, _disposed.Token);
        }
    }

    private sealed class RegionStore(GeoMemoryCluster cluster, string region) : IForwardingStore
    {
        async Task<GeoResult<T>> IForwardingStore.AskAsync<T>(
            StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        {
            // A store returns a result when its token is cancelled. The node does that after the wait.
            await cluster.Started;
            return await request.CallAsync(cluster._nodes.StoreIn(region), options, cancellation);
        }
    }
}
