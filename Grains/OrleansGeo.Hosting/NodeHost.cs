using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using OrleansGeo.Ranges;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Storage;
using OrleansGeo.Wire;

namespace OrleansGeo.Hosting;

/// <summary>The settings and services of a <see cref="NodeHost"/>.</summary>
internal sealed record NodeHostSettings
{
    /// <summary>The options of the node, with the name of its silo. Its peers find it by that name.</summary>
    public required NodeOptions Node { get; init; }

    /// <summary>The seed of the cluster.</summary>
    public ClusterSeed? Seed { get; init; }

    /// <summary>Whether a node that the seed names may initialise its empty storage from it. If not, it joins as a new node.</summary>
    public bool MayStartAsSeed { get; init; } = true;

    /// <summary>How a node that does not start as a seed joins a running cluster; null if it is a member already.</summary>
    public JoinSettings? Join { get; init; }

    public required Func<IStorageEngine> OpenStorage { get; init; }

    /// <summary>Sends messages and requests to peers.</summary>
    public required IPeerCarrier Carrier { get; init; }

    /// <summary>Limits of the bytes in flight to one peer.</summary>
    public PeerLimits Limits { get; init; } = new();

    public TimeProvider Time { get; init; } = BootTimeProvider.Instance;

    /// <summary>Receives events that an operator must know about. Called on the node's scheduler.</summary>
    public required INodeEvents Events { get; init; }

    /// <summary>The metrics of the node, or null. The caller disposes them.</summary>
    public NodeMetrics? Metrics { get; init; }

    /// <summary>Receives changes and slow requests, or null.</summary>
    internal IRequestLog? Log { get; init; }

    /// <summary>Receives the pieces of work that hold the thread of the node or its gateway for long, or null. Called there.</summary>
    public Action<LongTurn>? LongTurns { get; init; }

    /// <summary>Receives exceptions that node code does not catch. Each is a bug.</summary>
    public required Action<Exception> Unhandled { get; init; }
}

/// <summary>
/// Runs one node in a process of its own: its schedulers, engine, gateway and storage, from start to stop. Peers call
/// <see cref="TakeAsync"/> and <see cref="AnswerAsync"/>, clients call <see cref="Store"/>. All can be called from any thread.
/// </summary>
internal sealed class NodeHost : IDisposable
{
    private static readonly TimeSpan s_joinTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_drainPoll = TimeSpan.FromMilliseconds(20);

    // The work of a few milliseconds.
    private const int EnvelopesMax = 1_000;

    private readonly SerialTaskScheduler[] _decoders;
    private readonly CancellationTokenSource _stopping = new();
    private readonly SerialTaskScheduler _scheduler;
    private readonly NodeGateway _gateway;
    private readonly PeerAnswers _answers;
    private readonly Node _node;
    private readonly Action<object?> _receive;
    private int _envelopes;

    private NodeHost(Node node, SerialTaskScheduler scheduler, NodeGateway gateway, Action<Exception> unhandled)
    {
        _answers = new(node);
        _node = node;
        _scheduler = scheduler;
        _gateway = gateway;
        _receive = envelope => _node.Receive((Envelope)envelope!);

        // One for each lane, so that heartbeats do not wait until a snapshot is decoded. Each keeps its own order.
        _decoders = [.. Enumerable.Range(0, (int)Lane.Bulk + 1).Select(_ => new SerialTaskScheduler(unhandled))];
    }

    public Node Node => _node;

    /// <summary>The budget for what clients make the node hold; null if it has none.</summary>
    public NodeMemory? Memory => _node.Options.Memory;

    /// <summary>The node's store, for callers on any thread.</summary>
    public IGeoStore Store => _gateway.Dispatcher;

    /// <summary>Completes as soon as no client request is in progress.</summary>
    public Task QuietAsync() => _gateway.Dispatcher.QuietAsync();

    public bool IsStopped => _stopping.IsCancellationRequested;

    /// <summary>Cancelled when the node has stopped.</summary>
    public CancellationToken Stopped => _stopping.Token;

