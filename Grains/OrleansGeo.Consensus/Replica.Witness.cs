namespace OrleansGeo.Consensus;

/// <summary>
/// Witnesses are voters that store the end of the log but no applied state.
/// <para>
/// A witness is needed when some voters are lost and only its log still has the last committed entries. It then wins the election, sends
/// these entries to the others and hands over. This works if its log begins no later than the log of some remaining voter ends. So:
/// </para>
/// <para>
/// <b>A majority of every half, not counting the witness, holds the entries that a witness has truncated.</b> Any voters that can elect a
/// leader then include one that has them. The leader computes this index (<see cref="QuorumHeldIndex"/>) and sends it to the witness with
/// its appends. All indexes that it or earlier leaders may have sent are at or below <see cref="WitnessTruncation.Highest"/>: voters change
/// only to a set in which a majority holds the log up to there. A witness that was away for long gets a new start of its log; it was not
/// needed to commit the entries before that.
/// </para>
/// <para>
/// The configuration says which members should be witnesses. Each replica knows whether it has applied state, and says so in every reply. A
/// member that should have state but has none is offered a snapshot; until then it follows and votes like a witness. A member that should
/// have none removes its state once its log reaches back far enough.
/// </para>
/// </summary>
internal sealed partial class Replica
{
    /// <summary>Test builds only: a witness truncates all committed entries.</summary>
    public const string BugLetsGoEarly = "witness.lets-go-early";

    /// <summary>Test builds only: a witness counts as a holder of the entries that other witnesses truncated.</summary>
    public const string BugCountsAsHolder = "witness.counts-as-holder";

    /// <summary>Test builds only: an elected witness leads like a full voter.</summary>
    public const string BugLeads = "witness.leads";

    /// <summary>Test builds only: the replicas of an idle range keep their logs although all voters have caught up.</summary>
    public const string BugKeepsLog = "witness.keeps-log";

    /// <summary>Test builds only: the full replicas of a range with a witness truncate their logs like any others.</summary>
    public const string BugVotersKeepNoLog = "witness.voters-keep-no-log";

    private readonly WitnessTruncation _truncation = new();

    private readonly struct HeldValues(Replica replica, Configuration configuration) : INodeValue
    {
        public long Of(NodeId node) => replica.KeepsOnlyLog(node, configuration) && !PlantedBug.Is(BugCountsAsHolder)
            ? 0 : new MatchValues(replica).Of(node);
    }

    /// <summary>True if this replica stores no applied state.</summary>
    public bool IsLogOnly { get; private set; }

    /// <summary>True if the leader decides how far this replica may truncate its log. That can change without a new entry.</summary>
    public bool KeepsLogForVoters => IsWitness
        || (Configuration is { Witnesses.IsEmpty: false } && !MayHaveOlderLeader && !PlantedBug.Is(BugVotersKeepNoLog));

    /// <summary>True below cluster version 4. Older leaders tell only the witness how far it may truncate its log.</summary>
    public bool MayHaveOlderLeader { get; set; }

    /// <summary>True if the oldest entries of the log are only in storage.</summary>
    public bool HasUnloadedEntries => _log.Unloaded > _log.Truncated;

    /// <summary>At a leader: true if enough other voters hold all entries that a witness may have truncated.</summary>
    public bool IsWitnessLogCovered => IsLeader && QuorumHeldIndex() >= _truncation.Highest;

    private bool IsWitness => (IsLogOnly || (Configuration?.IsWitness(Self) ?? false)) && !PlantedBug.Is(BugLeads);

    // True for a member that became a full one and still waits for its state.
    private bool LacksState => IsLogOnly && !Configuration!.IsWitness(Self);

    /// <summary>In a range with a witness: releases the memory of the applied and durable entries, if the log is too long.</summary>
    public void UnloadLog(long bytesMax)
    {
        if (KeepsLogForVoters && _log.Bytes > bytesMax)
        {
            _log.Unload(LogIndex.Min(_applied, _durable));
        }
    }

    /// <summary>At a leader: tells the peers how far they may truncate the committed entries, however few these are.</summary>
    public void HurryTruncation() => (_truncation.UrgentUpTo, _hasUnsent) = (_commit, true);

    /// <summary>Handles that the engine removed the applied state. Tells the leader, which then offers a snapshot.</summary>
    public void DropState()
    {
        IsLogOnly = true;
        if (Leader.IsSome && !IsLeader)
        {
            Effects.SendAfterPersist.Add(AppendAnswer(Leader, _commit, null));
        }
    }

