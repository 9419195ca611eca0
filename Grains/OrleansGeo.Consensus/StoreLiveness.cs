namespace OrleansGeo.Consensus;

/// <summary>
/// Store liveness: which nodes this node supports, which nodes support it, and how far ahead its leaders may serve. One instance per node,
/// for all its ranges.
/// <para>
/// Giving support. A node supports one incarnation of a peer at an epoch. The record is durable before the first grant is sent; a renewal
/// needs no write. Support lasts D from the receipt of the heartbeat. When it expires, the epoch is raised durably. Until then
/// <see cref="Given"/> still returns the old epoch, so that no vote relies on a withdrawal that a crash could undo. After a restart, all
/// recorded support is assumed to last for D, because a renewal may have been sent right before the crash. A higher incarnation of the peer
/// is refused until the support for the older one has expired: the older process may still run.
/// </para>
/// <para>
/// Receiving support. A grant counts until this node's own send time of the heartbeat + D(1-ρ). The supporter received the heartbeat no
/// earlier than it was sent, and its clock runs at most 1/(1-ρ) times as fast, so its D ends no earlier in true time. Clocks of two nodes
/// are never compared.
/// </para>
/// <para>
/// Bounds. A heartbeat asks for the bound W + D, where W is the latest wall time known here, from this node or from heartbeats: HLCs follow
/// the foremost wall clock. If this node's HLC is ahead of that, it asks for slightly more than its HLC: a bound pushed the HLC there, and
/// it stands still until wall time catches up. (HLC + D would drive clocks ahead without limit: each new leader starts above its
/// predecessor's bound and would ask for D more.) A bound is acknowledged once this node's durable HLC limit is at or above it. The limit
/// is raised slightly further than requested, so that one write serves all peers of a heartbeat interval, but at most by one such interval
/// ahead of wall time, because the next leader starts above it. If the clock is already that far ahead, the bound leaves room for only a
/// few readings, so that quick successive elections do not drive clocks ahead.
/// </para>
/// <para>
/// A clock that is too far ahead. If this node's clock is so far ahead that no peer reserves a bound for it, this node ignores their
/// replies: its leases could not serve reads, so other nodes should lead. It also reserves no limit for itself, because its votes would
/// carry that limit to the next leader, which would start above it.
/// </para>
/// </summary>
internal sealed partial class StoreLiveness : ISupportView
{
    /// <summary>Test builds only: a node that was paused takes the silence of its peers for their loss.</summary>
    public const string BugIgnoresOwnPause = "liveness.ignores-own-pause";

    private const long DefaultRttMicros = 1_000;
    private const long RetryMicros = 10_000;
    private const long BoundSlackMillis = 20;

    // A quarter of a millisecond.
    private const ulong ReadingsAboveCap = 1 << 14;
    private readonly NodeId _self;
    private readonly Incarnation _incarnation;
    private readonly LivenessSettings _settings;
    private readonly SortedDictionary<NodeId, Supported> _given = [];
    private readonly Queue<(long Token, HlcTimestamp Limit)> _pendingLimits = new();

    // It is replaced and never changed, because the gateway's thread asks which peers are heard, and how far away they are.
    private SortedDictionary<NodeId, Supporter> _received = [];
    private HlcTimestamp _issuedLimit;
    private HlcTimestamp _requestedBound;
    private long _latestWallMillis;
    private HlcTimestamp _peersClock;
    private MonoTime _peersClockUntil = MonoTime.Never;
    private HlcTimestamp _limitCap = HlcTimestamp.Max;
    private MonoTime _nextHeartbeat = MonoTime.Never;
    private MonoTime _lastHeartbeat = MonoTime.Forever;
    private MonoTime _retryHeartbeat = MonoTime.Forever;
    private bool _isLowOnSpace;
    private long _lastToken;
    private long _durableToken;

    /// <summary>Starts from the durable state of the node.</summary>
    public StoreLiveness(
        NodeId self,
        Incarnation incarnation,
        LivenessSettings settings,
        IEnumerable<SupportRecord> restored,
        HlcTimestamp durableLimit,
        MonoTime now)
    {
        _self = self;
        _incarnation = incarnation;
        _settings = settings;
        DurableLimit = _issuedLimit = durableLimit;
        foreach (var record in restored)
        {
            var forgets = PlantedBug.Is("liveness.forget-support-on-restart");
            _given.Add(record.To, new(record)
            {
                State = forgets ? SupportState.None : SupportState.Active,
                ExpiresAt = now.AddMicros(settings.SupportMicros),
            });
        }
    }

    /// <summary>The effects of the last inputs. The engine performs and clears them.</summary>
    public LivenessEffects Effects { get; } = new();

    /// <summary>When <see cref="Tick"/> is due next.</summary>
    public MonoTime NextWake
    {
        get
        {
            var wake = MonoTime.Min(_nextHeartbeat, _retryHeartbeat);
            foreach (var (_, supported) in _given)
            {
                wake = supported.State == SupportState.Active ? MonoTime.Min(wake, supported.ExpiresAt) : wake;
            }

            foreach (var (_, supporter) in _received)
            {
                wake = MonoTime.Min(wake, supporter.LapseAt);
            }

            return wake;
        }
    }

