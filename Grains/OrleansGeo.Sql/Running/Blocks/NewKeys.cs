namespace OrleansGeo.Sql.Running;

/// <summary>
/// The keys and unique values that a block under snapshot isolation has found free and written. Its snapshot may still show another row
/// with one of them. PostgreSQL then returns both rows, but here a key has one row. So the next query of that table looks for such keys.
/// </summary>
/// <param name="reads">The reads.</param>
/// <param name="state">The transaction that writes.</param>
/// <param name="queries">The transaction that reads the snapshot.</param>
internal sealed class NewKeys(OpenReads reads, TransactionState state, TransactionState queries)
{
    private readonly Dictionary<long, List<(Key Stored, Key Row)>> _uncheckedByTable = [];

    /// <summary>Adds the keys of applied writes to one table.</summary>
    public void Add(StepWrite[] writes)
    {
        foreach (var row in writes.Where(static one => one.Write.Kind == WriteKind.Insert || one.ChangesUniqueValue)
            .Select(static one => one.Row))
        {
            if (TransactionRowLocator.Seen(state, row, ImmutableDictionary<Key, FoundValue>.Empty) is { } written)
            {
                var entries = RowLayout.Of(row.Table).Indexes.Where(static index => index.Spec.Unique)
                    .SelectMany(index => index.EntryOf(written) is { } entry ? index.PlacesOf(entry) : []);
                _uncheckedByTable.TryAdd(row.Table.Id, []);
                _uncheckedByTable[row.Table.Id].AddRange(row.Places.Concat(entries).Where(WasFree).Select(key => (key, written.Key)));
            }
        }
    }

    /// <summary>True if the snapshot has another row with one of the new keys of a table.</summary>
    /// <exception cref="StoreFailedException">The keys could not be read.</exception>
    public async ValueTask<bool> IsAnyInSnapshotAsync(RequestState scope, TableDescriptor table)
    {
        if (!_uncheckedByTable.TryGetValue(table.Id, out var all))
        {
            return false;
        }

        all.RemoveAll(one => !state.Writes.ContainsKey(one.Row));
        foreach (var keys in all.Select(static one => one.Stored).Distinct().Order().Chunk(GeoLimits.TransactionReadsMax))
        {
            var (found, error) = await reads.ReadStoredAsync(scope, queries, keys);
            SqlErrors.ThrowIf(error);
            if (Array.Exists(keys, key => found![key].Value is not null && !queries.Reads.NoteExpiry(found[key])))
            {
                return true;
            }
        }

        _uncheckedByTable.Remove(table.Id);
        return false;
    }

    private bool WasFree(Key key) =>
        state.Reads.Rows.GetValueOrDefault(key) is { IsAssumed: false } read && read.Version == HlcTimestamp.Zero;
}
