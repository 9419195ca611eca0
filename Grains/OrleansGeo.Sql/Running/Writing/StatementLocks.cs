using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Chooses the keys that the statements of a <see cref="TransactionAccess"/> lock: those of the rows that they change or select FOR UPDATE,
/// and those of new rows and new unique values. Each method returns the error that ends the statement, or null.
/// </summary>
internal sealed class StatementLocks(GatewayServices core, RowServices services, TransactionState state, LockHolder holder)
{
    private readonly TransactionRowLocator _locator = new(core, new(core, services.TransactionReads));
    private LockStrength? _candidates;

    public TransactionLocks Transaction { get; } = new(core, new(core, services.TransactionReads), state, holder);

    /// <summary>True while a read runs that locks the rows which it finds by a unique key, because the statement will need them.</summary>
    public bool LocksWhileReading => _candidates is not null;

    /// <summary>Begins a read of a plan, until the result is disposed. Its purpose decides whether the commit checks it.</summary>
    /// <param name="locking">The way in which the statement locks the rows.</param>
    /// <param name="strength">The strength of these locks if the read has one span; else null.</param>
    public ReadScope BeginRead(RowLocking locking, LockStrength? strength)
    {
        state.Reads.Statement!.Purpose = locking == RowLocking.SkipLocked ? ReadPurpose.Queue : ReadPurpose.Query;
        _candidates = locking == RowLocking.Wait && strength != LockStrength.KeyShare ? strength : null;
        return new(this, state.Reads.Statement);
    }

    /// <summary>Locks and reads keys in one call, before it is known whether their rows match.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<GeoError?> LockCandidatesAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows) =>
        (await Transaction.LockAsync(scope, rows, new(_candidates!.Value), isNeeded: false)).Error;

    /// <summary>Does the same for rows. It leaves out those with several places, whose absent keys would cause deadlocks.</summary>
    public ValueTask<GeoError?> LockCandidatesAsync(RequestState scope, RowLocations[] rows)
    {
        var named = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>(rows.Length);
        foreach (var row in rows)
        {
            if (row.Places is [var place])
            {
                named.TryAdd(place, (row.Table.Spec.Name, row.Key));
            }
        }

        return LockCandidatesAsync(scope, named);
    }

    /// <summary>Locks rows that the statement has seen. Returns for each whether it was not skipped.</summary>
    public ValueTask<(bool[] IsTaken, GeoError? Error)> SelectAsync(
        RequestState scope, RowLocations[] rows, RowLocking locking, LockStrength strength) =>
        locking == RowLocking.Wait && rows is [{ Places: [var place] }] && !ConcernsKeys(rows[0].Table, strength)
        && Transaction.TryNeed(place, strength)
            ? new(([true], null))
            : FindAndLockAsync(scope, rows, locking, strength);

    /// <summary>Locks the rows of writes before these are applied. A random key that no client sees is taken as free instead.</summary>
    public async ValueTask<GeoError?> LockRowsAsync(RequestState scope, StepWrite[] writes, string caller)
    {
        if (writes is [{ Write.Kind: not WriteKind.Insert, Row.Places: [var place] } only]
            && Transaction.TryNeed(place, StrengthOf(only)))
        {
            return null;
        }

        var (changed, inserts) = (new List<StepWrite>(writes.Length), new List<(RowLocations Row, Key Place)>());
        foreach (var write in writes)
        {
            if (write.Write.Kind != WriteKind.Insert)
            {
                changed.Add(write);
            }
            else if (write.IsShown || (!write.HasRandomKey && !write.IsNewEverywhere))
            {
                inserts.Add((write.Row, write.NewPlace(caller)));
            }
            else if (!write.IsNewEverywhere)
            {
                state.Reads.AssumeRandom(write.NewPlace(caller), write.Row.Table, write.Row.Key);
            }
        }

        foreach (var rows in changed.Count == 0 ? [] : changed.GroupBy(StrengthOf, static write => write.Row))
        {
            if ((await FindAndLockAsync(scope, [.. rows], RowLocking.Wait, rows.Key, isWrite: true)).Error is { } error)
            {
                return error;
            }
        }

        if (inserts.Count == 0)
        {
            return null;
        }

        return (await Transaction.LockAsync(scope, Named(inserts), new(LockStrength.NoKeyUpdate), isNeeded: true)).Error;
    }

    /// <summary>Locks the other keys that the applied writes have read and changed: new unique values, and cascaded rows.</summary>
    public async ValueTask<GeoError?> LockEntriesAsync(RequestState scope)
    {
        var all = state.Reads.Statement!.TakeWritten();
        if (all is [] || (all is [var only] && !NeedsLock(only)))
        {
            return null;
        }

        foreach (var (step, written) in all.Chunk(LockCalls.KeysPerCall).Index())
        {
            // A replica of this node answers at once. Without a pause, all steps would be one piece of work.
            if (step > 0)
            {
                await Task.Yield();
            }

            foreach (var keys in written.Where(NeedsLock).Distinct().GroupBy(StrengthOf))
            {
                var rows = keys.ToDictionary(static key => key, key => (state.Reads.Rows[key].Table, state.Reads.Rows[key].Key));
                if ((await Transaction.LockAsync(scope, rows, new(keys.Key), isNeeded: true)).Error is { } error)
                {
                    return error;
                }
            }
        }

        return null;
    }