    public HlcTimestamp DurableLimit { get; private set; }

    /// <summary>The last value given to <see cref="SetDraining"/>. Heartbeats send it to every peer.</summary>
    public bool IsDraining { get; private set; }

    /// <summary>Sets whether this node is about to stop. Heartbeats, the next of which is sent now, tell every peer.</summary>
    public void SetDraining(bool isDraining, MonoTime now)
    {
        IsDraining = isDraining;
        _nextHeartbeat = MonoTime.Min(_nextHeartbeat, now);
    }

    /// <summary>True if the peer's last heartbeat said that it is about to stop.</summary>
    public bool Drains(NodeId peer) => peer == _self ? IsDraining : _received.TryGetValue(peer, out var known) && known.IsDraining;

    /// <summary>True if the disk of a node was nearly full at its last heartbeat.</summary>
    public bool IsLowOnSpace(NodeId node) =>
        node == _self ? _isLowOnSpace : _received.TryGetValue(node, out var known) && known.IsLowOnSpace;

    /// <summary>The load of this node's ranges, as the reads a second that would cost as much. Heartbeats tell every peer.</summary>
    public long ReadsPerSecond { get; set; }

    /// <summary>The same load of a peer, according to its last heartbeat.</summary>
    public long ReadsPerSecondOf(NodeId peer) => _received.TryGetValue(peer, out var known) ? known.ReadsPerSecond : 0;

    /// <summary>Sets whether this node's disk is nearly full, and sends a heartbeat now to tell every peer.</summary>
    public void SetLowOnSpace(bool isLow, MonoTime now)
    {
        _isLowOnSpace = isLow;
        _nextHeartbeat = MonoTime.Min(_nextHeartbeat, now);
    }

    /// <summary>
    /// Sets the nodes to exchange heartbeats with; ignores this node itself. A new one gets a heartbeat at the next tick.
    /// </summary>
    public void SetPeers(IReadOnlyCollection<NodeId> peers)
    {
        var received = new SortedDictionary<NodeId, Supporter>(_received);
        foreach (var gone in _received.Keys.Where(p => !peers.Contains(p)))
        {
            received.Remove(gone);
            AddChanged(gone);
        }

        foreach (var peer in peers)
        {
            if (peer != _self && received.TryAdd(peer, new()))
            {
                _nextHeartbeat = MonoTime.Never;
            }
        }

        _received = received;
    }

    /// <summary>
    /// Runs the timers that are due. Heartbeats are sent only while storage is healthy (a sync completed within D/2): a stalled disk means
    /// a dead node.
    /// </summary>
    public void Tick(MonoTime now, HlcTimestamp clock, bool storageHealthy, long? physicalMillis = null)
    {
        foreach (var (node, supported) in _given)
        {
            if (supported.State == SupportState.Active && now >= supported.ExpiresAt)
            {
                Withdraw(node, supported, supported.Record.Incarnation);
            }
        }

        foreach (var (node, supporter) in _received)
        {
            if (now >= supporter.LapseAt)
            {
                supporter.LapseAt = supporter.LapseAt < supporter.HeardUntil ? supporter.HeardUntil : MonoTime.Forever;
                AddChanged(node);
            }
        }

        if (now >= _nextHeartbeat || now >= _retryHeartbeat)
        {
            SendHeartbeats(now, clock, storageHealthy, physicalMillis ?? clock.WallMillis);
        }
    }

    /// <summary>
    /// Sends the next heartbeat now, for a leader that waits for a bound, unless a heartbeat that asks for this bound was already sent. So
    /// a clock jump costs its ranges one round trip, without waiting for the rest of the heartbeat interval. A bound that the heartbeat
    /// would not ask for hurries nothing: every reply retries the waiting request, and would cause another heartbeat to every peer.
    /// </summary>
    public void HurryBound(HlcTimestamp bound, MonoTime now, HlcTimestamp clock, long physicalMillis)
    {
        if (bound > _requestedBound && bound <= BoundToAskFor(clock, Math.Max(_latestWallMillis, physicalMillis)))
        {
            _nextHeartbeat = MonoTime.Min(_nextHeartbeat, now);
        }
    }

    /// <summary>Handles a heartbeat or a reply. Ignores a wall time or bound too far ahead of the given clock.</summary>
    public void Receive(LivenessMessage message, MonoTime now, HlcTimestamp clock)
    {
        Invariant.Holds(message.To == _self);
        _peersClock = now < _peersClockUntil ? HlcTimestamp.Later(_peersClock, message.Clock) : message.Clock;
        _peersClockUntil = now.AddMicros(_settings.SupportMicros);
        if (message.LatestWallMillis <= clock.WallMillis + _settings.MaxBoundAheadMillis)
        {
            _latestWallMillis = Math.Max(_latestWallMillis, message.LatestWallMillis);
        }

        if (message.IsReply)
        {
            OnReply(message, now);
        }
        else
        {
            if (_received.TryGetValue(message.From, out var sender))
            {
                sender.IsDraining = message.IsDraining;
                sender.IsLowOnSpace = message.IsLowOnSpace;
                sender.ReadsPerSecond = message.ReadsPerSecond;
            }

            OnHeartbeat(message, now, clock);
        }
    }

