using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Evaluates reads. Strong reads run on the leaseholder, at a timestamp that it chooses. Other reads come with a timestamp, and run on any
/// replica that can serve it.
/// <para>
/// A strong read of one key never waits for a write of that key. The newest applied version is the newest acknowledged one. The read takes
/// a timestamp just below the undecided write, so every later read at that timestamp gives the same answer. A read of several keys takes
/// one timestamp for all of them, so it waits for undecided writes on them. Reads wait for intents of transactions that were there when
/// they came, and for no others.
/// </para>
/// </summary>
internal sealed class ReadEvaluator(IRangeView view, ILease lease, RangeData data, NodeClock clock, SchemaFence schema)
{
    /// <summary>Test builds only: a read also waits for intents that came after it.</summary>
    public const string BugReadsAwaitAll = "reads.await-later-intents";

    /// <summary>Test builds only: a read that waits during a merge reads the new keys at its old timestamp.</summary>
    public const string BugReadKeepsStart = "merges.read-keeps-start";

    /// <summary>Test builds only: changes are returned although some of them were collected.</summary>
    public const string BugChangesBelowThreshold = "changes.below-threshold";

    /// <summary>Test builds only: a search that does not find an intent is not recorded as a read.</summary>
    public const string BugNoFence = "transactions.no-fence";

    /// <summary>Test builds only: rows that were added to a span after it was read are ignored.</summary>
    public const string BugNoSpans = "transactions.no-spans";

    /// <summary>
    /// Test builds only: a version that an intent became counts as written after the first read of its range in every transaction.
    /// </summary>
    public const string BugIntentsAreNews = "transactions.intents-are-news";

    /// <summary>Test builds only: a refresh ignores every intent whose commit was announced.</summary>
    public const string BugRefreshPassesAnnounced = "transactions.refresh-passes-announced";

    /// <summary>Test builds only: a batch of columns moves a transaction up to a row that it does not read.</summary>
    public const string BugBatchMoves = "columns.moves-transaction";

    /// <summary>Test builds only: a read of keys has an answer of any size.</summary>
    public const string BugReadsAllKeys = "reads.answers-of-any-size";

    /// <summary>A read of so many keys is recorded like a scan from the first to the last.</summary>
    public const int ManyKeys = 128;

    private const int FirstPiecesOfJoin = 4;

    // The check of a key that has a few versions.
    private const int KeyWork = MvccReader.SeekWork + 4;

    // No gateway divides a read of the system data.
    private long ReadBytesMax =>
        view.Descriptor.Id != SystemKeys.RangeId && !PlantedBug.Is(BugReadsAllKeys) ? data.Rows.Limits.ReadBytes : long.MaxValue;

    /// <summary>Evaluates a strong read of one key without a latch, below the undecided write of that key if there is one.</summary>
    public NextStep EvaluateOne(in Caller caller, RangeOperation.Get get, HlcTimestamp? undecided)
    {
        var key = get.Keys[0];
        if (!view.Descriptor.Span.Contains(key))
        {
            return new NextStep.Redirect(view.MovedFrom(key));
        }

        var at = undecided is { } write ? HlcTimestamp.Earlier(clock.Now(), write.Previous) : clock.Now();
        if (at > lease.Bound)
        {
            return new NextStep.AwaitBound(get, at);
        }

        if (data.Intents.Count > 0 && data.FirstLock(get, at) is { } intent)
        {
            return new NextStep.AwaitIntent(intent);
        }

        RangeOutcome outcome = data.IsTooOld(at) ? new RangeOutcome.TooOld(data.Threshold)
            : schema.OutdatedReader(caller, get) is { } outdated ? outdated
            : new RangeOutcome.Found([data.Find(key, at)], at, true, view.NodeId);
        data.Reads.Record(key, at);
        return new NextStep.Answer(outcome);
    }

