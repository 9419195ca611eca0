namespace OrleansGeo.Localities;

/// <summary>
/// The locks of a statement that concern the keys of rows: shares, which let other columns change, and the locks that keep new children
/// from a parent, or other regions from a new key. A unique value is locked by its entry, because children and writers without locks know
/// no more of the row.
/// </summary>
internal sealed class KeyLocks(
    GatewayServices core, OpenReads reads, TransactionState transaction, LockHolder holder, TransactionLocks rows, StatementLockSet locks)
{
    /// <summary>Test builds only: a statement that has waited for a child seeks children at its earlier timestamp.</summary>
    public const string BugMissesNewChildren = "foreign-keys.misses-awaited-child";

    /// <summary>Test builds only: inserts of one key into different regions do not wait for each other.</summary>
    public const string BugReservesNothing = "locks.reserves-no-key";

    /// <summary>Does <see cref="ParentLocks.ShareAsync"/>.</summary>
    public Task<LockResult> ShareParentsAsync(RequestState scope, Key[] keys, HlcTimestamp readAt)
    {
        Need(keys, LockStrength.KeyShare);
        return new ParentLocks(core, holder).ShareAsync(scope, keys, readAt);
    }

    /// <summary>Locks the keys that parents give up, before their children are sought. Returns null, or the error.</summary>
    public async Task<GeoError?> LockLostAsync(RequestState scope, ForeignKey key, LostParent[] parents)
    {
        var table = key.Parent.Table;
        foreach (var (step, some) in parents.Chunk(LockCalls.KeysPerCall).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            var places = some.SelectMany(parent => key.Parent.PlacesOf(parent.Values)).Distinct().Where(transaction.Writes.ContainsKey)
                .ToDictionary(static place => place, place => (table.Spec.Name, transaction.Writes.Find(place)!.Key));
            if ((await ExcludeChildrenAsync(scope, table, places, LockWaiting.Wait, isNeeded: true)).Error is { } error)
            {
                return error;
            }
        }

        if (locks.HasNewExclusion && transaction.Reads.Statement!.ForgetsQueries && !PlantedBug.Is(BugMissesNewChildren))
        {
            transaction.FirstReads.Forget();
        }

        locks.HasNewExclusion = false;
        return null;
    }

    /// <summary>Locks rows of one table FOR UPDATE, with the values to which foreign keys refer.</summary>
    /// <returns>The rows that were skipped, or an error.</returns>
    public async Task<(IReadOnlySet<Key> Skipped, GeoError? Error)> LockParentsAsync(
        RequestState scope, TableDescriptor table, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> wanted, LockWaiting waiting)
    {
        // A row that is skipped for one of its values must leave no lock. So none is needed before all are there.
        var (skipped, error) = await ExcludeChildrenAsync(scope, table, wanted, waiting, isNeeded: false);
        if (error is not null)
        {
            return (skipped, error);
        }

        var taken = wanted.Where(row => !skipped.Contains(row.Key)).ToDictionary();
        (var found, error) = await reads.ReadAsync(scope, transaction, taken);
        if (found is null)
        {
            return (skipped, error);
        }

        var indexes = table.Referrers.Select(one => ReferencedKey.Find(table, one.ColumnIds)?.Index).OfType<RowIndex>().Distinct();
        var entries = EntriesOf(indexes, taken.Keys.Select(row => transaction.Writes.Seen(found[row])));
        (skipped, error) = await ExcludeChildrenAsync(scope, table, NamesOf(entries, wanted), waiting, isNeeded: false);
        SkipRowsOf(entries, waiting);
        foreach (var (key, row) in taken.Keys.Select(static row => (row, row)).Concat(entries))
        {
            if (!skipped.Contains(row))
            {
                locks.Need(holder.Locks.FindGranted(key, LockStrength.Update));
            }
            else if (transaction.Reads.Statement!.HasAdded(key))
            {
                transaction.Reads.Statement.NoteUnused(key);
            }
        }

        return (skipped, error);
    }

    /// <summary>Locks rows of one table FOR KEY SHARE. They do not become reads, but the commit requires that they exist.</summary>
    /// <returns>The rows that were skipped; or an error, which is a conflict if the statement has seen an older version.</returns>
    public async Task<(IReadOnlySet<Key> Skipped, GeoError? Error)> ShareRowsAsync(
        RequestState scope, TableDescriptor table, IEnumerable<Key> wanted, LockWaiting waiting)
    {
        var skipped = rows.SkippedBy(waiting);
        List<Key> keys = [.. wanted.Where(key => !skipped.Contains(key) && !transaction.Writes.ContainsKey(key))];
        if (rows.RefusalOf(keys, LockStrength.KeyShare) is { } refusal)
        {
            return (skipped, refusal);
        }

        // Once the row is held, later changes of other columns must not restart the statement.
        var isFirst = keys.FindAll(key => Ask(key)).Count > 0;
        var request = new LockRequest(LockStrength.KeyShare, waiting) { ReadAt = transaction.ReadAt ?? core.TimeToRead(keys) };
        var (answers, error) = await TakeAsync(scope, keys, request);
        var found = answers.SelectMany(static answer => answer.Rows, static (answer, row) => (Row: row, answer.ReadAt)).ToList();
        var entries = EntriesOf(RowLayout.Of(table).Indexes, found.Select(static one => one.Row));
        List<Key> values = [.. entries.Select(static entry => entry.Key).Distinct()];
        values.ForEach(key => Ask(key));
        error ??= (await TakeAsync(scope, values, request with { ReadAt = null, OnlyOrders = true })).Error;
        if (error is null && isFirst && found.Count > 0)
        {
            error = await reads.MoveTimestampAsync(scope, transaction, found.Max(static one => one.ReadAt));
        }

        SkipRowsOf(entries, waiting);
        foreach (var (row, readAt) in found.Where(one => one.Row.Value is not null && !skipped.Contains(one.Row.Key)))
        {
            transaction.Parents.Add(row.Key, row.Version, readAt);
            locks.Need(new(row.Key, LockStrength.KeyShare));
        }

        Need(entries.Where(entry => !skipped.Contains(entry.Row)).Select(static entry => entry.Key), LockStrength.KeyShare);
        return (skipped, error);
    }

    /// <summary>
    /// Keeps other regions from the keys or unique values of new rows, and reads their places there. Only READ COMMITTED does so: at other
    /// levels the later commit has a conflict. Returns null, or an error, which is a conflict if the statement has seen an older version.
    /// </summary>
    public async Task<GeoError?> ReserveAsync(RequestState scope, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> places)
    {
        Key[] keys = [.. places.Keys.Where(key => holder.Locks.FindGranted(key, LockStrength.Share) is null).Order()];
        if (keys.Length == 0 || PlantedBug.Is(BugReservesNothing))
        {
            return null;
        }

        Need(keys, LockStrength.Share);
        var request = new LockRequest(LockStrength.Share) { ReadAt = transaction.ReadAt ?? core.TimeToRead(keys), OnlyOrders = true };
        var (answers, _, error) = await new LockCalls(core, holder, request).LockAtOnceAsync(scope, keys);
        return error ?? await rows.AddAsync(scope, places, answers);
    }

    // The entries of the unique values that some rows have.
    private static List<(Key Key, Key Row)> EntriesOf(IEnumerable<RowIndex> indexes, IEnumerable<FoundValue> found) =>
    [
        .. indexes.Where(static index => index.IsKey).SelectMany(index => found.Where(static row => row.Value is not null)
            .Select(row => (Entry: index.EntryOf(row)!.Value, Row: row.Key)))
            .Where(static one => one.Entry.IsSole).Select(static one => (one.Entry.Key, one.Row)),
    ];

    private static Dictionary<Key, T> NamesOf<T>(List<(Key Key, Key Row)> entries, Dictionary<Key, T> names) =>
        entries.DistinctBy(static entry => entry.Key).ToDictionary(static entry => entry.Key, entry => names[entry.Row]);

    private void SkipRowsOf(List<(Key Key, Key Row)> entries, LockWaiting waiting) =>
        locks.Skipped.UnionWith([.. entries.Where(one => rows.SkippedBy(waiting).Contains(one.Key)).Select(static one => one.Row)]);

    // A lock that an earlier statement has kept must outlast this one. Returns true if the transaction asks for the first time.
    private bool Ask(Key key, LockStrength strength = LockStrength.KeyShare) =>
        !holder.Locks.Contains(new(key, strength)) && locks.Ask(new(key, strength));

    private void Need(IEnumerable<Key> keys, LockStrength strength)
    {
        foreach (var key in keys)
        {
            Ask(key, strength);
            locks.Need(new(key, strength));
        }
    }

    private async Task<(List<RangeOutcome.TransactionalRows> Answers, GeoError? Error)> TakeAsync(
        RequestState scope, List<Key> keys, LockRequest request)
    {
        var (answers, skipped, error) = await new LockCalls(core, holder, request).LockAsync(scope, keys);
        foreach (var key in skipped ?? [])
        {
            locks.Skip(new(key, request.Strength));
        }

        return (answers, error);
    }

    private async Task<(IReadOnlySet<Key> Skipped, GeoError? Error)> ExcludeChildrenAsync(
        RequestState scope, TableDescriptor table, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> keys, LockWaiting waiting,
        bool isNeeded)
    {
        var (skipped, error) = await rows.LockAsync(scope, keys, new(LockStrength.Update, waiting), isNeeded);
        if (error is not null || !ParentLocks.IsGlobal(table))
        {
            return (skipped, error);
        }

        var held = keys.Keys.Where(key => holder.Locks.FindGranted(key, LockStrength.Update) is not null);
        var everywhere = await new ParentLocks(core, holder).ExcludeChildrenAsync(scope, held, waiting);
        locks.Skipped.UnionWith(everywhere.Skipped ?? []);
        return (skipped, everywhere.Error);
    }
}
