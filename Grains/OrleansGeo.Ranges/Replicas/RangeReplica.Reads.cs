using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Reads. Strong reads run on the leaseholder, at a timestamp that it chooses. Other reads come with a timestamp, and run on any replica
// that can serve it.
//
// A strong read of one key never waits for a write of that key. The newest applied version is the newest acknowledged one. The read takes a
// timestamp just below the undecided write, so every later read at that timestamp gives the same answer. A read of several keys takes one
// timestamp for all of them, so it waits for undecided writes on them. Reads wait for intents of transactions that were there when they
// came, and for no others.
internal sealed partial class RangeReplica
{
    private readonly List<MvccRow> _rows = [];

    private void HandleGet(Caller caller, RangeOperation.Get get)
    {
        if (get.At is { } at && TryServeLocally(caller, get, at, get.LocalOnly))
        {
            return;
        }

        if (MustGoElsewhere(caller, get))
        {
            return;
        }

        if (get.At is null && get.Keys.Length == 1)
        {
            ReadOne(caller, get);
            return;
        }

        var pending = new PendingRead(caller, get);
        foreach (var key in get.Keys)
        {
            pending.Latch.Add(key, LatchAccess.Read);
        }

        pending.Latch.ReadAtOrBelow = get.At;
        Acquire(pending);
    }

    private void HandleScan(Caller caller, RangeOperation.Scan scan)
    {
        if (scan.At is { } at && TryServeLocally(caller, scan, at, scan.LocalOnly))
        {
            return;
        }

        if (MustGoElsewhere(caller, scan))
        {
            return;
        }

        var pending = new PendingRead(caller, scan);
        pending.Latch.Add(scan.Span, LatchAccess.Read);
        pending.Latch.ReadAtOrBelow = scan.At;
        Acquire(pending);
    }

    private void ReadOne(Caller caller, RangeOperation.Get get)
    {
        var key = get.Keys[0];
        if (!Descriptor!.Span.Contains(key))
        {
            _node.Reply(caller, _node.MovedFrom(this, key));
            return;
        }

        var at = _node.Clock.Now();
        if (_inFlight.TryGetValue(key, out var undecided))
        {
            at = HlcTimestamp.Earlier(at, undecided.Previous);
        }

        if (at > _core.Bound)
        {
            Park(caller, get, at);
            return;
        }

        if (_intents.Count > 0 && FirstLock(get, at) is not null)
        {
            var pending = new PendingRead(caller, get);
            pending.Latch.Add(key, LatchAccess.Read);
            Acquire(pending);
            return;
        }

        RangeOutcome outcome = IsTooOld(at) ? new RangeOutcome.TooOld(_threshold)
            : OutdatedReader(caller, get) is { } outdated ? outdated
            : new RangeOutcome.Found([Find(key, at)], at, true, _node.Id);
        _reads.Record(key, at);
        _node.Reply(
            caller,
            _core.MayServe(_node.Clock.Mono()) ? outcome : NotLeaseholder(false));
    }

    public void Evaluate(PendingRead pending)
    {
        if (!_core.MayServe(_node.Clock.Mono()))
        {
            Finish(pending, NotLeaseholder(false));
            return;
        }

        if (OutOfRange(pending.Operation) is { } moved)
        {
            Finish(pending, moved);
            return;
        }

        var operation = pending.Operation;
        if (pending.Start?.Generation < Descriptor!.MergeGeneration && !PlantedBug.Is(BugReadKeepsStart))
        {
            // The absorbed range may have acknowledged writes above the timestamp that the read has fixed. So it begins again.
            Release(pending);
            Handle(pending.Caller, operation);
            return;
        }

        var latest = PlantedBug.Is(BugReadsAwaitAll) ? _node.Clock.Now() : pending.Start?.Latest ?? _node.Clock.Now();
        var highest = HighestOf(operation, latest);
        if (_intents.Count > 0 && FirstLock(operation, highest) is { } intent)
        {
            AwaitIntent(pending, latest, intent);
            return;
        }

        var at = operation switch
        {
            RangeOperation.TransactionalGet get => TimeOf(get, HlcTimestamp.Earlier(get.UpTo, latest)),
            RangeOperation.TransactionalScan scan => TimeOf(scan, HlcTimestamp.Earlier(scan.UpTo, latest)),
            _ => highest,
        };
        if (at > _core.Bound)
        {
            Release(pending);
            Park(pending.Caller, operation, at);
            return;
        }

        var isRead = operation is not (RangeOperation.Refresh or RangeOperation.FindIntents);
        var isStrong = operation is RangeOperation.Get { At: null } or RangeOperation.Scan { At: null } or RangeOperation.LatestTimestamp;
        var outcome = isRead && IsTooOld(at) ? new RangeOutcome.TooOld(_threshold)
            : OutdatedReader(pending.Caller, operation) ?? Read(operation, at, isStrong, true);

        // The read need not see what was written while it waited, neither now nor when its transaction reads here again.
        FinishIfLeased(pending, outcome is RangeOutcome.TransactionalRows read && pending.Start is { } start
            ? read with { Held = start.Settled, Clock = latest }
            : outcome);
    }

