using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Decides when a request of the leaseholder runs. A request first waits for latches on its keys. Requests that meet intents of other
/// transactions release their latches and wait.
/// <para>
/// A write waits in the queues of all its keys at once, ordered by when it began, and stays there until it is done. So no write that began
/// later takes one of its keys while it waits for another, and a write over many busy keys gets its turn.
/// </para>
/// <para>
/// A read waits in no queue, and no write waits for it. When it meets the first intent it fixes its timestamp and records it in the
/// timestamp cache. So later intents lie above it, and it waits only for intents that were there when it came. One of these may be
/// committed above the read's timestamp, and may have been acknowledged before the read began: then the read moves up to that commit.
/// </para>
/// <para>
/// A request may wait for longer than its caller waits for one answer. A copy of a waiting request joins it, and gets its answer. A request
/// whose caller has just given up keeps its position for a while. So a caller that asks again does not lose its position.
/// </para>
/// </summary>
internal sealed class RequestSequencer
{
    /// <summary>Test builds only: a write over several keys waits in the queue of one key at a time.</summary>
    public const string BugOneQueue = "transactions.one-queue";

    private const long PlaceKeptMs = 2_000;

    private readonly IReplicaHost _host;
    private readonly ILease _lease;
    private readonly RangeData _data;
    private readonly IRequestRunner _runner;
    private readonly KeptPositions _kept;
    private readonly WaitingReads _waitingReads = new();
    private readonly ImpatientScans _scans;
    private readonly LockQueues<PendingChange> _locks;
    private readonly Dictionary<Key, LatchedRequest> _haveWaited = [];
    private readonly Queue<Key> _unlocked = new();
    private bool _isWaking;
    private bool _wakesAllWaiters;
    private long _arrivals;

    public RequestSequencer(IReplicaHost host, ILease lease, RangeData data, IRequestRunner runner)
    {
        (_host, _lease, _data, _runner) = (host, lease, data, runner);
        Latches = new(host.Options.LatchWaitersMax, Run);
        _locks = new(host.Options.LatchWaitersMax);
        _kept = new(host, _locks, _unlocked, WakeNext);
        _scans = new(host, data, _waitingReads, runner);
        Parked = new(host, lease, runner);
    }

    public RequestLatches Latches { get; }

    public ParkedRequests Parked { get; }

    public bool HasWaitingWrites => _locks.Waiting > 0;

    /// <summary>True if no request holds a latch or waits for a lock.</summary>
    public bool IsIdle => Latches.Active == 0 && _locks.Waiting == 0 && _waitingReads.Count == 0;

    public void Acquire(LatchedRequest request)
    {
        AssignPosition(request);
        switch (Latches.Acquire(request))
        {
            case LatchOutcome.Granted:
                Run(request);
                break;
            case LatchOutcome.Overloaded:
                Forget(request);
                _host.Reply(request.Caller, new RangeOutcome.Overloaded("latch waiters of the range"));
                WakeNext();
                break;
            default:
                break;
        }
    }

    // True if a copy of the request has waited and is not done. The waiting request then answers this caller, too.
    public bool JoinsWaitingCopy(LatchedRequest request)
    {
        if (_haveWaited.Count == 0 || request.Identity is not { } identity || !_haveWaited.TryGetValue(identity, out var waiting)
            || waiting == request)
        {
            return false;
        }

        waiting.AnswerCopy(request);
        return true;
    }

    public void Finish(LatchedRequest request, RangeOutcome outcome)
    {
        _host.Reply(request.Caller, outcome);
        Release(request);
    }

    // Ends a request here. It is done, or starts again.
    public void Release(LatchedRequest request)
    {
        Forget(request);
        ReleaseLatches(request);
    }

    // The first key that another transaction has locked, or that a request waits for which began earlier.
    public Key? LockAgainst(PendingChange request)
    {
        if (_data.Intents.Count == 0 && _locks.Waiting == 0)
        {
            return null;
        }

        var self = (request as PendingIntentWrite)?.Operation.Transaction.Id;
        foreach (var write in request.Writes)
        {
            // A transaction that already has the key has sent its request again, and waits behind no other request. Nor does one with
            // row locks, because the requests before it may be waiting for these.
            if (IntentAgainst(request, write.Key, write.IsSharedLock) is not null
                || (_locks.IsBehind(write.Key, request.Position, write.IsSharedLock) && request.Caller.LockOwner == default
                    && (self is not { } id || _data.Intents.Find(write.Key, id) is null)))
            {
                return write.Key;
            }
        }

        foreach (var check in request.Checks)
        {
            if (IntentAgainst(request, check.Key, isShared: true) is not null)
            {
                return check.Key;
            }
        }

        return null;
    }

