using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// How requests arrive, wait and are answered.
internal sealed partial class RangeReplica
{
    private readonly LatchTable _latches;
    private readonly Dictionary<long, LatchedRequest> _proposed = [];
    private readonly Dictionary<Key, HlcTimestamp> _inFlight = [];
    private readonly List<LatchRequest> _granted = [];
    private bool _runningGranted;
    private readonly List<(Caller Caller, RangeOperation Operation)> _parked = [];
    private readonly List<(LogIndex Index, Caller Caller, KeySpan? All)> _appliedWaiters = [];
    private readonly TimestampCache _reads = new(65_536, 16 << 20, HlcTimestamp.Zero);

    public void Handle(Caller caller, RangeOperation operation)
    {
        _node.QueueHousekeeping(this);
        CountRequest(operation);
        switch (operation)
        {
            case RangeOperation.Get get:
                HandleGet(caller, get);
                break;
            case RangeOperation.Scan scan:
                HandleScan(caller, scan);
                break;
            case RangeOperation.Write write:
                HandleWrite(caller, write);
                break;
            case RangeOperation.Freshness:
                var (resolved, age) = Resolved();
                _node.Reply(caller, new RangeOutcome.Fresh(BelowIntents(resolved), age));
                break;
            case RangeOperation.WriteIntents intents:
                HandleWriteIntents(caller, intents);
                break;
            case RangeOperation.LatestTimestamp:
                if (!MustGoElsewhere(caller, operation))
                {
                    Acquire(new PendingRead(caller, operation));
                }

                break;
            case RangeOperation.TransactionalGet or RangeOperation.TransactionalScan or RangeOperation.Refresh
                or RangeOperation.FindIntents:
                HandleTransactionRead(caller, operation);
                break;
            case RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.RefuseRequest:
                HandleDecision(caller, operation);
                break;
            case RangeOperation.Fence fence:
                HandleFence(caller, fence);
                break;
            case RangeOperation.Split split:
                HandleSplit(caller, split);
                break;
            case RangeOperation.Freeze freeze:
                HandleFreeze(caller, freeze);
                break;
            case RangeOperation.TransferLeader transfer:
                HandleTransfer(caller, transfer);
                break;
            case RangeOperation.Reconfigure change:
                HandleReconfigure(caller, change);
                break;
            case RangeOperation.AwaitApplied wait:
                HandleAwaitApplied(caller, wait.Index, null);
                break;
            case RangeOperation.EstimateRows estimate:
                HandleEstimate(caller, estimate);
                break;
            case RangeOperation.Status:
                _node.Reply(caller, Describe());
                break;
            default:
                _node.Reply(caller, new RangeOutcome.Unsuitable($"this node does not know the operation {operation.GetType().Name}"));
                break;
        }
    }

    private void CountRequest(RangeOperation operation)
    {
        if (_core.IsLeader)
        {
            _node.Counters.LeaderRequests++;
            if (_load.Count())
            {
                SampleLoad(operation);
            }
        }
    }

    /// <summary>Drops requests whose callers no longer wait, and retries those that wait for a lease or a bound.</summary>
    public void RetryWaitingRequests()
    {
        if (_parked.Count > 0)
        {
            ServeParked();
        }

        if (_locks.Waiting > 0 || _waitingReads.Count > 0)
        {
            DropExpiredWaiters();
        }

        ServeAwaitingLog();

        if (_appliedWaiters.Count > 0)
        {
            var now = _node.Clock.Mono();
            _appliedWaiters.RemoveAll(waiter => waiter.Caller.Deadline < now);
        }
    }

    /// <summary>Describes the leadership of this replica, for people who search for a fault.</summary>
    public string DescribeLeadership() =>
        $"{(MayServe() ? "serves" : "does not serve")}, lease until {_core.LeaseUntil(_node.Clock.Mono()).Micros} of "
        + $"{_node.Clock.Mono().Micros} us, bound {_core.Bound}, clock {_node.Clock.Peek()}, {_parked.Count} parked, "
        + $"{_latches.Active} latches held, {_latches.Waiting} waiting, {_intents.Count} intents, "
        + $"{_locks.Waiting + _waitingReads.Values.Sum(static reads => reads.Count)} waiting for them, "
        + $"{_records.Count} transaction records";

