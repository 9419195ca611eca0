using System.Collections.Concurrent;
using OrleansGeo.Primitives;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo.Watching;

/// <summary>The rows of the pulse: a counter at home in each region. Reads check that they have every acknowledged increment.</summary>
internal sealed class PulseRows(DemoCluster cluster)
{
    private const string Column = "beats";

    private static readonly TableRef s_table = new("movr", "pulse");
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(2));
    private static readonly ReadBound s_stale = ReadBound.BoundedStaleness(TimeSpan.FromSeconds(10));
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, long> _expected = new(StringComparer.Ordinal);

    // The key of each write whose outcome is unknown. The write is retried under this key.
    private readonly ConcurrentDictionary<PulseStream, string> _unsettled = new();
    private long _acknowledged;

    /// <summary>The number of acknowledged increments.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>How many of them a strong read did not find.</summary>
    public long Missing { get; private set; }

    /// <summary>Creates the table and the rows unless they exist. Retries until the example database exists.</summary>
    public async Task CreateAsync(CancellationToken stop)
    {
        while (!await TryCreateAsync(stop))
        {
            await Task.Delay(s_retryDelay, stop);
        }
    }

    /// <summary>Sends the next request of a stream through a node of its region.</summary>
    public async Task<(bool IsOk, ImmutableArray<string> Path)> SendAsync(PulseStream stream, CancellationToken stop)
    {
        if (StoreIn(stream.Caller) is not { } store)
        {
            return (false, []);
        }

        ImmutableArray<Datum> key = [Datum.FromString(stream.Home)];
        if (stream.Kind == PulseKind.Write)
        {
            var idempotencyKey = _unsettled.GetOrAdd(stream, static _ => Guid.NewGuid().ToString());
            var write = new RowWrite(WriteKind.Increment, key, [new(Column, Datum.FromInt64(1))], Precondition.None);
            var written = await store.WriteRowAsync(s_table, write, s_options with { IdempotencyKey = idempotencyKey }, stop);
            if (written.IsOk)
            {
                _unsettled.TryRemove(stream, out _);
                _expected.AddOrUpdate(stream.Home, 1, static (_, count) => count + 1);
                Interlocked.Increment(ref _acknowledged);
            }

            return (written.IsOk, written.Meta.WanPath);
        }

        var expected = _expected.GetValueOrDefault(stream.Home);
        var read = await store.ReadRowAsync(s_table, key, stream.Kind == PulseKind.Read ? ReadBound.Strong : s_stale, s_options, stop);
        if (read.IsOk && stream.Kind == PulseKind.Read)
        {
            Missing = Math.Max(Missing, expected - read.Value.Row[Column].AsInt64());
        }

        return (read.IsOk, read.Meta.WanPath);
    }

    /// <summary>Returns the store of a running node of a region; null if there is none.</summary>
    public IGeoStore? StoreIn(string region) =>
        cluster.Nodes.FirstOrDefault(node => node.Record.Region == region && node.IsUp)?.Store;

    // The home region follows from the key, so that a request finds the row without asking other regions.
    private async Task<bool> TryCreateAsync(CancellationToken stop)
    {
        if (cluster.Nodes.FirstOrDefault(static node => node.IsUp)?.Store is not { } store)
        {
            return false;
        }

        var rule = new RegionRule(
        [
            .. cluster.Regions.SkipLast(1).Select(static region => new RegionCase(region, [new("home", [Datum.FromString(region)])])),
            new(cluster.Regions[^1], []),
        ]);
        var spec = new TableSpec(
            s_table.Table, [new("home", DatumType.String, Nullable: false), new(Column, DatumType.Int64)], ["home"],
            new TableLocality.RegionalByRow("region", rule));
        var created = await store.CreateTableAsync(s_table.Database, spec, s_options, stop);
        if (!created.IsOk && created.Error.Kind != GeoErrorKind.AlreadyExists)
        {
            return false;
        }

        foreach (var home in cluster.Regions)
        {
            ImmutableArray<Datum> key = [Datum.FromString(home)];
            var row = new RowWrite(WriteKind.Insert, key, [new(Column, Datum.FromInt64(0))], Precondition.None);
            var inserted = await store.WriteRowAsync(s_table, row, s_options, stop);
            var read = await store.ReadRowAsync(s_table, key, ReadBound.Strong, s_options, stop);
            if ((!inserted.IsOk && inserted.Error.Kind != GeoErrorKind.AlreadyExists) || !read.IsOk)
            {
                return false;
            }

            // A row from an earlier run of the load must still have the increments of that run.
            if (inserted.IsOk || !_expected.ContainsKey(home))
            {
                _expected[home] = read.Value.Row[Column].AsInt64();
            }
        }

        return true;
    }
}
