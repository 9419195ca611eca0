namespace OrleansGeo.Localities;

/// <summary>
/// Writes the index entries of rows that an open transaction writes. They are kept with the rows, so the transaction's own index scans see
/// them. The entries that would violate a unique index are read like any row, so the commit fails if others have written one since.
/// </summary>
internal sealed class OpenEntries(OpenReads reads)
{
    /// <summary>Writes the entries of the rows that a step has written. Returns null, or the error that refuses the step.</summary>
    /// <param name="scope">The state of the step's request.</param>
    /// <param name="transaction">The transaction, with the step's writes.</param>
    /// <param name="before">Its writes before the step.</param>
    /// <param name="found">The step's rows as they are stored, without those that do not exist.</param>
    /// <param name="writes">The writes of the step.</param>
    public Task<GeoError?> AddEntriesAsync(
        RequestState scope, OpenTransaction transaction, WriteBuffer before, IReadOnlyDictionary<Key, FoundValue> found, StepWrite[] writes)
    {
        if (Array.TrueForAll(writes, static one => one.Row.Table.Spec.Indexes.IsEmpty))
        {
            return Task.FromResult<GeoError?>(null);
        }

        // A step may write a row more than once. The last write counts.
        var positions = new SortedDictionary<Key, int>();
        foreach (var (position, write) in writes.Index().Where(static one => !one.Item.Row.Table.Spec.Indexes.IsEmpty))
        {
            foreach (var place in write.Row.Places)
            {
                positions[place] = position;
            }
        }

        return ChangeAsync(scope, transaction, ChangesOf(transaction, before, found, positions), writes);
    }

    /// <summary>Removes the entries of expired rows that the transaction has just deleted. Returns null, or the error.</summary>
    public Task<GeoError?> RemoveEntriesAsync(
        RequestState scope, OpenTransaction transaction, WriteBuffer before, IReadOnlyDictionary<Key, FoundValue> expired)
    {
        var positions = expired.Keys.Order().Select(static key => KeyValuePair.Create(key, -1));
        return ChangeAsync(scope, transaction, ChangesOf(transaction, before, expired, positions), []);
    }

    private static IndexChanges ChangesOf(
        OpenTransaction transaction, WriteBuffer before, IReadOnlyDictionary<Key, FoundValue> found,
        IEnumerable<KeyValuePair<Key, int>> positions)
    {
        // In this order, so that the later one of two writes with the same unique value is rejected.
        var changes = new IndexChanges();
        foreach (var (place, position) in positions.OrderBy(static one => one.Value))
        {
            var earlier = before.Find(place);
            if (transaction.Writes.Find(place) is { } row && !ReferenceEquals(row, earlier))
            {
                var old = earlier is not null ? earlier.Value : found.GetValueOrDefault(place)?.Value;
                changes.Add(position, (row.Table, row.Key), place, old, row.Value, null);
            }
        }

        return changes;
    }

    private async Task<GeoError?> ChangeAsync(RequestState scope, OpenTransaction transaction, IndexChanges changes, StepWrite[] writes)
    {
        if (changes.Writes.Count == 0 && changes.Incomplete.IsEmpty)
        {
            return null;
        }

        var error = changes.IsTooLarge ? TransactionRefusals.StoresTooMuch
            : changes.Refusal is { } refusal ? ErrorOf(writes[refusal.Position].Row.Table, refusal)
            : await ReadAsync(scope, transaction, changes, writes);
        if (error is not null)
        {
            return error;
        }

        foreach (var (entry, left) in changes.Writes)
        {
            transaction.Writes = transaction.Writes.With(
                entry, new(left.Table, left.Row, left.Value, transaction.Writes.NextOrder) { IsEntry = true });
            transaction.Statement?.NoteWritten(entry);
        }

        return null;
    }

    // Entries in spans that the transaction has scanned are also read one by one, as rows are, so that the commit checks them.
    private async Task<GeoError?> ReadAsync(RequestState scope, OpenTransaction transaction, IndexChanges changes, StepWrite[] writes)
    {
        var toRead = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        var checks = NeededChecks(transaction, changes, writes);
        foreach (var check in checks.Where(check => !transaction.Writes.ContainsKey(check.Entry)))
        {
            toRead[check.Entry] = (check.Table.Spec.Name, check.Row);
            if (check.IsWritten)
            {
                transaction.AssumeAbsent(check.Entry, check.Table, check.Row);
            }
        }

        foreach (var (entry, left) in changes.Writes.Where(one => transaction.Spans.Contains(one.Key)))
        {
            toRead[entry] = (left.Table.Spec.Name, left.Row);
        }

        foreach (var (place, row) in changes.Incomplete.Places.Where(one => !transaction.Writes.ContainsKey(one.Place)))
        {
            toRead[place] = (row.Table.Spec.Name, row.Key);
        }

        var (found, unread) = await reads.ReadAsync(scope, transaction, toRead);
        if (found is null)
        {
            return unread;
        }

        // The row that has a unique value may be expired. Reading it tells the step, which then removes it and begins again.
        if (transaction.Tables.HasExpiry)
        {
            var owners = ExpiredRows.OwnersOf(transaction.Tables, found.Values).DistinctBy(static owner => owner.Row)
                .ToDictionary(static owner => owner.Row, static owner => (owner.Table.Spec.Name, RowMapper.KeyOf(owner.Row)));
            if ((await reads.ReadAsync(scope, transaction, owners)).Error is { } error)
            {
                return error;
            }
        }

        var incomplete = changes.Incomplete.Places.Select(static one => one.Place).Distinct().ToDictionary(
            static place => place, place => transaction.Seen(found.GetValueOrDefault(place) ?? new(place, HlcTimestamp.Zero, null)));
        if (changes.Settle(incomplete, []) is var (refusal, table))
        {
            return ErrorOf(table, refusal);
        }

        foreach (var check in checks)
        {
            var entry = transaction.Seen(found.GetValueOrDefault(check.Entry) ?? new(check.Entry, HlcTimestamp.Zero, null));
            if (entry.Value is not null)
            {
                return ErrorOf(check.Table, new(check.Position, RefusalReason.NotUnique, entry.Version) { Index = check.Index.State.Id });
            }
        }

        return null;
    }

    // No other region has a new random value.
    private static List<UniquenessCheck> NeededChecks(OpenTransaction transaction, IndexChanges changes, StepWrite[] writes)
    {
        var checks = new List<UniquenessCheck>();
        foreach (var check in changes.UniquenessChecks())
        {
            if (check.IsWritten || !HasRandomValue(check.Index, writes[check.Position]))
            {
                checks.Add(check);
            }
            else
            {
                transaction.RandomKeys?.Add(check.Entry, check.Table, check.Row);
            }
        }

        return checks;
    }

    private static GeoError ErrorOf(TableInfo table, RangeOutcome.Refused refusal) =>
        TransactionRefusals.Write(refusal.Position, RowWrites.Refusal(table, refusal));

    private static bool HasRandomValue(RowIndex index, StepWrite write) => !write.RandomColumns.IsEmpty
        && index.Spec.ColumnNames().Any(column => write.RandomColumns.Contains(write.Row.Table.IndexOf(column)));
}
