using OrleansGeo.Consensus;
using OrleansGeo.Placement;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// One node. It hosts replicas of ranges on one storage engine, exchanges heartbeats with every other node, and answers requests. All its
/// work runs on the one scheduler that it was given, in turns (<see cref="NodeTurns"/>). Time and random numbers are injected, too, so the
/// same code runs in the simulator. This class connects the parts of a node; each part owns its state.
/// <para>
/// A failed write or sync stops the node permanently. So does every exception outside the work of a replica (<see cref="Guard"/>). An
/// exception in the work of a replica stops that replica alone: all work enters it through <see cref="Enter"/>.
/// </para>
/// </summary>
internal sealed class Node : IEnvelopeReceiver, IMeasuredNode, IGatewayHost, IVoterView, IDisposable
{
    private readonly NodeScheduler _scheduler;
    private readonly NodeScheduler? _gatewayScheduler;
    private readonly IncomingMessages _incoming;

    private Node(NodeOptions options, NodeIdentity identity, Incarnation incarnation, HlcTimestamp limit, NodeParts parts)
    {
        Options = options;
        Identity = identity;
        Incarnation = incarnation;
        Storage = parts.Storage;
        (_scheduler, _gatewayScheduler) = (parts.Scheduler, parts.GatewayScheduler);
        Prng = new(parts.Seed);
        Clock = new(parts.Time, limit);
        Rows = new(Storage, options, Clock.Mono);
        Messages = new(identity.Node, incarnation, parts.Transport);
        Timers = new(Clock, parts.Scheduler, Fail);
        Turns = new(this, parts.Scheduler);
        SystemRange = new(this, parts.Scheduler);
        Calls = new(this, parts.Scheduler);
        _incoming = new(this);
        IncomingRequests = new(this, parts.Scheduler);
        Supervisor = new(this);
        Creation = new(this);
        Removal = new(this);
        RemovedPartitions = new(this);
        Overlaps = new(this);
        Publisher = new(this);
        Housekeeping = new(this);
        Heartbeats = new(this, limit);
        PeerClocks = new(this);
        Draining = new(this);
        QuorumRecoveries = new(this);
        Exclusion = new(this);
        Closed = new(this);
        GlobalReadLeases = new(this);
        Snapshots = new(this);
        SnapshotIntake = new(this);
        Recovery = parts.Recovery(this);
        (GarbageCollector, Erasures) = (new(this), new(this));
        (Load, Rebalancer) = (new(this), new(this));
        Space = new(this);
        RangeIds = new(this);
        Upgrade = new(this);
        Version = new(this);
        ClockMeasurement = new(this);
        Admission = new(this, BeginWork);
        Migration = new(this, OpenReplicas);
        Health = new(this);
        Reporter = new(this);
        Events = parts.Events;
        Metrics = parts.Metrics;
        var settings = new LivenessSettings
        {
            SupportMicros = options.SupportMicros,
            HeartbeatMicros = options.HeartbeatMicros,
            DriftPpm = options.DriftPpm,
        };
        Liveness = new(identity.Node, incarnation, settings, NodeStore.ReadSupport(Storage), limit, Clock.Mono());
    }

    /// <summary>The settings that the node was started with.</summary>
    public NodeOptions Options { get; }

    /// <summary>The identity of the node, as stored with its data.</summary>
    public NodeIdentity Identity { get; }

    /// <summary>The id of the node.</summary>
    public NodeId Id => Identity.Node;

    /// <summary>The number of this start of the node.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>True after the node has stopped, by request or because of a failure.</summary>
    public bool IsStopped { get; private set; }

    public SystemView System => SystemRange.View;

    public NodeRecord Self =>
        System.Nodes.TryGetValue(Id, out var record) ? record : new(Id, Identity.Name, Options.Region, Options.Zone, null);

    public TimeSpan SupportDuration => TimeSpan.FromMicroseconds(Options.SupportMicros);

    public long ClosedTargetMs => Options.ClosedTargetMs;

    public long VersionRetentionMs => Options.VersionRetentionMs;

    public long OpenTransactionBytesMax => Options.OpenTransactionBytesMax;

    public SpillSettings Spilling => Options.Spilling;

    public long TransactionPartBytes => Options.WorkLimits.TransactionPartBytes;

