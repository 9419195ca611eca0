using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Benchmarks;

/// <summary>Runs the nodes in the embedded host, in one process and with an in-memory network.</summary>
internal sealed class EmbeddedBenchCluster : BenchCluster, INodeEvents
{
    /// <summary>The name of the node that <see cref="CrashAsync"/> stops.</summary>
    public const string Victim = "n1";

    private readonly InProcessEnvironment _world;
    private readonly EmbeddedCluster _cluster;
    private readonly WatchedNodes? _watched;

    private EmbeddedBenchCluster(BenchOptions options)
        : base(options)
    {
        _watched = options.Metrics ? new() : null;
        var wan = new WanNetwork(new([.. Members.Select(node => new WanNode(node.Id, node.Region, node.Zone))], []));
        _world = new(
            wan, Folder, unhandled => Failed(unhandled.ToString()), delays: false,
            new() { BlockCacheBytes = (long)options.CacheMegabytes << 20 });
        _cluster = new(
            new()
            {
                Nodes = Members,
                ClusterId = "bench",
                TokenSecret = new byte[32],
                Events = this,
                MetricsOf = node => _watched?.Watch(node),
                OptionsOf = OptionsOf,
            },
            _world);
    }

    /// <summary>The first node, for its counters, and the folder of its storage.</summary>
    public (Node Node, string Folder) First => (_cluster[Victim].Node!, ((RocksDbEngine)_cluster[Victim].Storage!).Folder);

    protected override IEnumerable<RocksDbEngine> Engines => _cluster.Nodes.Values.Select(static node => (RocksDbEngine)node.Storage!);

    public static async Task<EmbeddedBenchCluster> StartAsync(BenchOptions options)
    {
        var cluster = new EmbeddedBenchCluster(options);
        await cluster.StartAsync();
        return cluster;
    }

    /// <summary>Runs work on the thread of the first node.</summary>
    public Task<T> OnFirstAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.None, _cluster[Victim].Scheduler!);

    /// <summary>
    /// Splits the table into equal ranges of the keys from 0. Each node leads a third of them. The split requests go directly to the leader
    /// of the range, in parallel, with ids above all ids of the catalog. Through the gateway, which requests each id from the catalog, ten
    /// thousand splits would take longer than all measurements.
    /// </summary>
    public async Task SplitAsync(int ranges, long rows)
    {
        var whole = (await RangesAsync())[0].Id;
        var table = await UntilDoneAsync(store => store.GetTableAsync(Table, ReadBound.Strong, Patient, default));
        var descriptor = new Protocol.TableDescriptor(
            table.Id, table.Database, table.Spec, table.ColumnIds, table.SchemaVersion, table.HomeRegion, table.EffectiveGoal);
        using var splitter = new RangeSplitter(_cluster, descriptor, rows, ranges);
        await splitter.SplitAsync(whole, LeadAsync);
        while ((await RangesAsync()).Length < ranges)
        {
            ThrowIfFailed();
            await Task.Delay(50);
        }
    }

    /// <summary>Returns the sum of the terms of all ranges, which every election raises.</summary>
    public async Task<long> TermsAsync() =>
        (await UntilDoneAsync(store => store.ListRangesAsync(null, Patient, default))).Items.Sum(static range => range.Term ?? 0);

    /// <summary>Queues work as a heartbeat is queued, on the node that the number chooses. Returns whether it hears all others.</summary>
    public Task<bool> ProbeAsync(int number)
    {
        var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var one = _cluster[Members[number % Members.Length].Name];
        one.Scheduler!.PostUrgent(_ => reached.SetResult(Members.All(peer => one.Node!.IsLive(peer.Id))), null);
        return reached.Task;
    }

    /// <summary>Ends a node like the crash of its process. The stores of the other nodes remain.</summary>
    public async Task CrashAsync()
    {
        await _cluster.CrashAsync(_cluster[Victim].Record.Id);
        UpdateStores();
    }

    /// <summary>Starts the node that crashed. Returns its store.</summary>
    public async Task<IGeoStore> RestartAsync()
    {
        await _cluster.StartAsync(_cluster[Victim].Record.Id);
        UpdateStores();
        return _cluster[Victim].Store!;
    }

    void INodeEvents.NodeFailed(Node node, Exception reason) => Failed($"{node.Id} stopped itself: {reason}");

    void INodeEvents.ReplicaStopped(Node node, RangeId range, Exception reason) =>
        Failed($"{node.Id} stopped its replica of {range}: {reason}");

    void INodeEvents.ClockRefused(Node node, NodeId peer, TimeSpan ahead) => Failed($"{node.Id} rejects the clock of {peer}");

    protected override async Task StartNodesAsync()
    {
        await _cluster.StartAsync();
        UpdateStores();
    }

    protected override async Task StopAsync()
    {
        await _cluster.StopAsync();
        _watched?.Dispose();
        _world.Dispose();
    }

    private void UpdateStores() => Stores = [.. _cluster.Nodes.Values.Select(static node => node.Store).OfType<IGeoStore>()];
}
