using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

// Strong reads of a global range on a regional read replica, which holds a lease for them (see GlobalReadLeases).
//
// Everything that was acknowledged before a read began is in the log here, because nothing commits before every lease holder has appended
// it. But this replica may not know yet whether the last entries of its log are committed. So a read of a key that such an entry writes
// waits for the entry, whatever its timestamp. The entry is then applied, or gone with the term of its leader. What is appended while the
// read waits was acknowledged after the read began, so the read stays below it.
//
// An answer stays true: see Ceiling at GlobalReadLeases. The newest version of a single key may lie above the ceiling, because all later
// versions are above that version anyway. So the read moves up to it. That is not possible for several keys, because others of them may
// still change below it. Then the leaseholder answers. It also answers if a transaction has an intent on a key, because intents are not
// decided here.
internal sealed partial class RangeReplica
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
    private HlcTimestamp _lastWrite;

    // At or above every version here. Null until that is known.
    private HlcTimestamp? _newestVersion;

    /// <summary>True if this replica's log holds an entry of a leader, and everything before it.</summary>
    public bool HasAppended(LogIndex index, Term term) => index <= _applied || (index <= _lastStored && _core.TermAt(index) == term);

    /// <summary>True while this replica serves strong reads in addition to the leaseholder.</summary>
    public bool ServesGlobalReads => !_core.IsLeader && !_core.IsLogOnly && _node.GlobalReadLeases.LeaseOf(this) is not null;

    /// <summary>
    /// True if it is durable that the range is global. After a restart, the replica then knows that it may have granted leases. A range
    /// that becomes global grants none before that.
    /// </summary>
    public bool IsDurablyGlobal { get; set; } = true;

    /// <summary>Assumes after a restart that this replica has granted leases: what it granted before is not known.</summary>
    public void PresumeGrants()
    {
        if (Descriptor is { IsGlobal: true })
        {
            _core.PresumeGrants(_node.Clock.Mono());
        }
    }

    // Regional read replicas have read up to their ceilings, or may do so.
    private HlcTimestamp GlobalReadFloor =>
        Descriptor!.IsGlobal && !PlantedBug.Is(GlobalReadLeases.BugWritesBelowCeiling) ? _node.GlobalReadLeases.Ceiling : HlcTimestamp.Zero;

    // Nothing is written at or below a timestamp that followers or regional read replicas serve.
    private HlcTimestamp WriteFloor => HlcTimestamp.Later(_node.Closed.Floor, GlobalReadFloor);

    // Writes of a global range have timestamps in the future. These increase in log order, so a regional read replica that has the newest
    // write also has all writes below it.
    private HlcTimestamp WriteFloorInOrder => Descriptor!.IsGlobal ? HlcTimestamp.Later(WriteFloor, _lastWrite) : WriteFloor;

    private void NoteAppended(in LogEntry entry)
    {
        if (Descriptor is not { IsGlobal: true } || entry.Index <= _applied)
        {
            return;
        }

        // Raise this clock above everything that was acknowledged before, as on a leaseholder. No reader relies on that: reads depend on
        // what is applied.
        _node.Clock.Raise(_unapplied.Append(entry));
        if (entry.Kind == EntryKind.Command && RangeCommand.KindOf(entry.Payload.Span) == CommandKind.Declare)
        {
            // Nothing is answered here until the entry is applied, and nothing afterwards if the range is no longer global.
            _lastLease = default;
        }
    }

    // Called when the entry that changes this is applied. Every lease holder has appended the entry by then, and answers nothing before it
    // has applied it, too. So the range stops being global at one moment for all of them. Answers for future timestamps that were given
    // until then stay true.
    private void BecomeGlobal(bool isGlobal, GroupCommitBatch turn)
    {
        _unapplied.Clear();
        if (!isGlobal)
        {
            _reads.RaiseLowWater(_node.GlobalReadLeases.Ceiling);
            return;
        }

        foreach (var entry in _core.EntriesBehind(_applied.Next).TakeWhile(entry => entry.Index <= _lastStored))
        {
            _node.Clock.Raise(_unapplied.Append(entry));
        }

        IsDurablyGlobal = false;
        turn.Sync.Declared.Add(this);
        turn.NeedsSync();
    }

    // True if the read was answered or waits here.
    private bool TryServeGlobalRead(Caller caller, RangeOperation operation)
    {
        if (_core.IsLeader || _core.IsLogOnly || !operation.IsRead || _node.GlobalReadLeases.LeaseOf(this) is not { } lease)
        {
            return false;
        }

        if (OutOfRange(operation) is { } moved)
        {
            _node.Reply(caller, moved);
        }
        else if (LastUnapplied(operation) is not { } index || PlantedBug.Is(BugReadsPastLog))
        {
            ServeGlobalRead(caller, operation, lease);
        }
        else if (_awaitingLog.Count < _node.Options.ParkedMax)
        {
            _node.Counters.ResponderWaits++;
            _awaitingLog.Add((index, caller, operation));
        }
        else
        {
            _node.Reply(caller, new RangeOutcome.Overloaded("reads waiting for writes to be decided"));
        }

        return true;
    }

    // Called after a turn, and by housekeeping. Answers reads whose entry is applied now. If the lease has ended, handles them like new
    // requests.
    private void ServeAwaitingLog()
    {
        if (_awaitingLog.Count == 0)
        {
            return;
        }

        var lease = _core.IsLeader || _core.IsLogOnly || IsFrozen ? null : _node.GlobalReadLeases.LeaseOf(this);
        var waiting = _awaitingLog.ToArray();
        _awaitingLog.Clear();
        foreach (var (index, caller, operation) in waiting)
        {
            if (lease is not { } valid)
            {
                Handle(caller, operation);
            }
            else if (index <= _applied)
            {
                ServeGlobalRead(caller, operation, valid);
            }
            else if (caller.Deadline >= _node.Clock.Mono())
            {
                _awaitingLog.Add((index, caller, operation));
            }
        }
    }

    private void ServeGlobalRead(Caller caller, RangeOperation operation, GlobalReadLease lease)
    {
        _newestVersion ??= _node.Clock.Peek();
        var outcome = OutOfRange(operation) as RangeOutcome ?? OutdatedReader(caller, operation);
        outcome ??= operation is RangeOperation.Get { At: null, Keys: [var key] } ? NewestOf(key, lease) : ReadBelow(operation, lease);

        // Check the lease again, as a leaseholder does: a process that was paused until after its end answers nothing.
        if (outcome is null || _node.Clock.Mono() >= lease.Until)
        {
            _node.Reply(caller, NotLeaseholder(false));
            return;
        }

        _lastLease = (_core.Term, MonoTime.Max(_lastLease.Until, lease.Until));
        _node.Counters.ResponderReads++;
        _node.Reply(caller, outcome);
    }

    private RangeOutcome.Found? NewestOf(Key key, GlobalReadLease lease)
    {
        if (_intents.TryGet(key, out _) && !PlantedBug.Is(BugPastIntents))
        {
            return null;
        }

        var undecided = _unapplied.LastOn(key) is null ? HlcTimestamp.Max : _unapplied.EarliestOn(KeySpan.Of(key));
        if (undecided == HlcTimestamp.Zero)
        {
            return null;
        }

        var at = HlcTimestamp.Earlier(HlcTimestamp.Earlier(_node.Clock.Now(), lease.Ceiling), undecided.Previous);
        Remember(key, at);
        at = HlcTimestamp.Later(at, _node.Mvcc.NewestTimestamp(_node.Storage, key));
        Invariant.Holds(at < undecided || PlantedBug.Is(BugReadsPastLog));
        return new RangeOutcome.Found([Find(key, at)], at, true, _core.Leader);
    }

    private RangeOutcome? ReadBelow(RangeOperation operation, GlobalReadLease lease)
    {
        var spans = TouchedBy(operation);
        var undecided = spans.Select(_unapplied.EarliestOn).DefaultIfEmpty(HlcTimestamp.Max).Min();
        if (undecided == HlcTimestamp.Zero)
        {
            return null;
        }

        var now = HlcTimestamp.Earlier(HlcTimestamp.Earlier(_node.Clock.Now(), lease.Ceiling), undecided.Previous);
        var at = operation switch
        {
            RangeOperation.Get get => get.At ?? HlcTimestamp.Later(now, NewestOf(get.Keys)),
            RangeOperation.Scan scan => scan.At ?? HlcTimestamp.Later(now, _newestVersion!.Value),
            RangeOperation.LatestTimestamp => HlcTimestamp.Later(now, _newestVersion!.Value),
            RangeOperation.TransactionalGet get => TimeOf(get),
            RangeOperation.TransactionalScan scan =>
                HlcTimestamp.Later(scan.AtLeast, HlcTimestamp.Earlier(_newestVersion!.Value, scan.UpTo)),
            RangeOperation.Refresh refresh => refresh.To,
            _ => HlcTimestamp.Max,
        };
        if (at > lease.Ceiling || at >= undecided || IsTooOld(at) || IsLocked(operation, spans, at))
        {
            return null;
        }

        foreach (var key in KeysOf(operation))
        {
            Remember(key, at);
        }

        return Read(operation, at, true, false);
    }

    private HlcTimestamp NewestOf(ImmutableArray<Key> keys)
    {
        var newest = HlcTimestamp.Zero;
        foreach (var key in keys)
        {
            newest = HlcTimestamp.Later(newest, _node.Mvcc.NewestTimestamp(_node.Storage, key));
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
        return spans.Any(span => _intents.FirstLocked(span, upTo) is not null) && !PlantedBug.Is(BugPastIntents);
    }

    private LogIndex? LastUnapplied(RangeOperation operation)
    {
        if (operation is RangeOperation.Get { Keys: [var key] })
        {
            return _unapplied.LastOn(key);
        }

        LogIndex? last = null;
        foreach (var span in TouchedBy(operation))
        {
            last = _unapplied.LastOn(span) is { } index && !(last > index) ? index : last;
        }

        return last;
    }

    private static ImmutableArray<KeySpan> TouchedBy(RangeOperation operation) => operation is RangeOperation.Scan scan
        ? [scan.Span]
        : [.. KeysOf(operation).Select(KeySpan.Of), .. SpansOf(operation)];

    // Remembers the latest answers for the invariant below.
    private void Remember(Key key, HlcTimestamp at)
    {
        if (_answered.Count >= AnsweredMax)
        {
            _answered.Clear();
        }

        _answered[key] = HlcTimestamp.Later(at, _answered.GetValueOrDefault(key));
    }

    // No version may be at or below a read that was answered here.
    private void CheckAnswered(Key key, HlcTimestamp version)
    {
        _newestVersion = _newestVersion is { } newest ? HlcTimestamp.Later(newest, version) : null;
        Invariant.Holds(_answered.Count == 0 || !_answered.Remove(key, out var answered) || version > answered);
    }

    // The leader of a newer term proves that every grant of an older one has ended, also by the clock here.
    private void CheckGrantEnded() => Invariant.Holds(
        !_core.Leader.IsSome || _core.Term <= _lastLease.Term || _node.Clock.Mono() >= _lastLease.Until);
}
