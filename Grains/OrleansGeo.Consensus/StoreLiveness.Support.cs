namespace OrleansGeo.Consensus;

// Both sides of support: how a supporter handles a heartbeat, how the requester handles the reply, and the view that replicas read.
internal sealed partial class StoreLiveness
{
    public SupportEpoch? Given(NodeId to) =>
        to == _self ? default(SupportEpoch)
        : _given.TryGetValue(to, out var supported) && supported.State != SupportState.None ? supported.GivenEpoch
        : null;

    public long GivenRemainingMicros(NodeId to, MonoTime now) =>
        to == _self ? MonoTime.Forever.Micros
        : _given.TryGetValue(to, out var supported) && supported.State == SupportState.Active
            ? Math.Max(0, supported.ExpiresAt.MicrosSince(now))
        : 0;

    public (SupportEpoch Epoch, MonoTime Until) Received(NodeId from) =>
        from == _self ? (default, MonoTime.Forever)
        : _received.TryGetValue(from, out var supporter) ? (supporter.Epoch, supporter.Until)
        : (default, MonoTime.Never);

    public bool Hears(NodeId peer, MonoTime now) =>
        peer == _self || (_received.TryGetValue(peer, out var supporter) && now < supporter.HeardUntil);

    /// <summary>
    /// True if this node hears the peer, or cannot tell yet: it heard the peer until its own process was paused, and has run for less than
    /// D since. This decides only whether a request fails at once or waits.
    /// </summary>
    public bool MayHear(NodeId peer, MonoTime now) =>
        Hears(peer, now)
        || (_received.TryGetValue(peer, out var supporter) && (WasHeardUntilPause(supporter, now) || now < supporter.AwaitedUntil));

    public HlcTimestamp AcknowledgedBound(NodeId peer) =>
        peer == _self ? DurableLimit : _received.TryGetValue(peer, out var supporter) ? supporter.Bound : HlcTimestamp.Zero;

    /// <summary>True if a heartbeat names support from this node of which this node has no record. It has lost its disk then.</summary>
    public bool ShowsLostDisk(LivenessMessage message) =>
        !message.IsReply && message.Epoch != default && !_given.ContainsKey(message.From);

    /// <summary>True if the peer supports this node but reserves no bound, because this node's clock is too far ahead.</summary>
    public bool RefusesBounds(NodeId peer, MonoTime now) =>
        _received.TryGetValue(peer, out var supporter) && now < supporter.Until && supporter.RefusesBounds;

    public long RttMicros(NodeId peer) => _received.TryGetValue(peer, out var supporter) ? supporter.RttMicros : DefaultRttMicros;

    /// <summary>Microseconds since this node sent the last heartbeat that the peer answered, or null if it never answered.</summary>
    public long? LastHeardMicros(NodeId peer, MonoTime now) =>
        _received.TryGetValue(peer, out var supporter) && supporter.HeardUntil != MonoTime.Never
            ? now.MicrosSince(supporter.HeardUntil.AddMicros(-_settings.SupportMicros))
            : null;

    /// <summary>Smoothed round-trip time to the peer, or null before the first measurement.</summary>
    public long? MeasuredRttMicros(NodeId peer) =>
        _received.TryGetValue(peer, out var supporter) && supporter.IsMeasured ? supporter.RttMicros : null;

    // This node was paused if it has left out a whole heartbeat.
    private bool WasHeardUntilPause(Supporter supporter, MonoTime now) =>
        _lastHeartbeat < supporter.HeardUntil && now.MicrosSince(_lastHeartbeat) > 2 * _settings.HeartbeatMicros
        && !PlantedBug.Is(BugIgnoresOwnPause);

    private void NotePause(MonoTime now)
    {
        foreach (var (_, supporter) in _received)
        {
            if (WasHeardUntilPause(supporter, now))
            {
                supporter.AwaitedUntil = now.AddMicros(_settings.SupportMicros);
            }
        }

        _lastHeartbeat = now;
    }

    private void OnHeartbeat(LivenessMessage heartbeat, MonoTime now, HlcTimestamp clock)
    {
        if (!_given.TryGetValue(heartbeat.From, out var supported))
        {
            // The requester may remember an epoch that this node lost with its disk. Never give the same epoch twice.
            supported = new(new(heartbeat.From, heartbeat.Incarnation, heartbeat.Epoch)) { LastSentAt = heartbeat.SentAt };
            _given.Add(heartbeat.From, supported);
            Grant(heartbeat, supported, now);
            Answer(heartbeat, supported, clock);
            return;
        }

        var known = supported.Record.Incarnation;
        if (heartbeat.Incarnation.CompareTo(known) < 0 || (heartbeat.Incarnation == known && heartbeat.SentAt <= supported.LastSentAt))
        {
            return;
        }

        if (supported.State == SupportState.Withdrawing)
        {
            Refuse(heartbeat, RetryMicros, clock);
        }
        else if (heartbeat.Incarnation != known && supported.State == SupportState.Active)
        {
            var remaining = supported.ExpiresAt.MicrosSince(now);
            if (remaining <= 0 || PlantedBug.Is("liveness.shorten-for-new-incarnation"))
            {
                Withdraw(heartbeat.From, supported, heartbeat.Incarnation);
                remaining = RetryMicros;
            }

            Refuse(heartbeat, remaining, clock);
        }
        else
        {
            Grant(heartbeat, supported, now);
            Answer(heartbeat, supported, clock);
        }
    }

