namespace OrleansGeo.Api.Watching;

/// <summary>
/// Reads the state of the cluster on request, and keeps the latest changes. All viewers share one reading, so ten viewers cost as much as
/// one.
/// </summary>
internal sealed class ClusterWatch(ClusterSource source, TimeProvider time) : IDisposable
{
    private const int EventsMax = 100;

    private const int CostFactor = 10;

    private static readonly TimeSpan s_freshForMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_freshForMax = TimeSpan.FromSeconds(5);
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(2));

    private readonly SemaphoreSlim _reading = new(1);
    private readonly Lock _adding = new();
    private volatile Seen _events = new([], 0);
    private ClusterState? _state;
    private GeoError? _error;
    private long _readAt;
    private TimeSpan _freshFor = s_freshForMin;

    /// <summary>The latest changes, oldest first.</summary>
    public ImmutableArray<ClusterEvent> Events => _events.Latest;

    /// <summary>The number of changes that were seen so far.</summary>
    public long EventCount => _events.Count;

    /// <summary>Returns the changes after the given number of them, as far as they are kept, and their total number.</summary>
    public (IEnumerable<ClusterEvent> Events, long Count) EventsSince(long count)
    {
        var events = _events;
        return (events.Latest.TakeLast((int)Math.Min(events.Latest.Length, events.Count - count)), events.Count);
    }

    /// <summary>
    /// Returns the latest state, read again if it is older than a quarter of a second, or than ten times the duration of a reading. If the
    /// node cannot read it, returns an error with the last known state.
    /// </summary>
    public async Task<(ClusterState? State, GeoError? Error)> GetAsync(CancellationToken cancellation)
    {
        await _reading.WaitAsync(cancellation);
        try
        {
            if (_state is null || time.GetElapsedTime(_readAt) > _freshFor)
            {
                var before = _state;
                var begun = time.GetTimestamp();
                (_state, _error) = await ReadAsync(cancellation);
                _readAt = time.GetTimestamp();

                // Reading a cluster with many ranges takes time on the gateway's scheduler, so it happens less often.
                _freshFor = TimeSpan.FromTicks(
                    Math.Clamp(CostFactor * time.GetElapsedTime(begun, _readAt).Ticks, s_freshForMin.Ticks, s_freshForMax.Ticks));
                if (before is not null && _state is not null)
                {
                    Add([.. ClusterChanges.Between(before, _state)]);
                }

                _state ??= before;
            }

            return (_state, _error);
        }
        finally
        {
            _reading.Release();
        }
    }

    /// <summary>Adds changes that the state of the cluster does not show, such as their cause.</summary>
    public void Add(params ReadOnlySpan<ClusterEvent> events)
    {
        lock (_adding)
        {
            _events = new([.. _events.Latest.Concat(events.ToArray()).TakeLast(EventsMax)], _events.Count + events.Length);
        }
    }

    public void Dispose() => _reading.Dispose();

    private async Task<(ClusterState? State, GeoError? Error)> ReadAsync(CancellationToken cancellation)
    {
        var store = source.Store;
        var cluster = store.GetClusterAsync(s_options, cancellation);
        var nodes = store.ListNodesAsync(s_options, cancellation);
        var ranges = source.ListRangesAsync(s_options, cancellation);
        var survival = store.GetSurvivalAsync(s_options, cancellation);
        var operations = store.ListOperationsAsync(s_options, cancellation);
        var latencies = source.ListLatenciesAsync(s_options, cancellation);
        await Task.WhenAll(cluster, nodes, ranges, survival, operations, latencies);
        var error = (await cluster).Error ?? (await nodes).Error ?? (await ranges).Error ?? (await survival).Error
            ?? (await operations).Error ?? (await latencies).Error;
        if (error is not null)
        {
            return (null, error);
        }

        return (new(
            time.GetUtcNow(), (await cluster).Value!, (await nodes).Value!.Items, (await ranges).Value!.Items, (await survival).Value!,
            (await operations).Value!.Items, (await latencies).Value!.Items), null);
    }

    private sealed record Seen(ImmutableArray<ClusterEvent> Latest, long Count);
}