    public NextStep Evaluate(PendingRead pending)
    {
        var operation = pending.Operation;
        if ((lease.MayServe() ? OutOfRange(operation) as RangeOutcome : lease.NotLeaseholder()) is { } elsewhere)
        {
            return new NextStep.Redirect(elsewhere);
        }

        if (pending.Start?.Generation < view.Descriptor.MergeGeneration && !PlantedBug.Is(BugReadKeepsStart))
        {
            // The absorbed range may have acknowledged writes above the timestamp that the read has fixed.
            return new NextStep.Restart(operation);
        }

        var latest = PlantedBug.Is(BugReadsAwaitAll) ? clock.Now() : pending.Start?.Latest ?? clock.Now();
        var highest = ReadOperations.HighestOf(operation, latest);
        var awaited = pending.Start is { } began && !PlantedBug.Is(BugReadsAwaitAll) ? ReadOperations.AwaitedBy(operation, began) : highest;
        if (data.Intents.Count > 0 && data.FirstLock(operation, awaited) is { } intent)
        {
            pending.Start ??= StartOf(operation, latest);
            return new NextStep.AwaitIntent(intent);
        }

        RangeOutcome.TooHeavy? heavy = null;
        var at = operation switch
        {
            RangeOperation.TransactionalGet get => TimeOf(get, HlcTimestamp.Earlier(get.UpTo, latest), out heavy),
            RangeOperation.TransactionalScan { Fragment: null } scan => TimeOf(scan, HlcTimestamp.Earlier(scan.UpTo, latest)),
            _ => highest,
        };
        if (at > lease.Bound)
        {
            return new NextStep.AwaitBound(operation, at);
        }

        var isRead = operation is not RangeOperation.Refresh && !operation.IsSearchForIntents;
        var isStrong = operation is RangeOperation.Get { At: null } or RangeOperation.Scan { At: null } or RangeOperation.LatestTimestamp;
        var outcome = isRead && data.IsTooOld(at) ? new RangeOutcome.TooOld(data.Threshold)
            : schema.OutdatedReader(pending.Caller, operation) ?? heavy ?? Read(operation, at, isStrong, true);

        // The read need not see what was written while it waited, neither now nor when its transaction reads here again.
        var isOfTransaction = outcome is RangeOutcome.TransactionalRows or { Rest: LongTransactionalScan };
        return new NextStep.Answer(isOfTransaction && pending.Start is { } start
            ? LongTransactionalScan.AnswerOf(outcome, start.Settled, latest)
            : outcome);
    }

    // Reads at a timestamp at which no intent is in the way. The leaseholder records the read.
    public RangeOutcome Read(RangeOperation operation, HlcTimestamp at, bool strong, bool record)
    {
        switch (operation)
        {
            case RangeOperation.Get get:
                return Get(get, at, strong, record);
            case RangeOperation.Scan scan:
                return Scan(scan, at, strong, record);
            case RangeOperation.TransactionalGet get:
                return new RangeOutcome.TransactionalRows(ReadForTransaction(get.Keys, at), null, at, SettledAround(get.Keys[0]))
                {
                    Clock = clock.Now(),
                };
            case RangeOperation.TransactionalScan { Fragment: { } fragment } scan:
                return Refuse(ReadOperations.PlainScanOf(scan)) ?? LongTransactionalScan.AnswerOf(
                    Scan(ReadOperations.PlainScanOf(scan) with { Fragment = fragment }, at, strong, record,
                        PlantedBug.Is(BugBatchMoves) ? at : scan.AtLeast),
                    SettledAround(scan.Span.Intersect(view.Descriptor.Span).Start), clock.Now());
            case RangeOperation.TransactionalScan scan:
                return ReadForTransaction(scan, at);
            case RangeOperation.Refresh { ListsChanges: true } refresh:
                return LongChangeListing.Begin(view.Descriptor, data, refresh);
            case RangeOperation.Refresh refresh:
                return refresh.IsOfExistence ? ExistAt(refresh) : HoldsAt(refresh);
            case RangeOperation.LatestTimestamp:
                return new RangeOutcome.Found([], at, strong, lease.Leader);
            case RangeOperation.FindIntents find:
                return new RangeOutcome.ConditionChecked(HasIntents(find));
            case RangeOperation.CountIntents count:
                return new RangeOutcome.IntentsCounted(CountIntents(count));
            default:
                Invariant.Fail($"{operation.GetType().Name} is not a read");
                return null;
        }
    }

    public RangeOutcome.Moved? OutOfRange(RangeOperation operation)
    {
        foreach (var key in ReadOperations.KeysOf(operation))
        {
            if (!view.Descriptor.Span.Contains(key))
            {
                return view.MovedFrom(key);
            }
        }

        // The caller has already divided a refresh by ranges. The answer to a scan says where the scan continues.
        if (operation is RangeOperation.Refresh or RangeOperation.LatestTimestamp or RangeOperation.CountIntents)
        {
            foreach (var span in ReadOperations.SpansOf(operation))
            {
                if (span.Intersect(view.Descriptor.Span) != span)
                {
                    return view.MovedFrom(view.Descriptor.Span.Contains(span.Start) ? view.Descriptor.Span.End : span.Start);
                }
            }
        }

        return null;
    }

