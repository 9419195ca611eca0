using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Leads each request through a replica: the sequencer decides when it runs, an evaluator chooses its <see cref="NextStep"/>, and this
/// class performs that step.
/// <para>
/// Why an answer is correct. Only a leader with a valid lease evaluates requests (<see cref="ILease.MayServe"/>), after it has applied its
/// own first entry. So it has applied every write that was acknowledged before its term. After the evaluation it checks the lease again,
/// with a fresh reading of the clock, so a process that was paused in between answers nothing. A write is evaluated under latches on its
/// keys, which it holds until it is applied, so no two evaluations interleave on a key. A read records its timestamp in the timestamp
/// cache, and a write takes a timestamp above that. A leader reads only up to a bound that a quorum has durably reserved, and its successor
/// starts its cache above the bound.
/// </para>
/// <para>
/// When leadership ends, every undecided write is answered as ambiguous. The caller sends it again, with the same request id, to the next
/// leader. If the log of that leader holds the write, its record gives the answer. If not, the log will never hold it.
/// </para>
/// </summary>
internal sealed class RequestRouter(Node node, RangeReplica replica) : IRequestRunner
{
    /// <summary>Test builds only: a merged range executes requests that were sent before the merge.</summary>
    public const string BugAcceptsOldRoutes = "merges.accepts-old-routes";

    private readonly ReadRequests _reads = new(node, replica);
    private readonly WriteRequests _writes = new(node, replica);

    /// <summary>True while requests wait that housekeeping must retry or drop.</summary>
    public bool HasWaiting => replica.Sequencer.HasWaitingWrites || replica.Sequencer.Parked.Count > 0
        || replica.GlobalReads.HasWaitingReads || replica.AppliedWaiters.Count > 0 || replica.Switch.Gate.HasWaiting;

    public void NoteAborted(TransactionId attempt) => _writes.NoteAborted(attempt);

    public void Handle(Caller caller, RangeOperation operation)
    {
        node.Housekeeping.Queue(replica);
        CountRequest(caller, operation);
        switch (operation)
        {
            case RangeOperation.Get get:
                _reads.Get(caller, get);
                break;
            case RangeOperation.Scan scan:
                _reads.Scan(caller, scan);
                break;
            case RangeOperation.Write write:
                _writes.Write(caller, write);
                break;
            case RangeOperation.Freshness:
                var (resolved, age) = replica.Timestamps.Resolved();
                node.Reply(caller, new RangeOutcome.Fresh(replica.Data.BelowIntents(resolved), age));
                break;
            case RangeOperation.WriteIntents intents:
                _writes.WriteIntents(caller, intents);
                break;
            case RangeOperation.CommitPipeline pipeline:
                _writes.CommitPipeline(caller, pipeline);
                break;
            case RangeOperation.LatestTimestamp:
                _reads.LatestTimestamp(caller, operation);
                break;
            case RangeOperation.TransactionalGet or RangeOperation.TransactionalScan or RangeOperation.Refresh
                or RangeOperation.FindIntents or RangeOperation.CountIntents:
                _reads.ReadForTransaction(caller, operation);
                break;
            case RangeOperation.LockRows rows:
                _reads.Lock(caller, rows);
                break;
            case RangeOperation.CheckLocks check:
                replica.Locks.Check(caller, check);
                break;
            case RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.RefuseRequest
                or RangeOperation.CommitSpans or RangeOperation.ResolveIntents or RangeOperation.ResolveAnnounced
                or RangeOperation.ReportProgress or RangeOperation.AskProgress:
                _writes.Decide(caller, operation);
                break;
            case RangeOperation.Fence fence:
                _writes.Fence(caller, fence);
                break;
            default:
                HandleAboutRange(caller, operation);
                break;
        }
    }

