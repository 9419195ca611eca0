using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Grants the row locks of the ranges that this node leads. They are kept in memory, and any of them may be lost; a commit finds that out
/// through <see cref="LockGrants"/>. They belong to the node, and so outlast splits and merges. A leader that transfers its lease sends
/// them to its successor.
/// <para>
/// A short transaction sends no message to keep its locks. When one has been silent for a second, this node asks its gateway, and drops
/// its locks if it has ended or if no answer comes.
/// </para>
/// </summary>
internal sealed class RowLocks(Node node, NodeScheduler scheduler)
{
    /// <summary>Test builds only: writes ignore row locks.</summary>
    public const string BugWritesPass = "locks.writes-pass";

    /// <summary>Test builds only: the locks of a transaction stay although its node does not answer.</summary>
    public const string BugNeverExpire = "locks.never-expire";

    /// <summary>Test builds only: locks expire although their transaction is alive.</summary>
    public const string BugNeverConfirmed = "locks.never-confirmed";

    /// <summary>Test builds only: locks stay behind when a lease is transferred.</summary>
    public const string BugStayBehind = "locks.stay-behind";

    /// <summary>Test builds only: only one of the locks of a pipeline moves with a lease.</summary>
    public const string BugForgetsPassing = "pipelines.handover-forgets-passing";

    private const long BytesMax = 256 << 20;

    // Large transactions leave room for small ones.
    private const long LargeBytesMax = BytesMax / 4 * 3;
    private const int HoldersMax = 20_000;
    private const int ReportedMax = 1_000;
    private const int HoldersReportedMax = 64;
    private const int KeysPerStep = 2_000;
    private const long CheckMs = 500;
    private const int ChecksBeforeAsking = 2;
    private const int SilentChecksMax = 6;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(CheckMs * SilentChecksMax);

    private readonly RowLockTable _table = new();
    private bool _isCheckScheduled;

    public int Count => _table.Count;

    public LockGrants Grants => field ??= new(_table);

    /// <summary>Rises whenever this node drops locks whose owner may still rely on them.</summary>
    public long Drops { get; private set; }

    /// <summary>The answer to writes of keys that other transactions have locked; null if there are none. Shared locks only read.</summary>
    public RangeOutcome.RowsLocked? Against(in Caller caller, ImmutableArray<KeyWrite> writes)
    {
        if (_table.Count == 0 || caller.LockOwner == RangeOperation.Holding.AnyOwner || PlantedBug.Is(BugWritesPass))
        {
            return null;
        }

        List<RowLock>? locks = null;
        foreach (var write in writes)
        {
            if (!write.IsSharedLock && locks?.Count is not ReportedMax
                && _table.Against(write.Key, caller.LockOwner, write.LockStrength) is { } other)
            {
                (locks ??= []).Add(other.ToLock(write.Key));
            }
        }

        return locks is null ? null : new([.. locks]);
    }

    /// <summary>Returns the keys in a span that other transactions have locked.</summary>
    public IEnumerable<Key> KeysIn(KeySpan span, TransactionId besides) => _table.Holders.Where(holder => holder.Owner.Id != besides)
        .SelectMany(holder => holder.Keys.GetViewBetween(span.Start, span.End).Where(span.Contains));

    /// <summary>True if the owner now has all keys. Otherwise the request is answered, or enters its range again later.</summary>
    public bool TryLock(RangeId range, Caller caller, RangeOperation.LockRows request)
    {
        if (request.WaitMs == 0 && LocksAgainst(request) is { IsEmpty: false } locks)
        {
            node.Reply(caller, new RangeOutcome.RowsLocked(locks));
            return false;
        }

        if (!HasRoom(request.Owner, request.Keys))
        {
            node.Reply(caller, new RangeOutcome.Overloaded("transactions with row locks"));
            return false;
        }

        var holder = _table.Lock(request.Owner, request.Keys, request.Strength, request.Serial);
        (holder.SilentChecks, holder.MayFollow) = (0, request.MayFollow);
        ScheduleCheck();
        if (holder is { MayFollow: true, WaitsFor: { } key })
        {
            Wake(_table.PassOn(key));
        }

        if (holder.WaitsFor is not { } awaited || holder.Wants != request.Strength || !request.Keys.Contains(awaited))
        {
            return true;
        }

        BeginWait(holder, new(caller.From, range, caller, request), request.WaitMs);
        return false;
    }

    /// <summary>True if the owner has a key of a granted request beside an earlier holder that is still committing.</summary>
    public bool IsBehindOffer(RangeOperation.LockRows request)
    {
        foreach (var key in request.Keys)
        {
            if (_table.IsBehindOffer(key, request.Owner.Id))
            {
                return true;
            }
        }

        return false;
    }

