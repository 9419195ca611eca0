using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Simulation;

/// <summary>
/// An <see cref="EmbeddedCluster"/> in a <see cref="SimWorld"/>: the production engine with virtual time, a simulated network, and disks
/// that can fail. The run fails if a node breaks an invariant, stops itself without a disk fault, or stores data that must stay in other
/// regions.
/// </summary>
internal sealed class SimCluster : IClusterEnvironment, IFaultTarget, INodeEvents
{
    // Less than a quarter of the free space that a node wants, and more than a run writes.
    private const long SpareBytes = 64L << 20;
    private readonly SortedDictionary<NodeId, SimMachine> _machines = [];
    private readonly SortedDictionary<NodeId, MemoryDisk> _disks = [];
    private readonly SortedSet<NodeId> _starting = [];
    private readonly SortedSet<NodeId> _faultyDisks = [];
    private readonly HashSet<(NodeId Node, RangeId Range)> _failing = [];
    private readonly SimNetwork _network;
    private readonly SimTimeProvider _driverTime;
    private readonly Prng _prng;
    private SystemView _view = SystemView.Empty;
    private int _fills;

    /// <summary>Creates a cluster with the nodes of the topology. Nothing runs yet.</summary>
    public SimCluster(
        SimWorld world, WanTopology topology, Func<NodeOptions, NodeOptions>? tune = null, ClusterVersion version = ClusterVersions.Newest)
    {
        World = world;
        _prng = world.Prng.Fork(11);
        _network = new(world, new(topology));
        Driver = new(world, "driver");
        _driverTime = new SimTimeProvider(world, new(world, 0), Driver);
        foreach (var node in topology.Nodes)
        {
            AddMachine(node.Id);
        }

        ImmutableArray<NodeRecord> records = [.. topology.Nodes.Select(
            node => new NodeRecord(node.Id, node.Id.ToString(), node.Region, node.Zone, null))];
        var secret = new byte[32];
        _prng.Fill(secret);
        Residency = new(this);
        Cluster = new(
            new()
            {
                Nodes = records,
                ClusterId = "sim",
                TokenSecret = secret,
                Version = version,
                Events = this,
                Starting = (record, gateway) => gateway.Log = Residency.LogOf(record),
                OptionsOf = record =>
                {
                    var options = new NodeOptions
                    {
                        Name = record.Name,
                        Region = record.Region,
                        Zone = record.Zone,
                        VerifiesRecords = true,
                    };
                    return tune?.Invoke(options) ?? options;
                },
            },
            this);
        Writing = Residency.Check;
        Writing += (node, _, _) => _machines[node.Record.Id].Process?.Scheduler.Spend(world.Costs?.OfWrittenPair ?? 0);
    }

    /// <summary>Called with the key and the value of every pair that a node writes to its disk.</summary>
    internal Action<EmbeddedNode, ReadOnlySpan<byte>, ReadOnlySpan<byte>> Writing { get; set; }

    /// <summary>The number of pairs that nodes have written with <see cref="WriteBatch.PutInBulk"/>.</summary>
    public long BulkPuts { get; private set; }

    /// <summary>Returns the mirror for a store that a node has just opened, or null.</summary>
    public Func<NodeId, IStorageEngine, RocksDbMirror?>? MirrorOf { get; set; }

    /// <summary>The sum of all jumps of wall clocks so far, in either direction.</summary>
    public long ClockJumpsMs { get; private set; }

    /// <summary>Checks that rows stay in their super region.</summary>
    public Residency Residency { get; }

    /// <summary>Checks every commit against the survival goal of its range; null until a <see cref="SimWatch"/> observes.</summary>
    public GoalWatch? Goals { get; set; }

    /// <summary>The newest system data that a running node has, or had at an earlier call.</summary>
    public SystemView View => _view = Cluster.Nodes.Values.Select(static node => node.Node?.System).OfType<SystemView>().Append(_view)
        .MaxBy(static view => view.Applied)!;

    /// <summary>The world.</summary>
    public SimWorld World { get; }

    /// <summary>The cluster.</summary>
    public EmbeddedCluster Cluster { get; }

    /// <summary>The scheduler of clients and of everything else outside the nodes.</summary>
    public SimNodeScheduler Driver { get; }

    /// <summary>The network, for observers.</summary>
    public SimNetwork Net => _network;

    /// <summary>Carries requests between nodes; null where they travel with the other messages. Set before the start.</summary>
    public SimCarrier? Carrier { get; set; }

    /// <inheritdoc />
    public WanNetwork Network => _network.Model;

    /// <inheritdoc />
    public MemoryDisk DiskOf(NodeId node) => _disks[node];

    /// <summary>The state of every node and its replicas, for the report of a failure.</summary>
    public string DescribeReplicas() =>
        World.Observe(() => string.Join('\n', Cluster.Nodes.Values.SelectMany(static node => node is { Node: { } running, Failure: null }
            ? running.DescribeReplicas() : [$"{node.Record.Id} does not run: {node.Failure?.Message}"])));