    // A leader that cannot serve yet waits for its first entry or for heartbeats. It will serve within a round trip, or step down. Waiting
    // for that here is faster than asking other nodes. A leader that hears no majority says so at once.
    public bool MustGoElsewhere(Caller caller, RangeOperation operation)
    {
        if (replica.Descriptor is null)
        {
            node.Reply(caller, new RangeOutcome.NoReplica());
            return true;
        }

        if (replica.MergeOffers.RefusesAsFrozen(operation))
        {
            node.Reply(caller, new RangeOutcome.NotLeaseholder(NodeId.None, false, false, replica.Descriptor));
            return true;
        }

        if (replica.MayServe())
        {
            return replica.Locks.MustAwaitHandover(caller, operation);
        }

        if (replica.GlobalReads.TryServe(caller, operation))
        {
            return true;
        }

        if (replica.Lease.LeadsSoon && replica.Sequencer.Parked.HasRoom && !replica.Lease.KnowsNoQuorum())
        {
            replica.Sequencer.Parked.Add(caller, operation);
        }
        else
        {
            node.Reply(caller, replica.Lease.NotLeaseholder());
        }

        return true;
    }

    /// <summary>The outcome if the lease is still valid. So a process that was paused during an evaluation answers nothing.</summary>
    public RangeOutcome IfLeased(RangeOutcome outcome) => replica.MayServe() ? outcome : replica.Lease.NotLeaseholder();

    /// <summary>Continues requests that waited for the end of a turn, when storage shows what was applied.</summary>
    public void ServeAfterTurn()
    {
        if (!replica.WasStopped)
        {
            replica.Sequencer.WakeUnlocked();
            replica.Sequencer.Parked.Serve();
            replica.GlobalReads.ServeWaitingReads();
            replica.Switch.Gate.ServeAfterTurn();
        }
    }

    /// <summary>Drops requests whose callers no longer wait, and retries those that wait for a lease or a bound.</summary>
    public void RetryWaiting()
    {
        replica.Sequencer.Parked.Serve();
        replica.Sequencer.DropExpired();
        replica.GlobalReads.ServeWaitingReads();
        replica.AppliedWaiters.DropExpired();
        replica.Switch.Gate.Retry();
    }

    /// <summary>Answers all requests when leadership ends.</summary>
    public void Abandon()
    {
        replica.Sequencer.RefuseWaiting();
        replica.Evaluators.Records.ForgetRemovals();
        replica.Proposals.Abandon();
        replica.Sequencer.Parked.Refuse();
        replica.Switch.Gate.Refuse();
        replica.Sequencer.Latches.RunGranted();
    }

    // See RangeOperation.Routed.
    RangeOutcome? IRequestRunner.RefuseOldRoute(LatchedRequest request) =>
        request.Caller.Generation < replica.Descriptor!.MergeGeneration
        && request is PendingChange or PendingSplit or PendingRead { Operation: RangeOperation.LatestTimestamp }
        && !PlantedBug.Is(BugAcceptsOldRoutes)
            ? new RangeOutcome.Moved([replica.Descriptor])
            : null;

    void IRequestRunner.Run(LatchedRequest request)
    {
        switch (request)
        {
            case PendingSplit split:
                replica.Splits.Run(split);
                break;
            case PendingMerge merge:
                replica.Merges.Run(merge);
                break;
            case PendingSwitch change:
                Perform(change, replica.Switch.Steps.Evaluate(change));
                break;
            case var _ when replica.Data.Prepared.AreInTheWay && OperationOf(request) is { } stopped && replica.Switch.Gate.Stops(stopped):
                replica.Switch.Gate.Hold(request.Caller, stopped);
                replica.Sequencer.Release(request);
                break;
            case PendingRead read when node.IncomingRequests.Operations.TryPostpone(replica, read):
                break;
            default:
                Perform(request, replica.Evaluators.Evaluate(request));
                break;
        }
    }

    void IRequestRunner.Watch(TransactionTag transaction, bool mustEnd)
    {
        replica.Announced.NoteAwaited(transaction.Id);
        replica.Transactions.Watch(transaction, mustEnd);
    }

    void IRequestRunner.Push(TransactionTag transaction) => replica.Transactions.Push(transaction);

    private static RangeOperation? OperationOf(LatchedRequest request) => request switch
    {
        PendingRead read => read.Operation,
        PendingWrite write => write.Write,
        PendingIntentWrite intents => intents.Operation,
        PendingPipeline pipeline => pipeline.Operation,
        _ => null,
    };

