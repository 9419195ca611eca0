namespace OrleansGeo.Localities;

/// <summary>
/// Finds the parents of new children, and adds them to the <see cref="RequiredParents"/> of their transaction. It reads their newest
/// versions, and these reads are not the transaction's own. So a change of a parent neither moves its timestamp nor fails its commit.
/// </summary>
internal sealed class ParentReads(GatewayServices core, OpenReads reads)
{
    private const int KeysAtOnce = 1_000;

    private HlcTimestamp _latest;

    /// <summary>True if a transaction writes a value under one of the keys.</summary>
    public static bool IsWritten(TransactionState transaction, ImmutableArray<Key> places) =>
        places.Any(place => transaction.Writes.Find(place) is { Value: not null });

    /// <summary>Returns the stored key at which a transaction has written or found a parent; null if there is none.</summary>
    public static Key? PlaceOf(TransactionState transaction, WantedParent parent)
    {
        foreach (var place in parent.Places)
        {
            if (transaction.Writes.Find(place) is { } written ? written.Value is not null : transaction.Parents.Contains(place))
            {
                return place;
            }
        }

        return null;
    }

    /// <summary>Returns the region of that key.</summary>
    public static string? RegionOf(TransactionState transaction, WantedParent parent) =>
        PlaceOf(transaction, parent) is { } place ? parent.RegionOf(place) : null;

    /// <summary>Returns null if all parents exist.</summary>
    public Task<ForeignKeyFault?> RequireAsync(RequestState scope, TransactionState transaction, List<WantedParent> wanted) =>
        FindAsync(scope, transaction, wanted, async missing =>
        {
            ForeignKeyFault? fault = null;
            for (var i = 0; i < missing.Length && fault is null; i++)
            {
                var (key, values, cause) = missing[i];
                fault = await ConfirmMissingAsync(scope, transaction, [missing[i]])
                    ?? (IsKnown(transaction, missing[i]) ? null : ForeignKeyFault.NoParent(key, values, cause));
            }

            return fault;
        });

    /// <summary>Finds the parents for <see cref="PlaceOf"/>. The commit checks that those that are missing still are.</summary>
    public Task<ForeignKeyFault?> LocateAsync(RequestState scope, TransactionState transaction, List<WantedParent> wanted) =>
        FindAsync(scope, transaction, wanted, missing => ConfirmMissingAsync(scope, transaction, missing));

    /// <summary>Finds those of some parents of one key that are in a region, and leaves the others unknown.</summary>
    public async Task<GeoError?> LocateInAsync(RequestState scope, TransactionState transaction, WantedParent[] wanted, string region)
    {
        wanted[0].Key.AddTo(scope);
        GeoError? error = null;
        foreach (var parents in wanted.Chunk(KeysAtOnce).TakeWhile(_ => error is null))
        {
            error = await ReadAsync(scope, transaction, parents, (parent, place) => parent.RegionOf(place) == region);
        }

        return error;
    }

    private async Task<ForeignKeyFault?> FindAsync(
        RequestState scope, TransactionState transaction, List<WantedParent> wanted, Func<WantedParent[], Task<ForeignKeyFault?>> onMissing)
    {
        foreach (var key in wanted.Select(static parent => parent.Key).Distinct())
        {
            key.AddTo(scope);
        }

        foreach (var (step, parents) in wanted.Chunk(KeysAtOnce).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            if ((await ReadAsync(scope, transaction, parents, IsNear) ?? await ReadAsync(scope, transaction, parents, IsFar)) is { } unread)
            {
                return ForeignKeyFault.Of(parents[0].Key, unread, parents[0].Cause);
            }

            if (Array.FindAll(parents, parent => !IsKnown(transaction, parent)) is [_, ..] missing && await onMissing(missing) is { } fault)
            {
                return fault;
            }
        }

        return null;
    }

    // A key that the transaction has deleted counts as empty, whatever is stored.
    private static IEnumerable<Key> StoredPlacesOf(TransactionState transaction, WantedParent parent) =>
        parent.Places.Where(place => !transaction.Writes.ContainsKey(place));

    private static bool IsKnown(TransactionState transaction, WantedParent parent) => PlaceOf(transaction, parent) is not null;

    private bool IsNear(WantedParent parent, Key place) => parent.Places.Length == 1 || parent.RegionOf(place) == core.Host.Self.Region;

    private bool IsFar(WantedParent parent, Key place) => !IsNear(parent, place);