    /// <summary>
    /// Sends an operation to a node's own replica of a range. Call it on <see cref="Driver"/>. The call ends without an answer if the node
    /// dies.
    /// </summary>
    public async Task<CallResult> CallAsync(NodeId node, RangeId range, RangeOperation operation, TimeSpan timeout)
    {
        var answer = new TaskCompletionSource<CallResult>();
        var target = Cluster.Nodes[node];
        target.Scheduler!.Post(_ => _ = AskAsync(), null);
        var first = await Task.WhenAny(answer.Task, Task.Delay(timeout * 2, _driverTime));
        return first == answer.Task ? await answer.Task : new(null, node, null, CallFailure.NoAnswer);

        async Task AskAsync() => answer.TrySetResult(await target.Node!.CallAsync(node, range, operation, timeout, CancellationToken.None));
    }

    private void AddMachine(NodeId node)
    {
        _machines[node] = new(World, node);
        var latency = _prng.Fork((ulong)node.Value);
        _disks[node] = new() { SyncLatency = () => TimeSpan.FromMicroseconds(latency.Between(50, 3_000)) };
    }

    /// <summary>Starts all nodes.</summary>
    public void Start() => World.RunTask(
        Driver,
        async () =>
        {
            await Cluster.StartAsync();
            return true;
        },
        60_000_000);

    /// <inheritdoc />
    public void AddNode(NodeRecord node)
    {
        AddMachine(node.Id);
        _network.Model.AddNode(new(node.Id, node.Region, node.Zone));
    }

    /// <inheritdoc />
    public NodeScheduler CreateScheduler(NodeId node) => _machines[node].Boot().Scheduler;

    /// <inheritdoc />
    public NodeScheduler? CreateGatewayScheduler(NodeScheduler ofNode) =>
        World.HasGatewayThreads ? ((SimNodeScheduler)ofNode).CreateGateway() : null;

    /// <inheritdoc />
    public Task HaltAsync(NodeScheduler scheduler)
    {
        _machines.Values.First(machine => machine.Process?.Scheduler == scheduler).Crash();
        return Task.CompletedTask;
    }

    /// <inheritdoc />
    public TimeProvider TimeOf(NodeId node) => _machines[node].Process!.Time;

    /// <inheritdoc />
    public IStorageEngine OpenStorage(NodeId node)
    {
        var store = _disks[node].Open(_machines[node].Process!.Time);
        return new ObservedStorage(
            store, (key, value) => Writing(Cluster.Nodes[node], key, value),
            (key, end) => Residency.CheckDeleted(Cluster.Nodes[node], key, end), pairs => BulkPuts += pairs, MirrorOf?.Invoke(node, store));
    }

    /// <inheritdoc />
    public void CrashStorage(NodeId node) => _disks[node].Crash(_prng);

    /// <inheritdoc />
    public void WipeStorage(NodeId node) => _disks[node].Wipe();

    /// <inheritdoc />
    public ITransport Connect(NodeId node, IEnvelopeReceiver receiver, NodeScheduler scheduler) =>
        _network.Connect(node, receiver, (SimNodeScheduler)scheduler);

    /// <inheritdoc />
    public IRequestTransport? RequestsOf(Node node, NodeScheduler scheduler) => Carrier?.Connect(node, (SimNodeScheduler)scheduler);

    /// <inheritdoc />
    public void Disconnect(NodeId node) => _network.Disconnect(node);

    /// <inheritdoc />
    public ulong NextSeed() => _prng.NextUInt64();

    /// <inheritdoc />
    public void Crash(NodeId node)
    {
        if (Cluster.Nodes[node].IsRunning)
        {
            var crashed = Cluster.CrashAsync(node);
            Invariant.Holds(crashed.IsCompletedSuccessfully);
        }
        else if (_starting.Remove(node))
        {
            _network.Disconnect(node);
            _machines[node].Crash();
            _disks[node].Crash(_prng);
        }
    }

    /// <inheritdoc />
    public void Restart(NodeId node)
    {
        _disks[node].FailNextSync = false;
        if (Cluster.Nodes[node] is { IsRunning: true, Node.IsStopped: true })
        {
            Crash(node);
        }

        if (!Cluster.Nodes[node].IsRunning && _starting.Add(node))
        {
            Driver.Post(_ => _ = RestartAsync(node), null);
        }
    }

    /// <inheritdoc />
    public void Pause(NodeId node, long micros) => _machines[node].Process?.Scheduler.Pause(micros);

    /// <inheritdoc />
    public void JumpClock(NodeId node, long ms)
    {
        ClockJumpsMs += Math.Abs(ms);
        _machines[node].Clock.JumpWall(TimeSpan.FromMilliseconds(ms));
    }

    /// <inheritdoc />
    public void SetDrift(NodeId node, int ppm) => _machines[node].Clock.SetDrift(ppm);

    /// <inheritdoc />
    public void FailNextSync(NodeId node)
    {
        _faultyDisks.Add(node);
        _disks[node].FailNextSync = true;
    }

