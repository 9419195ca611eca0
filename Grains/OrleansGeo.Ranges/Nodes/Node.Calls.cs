using System.Diagnostics;
using OrleansGeo.Consensus;
using OrleansGeo.Wire;

namespace OrleansGeo.Ranges;

// Requests to ranges: those that this node sends, and those that it receives.
public sealed partial class Node : IGatewayHost
{
    private readonly Dictionary<long, PendingCall> _calls = [];
    private readonly CallTimeouts _timeouts;
    private readonly Dictionary<NodeId, DuplicateFilter> _duplicateFilters = [];
    private readonly RequestAges _requestAges = new();

    // Unique over all incarnations of this node, so that an answer to a call of an earlier incarnation is ignored. Each incarnation has
    // 2^40 ids.
    private long _lastCall;

    public NodeRecord Self =>
        System.Nodes.TryGetValue(Id, out var record) ? record : new(Id, Options.Name, Options.Region, Options.Zone, null);

    public TimeSpan SupportDuration => TimeSpan.FromMicroseconds(Options.SupportMicros);

    public long ClosedTargetMs => Options.ClosedTargetMs;

    public long VersionRetentionMs => Options.VersionRetentionMs;

    public long OpenTransactionBytesMax => Options.OpenTransactionBytesMax;

    public TimeProvider Time => Clock.Time;

    public ReadOnlyMemory<byte> TokenSecret => Identity.TokenSecret;

    public NodeMetrics? Metrics { get; }

    /// <summary>The gateway of this node. Other nodes call it for transactions that were begun here.</summary>
    public INodeGateway? Gateway { get; set; }

    /// <summary>Sends requests to other nodes; null if they are sent with the node's other messages.</summary>
    public IRequestTransport? Requests { get; set; }

    HlcTimestamp IGatewayHost.Clock => Clock.Peek();

    HlcTimestamp IGatewayHost.NextTimestamp() => Clock.Now();

    HlcTimestamp IGatewayHost.ClockAgo(long millis) => Clock.Ago(millis);

    HlcTimestamp IGatewayHost.WallTime => HlcTimestamp.FromMillis(Clock.PhysicalMillis());

    HlcTimestamp IGatewayHost.GlobalWriteTimestamp => GlobalReadLeases.NextWriteTimestamp();

    long IGatewayHost.AppliedEntries => Counters.Applied;

    Prng IGatewayHost.Prng => Prng;

    IBackupLocation? IGatewayHost.BackupLocation(string name) => Options.BackupLocations.GetValueOrDefault(name);

    /// <summary>The number of scans for changes that wait for <see cref="RunBesideAsync"/>.</summary>
    internal int ScansBeside { get; set; }

    public Task<T> RunBesideAsync<T>(Func<T> work) => _scheduler.RunBesideAsync(work);

    public Task<CallResult> CallAsync(
        NodeId to, RangeId range, RangeOperation operation, TimeSpan timeout, CancellationToken cancellation) =>
        CallAsync(to, range, operation, timeout, NodeTraces.Ambient, cancellation);

    /// <summary>As above, with the parent of the trace span.</summary>
    internal Task<CallResult> CallAsync(
        NodeId to, RangeId range, RangeOperation operation, TimeSpan timeout, ActivityContext? parent, CancellationToken cancellation)
    {
        if (_stopped || _calls.Count >= Options.CallsMax || Excludes(to) || (to != Id && Requests is null && !Messages.Knows(to)))
        {
            return Task.FromResult(new CallResult(null, to, null, CallFailure.NotSent));
        }

        var micros = (long)timeout.TotalMicroseconds;
        var call = new PendingCall(++_lastCall, to);
        _calls.Add(call.Id, call);
        if (cancellation.CanBeCanceled)
        {
            call.CancelOn = this;
            call.Cancellation = cancellation.UnsafeRegister(static (state, _) => ((PendingCall)state!).Cancel(), call);
        }

        if (to == Id)
        {
            // A failure must not reach the local caller: the call ends without an answer, like a remote call.
            var caller = new Caller(Id, call.Id, null, Clock.Mono().AddMicros(micros), BeginSpan(range, operation, parent));
            Guard((range, caller, operation), static (node, call) => node.Handle(call.range, call.caller, call.operation));
        }
        else
        {
            SendRequest(call, new()
            {
                CallId = call.Id,
                Range = range,
                TimeoutMicros = micros,
                Observed = Clock.Peek(),
                Operation = operation,
                Trace = parent is { } span ? TraceParent.Of(span) : null,
            });
        }

        if (!call.Task.IsCompleted)
        {
            _timeouts.Add(call.Id, micros);
        }

        return call.Task;
    }