    public int ListedKeysMax => Options.WorkLimits.ListedKeysMax;

    public int SwitchKeysMax => Options.WorkLimits.SwitchKeysMax;

    public TimeProvider Time => Clock.Time;

    public ReadOnlyMemory<byte> TokenSecret => Identity.TokenSecret;

    public NodeMetrics? Metrics { get; }

    public TimeSpan BusyTime => _scheduler.BusyTime;

    public TimeSpan GatewayBusyTime => _gatewayScheduler?.BusyTime ?? TimeSpan.Zero;

    /// <summary>The gateway of this node. Other nodes call it for transactions that were begun here.</summary>
    public INodeGateway? Gateway { get; set; }

    /// <summary>Sends requests to other nodes; null if they are sent with the node's other messages.</summary>
    public IRequestTransport? Requests { get; set; }

    internal ReplicaTable Replicas { get; } = new();

    internal IReadOnlyList<NodeId> Peers => SystemRange.Peers;

    internal IStorageEngine Storage { get; }

    internal RowStorage Rows { get; }

    internal StoreLiveness Liveness { get; }

    internal NodeClock Clock { get; }

    internal NodeTimers Timers { get; }

    internal Prng Prng { get; }

    internal INodeEvents Events { get; }

    internal NodeCounters Counters { get; } = new();

    internal MessageBatcher Messages { get; }

    internal NodeTurns Turns { get; }

    /// <summary>The effects that the current turn collects.</summary>
    internal GroupCommitBatch Turn => Turns.Current;

    internal LocalSystemRange SystemRange { get; }

    internal OutgoingCalls Calls { get; }

    internal IncomingRequests IncomingRequests { get; }

    internal ReplicaSupervisor Supervisor { get; }

    internal ReplicaCreation Creation { get; }

    internal ReplicaRemoval Removal { get; }

    internal RemovedPartitions RemovedPartitions { get; }

    internal ReplicaOverlaps Overlaps { get; }

    internal DirectoryPublisher Publisher { get; }

    internal RangeIdAllocator RangeIds { get; }

    internal Housekeeping Housekeeping { get; }

    internal Heartbeats Heartbeats { get; }

    internal PeerClocks PeerClocks { get; }

    internal NodeDraining Draining { get; }

    internal QuorumRecoveries QuorumRecoveries { get; }

    internal NodeExclusion Exclusion { get; }

    internal ClosedTimestamps Closed { get; }

    internal GlobalReadLeases GlobalReadLeases { get; }

    internal SnapshotSource Snapshots { get; }

    internal SnapshotIntake SnapshotIntake { get; }

    internal ITransactionRecovery Recovery { get; }

    internal GarbageCollectionPacer GarbageCollector { get; }

    internal NodeErasures Erasures { get; }

    internal NodeLoad Load { get; }

    internal RangeRebalancer Rebalancer { get; }

    internal DiskSpace Space { get; }

    internal ClusterUpgrade Upgrade { get; }

    internal KnownVersion Version { get; }

    internal ClockMeasurement ClockMeasurement { get; }

    internal SeedAdmission Admission { get; }

    internal DataMigration Migration { get; }

    /// <summary>True while the node takes part in nothing, because it waits for other nodes after its start.</summary>
    internal bool IsWaiting => Migration.IsPending || Admission.IsPending;

    internal ReplicaHealth Health { get; }

    internal NodeReporter Reporter { get; }

    /// <summary>The number of scans for changes that wait for <see cref="RunBesideAsync"/>.</summary>
    internal int ScansBeside { get; set; }

    NodeCounters IMeasuredNode.Counters => Counters;

    TimeSpan IMeasuredNode.LongestTurn => new(Math.Max(_scheduler.LongestTurn.Ticks, _gatewayScheduler?.LongestTurn.Ticks ?? 0));

    NodeStatistics? IMeasuredNode.Figures => Housekeeping.Figures;

    HlcTimestamp IGatewayHost.Clock => Clock.Peek();

    HlcTimestamp IGatewayHost.WallTime => HlcTimestamp.FromMillis(Clock.PhysicalMillis());

    HlcTimestamp IGatewayHost.GlobalWriteTimestamp => GlobalReadLeases.NextWriteTimestamp();

    (long PeriodMicros, long RangeBytes) IGatewayHost.Verification => (Options.VerifyMicros, Options.SplitBytes);

