using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Strong reads of a global range on a regional read replica, which holds a lease for them (see <see cref="GlobalReadLeases"/>).
/// <para>
/// Everything that was acknowledged before a read began is in the log here, because nothing commits before every lease holder has appended
/// it. But this replica may not know yet whether the last entries of its log are committed. So a read of a key that such an entry writes
/// waits for the entry, whatever its timestamp. The entry is then applied, or gone with the term of its leader. What is appended while the
/// read waits was acknowledged after the read began, so the read stays below it.
/// </para>
/// <para>
/// An answer stays true: see <see cref="GlobalReadLeases.Ceiling"/>. The newest version of a single key may lie above the ceiling, because
/// all later versions are above that version anyway. So the read moves up to it. That is not possible for several keys, because others of
/// them may still change below it. Then the leaseholder answers. It also answers if a transaction has an intent on a key, because intents
/// are not decided here.
/// </para>
/// </summary>
internal sealed class GlobalReadReplica(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: reads do not wait for writes that are undecided.</summary>
    public const string BugReadsPastLog = "roster.reads-past-log";

    /// <summary>Test builds only: a regional read replica ignores intents.</summary>
    public const string BugPastIntents = "roster.reads-past-intents";

    private const int AnsweredMax = 1_024;

    private readonly UnappliedWrites _unapplied = new();
    private readonly List<(LogIndex Index, Caller Caller, RangeOperation Operation)> _awaitingLog = [];
    private readonly Dictionary<Key, HlcTimestamp> _answered = [];
    private (Term Term, MonoTime Until) _lastLease;

    // At or above every version here. Null until that is known.
    private HlcTimestamp? _newestVersion;

    /// <summary>True while this replica serves strong reads in addition to the leaseholder.</summary>
    public bool IsServing => !replica.Core.IsLeader && !replica.Core.IsLogOnly && node.GlobalReadLeases.LeaseOf(replica) is not null;

    /// <summary>
    /// True if it is durable that the range is global. After a restart, the replica then knows that it may have granted leases. A range
    /// that becomes global grants none before that.
    /// </summary>
    public bool IsDurablyGlobal { get; set; } = true;

    public bool HasWaitingReads => _awaitingLog.Count > 0;

    public bool HasUnappliedWrites(KeySpan span) => _unapplied.LastOn(span) is not null;

    /// <summary>Assumes after a restart that this replica has granted leases: what it granted before is not known.</summary>
    public void PresumeGrants()
    {
        if (replica.Descriptor is { IsGlobal: true })
        {
            replica.Core.PresumeGrants(node.Clock.Mono());
        }
    }

    // True if the read was answered or waits here.
    public bool TryServe(Caller caller, RangeOperation operation)
    {
        if (replica.Core.IsLeader || replica.Core.IsLogOnly || !operation.IsRead || node.GlobalReadLeases.LeaseOf(replica) is not { } grant)
        {
            return false;
        }

        if (replica.Evaluators.Reads.OutOfRange(operation) is { } moved)
        {
            node.Reply(caller, moved);
        }
        else if (LastUnapplied(operation) is not { } index || PlantedBug.Is(BugReadsPastLog))
        {
            Serve(caller, operation, grant);
        }
        else if (_awaitingLog.Count < node.Options.ParkedMax)
        {
            node.Counters.ResponderWaits++;
            _awaitingLog.Add((index, caller, operation));
        }
        else
        {
            node.Reply(caller, new RangeOutcome.Overloaded("reads waiting for writes to be decided"));
        }

        return true;
    }

    // Called after a turn, and by housekeeping. Answers reads whose entry is applied now. If the lease has ended, handles them like new
    // requests.
    public void ServeWaitingReads()
    {
        if (_awaitingLog.Count == 0)
        {
            return;
        }

        var grant = replica.Core.IsLeader || replica.Core.IsLogOnly || replica.MergeState.IsFrozen
            ? null
            : node.GlobalReadLeases.LeaseOf(replica);
        var waiting = _awaitingLog.ToArray();
        _awaitingLog.Clear();
        foreach (var (index, caller, operation) in waiting)
        {
            if (grant is not { } valid)
            {
                replica.Requests.Handle(caller, operation);
            }
            else if (index <= replica.Applied)
            {
                Serve(caller, operation, valid);
            }
            else if (caller.Deadline >= node.Clock.Mono())
            {
                _awaitingLog.Add((index, caller, operation));
            }
        }
    }

    public void NotePersisted(ReplicaEffects effects)
    {
        if (effects.TruncateFrom is { } from)
        {
            _unapplied.TruncateFrom(from);
        }

        foreach (var entry in effects.Append)
        {
            NoteAppended(entry);
        }
    }

    public void NoteAppended(in LogEntry entry)
    {
        if (replica.Descriptor is not { IsGlobal: true } || entry.Index <= replica.Applied)
        {
            return;
        }

        // Raise this clock above everything that was acknowledged before, as on a leaseholder. No reader relies on that: reads depend on
        // what is applied.
        node.Clock.Raise(_unapplied.Append(entry));
        if (entry.Kind == EntryKind.Command && RangeCommand.KindOf(entry.Payload.Span) == CommandKind.Declare)
        {
            // Nothing is answered here until the entry is applied, and nothing afterwards if the range is no longer global.
            _lastLease = default;
        }
    }

    public void NoteApplied()
    {
        _unapplied.Applied(replica.Applied);
        if (HasWaitingReads)
        {
            node.Turn.ServeAfterTurn(replica);
        }
    }

    /// <summary>Continues with the entries after a snapshot that was just installed.</summary>
    public void NoteSnapshot()
    {
        _unapplied.Clear();
        ForgetNewestVersion();
        foreach (var entry in replica.Core.EntriesBehind(replica.Applied))
        {
            NoteAppended(entry);
        }
    }

    public void ForgetNewestVersion() => _newestVersion = null;

    public void ForgetData()
    {
        _answered.Clear();
        ForgetNewestVersion();
    }

    // Called when the entry that changes this is applied. Every lease holder has appended the entry by then, and answers nothing before it
    // has applied it, too. So the range stops being global at one moment for all of them. Answers for future timestamps that were given
    // until then stay true.
    public void BecomeGlobal(bool isGlobal, GroupCommitBatch turn)
    {
        _unapplied.Clear();
        if (!isGlobal)
        {
            replica.Data.Reads.RaiseLowWater(node.GlobalReadLeases.Ceiling);
            return;
        }

        foreach (var entry in replica.Core.EntriesBehind(replica.Applied.Next).TakeWhile(entry => entry.Index <= replica.Log.LastStored))
        {
            node.Clock.Raise(_unapplied.Append(entry));
        }

        IsDurablyGlobal = false;
        turn.Sync.Declared.Add(replica);
        turn.NeedsSync();
    }

    // No version may be at or below a read that was answered here.
    public void CheckAnswered(Key key, HlcTimestamp version)
    {
        _newestVersion = _newestVersion is { } newest ? HlcTimestamp.Later(newest, version) : null;
        Invariant.Holds(_answered.Count == 0 || !_answered.Remove(key, out var answered) || version > answered);
    }

    // The leader of a newer term proves that every grant of an older one has ended, also by the clock here.
    public void CheckGrantEnded() => Invariant.Holds(
        !replica.Core.Leader.IsSome || replica.Core.Term <= _lastLease.Term || node.Clock.Mono() >= _lastLease.Until);

    private void Serve(Caller caller, RangeOperation operation, GlobalReadLease grant)
    {
        _newestVersion ??= node.Clock.Peek();
        var outcome = replica.Evaluators.Reads.OutOfRange(operation) as RangeOutcome
            ?? replica.Evaluators.Schema.OutdatedReader(caller, operation);
        outcome ??= operation is RangeOperation.Get { At: null, Keys: [var key] } ? NewestOf(key, grant) : ReadBelow(operation, grant);

        // Check the lease again, as a leaseholder does: a process that was paused until after its end answers nothing.
        if (outcome is null || node.Clock.Mono() >= grant.Until)
        {
            node.Reply(caller, replica.Lease.NotLeaseholder());
            return;
        }

        _lastLease = (replica.Core.Term, MonoTime.Max(_lastLease.Until, grant.Until));
        node.Counters.ResponderReads++;
        node.Reply(caller, outcome);
    }

    private RangeOutcome.Found? NewestOf(Key key, GlobalReadLease grant)
    {
        if (replica.Data.Intents.TryGet(key, out _) && !PlantedBug.Is(BugPastIntents))
        {
            return null;
        }

        var undecided = _unapplied.LastOn(key) is null ? HlcTimestamp.Max : _unapplied.EarliestOn(KeySpan.Of(key));
        if (undecided == HlcTimestamp.Zero)
        {
            return null;
        }

        var at = HlcTimestamp.Earlier(HlcTimestamp.Earlier(node.Clock.Now(), grant.Ceiling), undecided.Previous);
        Remember(key, at);
        at = HlcTimestamp.Later(at, node.Rows.NewestTimestamp(key));
        Invariant.Holds(at < undecided || PlantedBug.Is(BugReadsPastLog));
        return new RangeOutcome.Found([replica.Data.Find(key, at)], at, true, replica.Core.Leader);
    }

    private RangeOutcome? ReadBelow(RangeOperation operation, GlobalReadLease grant)
    {
        var spans = ReadOperations.TouchedBy(operation);
        var undecided = spans.Select(_unapplied.EarliestOn).DefaultIfEmpty(HlcTimestamp.Max).Min();
        if (undecided == HlcTimestamp.Zero)
        {
            return null;
        }

        var now = HlcTimestamp.Earlier(HlcTimestamp.Earlier(node.Clock.Now(), grant.Ceiling), undecided.Previous);
        RangeOutcome.TooHeavy? heavy = null;
        var at = operation switch
        {
            RangeOperation.Get get => get.At ?? HlcTimestamp.Later(now, NewestOf(get.Keys)),
            RangeOperation.Scan scan => scan.At ?? HlcTimestamp.Later(now, _newestVersion!.Value),
            RangeOperation.LatestTimestamp => HlcTimestamp.Later(now, _newestVersion!.Value),
            RangeOperation.TransactionalGet get => replica.Evaluators.Reads.TimeOf(get, get.UpTo, out heavy),
            RangeOperation.TransactionalScan scan =>
                HlcTimestamp.Later(scan.AtLeast, HlcTimestamp.Earlier(_newestVersion!.Value, scan.UpTo)),
            RangeOperation.Refresh refresh => refresh.To,
            _ => HlcTimestamp.Max,
        };
        if (at > grant.Ceiling || at >= undecided || replica.Data.IsTooOld(at) || IsLocked(operation, spans, at))
        {
            return null;
        }

        foreach (var key in ReadOperations.KeysOf(operation))
        {
            Remember(key, at);
        }

        return heavy ?? replica.Evaluators.Reads.Read(operation, at, true, false);
    }

    private HlcTimestamp NewestOf(ImmutableArray<Key> keys)
    {
        var newest = HlcTimestamp.Zero;
        foreach (var key in keys)
        {
            newest = HlcTimestamp.Later(newest, node.Rows.NewestTimestamp(key));
        }

        return newest;
    }

    // True if there is an intent at or below the timestamp, or any intent if the read asks for the newest version.
    private bool IsLocked(RangeOperation operation, ImmutableArray<KeySpan> spans, HlcTimestamp at)
    {
        var upTo = operation switch
        {
            RangeOperation.Get { At: null } or RangeOperation.Scan { At: null } or RangeOperation.LatestTimestamp => HlcTimestamp.Max,
            RangeOperation.Refresh { IsNewest: true } => HlcTimestamp.Max,
            RangeOperation.TransactionalGet get => HlcTimestamp.Later(get.UpTo, at),
            RangeOperation.TransactionalScan scan => HlcTimestamp.Later(scan.UpTo, at),
            _ => at,
        };
        return spans.Any(span => replica.Data.Intents.FirstLocked(span, upTo) is not null) && !PlantedBug.Is(BugPastIntents);
    }

    private LogIndex? LastUnapplied(RangeOperation operation)
    {
        if (operation is RangeOperation.Get { Keys: [var key] })
        {
            return _unapplied.LastOn(key);
        }

        LogIndex? last = null;
        foreach (var span in ReadOperations.TouchedBy(operation))
        {
            last = _unapplied.LastOn(span) is { } index && !(last > index) ? index : last;
        }

        return last;
    }

    // Remembers the latest answers for the invariant below.
    private void Remember(Key key, HlcTimestamp at)
    {
        if (_answered.Count >= AnsweredMax)
        {
            _answered.Clear();
        }

        _answered[key] = HlcTimestamp.Later(at, _answered.GetValueOrDefault(key));
    }
}