    /// <inheritdoc cref="RangeOperation.LockRows.IsForNode"/>
    public void LockForNode(RangeId range, Caller caller, RangeOperation.LockRows request)
    {
        if (TryLock(range, caller, request))
        {
            node.Reply(caller, new RangeOutcome.ConditionChecked(true));
        }
    }

    /// <summary>Sends the locks in a span to the next leaseholder. They also stay here, because the transfer may fail.</summary>
    public async Task HandOverAsync(KeySpan span, NodeId heir, LockHistory history, LockGrant now)
    {
        var (locks, isAwaited) = (new List<RowLock>(), false);
        foreach (var holder in PlantedBug.Is(BugStayBehind) ? [] : _table.Holders.OrderBy(static one => one.Keys.Count).ToArray())
        {
            for (var from = span.Start; KeysOf(holder, new(from, span.End)) is [.., var last] keys; from = last.Successor)
            {
                holder.Heirs = holder.Heirs.Add(heir);
                locks.AddRange(keys.SelectMany(key => _table.EntriesOf(key).Where(entry => entry.Holder == holder)
                    .Select(entry => entry.ToLock(key) with
                    {
                        Grant = LockGrants.UnbrokenSince(key, entry, history),
                        Passing = PlantedBug.Is(BugForgetsPassing) ? LockPassing.None : entry.Passing,
                    })));
                if (locks.Count >= KeysPerStep && !await SendAsync(hasMore: true))
                {
                    return;
                }
            }
        }

        _ = (locks.Count > 0 || isAwaited) && await SendAsync(hasMore: false);

        async Task<bool> SendAsync(bool hasMore)
        {
            var adopt = new RangeOperation.AdoptLocks([.. locks]) { Until = now, HasMore = isAwaited = hasMore };
            locks.Clear();
            return (await CallAsync(heir, adopt)).Outcome is not null;
        }
    }

    public bool FitOneStep(KeySpan span) => Count < KeysPerStep || _table.Holders.Sum(holder => KeysOf(holder, span).Length) < KeysPerStep;

    /// <summary>Adopts, offers or releases locks.</summary>
    public void Receive(RangeOperation operation)
    {
        if (operation is RangeOperation.AdoptLocks adopted)
        {
            Adopt(adopted);
        }
        else if (operation is RangeOperation.OfferLock offer)
        {
            Wake(_table.Offer(offer.Key, offer.Owner));
        }
        else if (operation is RangeOperation.UnlockRows unlock && _table.Find(unlock.Owner) is { } holder)
        {
            var (heirs, before) = (holder.Heirs, CountOf(unlock));
            if (unlock.Keys.IsEmpty)
            {
                holder.Heirs = [];
                UnlockAll(unlock.Owner, hasEnded: true);
            }
            else
            {
                Unlock(holder, unlock.Keys, unlock.Strength, unlock.Serial);
            }

            // Two nodes may be each other's heirs, so only a message that releases something is passed on.
            foreach (var heir in unlock.Keys.IsEmpty || CountOf(unlock) < before ? heirs : [])
            {
                _ = CallAsync(heir, unlock);
            }
        }
    }

    private static ImmutableArray<Key> KeysOf(RowLockTable.Holder holder, KeySpan span) =>
        span.IsEmpty ? [] : [.. holder.Keys.GetViewBetween(span.Start, span.End).Where(span.Contains).Take(KeysPerStep)];

    private int CountOf(RangeOperation.UnlockRows unlock) =>
        unlock.Keys.IsEmpty ? 0 : unlock.Keys.Count(key => _table.EntryOf(key, unlock.Owner, unlock.Strength) is not null);

    // One lock for each key.
    private ImmutableArray<RowLock> LocksAgainst(RangeOperation.LockRows request) =>
        [.. request.Keys.Select(key => _table.Against(key, request.Owner.Id, request.Strength)?.ToLock(key)).OfType<RowLock>()];

    private bool HasRoom(LockOwner owner, ImmutableArray<Key> keys)
    {
        var holder = _table.Find(owner.Id);
        var bytesMax = holder?.Keys.Count > KeysPerStep ? LargeBytesMax : BytesMax;
        return (holder is not null || _table.Holders.Count < HoldersMax)
            && (_table.Bytes < bytesMax || keys.All(_table.IsLocked));
    }

