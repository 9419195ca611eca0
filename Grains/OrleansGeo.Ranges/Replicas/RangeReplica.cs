using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// One replica of one range on this node: the shell around the consensus core. It performs the effects of the core, and connects the parts
/// that apply committed entries (<see cref="EntryApplier"/>), serve requests (<see cref="RequestRouter"/>) and change the range. They share
/// <see cref="Log"/> and <see cref="Data"/>; all other state belongs to one part.
/// </summary>
internal sealed class RangeReplica
{
    /// <summary>
    /// The log of a new range begins after this index. It is above zero, so that a replica without state needs a snapshot.
    /// </summary>
    public static readonly LogIndex InitialIndex = new(10);

    /// <summary>Test builds only: a new leader accepts intents below timestamps that its predecessor let others read.</summary>
    public const string BugForgetsServed = "transactions.new-leader-forgets-reads";

    // Performing the effects of the core causes a few more. A core that never stops causing them is broken.
    private const int StepsMax = 10_000;

    private readonly Node _node;
    private readonly Replica _core;
    private Term _leadingTerm;
    private Term _campaignTerm;
    private MonoTime _armedFor = MonoTime.Forever;
    private bool _stopped;

    public RangeReplica(Node node, StoredReplica stored)
    {
        _node = node;
        var startGraceEnds = node.Clock.Mono().AddMicros(node.Options.StartGraceMicros);
        var host = new ReplicaHost(node, this);
        Log = new(host, stored, node.Id, node.Liveness, node.Prng.Fork((ulong)stored.Range.Value));
        _core = Log.Core;
        Data = new(node.Rows);
        Lease = new(Log, node.Id, node.Clock, node.Liveness, startGraceEnds);
        Load = new(Id, node.Clock.Mono());
        MergeState = new(Log);
        Timestamps = new(Log, node.Closed, node.Clock);
        Garbage = new(host, Log, Data, Timestamps, MergeState);
        View = new(node, this);
        Evaluators = new(View, Lease, Data, node.Clock);
        Requests = new(node, this);
        Sequencer = new(host, Lease, Data, Requests);
        Proposals = new(node, this);
        AppliedWaiters = new(node, this);
        (Transactions, Announced) = (new(node, this), new(node, this));
        RecordCleanup = new(node, this);
        GlobalReads = new(node, this);
        Changes = new(node, this);
        (Locks, Switch) = (new(node, this), new(node, this));
        Applier = new(node, this);
        Content = new(node, this);
        Splits = new(node, this);
        MergeOffers = new(node, this);
        Merges = new(node, this);
        Snapshots = new(node, this, startGraceEnds);
        Recovery = new(node, this);
        Placement = new(node, this);
        Housekeeping = new(node, this);

        stored.Log.ForEach(entry => GlobalReads.NoteAppended(entry));
        Timestamps.Load(node.Storage);
        Content.Load(stored.Swept);
        Locks.Restart();
        RefreshCampaignDelay();
        node.GlobalReadLeases.Track(this);
    }

    public RangeId Id => Log.Id;

    /// <inheritdoc cref="DurableLog.Descriptor"/>
    public RangeDescriptor? Descriptor => Log.Descriptor;

    public LogIndex Applied => Log.Applied;

    public Replica Core => _core;

    public DurableLog Log { get; }

    public RangeData Data { get; }

    public LeaderLease Lease { get; }

    public RangeLoad Load { get; }

    public ResolvedTimestamps Timestamps { get; }

    public RangeGarbage Garbage { get; }

    public ReplicaView View { get; }

    public Evaluators Evaluators { get; }

    public RequestRouter Requests { get; }

    public RequestSequencer Sequencer { get; }

    public Proposals Proposals { get; }

    public AppliedWaiters AppliedWaiters { get; }

    public TransactionWatcher Transactions { get; }

    public AnnouncedCommits Announced { get; }

    public RecordCleanup RecordCleanup { get; }

