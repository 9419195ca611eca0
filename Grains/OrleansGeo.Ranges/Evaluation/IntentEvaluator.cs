using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Evaluates the writes of a transaction. <see cref="RecordRules"/> explains why a transaction is atomic. It requires the following of each
/// range:
/// <para>
/// - Intents are evaluated under latches on their keys, which are held until the intents are applied. They are evaluated against the newest
///   versions, and only if no other transaction has an intent on these keys. From then on an intent keeps all others off its key, at and
///   above its timestamp.
/// - Intents get a timestamp as a write does: above every version, every read and the closed timestamp. If possible it is that of the
///   transaction.
/// - A shared lock is written like an intent, on a key that the transaction only reads. It keeps off all that would write the key. It
///   becomes no version. Instead, the commit records a read of the key at its timestamp, which keeps every later write above it.
/// - A request that comes twice or late changes nothing: it meets its own intent, its record, or the version that the intent became.
/// </para>
/// </summary>
internal sealed class IntentEvaluator(
    IRangeView view, RangeData data, NodeClock clock, SchemaFence schema, RecordedRequests recorded, KeyWriteEvaluator rows,
    RecordEvaluator records)
{
    /// <summary>Test builds only: a record is staged although the rows that the transaction has read may have changed.</summary>
    public const string BugStagesMoved = "transactions.stages-moved";

    /// <summary>Test builds only: intents carry requests that were decided before.</summary>
    public const string BugCarriesDecided = "transactions.carries-decided";

    /// <summary>Test builds only: a copy that has waited for a lock does not look whether its keys were committed meanwhile.</summary>
    public const string BugTrustsWaiting = "transactions.trusts-waiting-copy";

    /// <summary>Test builds only: the lock of a switch may lie below reads and versions of its prepared keys.</summary>
    public const string BugSwitchIgnoresReads = "switches.ignores-reads";

    public NextStep Evaluate(PendingIntentWrite pending)
    {
        var operation = pending.Operation;
        if (rows.Redirect(operation.Writes, []) is { } redirect)
        {
            return redirect;
        }

        if (FindOutcome(operation) is { } known)
        {
            return new NextStep.Answer(known);
        }

        var refused = recorded.IsTooOldToTell(operation.Transaction)
            ? new RangeOutcome.TooOld(data.Threshold)
            : schema.OutdatedWriter(pending.Caller) ?? view.RefuseForSpace(operation.Writes) ?? view.RefuseForRowLocks(pending);
        if (refused is not null && !HasOwnIntent(operation))
        {
            return new NextStep.Answer(MadeBy(operation) ?? refused);
        }

        if (view.LockAgainst(pending) is not { } locked)
        {
            return WriteOrRefuse(pending);
        }

        return !pending.HasWaited && MadeBy(operation) is { } made ? new NextStep.Answer(made) : new NextStep.AwaitLock(locked);
    }

    // The answer if this attempt was decided, or if another attempt has settled its request; null if there is something to do.
    private RangeOutcome? FindOutcome(RangeOperation.WriteIntents operation)
    {
        var tag = operation.Transaction;
        if (operation.Stage is not { } stage)
        {
            // The coordinator then sends no further parts.
            return data.Records.Find(tag.Id) is { Status: TransactionStatus.Aborted } aborted
                ? new RangeOutcome.CurrentRecord(aborted, null)
                : null;
        }

        if (data.Records.TryGet(tag.Id, out var record) && record.Status != TransactionStatus.Staging)
        {
            return PlantedBug.Is(RecordRules.BugStagesAborted) ? null : new RangeOutcome.CurrentRecord(record, null);
        }

        return recorded.OutcomeOf(tag.Anchor, stage.Request, tag.Id);
    }

    private bool HasOwnIntent(RangeOperation.WriteIntents operation) =>
        data.Intents.Find(operation.Writes[0].Key, operation.Transaction.Id) is not null;

    // The answer to a late copy: its intents were written before, and were committed at this timestamp.
    private RangeOutcome.CurrentRecord? MadeBy(RangeOperation.WriteIntents operation) =>
        recorded.MadeBy(operation.Writes[0].Key, operation.Transaction, operation.At) is { } made ? new(made, null) : null;

    // The parts of a heavy write are sent side by side, so some are proposed but not yet applied.
    private long BytesOfOtherParts(RangeOperation.WriteIntents operation) =>
        data.Intents.BytesOf(operation.Transaction.Id) + (operation.IsHeavy ? view.ProposedBytesOf(operation.Transaction.Id) : 0);

    private NextStep WriteOrRefuse(PendingIntentWrite pending)
    {
        var operation = pending.Operation;

        // Each intent is logged with the key of its transaction's record. The limit of the size also counts its other parts.
        var existing = data.Intents.Find(operation.Writes[0].Key, operation.Transaction.Id);
        pending.Result = rows.Evaluate(
            operation.Writes, operation.Checks, isDivisible: true, extraBytesEach: operation.Transaction.Anchor.Length,
            bytes: existing is null && !operation.IsSizeChecked ? BytesOfOtherParts(operation) : 0);
        if (pending.Result.TooHeavy is { } heavy)
        {
            return new NextStep.Answer(heavy);
        }

        if (existing is null
            && (FindDecided(operation) ?? view.RefuseForLostLock(pending) ?? view.RefuseSwitchLock(pending)) is { } refused)
        {
            pending.Result = pending.Result with { Refusal = refused };
        }

        // The versions of an earlier copy lie at or above the timestamp that it asked for. After a refusal not all keys were checked, so
        // search then, too. While a copy has waited, the parts into which it was divided may have been committed.
        var mayBeMade = existing is null && !(pending.HasWaited && PlantedBug.Is(BugTrustsWaiting))
            && (pending.Result.Refusal is not null || pending.Result.Newest >= operation.At);
        if (mayBeMade && MadeBy(operation) is { } made)
        {
            return new NextStep.Answer(made);
        }

        if (pending.Result.Refusal is { } refusal)
        {
            return refusal.Reason == RefusalReason.Check ? new NextStep.RefuseCheck(refusal) : new NextStep.Answer(refusal);
        }

        if (existing is not null)
        {
            pending.Timestamp = existing.Timestamp;
            pending.Staged = (operation.Stage is not null || PlantedBug.Is(RecordRules.BugAnyPartIsStaged))
                && data.Records.Find(operation.Transaction.Id) is { Status: TransactionStatus.Staging };
            return new NextStep.Answer(pending.Outcome(null));
        }

        // The lock of a switch stands for intents on any keys of the range.
        var (newest, read) = pending.LocksSwitch && !PlantedBug.Is(BugSwitchIgnoresReads)
            ? (clock.Now(), data.Reads.MaxRead(view.Descriptor.Span))
            : (pending.Result.Newest, rows.NewestRead(operation.Writes));
        pending.Timestamp = WriteTimestamps.Choose(HlcTimestamp.Later(newest, pending.Result.Newest), read, view.WriteFloor, operation.At);
        pending.Staged = operation.Stage is { } stage
            && (stage.MayMove || pending.Timestamp <= operation.At || PlantedBug.Is(BugStagesMoved));
        return rows.MustWaitForClock(pending.Timestamp)
            ? new NextStep.AwaitBound(operation, pending.Timestamp)
            : new NextStep.Propose(CommandOf(pending).Encode(data.Rows.Scratch));
    }

    private RangeOutcome.Refused? FindDecided(RangeOperation.WriteIntents operation)
    {
        for (var i = 0; i < operation.Requests.Length && !PlantedBug.Is(BugCarriesDecided); i++)
        {
            if (recorded.OutcomeOf(operation.Writes[i].Key, operation.Requests[i], operation.Transaction.Id) is not null)
            {
                return new(i, RefusalReason.Exists, HlcTimestamp.Zero);
            }
        }

        return null;
    }

    private TransactCommand CommandOf(PendingIntentWrite pending)
    {
        var (operation, command) = (pending.Operation, data.Rows.ScratchCommand.Clear());
        pending.Cleaned = pending.Cleanup is { } cleanup ? records.TryAddCleanup(command, cleanup) : null;
        data.AddEarlyResolutions(command, operation.Writes);
        for (var i = 0; i < operation.Writes.Length; i++)
        {
            var write = operation.Writes[i];
            command.Intents.Add(new(write.Key, operation.Transaction, pending.Timestamp, pending.Result.Values[i], write.IsSharedLock)
            {
                Request = operation.Requests.IsEmpty ? RequestName.None : operation.Requests[i],
            });
        }

        if (pending.Staged)
        {
            var staged = new TransactionRecord(
                operation.Transaction, TransactionStatus.Staging, pending.Timestamp, operation.Stage!.Keys, operation.Stage.Request);
            var decision = RecordRules.Stage(data.Records.Find(operation.Transaction.Id), staged);
            Invariant.Holds(decision.IsNew);
            RecordedRequests.Stage(command, staged);
        }

        return command;
    }
}
