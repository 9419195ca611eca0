namespace OrleansGeo.Consensus;

// Changes of the configuration (thesis §4.3). A change of voters enters a joint configuration and leaves it automatically; a change of only
// non-voters is one entry. Only one change may run at a time, and none before this leader has committed an entry of its own term. Otherwise
// the quorums of two changes might not intersect.
internal sealed partial class Replica
{
    private const long LeaveJointRetryMicros = 50_000;
    private MonoTime _leaveJointAt = MonoTime.Forever;

    /// <summary>
    /// Changes the configuration. Each new voter must already be a member, nearly caught up and fortified. The same must hold for a
    /// majority of the target's voters, including this leader. Then the joint configuration neither delays writes nor interrupts the lease,
    /// and no replica without state becomes decisive. Enough voters must also hold the entries that witnesses truncated. Otherwise the
    /// result is <see cref="ProposeOutcome.NotCaughtUp"/>.
    /// </summary>
    public ProposeOutcome ProposeConfiguration(Configuration target, MonoTime now)
    {
        Invariant.Holds(!target.IsJoint && target.Voters.Any(v => !target.IsWitness(v)));
        Invariant.Holds(target.Witnesses.All(target.IsMember) && !target.NonVoters.Any(target.Voters.Contains));
        if (!IsLeader)
        {
            return ProposeOutcome.NotLeader;
        }

        if (IsTransferring || IsWitness)
        {
            return ProposeOutcome.Transferring;
        }

        var current = Configuration!;
        if (current.IsJoint || _commit < _log.ConfigurationIndex || _commit < _leaderStart)
        {
            return ProposeOutcome.Busy;
        }

        if (current.Equals(target))
        {
            return ProposeOutcome.Accepted;
        }

        if ((!target.Voters.All(v => current.IsVoter(v) || IsReadyToVote(v, now)) || !Quorum.Has(target, new ReadyValues(this, now)))
            && !PlantedBug.Is("consensus.promotes-early"))
        {
            return ProposeOutcome.NotCaughtUp;
        }

        if (!HoldsTruncatedEntries(target, now))
        {
            return ProposeOutcome.NotCaughtUp;
        }

        if (!KeepsGrantHolders(target, now))
        {
            return ProposeOutcome.Busy;
        }

        // Idle ranges serve and grant reads up to this bound without reading Bound.
        _exposedBound = HlcTimestamp.Later(_exposedBound, QuorumBound());
        AppendConfiguration(current.Voters.SequenceEqual(target.Voters) ? target : Joint(current, target), now);
        return ProposeOutcome.Accepted;
    }

    private static Configuration Joint(Configuration current, Configuration target) => new(
        target.Voters,
        current.Voters,
        target.NonVoters,
        [.. target.Witnesses.Concat(current.Witnesses.Where(w => !target.IsMember(w))).Distinct().Order()]);

    private static Configuration WithoutOutgoing(Configuration joint) => new(
        joint.Voters,
        [],
        joint.NonVoters,
        [.. joint.Witnesses.Where(node => joint.Voters.Contains(node) || joint.NonVoters.Contains(node))]);

    private readonly struct ReadyValues(Replica replica, MonoTime now) : INodeValue
    {
        public long Of(NodeId node) => node == replica.Self || replica.IsReadyToVote(node, now) ? 1 : 0;
    }

    /// <summary>At a leader: true for a member that has nearly all of the log and whose promise for this term holds.</summary>
    public bool IsReadyToVote(NodeId node, MonoTime now) => FindPeer(node) is { State: ProgressState.Replicate } peer
        && LastIndex.Value - peer.Match.Value <= _settings.MaxPromotionLag && peer.Match >= peer.Since
        && IsFortifiedBy(node) && _support.Received(node).Until > now;

    private void AppendConfiguration(Configuration configuration, MonoTime now)
    {
        var writer = new CodecWriter();
        configuration.Write(writer);
        AppendOwn(EntryKind.Configuration, writer.ToArray());
        Effects.StatusChanged = true;
        _peers.RemoveAll(p => !configuration.IsMember(p.Peer));
        foreach (var node in configuration.Members())
        {
            if (node != Self && FindPeer(node) is null)
            {
                var peer = new PeerProgress(node, LastIndex) { Since = LastIndex };
                _peers.Add(peer);
                RequestFortify(peer, now);
            }
        }

        _peers.Sort(static (a, b) => a.Peer.CompareTo(b.Peer));
        ReviewLease(now);
    }

    // After the joint configuration ends, only the incoming half votes. So that half must have promised its votes for as long as a read
    // grant may live. A leader outside that half hands over immediately, so it must have no grant left.
    private bool GrantsArePromised(Configuration joint, MonoTime now) => !MayHaveGranted(now) || PlantedBug.Is(BugLeavesPromises)
        || (joint.Voters.Contains(Self) && Quorum.Reached(joint.Voters, new LeaseValues(this)) >= GrantsEnd.Micros);

    private void ConfigurationCommitted(MonoTime now)
    {
        Effects.StatusChanged = true;
        if (Configuration!.IsJoint)
        {
            TryLeaveJoint(now);
        }
        else if (!IsVoter)
        {
            TransferToAnyVoter(now);
        }
    }

    // The joint configuration ends only when a quorum of the incoming voters has reserved every bound under which this leader, or an
    // earlier one, may have served. Until then a new leader needs votes of the outgoing half, which knows these bounds. Afterwards only the
    // incoming half votes, and its votes must carry at least the same bounds.
    private void TryLeaveJoint(MonoTime now)
    {
        _leaveJointAt = MonoTime.Forever;
        if (Configuration is not { IsJoint: true } joint || _commit < _log.ConfigurationIndex || _commit < _leaderStart || TimeoutNowSent)
        {
            return;
        }

        var known = HlcTimestamp.Later(_votedBound, _exposedBound);
        if (Quorum.Reached(joint.Voters, new BoundValues(this)) < (long)known.Value || !GrantsArePromised(joint, now))
        {
            _leaveJointAt = now.AddMicros(LeaveJointRetryMicros);
            return;
        }

        // Removed members hear nothing more from this leader, and may delete only what they know to be committed. So send the commit index.
        foreach (var peer in _peers)
        {
            if (peer.State == ProgressState.Replicate && Heard(peer.Peer, now) && !WithoutOutgoing(joint).IsMember(peer.Peer))
            {
                SendAppend(peer, now, true);
            }
        }

        AppendConfiguration(WithoutOutgoing(joint), now);
    }
}