    public GlobalReadReplica GlobalReads { get; }

    public ChangeScans Changes { get; }

    public RangeLocks Locks { get; }

    public RangeSwitch Switch { get; }

    public EntryApplier Applier { get; }

    public ReplicaContent Content { get; }

    public RangeSplits Splits { get; }

    public MergeStateChanges MergeState { get; }

    public MergeOffers MergeOffers { get; }

    public RangeMerges Merges { get; }

    public SnapshotInstaller Snapshots { get; }

    public ReplicaRecovery Recovery { get; }

    public PlacementSteps Placement { get; }

    public ReplicaHousekeeping Housekeeping { get; }

    public bool IsDirty { get; set; }

    /// <summary>True after an exception in the replica's work has stopped it; see <see cref="Node.Enter"/>.</summary>
    public bool HasFailed { get; set; }

    /// <summary>True once the directory has the tombstone of the range. The replica is then kept only for quorum recovery.</summary>
    public bool IsAbsorbed { get; private set; }

    /// <summary>False after the directory was found to be older than the range. A leaseholder then checks it again soon.</summary>
    public bool IsPublished { get; set; } = true;

    public bool Leads => _core.IsLeader;

    /// <summary>True from the turn in which this replica became the leader until the turn in which that ended.</summary>
    public bool HasLeadership => _leadingTerm != default;

    /// <summary>True after <see cref="Stop"/>.</summary>
    public bool WasStopped => _stopped;

    /// <summary>True if the replica takes no more messages or requests. Unless it was stopped, it may still apply entries.</summary>
    public bool Stopped => _stopped || Recovery.IsReplaced || IsAbsorbed;

    public bool MayServe() => Lease.MayServe();

    public RangeOutcome.Described Describe() => Describe(Descriptor is { } descriptor ? [descriptor] : []);

    public RangeOutcome.Described Describe(ImmutableArray<RangeDescriptor> descriptors) =>
        new(descriptors, _core.Leader, _core.Term, Applied, Data.SizeBytes);

    public void Receive(Message message)
    {
        _core.Receive(message, _node.Clock.Mono());
        _node.Turns.MarkDirty(this);
    }

    public void SupportChanged(NodeId peer)
    {
        RefreshCampaignDelay();
        _core.SupportChanged(peer, _node.Clock.Mono());
        _node.Closed.Touch(this);
        _node.Turns.MarkDirty(this);
    }

    public void Persisted(Term term, LogIndex upTo)
    {
        if (!_stopped)
        {
            _core.Persisted(term, upTo, _node.Clock.Mono());
            _node.Turns.MarkDirty(this);
        }
    }

    /// <summary>Tells followers of commits that were held back to be sent with other messages.</summary>
    public void AnnounceCommits()
    {
        if (_core.HasUnannouncedCommits)
        {
            _core.AnnounceCommits();
            _node.Turns.MarkDirty(this);
        }
    }

    /// <summary>Campaigns as the first leader of a new range.</summary>
    public void CampaignAtBirth()
    {
        _core.CampaignAtBirth(_node.Clock.Mono());
        _node.Turns.MarkDirty(this);
    }

    /// <summary>Performs the effects of the core, into the node's current turn. Committed entries may be left for the next one.</summary>
    public void Drain(GroupCommitBatch turn)
    {
        IsDirty = false;
        if (_stopped)
        {
            return;
        }

        _node.Housekeeping.Queue(this);
        _core.Flush(_node.Clock.Mono());
        var before = Applied;
        var effects = _core.Effects;
        PerformAll(effects, turn);
        if (Snapshots.HasArrived && !_stopped)
        {
            Snapshots.Install(turn);
            PerformAll(effects, turn);

            // A snapshot may leave the applied index as it was, but nothing of it is stored yet.
            before = default;
        }

        if (_stopped)
        {
            return;
        }

        if (Applied != before || Log.MustHalve || Log.MustDiscard > Log.State.Truncated || _core.KeepsLogForVoters)
        {
            Log.Compact(_core.IsLogOnly ? Snapshots.NeededFrom : null, turn);
            Log.StoreApplied(turn);
            GlobalReads.NoteApplied();
        }

        ArmWake();
    }