    long IGatewayHost.AppliedEntries => Counters.Applied;

    Prng IGatewayHost.Prng => Prng;

    INodeReporter IGatewayHost.Reporter => Reporter;

    /// <summary>
    /// Opens a node on storage that <see cref="NodeStore.InitialiseAsync"/> prepared, and starts it. Called on the node's scheduler.
    /// Its new incarnation is durable before it sends anything.
    /// </summary>
    public static async Task<Node> StartAsync(NodeOptions options, NodeParts parts)
    {
        var identity = NodeStore.ReadIdentity(parts.Storage, options.Name);
        var incarnation = await NodeStore.RaiseIncarnationAsync(parts.Storage);
        var node = new Node(options, identity, incarnation, NodeStore.ReadLimit(parts.Storage), parts);
        node.Migration.Start();
        node.Metrics?.Show(node);
        return node;
    }

    /// <summary>Processes an envelope that arrived.</summary>
    public void Receive(Envelope envelope)
    {
        if (!IsStopped)
        {
            Guard(envelope, static (node, envelope) => node._incoming.Receive(envelope));
        }
    }

    public Task<CallResult> CallAsync(
        NodeId to, RangeId range, RangeOperation operation, TimeSpan timeout, CancellationToken cancellation) =>
        Calls.CallAsync(to, range, operation, timeout, NodeTraces.Ambient, cancellation);

    public Task AwaitSystemAsync(LogIndex applied, CancellationToken cancellation) => SystemRange.AwaitAsync(applied, cancellation);

    /// <inheritdoc cref="NodeDraining.Drain"/>
    public int Drain() => Draining.Drain();

    public Task<T> RunBesideAsync<T>(Func<T> work) => _scheduler.RunBesideAsync(work);

    public Task<T> ScanBesideAsync<T>(Func<T> work) => _scheduler.ScanBesideAsync(work);

    public int ScanThreads => _scheduler.ScanThreads;

    public Task<T> RunOnOwnThreadAsync<T>(Func<T> work) => _scheduler.RunOnOwnThreadAsync(work);

    public bool TryObserve(HlcTimestamp timestamp) => Clock.TryObserve(timestamp);

    public long? LastHeardMicros(NodeId node) => node == Id ? 0 : Liveness.LastHeardMicros(node, Clock.Mono());

    public long? RttMicros(NodeId node) => node == Id ? 0 : Liveness.MeasuredRttMicros(node);

    public bool IsLive(NodeId node) => node == Id || Liveness.Hears(node, Clock.Mono());

    public bool MayBeLive(NodeId node) => Liveness.MayHear(node, Clock.Mono());

    public bool IsDraining(NodeId node) => Liveness.Drains(node);

    public ImmutableArray<string> OlderNodes() => Upgrade.OlderNodes();

    public bool IsUpgradeExpected() => Upgrade.IsExpected();

    /// <inheritdoc />
    public bool IsFit(RangeId range, NodeId member) => Health.IsFit(range, member);

    public NodeStatus StatusOf(NodeId node) => Rebalancer.NodeStatuses.Of(node);

    public Incarnation? IncarnationOf(NodeId node) => node == Id ? Incarnation : Messages.IncarnationOf(node);

    public NodeId LeaderHint(RangeId range) => Replicas.TryGetValue(range, out var replica) ? replica.Core.Leader : NodeId.None;

    public LocalReplicaStatus? LocalReplica(RangeId range)
    {
        if (!Replicas.TryGetValue(range, out var replica) || replica.Descriptor is not { } descriptor || replica.Stopped
            || replica.Core.IsLogOnly)
        {
            return null;
        }

        var (resolved, age) = replica.Timestamps.Resolved();
        return new(
            descriptor, replica.Core.Leader, replica.Core.Term, replica.MayServe(), replica.Applied,
            replica.Data.BelowIntents(resolved), age, replica.Data.SizeBytes)
        {
            ServesGlobalReads = replica.GlobalReads.IsServing,
        };
    }

    /// <summary>Returns the ranges that have a replica on this node.</summary>
    public IReadOnlyCollection<RangeId> ReplicasHere() => Replicas.Keys;