    private void Grant(LivenessMessage heartbeat, Supported supported, MonoTime now)
    {
        supported.LastSentAt = heartbeat.SentAt;
        supported.ExpiresAt = now.AddMicros(_settings.SupportMicros);
        if (supported.State == SupportState.Active)
        {
            return;
        }

        // The record of a withdrawal already names the next epoch. Reuse it, unless another incarnation asks or no record was written yet.
        if (supported.Token == 0 || supported.Record.Incarnation != heartbeat.Incarnation
            || supported.Record.Epoch.CompareTo(heartbeat.Epoch) < 0)
        {
            var epoch = supported.Record.Epoch.CompareTo(heartbeat.Epoch) < 0 ? heartbeat.Epoch : supported.Record.Epoch;
            WriteRecord(supported, new(heartbeat.From, heartbeat.Incarnation, epoch.Next));
        }

        supported.State = SupportState.Active;
        supported.GivenEpoch = supported.Record.Epoch;
        AddChanged(heartbeat.From);
    }

    private void Withdraw(NodeId node, Supported supported, Incarnation incarnation)
    {
        supported.State = SupportState.Withdrawing;
        WriteRecord(supported, new(node, incarnation, supported.Record.Epoch.Next));
    }

    private void WriteRecord(Supported supported, SupportRecord record)
    {
        if (supported.Record.Incarnation != record.Incarnation)
        {
            supported.LastSentAt = MonoTime.Never;
        }

        supported.Record = record;
        supported.Token = OpenToken();
        Effects.Records.RemoveAll(r => r.To == record.To);
        Effects.Records.Add(record);
    }

    private void Refuse(LivenessMessage heartbeat, long remainingMicros, HlcTimestamp clock) => Effects.SendNow.Add(new()
    {
        From = _self,
        To = heartbeat.From,
        Incarnation = _incarnation,
        IsReply = true,
        SentAt = heartbeat.SentAt,
        AskerIncarnation = heartbeat.Incarnation,
        RemainingMicros = remainingMicros,
        Clock = clock,
        LatestWallMillis = _latestWallMillis,
    });

    private void Answer(LivenessMessage heartbeat, Supported supported, HlcTimestamp clock)
    {
        var isPlausible = IsPlausible(heartbeat.Bound, clock);
        var waits = supported.Token > _durableToken;
        if (isPlausible && heartbeat.Bound > DurableLimit)
        {
            ReserveLimit(heartbeat.Bound);
            waits = true;
        }

        var answer = new LivenessMessage
        {
            From = _self,
            To = heartbeat.From,
            Incarnation = _incarnation,
            IsReply = true,
            SentAt = heartbeat.SentAt,
            AskerIncarnation = heartbeat.Incarnation,
            Epoch = supported.GivenEpoch,
            Granted = true,
            Bound = isPlausible ? heartbeat.Bound : HlcTimestamp.Zero,
            Clock = clock,
            LatestWallMillis = _latestWallMillis,
        };
        if (waits)
        {
            OpenToken();
            Effects.SendAfterPersist.Add(answer);
        }
        else
        {
            Effects.SendNow.Add(answer);
        }
    }

    private void ReserveLimit(HlcTimestamp bound)
    {
        if (bound > _issuedLimit)
        {
            _issuedLimit = HlcTimestamp.Later(
                bound, HlcTimestamp.Earlier(bound.AddMillis(_settings.HeartbeatMicros / 1000), _limitCap));
            Effects.Limit = _issuedLimit;
            _pendingLimits.Enqueue((OpenToken(), _issuedLimit));
        }
    }

    private void OnReply(LivenessMessage answer, MonoTime now)
    {
        if (answer.AskerIncarnation != _incarnation || !_received.TryGetValue(answer.From, out var supporter)
            || !IsPlausible(_requestedBound, _peersClock))
        {
            return;
        }

        var wasHeard = now < supporter.HeardUntil;
        var wasSupported = now < supporter.Until;
        Measure(supporter, now.MicrosSince(answer.SentAt));
        supporter.HeardUntil = MonoTime.Max(supporter.HeardUntil, answer.SentAt.AddMicros(_settings.SupportMicros));
        var newEpoch = false;
        if (answer.Granted && answer.Epoch.CompareTo(supporter.Epoch) >= 0)
        {
            newEpoch = answer.Epoch != supporter.Epoch;
            supporter.Epoch = answer.Epoch;
            var until = answer.SentAt.AddMicros((long)((Int128)_settings.SupportMicros * (1_000_000 - _settings.DriftPpm) / 1_000_000));
            supporter.Until = newEpoch ? until : MonoTime.Max(supporter.Until, until);
            supporter.Bound = HlcTimestamp.Later(supporter.Bound, answer.Bound);
            supporter.RefusesBounds = answer.Bound == HlcTimestamp.Zero;
        }
        else if (!answer.Granted)
        {
            supporter.AskAt = now.AddMicros(Math.Max(RetryMicros, answer.RemainingMicros));
            _retryHeartbeat = MonoTime.Min(_retryHeartbeat, supporter.AskAt);
        }

        // Two expiries share one timer: support ends first, and reachability slightly later.
        supporter.LapseAt = now < supporter.Until ? supporter.Until : now < supporter.HeardUntil ? supporter.HeardUntil : MonoTime.Forever;
        if (newEpoch || wasHeard != now < supporter.HeardUntil || wasSupported != now < supporter.Until)
        {
            AddChanged(answer.From);
        }
    }

    // Smoothing as in RFC 6298: each sample counts one eighth.
    private static void Measure(Supporter supporter, long rttMicros)
    {
        supporter.RttMicros = supporter.IsMeasured ? supporter.RttMicros + ((rttMicros - supporter.RttMicros) / 8) : rttMicros;
        supporter.IsMeasured = true;
    }
}
