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
internal sealed class LockingTransaction(GatewayServices core, OpenReads reads, OpenTransaction transaction, LockHolder holder)
{
    /// <summary>Test builds only: the commit does not check the rows that are locked.</summary>
    public const string BugTrustsLocks = "locks.commit-trusts-locks";

    /// <summary>Test builds only: a statement of READ COMMITTED ignores what was committed since its transaction first read.</summary>
    public const string BugKeepsSnapshot = "locks.statement-keeps-snapshot";

    /// <summary>Test builds only: a statement begins again at a later timestamp without a check of the earlier statements' reads.</summary>
    public const string BugRestartsUnchecked = "locks.restarts-unchecked";

    /// <summary>Test builds only: an optimistic transaction commits while another has a row that it has selected FOR UPDATE.</summary>
    public const string BugTakesNoLateLocks = "optimistic.takes-no-locks";

    // The keys that the statement has asked for in any of its runs, and those that this run needs.
    private readonly HashSet<Key> _asked = [];
    private readonly HashSet<Key> _needed = [];

    // A run skips a row always or never, so a subquery that is evaluated twice has the same rows.
    private readonly HashSet<Key> _skipped = [];

    // In the order of the statements. READ COMMITTED may forget a row again that it had not read before it locked it.
    private readonly List<(Key Key, bool MayForget)> _kept = [];
    private readonly StatementReads _statement = new(transaction);
    private GeoError? _lost;
    private WriteMark _before;
    private bool _isReadCommitted;

    /// <summary>The number of locks that its statements have kept. A savepoint can return to it.</summary>
    public int Count => _kept.Count;

    /// <summary>Begins a statement.</summary>
    /// <param name="isReadCommitted">It sees all that is committed now, and its plain reads are forgotten afterwards.</param>
    public void BeginStatement(bool isReadCommitted)
    {
        (_isReadCommitted, _before, _lost) = (isReadCommitted, transaction.Mark, null);
        _statement.Begin(isReadCommitted);
        if (isReadCommitted && !PlantedBug.Is(BugKeepsSnapshot))
        {
            transaction.ForgetFirstReads();
            var now = HlcTimestamp.Earlier(core.Host.WallTime, core.Host.Clock);
            if (!transaction.HasReadsToRefresh && transaction.ReadAt < now && now < transaction.ExpiresAt)
            {
                transaction.ReadAt = now;
            }
        }
    }

    /// <summary>Locks rows and adds their newest versions to the reads.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="rows">The stored keys.</param>
    /// <param name="waiting">The reaction to a locked row.</param>
    /// <param name="isNeeded">False for rows that may not match. They stay locked only if a later call needs them.</param>
    /// <returns>The keys that were skipped; or an error, which is a conflict if the statement has seen an older version.</returns>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(IReadOnlySet<Key> Skipped, GeoError? Error)> LockAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows, LockWaiting waiting, bool isNeeded)
    {
        transaction.Nearby?.Locks.UnionWith(isNeeded ? rows.Keys : []);
        IReadOnlySet<Key> skipped = waiting == LockWaiting.Skip ? _skipped : FrozenSet<Key>.Empty;
        if (KeysToAskFor(rows, skipped) is [_, ..] keys && await AskAsync(scope, rows, keys, waiting) is { } failed)
        {
            return (skipped, failed);
        }

        var (taken, areKept) = (skipped.Count == 0 ? rows : Without(rows, skipped), true);
        foreach (var (key, _) in taken)
        {
            areKept &= transaction.TryUseKept(key) is not null;
            if (isNeeded && _asked.Contains(key))
            {
                _needed.Add(key);
            }
        }

        if (areKept)
        {
            return (skipped, null);
        }

        // This read shows no row. If it removed an expired one, the write that replaces this row would conflict.
        transaction.ExpiredInStep = transaction.Tables.HasExpiry ? [] : null;
        var (_, unread) = await reads.ReadAsync(scope, transaction, taken);
        transaction.ExpiredInStep = null;
        return (skipped, unread);
    }

    /// <summary>Marks a row as needed if it is already locked and read. Returns false if the caller must lock it.</summary>
    public bool TryNeed(Key key)
    {
        var isLocked = transaction.Nearby is null && !MustAskFor(key) && transaction.TryUseKept(key) is not null;
        if (isLocked && _asked.Contains(key))
        {
            _needed.Add(key);
        }

        return isLocked;
    }