    // A leader reads only up to the bound that a quorum has reserved. After a jump of its clock, a new bound takes a round of heartbeats.
    private void Park(Caller caller, RangeOperation operation, HlcTimestamp at)
    {
        if (_parked.Count < _node.Options.ParkedMax)
        {
            _parked.Add((caller, operation));
            _node.AwaitBound(this, at);
        }
        else
        {
            _node.Reply(caller, new RangeOutcome.Overloaded("requests waiting for the bound"));
        }
    }

    private bool TryServeLocally(Caller caller, RangeOperation operation, HlcTimestamp at, bool localOnly)
    {
        if (Descriptor is null || _core.IsLogOnly)
        {
            _node.Reply(caller, new RangeOutcome.NoReplica());
            return true;
        }

        if (IsTooOld(at))
        {
            _node.Reply(caller, new RangeOutcome.TooOld(_threshold));
            return true;
        }

        var (resolved, _) = Resolved();
        if (at <= resolved && (_intents.Count == 0 || FirstLock(operation, at) is null))
        {
            var refusal = OutOfRange(operation) as RangeOutcome ?? OutdatedReader(caller, operation);
            if (refusal is null && operation is RangeOperation.Scan { ChangesAfter: not null, IsBulk: false } scan && Refusal(scan) is null)
            {
                AnswerChanges(caller, scan, at);
            }
            else
            {
                _node.Reply(caller, refusal ?? Read(operation, at, false, false));
            }

            return true;
        }

        if (localOnly)
        {
            _node.Reply(caller, new RangeOutcome.TooFresh(BelowIntents(resolved)));
            return true;
        }

        return false;
    }

    private RangeOutcome Read(RangeOperation operation, HlcTimestamp at, bool strong, bool record)
    {
        switch (operation)
        {
            case RangeOperation.Get get:
                var values = ImmutableArray.CreateBuilder<FoundValue>(get.Keys.Length);
                foreach (var key in get.Keys)
                {
                    values.Add(Find(key, at));
                    Record(record, KeySpan.Of(key), at);
                }

                return new RangeOutcome.Found(values.MoveToImmutable(), at, strong, _core.Leader);
            case RangeOperation.Scan scan:
                return Scan(scan, at, strong, record);
            case RangeOperation.TransactionalGet get:
                return new RangeOutcome.TransactionalRows(
                    [.. get.Keys.Select(key => ReadForTransaction(key, at))], null, at, SettledAround(get.Keys[0]))
                {
                    Clock = _node.Clock.Now(),
                };
            case RangeOperation.TransactionalScan scan:
                return ReadForTransaction(scan, at);
            case RangeOperation.Refresh refresh:
                return HoldsAt(refresh);
            case RangeOperation.LatestTimestamp:
                return new RangeOutcome.Found([], at, strong, _core.Leader);
            case RangeOperation.FindIntents find:
                return new RangeOutcome.ConditionChecked(HasIntents(find));
            default:
                Invariant.Fail($"{operation.GetType().Name} is not a read");
                return null;
        }
    }

    private void HandleTransactionRead(Caller caller, RangeOperation operation)
    {
        if (MustGoElsewhere(caller, operation))
        {
            return;
        }

        // A shared lock takes read latches, so that it lets other reads pass. A search for intents takes write latches, so that it waits
        // for a shared lock that is on its way into the log: a transaction whose lock was not found is aborted.
        var access = operation is RangeOperation.FindIntents && !PlantedBug.Is(BugLooksPastHolds) ? LatchAccess.Write : LatchAccess.Read;
        var pending = new PendingRead(caller, operation);
        foreach (var key in KeysOf(operation))
        {
            pending.Latch.Add(key, access);
        }

        foreach (var span in SpansOf(operation))
        {
            pending.Latch.Add(span, LatchAccess.Read);
        }

        Acquire(pending);
    }

    private static ImmutableArray<KeySpan> SpansOf(RangeOperation operation) => operation switch
    {
        RangeOperation.TransactionalScan scan => [scan.Span],
        RangeOperation.Refresh refresh => refresh.Spans,
        RangeOperation.LatestTimestamp latest => [latest.Span],
        _ => [],
    };

    private static ImmutableArray<Key> KeysOf(RangeOperation operation) => operation switch
    {
        RangeOperation.Get get => get.Keys,
        RangeOperation.TransactionalGet get => get.Keys,
        RangeOperation.Refresh refresh => refresh.Keys,
        RangeOperation.FindIntents find => find.Keys,
        _ => [],
    };

    private RangeOutcome.Moved? OutOfRange(RangeOperation operation)
    {
        foreach (var key in KeysOf(operation))
        {
            if (!Descriptor!.Span.Contains(key))
            {
                return _node.MovedFrom(this, key);
            }
        }

        // The caller has already divided a refresh by ranges. The answer to a scan says where the scan continues.
        if (operation is RangeOperation.Refresh or RangeOperation.LatestTimestamp)
        {
            foreach (var span in SpansOf(operation))
            {
                if (span.Intersect(Descriptor!.Span) != span)
                {
                    return _node.MovedFrom(this, Descriptor.Span.Contains(span.Start) ? Descriptor.Span.End : span.Start);
                }
            }
        }

        return null;
    }