    /// <summary>Handles that the batch identified by the token, and all earlier ones, are durable.</summary>
    public void Persisted(long token, MonoTime now)
    {
        _durableToken = Math.Max(_durableToken, token);
        while (_pendingLimits.TryPeek(out var limit) && limit.Token <= token)
        {
            DurableLimit = _pendingLimits.Dequeue().Limit;
        }

        foreach (var (node, supported) in _given)
        {
            if (supported.Token <= token && supported.State == SupportState.Withdrawing)
            {
                supported.State = SupportState.None;
                AddChanged(node);
            }
        }
    }

    private void SendHeartbeats(MonoTime now, HlcTimestamp clock, bool storageHealthy, long physicalMillis)
    {
        NotePause(now);
        var regular = now >= _nextHeartbeat;
        _nextHeartbeat = regular ? now.AddMicros(_settings.HeartbeatMicros) : _nextHeartbeat;
        _latestWallMillis = Math.Max(_latestWallMillis, physicalMillis);
        _limitCap = LimitCapAt(_latestWallMillis);
        _retryHeartbeat = MonoTime.Forever;
        var wanted = BoundToAskFor(clock, _latestWallMillis);
        if (!storageHealthy)
        {
            return;
        }

        _requestedBound = regular ? HlcTimestamp.Later(_requestedBound, wanted) : _requestedBound;

        // For the ranges that this node leads, its own limit counts like the acknowledgement of a peer.
        if (now >= _peersClockUntil || IsPlausible(wanted, _peersClock))
        {
            ReserveLimit(wanted);
        }

        foreach (var (node, supporter) in _received)
        {
            if (!regular && now < supporter.AskAt)
            {
                _retryHeartbeat = MonoTime.Min(_retryHeartbeat, supporter.AskAt);
                continue;
            }

            supporter.AskAt = MonoTime.Forever;
            Effects.SendNow.Add(new()
            {
                From = _self,
                To = node,
                Incarnation = _incarnation,
                IsReply = false,
                SentAt = now,
                Epoch = supporter.Epoch,
                Bound = wanted,
                Clock = clock,
                LatestWallMillis = _latestWallMillis,
                IsDraining = IsDraining,
                IsLowOnSpace = _isLowOnSpace,
                ReadsPerSecond = ReadsPerSecond,
            });
        }
    }

    private HlcTimestamp BoundToAskFor(HlcTimestamp clock, long wallMillis)
    {
        var aboveClock = HlcTimestamp.Earlier(
            clock.AddMillis(BoundSlackMillis), HlcTimestamp.Later(LimitCapAt(wallMillis), new(clock.Value + ReadingsAboveCap)));
        return HlcTimestamp.Later(HlcTimestamp.FromMillis(wallMillis).AddMillis(_settings.SupportMicros / 1000), aboveClock);
    }

    private HlcTimestamp LimitCapAt(long wallMillis) =>
        HlcTimestamp.FromMillis(wallMillis).AddMillis((_settings.SupportMicros + (2 * _settings.HeartbeatMicros)) / 1000);

    // A bound from a clock far ahead would push the clocks of all later leaders ahead too.
    private bool IsPlausible(HlcTimestamp bound, HlcTimestamp clock) =>
        bound.WallMillis <= clock.WallMillis + _settings.MaxBoundAheadMillis;

    private long OpenToken()
    {
        if (Effects.Token == 0)
        {
            Effects.Token = ++_lastToken;
        }

        return Effects.Token;
    }

    private void AddChanged(NodeId node)
    {
        if (!Effects.Changed.Contains(node))
        {
            Effects.Changed.Add(node);
        }
    }

    private enum SupportState
    {
        None,
        Active,
        Withdrawing,
    }

    private sealed class Supported(SupportRecord record)
    {
        public SupportRecord Record { get; set; } = record;

        public SupportState State { get; set; }

        public SupportEpoch GivenEpoch { get; set; } = record.Epoch;

        public MonoTime ExpiresAt { get; set; }

        public MonoTime LastSentAt { get; set; } = MonoTime.Never;

        public long Token { get; set; }
    }

    private sealed class Supporter
    {
        public SupportEpoch Epoch { get; set; }

        public MonoTime Until { get; set; } = MonoTime.Never;

        public MonoTime HeardUntil { get; set; } = MonoTime.Never;

        public MonoTime AwaitedUntil { get; set; } = MonoTime.Never;

        public MonoTime LapseAt { get; set; } = MonoTime.Forever;

        public MonoTime AskAt { get; set; } = MonoTime.Forever;

        public HlcTimestamp Bound { get; set; }

        public bool RefusesBounds { get; set; }

        public long RttMicros { get; set; } = DefaultRttMicros;

        public bool IsMeasured { get; set; }

        public bool IsDraining { get; set; }

        public bool IsLowOnSpace { get; set; }

        public long ReadsPerSecond { get; set; }
    }
}
