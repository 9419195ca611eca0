using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Sends the requests of a node through a carrier, and answers those of its peers. A request is a <see cref="RangeRequest"/> in an
/// envelope, and its answer a <see cref="RangeReply"/> in one. An answer without a message says that the request was certainly not
/// executed. A failure leaves that open. Used on the node's scheduler.
/// </summary>
internal sealed class PeerRequests(Node node, IPeerCarrier carrier, PeerLimits limits) : IRequestTransport
{
    /// <summary>Test builds only: a request without an answer counts as not executed.</summary>
    public const string BugNoAnswerIsNotSent = "requests.no-answer-is-not-sent";

    private readonly Dictionary<NodeId, InFlightLimit> _limits = [];

    public bool TrySend(NodeId to, RangeRequest request, Task call, [NotNullWhen(true)] out Task<CallResult>? answer)
    {
        answer = null;
        var limit = LimitOf(to);
        if (limit.IsFull || !node.System.Nodes.TryGetValue(to, out var record))
        {
            return false;
        }

        var envelope = NewEnvelope(to, record.Region, request);
        var bytes = EnvelopeCodec.Standard.Encode(envelope);
        var ended = new CancellationTokenSource();
        if (!TryAsk(record, request.Range, bytes, ended.Token, out var carried))
        {
            ended.Dispose();
            return false;
        }

        limit.Enter(bytes.Length, carried);
        _ = CancelAsync(call, ended);
        answer = ReadAsync(to, request.CallId, carried);
        return true;
    }

    /// <summary>Executes a peer's request, or refuses an envelope that is not a request to this node.</summary>
    public Task<byte[]> AnswerAsync(Envelope envelope, CancellationToken cancellation) =>
        envelope.To == node.Id && envelope.Messages is [RangeRequest request]
            ? AnswerAsync(envelope, request, cancellation)
            : Task.FromResult(Refuse(envelope));

    /// <summary>
    /// Executes a peer's request on this node's replica of a range. Fails where it is not known whether the request was executed.
    /// </summary>
    public async Task<byte[]> AnswerAsync(Envelope envelope, RangeRequest request, CancellationToken cancellation)
    {
        if (!node.IncomingRequests.TryAccept(envelope.From, request))
        {
            return Encode(envelope, request, new RangeOutcome.Expired(false), node.Id);
        }

        var timeout = TimeSpan.FromMicroseconds(request.TimeoutMicros);
        var result = await node.Calls.CallAsync(
            node.Id, request.Range, request.Operation, timeout, request.Trace?.ToContext(), cancellation);
        return result.Failure == CallFailure.NoAnswer
            ? throw new TimeoutException("the range did not answer before the timeout")
            : Encode(envelope, request, result.Outcome, result.ServedBy);
    }

    /// <summary>The answer to a request that is not for this node: certainly not executed.</summary>
    public byte[] Refuse(Envelope request) => EnvelopeCodec.Standard.Encode(
        NewEnvelope(request.From, node.Self.Region, null, request.FromIncarnation));

    private static async Task CancelAsync(Task call, CancellationTokenSource ended)
    {
        await call;
        await ended.CancelAsync();
        ended.Dispose();
    }

    private byte[] Encode(Envelope envelope, RangeRequest request, RangeOutcome? outcome, NodeId servedBy)
    {
        RangeReply? reply = outcome is null ? null : new()
        {
            CallId = request.CallId,
            ServedBy = servedBy,
            Clock = ((IGatewayHost)node).Clock,
            Outcome = outcome,
            Path = request.Path,
        };
        var region = node.System.Nodes.TryGetValue(envelope.From, out var caller) ? caller.Region : node.Self.Region;
        return EnvelopeCodec.Standard.Encode(NewEnvelope(envelope.From, region, reply, envelope.FromIncarnation));
    }

    private Envelope NewEnvelope(NodeId to, string region, NodeMessage? message, Incarnation toIncarnation = default)
    {
        var envelope = new Envelope
        {
            From = node.Id,
            To = to,
            Lane = Lane.Normal,
            FromIncarnation = node.Incarnation,
            ToIncarnation = toIncarnation,
            Messages = message is null ? [] : [message],
        };
        if (region != node.Self.Region)
        {
            envelope.AddHop();
        }

        return envelope;
    }

    private bool TryAsk(
        NodeRecord to, RangeId range, byte[] request, CancellationToken ended, [NotNullWhen(true)] out Task<byte[]>? answer)
    {
        try
        {
            return carrier.TryAsk(to, range, request, ended, out answer);
        }
        catch (Exception failure)
        {
            answer = Task.FromException<byte[]>(failure);
            return true;
        }
    }

    private async Task<CallResult> ReadAsync(NodeId to, long call, Task<byte[]> answer)
    {
        try
        {
            return Read(to, call, EnvelopeCodec.Standard.Read(await answer));
        }
        catch (Exception)
        {
            return NoAnswer(to); // Whatever failed, the request may have been executed.
        }
    }

    private CallResult Read(NodeId to, long call, Envelope answer)
    {
        if (answer.From != to)
        {
            return NoAnswer(to);
        }

        switch (answer.Messages)
        {
            case []:
                return new(null, to, null, CallFailure.NotSent);
            case [RangeReply reply] when reply.CallId == call:
                node.TryObserve(reply.Clock);
                return new(reply.Outcome, reply.ServedBy, reply.Path, CallFailure.None);
            default:
                return NoAnswer(to);
        }
    }

    private static CallResult NoAnswer(NodeId to) =>
        new(null, to, null, PlantedBug.Is(BugNoAnswerIsNotSent) ? CallFailure.NotSent : CallFailure.NoAnswer);

    private InFlightLimit LimitOf(NodeId to)
    {
        if (!_limits.TryGetValue(to, out var limit))
        {
            _limits.Add(to, limit = new(limits.RequestBytesMax));
        }

        return limit;
    }
}
