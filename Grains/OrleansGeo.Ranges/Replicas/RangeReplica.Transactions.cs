using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// The part of a range in transactions. RecordRules explains why a transaction is atomic. It requires the following of each range:
//
// - Intents are evaluated under latches on their keys, which are held until the intents are applied. They are evaluated against the newest
//   versions, and only if no other transaction has an intent on these keys. From then on an intent keeps all others off its key, at and
//   above its timestamp.
// - Intents get a timestamp as a write does: above every version, every read and the closed timestamp. If possible it is that of the
//   transaction.
// - A shared lock is written like an intent, on a key that the transaction only reads. It keeps off all that would write the key. It
//   becomes no version. Instead, the commit records a read of the key at its timestamp, which keeps every later write above it.
// - A request that comes twice or late changes nothing: it meets its own intent, its record, or the version that the intent became.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a search that does not find an intent is not recorded as a read.</summary>
    public const string BugNoFence = "transactions.no-fence";

    /// <summary>Test builds only: a search for intents does not see a shared lock that is on its way into the log.</summary>
    public const string BugLooksPastHolds = "transactions.looks-past-holds";

    /// <summary>
    /// Test builds only: a version that an intent became counts as written after the first read of its range in every transaction.
    /// </summary>
    public const string BugIntentsAreNews = "transactions.intents-are-news";

    /// <summary>Test builds only: a late copy of a transaction's write is executed again.</summary>
    public const string BugLaysTwice = "transactions.lays-twice";

    /// <summary>Test builds only: a record is staged although the rows that the transaction has read may have changed.</summary>
    public const string BugStagesMoved = "transactions.stages-moved";

    /// <summary>Test builds only: rows that were added to a span after it was read are ignored.</summary>
    public const string BugNoSpans = "transactions.no-spans";

    /// <summary>Test builds only: reads ignore intents.</summary>
    public const string BugReadsIgnoreIntents = "transactions.reads-ignore-intents";

    /// <summary>Test builds only: the right half of a split does not know the unfinished transactions in it.</summary>
    public const string BugForgottenOnSplit = "transactions.forgotten-on-split";

    private readonly IntentTable _intents = new();
    private readonly RecordTable _records = new();

    private void HandleWriteIntents(Caller caller, RangeOperation.WriteIntents operation)
    {
        if (MustGoElsewhere(caller, operation))
        {
            return;
        }

        if (Id == SystemKeys.RangeId)
        {
            _node.Reply(caller, new RangeOutcome.Unsuitable("the system range does not support transactions"));
            return;
        }

        if (_intents.Bytes > _node.Options.IntentBytesMax)
        {
            _node.Reply(caller, new RangeOutcome.Overloaded("intents of the range"));
            return;
        }

        var pending = new PendingIntentWrite(caller, operation);

        // Two copies of one request must run one after the other. The latches of shared locks do not ensure that.
        if (operation.Stage is not null || operation.Writes[0].IsSharedLock)
        {
            pending.Latch.Add(RecordLatch(operation.Transaction), LatchAccess.Write);
        }

        Admit(pending);
    }

    public void Evaluate(PendingIntentWrite pending)
    {
        var operation = pending.Operation;
        if (OutOfRange(operation.Writes, []) is { } moved)
        {
            Finish(pending, moved);
        }
        else if (!_core.MayServe(_node.Clock.Mono()))
        {
            Finish(pending, NotLeaseholder(false));
        }
        else if (FindOutcome(operation) is { } known)
        {
            FinishIfLeased(pending, known);
        }
        else if (IsTooOldToTell(operation.Transaction) && !HasOwnIntent(operation))
        {
            FinishIfLeased(pending, MadeBy(operation) as RangeOutcome ?? new RangeOutcome.TooOld(_threshold));
        }
        else if ((OutdatedWriter(pending.Caller) ?? _node.Space.Refuse(this, operation.Writes)) is { } refused && !HasOwnIntent(operation))
        {
            FinishIfLeased(pending, MadeBy(operation) as RangeOutcome ?? refused);
        }
        else if (LockAgainst(pending) is not { } locked)
        {
            WriteIntentsOrRefuse(pending);
        }
        else if (!pending.HasWaited && MadeBy(operation) is { } made)
        {
            FinishIfLeased(pending, made);
        }
        else
        {
            AwaitLock(pending, locked);
        }
    }

    // The answer if this attempt was decided, or if another attempt has settled its request; null if there is something to do.
    private RangeOutcome? FindOutcome(RangeOperation.WriteIntents operation)
    {
        var tag = operation.Transaction;
        if (operation.Stage is not { } stage)
        {
            return null;
        }

        if (_records.TryGet(tag.Id, out var record) && record.Status != TransactionStatus.Staging)
        {
            return PlantedBug.Is(RecordRules.BugStagesAborted) ? null : new RangeOutcome.CurrentRecord(record, null);
        }

        return RecordedOf(tag.Anchor, stage.Request, tag.Id);
    }

    private bool HasOwnIntent(RangeOperation.WriteIntents operation) =>
        _intents.Find(operation.Writes[0].Key, operation.Transaction.Id) is not null;

    // The versions that the transaction wrote may have been collected. So this range does nothing more for it and does not tell its
    // outcome. None of its versions lies below its beginning, so all of them are there while the beginning lies above the threshold.
    private bool IsTooOldToTell(TransactionTag tag) => tag.Priority <= _threshold && !PlantedBug.Is(BugLaysTwice);

    // The answer to a late copy: its intents were written before, and were committed at this timestamp.
    private RangeOutcome.CurrentRecord? MadeBy(RangeOperation.WriteIntents operation) =>
        MadeBy(operation.Writes[0].Key, operation.Transaction, operation.At) is { } made ? new(made, null) : null;

    // A transaction whose record is gone has left its id in the versions that it wrote.
    private TransactionRecord? MadeBy(Key key, TransactionTag tag, HlcTimestamp notBelow) =>
        !PlantedBug.Is(BugLaysTwice) && _node.Mvcc.MadeBy(_node.Storage, key, tag.Id, notBelow) is { } at
            ? new(tag, TransactionStatus.Committed, at, [], RequestName.None)
            : null;

    private RangeOutcome? RecordedOf(Key anchor, RequestName request, TransactionId self)
    {
        if (!request.IsSome)
        {
            return null;
        }

        return RecordOf(anchor, request.Id.AsSpan(), request.BodyHash.AsSpan()) switch
        {
            RequestDecision.Mismatch => new RangeOutcome.RequestMismatch(),
            RequestDecision.Replay replay => RecordedOutcome.Read(replay.Outcome) switch
            {
                RecordedOutcome.Refused refused => refused.Refusal with { IsRecorded = true },
                RecordedOutcome.Made made => new RangeOutcome.Written(made.Version, [], true, _applied, null),
                RecordedOutcome.Claimed claimed => claimed.By.Id == self || IsOver(claimed.By.Id)
                    ? null
                    : new RangeOutcome.Claimed(claimed.By),
                _ => null,
            },
            _ => null,
        };
    }

    // True if the claim names an attempt that was aborted. A committed attempt would have left its outcome instead.
    private bool IsOver(TransactionId id) => _records.Find(id) is null or { Status: TransactionStatus.Aborted };

    private void WriteIntentsOrRefuse(PendingIntentWrite pending)
    {
        var operation = pending.Operation;

        // Each intent is logged with the key of its transaction's record.
        pending.Result = EvaluateWrites(operation.Writes, operation.Checks, extraBytesEach: operation.Transaction.Anchor.Length);
        var existing = _intents.Find(operation.Writes[0].Key, operation.Transaction.Id);

        // The versions of an earlier copy lie at or above the timestamp that it asked for. After a refusal not all keys were checked, so
        // search then, too.
        var mayBeMade = existing is null && !pending.HasWaited
            && (pending.Result.Refusal is not null || pending.Result.Newest >= operation.At);
        if (mayBeMade && MadeBy(operation) is { } made)
        {
            FinishIfLeased(pending, made);
            return;
        }

        if (pending.Result.Refusal is { } refusal)
        {
            if (refusal.Reason == RefusalReason.Check)
            {
                NoteRefused(pending);
            }

            FinishIfLeased(pending, refusal);
            return;
        }

        if (existing is not null)
        {
            pending.Timestamp = existing.Timestamp;
            pending.Staged = _records.TryGet(operation.Transaction.Id, out var record) && record.Status == TransactionStatus.Staging;
            FinishIfLeased(pending, pending.Outcome(null));
            return;
        }

        pending.Timestamp = WriteTimestamps.Choose(pending.Result.Newest, NewestRead(operation.Writes), WriteFloor, operation.At);
        pending.Staged = operation.Stage is { } stage
            && (stage.MayMove || pending.Timestamp <= operation.At || PlantedBug.Is(BugStagesMoved));
        if (!MustWaitForClock(pending, operation) && Propose(pending, CommandOf(pending).Encode(_node.Scratch)))
        {
            MarkUndecided(pending, operation.Writes.Length);
        }
    }

    private TransactCommand CommandOf(PendingIntentWrite pending)
    {
        var (operation, command) = (pending.Operation, _node.ScratchCommand.Clear());
        for (var i = 0; i < operation.Writes.Length; i++)
        {
            var write = operation.Writes[i];
            command.Intents.Add(
                new(write.Key, operation.Transaction, pending.Timestamp, pending.Result.Values[i], write.IsSharedLock));
        }

        if (pending.Staged)
        {
            var staged = new TransactionRecord(
                operation.Transaction, TransactionStatus.Staging, pending.Timestamp, operation.Stage!.Keys, operation.Stage.Request);
            var decision = RecordRules.Stage(_records.Find(operation.Transaction.Id), staged);
            Invariant.Holds(decision.IsNew);
            Stage(command, staged);
        }

        return command;
    }

    private static void Stage(TransactCommand command, TransactionRecord staged)
    {
        command.Records.Add(new(staged.Tag.Anchor, staged.Tag.Id, staged));
        Remember(command, staged.Tag.Anchor, staged.Request, staged.Timestamp, new RecordedOutcome.Claimed(staged.Tag));
    }

    private static void Remember(TransactCommand command, Key anchor, RequestName request, HlcTimestamp at, RecordedOutcome outcome)
    {
        if (request.IsSome)
        {
            command.Requests.Add(new(anchor, request.Id, request.BodyHash, at.AddMillis(request.RetainMs), outcome.Encode()));
        }
    }

    private void Propose(PendingDecision pending, TransactCommand command) => Propose(pending, command.Encode(_node.Scratch));

    private void ApplyTransact(TransactCommand command, GroupCommitBatch turn)
    {
        var now = _node.Clock.Mono();
        foreach (var intent in command.Intents)
        {
            _node.Clock.Raise(intent.Timestamp);
            _intents.Put(intent, now);
            IntentKey.Encode(turn.Key, intent);
            turn.Buffer.Clear();
            intent.Write(turn.Buffer);
            turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        }

        foreach (var resolution in command.Resolutions)
        {
            ApplyResolution(resolution, turn);
        }

        foreach (var (anchor, id, record) in command.Records)
        {
            TransactionRecordKey.Encode(turn.Key, anchor, id);
            if (record is null)
            {
                _records.Remove(id);
                turn.Batch.Delete(turn.Key.Written);
                continue;
            }

            _records.Put(record);
            turn.Buffer.Clear();
            record.Write(turn.Buffer);
            turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        }

        foreach (var request in command.Requests)
        {
            _requests.Note(request.KeepUntil);
            EncodeRecord(request, turn);
            turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        }
    }

    private void ApplyResolution(Resolution resolution, GroupCommitBatch turn)
    {
        if (!_intents.TryRemove(resolution.Key, resolution.Id, out var intent))
        {
            return;
        }

        IntentKey.Encode(turn.Key, intent);
        turn.Batch.Delete(turn.Key.Written);
        if (resolution.Commit is { } at && !intent.IsSharedLock)
        {
            Invariant.Holds(at >= intent.Timestamp);
            CheckAnswered(resolution.Key, at);
            NoteVersion(at);
            (PlantedBug.Is(BugMissesTransactions) ? null : _recent)?.Add(resolution.Key, at);
            _node.Clock.Raise(at);
            MvccKey.Encode(turn.Key, resolution.Key, at);
            MvccValue.Encode(turn.Buffer, resolution.Id, intent.Value);
            turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
            _bytesWritten += resolution.Key.Length + (intent.Value?.Length ?? 0) + 40;
            RaiseWaitingReads(intent, at);
        }

        if (resolution.Commit is not null && _refused.Count > 0)
        {
            DropPosition(AgeOf(intent.By));
        }

        _unlocked.Enqueue(resolution.Key);
        turn.ServeAfterTurn(this);
    }

    private HlcTimestamp TimeOf(RangeOperation.TransactionalGet get) => TimeOf(get, get.UpTo);

    // A deleted row is read just above its deletion. A transaction that writes the row elsewhere because of that does so later.
    private HlcTimestamp TimeOf(RangeOperation.TransactionalGet get, HlcTimestamp upTo)
    {
        var at = get.AtLeast;
        foreach (var key in get.Keys)
        {
            at = !_node.Mvcc.TryGet(_node.Storage, key, upTo, out var newest) ? at
                : HlcTimestamp.Later(at, newest.IsTombstone ? newest.Timestamp.Next : newest.Timestamp);
        }

        return at;
    }

    // The part of the range in which everything that was acknowledged lies below this node's clock. The commit of an intent may have been
    // acknowledged at a time of another node's clock, which this node does not know.
    private KeySpan SettledAround(Key key)
    {
        var span = _intents.FreeAround(key, Descriptor!.Span);
        return PlantedBug.Is(BugIntentsAreNews) ? Descriptor.Span
            : _core.IsLeader || _unapplied.LastOn(span) is null ? span
            : default;
    }

    // Records have latches of their own, so that an update of a record does not wait for a row.
    private Key RecordLatch(TransactionTag tag)
    {
        TransactionRecordKey.Encode(_node.Scratch, tag.Anchor, tag.Id);
        return new(_node.Scratch.ToArray());
    }

    // The record of a request changes with intents, which hold the latch of the anchor itself, with a transaction record, and with a
    // refusal.
    private Key NameLatch(Key anchor, RequestName request)
    {
        RequestRecordKey.Encode(_node.Scratch, anchor, request.Id.AsSpan());
        return new(_node.Scratch.ToArray());
    }

    private void LoadTransactions(HlcTimestamp swept)
    {
        _intents.Clear();
        _records.Clear();
        if (Descriptor is { } descriptor && !_core.IsLogOnly)
        {
            _intents.Load(_node.Storage, descriptor.Span, _node.Clock.Mono());
            _records.Load(_node.Storage, descriptor.Span);
            TakeGarbage(VersionThreshold.Load(_node.Storage, descriptor.Span), swept);
        }
    }

    // Takes the transactions from a snapshot, which storage does not show yet.
    private void TakeTransactions(IEnumerable<(byte[] Key, byte[] Value)> pairs)
    {
        _intents.Clear();
        _records.Clear();
        var threshold = HlcTimestamp.Zero;
        foreach (var (key, value) in pairs)
        {
            if (key[0] == IntentKey.Prefix)
            {
                _intents.Put(Intent.Decode(value), _node.Clock.Mono());
            }
            else if (key[0] == TransactionRecordKey.Prefix)
            {
                _records.Put(TransactionRecord.Decode(value));
            }
            else if (key[0] == VersionThreshold.Prefix)
            {
                threshold = VersionThreshold.Decode(value);
            }
        }

        TakeGarbage(threshold, HlcTimestamp.Zero);
    }

    /// <summary>Takes over what the left half of a split holds of this range. Storage may not show all of it yet.</summary>
    private void Inherit(RangeReplica left, GroupCommitBatch turn)
    {
        if (_core.IsLogOnly)
        {
            return;
        }

        TakeGarbage(left._threshold, left.IsSwept ? left._threshold : HlcTimestamp.Zero);
        PutThreshold(Descriptor!.Span.Start, turn);
        _intents.Clear();
        _records.Clear();
        if (PlantedBug.Is(BugForgottenOnSplit))
        {
            return;
        }

        foreach (var intent in left._intents.All.Where(intent => Descriptor!.Span.Contains(intent.Key)))
        {
            _intents.Put(intent, _node.Clock.Mono());
        }

        foreach (var record in left._records.All.Where(record => Descriptor!.Span.Contains(record.Tag.Anchor)))
        {
            _records.Put(record);
        }
    }
}