    // These requests concern the range as a whole, and none of its keys.
    private void HandleAboutRange(Caller caller, RangeOperation operation)
    {
        switch (operation)
        {
            case RangeOperation.Split split:
                replica.Splits.Handle(caller, split);
                break;
            case RangeOperation.Freeze freeze:
                replica.MergeOffers.HandleFreeze(caller, freeze);
                break;
            case RangeOperation.TransferLeader transfer:
                replica.Placement.HandleTransfer(caller, transfer);
                break;
            case RangeOperation.Reconfigure change:
                replica.Placement.HandleReconfigure(caller, change);
                break;
            case RangeOperation.AwaitApplied wait:
                replica.AppliedWaiters.Await(caller, wait.Index, null);
                break;
            case RangeOperation.EstimateRows or RangeOperation.SampleRows or RangeOperation.OutdateSamples:
                new EstimateRequests(node, replica).Handle(caller, operation);
                break;
            case RangeOperation.Digest digest:
                node.Reply(caller, DigestRead.Begin(replica, digest, node.Options.WorkLimits));
                break;
            case RangeOperation.ReadHistory history:
                HistoryRead.Handle(node, replica, caller, history);
                break;
            case RangeOperation.Erase erase:
                new RangeErasure(node, replica).Handle(caller, erase);
                break;
            case RangeOperation.Switch step:
                replica.Switch.Handle(caller, step);
                break;
            case RangeOperation.Status:
                node.Reply(caller, replica.Describe());
                break;
            default:
                node.Reply(caller, new RangeOutcome.Unsuitable($"this node does not know the operation {operation.GetType().Name}"));
                break;
        }
    }

    private void Perform(LatchedRequest request, NextStep step)
    {
        var sequencer = replica.Sequencer;
        switch (step)
        {
            case NextStep.Propose propose:
                replica.Proposals.TryPropose(request, propose.Command, propose.Further.AsSpan());
                break;
            case NextStep.Answer { Outcome: RangeOutcome.Claimed claimed } when request is PendingDecision:
                // The claim may be an intent, which only this range can resolve.
                replica.Transactions.Watch(claimed.By, mustEnd: false);
                sequencer.Finish(request, IfLeased(claimed));
                break;
            case NextStep.Answer answer:
                if (request is PendingRead read)
                {
                    LoadMeter.CountAnswer(node, replica, read.Caller, read.Operation, answer.Outcome);
                }

                sequencer.Finish(request, IfLeased(answer.Outcome));
                break;
            case NextStep.Redirect redirect:
                sequencer.Finish(request, redirect.Outcome);
                break;
            case NextStep.RefuseCheck refuse:
                sequencer.NoteRefused((PendingIntentWrite)request);
                sequencer.Finish(request, IfLeased(refuse.Refusal));
                break;
            case NextStep.AwaitLock wait:
                replica.Announced.DetachCleanup(request);
                sequencer.AwaitLock((PendingChange)request, wait.Key);
                break;
            case NextStep.AwaitIntent wait when replica.Transactions.RefusalOf((PendingRead)request, wait.Intent) is { } refusal:
                sequencer.Finish(request, refusal);
                break;
            case NextStep.AwaitIntent wait:
                sequencer.AwaitIntent((PendingRead)request, wait.Intent);
                break;
            case NextStep.AwaitBound wait:
                sequencer.AwaitBound(request, wait.Operation, wait.Bound);
                break;
            case NextStep.Restart restart:
                sequencer.Release(request);
                Handle(request.Caller, restart.Operation);
                break;
            default:
                Invariant.Fail($"a step of type {step.GetType().Name}");
                break;
        }
    }

    private void CountRequest(Caller caller, RangeOperation operation)
    {
        if (replica.Core.IsLeader)
        {
            node.Reporter.Count(replica);
            replica.Placement.CountUser(caller, operation);
            LoadMeter.CountRequest(node, replica, caller, operation);
        }
    }
}
