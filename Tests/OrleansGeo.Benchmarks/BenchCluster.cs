using OrleansGeo.BackupLocations;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Benchmarks;

/// <summary>
/// Three nodes in three zones of one region, without network delay. Each has its own RocksDB in its own folder and syncs every commit.
/// There is one table with three replicas of each range. A global table has two more, on a node in each of two other regions. The folder is
/// deleted at the end. Subclasses define where the nodes run.
/// </summary>
internal abstract class BenchCluster : IAsyncDisposable
{
    public const string Database = "bench";
    public const string BackupLocation = "bench";
    public const int ValueBytes = 256;
    public static readonly TableRef Table = new(Database, "kv");

    protected const string Region = "local";
    protected static readonly RequestOptions Patient = new(TimeSpan.FromSeconds(60));

    private readonly int? _keepVersionsSeconds;
    private readonly TableLocality _locality;
    private readonly BenchFolder _folder;
    private readonly Dictionary<RocksDbEngine, LatencyHistogram> _syncs = [];
    private string? _failure;

    protected BenchCluster(BenchOptions options)
    {
        _keepVersionsSeconds = options.KeepVersionsSeconds;
        _locality = options.IsGlobal ? new TableLocality.Global() : new TableLocality.Regional();
        Members = options.IsGlobal
            ? [.. Nodes, new(new(4), "n4", "far", "far-a", null), new(new(5), "n5", "farther", "farther-a", null)]
            : Nodes;
        _folder = new(options.Folder);
    }

    /// <summary>The stores of the nodes. Any thread may use them.</summary>
    public ImmutableArray<IGeoStore> Stores { get; protected set; }

    /// <summary>The folder of <see cref="BackupLocation"/>, which does not exist at first.</summary>
    public string BackupFolder => Path.Combine(Folder, "backups");

    protected static ImmutableArray<NodeRecord> Nodes { get; } =
        [.. "abc".Select((zone, i) => new NodeRecord(new(i + 1), $"n{i + 1}", Region, $"{Region}-{zone}", null))];

    /// <summary>The running nodes: those of the home region, and others if the table needs them.</summary>
    protected ImmutableArray<NodeRecord> Members { get; }

    protected string Folder => _folder.Path;

    protected abstract IEnumerable<RocksDbEngine> Engines { get; }

    /// <summary>Returns the table of all benchmarks: a key, a value, and a number that transfers change.</summary>
    public static TableSpec SpecOf(TableLocality locality) => new(
        Table.Table, [new("k", DatumType.Int64), new("v", DatumType.Bytes), new("n", DatumType.Int64)], ["k"], locality);

    /// <summary>The disk syncs of all nodes since the first call.</summary>
    public LatencyHistogram Syncs()
    {
        var all = new LatencyHistogram();
        foreach (var engine in Engines)
        {
            if (!_syncs.TryGetValue(engine, out var own))
            {
                _syncs[engine] = own = new();
                engine.SyncEnded = own.Record;
            }

            all.Add(own);
        }

        return all;
    }

    /// <summary>Returns the ranges of the table.</summary>
    public async Task<ImmutableArray<RangeInfo>> RangesAsync() =>
        (await UntilDoneAsync(store => store.ListRangesAsync(Table, Patient, default))).Items;

    /// <summary>Transfers the leader of a range to a node.</summary>
    public Task LeadAsync(long range, string node) => UntilDoneAsync(store => store.TransferLeaderAsync(range, node, Patient, default));

    /// <summary>Throws if a node or replica has stopped itself, to end the measurement.</summary>
    public void ThrowIfFailed()
    {
        if (_failure is not null)
        {
            throw new BenchFailedException(_failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    // The number of ranges is a parameter of the measurement, so it must not change automatically.
    protected NodeOptions OptionsOf(NodeRecord node)
    {
        var options = new NodeOptions
        {
            Name = node.Name,
            Region = node.Region,
            Zone = node.Zone,
            SplitBytes = long.MaxValue / 4,
            SplitReadsPerSecond = long.MaxValue,
            BackupLocations = BackupLocationSettings.Open([$"{BackupLocation}={BackupFolder}"]),
        };
        return _keepVersionsSeconds is { } seconds ? options with { VersionRetentionMs = seconds * 1_000L } : options;
    }

    /// <summary>Starts the nodes and sets <see cref="Stores"/>.</summary>
    protected abstract Task StartNodesAsync();

    protected abstract Task StopAsync();

    protected void Failed(string what) => _failure ??= what;

    protected async Task StartAsync()
    {
        try
        {
            await StartNodesAsync();
            await MakeTableAsync();
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task MakeTableAsync()
    {
        foreach (var store in Stores)
        {
            while ((await store.GetClusterAsync(Patient, default)).Value?.LiveNodes != Stores.Length)
            {
                ThrowIfFailed();
                await Task.Delay(20);
            }
        }

        var spec = new DatabaseSpec(Database, Region, [.. Members.Select(static node => node.Region).Distinct()]);
        await UntilDoneAsync(store => store.CreateDatabaseAsync(spec, Patient, default));
        await UntilDoneAsync(store => store.CreateTableAsync(Database, SpecOf(_locality), Patient, default));
    }

    protected async Task<T> UntilDoneAsync<T>(Func<IGeoStore, Task<GeoResult<T>>> ask)
        where T : class
    {
        for (var attempt = 0; ; attempt++)
        {
            ThrowIfFailed();
            var result = await ask(Stores[0]);
            if (result.Value is { } value)
            {
                return value;
            }

            if (attempt == 100 || !MayPass(result.Error!))
            {
                throw new BenchFailedException($"the cluster was not set up: {result.Error}");
            }

            await Task.Delay(50);
        }
    }

    // A range rejects a leader transfer while another one is running, and the list of ranges is outdated for a moment after a split.
    private static bool MayPass(GeoError error) =>
        error.Code is "unsuitable" or "range-not-found"
        || error.Kind is GeoErrorKind.Conflict or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable
            or GeoErrorKind.DeadlineExceeded or GeoErrorKind.Overloaded;
}
