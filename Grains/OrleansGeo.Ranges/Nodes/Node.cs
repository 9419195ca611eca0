using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// One node. It hosts replicas of ranges on one storage engine, exchanges heartbeats with every other node, and answers requests. All its
/// work runs on the one scheduler that it was given, in turns. Inputs (messages, timers, calls) go to the cores. At the end of a turn the
/// node performs all their effects together, with one write and one sync for all ranges. Time and random numbers are injected, too, so the
/// same code runs in the simulator.
/// <para>
/// A failed write or sync stops the node permanently. So does every exception outside the work of a replica (<see cref="Guard"/>). An
/// exception in the work of a replica stops that replica alone: all work enters it through <see cref="Enter"/>.
/// </para>
/// </summary>
public sealed partial class Node : IEnvelopeReceiver, IMeasuredNode, IDisposable
{
    // A turn in which replicas keep creating work for each other would never end.
    private const int RoundsMax = 1_000;

    private readonly ReplicaTable _replicas = new();
    private readonly Dictionary<RangeId, HardState> _removed = [];
    private readonly List<RangeReplica> _removals = [];
    private readonly NodeScheduler _scheduler;
    private readonly GroupCommitBatch _turn;
    private List<RangeReplica> _dirty = [];
    private List<RangeReplica> _draining = [];
    private SyncWork _spareSync = new();
    private HlcTimestamp _storedLimit;
    private MonoTime _lastSync;
    private NodeStatistics? _statistics;
    private NodeStatisticsCollector? _collector;
    private MonoTime _collectAt;
    private long _collectMicros;
    private bool _turnScheduled;
    private bool _syncing;
    private bool _stopped;