    public void AwaitLock(PendingChange request, Key locked)
    {
        if (PlantedBug.Is(BugOneQueue))
        {
            _locks.Leave(request.Position, request, _unlocked);
        }

        TakeKeptPosition(request);
        if (!_locks.TryEnter(request.Position, request, PlantedBug.Is(BugOneQueue) ? [new(locked, false)] : request.LockNeeds()))
        {
            Finish(request, new RangeOutcome.Overloaded("requests waiting for locks of the range"));
            return;
        }

        _haveWaited[request.Identity!.Value] = request;
        (request.HasWaited, request.BlockedOn) = (true, locked);
        ReleaseLatches(request);
        _host.QueueHousekeeping();
        foreach (var write in request.Writes)
        {
            WatchLockOwner(request, write.Key, write.IsSharedLock);
        }

        foreach (var check in request.Checks)
        {
            WatchLockOwner(request, check.Key, isShared: true);
        }
    }

    /// <summary>Makes a read wait for an intent. Its timestamp is fixed in <see cref="PendingRead.Start"/>.</summary>
    public void AwaitIntent(PendingRead read, Intent intent)
    {
        var highest = ReadOperations.HighestOf(read.Operation, read.Start!.Latest);
        if (highest > _lease.Bound)
        {
            AwaitBound(read, read.Operation, highest);
            return;
        }

        if (_waitingReads.Count >= _host.Options.LatchWaitersMax)
        {
            Finish(read, new RangeOutcome.Overloaded("reads waiting for locks of the range"));
            return;
        }

        // From now on, new intents lie above the read.
        foreach (var span in read.Start.Spans)
        {
            _data.Reads.Record(span, highest);
        }

        _waitingReads.Add(intent.Key, read);
        _scans.NoteWaiting(read);
        ReleaseLatches(read);
        _host.QueueHousekeeping();
        _runner.Watch(intent.By, mustEnd: false);
    }

    /// <summary>Ends a request here, and starts its operation again when the bound has moved.</summary>
    public void AwaitBound(LatchedRequest request, RangeOperation operation, HlcTimestamp bound)
    {
        Release(request);
        Parked.AwaitBound(request.Caller, operation, bound);
    }

    /// <inheritdoc cref="KeptPositions.NoteRefused"/>
    public void NoteRefused(PendingIntentWrite request) => _kept.NoteRefused(request);

    /// <summary>Notes that an intent was decided. The requests that wait for it continue at <see cref="WakeUnlocked"/>.</summary>
    public void NoteResolved(Intent intent, HlcTimestamp? commit)
    {
        if (commit is { } at)
        {
            if (!intent.IsSharedLock)
            {
                _waitingReads.Raise(intent, at);
            }

            _kept.Drop(intent.By);
        }

        _unlocked.Enqueue(intent.Key);
    }

    /// <summary>Continues the scans that need not wait for a transaction, because it commits above a timestamp.</summary>
    public void NotePushed(TransactionId id, HlcTimestamp above)
    {
        _data.Intents.NotePushed(id, above);
        Array.ForEach(_waitingReads.Keys(), _unlocked.Enqueue);
        WakeNext();
    }

    /// <summary>Notes that the range was split. All waiting requests continue at <see cref="WakeUnlocked"/>.</summary>
    public void NoteSplit() => _wakesAllWaiters = true;

    /// <summary>Continues the requests whose keys became free. Call it when storage shows what was applied.</summary>
    public void WakeUnlocked()
    {
        if (_wakesAllWaiters)
        {
            _wakesAllWaiters = false;
            WakeAll();
        }

        WakeNext();
    }

    // True if a request that began earlier waits for an intent of the transaction.
    public bool IsWounded(TransactionTag held) => _locks.Waiting > 0
        && _data.Intents.Of(held.Id).SelectMany(_locks.For)
            .Any(request => request.BlockedOn is not null && WoundWait.Wounds(request, held));

    /// <summary>Ends the requests that wait for a lock although their callers have given up.</summary>
    public void DropExpired()
    {
        if (_locks.Waiting == 0 && _waitingReads.Count == 0)
        {
            return;
        }

        foreach (var request in _locks.All.Where(request => request.BlockedOn is not null && HasGivenUp(request)).ToArray())
        {
            Expire(request);
        }

        // An answer may bring the next read at once. So remove all expired reads before the first is answered.
        _waitingReads.TakeAll(HasGivenUp).ForEach(Expire);
        WakeNext();
    }

    /// <summary>Answers the requests that wait for latches or locks, when leadership ends. They were certainly not executed.</summary>
    public void RefuseWaiting()
    {
        Latches.TakeWaiting().ForEach(Refuse);
        _haveWaited.Clear();
        _kept.Clear();

        // The others wait for latches, or are proposed.
        foreach (var request in _locks.TakeAll().Where(static request => request.BlockedOn is not null))
        {
            Refuse(request);
        }

        _waitingReads.TakeAll(static _ => true).ForEach(Refuse);

        void Refuse(LatchedRequest request) => _host.Reply(request.Caller, _lease.NotLeaseholder());
    }

    public override string ToString() => $"{Parked.Count} parked, {Latches.Active} latches held, {Latches.Waiting} waiting, "
        + $"{_locks.Waiting + _waitingReads.Count} waiting for intents";

    private void Run(LatchedRequest request)
    {
        if (_runner.RefuseOldRoute(request) is { } moved)
        {
            Finish(request, moved);
        }
        else if (JoinsWaitingCopy(request))
        {
            ReleaseLatches(request);
        }
        else
        {
            _runner.Run(request);
        }
    }