    private async Task<GeoError?> ReadAsync(
        RequestState scope, TransactionState transaction, WantedParent[] parents, Func<WantedParent, Key, bool> isSought)
    {
        Key[] keys =
        [
            .. parents.Where(parent => !IsKnown(transaction, parent))
                .SelectMany(parent => StoredPlacesOf(transaction, parent).Where(place => isSought(parent, place)))
                .Distinct().Order(),
        ];
        if (keys.Length == 0)
        {
            return null;
        }

        var at = transaction.ReadAt ?? HlcTimestamp.Later(core.TimeToRead(keys), scope.Whole.Session);
        var (found, error) = await ShareAndReadAsync(scope, transaction, keys, at);
        if (error is not null)
        {
            return error;
        }

        foreach (var (row, readAt) in found.Where(static one => one.Row.Value is not null))
        {
            transaction.Parents.Add(row.Key, row.Version, readAt);
        }

        // A commit at the timestamp of these reads need not ask again.
        _latest = HlcTimestamp.Later(_latest, found.Max(static one => one.ReadAt));
        core.Host.TryObserve(_latest);
        if (transaction.Parents.Count > transaction.Limits.ReadsMax)
        {
            return OpenTransactionErrors.TooMany("writes", "the transaction refers to too many parents", transaction.Limits.ReadsMax);
        }

        if (transaction.ReadAt is not null)
        {
            return null;
        }

        return await reads.MoveTimestampAsync(scope, transaction, _latest);
    }

    private async Task<(List<(FoundValue Row, HlcTimestamp ReadAt)> Found, GeoError? Error)> ShareAndReadAsync(
        RequestState scope, TransactionState transaction, Key[] keys, HlcTimestamp at)
    {
        var (answers, _, error) = await ShareAsync(scope, transaction, keys, at);
        var found = answers.SelectMany(static answer => answer.Rows, static (answer, row) => (Row: row, answer.ReadAt)).ToList();
        if (error is not null || found.Count == keys.Length)
        {
            return (found, error);
        }

        Key[] others = [.. keys.Except(found.Select(static one => one.Row.Key))];
        var read = await reads.ReadRangesAsync(scope, transaction, others, at, static _ => HlcTimestamp.Max);
        found.AddRange(read.Error is null ? others.Zip(read.ReadAt, (key, readAt) => (read.Found[key], readAt)) : []);
        return (found, read.Error);
    }

    // A transaction that takes no locks between its requests shares its parents when it commits.
    private Task<LockResult> ShareAsync(RequestState scope, TransactionState transaction, Key[] keys, HlcTimestamp at)
    {
        if (transaction.Locks?.Keys is { } locks)
        {
            return locks.ShareParentsAsync(scope, keys, at);
        }

        if (!transaction.EndsWithRequest || !ParentLocks.AreTaken)
        {
            return Task.FromResult(new LockResult([], null, null));
        }

        var holder = WriteTurn.HolderOf(core, scope);
        return WriteTurn.RepeatAsync(core, holder, scope, () => new ParentLocks(core, holder).ShareAsync(scope, keys, at));
    }

    // A parent may have moved between the reads. So all its places are read at one timestamp, that of the transaction.
    private async Task<ForeignKeyFault?> ConfirmMissingAsync(RequestState scope, TransactionState transaction, WantedParent[] parents)
    {
        // A deletion for which the statement has waited is above its timestamp.
        if (transaction.Locks is not null && _latest > transaction.ReadAt
            && await reads.MoveTimestampAsync(scope, transaction, _latest) is { } outdated)
        {
            return ForeignKeyFault.Of(parents[0].Key, outdated, parents[0].Cause);
        }

        var names = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        foreach (var parent in parents)
        {
            foreach (var place in StoredPlacesOf(transaction, parent))
            {
                names[place] = (parent.Key.Parent.Table.Spec.Name, [.. parent.Values]);
            }
        }

        var unread = names.Keys.Where(place => !transaction.Reads.Rows.ContainsKey(place)).ToHashSet();
        var (found, error) = await reads.ReadAsync(scope, transaction, names);
        if (found is null)
        {
            return ForeignKeyFault.Of(parents[0].Key, error!, parents[0].Cause);
        }

        foreach (var places in parents.Select(parent => StoredPlacesOf(transaction, parent).ToArray()))
        {
            if (places.Select(place => found[place]).FirstOrDefault(static row => row.Value is not null) is { } seen)
            {
                transaction.Parents.Add(seen.Key, seen.Version, seen.Version);
                if (transaction.Reads.Statement is { ForgetsQueries: true } statement)
                {
                    Array.ForEach(Array.FindAll(places, unread.Contains), statement.NoteUnused);
                }
            }
        }

        return null;
    }
}