    public RangeOutcome? Refuse(RangeOperation.Scan scan)
    {
        var range = view.Descriptor.Span;
        if (scan.Span.Intersect(range).IsEmpty || (scan.Descending ? scan.Span.End > range.End : scan.Span.Start < range.Start))
        {
            return view.MovedFrom(scan.Descending ? scan.Span.End : scan.Span.Start);
        }

        return scan.ChangesAfter is { } after && data.HasLostChanges(view.Descriptor, after) && !PlantedBug.Is(BugChangesBelowThreshold)
            ? new RangeOutcome.TooOld(data.ChangesFrom(view.Descriptor))
            : null;
    }

    // A deleted row is read just above its deletion. A transaction that writes the row elsewhere because of that does so later.
    // If the rows are too large, the timestamp is not that of all keys, and the read must get the answer "heavy".
    public HlcTimestamp TimeOf(RangeOperation.TransactionalGet get, HlcTimestamp upTo, out RangeOutcome.TooHeavy? heavy)
    {
        (var at, var bytes, heavy) = (get.AtLeast, 0L, null);
        for (var i = 0; i < get.Keys.Length && heavy is null; i++)
        {
            if (i > 0 && bytes > ReadBytesMax)
            {
                heavy = RangeOutcome.TooHeavy.After(i);
            }
            else if (data.TryGet(get.Keys[i], upTo, out var newest))
            {
                at = HlcTimestamp.Later(at, newest.IsTombstone ? newest.Timestamp.Next : newest.Timestamp);
                bytes += newest.IsTombstone ? 0 : newest.Bytes.Length;
            }
        }

        return at;
    }

    private ReadStart StartOf(RangeOperation operation, HlcTimestamp latest) => new(
        latest, ReadOperations.TouchedBy(operation), operation switch
        {
            RangeOperation.TransactionalGet get => SettledAround(get.Keys[0]),
            RangeOperation.TransactionalScan scan => SettledAround(scan.Span.Intersect(view.Descriptor.Span).Start),
            _ => default,
        })
    {
        Generation = view.Descriptor.Generation,
    };

    private RangeOutcome Get(RangeOperation.Get get, HlcTimestamp at, bool strong, bool record)
    {
        var (values, batches) = FirstRows.Read(data, get, at);
        if (record)
        {
            Record(get.Keys, at);
        }

        return values.Count == get.Keys.Length
            ? new RangeOutcome.Found(values.MoveToImmutable(), at, strong, lease.Leader)
            : new LongLookup(view.Descriptor, get.Keys, values, new([], at, strong, lease.Leader), batches, ReadBytesMax).Later();
    }

    private void Record(ImmutableArray<Key> keys, HlcTimestamp at)
    {
        if (keys.Length >= ManyKeys)
        {
            data.Reads.Record(KeyOrder.SpanOf(keys.AsSpan()), at);
            return;
        }

        foreach (var key in keys)
        {
            data.Reads.Record(key, at);
        }
    }

    private RangeOutcome Scan(RangeOperation.Scan scan, HlcTimestamp at, bool strong, bool record, HlcTimestamp? batchesAt = null)
    {
        if (Refuse(scan) is { } refusal)
        {
            return refusal;
        }

        var span = data.Prepared.ReadablePart(scan, view.Descriptor.Span);
        if (scan.IsBulk || scan.ChangesAfter is not null)
        {
            Record(record, span, at);
            return scan.IsBulk
                ? new([], scan.Span, at, strong, lease.Leader) { Stored = new StoredRows(data.Storage, span, scan.ChangesAfter, at) }
                : view.ReadChanges(scan, at);
        }

        var rows = Plan(scan, at, batchesAt);
        var isCostly = scan.Fragment is { IsCostly: true };
        view.NoteScanned(isCostly ? span : Begin(rows, data.Rows.Limits.FirstWork).Read);
        Record(record, rows.IsDone ? rows.Read : span, at);
        if (!rows.IsDone)
        {
            return new LongScan(view.Descriptor.Id, rows, scan.Span, strong, lease.Leader).Later();
        }

        view.NoteShortScan(rows);
        return ScanAnswers.Of(rows, scan.Span, strong, lease.Leader);
    }

