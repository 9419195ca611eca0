using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Admits the requests that change rows, transaction records or the schema fence, and chooses their latches.</summary>
internal sealed class WriteRequests(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a range of a dropped table is removed although transactions that began there are not finished.</summary>
    public const string BugGoesUnfinished = "dropping.goes-unfinished";

    /// <summary>Test builds only: an oversized range does not slow its writers.</summary>
    public const string BugNeverSlows = "ranges.never-slows";

    private const long TurnWaitMicrosMax = 1_000_000;

    // About what storage adds to each version, with the record of its request.
    private const int VersionOverheadBytes = 128;

    private static readonly RangeOutcome.Unsuitable s_unfinished = new("transactions that began here are not finished");

    private WriteThrottle? _throttle;
    private Term _throttledIn;
    private int _waitingForTurn;

    public void Write(Caller caller, RangeOperation.Write write)
    {
        if (replica.Requests.MustGoElsewhere(caller, write) || MustWaitForTurn(ref caller, write, write.Writes))
        {
            return;
        }

        var pending = new PendingWrite(caller, write);
        foreach (var check in write.Checks)
        {
            pending.Latch.Add(check.Key, LatchAccess.Read);
        }

        Admit(pending);
    }

    public void WriteIntents(Caller caller, RangeOperation.WriteIntents operation)
    {
        if (replica.Requests.MustGoElsewhere(caller, operation) || MustWaitForTurn(ref caller, operation, operation.Writes))
        {
            return;
        }

        if (replica.Id == SystemKeys.RangeId)
        {
            node.Reply(caller, new RangeOutcome.Unsuitable("the system range does not support transactions"));
            return;
        }

        // A transaction that has written some of its parts may finish, or large ones could keep each other from ever completing.
        var intents = replica.Data.Intents;
        if (intents.Bytes > node.Options.IntentBytesMax * (intents.Of(operation.Transaction.Id).Count > 0 ? 2 : 1))
        {
            node.Reply(caller, new RangeOutcome.Overloaded("intents of the range"));
            return;
        }

        var pending = new PendingIntentWrite(caller, operation);

        // Two copies of one request must run one after the other. The latches of shared locks do not ensure that.
        if (operation.Stage is not null || operation.Writes[0].IsSharedLock)
        {
            pending.Latch.Add(RecordLatch(operation.Transaction), LatchAccess.Write);
        }

        if (pending.LocksSwitch)
        {
            pending.Latch.Add(SwitchSteps.Latch, LatchAccess.Write);
        }

        Admit(pending);
    }

    public void CommitPipeline(Caller caller, RangeOperation.CommitPipeline operation)
    {
        if (replica.Requests.MustGoElsewhere(caller, operation)
            || MustWaitForTurn(ref caller, operation, ImmutableArray.CreateRange(operation.Commits, operation.WriteOf)))
        {
            return;
        }

        var pending = new PendingPipeline(caller, operation);
        foreach (var commit in operation.Commits)
        {
            pending.Latch.Add(RecordLatch(commit.Transaction), LatchAccess.Write);
        }

        Admit(pending);
    }

    public void NoteAborted(TransactionId attempt) => _throttle?.NoteAborted(attempt);

    public void Decide(Caller caller, RangeOperation operation)
    {
        if (replica.Requests.MustGoElsewhere(caller, operation))
        {
            return;
        }

        var pending = new PendingDecision(caller, operation);
        switch (operation)
        {
            case RangeOperation.UpdateTransactionRecord update:
                LatchFor(pending, update);
                break;
            case RangeOperation.CommitSpans commit:
                LatchFor(pending, commit.ToUpdate());
                break;
            case RangeOperation.ResolveIntents resolve:
                // Two requests at once would choose the same intents.
                TransactionRecordKey.Encode(node.Rows.Scratch, Key.Min, resolve.Id);
                pending.Latch.Add(new Key(node.Rows.Scratch.ToArray()), LatchAccess.Write);
                break;
            case RangeOperation.Finish finish:
                foreach (var update in finish.Commits)
                {
                    LatchFor(pending, update);
                }

                break;
            case RangeOperation.RefuseRequest refuse:
                pending.Latch.Add(refuse.Anchor, LatchAccess.Write);
                pending.Latch.Add(NameLatch(refuse.Anchor, refuse.Request), LatchAccess.Write);
                break;
            default:
                // Even without keys, the latch keeps the range as it is: no split comes between the evaluation and the proposal.
                break;
        }

        replica.Sequencer.Acquire(pending);
    }

    public void Fence(Caller caller, RangeOperation.Fence fence)
    {
        if (replica.Requests.MustGoElsewhere(caller, fence))
        {
            return;
        }

        if (replica.AppliedWaiters.FindMissingPart(fence.Span) is { } moved)
        {
            node.Reply(caller, moved);
        }
        else if (replica.Descriptor!.MinSchemaVersion >= fence.SchemaVersion)
        {
            node.Reply(
                caller, fence.SchemaVersion == RangeDescriptor.DroppedSchema && HoldsUnfinished() ? s_unfinished : replica.Describe());
        }
        else if (replica.Core.Propose(RangeCommand.Fence(fence.SchemaVersion), node.Clock.Mono(), out var index) == ProposeOutcome.Accepted)
        {
            replica.Evaluators.Schema.NoteProposed(fence.SchemaVersion);
            node.Turns.MarkDirty(replica);

            // A split that is in the log before the fence leaves its right half without it. The answer then names that half.
            replica.AppliedWaiters.Await(caller, index, fence.Span);
        }
        else
        {
            node.Reply(caller, replica.Lease.NotLeaseholder());
        }
    }

    // Only new data waits. Deletes, locks and the decisions of transactions add little, and others may be waiting for them. A repeated
    // write that has its record adds nothing, and must not be told that it failed.
    private bool MustWaitForTurn(ref Caller caller, RangeOperation operation, ImmutableArray<KeyWrite> writes)
    {
        if (!replica.Splits.IsOversized || PlantedBug.Is(BugNeverSlows))
        {
            _throttle = null;
            return false;
        }

        var bytes = writes.Where(DiskSpace.AddsData)
            .Sum(static write => (long)write.Bytes + VersionOverheadBytes);
        if (bytes == 0 || caller.Turn is not null
            || (operation is RangeOperation.Write { MayRepeat: true } write && replica.Evaluators.Recorded.OutcomeOf(write) is not null))
        {
            return false;
        }

        // A new leader starts a new throttle, so that the writes of earlier leaders do not delay its own.
        (_throttle, _throttledIn) = (_throttledIn == replica.Core.Term ? _throttle : null, replica.Core.Term);
        var now = node.Clock.Mono();
        var patience = _waitingForTurn < node.Options.ProposalsMax ? caller.MicrosLeft(now) / 2 : 0;
        var attempt = (operation as RangeOperation.WriteIntents)?.Transaction.Id;
        var turn = (_throttle ??= new(node.Options.OversizedBytes)).Reserve(
            bytes, (replica.Data.SizeBytes, replica.Data.BytesWritten), now, now.AddMicros(Math.Min(patience, TurnWaitMicrosMax)), attempt);
        if (turn is null)
        {
            node.Reply(caller, RangeOutcome.Overloaded.RangeTooLarge);
            return true;
        }

        caller = caller with { Turn = new(_throttle, bytes, attempt) };
        if (turn > now)
        {
            WaitForTurn(caller, operation, turn.Value);
        }

        return turn != now;
    }

    private void WaitForTurn(Caller caller, RangeOperation operation, MonoTime turn)
    {
        _waitingForTurn++;
        replica.At(turn, () =>
        {
            _waitingForTurn--;
            switch (operation)
            {
                case RangeOperation.Write write:
                    Write(caller, write);
                    break;
                case RangeOperation.WriteIntents intents:
                    WriteIntents(caller, intents);
                    break;
                default:
                    CommitPipeline(caller, (RangeOperation.CommitPipeline)operation);
                    break;
            }
        });
    }

    private void Admit(PendingChange pending)
    {
        if (replica.Proposals.Count >= node.Options.ProposalsMax)
        {
            node.Reply(pending.Caller, new RangeOutcome.Overloaded("proposals of the range"));
            return;
        }

        foreach (var update in (pending as PendingTransactionWrite)?.Cleanup?.Commits ?? [])
        {
            LatchFor(pending, update);
        }

        if (!replica.Sequencer.JoinsWaitingCopy(pending))
        {
            replica.Sequencer.Acquire(pending);
        }
    }

    private void LatchFor(LatchedRequest pending, RangeOperation.UpdateTransactionRecord update)
    {
        pending.Latch.Add(RecordLatch(update.Transaction), LatchAccess.Write);
        if (update.Request.IsSome)
        {
            pending.Latch.Add(NameLatch(update.Transaction.Anchor, update.Request), LatchAccess.Write);
        }
    }

    // Records have latches of their own, so that an update of a record does not wait for a row.
    private Key RecordLatch(TransactionTag tag)
    {
        TransactionRecordKey.Encode(node.Rows.Scratch, tag.Anchor, tag.Id);
        return new(node.Rows.Scratch.ToArray());
    }

    // The record of a request changes with intents, which hold the latch of the anchor itself, with a transaction record, and with a
    // refusal.
    private Key NameLatch(Key anchor, RequestName request)
    {
        RequestRecordKey.Encode(node.Rows.Scratch, anchor, request.Id.AsSpan());
        return new(node.Rows.Scratch.ToArray());
    }

    private bool HoldsUnfinished()
    {
        replica.RecordCleanup.Run();
        return replica.Data.Records.HasUnfinished && !PlantedBug.Is(BugGoesUnfinished);
    }
}
