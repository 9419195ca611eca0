using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Chooses the keys that the statements of a <see cref="SqlTransaction"/> lock: those of the rows that they change or select FOR UPDATE,
/// and those of new rows and new unique values. Each method returns the error that ends the statement, or null.
/// </summary>
internal sealed class StatementLocks(GatewayServices core, RowServices services, OpenTransaction state, LockHolder holder)
{
    private readonly TransactionRowLocator _locator = new(core, new(core, services.TransactionReads));

    public LockingTransaction Transaction { get; } = new(core, new(core, services.TransactionReads), state, holder);

    /// <summary>True while a read runs that locks the rows which it finds by a unique key, because the statement will need them.</summary>
    public bool LocksWhileReading { get; private set; }

    /// <summary>Begins a read of a plan, until the result is disposed. Its purpose decides whether the commit checks it.</summary>
    public ReadScope BeginRead(RowLocking locking, bool isOneSpan)
    {
        state.Statement!.Purpose = locking == RowLocking.SkipLocked ? ReadPurpose.Queue : ReadPurpose.Query;
        LocksWhileReading = locking == RowLocking.Wait && isOneSpan;
        return new(this, state.Statement);
    }

    /// <summary>Locks and reads keys in one call, before it is known whether their rows match.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<GeoError?> LockCandidatesAsync(
        RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows) =>
        (await Transaction.LockAsync(scope, rows, LockWaiting.Wait, isNeeded: false)).Error;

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
    public ValueTask<(bool[] IsTaken, GeoError? Error)> LockAsync(RequestState scope, RowLocations[] rows, RowLocking locking) =>
        locking == RowLocking.Wait && rows is [{ Places: [var place] }] && Transaction.TryNeed(place)
            ? new(([true], null))
            : FindAndLockAsync(scope, rows, locking);

    /// <summary>Locks the rows of writes before these are applied. A random key is taken as free instead.</summary>
    public async ValueTask<GeoError?> LockRowsAsync(RequestState scope, StepWrite[] writes, string caller)
    {
        if (writes is [{ Write.Kind: not WriteKind.Insert, Row.Places: [var place] }] && Transaction.TryNeed(place))
        {
            return null;
        }

        var (changed, inserts) = (new List<RowLocations>(writes.Length), new List<(RowLocations Row, Key Place)>());
        foreach (var write in writes)
        {
            if (write.Write.Kind != WriteKind.Insert)
            {
                changed.Add(write.Row);
            }
            else if (!write.HasRandomKey && !write.IsNewEverywhere)
            {
                inserts.Add((write.Row, write.NewPlace(caller)));
            }
            else if (!write.IsNewEverywhere)
            {
                state.AssumeRandom(write.NewPlace(caller), write.Row.Table, write.Row.Key);
            }
        }

        if (changed.Count > 0 && (await LockAsync(scope, [.. changed], RowLocking.Wait)).Error is { } error)
        {
            return error;
        }

        return inserts.Count == 0 ? null : (await Transaction.LockAsync(scope, Named(inserts), LockWaiting.Wait, isNeeded: true)).Error;
    }

    /// <summary>Locks the other keys that the applied writes have read and changed: new unique values, and cascaded rows.</summary>
    public async ValueTask<GeoError?> LockEntriesAsync(RequestState scope)
    {
        var all = state.Statement!.TakeWritten();
        if (all is [] || (all is [var only] && !NeedsLock(only)))
        {
            return null;
        }

        foreach (var (step, written) in all.Chunk(LockHolder.KeysPerCall).Index())
        {
            // A replica of this node answers at once. Without a pause, all steps would be one piece of work.
            if (step > 0)
            {
                await Task.Yield();
            }

            var keys = written.Where(NeedsLock).Distinct()
                .ToDictionary(static key => key, key => (state.Rows[key].Table, state.Rows[key].Key));
            if (keys.Count > 0 && (await Transaction.LockAsync(scope, keys, LockWaiting.Wait, isNeeded: true)).Error is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private static Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> Named(IEnumerable<(RowLocations Row, Key Place)> rows) =>
        rows.DistinctBy(static one => one.Place)
            .ToDictionary(static one => one.Place, static one => (one.Row.Table.Spec.Name, one.Row.Key));

    private bool NeedsLock(Key written) =>
        !holder.Has(written) && state.Rows.GetValueOrDefault(written) is { IsAssumed: false } && state.Writes.ContainsKey(written);

    private async ValueTask<(bool[] IsTaken, GeoError? Error)> FindAndLockAsync(RequestState scope, RowLocations[] rows, RowLocking locking)
    {
        var (found, unread) = await FindPlacesAsync(scope, Array.FindAll(rows, static row => row.HasSeveralPlaces));
        if (found is null)
        {
            return ([], unread);
        }

        var places = Array.ConvertAll(rows, row => row.Places is [var only] ? only : TransactionRowLocator.Seen(state, row, found)?.Key);
        var waiting = locking == RowLocking.NoWait ? LockWaiting.Fail
            : locking == RowLocking.SkipLocked ? LockWaiting.Skip : LockWaiting.Wait;
        var (skipped, error) = await Transaction.LockAsync(
            scope, Named(rows.Zip(places).Where(static one => one.Second is not null).Select(static one => (one.First, one.Second!.Value))),
            waiting, isNeeded: true);
        return (Array.ConvertAll(places, place => place is not { } key || !skipped.Contains(key)), error);
    }

    private async ValueTask<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> FindPlacesAsync(RequestState scope, RowLocations[] rows)
    {
        using var read = BeginRead(RowLocking.SkipLocked, isOneSpan: false);
        return rows.Length == 0 ? ([], null) : await _locator.FindAsync(scope, state, rows);
    }

    /// <summary>A running read of a plan.</summary>
    internal readonly struct ReadScope(StatementLocks locks, StatementReads statement) : IDisposable
    {
        public void Dispose() => (statement.Purpose, locks.LocksWhileReading) = (ReadPurpose.Write, false);
    }
}

/// <summary>The calls of one read of a plan, in a transaction that takes locks.</summary>
internal sealed class LockingReads(SqlTransaction reads, StatementLocks locks, RowLocking locking, bool isOneSpan)
    : IStoreReads, IFragmentReads
{
    public bool FindsStoredRows(TableInfo table, bool isOnlyCall) => reads.FindsStoredRows(table, isOnlyCall);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<FoundValue?> FindAsync(RowSearch search)
    {
        using var read = locks.BeginRead(locking, isOneSpan);
        return await reads.FindAsync(search);
    }

    public async Task<ImmutableArray<VersionedRow>> ReadAsync(TableInfo table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall)
    {
        using var read = locks.BeginRead(locking, isOneSpan);
        return await reads.ReadAsync(table, keys, isOnlyCall);
    }

    public async Task<ScanPage[]> ScanAsync(TableInfo table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall)
    {
        using var read = locks.BeginRead(locking, isOneSpan);
        return await reads.ScanAsync(table, scans, isOnlyCall);
    }

    public async Task<bool> TryBeginAsync(FragmentScan scan, ScanRequest first, bool isOnlyCall)
    {
        using var read = locks.BeginRead(locking, isOneSpan);
        return await reads.TryBeginAsync(scan, first, isOnlyCall);
    }

    public async Task ContinueAsync(FragmentScan scan)
    {
        using var read = locks.BeginRead(locking, isOneSpan);
        await reads.ContinueAsync(scan);
    }
}