    // The spans of a join are mostly short. While batches have them, a few more pieces cost less than a change of threads.
    private RowScan Begin(RowScan rows, int work)
    {
        var piecesLeft = rows.Within.IsEmpty ? 1 : FirstPiecesOfJoin;
        do
        {
            data.Rows.Begin(rows, work);
        }
        while (--piecesLeft > 0 && rows is { IsDone: false, StorageWork: 0 });
        return rows;
    }

    // The answer depends on all rows of its batches. So one with a later row would move the timestamp of a transaction.
    private RowScan Plan(RangeOperation.Scan scan, HlcTimestamp at, HlcTimestamp? batchesAt = null) =>
        new(data.Prepared.ReadablePart(scan, view.Descriptor.Span), at, scan.Descending, new(scan.RowsMax, scan.BytesMax))
        {
            Deleted = data.Rows.Deleted.Spans,
            Selector = scan.Fragment is { } work ? new FragmentSelector(work, at, new(scan.RowsMax, scan.BytesMax)) : null,
            Within = scan.Fragment?.Within ?? [],
            Batches = scan.Fragment is null ? ColumnBatches.None : data.Rows.Columns.At(HlcTimestamp.Earlier(at, batchesAt ?? at)),

            // Deletions up to the threshold may have been collected.
            UnchangedSince = data.ChangesFrom(view.Descriptor),
        };

    // If a row that the scan answers, or would answer, has a later version, the whole scan moves up to the highest allowed timestamp.
    // This trial must not add deleted spans: the scan that answers would skip them, and get further than was checked.
    private HlcTimestamp TimeOf(RangeOperation.TransactionalScan scan, HlcTimestamp upTo)
    {
        var plan = Plan(ReadOperations.PlainScanOf(scan), scan.AtLeast);
        var trial = data.Rows.Mvcc.Continue(data.Storage, plan, data.Rows.Limits.PieceWork);
        return data.Rows.FindChanged(trial.Read, scan.AtLeast, upTo) is null ? scan.AtLeast : upTo;
    }

    private RangeOutcome ReadForTransaction(RangeOperation.TransactionalScan operation, HlcTimestamp at)
    {
        if (Refuse(ReadOperations.PlainScanOf(operation)) is { } refusal)
        {
            return refusal;
        }

        // It stays on the node's thread, because its timestamp depends on its rows. So it ends after one piece.
        var rows = data.Rows.Begin(Plan(ReadOperations.PlainScanOf(operation), at), data.Rows.Limits.PieceWork);
        data.Reads.Record(rows.Read, at);
        view.NoteScanned(rows.Read);
        var settled = SettledAround(operation.Span.Intersect(view.Descriptor.Span).Start);
        return new RangeOutcome.TransactionalRows(ScanAnswers.RowsOf(rows), ScanAnswers.RestOf(rows, operation.Span), at, settled)
        {
            Clock = clock.Now(),
        };
    }

    private ImmutableArray<FoundValue> ReadForTransaction(ImmutableArray<Key> keys, HlcTimestamp at) =>
        ImmutableArray.CreateRange(keys, static (key, read) => read.Self.ReadForTransaction(key, read.At), (Self: this, At: at));

    private FoundValue ReadForTransaction(Key key, HlcTimestamp at)
    {
        data.Reads.Record(key, at);
        return data.Find(key, at);
    }

    // The part of the range in which everything that was acknowledged lies below this node's clock. The commit of an intent may have been
    // acknowledged at a time of another node's clock, which this node does not know.
    private KeySpan SettledAround(Key key)
    {
        var span = data.Intents.FreeAround(key, view.Descriptor.Span);
        return PlantedBug.Is(BugIntentsAreNews) ? view.Descriptor.Span
            : !view.HasUnappliedWrites(span) && data.Intents.SwitchLock is null ? span
            : default;
    }