    /// <summary>Stops the replica permanently, and removes its records and its data from this node.</summary>
    public void Remove(GroupCommitBatch turn)
    {
        Stop();
        if (Descriptor is { } descriptor)
        {
            ReplicaStore.DeleteReplica(turn.Batch, Id);
            foreach (var span in _node.Overlaps.SpansOnlyIn(this, descriptor.Span))
            {
                ReplicaStore.DeleteData(turn.Batch, span);
            }
        }
    }

    /// <summary>Stops the replica permanently. Requests in progress are answered as ambiguous.</summary>
    public void Stop()
    {
        if (!_stopped)
        {
            // First do what others rely on. The rest may throw if the replica has failed before.
            _stopped = true;
            Snapshots.Discard();
            _node.Closed.Touch(this);
            _node.GlobalReadLeases.Track(this);
            _core.StepDown(_node.Clock.Mono());
            FreeFollowers();
            LoseLeadership();
        }
    }

    /// <summary>Ends the work of the replica. It does not apply the rest of its log, which may never have been committed.</summary>
    public void MarkAbsorbed()
    {
        IsAbsorbed = true;
        Snapshots.Discard();
        _core.StepDown(_node.Clock.Mono());
        _node.Turns.MarkDirty(this);
    }

    public void LoseLeadership()
    {
        if (_leadingTerm != default)
        {
            _leadingTerm = default;
            _node.Counters.LeadershipsLost++;
            MergeState.ForgetProposal();
            Merges.ForgetOffer();
            Load.ForgetLow();
            Requests.Abandon();
        }
    }

    /// <summary>Updates how long this replica waits for better placed voters to campaign when a leader is lost.</summary>
    public void RefreshCampaignDelay()
    {
        if (Descriptor is { } descriptor)
        {
            _core.CampaignDelayMicros = LeaseRanking.DelayMicros(_node, descriptor, _core.Leader);
        }
    }

    public void At(MonoTime due, Action work) => _node.Timers.At(due, () =>
    {
        if (!_stopped && !IsAbsorbed)
        {
            _node.Enter(this, work, static (_, work) => work());
        }
    });

    // The followers of a stopped leader keep their promises to it while its node lives, unless they are told.
    private void FreeFollowers()
    {
        var now = _node.Clock.Mono();
        _core.WakeDefortify(now);
        Message[] messages = [.. _core.Effects.SendNow];
        _core.Effects.SendNow.Clear();
        foreach (var message in messages)
        {
            _node.Post(message);
        }

        if (_core.MayHaveGranted(now))
        {
            _node.Timers.At(_core.GrantsEnd, () => _node.Enter(this, 0, static (replica, _) => replica.FreeFollowers()));
        }
    }

    // Entries that must wait return to the effects, as if this turn had not reached them.
    private void PerformAll(ReplicaEffects effects, GroupCommitBatch turn)
    {
        var (committed, path, before) = (turn.Rent(), effects.CommitPath, Applied);
        for (var step = 0; !effects.IsEmpty && !_stopped; step++)
        {
            Invariant.Holds(step < StepsMax);
            Perform(effects, committed, path = effects.CommitPath ?? path, turn);
        }

        if (committed.Count > 0 && !_stopped)
        {
            effects.Committed.AddRange(committed);
            effects.CommitPath = path;
            _node.Turns.Pacer.NoteBehind(this, Applied != before);
        }

        turn.Return(committed);
    }

