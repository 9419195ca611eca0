using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Evaluates a write against the newest versions. The command that it proposes holds the result.</summary>
internal sealed class WriteEvaluator(
    IRangeView view, ILease lease, RangeData data, NodeClock clock, SchemaFence schema, RecordedRequests recorded, KeyWriteEvaluator rows)
{
    /// <summary>Test builds only: a write changes a row that is expired at the timestamp of the write.</summary>
    public const string BugWritesExpired = "expiry.writes-expired";

    private HlcTimestamp _lastWrite;

    // Writes of a global range have timestamps in the future. These increase in log order, so a regional read replica that has the newest
    // write also has all writes below it.
    private HlcTimestamp Floor => view.Descriptor.IsGlobal ? HlcTimestamp.Later(view.WriteFloor, _lastWrite) : view.WriteFloor;

    public NextStep Evaluate(PendingWrite pending)
    {
        var write = pending.Write;
        if (rows.Redirect(write.Run is null ? write.Writes : [write.Writes[0]], write.Checks) is { } redirect)
        {
            return redirect;
        }

        if ((recorded.OutcomeOf(write) ?? schema.OutdatedWriter(pending.Caller) ?? view.RefuseForSpace(write.Writes)
            ?? view.RefuseForRowLocks(pending)) is { } outcome)
        {
            return new NextStep.Answer(outcome);
        }

        if (view.LockAgainst(pending) is { } locked)
        {
            return new NextStep.AwaitLock(locked);
        }

        if (write.Run is not null)
        {
            return EvaluateRun(pending);
        }

        pending.Result = rows.Evaluate(write.Writes, write.Checks, write.IsDivisible);
        if (pending.Result.TooHeavy is { } heavy)
        {
            return new NextStep.Answer(heavy);
        }

        _lastWrite = pending.Timestamp = WriteTimestamps.Choose(pending.Result.Newest, rows.NewestRead(write.Writes), Floor, clock.Now());
        if ((write.Expiry is not null || write.Before != HlcTimestamp.Max) && !TryApplyExpiry(pending))
        {
            return new NextStep.AwaitBound(write, pending.Timestamp);
        }

        if ((pending.Result.Refusal ?? view.RefuseForLostLock(pending)) is { } refusal)
        {
            if (!write.MayRepeat || !IsAboutRequest(write, refusal))
            {
                return new NextStep.Answer(refusal);
            }

            // An earlier attempt may still arrive. The refusal is the request's outcome only once that attempt would meet it.
            pending.Refusal = refusal;
        }
        else if (!write.Checks.IsEmpty && !TryRecordChecks(write.Checks, pending.Timestamp))
        {
            return new NextStep.AwaitBound(write, pending.Timestamp);
        }

        return rows.MustWaitForClock(pending.Timestamp)
            ? new NextStep.AwaitBound(write, pending.Timestamp)
            : ProposalOf(pending);
    }

    private NextStep.Propose ProposalOf(PendingWrite pending)
    {
        var before = data.Rows.ScratchCommand.Clear();
        data.AddEarlyResolutions(before, pending.Writes);
        return before.IsEmpty ? new(CommandOf(pending)) : new(before.Encode(data.Rows.Scratch)) { Further = [CommandOf(pending)] };
    }

    // A gateway that planned several writes for a request orders them itself. So their positions are not those of the request.
    private static bool IsAboutRequest(RangeOperation.Write write, RangeOutcome.Refused refusal) =>
        !write.ChecksAreGuards || (refusal.Reason != RefusalReason.Check && write.Writes.Length == 1);

    private NextStep EvaluateRun(PendingWrite pending)
    {
        // Newer deletions may have been collected.
        var write = pending.Write;
        if (data.IsTooOld(write.Run!.KeepsAbove))
        {
            return new NextStep.Answer(new RangeOutcome.TooOld(data.Threshold));
        }

        var run = new RunEvaluation(write, view.Descriptor.Span.End, data.Rows);
        _lastWrite = pending.Timestamp = WriteTimestamps.Choose(run.Newest, rows.NewestRead(write.Writes), Floor, clock.Now());
        if (rows.MustWaitForClock(pending.Timestamp))
        {
            return new NextStep.AwaitBound(write, pending.Timestamp);
        }

        (pending.RunResult, var command) = run.Decide(pending.Timestamp, data.Rows.Scratch);
        return new NextStep.Propose(command);
    }

    // Evaluates a write again at its timestamp. Returns false if it has to wait for a new bound. The gateway decides about expired rows
    // wherever it reads them, but the timestamp of a write is known only here.
    private bool TryApplyExpiry(PendingWrite pending)
    {
        var (write, at) = (pending.Write, pending.Timestamp);
        if (PlantedBug.Is(BugWritesExpired))
        {
            return true;
        }

        if (at >= write.Before)
        {
            pending.Result = Evaluation.Nothing with { Refusal = RangeOutcome.Refused.RowExpires };
            return true;
        }

        var key = write.Writes[0].Key;
        if (write.Expiry is not { } expiry || !expiry.IsExpired(data.Find(key, HlcTimestamp.Max), at))
        {
            return true;
        }

        pending.Result = rows.Evaluate(write.Writes, write.Checks, isDivisible: false, missing: new(key, HlcTimestamp.Zero, null));
        if (pending.Result.Refusal is null)
        {
            return true;
        }

        // The refusal tells the caller that the row is expired. So it is a read: no later request, also of the next leader, is below it.
        if (at > lease.Bound)
        {
            return false;
        }

        clock.Raise(at);
        data.Reads.Record(key, at);
        return true;
    }

    // A check is a read. False if it has to wait for a new bound.
    private bool TryRecordChecks(ImmutableArray<KeyCheck> checks, HlcTimestamp at)
    {
        if (at > lease.Bound)
        {
            return false;
        }

        foreach (var check in checks)
        {
            data.Reads.Record(check.Key, at);
        }

        return true;
    }

    private byte[] CommandOf(PendingWrite pending)
    {
        var (write, buffer) = (pending.Write, data.Rows.Scratch);
        if (pending.Refusal is not null)
        {
            pending.Timestamp = clock.Now();
        }

        var outcome = pending.Refusal is { } refusal
            ? new RecordedOutcome.Refused(refusal)
            : RecordedOutcome.Executed(pending.Timestamp, pending.Result.Created, write.Answer);
        var stamp = new RequestStamp(
            write.Writes[0].Key, write.RequestId, write.BodyHash, pending.Timestamp.AddMillis(write.RetainMs), outcome.Encode());
        var operations = pending.Refusal is null ? write.Writes.Length : 0;
        RangeCommand.BeginWrite(buffer, pending.Timestamp, stamp, operations);
        for (var i = 0; i < operations; i++)
        {
            RangeCommand.AddOperation(buffer, write.Writes[i].Key, pending.Result.Values[i]);
        }

        return buffer.ToArray();
    }
}
