using System.Collections.Frozen;
using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>
/// Divides an open transaction into statements that lock rows. A statement that meets a newer version begins again, at a later timestamp
/// and with its locks. When it ends, it releases those that it has not needed.
/// <para>
/// A locked row is left out when the timestamp moves. The commit checks its version, with its write or by reading it again, and that no
/// other transaction has taken its lock. So a lost lock costs a conflict.
/// </para>
/// </summary>
internal sealed class TransactionLocks(GatewayServices core, OpenReads reads, TransactionState transaction, LockHolder holder)
{
    /// <summary>Test builds only: the commit does not check the rows that are locked.</summary>
    public const string BugTrustsLocks = "locks.commit-trusts-locks";

    /// <summary>Test builds only: a statement of READ COMMITTED ignores what was committed since its transaction first read.</summary>
    public const string BugKeepsSnapshot = "locks.statement-keeps-snapshot";

    /// <summary>Test builds only: a statement begins again at a later timestamp without a check of the earlier statements' reads.</summary>
    public const string BugRestartsUnchecked = "locks.restarts-unchecked";

    /// <summary>Test builds only: an optimistic transaction commits while another has a row that it has selected FOR UPDATE.</summary>
    public const string BugTakesNoLateLocks = "optimistic.takes-no-locks";

    private readonly StatementLockSet _locks = new();

    // In the order of the statements. READ COMMITTED may forget a row again that it had not read before it locked it.
    private readonly List<(KeyLock Lock, bool MayForget)> _kept = [];
    private readonly StatementReads _statement = new(transaction);
    private GeoError? _lost;
    private WriteMark _before;
    private bool _isReadCommitted;
    private int _counted;

    /// <summary>The number of locks that its statements have kept. A savepoint can return to it.</summary>
    public int Count => _kept.Count;

    public KeyLocks Keys => field ??= new(core, reads, transaction, holder, this, _locks);

    public LockHolder Holder => holder;

    public RowFollower Follower { get; } = new(core, reads, transaction, holder);

    /// <summary>Begins a statement.</summary>
    /// <param name="isReadCommitted">It sees all that is committed now, and its plain reads are forgotten afterwards.</param>
    public void BeginStatement(bool isReadCommitted)
    {
        (_isReadCommitted, _before, _lost, holder.Statement) = (isReadCommitted, transaction.Mark, null, _locks);
        _statement.Begin(isReadCommitted);
        _counted = holder.Count;
        transaction.Locks = transaction.Nearby is null && ParentLocks.AreTaken ? this : null;
        if (isReadCommitted && !PlantedBug.Is(BugKeepsSnapshot))
        {
            transaction.FirstReads.Forget();
            var now = HlcTimestamp.Earlier(core.Host.WallTime, core.Host.Clock);
            if (!transaction.Reads.NeedRefresh && transaction.ReadAt < now && now < transaction.Reads.ExpiresAt)
            {
                transaction.ReadAt = now;
            }
        }
    }

    /// <summary>Locks rows and adds their newest versions to the reads.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="rows">The stored keys.</param>
    /// <param name="request">The strength, which keeps the rows unchanged, and the reaction to a locked row.</param>
    /// <param name="isNeeded">False for rows that may not match. They stay locked only if a later call needs them.</param>
    /// <returns>The keys that were skipped; or an error, which is a conflict if the statement has seen an older version.</returns>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(IReadOnlySet<Key> Skipped, GeoError? Error)> LockAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows, LockRequest request, bool isNeeded)
    {
        transaction.Nearby?.Locks.UnionWith(isNeeded ? LocksOn(rows.Keys, request.Strength) : []);
        var skipped = SkippedBy(request.Waiting);
        if (KeysToAskFor(rows, request.Strength, skipped) is [_, ..] keys && await AskAsync(scope, rows, keys, request) is { } failed)
        {
            return (skipped, failed);
        }

        var (taken, areKept) = (skipped.Count == 0 ? rows : Without(rows, skipped), true);
        foreach (var (key, _) in taken)
        {
            areKept &= transaction.Reads.TryUseKept(key);
            _locks.Need(isNeeded ? holder.Locks.FindGranted(key, request.Strength) : null);
        }

        if (areKept)
        {
            return (skipped, null);
        }

        // This read shows no row. If it removed an expired one, the write that replaces this row would conflict.
        transaction.Reads.ExpiredInStep = transaction.Tables.HasExpiry ? [] : null;
        var (_, unread) = await reads.ReadAsync(scope, transaction, taken);
        transaction.Reads.ExpiredInStep = null;
        return (skipped, unread);
    }