    private RangeOutcome.Described Describe() => Describe(Descriptor is { } descriptor ? [descriptor] : []);

    private RangeOutcome.Described Describe(ImmutableArray<RangeDescriptor> descriptors) =>
        new(descriptors, _core.Leader, _core.Term, _applied, _sizeBytes);

    // A leader that cannot serve yet waits for its first entry or for heartbeats. It will serve within a round trip, or step down. Waiting
    // for that here is faster than asking other nodes. A leader that hears no majority says so at once.
    private bool MustGoElsewhere(Caller caller, RangeOperation operation)
    {
        if (Descriptor is null)
        {
            _node.Reply(caller, new RangeOutcome.NoReplica());
            return true;
        }

        if (RefusesAsFrozen(operation))
        {
            _node.Reply(caller, new RangeOutcome.NotLeaseholder(NodeId.None, false, false, Descriptor));
            return true;
        }

        if (_core.MayServe(_node.Clock.Mono()))
        {
            return false;
        }

        if (TryServeGlobalRead(caller, operation))
        {
            return true;
        }

        if (LeadsSoon && _parked.Count < _node.Options.ParkedMax && !KnowsNoQuorum())
        {
            _parked.Add((caller, operation));
        }
        else
        {
            _node.Reply(caller, NotLeaseholder(false));
        }

        return true;
    }

    // A candidate knows within a round trip whether it leads.
    private bool LeadsSoon => _core.Role == ReplicaRole.Candidate || (_core.IsLeader && !_core.IsTransferring);

    private RangeOutcome.NotLeaseholder NotLeaseholder(bool ambiguous) =>
        new(_core.IsTransferring ? NodeId.None : _core.Leader, ambiguous, KnowsNoQuorum(), Descriptor);

    private bool KnowsNoQuorum()
    {
        var now = _node.Clock.Mono();
        return Descriptor is { Configuration: var configuration }
            && configuration.IsMember(_node.Id)
            && (!HearsMajority(configuration.Voters, now) || (configuration.IsJoint && !HearsMajority(configuration.OutgoingVoters, now)));
    }

    private bool HearsMajority(ImmutableArray<NodeId> voters, MonoTime now)
    {
        var heard = 0;
        foreach (var voter in voters)
        {
            // A node that has just started has not heard the others yet. That does not mean that they are lost.
            heard += voter == _node.Id || _node.Liveness.Hears(voter, now)
                || (now < _startGraceEnds && _node.LastHeardMicros(voter) is null) ? 1 : 0;
        }

        return heard > voters.Length / 2;
    }

    /// <summary>Retries requests that wait for a lease or a bound. Never call it inside a turn.</summary>
    public void ServeParked()
    {
        if (_parked.Count == 0
            || (LeadsSoon && !_core.MayServe(_node.Clock.Mono()) && !AnyParkedExpired() && !KnowsNoQuorum()))
        {
            return;
        }

        var now = _node.Clock.Mono();
        var parked = _parked.ToArray();
        _parked.Clear();
        foreach (var (caller, operation) in parked)
        {
            if (caller.Deadline >= now)
            {
                Handle(caller, operation);
            }
        }
    }

    private void RefuseParked()
    {
        foreach (var (caller, _) in _parked)
        {
            _node.Reply(caller, NotLeaseholder(false));
        }

        _parked.Clear();
    }

    private bool AnyParkedExpired()
    {
        var now = _node.Clock.Mono();
        foreach (var (caller, _) in _parked)
        {
            if (caller.Deadline < now)
            {
                return true;
            }
        }

        return false;
    }

    private void Acquire(LatchedRequest request)
    {
        request.Latch.Tag = request;
        AssignPosition(request);
        switch (_latches.Acquire(request.Latch))
        {
            case LatchOutcome.Granted:
                Run(request);
                break;
            case LatchOutcome.Overloaded:
                Forget(request);
                _node.Reply(request.Caller, new RangeOutcome.Overloaded("latch waiters of the range"));
                WakeNext();
                break;
            default:
                break;
        }
    }

