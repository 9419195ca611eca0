using System.Diagnostics;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Evaluates changes of transaction records at their anchors. <see cref="RecordRules"/> decides; here the decisions become commands.
/// </summary>
internal sealed class RecordEvaluator(
    IRangeView view, ILease lease, RangeData data, NodeClock clock, SchemaFence schema, RecordedRequests recorded)
{
    /// <summary>Test builds only: after a commit has released a shared lock, its key may be written below the commit.</summary>
    public const string BugLetsGoUnread = "transactions.lets-go-unread";

    /// <summary>Test builds only: a record with spans is removed at its commit, as if all intents were resolved with it.</summary>
    public const string BugForgetsSpans = "transactions.forgets-spans";

    public const int ForgetMax = 256;

    /// <summary>How long an aborted record is kept. No message arrives later than this; see <see cref="RequestName"/>.</summary>
    public const long AbortedKeptMs = 10 * 60_000;

    // Records that are no longer needed. Their removal joins the next command.
    private readonly List<RecordPlace> _recordsToRemove = [];

    public bool HasRemovals => _recordsToRemove.Count > 0;

    public ProgressReports Progress { get; } = new();

    private bool MayNeedParts =>
        data.Intents.Bytes > data.Rows.Limits.TransactionPartBytes || data.Intents.Count > ResolutionParts.PartKeys;

    public NextStep Evaluate(PendingDecision pending) => !lease.MayServe()
        ? new NextStep.Redirect(lease.NotLeaseholder())
        : pending.Operation switch
        {
            RangeOperation.UpdateTransactionRecord update => Evaluate(pending, update, []),
            RangeOperation.CommitSpans commit => Evaluate(pending, commit.ToUpdate(), commit.Spans),
            RangeOperation.ResolveIntents resolve => Evaluate(pending, resolve),
            RangeOperation.ResolveAnnounced => ResolveAnnounced(pending),
            RangeOperation.ReportProgress report => EvaluateProgress(report.Transaction, isReport: true),
            RangeOperation.AskProgress ask => EvaluateProgress(ask.Transaction, isReport: false),
            RangeOperation.Finish finish => Evaluate(pending, finish),
            RangeOperation.RefuseRequest refuse => Evaluate(pending, refuse),
            var other => throw new UnreachableException($"{other.GetType().Name} decides nothing"),
        };

    /// <summary>Adds a cleanup to an empty command. Returns null, and leaves the command empty, if it needs an entry of its own.</summary>
    public RangeOutcome.Finished? TryAddCleanup(TransactCommand command, RangeOperation.Finish cleanup)
    {
        if (MayNeedParts || OutOfRange(cleanup) is not null)
        {
            return null;
        }

        var outcome = Add(command, cleanup, decided: null);
        if (RecordSharedLocks(command) is not null)
        {
            command.Clear();
            return null;
        }

        _recordsToRemove.AddRange(cleanup.Forgotten);
        AddRecordRemovals(command);
        return outcome;
    }

    public void AddRecordRemovals(TransactCommand command)
    {
        foreach (var (anchor, id) in _recordsToRemove)
        {
            if (data.Records.TryGet(id, out _))
            {
                command.Records.Add(new(anchor, id, null));
            }
        }

        _recordsToRemove.Clear();
    }

    public void ForgetRemovals() => _recordsToRemove.Clear();

    /// <summary>True if the intents of a decided transaction are left to <see cref="RangeOperation.ResolveIntents"/>.</summary>
    public bool IsResolvedInSteps(TransactionRecord record) => !record.Spans.IsEmpty
        || (record.Status == TransactionStatus.Aborted && data.Intents.Of(record.Tag.Id).Count > data.Rows.Limits.ListedKeysMax);

    private NextStep EvaluateProgress(TransactionTag tag, bool isReport)
    {
        if (!view.Descriptor.Span.Contains(tag.Anchor))
        {
            return new NextStep.Redirect(view.MovedFrom(tag.Anchor));
        }

        if (isReport)
        {
            Progress.Add(tag.Id, clock.Mono());
        }

        return new NextStep.Answer(new RangeOutcome.ConditionChecked(Progress.HasRecent(tag.Id, clock.Mono())));
    }

    private NextStep Evaluate(PendingDecision pending, RangeOperation.ResolveIntents resolve)
    {
        if (!view.Descriptor.Span.Contains(resolve.Route))
        {
            return new NextStep.Redirect(view.MovedFrom(resolve.Route));
        }

        var (command, keys) = (data.Rows.ScratchCommand.Clear(), data.Intents.Of(resolve.Id));
        command.Resolutions.AddRange(
            keys.Take(data.Rows.Limits.ListedKeysMax).Select(key => new Resolution(key, resolve.Id, resolve.Commit)));
        if (RecordSharedLocks(command) is { } bound)
        {
            return new NextStep.AwaitBound(pending.Operation, bound);
        }

        var outcome = new RangeOutcome.IntentsResolved(view.Descriptor.Span, AreAnyLeft: keys.Count > command.Resolutions.Count);
        pending.Outcome = _ => outcome;
        return command.IsEmpty ? new NextStep.Answer(outcome) : ResolutionParts.Of(command, [], data);
    }

    private NextStep ResolveAnnounced(PendingDecision pending)
    {
        var (command, bytes, areAnyLeft) = (data.Rows.ScratchCommand.Clear(), 0L, false);
        foreach (var intent in data.Intents.Committed())
        {
            areAnyLeft = command.EarlyResolutions.Count == ResolutionParts.PartKeys || bytes > data.Rows.Limits.TransactionPartBytes;
            if (areAnyLeft)
            {
                break;
            }

            command.EarlyResolutions.Add(new(intent.Key, intent.By.Id, data.Intents.VersionOf(intent)));
            bytes += intent.Value?.Length ?? 0;
        }

        var outcome = new RangeOutcome.IntentsResolved(view.Descriptor.Span, areAnyLeft);
        pending.Outcome = _ => outcome;
        return command.IsEmpty ? new NextStep.Answer(outcome) : new NextStep.Propose(command.Encode(data.Rows.Scratch));
    }

    private NextStep Evaluate(PendingDecision pending, RangeOperation.UpdateTransactionRecord update, ImmutableArray<KeySpan> spans)
    {
        var tag = update.Transaction;
        if (!view.Descriptor.Span.Contains(tag.Anchor))
        {
            return new NextStep.Redirect(view.MovedFrom(tag.Anchor));
        }

        if (DecisionOn(update) is not { } decision)
        {
            return new NextStep.Answer(new RangeOutcome.TooOld(data.Threshold));
        }

        if (!decision.IsNew)
        {
            var unstaged = decision.Record is null ? data.Intents.UnstagedKeysOf(tag.Id) : [];
            return new NextStep.Answer(new RangeOutcome.CurrentRecord(decision.Record, null) { UnstagedKeys = unstaged });
        }

        // A transaction that has staged nothing learns only here how its request has ended meanwhile.
        if (update.Verdict == TransactionVerdict.Commit && decision.Record is { Status: TransactionStatus.Aborted }
            && recorded.OutcomeOf(tag.Anchor, update.Request, tag.Id) is { } settled)
        {
            return new NextStep.Answer(settled);
        }

        if (!spans.IsEmpty && decision.Record is { Status: TransactionStatus.Committed } committed)
        {
            decision = decision with { Record = committed with { Spans = spans } };
        }

        var command = data.Rows.ScratchCommand.Clear();
        Add(command, decision.Record!);
        if (RecordSharedLocks(command) is { } bound)
        {
            return new NextStep.AwaitBound(pending.Operation, bound);
        }

        pending.Outcome = path => new RangeOutcome.CurrentRecord(decision.Record, path);
        return MayNeedParts ? ResolutionParts.Of(command, [decision.Record!], data) : new(command.Encode(data.Rows.Scratch));
    }

    // Null if the transaction is so old that this range cannot tell its outcome any more.
    private RecordDecision? DecisionOn(RangeOperation.UpdateTransactionRecord update)
    {
        var tag = update.Transaction;
        var known = data.Records.Find(tag.Id) ?? recorded.MadeBy(tag.Anchor, tag, tag.Priority);
        if (known is null && recorded.IsTooOldToTell(tag))
        {
            return null;
        }

        var keepUntil = clock.Peek().AddMillis(AbortedKeptMs);
        return update.Verdict switch
        {
            TransactionVerdict.Commit or TransactionVerdict.StageLater when known is null && MayNotCommit(update) =>
                RecordRules.AbortAbsent(known, tag, keepUntil),
            TransactionVerdict.StageLater => RecordRules.StageLater(
                known, new(tag, TransactionStatus.Staging, update.At, update.Keys, update.Request)),
            TransactionVerdict.Commit => RecordRules.Commit(known, tag, update.At, update.Keys, update.Request),
            TransactionVerdict.ConfirmStaged => RecordRules.Recover(known, update.At, true, keepUntil),
            TransactionVerdict.RefuteStaged => RecordRules.Recover(known, update.At, false, keepUntil),
            TransactionVerdict.AbortAbsent => RecordRules.AbortAbsent(known, tag, keepUntil),
            _ => new(known, false),
        };
    }

    // True if an attempt without a record must not commit. It may have been aborted so long ago that its record has expired. Then its
    // intent on the anchor is gone, too.
    private bool MayNotCommit(RangeOperation.UpdateTransactionRecord update)
    {
        var tag = update.Transaction;
        return schema.IsDropped || (data.Intents.Find(tag.Anchor, tag.Id) is null && !PlantedBug.Is(RecordRules.BugTrustsMissingRecord))
            || recorded.OutcomeOf(tag.Anchor, update.Request, tag.Id) is not null;
    }

    /// <summary>Adds the record, the changes of the intents beside it, and the outcome of the request to one entry.</summary>
    public void Add(TransactCommand command, TransactionRecord record)
    {
        var tag = record.Tag;
        if (record.Status == TransactionStatus.Staging)
        {
            RecordedRequests.Stage(command, record);
            return;
        }

        var isCommitted = record.Status == TransactionStatus.Committed;
        if (!IsResolvedInSteps(record))
        {
            AddResolutions(command, tag.Id, record.CommittedAt);
        }
        else if (data.Intents.Find(tag.Anchor, tag.Id) is not null)
        {
            // MayNotCommit relies on this.
            command.Resolutions.Add(new(tag.Anchor, tag.Id, record.CommittedAt));
        }

        var isAllHere = isCommitted && (record.Spans.IsEmpty || PlantedBug.Is(BugForgetsSpans))
            && record.Keys.All(view.Descriptor.Span.Contains);
        command.Records.Add(new(tag.Anchor, tag.Id, isAllHere ? null : record));
        if (isCommitted)
        {
            RecordedRequests.Remember(
                command, tag.Anchor, record.Request, record.Timestamp,
                RecordedOutcome.Executed(record.Timestamp, [], record.Request.Answer));
        }
    }

    private void AddResolutions(TransactCommand command, TransactionId id, HlcTimestamp? commit)
    {
        foreach (var key in data.Intents.Of(id))
        {
            command.Resolutions.Add(new(key, id, commit));
        }
    }

    private NextStep Evaluate(PendingDecision pending, RangeOperation.Finish finish)
    {
        if (OutOfRange(finish) is { } moved)
        {
            return new NextStep.Redirect(moved);
        }

        var command = data.Rows.ScratchCommand.Clear();
        var decided = MayNeedParts ? new List<TransactionRecord>() : null;
        var outcome = Add(command, finish, decided);
        if (RecordSharedLocks(command) is { } bound)
        {
            return new NextStep.AwaitBound(pending.Operation, bound);
        }

        _recordsToRemove.AddRange(finish.Forgotten);
        if (!command.IsEmpty || _recordsToRemove.Count >= ForgetMax)
        {
            AddRecordRemovals(command);
        }

        if (command.IsEmpty)
        {
            return new NextStep.Answer(outcome);
        }

        pending.Outcome = _ => outcome;
        return decided is null ? new(command.Encode(data.Rows.Scratch)) : ResolutionParts.Of(command, decided, data);
    }

    private RangeOutcome.Finished Add(TransactCommand command, RangeOperation.Finish finish, List<TransactionRecord>? decided)
    {
        var committedAt = ImmutableArray.CreateBuilder<HlcTimestamp?>(finish.Commits.Length);
        foreach (var commit in finish.Commits)
        {
            var decision = DecisionOn(commit);
            if (decision is { IsNew: true })
            {
                Add(command, decision.Value.Record!);
                decided?.Add(decision.Value.Record!);
            }
            else if (decision?.Record?.CommittedAt is { } at)
            {
                // An earlier leader may have resolved only some parts. The answer says that no intent is left here.
                AddResolutions(command, commit.Transaction.Id, at);
            }

            committedAt.Add(decision?.Record is { } record ? record.CommittedAt : null);
        }

        foreach (var resolution in finish.Resolutions)
        {
            if (data.Intents.Find(resolution.Key, resolution.Id) is not null)
            {
                command.Resolutions.Add(resolution);
            }
        }

        return new(committedAt.MoveToImmutable(), view.Descriptor.Span);
    }

    // A shared lock protects a key that the transaction has read. When the lock is released, record that read at the commit timestamp:
    // every later write of the key then lies above it. A leader answers for reads only up to the bound that a quorum has reserved.
    // Returns the bound that the command must wait for, if there is one.
    private HlcTimestamp? RecordSharedLocks(TransactCommand command)
    {
        if (data.Intents.Holds == 0)
        {
            return null;
        }

        var latest = HlcTimestamp.Zero;
        foreach (var (key, id, commit) in command.Resolutions)
        {
            if (commit is { } at && data.Intents.Find(key, id) is { IsSharedLock: true, IsReceipt: false }
                && !PlantedBug.Is(BugLetsGoUnread))
            {
                data.Reads.Record(key, at);
                latest = HlcTimestamp.Later(latest, at);
            }
        }

        return latest > lease.Bound ? latest : null;
    }

    private RangeOutcome.Moved? OutOfRange(RangeOperation.Finish finish)
    {
        foreach (var commit in finish.Commits)
        {
            if (!view.Descriptor.Span.Contains(commit.Transaction.Anchor))
            {
                return view.MovedFrom(commit.Transaction.Anchor);
            }
        }

        foreach (var resolution in finish.Resolutions)
        {
            if (!view.Descriptor.Span.Contains(resolution.Key))
            {
                return view.MovedFrom(resolution.Key);
            }
        }

        foreach (var place in finish.Forgotten)
        {
            if (!view.Descriptor.Span.Contains(place.Anchor))
            {
                return view.MovedFrom(place.Anchor);
            }
        }

        return null;
    }

    private NextStep Evaluate(PendingDecision pending, RangeOperation.RefuseRequest refuse)
    {
        if (!view.Descriptor.Span.Contains(refuse.Anchor))
        {
            return new NextStep.Redirect(view.MovedFrom(refuse.Anchor));
        }

        if ((recorded.OutcomeOf(refuse.Anchor, refuse.Request, default) ?? recorded.CarrierOf(refuse.Anchor, refuse.Request))
            is { } settled)
        {
            return new NextStep.Answer(settled);
        }

        // The request may have been executed where only newer nodes remember it.
        if (schema.OutdatedWriter(pending.Caller) is { } outdated)
        {
            return new NextStep.Answer(outdated);
        }

        var command = new TransactCommand();
        RecordedRequests.Remember(command, refuse.Anchor, refuse.Request, clock.Now(), new RecordedOutcome.Refused(refuse.Refusal));
        pending.Outcome = _ => refuse.Refusal;
        return new NextStep.Propose(command.Encode(data.Rows.Scratch));
    }
}