    private void Perform(ReplicaEffects effects, List<LogEntry> committed, WanPath? path, GroupCommitBatch turn)
    {
        turn.Send(effects.SendNow);
        if (effects.HasPersist)
        {
            Persist(effects, turn);
        }

        if (effects.DropsState)
        {
            Content.DropData(turn);
        }

        turn.SendAfterSync(effects.SendAfterPersist);
        var statusChanged = effects.StatusChanged;
        var offered = effects.SnapshotOffered;

        // These effects follow the committed entries.
        var needsAll = statusChanged || offered is not null || effects.DropsState || Snapshots.HasArrived || Stopped;
        var isPaused = committed.Count > 0;
        committed.AddRange(effects.Committed);
        effects.Clear();
        if (needsAll || !isPaused)
        {
            _node.Turns.Pacer.Apply(this, committed, path, turn, needsAll);
        }

        if (offered is not null)
        {
            Snapshots.Fetch(offered.From, offered.Index);
        }

        if (statusChanged)
        {
            StatusChanged(turn);
        }
    }

    private void Persist(ReplicaEffects effects, GroupCommitBatch turn)
    {
        Log.Persist(effects, turn);
        GlobalReads.NotePersisted(effects);
        if (effects.Append is [.., var last])
        {
            turn.PersistedAfterSync(this, last.Term, last.Index);
        }
        else
        {
            turn.NeedsSync();
        }
    }

    private void StatusChanged(GroupCommitBatch turn)
    {
        CountCampaign();
        GlobalReads.CheckGrantEnded();
        if (_core.IsLeader && _leadingTerm != _core.Term)
        {
            LoseLeadership();
            _leadingTerm = _core.Term;
            _node.Counters.LeadershipsGained++;
            StartAbovePredecessors();
        }
        else if (!_core.IsLeader)
        {
            LoseLeadership();
        }

        if (_core.IsTransferring)
        {
            Locks.HandOver(_core.TransferTarget);
        }

        _node.Closed.Touch(this);

        // Do not retry them now: storage does not show yet what this turn applied, and an evaluation must see all of it.
        if (Sequencer.Parked.Count > 0 || GlobalReads.HasWaitingReads)
        {
            turn.ServeAfterTurn(this);
        }
    }

    // A new leader must not write below any timestamp that its predecessors let others read. Their bounds came with the votes. Request a
    // bound above them now, so that the answers arrive together with those to the leader's first entry.
    private void StartAbovePredecessors()
    {
        if (Descriptor!.Generation == 1 && _core.LastIndex == InitialIndex.Next)
        {
            // The range is as it was created with its table; otherwise the log would contain the first entry of an earlier leader. So
            // nothing was served, and the clock need not be raised.
            return;
        }

        if (!PlantedBug.Is(BugForgetsServed))
        {
            Data.Reads.RaiseLowWater(_core.VotedBound);
        }

        _node.Clock.Raise(_core.VotedBound);
        _node.Heartbeats.AwaitBound(this, _core.VotedBound.Next);
    }

    private void CountCampaign()
    {
        if (_core.Role == ReplicaRole.Candidate && _campaignTerm != _core.Term)
        {
            _campaignTerm = _core.Term;
            _node.Counters.Campaigns++;

            // A new range has lost no leader, even if its first campaign has to be repeated.
            _node.Counters.Elections += _core.PreVotedTerm == _core.Term && _core.LastIndex > InitialIndex ? 1 : 0;
        }
    }

    private void ArmWake()
    {
        var next = _core.NextWake;
        if (next < _armedFor)
        {
            _armedFor = next;
            WakeAt(next);
        }
    }

    private void WakeAt(MonoTime due) => At(due, () => Wake(due));

    private void Wake(MonoTime due)
    {
        if (_armedFor != due)
        {
            return;
        }

        _armedFor = MonoTime.Forever;
        var now = _node.Clock.Mono();
        if (_core.NextWake <= now)
        {
            _core.Wake(now);
            _node.Turns.MarkDirty(this);
        }
        else
        {
            ArmWake();
        }
    }
}