    /// <summary>Marks a row as needed if it is already locked and read. Returns false if the caller must lock it.</summary>
    public bool TryNeed(Key key, LockStrength strength)
    {
        var isLocked = transaction.Nearby is null && !MustAskFor(key, strength) && transaction.Reads.TryUseKept(key);
        _locks.Need(isLocked ? holder.Locks.FindGranted(key, strength) : null);
        return isLocked;
    }

    /// <summary>True if this run of the statement has got further locks since it began, or since the last call.</summary>
    public bool TakeHasNewLocks()
    {
        (var before, _counted) = (_counted, holder.Count);
        return _counted > before;
    }

    /// <summary>Returns the keys that this run of the statement has skipped, if it skips locked rows.</summary>
    public IReadOnlySet<Key> SkippedBy(LockWaiting waiting) => waiting == LockWaiting.Skip ? _locks.Skipped : FrozenSet<Key>.Empty;

    /// <summary>Takes back the reads and writes of a statement after a conflict. Returns null if it can run again.</summary>
    public async Task<GeoError?> RestartStatementAsync(RequestState scope)
    {
        transaction.Reads.Statement!.ForgetAll();
        transaction.ReturnTo(_before);
        _statement.Begin(_isReadCommitted);
        _locks.Restart(holder.Locks);
        _counted = holder.Count;
        if (await Follower.AwaitCommitAsync(scope) is { } failed)
        {
            return failed;
        }

        // The clock is above all that the statement has met.
        var now = HlcTimestamp.Later(core.Host.Clock, transaction.ReadAt ?? HlcTimestamp.Zero);
        transaction.ReadAt = PlantedBug.Is(BugRestartsUnchecked) ? now : transaction.ReadAt;
        return _lost ?? await reads.MoveTimestampAsync(scope, transaction, now);
    }

    /// <summary>Releases the locks of the statement if that ends its deadlock. Returns true if it should then run again.</summary>
    public bool TryYield()
    {
        if (!holder.MayYield)
        {
            return false;
        }

        holder.Release([.. _locks.InOrder()]);
        _locks.Clear();
        return true;
    }

    /// <summary>Ends a statement. One that has failed leaves no writes and no locks.</summary>
    public async ValueTask EndStatementAsync(bool hasFailed)
    {
        holder.Release(await KeepNeededAsync(hasFailed));
        _locks.Clear();
        transaction.Locks = null;
    }

    /// <summary>Releases the locks after the first so many, or those of some keys. No pending write may rely on them.</summary>
    public void ReleaseAfter(int count, Func<Key, bool>? isReleased = null)
    {
        var later = _kept[Math.Min(count, _kept.Count)..];
        var released = later.FindAll(one => isReleased?.Invoke(one.Lock.Key) != false);
        _kept.RemoveRange(_kept.Count - later.Count, later.Count);
        _kept.AddRange(later.Where(one => isReleased?.Invoke(one.Lock.Key) == false));
        released.FindAll(static one => one.MayForget).ForEach(one => transaction.Reads.ForgetRow(one.Lock.Key));
        released.ForEach(one => transaction.Reads.NoteReleased(one.Lock.Key));
        holder.Release([.. released.Select(static one => one.Lock)]);
    }

    /// <summary>
    /// Makes the locked rows that are not written valid at the transaction's timestamp, so that the commit can check them like other
    /// reads. Returns the keys whose locks no write will check, or the error that ends the transaction.
    /// </summary>
    public async Task<(ImmutableArray<Key> Unwritten, GeoError? Error)> PrepareCommitAsync(RequestState scope)
    {
        if (PlantedBug.Is(BugTrustsLocks))
        {
            Array.ForEach(
                [.. transaction.Reads.LockedRows.Where(key => transaction.Writes.Find(key) is not { Value: null })],
                transaction.Reads.ForgetRow);
            return ([], null);
        }

        if (transaction.Nearby is { } nearby)
        {
            return await LockLateAsync(scope, nearby.Locks);
        }

        var unwritten = await core.RunAsync(
            transaction.Reads.LockedRows.Count > LockCalls.KeysPerCall,
            () => transaction.Reads.LockedRows.Where(key => !transaction.IsCheckedByWrite(key)).Order().ToArray());
        var granted = ImmutableArray.CreateBuilder<Key>();
        foreach (var keys in unwritten.Chunk(LockCalls.KeysPerCall))
        {
            var (found, error) = await reads.ReadStoredAsync(scope, transaction, keys);
            if (found is null)
            {
                return ([], error);
            }

            foreach (var key in keys)
            {
                if (found[key].Version != transaction.Reads.Rows[key].Version)
                {
                    return ([], OpenTransactionErrors.RowChanged(core.View, transaction, key));
                }

                transaction.Reads.SetLocked(key, false);
            }

            granted.AddRange(keys.Where(key => holder.Locks.HasGrant(key)));
        }

        if (holder.Locks.CountOf(LockStrength.KeyShare) > 0)
        {
            granted.AddRange(_kept.Select(static one => one.Lock).Where(IsUncheckedShare).Select(static one => one.Key).Except(unwritten));
        }

        return (granted.DrainToImmutable(), null);
    }

