using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>
/// The virtual time that work takes on the threads of a node. The costs are rounded from profiles of silos, and are independent of the
/// estimates by which nodes split their ranges.
/// </summary>
/// <param name="Slowdown">
/// The nodes are this many times as slow as real ones, so that a few requests fill them. The messages of timers and of the system range
/// keep their real cost, because their rate stays the same.
/// </param>
internal sealed record WorkCosts(int Slowdown)
{
    private const double RequestMicros = 20;
    private const double ServedMicros = 5;
    private const double MoveMicros = 0.4;
    private const double WrittenPairMicros = 3;
    private const double EnvelopeMicros = 3;
    private const double MessageMicros = 2;

    /// <summary>The work of the gateway for a request of a client, without its calls.</summary>
    public long OfRequest => Slowed(RequestMicros);

    public long OfWrittenPair => Slowed(WrittenPairMicros);

    public long OfMoves(long cursorMoves) => Slowed(cursorMoves * MoveMicros);

    /// <summary>The work of the receiver: that of the sender, and that of executing the requests, without their reads and writes.</summary>
    public long OfArrival(Envelope envelope) =>
        Of(envelope) + Slowed(envelope.Messages.Count(static message => message is RangeRequest) * ServedMicros);

    /// <summary>The work of the sender.</summary>
    public long Of(Envelope envelope)
    {
        var ofClients = envelope.Consensus.Count(static message => message.Range != SystemKeys.RangeId)
            + envelope.Messages.Count(static message => message is RangeRequest or RangeReply);
        return ofClients > 0 ? Slowed(EnvelopeMicros + (ofClients * MessageMicros)) : (long)(EnvelopeMicros + MessageMicros);
    }

    private long Slowed(double micros) => (long)(micros * Slowdown);
}