    private static Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> Named(IEnumerable<(RowLocations Row, Key Place)> rows) =>
        rows.DistinctBy(static one => one.Place)
            .ToDictionary(static one => one.Place, static one => (one.Row.Table.Spec.Name, one.Row.Key));

    private static LockStrength StrengthOf(StepWrite write) =>
        write.Write.Kind == WriteKind.Delete || write.ChangesParentKey ? LockStrength.Update : LockStrength.NoKeyUpdate;

    private LockStrength StrengthOf(Key written) =>
        state.Writes.Find(written) is { IsEntry: false, Value: null } ? LockStrength.Update : LockStrength.NoKeyUpdate;

    private bool NeedsLock(Key written) => holder.Locks.FindGranted(written, StrengthOf(written)) is null
        && state.Reads.Rows.GetValueOrDefault(written) is { IsAssumed: false } && state.Writes.ContainsKey(written);

    // An optimistic transaction, and one in a cluster that is being upgraded, locks only the rows.
    private bool ConcernsKeys(TableDescriptor table, LockStrength strength) => state.Locks is not null
        && (strength == LockStrength.KeyShare || (strength == LockStrength.Update && !table.Referrers.IsEmpty));

    private async ValueTask<(bool[] IsTaken, GeoError? Error)> FindAndLockAsync(
        RequestState scope, RowLocations[] rows, RowLocking locking, LockStrength strength, bool isWrite = false)
    {
        var (found, unread) = await FindPlacesAsync(scope, Array.FindAll(rows, static row => row.HasSeveralPlaces));
        if (found is null)
        {
            return ([], unread);
        }

        var places = Array.ConvertAll(rows, row => row.Places is [var only] ? only : TransactionRowLocator.Seen(state, row, found)?.Key);
        var waiting = locking == RowLocking.NoWait ? LockWaiting.Fail
            : locking == RowLocking.SkipLocked ? LockWaiting.Skip : LockWaiting.Wait;
        var named = Named(rows.Zip(places).Where(static one => one.Second.HasValue).Select(static one => (one.First, one.Second!.Value)));

        // The foreign keys of a write lock what it gives up.
        var taking = isWrite || named.Count == 0 || !ConcernsKeys(rows[0].Table, strength)
            ? Transaction.LockAsync(scope, named, new(strength, waiting), isNeeded: true)
            : new(strength == LockStrength.KeyShare
                ? Transaction.Keys.ShareRowsAsync(scope, rows[0].Table, named.Keys, waiting)
                : Transaction.Keys.LockParentsAsync(scope, rows[0].Table, named, waiting));
        var (skipped, error) = await taking;
        return (Array.ConvertAll(places, place => place is not { } key || !skipped.Contains(key)), error);
    }

    private async ValueTask<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> FindPlacesAsync(RequestState scope, RowLocations[] rows)
    {
        using var read = BeginRead(RowLocking.SkipLocked, strength: null);
        if (rows.Length == 0)
        {
            return ([], null);
        }

        return await _locator.FindAsync(scope, state, rows);
    }

    /// <summary>A running read of a plan.</summary>
    internal readonly struct ReadScope(StatementLocks locks, StatementReads statement) : IDisposable
    {
        public void Dispose() => (statement.Purpose, locks._candidates) = (ReadPurpose.Write, null);
    }
}

/// <summary>The calls of one read of a plan, in a transaction that takes locks.</summary>
internal sealed class LockingReads(TransactionAccess reads, StatementLocks locks, RowLocking locking, LockStrength? strength)
    : IStoreReads, IFragmentReads
{
    public bool FindsRegions => true;

    public bool FindsStoredRows(TableDescriptor table, bool isOnlyCall) => reads.FindsStoredRows(table, isOnlyCall);

    public async Task<string?> FindRegionAsync(TableDescriptor table, NamedParents parents)
    {
        using var read = locks.BeginRead(locking, strength: null);
        return await reads.FindRegionAsync(table, parents);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<FoundValue?> FindAsync(RowSearch search)
    {
        using var read = locks.BeginRead(locking, strength);
        return await reads.FindAsync(search);
    }

    public async Task<FoundValue?[]> FindAllAsync(TableDescriptor table, List<RowSearch> searches)
    {
        using var read = locks.BeginRead(locking, strength);
        return await reads.FindAllAsync(table, searches);
    }

    public async Task<ImmutableArray<VersionedRow>> ReadAsync(
        TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall)
    {
        using var read = locks.BeginRead(locking, strength);
        return await reads.ReadAsync(table, keys, isOnlyCall);
    }

    public async Task<ScanPage[]> ScanAsync(TableDescriptor table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall)
    {
        using var read = locks.BeginRead(locking, strength);
        return await reads.ScanAsync(table, scans, isOnlyCall);
    }

    public async Task<bool> TryBeginAsync(FragmentScan scan, ScanRequest first, bool isOnlyCall)
    {
        using var read = locks.BeginRead(locking, strength);
        return await reads.TryBeginAsync(scan, first, isOnlyCall);
    }

    public async Task ContinueAsync(FragmentScan scan)
    {
        using var read = locks.BeginRead(locking, strength);
        await reads.ContinueAsync(scan);
    }
}
