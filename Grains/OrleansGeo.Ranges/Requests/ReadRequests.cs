using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Admits reads: answers those at a resolved timestamp on any replica, and latches the others at the leaseholder.</summary>
internal sealed class ReadRequests(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a search for intents does not see a shared lock that is on its way into the log.</summary>
    public const string BugLooksPastHolds = "transactions.looks-past-holds";

    /// <summary>Test builds only: a row is read although an earlier holder of its lock is still committing.</summary>
    public const string BugReadsBehindOffer = "pipelines.reads-behind-offer";

    public void Get(Caller caller, RangeOperation.Get get)
    {
        if (get.At is { } at && TryServeLocally(caller, get, at, get.LocalOnly))
        {
            return;
        }

        if (replica.Requests.MustGoElsewhere(caller, get))
        {
            return;
        }

        if (get.At is null && get.Keys.Length == 1 && !replica.Switch.Gate.Stops(get))
        {
            ReadOne(caller, get);
            return;
        }

        // While no other request has latches, one for the whole span is granted at once, and is cheaper than one for each key.
        var pending = new PendingRead(caller, get);
        if (get.Keys.Length >= ReadEvaluator.ManyKeys && replica.Sequencer.Latches.Active == 0)
        {
            pending.Latch.Add(replica.Descriptor!.Span, LatchAccess.Read);
        }
        else
        {
            foreach (var key in get.Keys)
            {
                pending.Latch.Add(key, LatchAccess.Read);
            }
        }

        pending.Latch.ReadAtOrBelow = get.At;
        replica.Sequencer.Acquire(pending);
    }

    public void Scan(Caller caller, RangeOperation.Scan scan)
    {
        if (scan.At is { } at && TryServeLocally(caller, scan, at, scan.LocalOnly))
        {
            return;
        }

        if (replica.Requests.MustGoElsewhere(caller, scan))
        {
            return;
        }

        var pending = new PendingRead(caller, scan);
        pending.Latch.Add(scan.Span, LatchAccess.Read);
        pending.Latch.ReadAtOrBelow = scan.At;
        replica.Sequencer.Acquire(pending);
    }

    public void ReadForTransaction(Caller caller, RangeOperation operation)
    {
        if (replica.Requests.MustGoElsewhere(caller, operation))
        {
            return;
        }

        // A shared lock takes read latches, so that it lets other reads pass. A search for intents takes write latches, so that it waits
        // for a shared lock that is on its way into the log: a transaction whose lock was not found is aborted.
        var access = operation.IsSearchForIntents && !PlantedBug.Is(BugLooksPastHolds) ? LatchAccess.Write : LatchAccess.Read;
        var pending = new PendingRead(caller, operation);
        foreach (var key in ReadOperations.KeysOf(operation))
        {
            pending.Latch.Add(key, access);
        }

        foreach (var span in ReadOperations.SpansOf(operation))
        {
            pending.Latch.Add(span, access);
        }

        replica.Sequencer.Acquire(pending);
    }

    public void LatestTimestamp(Caller caller, RangeOperation operation)
    {
        if (!replica.Requests.MustGoElsewhere(caller, operation))
        {
            replica.Sequencer.Acquire(new PendingRead(caller, operation));
        }
    }

    // The read waits for the writes that were evaluated before the lock, and for their intents. No others can follow.
    public void Lock(Caller caller, RangeOperation.LockRows request)
    {
        if (replica.Requests.MustGoElsewhere(caller, request))
        {
            return;
        }

        var get = new RangeOperation.TransactionalGet(request.Keys, request.ReadAt ?? HlcTimestamp.Zero, HlcTimestamp.Max);
        if (replica.Evaluators.Reads.OutOfRange(get) is { } moved)
        {
            node.Reply(caller, moved);
        }
        else if (replica.Switch.Pause.Holds(request) || replica.Switch.Gate.Stops(request))
        {
            replica.Switch.Gate.Hold(caller, request);
        }
        else if (!replica.Locks.MustLogDrops(caller, request) && node.IncomingRequests.RowLocks.TryLock(replica.Id, caller, request))
        {
            var grant = replica.Locks.Grant(request);
            if (node.IncomingRequests.RowLocks.IsBehindOffer(request) && !PlantedBug.Is(BugReadsBehindOffer))
            {
                node.Reply(caller, replica.Evaluators.Schema.OutdatedReader(caller, get) as RangeOutcome
                    ?? new RangeOutcome.LockPassed(grant!));
            }
            else if (request.ReadAt is null)
            {
                node.Reply(caller, new RangeOutcome.ConditionChecked(true));
            }
            else
            {
                ReadForTransaction(caller with { Grant = grant }, get);
            }
        }
    }

    // It takes a latch only to wait for an intent.
    private void ReadOne(Caller caller, RangeOperation.Get get)
    {
        switch (replica.Evaluators.Reads.EvaluateOne(caller, get, replica.Proposals.UndecidedOn(get.Keys[0])))
        {
            case NextStep.Answer answer:
                node.Reply(caller, replica.Requests.IfLeased(answer.Outcome));
                break;
            case NextStep.Redirect redirect:
                node.Reply(caller, redirect.Outcome);
                break;
            case NextStep.AwaitBound wait:
                replica.Sequencer.Parked.AwaitBound(caller, get, wait.Bound);
                break;
            case NextStep.AwaitIntent:
                var pending = new PendingRead(caller, get);
                pending.Latch.Add(get.Keys[0], LatchAccess.Read);
                replica.Sequencer.Acquire(pending);
                break;
            case var other:
                Invariant.Fail($"a read of one key has a step of type {other.GetType().Name}");
                break;
        }
    }

    private bool TryServeLocally(Caller caller, RangeOperation operation, HlcTimestamp at, bool localOnly)
    {
        if (replica.Descriptor is null || replica.Core.IsLogOnly)
        {
            node.Reply(caller, new RangeOutcome.NoReplica());
            return true;
        }

        if (replica.Data.IsTooOld(at))
        {
            node.Reply(caller, new RangeOutcome.TooOld(replica.Data.Threshold));
            return true;
        }

        var (resolved, _) = replica.Timestamps.Resolved();
        if (at <= resolved && (replica.Data.Intents.Count == 0 || replica.Data.FirstLock(operation, at) is null)
            && !replica.Switch.Gate.Stops(operation))
        {
            var refusal = replica.Evaluators.Reads.OutOfRange(operation) as RangeOutcome
                ?? replica.Evaluators.Schema.OutdatedReader(caller, operation);
            if (refusal is null && operation is RangeOperation.Scan { ChangesAfter: not null, IsBulk: false } scan
                && replica.Evaluators.Reads.Refuse(scan) is null)
            {
                replica.Changes.Answer(caller, scan, at);
            }
            else
            {
                var answer = refusal ?? replica.Evaluators.Reads.Read(operation, at, false, false);
                LoadMeter.CountAnswer(node, replica, caller, operation, answer);
                node.Reply(caller, answer);
            }

            return true;
        }

        if (localOnly)
        {
            node.Reply(caller, new RangeOutcome.TooFresh(replica.Data.BelowIntents(resolved)));
            return true;
        }

        return false;
    }
}
