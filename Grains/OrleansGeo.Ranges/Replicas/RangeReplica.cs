using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// One replica of one range on this node: the shell around the consensus core. It performs the effects of the core, applies committed
/// entries and, while it leads, evaluates requests.
/// <para>
/// Why an answer is correct. Only a leader with a valid lease evaluates requests (<see cref="Replica.MayServe"/>), after it has applied its
/// own first entry. So it has applied every write that was acknowledged before its term. After the evaluation it checks the lease again,
/// with a fresh reading of the clock, so a process that was paused in between answers nothing. A write is evaluated under latches on its
/// keys, which it holds until it is applied, so no two evaluations interleave on a key. A read records its timestamp in the timestamp
/// cache, and a write takes a timestamp above that. A leader reads only up to a bound that a quorum has durably reserved, and its successor
/// starts its cache above the bound.
/// </para>
/// <para>
/// When leadership ends, every undecided write is answered as ambiguous. The caller sends it again, with the same request id, to the next
/// leader. If the log of that leader holds the write, its record gives the answer. If not, the log will never hold it.
/// </para>
/// </summary>
internal sealed partial class RangeReplica
{
    // Performing the effects of the core causes a few more. A core that never stops causing them is broken.
    private const int StepsMax = 10_000;

    private readonly Node _node;
    private readonly MonoTime _startGraceEnds;
    private readonly Replica _core;
    private readonly byte[] _appliedKey;
    private ReplicaState _state;
    private LogIndex _applied;
    private Term _leadingTerm;
    private Term _campaignTerm;
    private MonoTime _armedFor = MonoTime.Forever;
    private bool _stopped;

    public RangeReplica(Node node, StoredReplica stored)
    {
        _node = node;
        _startGraceEnds = node.Clock.Mono().AddMicros(2 * node.Options.SupportMicros);
        Id = stored.Range;
        _state = stored.State ?? new(null, default, default, null);
        _applied = _storedApplied = stored.Applied;
        _appliedKey = LocalKeys.Replica(Id, LocalKeys.AppliedKind);
        _load = new(Id, node.Clock.Mono());
        _latches = new(node.Options.LatchWaitersMax);
        _locks = new(node.Options.LatchWaitersMax);
        var settings = new ReplicaSettings(Id, node.Id)
        {
            SupportMicros = node.Options.SupportMicros,
            DriftPpm = node.Options.DriftPpm,
            StalledLeaderMicros = node.Options.StalledLeaderMicros,
            WitnessLogBytesMax = 4 * node.Options.LogKeepBytes,
        };
        var restored = new RestoredReplica(
            stored.HardState, _state.Truncated, _state.TruncatedTerm, _state.Base, stored.Log, LogIndex.Max(_applied, _state.Truncated))
        {
            IsLogOnly = _state.IsLogOnly,
        };
        _core = new(settings, restored, node.Liveness, node.Prng.Fork((ulong)Id.Value), node.Clock.Mono());
        _lastStored = _core.LastIndex;
        foreach (var entry in stored.Log)
        {
            NoteAppended(entry);
        }

        LoadResolved();
        LoadTransactions(stored.Swept);
        RefreshCampaignDelay();
        _node.GlobalReadLeases.Track(this);
    }

    public RangeId Id { get; }

    /// <summary>The range as of the last applied entry; null while the replica waits for its first snapshot.</summary>
    public RangeDescriptor? Descriptor => _state.Descriptor;

    public Replica Core => _core;

    public LogIndex Applied => _applied;

    public bool IsDirty { get; set; }

    /// <summary>True after an exception in the replica's work has stopped it; see <see cref="Node.Enter"/>.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The stored state of the replica, as it knows it. If its work fails, the node restores the earlier value.</summary>
    public (ReplicaState State, LogIndex Applied) Stored
    {
        get => (_state, _applied);
        set => (_state, _applied) = value;
    }

    public bool Leads => _core.IsLeader;

    public bool Stopped => _stopped || IsReplaced || IsAbsorbed;

    public bool MayServe() => _core.MayServe(_node.Clock.Mono());

    public void Receive(Message message)
    {
        _core.Receive(message, _node.Clock.Mono());
        _node.MarkDirty(this);
    }

    public void SupportChanged(NodeId peer)
    {
        RefreshCampaignDelay();
        _core.SupportChanged(peer, _node.Clock.Mono());
        _node.Closed.Touch(this);
        _node.MarkDirty(this);
    }

    public void Persisted(Term term, LogIndex upTo)
    {
        if (!_stopped)
        {
            _core.Persisted(term, upTo, _node.Clock.Mono());
            _node.MarkDirty(this);
        }
    }

    /// <summary>Tells followers of commits that were held back to be sent with other messages.</summary>
    public void AnnounceCommits()
    {
        if (_core.HasUnannouncedCommits)
        {
            _core.AnnounceCommits();
            _node.MarkDirty(this);
        }
    }