    private Node(NodeOptions options, NodeIdentity identity, Incarnation incarnation, HlcTimestamp limit, NodeParts parts)
    {
        Options = options;
        Identity = identity;
        Incarnation = incarnation;
        Storage = parts.Storage;
        Newest = new(Storage, Mvcc, options.NewestVersionsBytes);
        _scheduler = parts.Scheduler;
        Prng = new(parts.Seed);
        Clock = new(parts.Time, limit);
        Messages = new(identity.Node, incarnation, parts.Transport);
        Timers = new(Clock, parts.Scheduler, Fail);
        _timeouts = new(Clock, Timers, _calls.ContainsKey, FailCall);
        Closed = new(this);
        GlobalReadLeases = new(this);
        Snapshots = new(this);
        Recovery = parts.Recovery(this);
        GarbageCollector = new(this);
        Rebalancer = new(this);
        Space = new(this);
        _rangeIds = new(parts.Time);
        Upgrade = new(this);
        ClockMeasurement = new(this);
        Admission = new(this, BeginWork);
        Health = new(this);
        _turn = new(this);
        _lastCall = incarnation.Value << 40;
        _storedLimit = limit;
        _storedRecovery = NodeStore.ReadSystemRecovery(Storage);
        _lastSync = Clock.Mono();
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
    public bool IsStopped => _stopped;

    internal IStorageEngine Storage { get; }

    internal StoreLiveness Liveness { get; }

    internal NodeClock Clock { get; }

    internal NodeTimers Timers { get; }

    internal MessageBatcher Messages { get; }

    internal ClosedTimestamps Closed { get; }

    internal GlobalReadLeases GlobalReadLeases { get; }

    internal SnapshotSource Snapshots { get; }

    internal ITransactionRecovery Recovery { get; }

    internal GarbageCollectionPacer GarbageCollector { get; }

    internal RangeRebalancer Rebalancer { get; }

    internal DiskSpace Space { get; }

    internal ClusterUpgrade Upgrade { get; }

    internal ClockMeasurement ClockMeasurement { get; }

    internal SeedAdmission Admission { get; }

    internal ReplicaHealth Health { get; }

    internal Prng Prng { get; }

    internal INodeEvents Events { get; }

    internal NodeCounters Counters { get; } = new();

    /// <summary>The latest statistics; null before they were first collected, and while the node is not watched.</summary>
    internal NodeStatistics? Figures => Volatile.Read(ref _statistics);

    NodeCounters IMeasuredNode.Counters => Counters;

    NodeStatistics? IMeasuredNode.Figures => Figures;

    internal MvccReader Mvcc { get; } = new();

    /// <summary>Reads single rows.</summary>
    internal NewestVersions Newest { get; }

    internal CodecWriter Scratch { get; } = new(1024);

    /// <summary>The effects that the current turn collects. Only the simulator reads them from outside.</summary>
    internal GroupCommitBatch Turn => _turn;

    /// <summary>Reused for each command that is about to be proposed. Propose it before anything else is evaluated.</summary>
    internal TransactCommand ScratchCommand { get; } = new();

    internal IReadOnlyList<NodeId> Peers { get; private set; } = [];

    internal ReplicaTable Replicas => _replicas;

    /// <summary>
    /// Opens a node on storage that <see cref="NodeStore.InitialiseAsync"/> prepared, and starts it. Called on the node's scheduler.
    /// Its new incarnation is durable before it sends anything.
    /// </summary>
    public static async Task<Node> StartAsync(NodeOptions options, NodeParts parts)
    {
        var identity = NodeStore.ReadIdentity(parts.Storage, options.Name);
        var incarnation = await NodeStore.RaiseIncarnationAsync(parts.Storage);
        var node = new Node(options, identity, incarnation, NodeStore.ReadLimit(parts.Storage), parts);
        node.Load();
        node.Admission.Start();
        node.ScheduleTurn();
        node.Metrics?.Show(node);
        return node;
    }

    /// <summary>Processes an envelope that arrived.</summary>
    public void Receive(Envelope envelope)
    {
        if (!_stopped)
        {
            Guard(envelope, static (node, envelope) => node.Take(envelope));
        }
    }

    private void BeginWork()
    {
        var now = Clock.Mono();
        ClockMeasurement.Run();
        ScheduleLiveness();
        Timers.At(now.AddMicros(Options.ClosedPublishMicros), PublishClosed);
        Timers.At(now.AddMicros(Options.GlobalReadLeaseMicros), RequestGlobalReadLeases);
        Timers.At(now.AddMicros(Options.HousekeepingMicros), RunHousekeeping);
    }

    private void Take(Envelope envelope)
    {
        Invariant.Holds(envelope.To == Id);
        if (Excludes(envelope.From))
        {
            TellExcluded(envelope);
            return;
        }

        Admission.Check(envelope);
        if (Admission.IsPending && envelope.Messages is not [SeedAdmissionMessage or ClockReport])
        {
            return;
        }

        foreach (var message in envelope.Liveness)
        {
            ObserveClock(message);
            Messages.NoteIncarnation(message.From, message.Incarnation);
            Liveness.Receive(message, Clock.Mono(), Clock.Peek());
        }

        foreach (var message in envelope.Consensus)
        {
            StopIfRecoveryWasMissed(message);
            if (Space.MustIgnore(message))
            {
                Space.NoteIgnored(message);
            }
            else if (ReplicaFor(message) is { } replica)
            {
                Enter(replica, message, static (replica, message) => replica.Receive(message));
            }
        }

        var isFirstCopy = envelope.Messages.Count > 0 && IsFirstCopy(envelope);
        foreach (var message in envelope.Messages)
        {
            if (isFirstCopy || message is not RangeRequest)
            {
                Receive(envelope.From, message);
            }
        }

        if (envelope.Liveness.Count > 0)
        {
            BoundsMayHaveMoved();
        }

        if (!Liveness.Effects.IsEmpty)
        {
            ScheduleTurn();
        }
    }

    /// <summary>Stops the node at once: it sends, writes and answers nothing more, as if the process had died.</summary>
    public void Dispose()
    {
        if (_stopped)
        {
            return;
        }

        _stopped = true;
        Metrics?.Hide(this);
        Timers.Dispose();
        Snapshots.Dispose();
        FailCalls();
    }

    /// <summary>Closes storage. Call it after <see cref="Dispose"/> if the process continues.</summary>
    internal void Close() => Storage.Dispose();

    internal void MarkDirty(RangeReplica replica)
    {
        if (!replica.IsDirty)
        {
            replica.IsDirty = true;
            _dirty.Add(replica);
            ScheduleTurn();
        }
    }

    internal void ScheduleTurn()
    {
        if (!_turnScheduled && !_stopped)
        {
            _turnScheduled = true;
            _scheduler.Post(static node => ((Node)node!).Guard(0, static (node, _) => node.RunTurn()), this);
        }
    }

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
        else if (_replicas.TryGetValue(message.Range, out var replica) && !replica.Stopped)
        {
            Enter(replica, message, static (replica, message) => replica.Receive(message));
        }
    }

    internal void SendBulk(NodeId to, NodeMessage message)
    {
        Messages.AddBulk(to, message);
        ScheduleTurn();
    }

    /// <summary>Writes records of the node itself, and runs an action when they are durable. Call it outside of turns.</summary>
    internal void WriteDurably(WriteBatch batch, Action then)
    {
        Storage.Write(batch);
        _turn.Sync.Actions.Add(then);
        _turn.NeedsSync();
        ScheduleTurn();
    }