    // Releases the latches of a request, so that others can continue.
    private void ReleaseLatches(LatchedRequest request)
    {
        if (Latches.TryRelease(request))
        {
            Latches.RunGranted();
        }

        WakeNext();
    }

    private void AssignPosition(LatchedRequest request)
    {
        if (request.Position.Arrival == 0)
        {
            request.Position = request is PendingIntentWrite intentWrite
                ? _kept.PositionOf(intentWrite) ?? ArrivalOf(intentWrite.Operation.Transaction)
                : new(_host.Clock.Peek(), ++_arrivals);
        }
    }

    private LockQueuePosition ArrivalOf(TransactionTag tag) => new(tag.Priority, ++_arrivals) { Coordinator = tag.Coordinator };

    // The transaction has returned. It waits at its position for the keys that are locked now.
    private void TakeKeptPosition(PendingChange request)
    {
        if (_locks.At(request.Position) is { } earlier && earlier != request)
        {
            if (earlier.BlockedOn is not null)
            {
                Expire(earlier);
            }

            _locks.Leave(request.Position, earlier, _unlocked);
        }
    }

    private Intent? IntentAgainst(PendingChange request, Key key, bool isShared) =>
        _data.Intents.Against(key, (request as PendingIntentWrite)?.Operation.Transaction.Id, isShared) is { } intent
        && !(request.SeesAnnounced && _data.Intents.VersionOf(intent) is not null)
            ? intent
            : null;

    private void WatchLockOwner(PendingChange request, Key key, bool isShared)
    {
        if (request.BlockedOn is not null && IntentAgainst(request, key, isShared) is { } intent)
        {
            var now = _host.Clock.Mono();
            var isOld = now.MicrosSince(_data.Intents.Since(intent.By.Id, now)) > WoundWait.AfterMs * 1_000;
            _runner.Watch(intent.By, mustEnd: isOld && WoundWait.Wounds(request, intent.By));
        }
    }

    // The request is done here, so others may have its keys.
    private void Forget(LatchedRequest request)
    {
        request.BlockedOn = null;
        var keepsPosition = _kept.Keeps(request);
        if (request.HasWaited)
        {
            if (!keepsPosition)
            {
                // Another attempt of its transaction may wait at the same position by now.
                _locks.Leave(request.Position, (PendingChange)request, _unlocked);
            }

            if (_haveWaited.TryGetValue(request.Identity!.Value, out var waiting) && waiting == request)
            {
                _haveWaited.Remove(request.Identity.Value);
            }
        }
    }

    private bool HasGivenUp(LatchedRequest request)
    {
        var kept = request.Identity is null ? 0 : PlaceKeptMs * 1_000;
        return request.Caller.Deadline.AddMicros(kept) < _host.Clock.Mono();
    }

    // Wakes all requests in one loop, without recursion.
    private void WakeNext()
    {
        if (_isWaking)
        {
            return;
        }

        _isWaking = true;
        while (_unlocked.TryDequeue(out var key))
        {
            WakeReads(key);
            foreach (var request in _locks.Next(key))
            {
                if (request.BlockedOn == key)
                {
                    Wake(request);
                }
            }
        }

        _isWaking = false;
    }

    // The request takes latches only once all its keys are free, not for each key.
    private void Wake(PendingChange request)
    {
        if (HasGivenUp(request))
        {
            Expire(request);
            return;
        }

        request.BlockedOn = LockAgainst(request);
        if (request.BlockedOn is { } next)
        {
            WatchLockOwner(request, next, isShared: !request.Writes.Any(write => write.Key == next && !write.IsSharedLock));
        }
        else
        {
            Acquire(request);
        }
    }

    private void WakeReads(Key key)
    {
        if (_waitingReads.Take(key) is not { } reads)
        {
            return;
        }

        foreach (var read in reads)
        {
            if (HasGivenUp(read))
            {
                Expire(read);
                continue;
            }

            if (_data.FirstLock(read.Operation, ReadOperations.AwaitedBy(read.Operation, read.Start!)) is { } next)
            {
                AwaitIntent(read, next);
            }
            else
            {
                Resume(read);
            }
        }
    }

    // The read need not wait for writes above its timestamp, and they need not wait for it.
    private void Resume(PendingRead read)
    {
        read.Latch.ReadAtOrBelow = ReadOperations.HighestOf(read.Operation, read.Start!.Latest);
        Acquire(read);
    }

    // After a split, some of the requests are for keys of the other half.
    private void WakeAll()
    {
        foreach (var request in _locks.All.ToArray())
        {
            if (request.BlockedOn is not null)
            {
                request.BlockedOn = null;
                Acquire(request);
            }
        }

        // A read whose intent is still here keeps waiting: only waiting reads learn the timestamp at which the intent is committed.
        foreach (var key in _waitingReads.Keys())
        {
            WakeReads(key);
        }
    }

    private void Expire(LatchedRequest request)
    {
        Forget(request);
        _host.Reply(request.Caller, new RangeOutcome.Expired(false));
    }
}
