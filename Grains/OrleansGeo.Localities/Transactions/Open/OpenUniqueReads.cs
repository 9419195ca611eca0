namespace OrleansGeo.Localities;

/// <summary>
/// Finds the stored row with a unique value for an open transaction, by two reads of a key.
/// <para>
/// An entry of a unique index that leads to a row is not among the reads, because the row is. While it is unchanged it has the value, and
/// so no other row does. This saves the refreshes of the entry, also the one before the commit.
/// </para>
/// </summary>
internal sealed class OpenUniqueReads(GatewayServices core, OpenReads reads, TransactionState transaction)
{
    /// <summary>Test builds only: the row behind a unique entry counts although it has lost the value at a later timestamp.</summary>
    public const string BugTrustsEntry = "transactions.trusts-unique-entry";

    /// <summary>Test builds only: the commit does not check that a unique value is still in no row.</summary>
    public const string BugForgetsAbsence = "transactions.forgets-absent-entry";

    /// <inheritdoc cref="OpenScans.BeforeLookUp"/>
    public Func<Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>, Task<GeoError?>>? BeforeLookUp { get; init; }

    /// <summary>Returns the row of an entry as the transaction sees it, or null. The table has one partition, and no expiry.</summary>
    public async ValueTask<(FoundValue? Row, GeoError? Error)> FindAsync(
        RequestState scope, TableDescriptor table, RowIndex index, Key entry)
    {
        var own = transaction.Writes.Find(entry);
        (var value, GeoError? error) = (own?.Value, null);
        if (own is null)
        {
            (value, error) = await ReadEntryAsync(scope, index, entry);
        }

        if (value is null)
        {
            return (null, error);
        }

        var (entryAt, held) = (transaction.ReadAt, index.Decode(entry, value));
        var (place, key) = (index.RowOf(entry, held), RowLayout.Of(table).KeyOf(held));
        if (BeforeLookUp is not null && await BeforeLookUp(new(1) { [place] = (table.Spec.Name, key) }) is { } refused)
        {
            return (null, refused);
        }

        (var row, error) = await reads.ReadAsync(scope, transaction, place, table.Spec.Name, key);
        error ??= own is null ? Confirm(index, entry, entryAt, row!) : null;
        return error is null ? (transaction.Writes.Seen(row!), null) : (null, error);
    }

    /// <summary>
    /// Returns null if a row that was read can stand for its entry among the reads, or if the entry could be added to them. At the
    /// timestamp of its entry, a row lacks the value only if the transaction has not read it there: it was locked or assumed.
    /// </summary>
    public GeoError? Confirm(RowIndex index, Key entry, HlcTimestamp? entryAt, FoundValue row)
    {
        if (UniqueReads.HasEntry(index, row, entry) || PlantedBug.Is(BugTrustsEntry))
        {
            return null;
        }

        if (entryAt != transaction.ReadAt)
        {
            return OpenTransactionErrors.RowChanged(core.View, transaction, row.Key);
        }

        transaction.Reads.AddSpan(KeySpan.Of(entry), rows: 1);
        return null;
    }

    private async ValueTask<(byte[]? Value, GeoError? Error)> ReadEntryAsync(RequestState scope, RowIndex index, Key entry)
    {
        var calls = new OpenScanCalls(core, reads, transaction);
        if (calls.CheckLimit(spans: 1) is { } tooMany)
        {
            return (null, tooMany);
        }

        Key[] keys = [entry];
        transaction.ReadAt = calls.TimeToRead(scope, keys, index.State.ReadableFrom);
        var (found, error) = await reads.ReadStoredAsync(scope, transaction, keys);
        if (found?[entry] is { Value: null } && !PlantedBug.Is(BugForgetsAbsence))
        {
            transaction.Reads.AddSpan(KeySpan.Of(entry), rows: 0);
        }

        return (found?[entry].Value, error);
    }
}
