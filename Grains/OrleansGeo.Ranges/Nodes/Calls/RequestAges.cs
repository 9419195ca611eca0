using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Determines how old the requests of other nodes are.
/// <para>
/// The records of requests and aborted transactions in a range expire. A copy of the request that arrives later would be executed a
/// second time, so a node refuses a request that is older than <see cref="AgeMsMax"/>. The sender may send it again.
/// </para>
/// <para>
/// A request carries a reading of its sender's clock. The clocks of healthy nodes follow each other by heartbeats. A clock that is too far
/// behind does not follow, for example after its virtual machine was paused. This lag does not count as age.
/// </para>
/// <para>
/// A heartbeat with an old reading proves nothing: it may have been delayed together with old requests. The answer to a heartbeat does: the
/// peer read its clock after this node had sent the heartbeat. That holds for the requests that the peer sends after this reading.
/// </para>
/// </summary>
internal sealed class RequestAges
{
    /// <summary>Test builds only: a request is executed however old it is.</summary>
    public const string BugServesOldRequests = "engine.serves-old-requests";

    // A gateway sends the attempts of one request within a minute.
    private const long SentMsMax = 60_000;

    // A clock may have been set ahead by this much since the request was executed.
    private const long ClockJumpMsMax = 288_000;

    // A peer's clock has fallen further behind when the difference is larger than this.
    private const long FallMsMin = AgeMsMax / 2;
    private const int HeartbeatsMax = 64;

    private readonly Dictionary<NodeId, Lag> _peers = [];
    private readonly List<(MonoTime SentAt, HlcTimestamp Clock)> _heartbeats = [];

    private readonly record struct Lag(long BehindMs, HlcTimestamp Since);

    /// <summary>The shortest time for which a range remembers a request, less the time in which it may be sent.</summary>
    public const long AgeMsMax = RequestName.UnnamedRetainMs - SentMsMax - ClockJumpMsMax;

    /// <summary>Notes that this node sends a heartbeat, and the reading of its clock.</summary>
    public void HeartbeatSent(MonoTime sentAt, HlcTimestamp clock)
    {
        if (_heartbeats.Count > 0 && _heartbeats[^1].SentAt == sentAt)
        {
            return;
        }

        if (_heartbeats.Count == HeartbeatsMax)
        {
            _heartbeats.RemoveAt(0);
        }

        _heartbeats.Add((sentAt, clock));
    }

    /// <summary>Takes the reading of a peer's clock from its answer to a heartbeat.</summary>
    public void HeartbeatAnswered(NodeId peer, MonoTime sentAt, HlcTimestamp reading)
    {
        var at = _heartbeats.FindIndex(heartbeat => heartbeat.SentAt == sentAt);
        var behindMs = at < 0 ? 0 : _heartbeats[at].Clock.WallMillis - reading.WallMillis;
        if (behindMs > _peers.GetValueOrDefault(peer).BehindMs + FallMsMin)
        {
            _peers[peer] = new(behindMs, reading);
        }
    }

    /// <summary>Takes the reading of a peer's clock from any message. The peer is behind by at most the difference.</summary>
    public void Note(NodeId peer, HlcTimestamp reading, HlcTimestamp now)
    {
        var behindMs = Math.Max(0, now.WallMillis - reading.WallMillis);
        if (_peers.TryGetValue(peer, out var known) && behindMs < known.BehindMs)
        {
            _peers[peer] = known with { BehindMs = behindMs };
        }
    }

    /// <summary>True if a request must not be executed any more. Reads change nothing and are always served.</summary>
    public bool IsTooOld(NodeId from, RangeRequest request, HlcTimestamp now)
    {
        var isChange = request.Operation.Unwrapped is { IsWrite: true } or RangeOperation.UpdateTransactionRecord
            or RangeOperation.Finish or RangeOperation.CommitSpans or RangeOperation.ResolveIntents
            or RangeOperation.RefuseRequest or RangeOperation.AskGateway or RangeOperation.Forward { Name.IsSome: true };
        var lag = _peers.GetValueOrDefault(from);
        var behindMs = request.Observed >= lag.Since ? lag.BehindMs : 0;
        return isChange && request.Observed != HlcTimestamp.Zero && !PlantedBug.Is(BugServesOldRequests)
            && now.WallMillis - request.Observed.WallMillis - behindMs > AgeMsMax;
    }
}