    /// <summary>Performs all effects of the core, into the node's current turn.</summary>
    public void Drain(GroupCommitBatch turn)
    {
        IsDirty = false;
        if (_stopped)
        {
            return;
        }

        _node.QueueHousekeeping(this);
        _core.Flush(_node.Clock.Mono());
        var before = _applied;
        var effects = _core.Effects;
        PerformAll(effects, turn);
        if (_hasArrived && !_stopped)
        {
            InstallSnapshot(turn);
            PerformAll(effects, turn);

            // A snapshot may leave the applied index as it was, but nothing of it is stored yet.
            before = default;
        }

        if (_stopped)
        {
            return;
        }

        if (_applied != before)
        {
            CompactLog(turn);
            StoreApplied(turn);
            _unapplied.Applied(_applied);
            if (_awaitingLog.Count > 0)
            {
                turn.ServeAfterTurn(this);
            }
        }

        ArmWake();
    }

    /// <summary>Stops the replica permanently, and removes its records and its data from this node.</summary>
    public void Remove(GroupCommitBatch turn)
    {
        Stop();
        ReplicaStore.DeleteReplica(turn.Batch, Id);
        if (Descriptor is { } descriptor)
        {
            foreach (var span in _node.SpansOnlyIn(this, descriptor.Span))
            {
                DeleteData(turn.Batch, span);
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
            _node.Closed.Forget(this);
            _node.GlobalReadLeases.Track(this);
            _core.StepDown(_node.Clock.Mono());
            FreeFollowers();
            LoseLeadership();
        }
    }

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

    /// <summary>Updates how long this replica waits for better placed voters to campaign when a leader is lost.</summary>
    public void RefreshCampaignDelay()
    {
        if (Descriptor is { } descriptor)
        {
            _core.CampaignDelayMicros = LeaseRanking.DelayMicros(_node, descriptor, _core.Leader);
        }
    }

    private void PerformAll(ReplicaEffects effects, GroupCommitBatch turn)
    {
        for (var step = 0; !effects.IsEmpty && !_stopped; step++)
        {
            Invariant.Holds(step < StepsMax);
            Perform(effects, turn);
        }
    }

    private void Perform(ReplicaEffects effects, GroupCommitBatch turn)
    {
        turn.Send(effects.SendNow);
        if (effects.HasPersist)
        {
            Persist(effects, turn);
        }

        if (effects.DropsState)
        {
            DropData(turn);
        }

        turn.SendAfterSync(effects.SendAfterPersist);
        var statusChanged = effects.StatusChanged;
        var offered = effects.SnapshotOffered;
        var path = effects.CommitPath;
        var committed = turn.Rent(effects.Committed);
        effects.Clear();
        foreach (var entry in committed)
        {
            Apply(entry, path, turn);
        }

        turn.Return(committed);
        if (offered is not null)
        {
            FetchSnapshot(offered.From, offered.Index);
        }

        if (statusChanged)
        {
            StatusChanged(turn);
        }
    }

    private void Persist(ReplicaEffects effects, GroupCommitBatch turn)
    {
        if (effects.HardState is { } hardState)
        {
            ReplicaStore.PutHardState(turn.Batch, Id, hardState, turn.Buffer);
        }

        if (effects.TruncateFrom is { } from)
        {
            ReplicaStore.DeleteEntries(turn.Batch, Id, from, LogIndex.Max(_lastStored, from));
            _unapplied.TruncateFrom(from);
        }

        foreach (var entry in effects.Append)
        {
            ReplicaStore.PutEntry(turn.Batch, Id, entry, turn.Buffer);
            NoteAppended(entry);
        }

        if (effects.Append.Count > 0)
        {
            var last = effects.Append[^1];
            _lastStored = last.Index;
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
        CheckGrantEnded();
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

        _node.Closed.Touch(this);

        // Do not retry them now: storage does not show yet what this turn applied, and an evaluation must see all of it.
        if (_parked.Count > 0 || _awaitingLog.Count > 0)
        {
            turn.ServeAfterTurn(this);
        }
    }

    private void LoseLeadership()
    {
        if (_leadingTerm != default)
        {
            _leadingTerm = default;
            _node.Counters.LeadershipsLost++;
            (_mergeProposed, _offerSeen) = (default, default);
            _load.ForgetLow();
            AbandonRequests();
        }
    }

    private void CountCampaign()
    {
        if (_core.Role == ReplicaRole.Candidate && _campaignTerm != _core.Term)
        {
            _campaignTerm = _core.Term;
            _node.Counters.Campaigns++;
        }
    }

    private void ArmWake()
    {
        var next = _core.NextWake;
        if (next < _armedFor)
        {
            _armedFor = next;
            At(next, () => Wake(next));
        }
    }

    private void At(MonoTime due, Action work) => _node.Timers.At(due, () =>
    {
        if (!_stopped && !IsAbsorbed)
        {
            _node.Enter(this, work, static (_, work) => work());
        }
    });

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
            _node.MarkDirty(this);
        }
        else
        {
            ArmWake();
        }
    }
}
