using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Sends the requests of a node through a carrier, to the <see cref="PeerAnswers"/> of the node with the replica. The writes of one turn
/// to one replica share a call, except runs. So do the intents of one turn for all ranges of a node. Used on the node's scheduler.
/// </summary>
internal sealed class PeerRequests(Node node, IPeerCarrier carrier, PeerLimits limits) : IRequestTransport
{
    /// <summary>Test builds only: a request without an answer counts as not executed.</summary>
    public const string BugNoAnswerIsNotSent = "requests.no-answer-is-not-sent";

    private readonly PeerEnvelopes _envelopes = new(node);
    private readonly Dictionary<NodeId, InFlightLimit> _limits = [];
    private Dictionary<(NodeId To, RangeId? Range), SharedCall> _unsent = [];

    // A change enters its range in the same way from every node.
    public bool SendsOwn(RangeOperation operation) => RequestKinds.Of(operation) != RequestKind.Other && carrier.ReachesOwnNode;

    public bool TrySend(NodeId to, RangeRequest request, Task call)
    {
        if (LimitOf(to).IsFull || !node.System.Nodes.TryGetValue(to, out var record))
        {
            return false;
        }

        var kind = RequestKinds.Of(request.Operation);
        if (kind != RequestKind.Other && !SharedCall.WritesOf(request.Operation).IsEmpty)
        {
            Share(record, kind, request, call);
            return true;
        }

        if (!TryCall(record, request.Range, kind, [request], call, out var carried))
        {
            return false;
        }

        _ = ReadAsync(to, request.CallId, carried);
        return true;
    }

    private void Share(NodeRecord to, RequestKind kind, RangeRequest write, Task call)
    {
        var key = (to.Id, kind == RequestKind.Write ? write.Range : default(RangeId?));
        if (!_unsent.TryGetValue(key, out var shared))
        {
            _unsent.Add(key, shared = new(to, write.Range, kind));
            if (_unsent.Count == 1)
            {
                _ = SendAfterTurnAsync();
            }
        }

        shared.Add(write, call);
        if (shared.IsFull)
        {
            _unsent.Remove(key);
            _ = SendAsync(shared);
        }
    }

    private async Detached SendAfterTurnAsync()
    {
        await Task.Yield();

        // A caller that learns of a failure may add its next write at once.
        (var calls, _unsent) = (_unsent, []);
        foreach (var shared in calls.Values)
        {
            _ = SendAsync(shared);
        }
    }

    private async Detached SendAsync(SharedCall shared)
    {
        var to = shared.To.Id;
        if (!TryCall(shared.To, shared.Range, shared.Kind, shared.Requests, shared.WhenAbandonedAsync(), out var carried))
        {
            CompleteAll(shared, NotSent(to));
            return;
        }

        var answer = await DecodeAsync(to, carried);
        if (answer is null or [])
        {
            CompleteAll(shared, answer is null ? NoAnswer(to) : NotSent(to));
            return;
        }

        // The other replies arrive as messages of their own.
        foreach (var reply in answer.OfType<RangeReply>())
        {
            node.Calls.Complete(reply.CallId, Accept(reply));
        }
    }

    private void CompleteAll(SharedCall shared, CallResult result)
    {
        foreach (var request in shared.Requests)
        {
            node.Calls.Complete(request.CallId, result);
        }
    }

    // False if the call was certainly not sent.
    private bool TryCall(
        NodeRecord to, RangeId range, RequestKind kind, IReadOnlyList<NodeMessage> requests, Task abandoned,
        [NotNullWhen(true)] out Task<byte[]>? answer)
    {
        var bytes = _envelopes.Encode(to.Id, requests);
        var ended = new CancellationTokenSource();
        try
        {
            if (!carrier.TryAsk(to, range, kind, bytes, ended.Token, out answer))
            {
                ended.Dispose();
                return false;
            }
        }
        catch (Exception failure)
        {
            answer = Task.FromException<byte[]>(failure);
        }

        LimitOf(to.Id).Enter(bytes.Length, answer);
        _ = CancelAsync(abandoned, ended);
        return true;
    }

    private static async Detached CancelAsync(Task abandoned, CancellationTokenSource ended)
    {
        await abandoned;
        await ended.CancelAsync();
        ended.Dispose();
    }

    private async Detached ReadAsync(NodeId to, long call, Task<byte[]> carried) =>
        node.Calls.Complete(call, await DecodeAsync(to, carried) switch
        {
            [] => NotSent(to),
            [RangeReply reply] when reply.CallId == call => Accept(reply),
            _ => NoAnswer(to),
        });

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<NodeMessage>?> DecodeAsync(NodeId to, Task<byte[]> carried)
    {
        try
        {
            var answer = EnvelopeCodec.Standard.Read(await carried);
            if (answer.From != to)
            {
                return null;
            }

            node.Version.Observe(answer);
            return answer.Messages;
        }
        catch (Exception)
        {
            return null; // Whatever failed, the requests may have been executed.
        }
    }

    private CallResult Accept(RangeReply reply)
    {
        node.TryObserve(reply.Clock);
        return new(reply.Outcome, reply.ServedBy, reply.Path, CallFailure.None);
    }

    private static CallResult NotSent(NodeId to) => new(null, to, null, CallFailure.NotSent);

    private static CallResult NoAnswer(NodeId to) =>
        PlantedBug.Is(BugNoAnswerIsNotSent) ? NotSent(to) : new(null, to, null, CallFailure.NoAnswer);

    private InFlightLimit LimitOf(NodeId to)
    {
        if (!_limits.TryGetValue(to, out var limit))
        {
            _limits.Add(to, limit = new(limits.RequestBytesMax));
        }

        return limit;
    }
}