    private void Adopt(RangeOperation.AdoptLocks adopted)
    {
        foreach (var one in adopted.Locks)
        {
            if (HasRoom(one.Owner, [one.Key]) && _table.TryAdopt(one) && one.Grant is { } since && adopted.Until is { } until)
            {
                Grants.Adopt(one, since, until);
            }
        }

        ScheduleCheck();
        if (adopted.Until is { Range: var range } && node.Replicas.GetValueOrDefault(range) is { } heir)
        {
            heir.Locks.NoteAdopted(adopted.HasMore);
        }
    }

    private Task<CallResult> CallAsync(NodeId to, RangeOperation operation) =>
        node.CallAsync(to, SystemKeys.RangeId, operation, s_timeout, CancellationToken.None);

    // In steps, so that a large transaction does not hold the node's thread.
    private void UnlockAll(TransactionId owner, bool hasEnded)
    {
        if (_table.Find(owner) is not { } holder)
        {
            return;
        }

        Drops += hasEnded ? 0 : 1;
        ImmutableArray<Key> keys = [.. holder.Keys.Take(KeysPerStep)];
        Unlock(holder, holder.WaitsFor is { } awaited ? keys.Add(awaited) : keys, strength: null, long.MaxValue);
        if (holder.Keys.Count > 0)
        {
            node.Timers.At(node.Clock.Mono().AddMicros(1), () => UnlockAll(owner, hasEnded));
        }
    }

    private void Unlock(RowLockTable.Holder holder, ImmutableArray<Key> keys, LockStrength? strength, long serial) =>
        Wake(_table.Unlock(holder, keys, strength, serial));

    private void Wake(List<RowLockTable.Holder> granted)
    {
        // An answer may release the next lock at once, so a long queue would nest too deeply.
        foreach (var next in granted)
        {
            if (next.Request is { } request)
            {
                next.Request = null;
                scheduler.Post(_ => node.Guard(request, static (node, request) => request.Enter(node)), null);
            }
        }
    }

    private void BeginWait(RowLockTable.Holder holder, PostponedOperation request, int waitMs)
    {
        var earlier = holder.Request;
        holder.Request = request;
        node.Timers.At(node.Clock.Mono().AddMicros(waitMs * 1_000L), () => EndWait(holder, request));
        if (earlier is not null)
        {
            node.Reply(earlier.Caller, OutcomeOfWait(holder));
        }
    }

    private void EndWait(RowLockTable.Holder holder, PostponedOperation request)
    {
        if (ReferenceEquals(holder.Request, request))
        {
            holder.Request = null;
            node.Reply(request.Caller, OutcomeOfWait(holder));
        }
    }

    private RangeOutcome OutcomeOfWait(RowLockTable.Holder holder) => holder.WaitsFor is { } key
        ? new RangeOutcome.RowsLocked(
        [
            .. _table.EntriesOf(key).Where(entry => entry.Stops(holder.Owner.Id, holder.Wants)).Take(HoldersReportedMax)
                .Select(entry => entry.ToLock(key)),
        ])
        : new RangeOutcome.Expired(false);

    private void ScheduleCheck()
    {
        if (!_isCheckScheduled && _table.Holders.Count > 0)
        {
            _isCheckScheduled = true;
            node.Timers.At(node.Clock.Mono().AddMicros(CheckMs * 1_000), Check);
        }
    }

    // It counts checks instead of time, so a pause of this node costs no lock.
    private void Check()
    {
        _isCheckScheduled = false;
        var silent = new List<LockOwner>();
        foreach (var holder in _table.Holders.ToArray())
        {
            if (++holder.SilentChecks > SilentChecksMax && !PlantedBug.Is(BugNeverExpire))
            {
                UnlockAll(holder.Owner.Id, hasEnded: false);
            }
            else if (holder.SilentChecks >= ChecksBeforeAsking && !PlantedBug.Is(BugNeverConfirmed))
            {
                silent.Add(holder.Owner);
            }
        }

        foreach (var owners in silent.GroupBy(static owner => owner.Node, static owner => owner.Id))
        {
            _ = ConfirmAsync(owners.Key, [.. owners]);
        }

        ScheduleCheck();
    }

    private async Task ConfirmAsync(NodeId gateway, ImmutableArray<TransactionId> owners)
    {
        var answer = await CallAsync(gateway, new RangeOperation.FindLockOwners(owners, null));
        if (answer.Outcome is not RangeOutcome.LockOwnersFound found)
        {
            return;
        }

        foreach (var alive in found.Owners)
        {
            _table.Find(alive.Id)?.SilentChecks = 0;
        }

        foreach (var ended in owners.Except(found.Owners.Select(static alive => alive.Id)))
        {
            UnlockAll(ended, hasEnded: true);
        }
    }
}
