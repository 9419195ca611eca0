namespace OrleansGeo.Localities;

/// <summary>The parent that a written row names. Pure.</summary>
/// <param name="Key">The foreign key.</param>
/// <param name="Values">The values of its columns.</param>
/// <param name="Cause">The position of the caller's write that has led to it.</param>
internal sealed record WantedParent(ForeignKey Key, Datum[] Values, int Cause)
{
    /// <summary>The stored keys of which one must have a value.</summary>
    public ImmutableArray<Key> Places { get; } = Key.Parent.PlacesOf(Values);

    /// <summary>Returns the parents of the rows that name new ones, each once; null if the record of a table is outdated.</summary>
    /// <param name="view">The catalog.</param>
    /// <param name="effects">The writes.</param>
    /// <param name="deferred">The modes of the keys, whose deferred ones are left out; null if none is deferred.</param>
    public static List<WantedParent>? Of(SystemView view, List<RowEffect> effects, DeferredChecks? deferred)
    {
        var (latest, wanted) = (new Dictionary<Key, Datum[]?>(), new List<WantedParent>());
        effects.ForEach(effect => latest[effect.Row.Name] = effect.After);
        foreach (var rows in effects.Where(static effect => effect.After is not null).GroupBy(static effect => effect.Row.Table.Id))
        {
            var table = rows.First().Row.Table;
            foreach (var spec in table.Spec.ForeignKeys.Where(one => deferred?.DefersChildren(table, one) != true))
            {
                if (ForeignKey.Of(view, table, spec) is not { } key)
                {
                    return null;
                }

                wanted.AddRange(rows.Where(row => row.HasNew(key.Columns))
                    .Select(row => (Values: key.ParentOf(latest[row.Row.Name]), row.Cause))
                    .Where(static row => row.Values is not null).DistinctBy(static row => RowReferences.NameOf(row.Values))
                    .Select(row => new WantedParent(key, row.Values!, row.Cause)));
            }
        }

        return wanted;
    }
}

/// <summary>
/// Finds the parents of new children, and adds them to the <see cref="RequiredParents"/> of their transaction. It reads their newest
/// versions, and these reads are not the transaction's own. So a change of a parent neither moves its timestamp nor fails its commit.
/// </summary>
internal sealed class ParentReads(GatewayServices core, TransactionReads transactionReads)
{
    private const int KeysAtOnce = 1_000;

    private readonly OpenReads _reads = new(core, transactionReads);
    private HlcTimestamp _latest;

    /// <summary>True if a transaction writes a value under one of the keys.</summary>
    public static bool IsWritten(TransactionState transaction, ImmutableArray<Key> places) =>
        places.Any(place => transaction.Writes.Find(place) is { Value: not null });

    /// <summary>Returns null if all parents exist.</summary>
    public async Task<ForeignKeyFault?> RequireAsync(RequestState scope, TransactionState transaction, List<WantedParent> wanted)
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

            if ((await ReadAsync(scope, transaction, parents, isNear: true) ?? await ReadAsync(scope, transaction, parents, isNear: false))
                is { } unread)
            {
                return ForeignKeyFault.Of(parents[0].Key, unread, parents[0].Cause);
            }

            foreach (var parent in parents.Where(parent => !IsKnown(transaction, parent)))
            {
                if (await ConfirmMissingAsync(scope, transaction, parent) is { } fault)
                {
                    return fault;
                }
            }
        }

        return null;
    }

    // A key that the transaction has deleted counts as empty, whatever is stored.
    private static IEnumerable<Key> StoredPlacesOf(TransactionState transaction, WantedParent parent) =>
        parent.Places.Where(place => !transaction.Writes.ContainsKey(place));

    private static bool IsKnown(TransactionState transaction, WantedParent parent) =>
        IsWritten(transaction, parent.Places) || StoredPlacesOf(transaction, parent).Any(transaction.Parents.Contains);

    private bool IsNear(WantedParent parent, Key place) =>
        parent.Places.Length == 1 || parent.Key.Parent.Table.HomeOf(TableKeys.TableOf(place.Span)) == core.Host.Self.Region;

    private async Task<GeoError?> ReadAsync(RequestState scope, TransactionState transaction, WantedParent[] parents, bool isNear)
    {
        Key[] keys =
        [
            .. parents.Where(parent => !IsKnown(transaction, parent))
                .SelectMany(parent => StoredPlacesOf(transaction, parent).Where(place => IsNear(parent, place) == isNear))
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

        return await _reads.MoveTimestampAsync(scope, transaction, _latest);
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
        var read = await _reads.ReadRangesAsync(scope, transaction, others, at, static _ => HlcTimestamp.Max);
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

    // The parent may have moved between the reads. So all its places are read at one timestamp, that of the transaction.
    private async Task<ForeignKeyFault?> ConfirmMissingAsync(RequestState scope, TransactionState transaction, WantedParent parent)
    {
        // A deletion for which the statement has waited is above its timestamp.
        if (transaction.Locks is not null && _latest > transaction.ReadAt
            && await _reads.MoveTimestampAsync(scope, transaction, _latest) is { } outdated)
        {
            return ForeignKeyFault.Of(parent.Key, outdated, parent.Cause);
        }

        var name = (parent.Key.Parent.Table.Spec.Name, parent.Values.ToImmutableArray());
        Key[] places = [.. StoredPlacesOf(transaction, parent)];
        var unread = Array.FindAll(places, place => !transaction.Reads.Rows.ContainsKey(place));
        var (found, error) = await _reads.ReadAsync(scope, transaction, places.ToDictionary(static place => place, _ => name));
        if (found is null)
        {
            return ForeignKeyFault.Of(parent.Key, error!, parent.Cause);
        }

        if (places.Select(place => found[place]).FirstOrDefault(static row => row.Value is not null) is not { } seen)
        {
            return ForeignKeyFault.NoParent(parent.Key, parent.Values, parent.Cause);
        }

        transaction.Parents.Add(seen.Key, seen.Version, seen.Version);
        if (transaction.Reads.Statement is { ForgetsQueries: true } statement)
        {
            Array.ForEach(unread, statement.NoteUnused);
        }

        return null;
    }
}