    /// <summary>
    /// Accepts a request of another node, and takes note of the node's clock. False if it is too late, or from an excluded node.
    /// </summary>
    internal bool TryAccept(NodeId from, RangeRequest request)
    {
        if (Excludes(from) || _requestAges.IsTooOld(from, request, Clock.Peek()))
        {
            return false;
        }

        Clock.TryObserve(request.Observed);
        return true;
    }

    private void SendRequest(PendingCall call, RangeRequest request)
    {
        if (Requests is not { } requests)
        {
            Send(call.To, request);
        }
        else if (requests.TrySend(call.To, request, call.Task, out var answer))
        {
            _ = CompleteCallAsync(call.Id, answer);
        }
        else
        {
            CompleteCall(call.Id, new(null, call.To, null, CallFailure.NotSent));
        }
    }

    private async Task CompleteCallAsync(long id, Task<CallResult> answer) => CompleteCall(id, await answer);

    public long? LastHeardMicros(NodeId node) => node == Id ? 0 : Liveness.LastHeardMicros(node, Clock.Mono());

    public long? RttMicros(NodeId node) => node == Id ? 0 : Liveness.MeasuredRttMicros(node);

    public bool TryObserve(HlcTimestamp timestamp) => Clock.TryObserve(timestamp);

    public NodeId LeaderHint(RangeId range) => _replicas.TryGetValue(range, out var replica) ? replica.Core.Leader : NodeId.None;

    public LocalReplicaStatus? LocalReplica(RangeId range)
    {
        if (!_replicas.TryGetValue(range, out var replica) || replica.Descriptor is not { } descriptor || replica.Stopped
            || replica.Core.IsLogOnly)
        {
            return null;
        }

        var (resolved, age) = replica.Resolved();
        return new(
            descriptor, replica.Core.Leader, replica.Core.Term, replica.MayServe(), replica.Applied, replica.BelowIntents(resolved), age,
            replica.SizeBytes)
        {
            ServesGlobalReads = replica.ServesGlobalReads,
        };
    }

    /// <summary>Describes each replica in one line, for debugging.</summary>
    public IEnumerable<string> DescribeReplicas() => _replicas.Values.Select(replica =>
        $"{Id} {replica.Id} {replica.Core.Role} in {replica.Core.Term}, leader {replica.Core.Leader}, applied {replica.Applied} of "
        + $"{replica.Core.CommitIndex}/{replica.Core.LastIndex}, promise {replica.Core.HardState}, "
        + $"generation {replica.Descriptor?.Generation}, {Describe(replica.Core.Configuration)}"
        + (replica.Core.IsLogOnly ? " log only" : string.Empty) + (replica.Descriptor?.Merge is { } merge ? $" {merge}" : string.Empty)
        + $"{(replica.Stopped ? " stopped" : string.Empty)}{(replica.Core.IsTransferring ? " transferring" : string.Empty)}"
        + (replica.Core.IsLeader ? $", {replica.DescribeLeadership()}" : string.Empty));

    private static string Describe(Configuration? members) => members is null
        ? "empty"
        : $"[{string.Join(',', members.Voters)}|{string.Join(',', members.OutgoingVoters)}|{string.Join(',', members.NonVoters)}]";

