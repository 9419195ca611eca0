using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>Executes the calls that the <see cref="PeerRequests"/> of any node send. Used on the node's scheduler.</summary>
internal sealed class PeerAnswers(Node node)
{
    /// <summary>Test builds only: a call with several writes is answered when its slowest one is.</summary>
    public const string BugWaitsForAllWrites = "requests.shared-call-waits-for-all";

    private readonly PeerEnvelopes _envelopes = new(node);

    /// <summary>Executes the requests of a call, or refuses an envelope that is not a call to this node.</summary>
    /// <exception cref="TimeoutException">It is not known whether the requests were executed.</exception>
    public Task<byte[]> AnswerAsync(Envelope call, CancellationToken cancellation) =>
        call.To != node.Id || node.Version.Refuses(call) ? Task.FromResult(Refuse(call))
        : call.Messages is [RangeRequest request] ? AnswerOneAsync(call, request, cancellation)
        : call.Messages.Count > 1 && call.Messages.All(static message => message is RangeRequest) ? AnswerSharedAsync(call, cancellation)
        : Task.FromResult(Refuse(call));

    /// <summary>The answer that says that nothing was executed. A node that has stopped calls it on any thread.</summary>
    public byte[] Refuse(Envelope call) => new PeerEnvelopes(node).Encode(call.From, [], call.FromIncarnation);

    private async Task<byte[]> AnswerOneAsync(Envelope call, RangeRequest request, CancellationToken cancellation)
    {
        var result = await ExecuteAsync(call, request, cancellation);
        if (result.Failure == CallFailure.NoAnswer)
        {
            throw TimedOut();
        }

        return result.Outcome is { } outcome ? Encode(call, [ReplyTo(request, outcome)]) : Refuse(call);
    }

    // Writes that arrive together are usually committed together. But one may wait for a transaction, and the others must not wait with it.
    // So the answer has the replies of the first turn that has any. The rest follow as messages.
    private async Task<byte[]> AnswerSharedAsync(Envelope call, CancellationToken cancellation)
    {
        var (replies, first, open) = (new List<NodeMessage>(call.Messages.Count), new TaskCompletionSource(), call.Messages.Count);
        var isAnswered = false;
        foreach (var request in call.Messages)
        {
            _ = ReplyAsync((RangeRequest)request);
        }

        await first.Task;
        await Task.Yield();
        isAnswered = true;
        if (replies.Count == 0)
        {
            throw TimedOut();
        }

        return Encode(call, replies);

        async Detached ReplyAsync(RangeRequest request)
        {
            var result = await ExecuteAsync(call, request, cancellation);
            if (result.Failure != CallFailure.NoAnswer)
            {
                var outcome = result.Outcome ?? new RangeOutcome.Expired(false);
                if (isAnswered)
                {
                    node.IncomingRequests.Deliver(call.From, request.CallId, request.Path, outcome);
                }
                else
                {
                    replies.Add(ReplyTo(request, outcome));
                }
            }

            if (--open == 0 || (replies.Count > 0 && !PlantedBug.Is(BugWaitsForAllWrites)))
            {
                first.TrySetResult();
            }
        }
    }

    private Task<CallResult> ExecuteAsync(Envelope call, RangeRequest request, CancellationToken cancellation)
    {
        if (!node.IncomingRequests.TryAccept(call.From, request))
        {
            return Task.FromResult(new CallResult(new RangeOutcome.Expired(false), node.Id, null, CallFailure.None));
        }

        node.Version.Observe(call);
        var timeout = TimeSpan.FromMicroseconds(request.TimeoutMicros);
        return node.Calls.CallDirectlyAsync(call.From, request.Range, request.Operation, timeout, request.Trace?.ToContext(), cancellation);
    }

    private RangeReply ReplyTo(RangeRequest request, RangeOutcome outcome) =>
        node.IncomingRequests.MessageOf(request.CallId, request.Path, outcome);

    private byte[] Encode(Envelope call, IReadOnlyList<NodeMessage> replies) =>
        _envelopes.Encode(call.From, replies, call.FromIncarnation);

    private static TimeoutException TimedOut() => new("the range did not answer before the timeout");
}
