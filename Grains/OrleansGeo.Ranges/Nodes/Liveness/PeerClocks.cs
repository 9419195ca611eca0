using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>Observes the clocks of peers in their heartbeats, and remembers those that are too far ahead.</summary>
internal sealed class PeerClocks(Node node)
{
    private const long RefusedMicros = 60_000_000;

    private readonly Dictionary<NodeId, MonoTime> _refusedUntil = [];

    /// <summary>True if a timestamp of a peer was rejected within the last minute. Its votes do not count then.</summary>
    public bool Rejects(NodeId peer) => _refusedUntil.TryGetValue(peer, out var until) && node.Clock.Mono() < until;

    public void Observe(LivenessMessage message)
    {
        var (peer, timestamp) = (message.From, message.Clock);
        node.Clock.NotePeerTime(message.LatestWallMillis);
        node.IncomingRequests.Ages.Note(peer, timestamp, node.Clock.Peek());
        if (message.IsReply && message.AskerIncarnation == node.Incarnation)
        {
            node.IncomingRequests.Ages.HeartbeatAnswered(peer, message.SentAt, timestamp);
        }

        if (node.Clock.TryObserve(timestamp))
        {
            return;
        }

        // If the wall clock here shows the same time, all clocks are being set, and the peer has only noticed that first.
        node.ClockMeasurement.NotePeerAhead();
        var now = node.Clock.Mono();
        var isSetEverywhere = timestamp.WallMillis <= node.Clock.RawWallMillis() + HlcClock.DefaultMaxAheadMillis;
        if (!isSetEverywhere && (!_refusedUntil.TryGetValue(peer, out var reportAt) || now >= reportAt))
        {
            _refusedUntil[peer] = now.AddMicros(RefusedMicros);
            node.Events.ClockRefused(node, peer, TimeSpan.FromMilliseconds(timestamp.WallMillis - node.Clock.Peek().WallMillis));
        }
    }
}