    /// <summary>Returns the ranges that have a replica on this node.</summary>
    public IReadOnlyCollection<RangeId> ReplicasHere() => _replicas.Keys;

    /// <summary>Answers a request: a local one immediately, others with the next envelope.</summary>
    internal void Reply(Caller caller, RangeOutcome outcome)
    {
        if (outcome is RangeOutcome.Overloaded overloaded)
        {
            Metrics?.Refused(overloaded.Queue);
        }

        if (caller.Span is { } span)
        {
            var (name, isError) = NodeTraces.Of(outcome);
            span.End(Time, name, isError);
        }

        if (caller.From == Id)
        {
            CompleteCall(caller.CallId, new(outcome, Id, caller.Path, CallFailure.None));
        }
        else
        {
            Send(caller.From, new RangeReply
            {
                CallId = caller.CallId,
                ServedBy = Id,
                Clock = Clock.Peek(),
                Outcome = outcome,
                Path = caller.Path,
            });
        }
    }

    internal void ReplyAfterTurn(Caller caller, RangeOutcome outcome) => _turn.AfterWrite(caller, outcome);

    private bool IsFirstCopy(Envelope envelope)
    {
        if (PlantedBug.Is("engine.requests-may-double"))
        {
            return true;
        }

        if (!_duplicateFilters.TryGetValue(envelope.From, out var filter))
        {
            _duplicateFilters[envelope.From] = filter = new();
        }

        return envelope.ToIncarnation == Incarnation && filter.TryEnter(envelope.FromIncarnation, envelope.Sequence);
    }

    private void Receive(NodeId from, NodeMessage message)
    {
        switch (message)
        {
            case RangeRequest request:
                if (!TryAccept(from, request))
                {
                    Reply(new(from, request.CallId, request.Path, Clock.Mono()), new RangeOutcome.Expired(false));
                    break;
                }

                var deadline = Clock.Mono().AddMicros(request.TimeoutMicros);
                var span = BeginSpan(request.Range, request.Operation, request.Trace?.ToContext());
                Handle(request.Range, new(from, request.CallId, request.Path, deadline, span), request.Operation);
                break;
            case RangeReply reply:
                Clock.TryObserve(reply.Clock);
                CompleteCall(reply.CallId, new(reply.Outcome, reply.ServedBy, reply.Path, CallFailure.None));
                break;
            case ClosedUpdate update:
                Closed.Receive(from, update);
                break;
            case ClosedResync:
                Closed.Resync(from);
                break;
            case GlobalReadLeaseRequest ask:
                AnswerLeaseRequest(from, ask);
                break;
            case GlobalReadLeaseUpdate update:
                GlobalReadLeases.Take(from, update);
                break;
            case VersionReport report:
                Upgrade.Receive(from, report);
                break;
            case ClockReport report:
                ClockMeasurement.Receive(from, report);
                Admission.EndIfGranted();
                break;
            case SeedAdmissionMessage admission:
                Admission.Receive(from, admission);
                break;
            case UnfitReplicas unfit:
                Health.Receive(from, unfit);
                break;
            case SnapshotCancel cancel:
                Snapshots.Cancel(from, cancel);
                break;
            case SnapshotFetch fetch:
                Snapshots.Answer(from, fetch);
                break;
            case SnapshotPart part:
                if (_replicas.TryGetValue(part.Range, out var receiver))
                {
                    Enter(receiver, (from, part), static (replica, sent) => replica.Receive(sent.from, sent.part));
                }

                break;
            default:
                Invariant.Fail($"a message of type {message.GetType().Name}");
                break;
        }
    }

    // Background work has no parent and gets no spans.
    private Activity? BeginSpan(RangeId range, RangeOperation operation, ActivityContext? context) => context is { } parent
        ? NodeTraces.Begin($"serve {NodeTraces.NameOf(operation)}", ActivityKind.Server, parent, this).About(range)
        : null;

