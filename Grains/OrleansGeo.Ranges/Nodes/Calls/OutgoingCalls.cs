using System.Diagnostics;

namespace OrleansGeo.Ranges;

/// <summary>The requests that this node has sent to ranges, until they are answered or time out.</summary>
internal sealed class OutgoingCalls
{
    private readonly Node _node;
    private readonly NodeScheduler _scheduler;
    private readonly Dictionary<long, PendingCall> _calls = [];
    private readonly CallTimeouts _timeouts;

    // Unique over all incarnations of this node, so that an answer to a call of an earlier incarnation is ignored. Each incarnation has
    // 2^40 ids.
    private long _lastCall;

    public OutgoingCalls(Node node, NodeScheduler scheduler)
    {
        (_node, _scheduler) = (node, scheduler);
        _timeouts = new(node.Clock, node.Timers, _calls.ContainsKey, Fail);
        _lastCall = node.Incarnation.Value << 40;
    }

    /// <summary>Sends a request to a replica. The span of its trace has the given parent.</summary>
    public Task<CallResult> CallAsync(
        NodeId to, RangeId range, RangeOperation operation, TimeSpan timeout, ActivityContext? parent, CancellationToken cancellation) =>
        CallAsync(to, IsDirect(to, operation) ? to : null, range, operation, timeout, parent, cancellation);

    /// <summary>True if an operation enters a replica of this node without the transport. Any thread may call it.</summary>
    public bool IsDirect(NodeId to, RangeOperation operation) => to == _node.Id && _node.Requests?.SendsOwn(operation) != true;

    /// <summary>Passes the request of a node to this node's replica, never through the transport.</summary>
    public Task<CallResult> CallDirectlyAsync(
        NodeId sender, RangeId range, RangeOperation operation, TimeSpan timeout, ActivityContext? parent,
        CancellationToken cancellation) => CallAsync(_node.Id, sender, range, operation, timeout, parent, cancellation);

    private Task<CallResult> CallAsync(
        NodeId to, NodeId? directlyFrom, RangeId range, RangeOperation operation, TimeSpan timeout, ActivityContext? parent,
        CancellationToken cancellation)
    {
        if (_node.IsStopped || _calls.Count >= _node.Options.CallsMax || _node.Exclusion.Excludes(to)
            || (to != _node.Id && _node.Requests is null && !_node.Messages.Knows(to)))
        {
            return Task.FromResult(new CallResult(null, to, null, CallFailure.NotSent));
        }

        var micros = (long)timeout.TotalMicroseconds;
        var call = new PendingCall(++_lastCall, to);
        _calls.Add(call.Id, call);
        Begin(call, directlyFrom, range, operation, micros, parent);
        if (!call.Task.IsCompleted)
        {
            _timeouts.Add(call.Id, micros);
            call.CancelOn = this;
            call.Cancellation = cancellation.UnsafeRegister(static (state, _) => ((PendingCall)state!).Cancel(), call);
        }

        return call.Task;
    }

    private void Begin(
        PendingCall call, NodeId? directlyFrom, RangeId range, RangeOperation operation, long micros, ActivityContext? parent)
    {
        // Replicas and the transport serve many requests together, so none of their work belongs to a bulk request.
        using var own = _scheduler.EnterOwn();
        if (directlyFrom is { } sender)
        {
            // A failure must not reach the local caller: the call ends without an answer, like a remote call.
            var caller = new Caller(
                _node.Id, call.Id, null, _node.Clock.Mono().AddMicros(micros), _node.IncomingRequests.BeginSpan(range, operation, parent));
            _node.Guard(
                (sender, range, caller, operation),
                static (node, call) => node.IncomingRequests.Operations.Admit(call.sender, call.range, call.caller, call.operation));
        }
        else
        {
            SendRequest(call, new()
            {
                CallId = call.Id,
                Range = range,
                TimeoutMicros = micros,
                Observed = _node.Clock.Peek(),
                Operation = operation,
                Trace = parent is { } span ? TraceParent.Of(span) : null,
            });
        }
    }

    public void Complete(long id, CallResult result)
    {
        if (_calls.Remove(id, out var call))
        {
            call.Cancellation.Dispose();
            call.SetResult(result);
        }
    }

    // A peer that sends no heartbeats will not answer. Fail its calls now; waiting for their timeouts would only prolong the outage. An
    // answer that still arrives is ignored.
    public void FailAllTo(NodeId silent)
    {
        var calls = _calls.Values.Where(call => call.To == silent).OrderBy(call => call.Id).ToArray();
        foreach (var call in calls)
        {
            Complete(call.Id, new(null, silent, null, CallFailure.NoAnswer));
        }
    }

    public void FailAll()
    {
        var calls = _calls.Values.ToArray();
        _calls.Clear();
        foreach (var call in calls)
        {
            call.Cancellation.Dispose();
            call.SetResult(new(null, call.To, null, CallFailure.NoAnswer));
        }
    }

    private void SendRequest(PendingCall call, RangeRequest request)
    {
        if (_node.Requests is not { } requests)
        {
            _node.Send(call.To, request);
        }
        else if (!requests.TrySend(call.To, request, call.Task))
        {
            Complete(call.Id, new(null, call.To, null, CallFailure.NotSent));
        }
    }

    private void Fail(long id)
    {
        if (_calls.TryGetValue(id, out var call))
        {
            Complete(id, new(null, call.To, null, CallFailure.NoAnswer));
        }
    }

    private sealed class PendingCall(long id, NodeId to) : TaskCompletionSource<CallResult>
    {
        public long Id => id;

        public NodeId To => to;

        public CancellationTokenRegistration Cancellation { get; set; }

        public OutgoingCalls? CancelOn { get; set; }

        // Called on any thread.
        public void Cancel() => CancelOn!._scheduler.Post(static call => ((PendingCall)call!).Fail(), this);

        private void Fail() => CancelOn!.Fail(id);
    }
}
