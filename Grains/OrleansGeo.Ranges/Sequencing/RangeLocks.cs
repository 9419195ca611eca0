using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The part of a replica in the <see cref="RowLocks"/> of its node. It keeps the <see cref="LockHistory"/> of its range.</summary>
internal sealed class RangeLocks(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a leaseholder finds no lock lost.</summary>
    public const string BugFindsNoLoss = "locks.finds-no-loss";

    /// <summary>Test builds only: a new leader also answers for the grants before its predecessor.</summary>
    public const string BugSkipsLeaders = "locks.skips-leaders";

    /// <summary>Test builds only: a leader does not tell its followers that it has dropped locks.</summary>
    public const string BugDropsSilently = "locks.drops-silently";

    /// <summary>Test builds only: a new leaseholder grants rows before all locks of its predecessor have arrived.</summary>
    public const string BugGrantsDuringHandover = "locks.grants-during-handover";

    // The predecessor may fail before its last message.
    private const long HandoverPauseMaxMicros = 1_000_000;

    private LockHistory _history = LockHistory.Empty;
    private MonoTime? _awaitsLocksUntil;
    private long _loggedDrops;
    private Term _loggingIn;

    /// <summary>True if one message hands over all its locks. Otherwise writers wait for the handover.</summary>
    public bool AreFew => Locks.FitOneStep(replica.Descriptor!.Span);

    private RowLocks Locks => node.IncomingRequests.RowLocks;

    /// <summary>Forgets the history, because the replica has not applied the entries before its state one by one.</summary>
    public void Restart() => _history = replica.Descriptor is { } range ? LockHistory.Since(range, replica.Applied) : LockHistory.Empty;

    /// <summary>Applies the first entry of a term, or one that says that its leader has dropped locks.</summary>
    public void NoteLeader(in LogEntry entry)
    {
        (_loggedDrops, _loggingIn) = (Locks.Drops, default);
        if (!replica.Leads || entry.Term != replica.Core.Term)
        {
            _history = PlantedBug.Is(BugSkipsLeaders) && entry.Kind == EntryKind.LeaderStart
                ? _history with { IsOwn = false }
                : LockHistory.Since(replica.Descriptor!, entry.Index);
        }
        else if (entry.Kind == EntryKind.LeaderStart)
        {
            _history = _history.Lead(replica.Descriptor!, entry.Index, Locks.Grants.Number);
        }
    }

    /// <summary>Applies a split to one of its halves. The right half comes first.</summary>
    public void Inherit(RangeReplica left) => _history = left.Locks._history.Within(replica.Descriptor!.Span);

    /// <summary>Applies a merge, before the replica of the absorbed range is removed. Only a frozen one has seen all its leaders.</summary>
    public void Merge(RangeDescriptor merged, RangeDescriptor absorbed)
    {
        var right = node.Replicas.GetValueOrDefault(absorbed.Id);
        var isComplete = right?.Descriptor is { Merge.IsFrozen: true } frozen && frozen.Generation == absorbed.Generation;
        var history = isComplete ? right!.Locks._history : LockHistory.Empty;
        _history = _history.Absorb(history, merged, replica.Applied.Next, Locks.Grants.Number);
    }

    /// <summary>True if the request must wait until the log says that this node has dropped locks. It then starts again.</summary>
    public bool MustLogDrops(Caller caller, RangeOperation.LockRows request)
    {
        if (_loggedDrops == Locks.Drops || PlantedBug.Is(BugDropsSilently))
        {
            return false;
        }

        if (_loggingIn != replica.Core.Term && replica.Log.TryPropose(RangeCommand.LocksDropped(), out _))
        {
            _loggingIn = replica.Core.Term;
        }

        Park(caller, request);
        return true;
    }

    /// <summary>Notes a message of a handover to this node.</summary>
    public void NoteAdopted(bool hasMore)
    {
        var wasAwaited = _awaitsLocksUntil is not null;
        _awaitsLocksUntil = hasMore && !PlantedBug.Is(BugGrantsDuringHandover) ? node.Clock.Mono().AddMicros(HandoverPauseMaxMicros) : null;
        if (wasAwaited && !hasMore)
        {
            node.Timers.At(
                node.Clock.Mono().AddMicros(1), () => node.Enter(replica, 0, static (replica, _) => replica.Sequencer.Parked.Serve()));
        }
    }

    /// <summary>True if the request must wait, because it could take a row whose lock is still on its way. It then starts again.</summary>
    public bool MustAwaitHandover(Caller caller, RangeOperation request)
    {
        if (_awaitsLocksUntil is not { } until || node.Clock.Mono() >= until
            || !(request.IsWrite || request is RangeOperation.LockRows or RangeOperation.CheckLocks))
        {
            return false;
        }

        Park(caller, request);
        return true;
    }

    /// <summary>Grants keys that their owner has just locked.</summary>
    public LockGrant Grant(RangeOperation.LockRows request) => Locks.Grants.Grant(request, _history, replica.Id, replica.Applied);

    /// <summary>Sends the locks of the range to the node that is about to get its lease.</summary>
    public void HandOver(NodeId heir) =>
        _ = Locks.HandOverAsync(replica.Descriptor!.Span, heir, _history, Locks.Grants.Now(replica.Id, replica.Applied));

    /// <inheritdoc cref="LockGrants.IsLost"/>
    public bool IsLost(TransactionId owner, Key key, LockGrant grant) =>
        Locks.Grants.IsLost(owner, key, grant, _history) && !PlantedBug.Is(BugFindsNoLoss);

    /// <summary>Returns the refusal of a write whose transaction has lost the lock of a checked key; else null.</summary>
    public RangeOutcome.Refused? RefuseIfLost(PendingChange request)
    {
        foreach (var (position, grant) in request.Caller.Holding?.Locks ?? [])
        {
            if (IsLost(request.Caller.LockOwner, request.Checks[position].Key, grant))
            {
                return new(position, RefusalReason.Check, HlcTimestamp.Zero);
            }
        }

        return null;
    }

    /// <inheritdoc cref="RangeOperation.CheckLocks"/>
    public void Check(Caller caller, RangeOperation.CheckLocks check)
    {
        if (!replica.Requests.MustGoElsewhere(caller, check))
        {
            node.Reply(caller, replica.Requests.IfLeased(OutcomeOf(check)));
        }
    }

    private void Park(Caller caller, RangeOperation request)
    {
        if (replica.Sequencer.Parked.HasRoom)
        {
            replica.Sequencer.Parked.Add(caller, request);
        }
        else
        {
            node.Reply(caller, new RangeOutcome.Overloaded("requests waiting for row locks"));
        }
    }

    private RangeOutcome OutcomeOf(RangeOperation.CheckLocks check)
    {
        foreach (var (key, grant) in check.Keys.Zip(check.Grants))
        {
            if (!replica.Descriptor!.Span.Contains(key))
            {
                return replica.View.MovedFrom(key);
            }

            if (IsLost(check.Owner, key, grant))
            {
                return new RangeOutcome.ConditionChecked(false) { Changed = key };
            }
        }

        return new RangeOutcome.ConditionChecked(true);
    }
}