    private void Run(LatchedRequest request)
    {
        if (WasRoutedBeforeMerge(request))
        {
            Finish(request, new RangeOutcome.Moved([Descriptor!]));
        }
        else if (JoinsWaitingCopy(request))
        {
            ReleaseLatches(request);
        }
        else
        {
            request.Run(this);
        }
    }

    // Ends a request here. It is done, or starts again.
    private void Release(LatchedRequest request)
    {
        Forget(request);
        ReleaseLatches(request);
    }

    // Releases the latches of a request, so that others can continue.
    private void ReleaseLatches(LatchedRequest request)
    {
        if (request.Latch.State == LatchState.Held)
        {
            _latches.Release(request.Latch, _granted);
            RunGranted();
        }

        WakeNext();
    }

    // Runs all requests in one loop, without recursion: a request that finishes at once grants latches to the next.
    private void RunGranted()
    {
        if (_runningGranted)
        {
            return;
        }

        _runningGranted = true;
        for (var i = 0; i < _granted.Count; i++)
        {
            Run((LatchedRequest)_granted[i].Tag!);
        }

        _granted.Clear();
        _runningGranted = false;
    }

    private void Finish(LatchedRequest request, RangeOutcome outcome)
    {
        _node.Reply(request.Caller, outcome);
        Release(request);
    }

    // Called when leadership ends. Requests that wait for latches were certainly not executed. Proposed ones may still be.
    private void AbandonRequests()
    {
        var cancelled = new List<LatchRequest>();
        _latches.CancelWaiting(cancelled);
        foreach (var latch in cancelled)
        {
            _node.Reply(((LatchedRequest)latch.Tag!).Caller, NotLeaseholder(false));
        }

        _haveWaited.Clear();
        _refused.Clear();

        // The others wait for latches, or are proposed.
        foreach (var request in _locks.TakeAll().Where(static request => request.BlockedOn is not null))
        {
            _node.Reply(request.Caller, NotLeaseholder(false));
        }

        TakeWaitingReads().ForEach(read => _node.Reply(read.Caller, NotLeaseholder(false)));

        _recordsToRemove.Clear();

        var proposed = _proposed.OrderBy(pair => pair.Key).Select(pair => pair.Value).ToArray();
        _proposed.Clear();
        _inFlight.Clear();
        foreach (var request in proposed)
        {
            (request as PendingWrite)?.Replication.End(_node.Time, "abandoned", true);
            _node.Reply(request.Caller, NotLeaseholder(!PlantedBug.Is("engine.ambiguous-as-failed")));
            if (request.Latch.State == LatchState.Held)
            {
                _latches.Release(request.Latch, _granted);
            }
        }

        RefuseParked();
        RunGranted();
    }

    // The range may have been split meanwhile. A caller that needs all of a span then learns where the rest is.
    private void HandleAwaitApplied(Caller caller, LogIndex index, KeySpan? all)
    {
        if (_applied >= index)
        {
            _node.Reply(caller, DescribeFor(all));
        }
        else if (_appliedWaiters.Count < _node.Options.ParkedMax)
        {
            _appliedWaiters.Add((index, caller, all));
        }
        else
        {
            _node.Reply(caller, new RangeOutcome.Overloaded("waiters for an applied index"));
        }
    }

    private RangeOutcome DescribeFor(KeySpan? all) => all is { } span && FindMissingPart(span) is { } moved ? moved : Describe();

    // Null when the range has all of the span.
    private RangeOutcome.Moved? FindMissingPart(KeySpan span)
    {
        var here = Descriptor!.Span;
        return span.Intersect(here) == span ? null : _node.MovedFrom(this, here.Contains(span.Start) ? here.End : span.Start);
    }

    private void WakeAppliedWaiters()
    {
        for (var i = _appliedWaiters.Count - 1; i >= 0; i--)
        {
            if (_appliedWaiters[i].Index <= _applied)
            {
                _node.ReplyAfterTurn(_appliedWaiters[i].Caller, DescribeFor(_appliedWaiters[i].All));
                _appliedWaiters.RemoveAt(i);
            }
        }
    }
}
