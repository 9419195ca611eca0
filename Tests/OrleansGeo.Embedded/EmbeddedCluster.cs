using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Storage;

namespace OrleansGeo.Embedded;

/// <summary>The settings of an <see cref="EmbeddedCluster"/>.</summary>
internal sealed record EmbeddedClusterOptions
{
    /// <summary>The nodes. Their ids are unique and start at 1.</summary>
    public required ImmutableArray<NodeRecord> Nodes { get; init; }

    public Func<NodeRecord, NodeOptions> OptionsOf { get; init; } =
        static node => new() { Name = node.Name, Region = node.Region, Zone = node.Zone };

    /// <summary>The id for a new cluster.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The secret for a new cluster, 32 bytes.</summary>
    public required ReadOnlyMemory<byte> TokenSecret { get; init; }

    /// <summary>The version at which a new cluster begins.</summary>
    public ClusterVersion? Version { get; init; } = ClusterVersions.Newest;

    /// <summary>Returns the metrics of a node, the same for all its starts, or null.</summary>
    public Func<NodeRecord, NodeMetrics?> MetricsOf { get; init; } = static _ => null;

    /// <summary>Called with the gateway of a node at each of its starts, before its first request.</summary>
    public Action<NodeRecord, Gateway>? Starting { get; init; }

    /// <summary>Receives events that an operator must know about.</summary>
    public INodeEvents? Events { get; init; }
}

/// <summary>
/// Runs several nodes in one process, for tests, benchmarks and simulations. The engine is the same as on silos, but messages stay in the
/// process. Call one method at a time.
/// </summary>
internal sealed class EmbeddedCluster(EmbeddedClusterOptions options, IClusterEnvironment environment) : INodeEvents
{
    // Immutable, so that callers can enumerate it while a node joins.
    private ImmutableSortedDictionary<NodeId, EmbeddedNode> _nodes =
        options.Nodes.ToImmutableSortedDictionary(node => node.Id, node => new EmbeddedNode(node));

    /// <summary>The nodes by id, running or not.</summary>
    public IReadOnlyDictionary<NodeId, EmbeddedNode> Nodes => _nodes;

    public EmbeddedNode this[string name] => _nodes.Values.First(node => node.Record.Name == name);

    /// <summary>Starts every node. With empty storage, this creates the cluster; otherwise the nodes continue with their data.</summary>
    public async Task StartAsync()
    {
        foreach (var node in _nodes.Values)
        {
            await StartAsync(node.Record.Id);
        }
    }

    /// <summary>Adds a node through a running member and starts it. If the outcome is unknown, repeat the same request.</summary>
    public async Task<GeoResult<JoinAnswer>> JoinAsync(NodeId member, JoinRequest join, RequestOptions requestOptions)
    {
        var answer = await _nodes[member].Dispatcher!.JoinAsync(join, requestOptions, CancellationToken.None);
        if (!answer.IsOk)
        {
            return answer;
        }

        if (_nodes.TryGetValue(answer.Value.Node, out var known))
        {
            Invariant.Holds(NodeNames.SiloOf(known.Record.Name) == join.Name);
        }
        else
        {
            var record = answer.Value.Nodes.First(node => node.Id == answer.Value.Node);
            environment.AddNode(record);
            _nodes = _nodes.Add(record.Id, new(record) { Joined = true });
            await StartAsync(record.Id);
        }

        return answer;
    }

    /// <summary>Starts a node that is not running, with its existing storage.</summary>
    /// <exception cref="StorageUnavailableException">The storage cannot be opened or belongs to another node.</exception>
    public async Task StartAsync(NodeId id)
    {
        var node = _nodes[id];
        Invariant.Holds(!node.IsRunning);
        var scheduler = environment.CreateScheduler(id);
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Post(_ => _ = RunAsync(), null);
        await started.Task;

        async Task RunAsync()
        {
            try
            {
                await StartOnSchedulerAsync(node, scheduler);
                started.TrySetResult();
            }
            catch (Exception failure)
            {
                started.TrySetException(failure);
            }
        }
    }

    /// <summary>Crashes a node. Writes that were not synced may be lost. Requests in progress have an unknown outcome.</summary>
    public async Task CrashAsync(NodeId id)
    {
        var node = _nodes[id];
        if (!node.IsRunning)
        {
            return;
        }

        var (scheduler, dispatcher) = (node.Scheduler!, node.Dispatcher!);
        node.Forget();
        environment.Disconnect(id);
        await environment.HaltAsync(scheduler);
        dispatcher.Stop();
        environment.CrashStorage(id);
    }

    /// <summary>Deletes the data of a node that is not running. It cannot return under its id; see <c>docs/adr/0035</c>.</summary>
    public void LoseDisk(NodeId id)
    {
        Invariant.Holds(!_nodes[id].IsRunning);
        environment.WipeStorage(id);
    }