    private bool KeepsOnlyLog(NodeId node, Configuration configuration) =>
        configuration.IsWitness(node) || (node == Self ? IsLogOnly : FindPeer(node) is { IsLogOnly: true });

    private LogIndex QuorumHeldIndex() =>
        LogIndex.Min(_commit, new(Quorum.Reached(Configuration!, new HeldValues(this, Configuration!))));

    // The index up to which a peer may truncate its log; zero if that is its own decision.
    private LogIndex UpdateTruncateIndex(PeerProgress peer, MonoTime now)
    {
        var isWitness = KeepsOnlyLog(peer.Peer, Configuration!);
        if (!isWitness && Configuration!.Witnesses.IsEmpty)
        {
            return default;
        }

        _truncation.Advance(PlantedBug.Is(BugLetsGoEarly) ? _commit : QuorumHeldIndex(), now);
        var forVoters = TruncateIndexOfVoters(_truncation.OfWitness);
        _truncation.Allow(forVoters);
        return peer.SentTruncateIndex = isWitness ? _truncation.OfWitness : forVoters;
    }

    private LogIndex TruncateIndexOfVoters(LogIndex held) => WitnessTruncation.OfVoters(held, Configuration!, _peers);

    // The voters may catch up after the last write. Without a message, a peer would keep the log of the whole outage until the next.
    private bool IsTruncationDue(PeerProgress peer) => !Configuration!.Witnesses.IsEmpty && QuorumHeldIndex() == _commit
        && _truncation.IsWorthMessage(peer.IsLogOnly ? _commit : TruncateIndexOfVoters(_commit), peer.SentTruncateIndex)
        && !PlantedBug.Is(BugKeepsLog);

    // Under constant writes some voter is always slightly behind. So after a refusal, stop truncation until it has caught up.
    private bool HoldsTruncatedEntries(Configuration target, MonoTime now)
    {
        if (!target.Voters.Any(voter => KeepsOnlyLog(voter, target))
            || Quorum.Reached(target, new HeldValues(this, target)) >= _truncation.Highest.Value)
        {
            return true;
        }

        _truncation.Pause(now.AddMicros(_settings.SupportMicros));
        return false;
    }

    private void RecordState(PeerProgress peer, Message reply, MonoTime now)
    {
        peer.IsLogOnly = reply.NeedsSnapshot;
        if (peer.IsLogOnly && peer.State != ProgressState.Replicate)
        {
            // The peer's log may begin here.
            _truncation.Highest = LogIndex.Max(_truncation.Highest, reply.Index);
        }

        peer.StateChecked(peer.IsLogOnly == Configuration!.IsWitness(peer.Peer), now);
    }

    private void CorrectState(PeerProgress peer, MonoTime now)
    {
        if (peer.State == ProgressState.Replicate && Heard(peer.Peer, now))
        {
            if (Configuration!.IsWitness(peer.Peer))
            {
                SendAppend(peer, now, true);
            }
            else if (!IsLogOnly)
            {
                SendOffer(peer);
            }
        }

        peer.StateRequested(now, SnapshotRetryMicros);
    }

    private void ApplyTruncateIndex(Message append)
    {
        _truncation.Allow(append.Hint);
        if (!IsLogOnly && Configuration!.IsWitness(Self) && _commit >= _log.ConfigurationIndex && _truncation.Allowed >= _log.Truncated)
        {
            IsLogOnly = true;
            Effects.DropsState = true;
        }
    }

    // A witness leads only until a full voter has its log, and then asks that voter to take over.
    private void TransferFromWitness(MonoTime now)
    {
        if (!IsWitness || IsTransferring)
        {
            return;
        }

        foreach (var peer in _peers)
        {
            if (MayTakeOver(peer.Peer, now) && peer.State == ProgressState.Replicate && peer.Match == LastIndex)
            {
                TransferLeadership(peer.Peer, now);
                return;
            }
        }
    }

    // The candidate lacks entries that this witness has, and cannot win before this witness has led. So do not wait longer.
    private void CampaignSoonAsWitness(NodeId behind, MonoTime now)
    {
        if (IsWitness && MayCampaign && Role == ReplicaRole.Follower)
        {
            HurryElection(now.AddMicros((2 * _support.RttMicros(behind)) + 50_000));
        }
    }
}