    // The intent that a read must wait for, if it may be answered at a timestamp or below. A search for intents waits for none: its caller
    // may be about to decide them. A refresh does not wait either: its transaction may have intents itself, for which the transaction of
    // this intent waits.
    private Intent? FirstLock(RangeOperation operation, HlcTimestamp highest)
    {
        if (operation is RangeOperation.FindIntents or RangeOperation.Refresh || PlantedBug.Is(BugReadsIgnoreIntents))
        {
            return null;
        }

        if (operation is RangeOperation.Scan scan)
        {
            return _intents.FirstLocked(scan.Span, highest);
        }

        foreach (var span in SpansOf(operation))
        {
            if (_intents.FirstLocked(span, highest) is { } first)
            {
                return first;
            }
        }

        foreach (var key in KeysOf(operation))
        {
            if (_intents.TryGet(key, out var intent) && intent.Timestamp <= highest)
            {
                return intent;
            }
        }

        return null;
    }

    // If a row that the scan answers, or would answer, has a later version, the whole scan moves up to the highest allowed timestamp.
    private HlcTimestamp TimeOf(RangeOperation.TransactionalScan scan, HlcTimestamp upTo)
    {
        _rows.Clear();
        var limits = new MvccScanLimits(scan.RowsMax, scan.BytesMax);
        var span = scan.Span.Intersect(Descriptor!.Span);
        var read = _node.Mvcc.Scan(_node.Storage, span, scan.AtLeast, limits, scan.Descending, _rows).Read;
        return _node.Mvcc.HasVersion(_node.Storage, read, scan.AtLeast, upTo) ? upTo : scan.AtLeast;
    }

    private RangeOutcome ReadForTransaction(RangeOperation.TransactionalScan operation, HlcTimestamp at)
    {
        var scan = new RangeOperation.Scan(operation.Span, at, operation.Descending, operation.RowsMax, operation.BytesMax);
        return Scan(scan, at, strong: true, record: true) is RangeOutcome.Scanned scanned
            ? new RangeOutcome.TransactionalRows(
                scanned.Rows, scanned.Resume, at, SettledAround(operation.Span.Intersect(Descriptor!.Span).Start))
            {
                Clock = _node.Clock.Now(),
            }
            : _node.MovedFrom(this, operation.Descending ? operation.Span.End : operation.Span.Start);
    }

    private FoundValue ReadForTransaction(Key key, HlcTimestamp at)
    {
        _reads.Record(key, at);
        return Find(key, at);
    }

    private RangeOutcome.ConditionChecked HoldsAt(RangeOperation.Refresh refresh)
    {
        if (PlantedBug.Is(KeyCheck.BugNoRefresh))
        {
            return new(true);
        }

        // A later version that made it untrue may have been collected.
        if (IsTooOld(refresh.From))
        {
            return new(false);
        }

        var upTo = refresh.IsNewest ? HlcTimestamp.Max : refresh.To;
        var isLocked = false;
        foreach (var key in refresh.Keys)
        {
            if (_node.Mvcc.HasVersion(_node.Storage, KeySpan.Of(key), refresh.From, upTo))
            {
                return new(false);
            }

            isLocked |= _intents.TryGet(key, out var intent) && IsInTheWay(intent);
        }

        foreach (var span in PlantedBug.Is(BugNoSpans) ? [] : refresh.Spans)
        {
            if (_node.Mvcc.HasVersion(_node.Storage, span, refresh.From, upTo))
            {
                return new(false);
            }

            isLocked |= _intents.In(span).Any(IsInTheWay);
        }

        if (isLocked)
        {
            return new(false, MayHoldLater: true);
        }

        foreach (var span in refresh.Spans)
        {
            _reads.Record(span, refresh.To);
        }

        foreach (var key in refresh.Keys)
        {
            _reads.Record(key, refresh.To);
        }

        return new(true);

        // The transaction's own intents do not change what it has read.
        bool IsInTheWay(Intent intent) => intent.By.Id != refresh.By && intent.Timestamp <= upTo;
    }

    // If an intent is missing, that stays true: the search is recorded as a read at its timestamp, so an intent that comes later lies above
    // it.
    private bool HasIntents(RangeOperation.FindIntents find)
    {
        var all = true;
        foreach (var key in find.Keys)
        {
            if (_intents.Find(key, find.Id) is { } intent && intent.Timestamp <= find.At)
            {
                continue;
            }

            all = false;
            if (!PlantedBug.Is(BugNoFence))
            {
                _reads.Record(key, find.At);
            }
        }

        return all;
    }

    private void Record(bool record, KeySpan span, HlcTimestamp at)
    {
        if (record)
        {
            _reads.Record(span, at);
        }
    }

    private FoundValue Find(Key key, HlcTimestamp at) =>
        _node.Newest.TryGet(key, at, out var value) && !value.IsTombstone
            ? new(key, value.Timestamp, value.Bytes)
            : new(key, HlcTimestamp.Zero, null);
}