    /// <summary>
    /// Opens the storage and starts the node. Initialises empty storage first: from the seed, or by joining the cluster, which waits until
    /// a member answers.
    /// </summary>
    /// <exception cref="StorageUnavailableException">
    /// The storage cannot be opened or belongs to another node. The message is for the user.
    /// </exception>
    /// <exception cref="JoinRefusedException">The cluster rejected the node permanently.</exception>
    public static Task<NodeHost> StartAsync(NodeHostSettings settings, CancellationToken cancellation = default)
    {
        var scheduler = new SerialTaskScheduler(settings.Unhandled) { Profiler = settings.LongTurns is { } report ? new(report) : null };
        scheduler.ReservePoolThreads();
        return OnSchedulerAsync(scheduler, () => StartAsync(settings, scheduler, cancellation), CancellationToken.None);
    }

    /// <summary>Runs work on the node's scheduler.</summary>
    public void Post(Action work) => _scheduler.Post(static state => ((Action)state!)(), work);

    /// <summary>Runs work on the gateway's scheduler.</summary>
    public void PostToGateway(Action work) => _gateway.Scheduler.Post(static state => ((Action)state!)(), work);

    /// <inheritdoc cref="NodeGateway.PostAlone"/>
    public void PostAlone(Action work) => _gateway.PostAlone(work);

    /// <summary>
    /// Receives an envelope from a peer. Completes when the node has processed it, or has ignored it because it is unreadable or for
    /// another node. Never fails; cancelled if the node stops first.
    /// </summary>
    public Task TakeAsync(Lane lane, byte[] envelope)
    {
        var incoming = new IncomingEnvelope(this, lane, envelope, _stopping.Token);
        _decoders[(int)lane].Post(static state => ((IncomingEnvelope)state!).Decode(), incoming);
        return incoming.Task;
    }

    /// <summary>
    /// Receives an envelope whose sender does not need a confirmation. Completes immediately, unless many envelopes wait here: then it
    /// completes like <see cref="TakeAsync"/>, to slow down senders that wait.
    /// </summary>
    public Task PostAsync(Lane lane, byte[] envelope)
    {
        if (Volatile.Read(ref _envelopes) > EnvelopesMax)
        {
            return TakeAsync(lane, envelope);
        }

        var incoming = new IncomingEnvelope(this, lane, envelope, CancellationToken.None);
        _decoders[(int)lane].Post(static state => ((IncomingEnvelope)state!).Decode(), incoming);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Receives an envelope from a stream of the lane. It is decoded here, and processed after everything that the stream brought before.
    /// </summary>
    public void Receive(Lane lane, ReadOnlySpan<byte> envelope)
    {
        if (TryDecode(lane, envelope, out var decoded))
        {
            _scheduler.PostEnvelope(lane, _receive, decoded);
        }
    }

    /// <summary>
    /// Executes a peer's request from a stream. Calls back on the node's scheduler with the answer, or with null if it is not known whether
    /// the request was executed.
    /// </summary>
    /// <exception cref="CodecException">The request cannot be read.</exception>
    public void Answer(ReadOnlySpan<byte> request, Action<byte[]?> answered, CancellationToken cancellation)
    {
        var decoded = EnvelopeCodec.Standard.Read(request);
        _scheduler.Post(_ => _ = RunAsync(), null);

        async Detached RunAsync()
        {
            byte[]? answer;
            try
            {
                answer = await _answers.AnswerAsync(decoded, cancellation);
            }
            catch (Exception)
            {
                answer = null; // The caller learns that the outcome is unknown.
            }

            answered(answer);
        }
    }

    /// <summary>
    /// Executes the request of a client, and calls back on the gateway's scheduler with the answer, or with null if it is not known
    /// whether the request was executed. If the node stops before, there is no answer.
    /// </summary>
    /// <exception cref="CodecException">The bytes are no request, or one of a newer build. Nothing was executed.</exception>
    public void AnswerClient(ReadOnlySpan<byte> request, StreamCaller caller, Action<byte[]?> answered, CancellationToken cancellation) =>
        _gateway.Dispatcher.Answer(StoreWire.ReadRequest(null, request, cancellation), caller, answered);

    /// <summary>
    /// Executes a peer's call on this node's replica of a range. <see cref="PeerEnvelopes"/> describes the encoding. Fails if it is not
    /// known whether its requests were executed.
    /// </summary>
    public Task<byte[]> AnswerAsync(byte[] request, CancellationToken cancellation)
    {
        var decoded = EnvelopeCodec.Standard.Read(request);
        return IsStopped
            ? Task.FromResult(_answers.Refuse(decoded))
            : OnSchedulerAsync(_scheduler, () => _answers.AnswerAsync(decoded, cancellation), _stopping.Token);
    }

    /// <summary>Answers a request to join the cluster. An unreadable request is rejected; it does not throw.</summary>
    public async Task<byte[]> AnswerJoinAsync(byte[] request, CancellationToken cancellation)
    {
        JoinRequest join;
        try
        {
            join = JoinCodec.ReadRequest(request);
        }
        catch (CodecException unreadable)
        {
            return JoinCodec.Encode(new GeoResult<JoinAnswer>(
                null, new(GeoErrorKind.Invalid, "bad-join", unreadable.Message), ResponseMeta.Local()));
        }

        return JoinCodec.Encode(await _gateway.Dispatcher.JoinAsync(join, new(s_joinTimeout), cancellation));
    }

    /// <summary>
    /// Drains the node (see <see cref="Ranges.Node.Drain"/>). Completes when it leads no range that a live voter elsewhere could lead. The
    /// node continues to serve requests.
    /// </summary>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        while (!IsStopped && await OnSchedulerAsync(_scheduler, () => Task.FromResult(_node.Drain()), _stopping.Token) > 0)
        {
            await Task.Delay(s_drainPoll, TimeProvider.System, cancellation);
        }
    }