    /// <summary>Stops the node at once: it sends, writes and answers nothing more, as if the process had died.</summary>
    public void Dispose()
    {
        if (IsStopped)
        {
            return;
        }

        IsStopped = true;
        Metrics?.Hide(this);
        Timers.Dispose();
        Snapshots.Dispose();
        Calls.FailAll();
    }

    void IGatewayHost.StartShared<T>(T state, Func<T, Task> work)
    {
        using var own = _scheduler.EnterOwn();
        _ = work(state);
    }

    void IGatewayHost.NoteCompared(RangeDescriptor range, long bytes, IReadOnlyList<NodeId> differing)
    {
        Counters.ReplicaBytesCompared += bytes;
        if (differing.Count > 0)
        {
            Events.ReplicasDiffer(this, range, differing);
        }
    }

    HlcTimestamp IGatewayHost.NextTimestamp() => Clock.Now();

    HlcTimestamp IGatewayHost.ClockAgo(long millis) => Clock.Ago(millis);

    IBackupLocation? IGatewayHost.BackupLocation(string name) => Options.BackupLocations.GetValueOrDefault(name);

    string IVoterView.RegionOf(NodeId voter) => System.Nodes.TryGetValue(voter, out var record) ? record.Region : string.Empty;

    long IVoterView.RttMicros(NodeId voter) => Liveness.RttMicros(voter);

    bool IVoterView.IsLeaving(NodeId voter) => StatusOf(voter) is NodeStatus.Draining or NodeStatus.Leaving;

    bool IVoterView.IsSilent(NodeId voter) => LastHeardMicros(voter) is not null && !IsLive(voter);

    /// <summary>Closes storage. Call it after <see cref="Dispose"/> if the process continues.</summary>
    internal void Close() => Storage.Dispose();

    /// <inheritdoc cref="ReplicaSupervisor.Enter"/>
    internal void Enter<T>(RangeReplica replica, T input, Action<RangeReplica, T> work) => Supervisor.Enter(replica, input, work);

    /// <summary>Starts steps of background jobs of the gateway. They continue as bulk work.</summary>
    internal void RunJobs(Action<INodeGateway> start)
    {
        if (Gateway is { } gateway)
        {
            using var background = _scheduler.EnterBackground();
            start(gateway);
        }
    }

    internal void ScheduleTurn() => Turns.Schedule();

    /// <inheritdoc cref="IncomingRequests.Reply"/>
    internal void Reply(Caller caller, RangeOutcome outcome) => IncomingRequests.Reply(caller, outcome);

    internal void Send(NodeId to, NodeMessage message)
    {
        Messages.Add(to, message);
        ScheduleTurn();
    }

    /// <summary>Sends a consensus message. A replica's message to itself arrives in the next turn.</summary>
    internal void Post(Message message)
    {
        if (message.To != Id)
        {
            if (!Admission.IsPending)
            {
                Messages.Add(message);
            }
        }
        else if (Replicas.TryGetValue(message.Range, out var replica) && !replica.Stopped)
        {
            Enter(replica, message, static (replica, message) => replica.Receive(message));
        }
    }

    internal void SendBulk(NodeId to, NodeMessage message)
    {
        Messages.AddBulk(to, message);
        ScheduleTurn();
    }

    /// <summary>Runs a piece of the node's work. Stops the node if it throws: its state or its storage can no longer be trusted.</summary>
    internal void Guard<T>(T input, Action<Node, T> work)
    {
        try
        {
            work(this, input);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Stops the node because its storage or its own state can no longer be trusted.</summary>
    internal void Fail(Exception reason)
    {
        if (!IsStopped)
        {
            Events.NodeFailed(this, reason);
            Dispose();
        }
    }

    private void OpenReplicas()
    {
        Creation.Load();

        // The entries that the node has missed arrive before its first housekeeping.
        Space.Measure();
        Admission.Start();
        ScheduleTurn();
    }

    private void BeginWork()
    {
        var now = Clock.Mono();
        ClockMeasurement.Run();
        Heartbeats.Schedule();
        Timers.Every(now, Options.ClosedPublishMicros, Closed.Publish);
        Timers.Every(now, Options.GlobalReadLeaseMicros, GlobalReadLeases.Ask);
        Timers.Every(now, Options.HousekeepingMicros, Housekeeping.Run);
        new DiskScrubber(this).Start();
    }
}