    /// <summary>Stops every node and closes its storage.</summary>
    public async Task StopAsync()
    {
        foreach (var node in _nodes.Values.Where(node => node.IsRunning).ToArray())
        {
            var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var engine = node.Node!;
            node.Scheduler!.Post(
                _ =>
                {
                    engine.Dispose();
                    engine.Close();
                    stopped.TrySetResult();
                },
                null);
            await stopped.Task;
            environment.Disconnect(node.Record.Id);
            node.Dispatcher!.Stop();
            node.Scheduler.Stop();
            node.Forget();
        }
    }

    void INodeEvents.NodeFailed(Node node, Exception reason)
    {
        _nodes[node.Id].Failure = reason;
        options.Events?.NodeFailed(node, reason);
    }

    void INodeEvents.ReplicaStopped(Node node, RangeId range, Exception reason) => options.Events?.ReplicaStopped(node, range, reason);

    void INodeEvents.ClockRefused(Node node, NodeId peer, TimeSpan ahead) => options.Events?.ClockRefused(node, peer, ahead);

    void INodeEvents.ClockIgnored(Node node, TimeSpan ahead) => options.Events?.ClockIgnored(node, ahead);

    void INodeEvents.ReplicasDiffer(Node node, RangeDescriptor range, IReadOnlyList<NodeId> differing) =>
        options.Events?.ReplicasDiffer(node, range, differing);

    void INodeEvents.SeedsAwaited(Node node, IReadOnlyList<string> seeds) => options.Events?.SeedsAwaited(node, seeds);

    void INodeEvents.UpgradesAwaited(Node node, IReadOnlyList<string> members) => options.Events?.UpgradesAwaited(node, members);

    void INodeEvents.OlderBuildIgnored(Node node, NodeId peer) => options.Events?.OlderBuildIgnored(node, peer);

    private async Task StartOnSchedulerAsync(EmbeddedNode node, NodeScheduler scheduler)
    {
        var id = node.Record.Id;
        var storage = environment.OpenStorage(id);
        try
        {
            var relay = new Relay();
            await InitialiseAsync(storage, node);
            var parts = new NodeParts(
                storage, environment.Connect(id, relay, scheduler), scheduler, environment.TimeOf(id), environment.NextSeed(), this,
                Gateway.RecoveryOf, options.MetricsOf(node.Record))
            {
                GatewayScheduler = environment.CreateGatewayScheduler(scheduler),
            };
            var engine = await Node.StartAsync(options.OptionsOf(node.Record), parts);
            relay.Target = engine;
            var gateway = new NodeGateway(engine, parts);
            options.Starting?.Invoke(node.Record, gateway.Gateway);
            engine.Requests = environment.RequestsOf(engine, scheduler);
            node.Begin(engine, gateway, scheduler, storage);
        }
        catch
        {
            environment.Disconnect(id);
            storage.Dispose();
            throw;
        }
    }

    private async Task InitialiseAsync(IStorageEngine storage, EmbeddedNode node)
    {
        if (node.Joined)
        {
            await NodeStore.InitialiseJoinedAsync(
                storage, new(options.ClusterId, node.Record.Id, node.Record.Name, options.TokenSecret));
        }
        else
        {
            var seed = new ClusterSeed(options.ClusterId, options.TokenSecret, options.Nodes) { Version = options.Version };
            await seed.InitialiseAsync(storage, node.Record, environment.NextSeed());
        }
    }

    // The network is connected before the node exists. Messages that arrive in between are lost, as on a machine that is starting.
    private sealed class Relay : IEnvelopeReceiver
    {
        public Node? Target { get; set; }

        public void Receive(Envelope envelope) => Target?.Receive(envelope);
    }
}

/// <summary>A node of an <see cref="EmbeddedCluster"/>.</summary>
internal sealed class EmbeddedNode(NodeRecord record)
{
    private IStorageEngine? _storage;
    private NodeGateway? _gateway;

    public NodeRecord Record { get; } = record;

    /// <summary>True if the node joined a running cluster; false if it is a seed node.</summary>
    public bool Joined { get; init; }

    /// <summary>The engine; null while the node is not running.</summary>
    public Node? Node { get; private set; }

    /// <summary>The store, for callers on any thread; null while the node is not running.</summary>
    public IGeoStore? Store => Dispatcher;

    internal NodeStoreDispatcher? Dispatcher => _gateway?.Dispatcher;

    /// <summary>The gateway; null while the node is not running.</summary>
    public Gateway? Gateway => _gateway?.Gateway;

    /// <summary>The scheduler; null while the node is not running.</summary>
    public NodeScheduler? Scheduler { get; private set; }

    /// <summary>The open storage, for measurements; null while the node is not running.</summary>
    public IStorageEngine? Storage => _storage;

    /// <summary>True from the start of the node until it crashes or stops.</summary>
    public bool IsRunning => Node is not null;

    /// <summary>The failure after which the node stopped itself, or null.</summary>
    public Exception? Failure { get; internal set; }

    internal void Begin(Node node, NodeGateway gateway, NodeScheduler scheduler, IStorageEngine storage)
    {
        Node = node;
        _gateway = gateway;
        Scheduler = scheduler;
        _storage = storage;
        Failure = null;
    }

    internal void Forget()
    {
        Node?.Metrics?.Hide(Node);
        Node = null;
        _gateway = null;
        Scheduler = null;
        _storage = null;
    }
}