    /// <summary>Stops the node and closes its storage. Requests in progress have an unknown outcome.</summary>
    public async Task StopAsync()
    {
        if (IsStopped)
        {
            return;
        }

        await OnSchedulerAsync(
            _scheduler,
            () =>
            {
                _node.Dispose();
                _node.Close();
                return Task.FromResult(true);
            },
            CancellationToken.None);
        await _stopping.CancelAsync();
        _gateway.Dispatcher.Stop();
        _scheduler.Stop();
        foreach (var decoder in _decoders)
        {
            decoder.Stop();
        }
    }

    /// <summary>Ends the node immediately, like a crash of its process: it sends, answers and writes nothing more.</summary>
    public void Dispose()
    {
        if (!IsStopped)
        {
            _scheduler.Stop();
            _node.Metrics?.Hide(_node);
            _stopping.Cancel();
            _gateway.Dispatcher.Stop();
        }
    }

    /// <summary>Like <see cref="Dispose"/>. Completes when the node's last turn has ended, so that its storage can be closed.</summary>
    public Task KillAsync()
    {
        Dispose();
        return _scheduler.HaltAsync();
    }

    private static async Task<NodeHost> StartAsync(
        NodeHostSettings settings, SerialTaskScheduler scheduler, CancellationToken cancellation)
    {
        var storage = settings.OpenStorage();
        try
        {
            var members = await NodeInitialisation.RunAsync(storage, settings, DrawNumber(), cancellation);
            Node? node = null;
            var transport = new PeerTransport(settings.Node.Region, Find, settings.Carrier, settings.Limits, settings.Metrics);
            var parts = new NodeParts(
                storage, transport, scheduler, settings.Time, DrawNumber(), settings.Events, Gateway.RecoveryOf, settings.Metrics)
            {
                GatewayScheduler = scheduler.CreatePartner(),
            };
            node = await Node.StartAsync(settings.Node, parts);
            CheckLabels(node, settings.Node);
            node.Requests = new PeerRequests(node, settings.Carrier, settings.Limits);
            return new(node, scheduler, new(node, parts) { Gateway = { Log = settings.Log } }, settings.Unhandled);

            // Until the node has a replica of the system range, it knows other nodes only from the answer to its request to join.
            NodeRecord? Find(NodeId id) =>
                node?.System.Nodes.GetValueOrDefault(id) ?? members.FirstOrDefault(member => member.Id == id)
                ?? node?.Migration.FindMember(id)
                ?? node?.Exclusion.SystemRecovery?.Lost.FirstOrDefault(lost => lost.Id == id);
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    private static ulong DrawNumber() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    // The cluster places replicas by the labels that it has recorded, so the configured ones must be equal.
    private static void CheckLabels(Node node, NodeOptions options)
    {
        var known = node.System.Nodes.GetValueOrDefault(node.Id) ?? node.Migration.FindMember(node.Id);
        if (known is not null && (known.Region != options.Region || known.Zone != options.Zone))
        {
            node.Dispose();
            throw new StorageUnavailableException(
                $"Node {options.Name} is configured for {options.Region}, {options.Zone}, but the cluster has it in {known.Region}, "
                + $"{known.Zone}.");
        }
    }

    // Runs work on a scheduler and returns its result to a caller outside it. Cancelled if the node stops.
    private static Task<T> OnSchedulerAsync<T>(SerialTaskScheduler scheduler, Func<Task<T>> work, CancellationToken stopping)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var registration = stopping.UnsafeRegister(
            static (source, token) => ((TaskCompletionSource<T>)source!).TrySetCanceled(token), done);
        scheduler.Post(_ => _ = RunAsync(), null);
        return done.Task;

        async Detached RunAsync()
        {
            try
            {
                done.TrySetResult(await work());
            }
            catch (Exception failure)
            {
                done.TrySetException(failure);
            }
            finally
            {
                registration.Dispose();
            }
        }
    }

    // Ignores envelopes from newer versions, corrupt ones, and those for another node, as if the network had lost them.
    private bool TryDecode(Lane lane, ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Envelope? envelope)
    {
        envelope = null;
        try
        {
            envelope = EnvelopeCodec.Standard.Read(bytes);
        }
        catch (CodecException)
        {
            // Counted below.
        }

        if (envelope is not null && envelope.To == _node.Id && envelope.Lane == lane)
        {
            return true;
        }

        // Until a replaced node is removed, its envelopes arrive at the silo that now runs this node.
        if (envelope is null || envelope.To == _node.Id || !NodeNames.HaveSameSilo(_node.System.NameOf(envelope.To), _node.Identity.Name))
        {
            _node.Metrics?.Unread(lane);
        }

        return false;
    }

    // An envelope from a peer. It is decoded outside the node's scheduler, then processed on it.
    private sealed class IncomingEnvelope : TaskCompletionSource
    {
        private readonly CancellationTokenRegistration _stopping;
        private readonly NodeHost _host;
        private readonly Lane _lane;
        private readonly byte[] _bytes;
        private Envelope? _envelope;

        public IncomingEnvelope(NodeHost host, Lane lane, byte[] bytes, CancellationToken stopping)
            : base(TaskCreationOptions.RunContinuationsAsynchronously)
        {
            _host = host;
            _lane = lane;
            _bytes = bytes;
            Interlocked.Increment(ref host._envelopes);
            _stopping = stopping.UnsafeRegister(static (envelope, token) => ((IncomingEnvelope)envelope!).TrySetCanceled(token), this);
        }

        public void Decode()
        {
            if (_host.TryDecode(_lane, _bytes, out _envelope))
            {
                _host._scheduler.PostEnvelope(_lane, static state => ((IncomingEnvelope)state!).Receive(), this);
            }
            else
            {
                End();
            }
        }

        private void Receive()
        {
            _host._node.Receive(_envelope!);
            End();
        }

        private void End()
        {
            Interlocked.Decrement(ref _host._envelopes);
            _stopping.Dispose();
            TrySetResult();
        }
    }
}
