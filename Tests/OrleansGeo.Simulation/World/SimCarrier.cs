using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>
/// Carries requests between nodes in calls, each with its answer, as silos do over their range grains. Everything else that nodes send
/// travels over <see cref="SimNetwork"/> as before. When one is lost, the caller's connection breaks. None arrives twice, because a
/// connection delivers once.
/// </summary>
internal sealed class SimCarrier(SimWorld world, SimNetwork network)
{
    private readonly Dictionary<NodeId, (PeerAnswers Answers, SimNodeScheduler Scheduler)> _nodes = [];
    private readonly Prng _prng = world.Prng.Fork(18);

    /// <summary>Connects one start of a node, in place of an earlier one.</summary>
    public IRequestTransport Connect(Ranges.Node node, SimNodeScheduler scheduler)
    {
        _nodes[node.Id] = (new(node), scheduler);
        return new PeerRequests(node, new Line(this, node.Id, scheduler), new());
    }

    // Runs work on a node when a message of this size arrives there. When the network loses the message, the connection breaks: the caller
    // learns of it, and not whether its request was executed.
    private void Carry(NodeId from, NodeId to, int bytes, Func<SimNodeScheduler?> receiver, Call call, Action arrived)
    {
        if (from == to)
        {
            CarryWithinNode(call.Caller, arrived);
            return;
        }

        var delivery = network.Model.Decide(from, to, Lane.Normal, bytes, new(world.NowMicros), _prng);
        var at = delivery.IsLost ? world.NowMicros + _prng.Between(1_000, 500_000) : delivery.At.Micros;
        world.At(
            at,
            "a carried request",
            _ =>
            {
                if (!delivery.IsLost && !network.Model.IsCut(from, to) && receiver() is { IsStopped: false } scheduler)
                {
                    scheduler.Post(static work => ((Action)work!)(), arrived);
                }
                else if (!call.Caller.IsStopped)
                {
                    call.Caller.Post(
                        static call => ((Call)call!).Answer.TrySetException(new IOException("the connection broke")), call);
                }
            },
            null);
    }

    // A call of a node's own grain passes other threads, but no network.
    private void CarryWithinNode(SimNodeScheduler scheduler, Action arrived) => world.At(
        world.NowMicros + _prng.Between(5, 300),
        "a node's own request",
        _ =>
        {
            if (!scheduler.IsStopped)
            {
                scheduler.Post(static work => ((Action)work!)(), arrived);
            }
        },
        null);

    private async Task ServeAsync(Call call, NodeId to, byte[] request)
    {
        var envelope = EnvelopeCodec.Standard.Read(request);
        byte[] answer;
        try
        {
            answer = await _nodes[to].Answers.AnswerAsync(envelope, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            return; // The caller has the same timeout.
        }

        Carry(to, envelope.From, answer.Length, () => call.Caller, call, () =>
        {
            world.Count(envelope.Messages.Count > 1 ? Shared : envelope.From == to ? Own : Carried);
            call.Answer.TrySetResult(answer);
        });
    }

    /// <summary>Counts the answered calls with one request that a node made to itself.</summary>
    public const string Own = "own requests carried";

    /// <summary>Counts the other answered calls with one request.</summary>
    public const string Carried = "requests carried";

    /// <summary>Counts the answered calls with several writes.</summary>
    public const string Shared = "shared calls carried";

    private sealed record Call(SimNodeScheduler Caller, TaskCompletionSource<byte[]> Answer);

    private sealed class Line(SimCarrier carrier, NodeId from, SimNodeScheduler scheduler) : IPeerCarrier
    {
        public bool ReachesOwnNode => true;

        public bool TryCarry(NodeRecord to, Lane lane, byte[] envelope, [NotNullWhen(true)] out Task? carried) =>
            throw new NotSupportedException("envelopes travel over the simulated network");

        public bool TryAsk(
            NodeRecord to, RangeId range, RequestKind kind, byte[] request, CancellationToken cancellation,
            [NotNullWhen(true)] out Task<byte[]>? answer)
        {
            var call = new Call(scheduler, new());
            answer = call.Answer.Task;
            carrier.Carry(
                from, to.Id, request.Length, () => carrier._nodes.GetValueOrDefault(to.Id).Scheduler, call,
                () => _ = carrier.ServeAsync(call, to.Id, request));
            return true;
        }
    }
}