    /// <summary>Stops the node because its storage or its own state can no longer be trusted.</summary>
    internal void Fail(Exception reason)
    {
        if (!_stopped)
        {
            Events.NodeFailed(this, reason);
            Dispose();
        }
    }

    private void RunTurn()
    {
        _turnScheduled = false;
        if (_stopped)
        {
            return;
        }

        DrainLiveness();
        for (var round = 0; _dirty.Count > 0 || _removals.Count > 0; round++)
        {
            Invariant.Holds(round < RoundsMax);
            (_dirty, _draining) = (_draining, _dirty);
            foreach (var replica in _draining)
            {
                Enter(replica, _turn, static (replica, turn) => replica.Drain(turn));
            }

            _draining.Clear();
            RemoveReplicas();
        }

        _created.Clear();
        _absorbed.Clear();
        if (!_stopped)
        {
            _turn.Complete();
        }

        // Storage may have failed in this turn. Then the node sends nothing more.
        if (!_stopped)
        {
            Messages.Flush();
            if (_turn.Sync.IsNeeded && !_syncing)
            {
                _ = SyncAsync(_turn.TakeSync(_spareSync));
            }
        }
    }

    /// <summary>Runs one step of a replica's garbage collection, into the batch of the next turn. True if there is more to do.</summary>
    internal bool CollectGarbageStep(RangeReplica replica, CodecWriter buffer)
    {
        var more = Ask(replica, buffer, (replica, buffer) => replica.CollectGarbageStep(_turn.Batch, buffer));
        ScheduleTurn();
        return more;
    }

    // Only one sync runs at a time. Work that arrives meanwhile shares the next one. A sync takes work only at the end of a turn, when all
    // of it is written.
    private async Task SyncAsync(SyncWork work)
    {
        _syncing = true;
        var began = Clock.Mono();
        try
        {
            await Storage.SyncAsync();
            _syncing = false;
            if (!_stopped)
            {
                _lastSync = Clock.Mono();
                Metrics?.Synced(_lastSync.MicrosSince(began));
                Perform(work);
                work.Clear();
                _spareSync = work;
            }
        }
        catch (Exception failure)
        {
            // Some of the work is done, and it is unknown which. A later message could leave before its data is durable.
            Fail(failure);
        }
    }

    private void Perform(SyncWork work)
    {
        foreach (var message in work.Messages)
        {
            Post(message);
        }

        foreach (var (replica, term, index) in work.Persisted)
        {
            Enter(replica, (Term: term, Index: index), static (replica, last) => replica.Persisted(last.Term, last.Index));
        }

        foreach (var replica in work.Declared)
        {
            replica.IsDurablyGlobal = true;
        }

        foreach (var replica in work.Failed)
        {
            RestartLater(replica);
        }

        foreach (var token in work.LivenessTokens)
        {
            Liveness.Persisted(token, Clock.Mono());
        }

        foreach (var message in work.Liveness)
        {
            Messages.SendNow(message);
        }

        work.Actions.ForEach(static action => action());
        if (work.LivenessTokens.Count > 0)
        {
            BoundsMayHaveMoved();
        }

        ScheduleTurn();
    }

    private void RemoveReplicas()
    {
        foreach (var replica in _removals)
        {
            if (_replicas.TryGetValue(replica.Id, out var current) && current == replica && MustRemove(replica))
            {
                Enter(replica, this, static (replica, node) => node.RemoveNow(replica));
            }
        }

        _removals.Clear();
    }

    private void RemoveNow(RangeReplica replica)
    {
        replica.Remove(_turn);
        KeepHardState(replica.Id, replica.Core.HardState);
        if (replica.Core.MayHaveGranted(Clock.Mono()))
        {
            _grantsOfRemoved[replica.Id] = replica.Core.GrantsEnd;
        }

        _replicas.Remove(replica.Id);
    }
}

/// <summary>The parts of a node, created by its host.</summary>
/// <param name="Storage">The storage engine, initialised and open.</param>
/// <param name="Transport">Sends messages to other nodes.</param>
/// <param name="Scheduler">The one scheduler that runs the node.</param>
/// <param name="Time">Clocks and timers.</param>
/// <param name="Seed">The seed of the node's random numbers.</param>
/// <param name="Events">Receives the failures of the node.</param>
/// <param name="Recovery">Creates the component that ends transactions whose intents or records are left in ranges of this node.</param>
/// <param name="Metrics">Publishes the node's metrics; null to publish none.</param>
public sealed record NodeParts(
    IStorageEngine Storage, ITransport Transport, NodeScheduler Scheduler, TimeProvider Time, ulong Seed, INodeEvents Events,
    Func<IGatewayHost, ITransactionRecovery> Recovery, NodeMetrics? Metrics = null);