    /// <summary>Takes back the reads and writes of a statement after a conflict. Returns null if it can run again.</summary>
    public async Task<GeoError?> RestartStatementAsync(RequestState scope)
    {
        transaction.Statement!.ForgetAll();
        transaction.ReturnTo(_before);
        _statement.Begin(_isReadCommitted);
        _needed.Clear();
        _skipped.Clear();
        foreach (var key in _asked)
        {
            holder.Doubt(key);
        }

        // The clock is above all that the statement has met.
        var now = HlcTimestamp.Later(core.Host.Clock, transaction.ReadAt ?? HlcTimestamp.Zero);
        transaction.ReadAt = PlantedBug.Is(BugRestartsUnchecked) ? now : transaction.ReadAt;
        return _lost ?? await reads.MoveTimestampAsync(scope, transaction, now);
    }

    /// <summary>Ends a statement. One that has failed leaves no writes and no locks.</summary>
    public async ValueTask EndStatementAsync(bool hasFailed)
    {
        holder.Release(await KeepNeededAsync(hasFailed));
        _asked.Clear();
        _needed.Clear();
        _skipped.Clear();
    }

    /// <summary>Releases the locks after the first so many. The writes of their statements must be undone.</summary>
    public void ReleaseAfter(int count)
    {
        var released = _kept[Math.Min(count, _kept.Count)..];
        _kept.RemoveRange(_kept.Count - released.Count, released.Count);
        released.FindAll(static one => one.MayForget).ForEach(one => transaction.ForgetRow(one.Key));
        released.ForEach(one => transaction.NoteReleased(one.Key));
        holder.Release([.. released.Select(static one => one.Key)]);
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
                [.. transaction.LockedRows.Where(key => transaction.Writes.Find(key) is not { Value: null })], transaction.ForgetRow);
            return ([], null);
        }

        if (transaction.Nearby is { } nearby)
        {
            return await LockLateAsync(scope, nearby.Locks);
        }

        var unwritten = await core.RunAsync(
            transaction.LockedRows.Count > LockHolder.KeysPerCall,
            () => transaction.LockedRows.Where(key => !transaction.IsCheckedByWrite(key)).Order().ToArray());
        var granted = ImmutableArray.CreateBuilder<Key>();
        foreach (var keys in unwritten.Chunk(LockHolder.KeysPerCall))
        {
            var (found, error) = await reads.ReadStoredAsync(scope, transaction, keys);
            if (found is null)
            {
                return ([], error);
            }

            foreach (var key in keys)
            {
                if (found[key].Version != transaction.Rows[key].Version)
                {
                    return ([], OpenTransactionErrors.RowChanged(core.View, transaction, key));
                }

                transaction.SetLocked(key, false);
            }

            granted.AddRange(keys.Where(key => holder.GrantOf(key) is not null));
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
        _asked.UnionWith(holder.Keys);
        foreach (var key in _asked)
        {
            holder.Doubt(key);
        }
    }

    private static Dictionary<Key, T> Without<T>(Dictionary<Key, T> rows, IReadOnlySet<Key> keys) =>
        rows.Where(row => !keys.Contains(row.Key)).ToDictionary();

    private List<Key> KeysToAskFor<T>(Dictionary<Key, T> rows, IReadOnlySet<Key> skipped)
    {
        var keys = new List<Key>(rows.Count);
        foreach (var (key, _) in rows)
        {
            if (!skipped.Contains(key) && MustAskFor(key))
            {
                keys.Add(key);
            }
        }

        keys.Sort();
        return keys;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoError?> AskAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows, List<Key> keys, LockWaiting waiting)
    {
        if (await RefusalOfAsync(scope, keys) is { } refusal)
        {
            return refusal;
        }

        foreach (var key in keys)
        {
            _asked.Add(key);
        }

        var at = transaction.ReadAt ?? HlcTimestamp.Later(core.TimeToRead(keys), scope.Session);
        var (answers, locked, error) = await holder.LockAsync(scope, keys, at, waiting);
        if (locked is not null)
        {
            _asked.ExceptWith(locked);
            _skipped.UnionWith(locked);
        }

        return error ?? await AddAsync(scope, rows, answers);
    }

    // A key that is taken as free is random, or belongs to an attempt that its commit checks.
    private bool MustAskFor(Key key) => transaction.Nearby is null && transaction.Rows.GetValueOrDefault(key) is var read
        && read is not { IsAssumed: true } && (read is null || !holder.Has(key));

    // A written row needs no lock: its write waits for the holder, and gets a timestamp above the commit of that holder.
    private async Task<(ImmutableArray<Key> Unwritten, GeoError? Error)> LockLateAsync(RequestState scope, HashSet<Key> wanted)
    {
        var keys = await core.RunAsync(wanted.Count > LockHolder.KeysPerCall, () => wanted
            .Where(key => transaction.Rows.GetValueOrDefault(key) is { IsAssumed: false } && !transaction.IsCheckedByWrite(key))
            .Order().ToArray());
        if (keys.Length == 0 || PlantedBug.Is(BugTakesNoLateLocks))
        {
            return ([], null);
        }

        var error = await RefusalOfAsync(scope, keys) ?? (await holder.LockAsync(scope, keys, transaction.ReadAt, LockWaiting.Wait)).Error;
        return ([.. keys.Where(key => holder.GrantOf(key) is not null)], error);
    }

    // The index entries that the transaction writes have a limit of their own.
    private ValueTask<GeoError?> RefusalOfAsync(RequestState scope, IReadOnlyList<Key> keys)
    {
        holder.MostEntries = Math.Max(holder.MostEntries, transaction.Writes.Count - transaction.Writes.Rows);
        var (rowsMax, held) = (transaction.Limits.RowsMax, holder.Count - holder.MostEntries);
        return held + keys.Count > rowsMax && held + keys.Count - keys.Count(holder.Needs) > rowsMax
            ? new(OpenTransactionErrors.TooMany("writes", "the transaction locks or writes too many rows", rowsMax))
            : core.RequireVersionAsync(scope, ClusterVersion.TaggedFields, "a statement of SQL locks rows", "sql");
    }

    // A transaction runs one step at a time, so another thread may work on it while the step waits.
    private ValueTask<ImmutableArray<Key>> KeepNeededAsync(bool hasFailed) =>
        core.RunAsync(_asked.Count > LockHolder.KeysPerCall, (Self: this, hasFailed), static call => call.Self.KeepNeeded(call.hasFailed));

    // Returns the keys to release.
    private ImmutableArray<Key> KeepNeeded(bool hasFailed)
    {
        var statement = transaction.Statement!;
        if (hasFailed && _isReadCommitted)
        {
            statement.ForgetAll();
        }
        else
        {
            statement.ForgetPlain();
        }

        transaction.ReturnTo(hasFailed ? _before : transaction.Mark);
        transaction.Statement = null;
        var (asked, released) = (_asked.ToArray(), default(List<Key>));
        Array.Sort(asked);
        foreach (var key in asked)
        {
            if (hasFailed || !_needed.Contains(key))
            {
                (released ??= []).Add(key);
                continue;
            }

            transaction.SetLocked(key, true);
            _kept.Add((key, _isReadCommitted && statement.HasAdded(key)));
        }

        return released is null ? [] : [.. released];
    }

    // A row that was answered at an earlier timestamp than another, or that may have expired, is left to a plain read.
    private async ValueTask<GeoError?> AddAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows, List<RangeOutcome.TransactionalRows> answers)
    {
        if (answers.Count == 0)
        {
            return null;
        }

        var latest = answers.Max(static answer => answer.ReadAt);
        core.Host.TryObserve(latest);
        if (FindChanged(answers) is { } changed)
        {
            // No restart can help if an earlier statement had locked the row.
            var conflict = OpenTransactionErrors.RowChanged(core.View, transaction, changed);
            _lost = transaction.LockedRows.Contains(changed) ? conflict : null;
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
                if (!mayExpire && transaction.Rows.Count < transaction.Limits.ReadsMax)
                {
                    transaction.AddRow(found.Key, new(rows[found.Key].Table, rows[found.Key].Key, found.Version), found.Value);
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
                if (transaction.Rows.TryGetValue(found.Key, out var read) && read.Version != found.Version)
                {
                    return found.Key;
                }
            }
        }

        return null;
    }
}