    /// <inheritdoc />
    public void FillDisk(NodeId node, bool full)
    {
        // Every second time, some space is left. The node notices that in time and must not stop. Only a disk that becomes full at once may
        // stop it.
        var spareBytes = full && ++_fills % 2 == 1 ? SpareBytes : 0;
        if (full && spareBytes == 0)
        {
            _faultyDisks.Add(node);
        }

        _disks[node].CapacityBytes = full ? _disks[node].UsedBytes + spareBytes : long.MaxValue;
    }

    /// <inheritdoc />
    public void FlipBit(NodeId node)
    {
        _faultyDisks.Add(node);
        _disks[node].FlipBit(_prng);
    }

    void INodeEvents.NodeFailed(Node node, Exception reason)
    {
        Residency.CheckLogged(Cluster.Nodes[node.Id].Record, reason);
        if (reason is NodeExcludedException)
        {
            return; // The test that recovered the system data or replaced a disk checks which nodes stop.
        }

        if (!_faultyDisks.Contains(node.Id) || reason is not (StorageFailedException or StorageCorruptException))
        {
            World.Fail($"{node.Id} stopped itself: {reason.Message}", reason);
        }
    }

    /// <summary>Makes a replica throw now, directly after all its work of this batch. The replica stops; its node must not.</summary>
    public void FailReplica(NodeId node, RangeId range)
    {
        AllowFailure(node, range);
        var (target, scheduler) = (Cluster.Nodes[node].Node!, Cluster.Nodes[node].Scheduler!);
        scheduler.Post(
            _ =>
            {
                if (target.Replicas.TryGetValue(range, out var replica))
                {
                    target.Enter(replica, target.Turn, static (replica, turn) =>
                    {
                        replica.Drain(turn);
                        throw new InvalidOperationException("a simulated bug");
                    });
                }
            },
            null);
    }

    /// <summary>Allows a replica to stop because of an exception, which otherwise fails the run.</summary>
    public void AllowFailure(NodeId node, RangeId range) => _failing.Add((node, range));

    /// <summary>The replicas that stopped because of an exception, in order.</summary>
    public List<(NodeId Node, RangeId Range)> FailedReplicas { get; } = [];

    void INodeEvents.ReplicaStopped(Node node, RangeId range, Exception reason)
    {
        Residency.CheckLogged(Cluster.Nodes[node.Id].Record, reason);
        FailedReplicas.Add((node.Id, range));
        if (!_failing.Contains((node.Id, range)))
        {
            World.Fail($"{node.Id} stopped its replica of {range} because of an exception: {reason.Message}", reason);
        }
    }

    void INodeEvents.ReplicasDiffer(Node node, RangeDescriptor range, IReadOnlyList<NodeId> differing)
    {
        if (Differences is null)
        {
            World.Fail($"{node.Id} reports that {range.Id} differs on {string.Join(", ", differing)}");
        }

        Differences?.AddRange(differing.Select(peer => new ReplicaPlace(range.Id, peer)));
    }

    /// <summary>The replicas that nodes have reported to differ. While it is null, such a report fails the run.</summary>
    public List<ReplicaPlace>? Differences { get; set; }

    void INodeEvents.ClockRefused(Node node, NodeId peer, TimeSpan ahead) => ClocksRefused.Add((node.Id, peer, ahead));

    /// <summary>Which nodes rejected the clock of which peer, and how far it was ahead.</summary>
    public List<(NodeId Node, NodeId Peer, TimeSpan Ahead)> ClocksRefused { get; } = [];

    void INodeEvents.ClockIgnored(Node node, TimeSpan ahead) => ClocksIgnored.Add((node.Id, ahead));

    /// <summary>The members that each node with old data has last named as those that it waits for.</summary>
    public Dictionary<NodeId, string> AwaitedUpgrades { get; } = [];

    void INodeEvents.UpgradesAwaited(Node node, IReadOnlyList<string> members) => AwaitedUpgrades[node.Id] = string.Join(' ', members);

    public List<(NodeId Node, NodeId Peer)> IgnoredBuilds { get; } = [];

    void INodeEvents.OlderBuildIgnored(Node node, NodeId peer) => IgnoredBuilds.Add((node.Id, peer));

    /// <summary>Which nodes reported that they ignore their own wall clock, and how far it was ahead.</summary>
    public List<(NodeId Node, TimeSpan Ahead)> ClocksIgnored { get; } = [];

    private async Task RestartAsync(NodeId node)
    {
        var life = _machines[node].Lives;
        try
        {
            await Cluster.StartAsync(node);
        }
        catch (Exception failure) when (failure is StorageFailedException or StorageCorruptException && _faultyDisks.Contains(node))
        {
            _machines[node].Crash();
            _disks[node].Crash(_prng);
        }
        catch (Exception failure)
        {
            World.Fail($"{node} does not start", failure);
        }

        if (_machines[node].Lives == life + 1)
        {
            _starting.Remove(node);
        }
    }
}