    private void Handle(RangeId range, Caller caller, RangeOperation operation)
    {
        if (operation is RangeOperation.Versioned versioned)
        {
            (caller, operation) = (caller with { SchemaVersion = versioned.SchemaVersion }, versioned.Operation);
        }

        if (operation is RangeOperation.Routed routed)
        {
            (caller, operation) = (caller with { Generation = routed.Generation }, routed.Operation);
        }

        if (Admission.IsPending)
        {
            Reply(caller, new RangeOutcome.NoReplica());
        }
        else if (operation is RangeOperation.MeasuredRtts)
        {
            Reply(caller, new RangeOutcome.Rtts([.. Peers.Where(peer => RttMicros(peer) is not null)
                .Select(peer => KeyValuePair.Create(peer, RttMicros(peer)!.Value))]));
        }
        else if (operation is RangeOperation.FindSurvivors find)
        {
            Reply(caller, new RangeOutcome.Survivors([.. SurvivorsOf(find.Spans)]));
        }
        else if (operation is RangeOperation.ReadLeftBehind left)
        {
            Reply(caller, ReadLeftBehind(left));
        }
        else if (operation is RangeOperation.AskGateway ask)
        {
            _ = AnswerAsync(caller, gateway => StoreWire.AnswerAsync(gateway, StoreArea.Write, [.. ask.Request], CancellationToken.None));
        }
        else if (operation is RangeOperation.BackupWork work)
        {
            _ = AnswerAsync(caller, gateway => gateway.WorkOnBackupAsync(work.Request));
        }
        else if (_replicas.TryGetValue(range, out var replica) && !replica.Stopped)
        {
            Enter(replica, (caller, operation), static (replica, call) => replica.Handle(call.caller, call.operation));
        }
        else
        {
            Reply(caller, AnswerWithoutReplica(range));
        }
    }

    // This can take long. The encoded request has its own timeout.
    private async Task AnswerAsync(Caller caller, Func<INodeGateway, Task<byte[]>> ask)
    {
        RangeOutcome outcome;
        try
        {
            outcome = Gateway is null ? new RangeOutcome.NoReplica() : new RangeOutcome.GatewayAnswered([.. await ask(Gateway)]);
        }
        catch (CodecException unreadable)
        {
            outcome = new RangeOutcome.Unsuitable(unreadable.Message);
        }

        Reply(caller, outcome);
    }

    private void CompleteCall(long id, CallResult result)
    {
        if (_calls.Remove(id, out var call))
        {
            call.Cancellation.Dispose();
            call.SetResult(result);
        }
    }

    private void FailCall(long id)
    {
        if (_calls.TryGetValue(id, out var call))
        {
            CompleteCall(id, new(null, call.To, null, CallFailure.NoAnswer));
        }
    }

    // A peer that sends no heartbeats will not answer. Fail its calls now; waiting for their timeouts would only prolong the outage. An
    // answer that still arrives is ignored.
    private void FailCallsTo(NodeId silent)
    {
        var calls = _calls.Values.Where(call => call.To == silent).OrderBy(call => call.Id).ToArray();
        foreach (var call in calls)
        {
            CompleteCall(call.Id, new(null, silent, null, CallFailure.NoAnswer));
        }
    }

    private void FailCalls()
    {
        var calls = _calls.Values.ToArray();
        _calls.Clear();
        foreach (var call in calls)
        {
            call.Cancellation.Dispose();
            call.SetResult(new(null, call.To, null, CallFailure.NoAnswer));
        }
    }

    private sealed class PendingCall(long id, NodeId to) : TaskCompletionSource<CallResult>
    {
        public long Id => id;

        public NodeId To => to;

        public CancellationTokenRegistration Cancellation { get; set; }

        public Node? CancelOn { get; set; }

        // Called on any thread.
        public void Cancel() => CancelOn!._scheduler.Post(static call => ((PendingCall)call!).FailCall(), this);

        private void FailCall() => CancelOn!.FailCall(id);
    }
}
