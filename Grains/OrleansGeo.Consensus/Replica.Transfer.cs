namespace OrleansGeo.Consensus;

// Leadership transfer (thesis §3.10). First the target catches up. Once this leader has asked the target to campaign, it serves nothing
// more in this term, whatever the result, because followers then vote for the target despite their promise.
internal sealed partial class Replica
{
    private TransferState? _transfer;

    private sealed record TransferState(NodeId To, MonoTime Deadline, bool TimeoutNowSent, MonoTime RetryAt)
    {
        public MonoTime WakeAt => MonoTime.Min(Deadline, RetryAt);
    }

    /// <summary>True while this leader transfers its leadership; it then serves and proposes nothing.</summary>
    public bool IsTransferring => _transfer is not null;

    /// <summary>The node to which it transfers its leadership; none if it does not.</summary>
    public NodeId TransferTarget => _transfer?.To ?? NodeId.None;

    private bool TimeoutNowSent => _transfer is { TimeoutNowSent: true };

    /// <summary>
    /// Transfers leadership to a full voter that is reachable; otherwise returns <see cref="ProposeOutcome.NotCaughtUp"/>. If the target
    /// does not catch up within D, this leader continues. If the target was asked to campaign and does not win within D, this leader steps
    /// down.
    /// </summary>
    public ProposeOutcome TransferLeadership(NodeId to, MonoTime now)
    {
        if (!IsLeader)
        {
            return ProposeOutcome.NotLeader;
        }

        if (to == Self)
        {
            return ProposeOutcome.Accepted;
        }

        if (IsTransferring)
        {
            return ProposeOutcome.Transferring;
        }

        if (FindPeer(to) is not { State: not ProgressState.Snapshot } || !MayTakeOver(to, now))
        {
            return ProposeOutcome.NotCaughtUp;
        }

        if (MayHaveGranted(now))
        {
            // Continue to serve, but give no more read grants. The transfer starts when the last grant has ended.
            _pendingTransferTo = to;
            return ProposeOutcome.Accepted;
        }

        _transfer = new(to, now.AddMicros(_settings.SupportMicros), false, MonoTime.Forever);
        Effects.StatusChanged = true;
        TryTimeoutNow(now);
        return ProposeOutcome.Accepted;
    }

    private bool MayTakeOver(NodeId node, MonoTime now) =>
        Configuration!.Voters.Contains(node) && !KeepsOnlyLog(node, Configuration) && Heard(node, now);

    private void TryTimeoutNow(MonoTime now)
    {
        if (_transfer is not { TimeoutNowSent: false } transfer || FindPeer(transfer.To) is not { } peer || peer.Match < LastIndex)
        {
            return;
        }

        _transfer = transfer with { TimeoutNowSent = true, Deadline = now.AddMicros(_settings.SupportMicros) };
        SendTimeoutNow(now);
    }

    private void SendTimeoutNow(MonoTime now)
    {
        var to = _transfer!.To;
        Effects.SendNow.Add(NewMessage(MessageKind.TimeoutNow, to));
        _transfer = _transfer with { RetryAt = now.AddMicros((2 * _support.RttMicros(to)) + 50_000) };
    }

    private void WakeTransfer(MonoTime now)
    {
        if (_transfer is not { } transfer || now < transfer.WakeAt)
        {
            return;
        }

        if (now < transfer.Deadline)
        {
            SendTimeoutNow(now);
        }
        else if (transfer.TimeoutNowSent || !IsVoter)
        {
            StepDown(now);
        }
        else
        {
            _transfer = null;
            Effects.StatusChanged = true;
            TryLeaveJoint(now);
        }
    }

    private void OnTimeoutNow(Message message, MonoTime now)
    {
        // The leader itself asks. That releases, for this one campaign, the promise that this replica gave it.
        if (message.Term == Term && message.From == _leader && IsVoter && !IsLeader && Role != ReplicaRole.Candidate)
        {
            Campaign(true, now);
        }
    }

    // For a leader that is no longer a voter: the most advanced reachable voter takes over. Without one, release the followers.
    private void TransferToAnyVoter(MonoTime now)
    {
        PeerProgress? best = null;
        foreach (var peer in _peers)
        {
            if (MayTakeOver(peer.Peer, now) && peer.State != ProgressState.Snapshot && (best is null || peer.Match > best.Match))
            {
                best = peer;
            }
        }

        if (best is null)
        {
            StepDown(now);
        }
        else if (!IsTransferring)
        {
            TransferLeadership(best.Peer, now);
        }
    }
}