    /// <summary>Ends a transaction that writes nothing. Returns null unless another may have taken one of these locks.</summary>
    public async Task<GeoError?> ConfirmAsync(RequestState scope, ImmutableArray<Key> keys)
    {
        var locks = await holder.CheckAsync(scope, keys);
        return locks.Error ?? (locks.Holds ? null : LockErrors.Lost(core.View, locks.Changed ?? keys[0]));
    }

    /// <summary>Counts the locks of an earlier attempt as those of the first statement, which releases them unless it needs them.</summary>
    public void AdoptLocks()
    {
        foreach (var one in holder.Locks.All)
        {
            _locks.Ask(one);
        }

        _locks.Restart(holder.Locks);
    }

    /// <summary>Returns null unless the transaction would have too many locks. Shares and index entries count apart.</summary>
    public GeoError? RefusalOf(IReadOnlyList<Key> keys, LockStrength strength)
    {
        holder.MostEntries = Math.Max(holder.MostEntries, transaction.Writes.Count - transaction.Writes.Rows);
        var (rowsMax, held) = (transaction.Limits.RowsMax, holder.Locks.KeysOf(strength) - holder.MostEntries);
        return held + keys.Count > rowsMax && held + keys.Count - LocksOn(keys, strength).Count(holder.Locks.IsCounted) > rowsMax
            ? OpenTransactionErrors.TooMany("writes", "the transaction locks or writes too many rows", rowsMax)
            : null;
    }

    private static IEnumerable<KeyLock> LocksOn(IEnumerable<Key> keys, LockStrength strength) =>
        keys.Select(key => new KeyLock(key, strength));

    private static Dictionary<Key, T> Without<T>(Dictionary<Key, T> rows, IReadOnlySet<Key> keys) =>
        rows.Where(row => !keys.Contains(row.Key)).ToDictionary();

    private bool IsUncheckedShare(KeyLock one) =>
        one.Strength == LockStrength.KeyShare && holder.Locks.GrantOf(one) is not null && !transaction.IsCheckedByWrite(one.Key);

    private List<Key> KeysToAskFor<T>(Dictionary<Key, T> rows, LockStrength strength, IReadOnlySet<Key> skipped)
    {
        var keys = new List<Key>(rows.Count);
        foreach (var (key, _) in rows)
        {
            if (!skipped.Contains(key) && MustAskFor(key, strength))
            {
                keys.Add(key);
            }
        }

        keys.Sort();
        return keys;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoError?> AskAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows, List<Key> keys, LockRequest request)
    {
        if (RefusalOf(keys, request.Strength) is { } refusal)
        {
            return refusal;
        }

        foreach (var key in keys)
        {
            _locks.Ask(new(key, request.Strength));
        }

        var at = transaction.ReadAt ?? HlcTimestamp.Later(core.TimeToRead(keys), scope.Whole.Session);
        request = request with { ReadAt = at };
        var locking = Follower.TryBegin(keys, request)
            ? Follower.LockAsync(scope, keys, rows[keys[0]], request)
            : new LockCalls(core, holder, request).LockAsync(scope, keys);
        var (answers, locked, error) = await locking;
        foreach (var key in locked ?? Enumerable.Empty<Key>())
        {
            _locks.Skip(new(key, request.Strength));
        }

        return error ?? await AddAsync(scope, rows, answers);
    }

    // A key that is taken as free is random, or belongs to an attempt that its commit checks.
    private bool MustAskFor(Key key, LockStrength strength) =>
        transaction.Nearby is null && transaction.Reads.Rows.GetValueOrDefault(key) is var read
        && read is not { IsAssumed: true } && (read is null || holder.Locks.FindGranted(key, strength) is null);

