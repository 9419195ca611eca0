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
    public async Task<GeoError?> AddEntriesAsync(
        RequestState scope, OpenTransaction transaction, ImmutableSortedDictionary<Key, WrittenRow> before,
        IReadOnlyDictionary<Key, FoundValue> found, StepWrite[] writes)
    {
        var changes = new IndexChanges();
        var rows = transaction.Writes.Where(
            left => !left.Value.IsEntry && !left.Value.Table.Spec.Indexes.IsEmpty
                && !ReferenceEquals(before.GetValueOrDefault(left.Key), left.Value));

        // In this order, so that the later one of two writes with the same unique value is rejected.
        foreach (var (position, place, row) in rows
            .Select(left => (Position: PositionOf(left.Value, writes), left.Key, left.Value)).OrderBy(static left => left.Position))
        {
            var old = before.TryGetValue(place, out var earlier) ? earlier.Value : found.GetValueOrDefault(place)?.Value;
            changes.Add(position, (row.Table, row.Key), place, old, row.Value, null);
        }

        if (changes.Writes.Count == 0 && changes.Incomplete.IsEmpty)
        {
            return null;
        }

        var error = changes.IsTooLarge ? TransactionRefusals.StoresTooMuch
            : changes.Refusal is { } refusal ? ErrorOf(writes[refusal.Position].Table, refusal)
            : await ReadAsync(scope, transaction, changes);
        if (error is not null)
        {
            return error;
        }

        var all = transaction.Writes.ToBuilder();
        var order = all.Values.Max(row => row.Order) + 1;
        foreach (var (entry, left) in changes.Writes)
        {
            all[entry] = new(left.Table, left.Row, left.Value, order++) { IsEntry = true };
        }

        transaction.Writes = all.ToImmutable();
        return null;
    }

    // Entries in spans that the transaction has scanned are also read one by one, as rows are, so that the commit checks them.
    private async Task<GeoError?> ReadAsync(RequestState scope, OpenTransaction transaction, IndexChanges changes)
    {
        var toRead = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        UniquenessCheck[] checks = [.. changes.UniquenessChecks()];
        foreach (var check in checks.Where(check => !transaction.Writes.ContainsKey(check.Entry)))
        {
            toRead[check.Entry] = (check.Table.Spec.Name, check.Row);
        }

        foreach (var (entry, left) in changes.Writes.Where(one => transaction.Spans.Exists(span => span.Contains(one.Key))))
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

    private static GeoError ErrorOf(TableInfo table, RangeOutcome.Refused refusal) =>
        TransactionRefusals.Write(refusal.Position, RowWrites.Refusal(table, refusal));

    // Compares completed keys, because the caller has not sent the generated ones. A step may write a row more than once.
    private static int PositionOf(WrittenRow row, StepWrite[] writes) => Array.FindLastIndex(
        writes, write => write.Table.Id == row.Table.Id && write.Key.AsSpan().SequenceEqual(row.Key.AsSpan()));
}