    private RangeOutcome HoldsAt(RangeOperation.Refresh refresh)
    {
        // A later version that made it untrue may have been collected.
        if (PlantedBug.Is(KeyCheck.BugNoRefresh) || data.HasLostChanges(view.Descriptor, refresh.From))
        {
            return new RangeOutcome.ConditionChecked(PlantedBug.Is(KeyCheck.BugNoRefresh));
        }

        var upTo = refresh.IsNewest ? HlcTimestamp.Max : refresh.To;
        var spans = PlantedBug.Is(BugNoSpans) ? [] : refresh.Spans;
        var parts = spans.SelectMany(span => data.Rows.Deleted.Spans.Outside(span, refresh.From, reverse: false));
        var search = new ChangeSearch([.. refresh.Keys.Select(KeySpan.Of), .. parts], refresh.From, upTo);
        var limits = data.Rows.Limits;
        search.Continue(data.Rows.Mvcc, data.Storage, limits.FirstWork + Math.Min(limits.KeysWork, refresh.Keys.Length * KeyWork));
        if (search.Changed is { } changed)
        {
            return new RangeOutcome.ConditionChecked(false) { Changed = changed, ChangedAt = search.ChangedAt };
        }

        var unchanged = Reserve(refresh, spans, upTo);
        return search.IsDone ? unchanged : new LongRefresh(view.Descriptor, search, unchanged).Later();
    }

    // An intent with a value leaves its key with one, whether it commits or not. Later writes are above the recorded read.
    private RangeOutcome.ConditionChecked ExistAt(RangeOperation.Refresh refresh)
    {
        foreach (var key in refresh.Keys)
        {
            var intent = data.Intents.TryGet(key, out var any) && !any.IsSharedLock && any.Timestamp <= refresh.To ? any : null;
            if (data.IsTooOld(refresh.To) || data.Find(key, refresh.To).Value is null || intent is { Value: null })
            {
                return new(false, MayHoldLater: intent is not null) { Changed = key };
            }

            data.Reads.Record(key, refresh.To);
        }

        return new(true);
    }

    // Records the reads of a refresh, unless an intent may yet change them. The transaction's own intents do not.
    private RangeOutcome.ConditionChecked Reserve(RangeOperation.Refresh refresh, ImmutableArray<KeySpan> spans, HlcTimestamp upTo)
    {
        if (data.Intents.Count > 0 && refresh.Keys.Select(key => data.Intents.TryGet(key, out var intent) ? intent : null)
            .Concat(spans.SelectMany(data.Intents.In))
            .FirstOrDefault(intent => intent is not null && MayChange(intent, refresh, upTo)) is { } locked)
        {
            var version = data.Intents.VersionOf(locked);
            return new(false, MayHoldLater: version is null)
            {
                Changed = locked.Key,
                ChangedAt = version ?? HlcTimestamp.Zero,
                ChangedBy = locked.By.Coordinator,
            };
        }

        foreach (var span in refresh.Spans)
        {
            data.Reads.Record(span, refresh.To);
        }

        foreach (var key in refresh.Keys)
        {
            data.Reads.Record(key, refresh.To);
        }

        return new(true);
    }

    private bool MayChange(Intent intent, RangeOperation.Refresh refresh, HlcTimestamp upTo) =>
        data.Intents.VersionOf(intent) is { } version
            ? version > refresh.From && version <= upTo && !PlantedBug.Is(BugRefreshPassesAnnounced)
            : intent.By.Id != refresh.By && intent.Timestamp <= upTo;

    // If an intent is missing, that stays true: the search is recorded as a read at its timestamp, so an intent that comes later lies above
    // it.
    private bool HasIntents(RangeOperation.FindIntents find)
    {
        var all = true;
        foreach (var key in find.Keys)
        {
            if (data.Intents.Find(key, find.Id) is { } intent && intent.Timestamp <= find.At)
            {
                continue;
            }

            all = false;
            if (!PlantedBug.Is(BugNoFence))
            {
                data.Reads.Record(key, find.At);
            }
        }

        return all;
    }

    // The range does not know which keys are missing, so it records a read of the whole span.
    private int CountIntents(RangeOperation.CountIntents count)
    {
        if (!PlantedBug.Is(BugNoFence))
        {
            data.Reads.Record(count.Span, count.At);
        }

        return data.Intents.Of(count.Id).Count(key => count.Span.Contains(key) && data.Intents.Find(key, count.Id)!.Timestamp <= count.At);
    }

    private void Record(bool record, KeySpan span, HlcTimestamp at)
    {
        if (record)
        {
            data.Reads.Record(span, at);
        }
    }
}