    // A written row needs no lock: its write waits for the holder, and gets a timestamp above the commit of that holder.
    private async Task<(ImmutableArray<Key> Unwritten, GeoError? Error)> LockLateAsync(RequestState scope, HashSet<KeyLock> wanted)
    {
        var locks = await core.RunAsync(wanted.Count > LockCalls.KeysPerCall, () => wanted
            .Where(one => transaction.Reads.Rows.GetValueOrDefault(one.Key) is { IsAssumed: false }
                && !transaction.IsCheckedByWrite(one.Key))
            .Order().DistinctBy(static one => one.Key).ToArray());
        foreach (var keys in PlantedBug.Is(BugTakesNoLateLocks) ? [] : locks.GroupBy(static one => one.Strength, static one => one.Key))
        {
            var calls = new LockCalls(core, holder, new(keys.Key) { ReadAt = transaction.ReadAt });
            if ((RefusalOf([.. keys], keys.Key) ?? (await calls.LockAsync(scope, keys)).Error) is { } error)
            {
                return ([], error);
            }
        }

        return ([.. locks.Select(static one => one.Key).Where(key => holder.Locks.HasGrant(key))], null);
    }

    // A transaction runs one step at a time, so another thread may work on it while the step waits.
    private ValueTask<ImmutableArray<KeyLock>> KeepNeededAsync(bool hasFailed) =>
        core.RunAsync(_locks.Count > LockCalls.KeysPerCall, (Self: this, hasFailed), static call => call.Self.KeepNeeded(call.hasFailed));

    // Returns the locks to release.
    private ImmutableArray<KeyLock> KeepNeeded(bool hasFailed)
    {
        var statement = transaction.Reads.Statement!;
        if (hasFailed && _isReadCommitted)
        {
            statement.ForgetAll();
        }
        else
        {
            statement.ForgetPlain();
        }

        transaction.ReturnTo(hasFailed ? _before : transaction.Mark);
        transaction.Reads.Statement = null;
        List<KeyLock>? released = null;
        foreach (var one in _locks.InOrder())
        {
            if (hasFailed || !_locks.IsNeeded(one))
            {
                (released ??= []).Add(one);
            }
            else if (one.Strength == LockStrength.KeyShare)
            {
                _kept.Add((one, MayForget: false));
            }
            else
            {
                // A reservation has no grant, so its read is checked like any other.
                if (one.Strength != LockStrength.Share || holder.Locks.GrantOf(one) is not null)
                {
                    transaction.Reads.SetLocked(one.Key, true);
                }

                _kept.Add((one, _isReadCommitted && statement.HasAdded(one.Key)));
            }
        }

        return released is null ? [] : [.. released];
    }

    /// <summary>
    /// Adds locked rows to the reads. One that was answered at an earlier timestamp than another, or that may have expired, is left to a
    /// plain read. Returns null, or an error, which is a conflict if the statement has seen an older version.
    /// </summary>
    public async ValueTask<GeoError?> AddAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows, List<RangeOutcome.TransactionalRows> answers)
    {
        if (answers.Count == 0)
        {
            return null;
        }

        var latest = answers is [var only] ? only.ReadAt : answers.Max(static answer => answer.ReadAt);
        core.Host.TryObserve(latest);
        if (FindChanged(answers) is { } changed)
        {
            // No restart can help if an earlier statement had locked the row.
            var conflict = OpenTransactionErrors.RowChanged(core.View, transaction, changed);
            _lost = transaction.Reads.LockedRows.Contains(changed) ? conflict : null;
            return conflict;
        }

        if (await reads.MoveTimestampAsync(scope, transaction, latest) is { } error)
        {
            return error;
        }

        foreach (var answer in answers)
        {
            foreach (var found in answer.ReadAt == latest ? answer.Rows : [])
            {
                var mayExpire = transaction.Tables.HasExpiry && transaction.Tables.ExpiringTableOf(found.Key) is not null;
                if (!mayExpire && transaction.Reads.Rows.Count < transaction.Limits.ReadsMax)
                {
                    transaction.Reads.AddRow(found.Key, new(rows[found.Key].Table, rows[found.Key].Key, found.Version), found.Value);
                }
            }
        }

        return null;
    }

    private Key? FindChanged(List<RangeOutcome.TransactionalRows> answers)
    {
        foreach (var answer in answers)
        {
            foreach (var found in answer.Rows)
            {
                if (transaction.Reads.Rows.TryGetValue(found.Key, out var read) && read.Version != found.Version)
                {
                    return found.Key;
                }
            }
        }

        return null;
    }
}
