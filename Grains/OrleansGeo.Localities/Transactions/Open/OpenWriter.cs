namespace OrleansGeo.Localities;

/// <summary>Adds the writes of one step to an open transaction, with their index entries, after it has read what they depend on.</summary>
internal sealed class OpenWriter(GatewayServices core, OpenReads reads, RowReads rowReads)
{
    private readonly TransactionRowLocator _locator = new(core, reads);
    private readonly RehomedVersions _rehomed = new(core, rowReads);
    private readonly OpenEntries _entries = new(reads);

    /// <summary>Applies all writes, or none and returns the error.</summary>
    /// <param name="scope">The state of the step's request.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="writes">The writes, in order; a row may be written again.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    public async Task<GeoError?> WriteAsync(RequestState scope, OpenTransaction transaction, StepWrite[] writes, string caller)
    {
        var (before, isMade) = (transaction.Writes, false);
        try
        {
            OpenWrites.AssumeNewRows(transaction, writes, caller);
            var isByRow = Array.Exists(writes, static one => one.Regional is not null);
            var error = await ApplyWithoutExpiredAsync(scope, transaction, () => isByRow
                ? ApplyInRegionsAsync(scope, transaction, writes, caller)
                : ApplyAsync(scope, transaction, writes));
            isMade = error is null;
            return error;
        }
        finally
        {
            // A row without its index entries must never be committed. So however the step fails, all its writes are undone together.
            (transaction.Writes, transaction.ExpiredInStep) = (isMade ? transaction.Writes : before, null);
        }
    }

    /// <summary>Deletes those of some stored rows of a table that are expired, with their index entries.</summary>
    public async Task<GeoError?> RemoveExpiredAsync(RequestState scope, OpenTransaction transaction, TableInfo table, Key[] places)
    {
        var rows = places.Distinct().ToDictionary(static key => key, key => (table.Spec.Name, RowMapper.KeyOf(key)));
        try
        {
            return await ApplyWithoutExpiredAsync(scope, transaction, async () => (await reads.ReadAsync(scope, transaction, rows)).Error);
        }
        finally
        {
            transaction.ExpiredInStep = null;
        }
    }

    // A transaction runs one step at a time, so another thread may work on it while the step waits.
    private static bool AreCostly(StepWrite[] writes) =>
        writes.Length > 1 && Array.Exists(writes, static one => RowLayout.Of(one.Row.Table).Constraints.IsResultCostly(one.Write));

    // If the writes meet expired rows, the transaction deletes these rows and their index entries first, and applies the writes again.
    private async Task<GeoError?> ApplyWithoutExpiredAsync(RequestState scope, OpenTransaction transaction, Func<Task<GeoError?>> apply)
    {
        var met = transaction.ExpiredInStep = transaction.Tables.HasExpiry ? [] : null;
        while (true)
        {
            var before = transaction.Writes;
            var error = await apply();
            var expired = met?.Where(row => !before.ContainsKey(row.Key)).ToDictionary();
            if (expired is not { Count: > 0 } || error is { Kind: GeoErrorKind.Conflict or >= GeoErrorKind.Overloaded })
            {
                return error;
            }

            transaction.Writes = expired.Keys.Order().Aggregate(before, (writes, key) => writes.With(
                key, new(transaction.Tables.ExpiringTableOf(key)!, RowMapper.KeyOf(key), null, writes.NextOrder) { IsExpired = true }));
            if (await _entries.RemoveEntriesAsync(scope, transaction, before, expired) is { } unread)
            {
                return unread;
            }
        }
    }

    private async Task<GeoError?> ApplyAsync(RequestState scope, OpenTransaction transaction, StepWrite[] writes)
    {
        var (found, unread) = await reads.ReadAsync(scope, transaction, OpenWrites.ToRead(transaction, writes));
        if (found is null)
        {
            return unread;
        }

        var before = transaction.Writes;
        (transaction.Writes, var refusal) =
            await core.RunAsync(AreCostly(writes), () => (OpenWrites.Apply(transaction, writes, found, out var error), error));
        return refusal ?? await CompleteAsync(scope, transaction, before, found, writes);
    }

    private async Task<GeoError?> ApplyInRegionsAsync(RequestState scope, OpenTransaction transaction, StepWrite[] writes, string caller)
    {
        var (found, unread) = await _locator.FindAsync(
            scope, transaction, [.. writes.Where(static write => !write.IsNewEverywhere).Select(static write => write.Row)]);
        if (found is null)
        {
            return unread;
        }

        foreach (var row in writes.Where(static write => write.IsNewEverywhere).Select(static write => write.Row))
        {
            foreach (var place in row.Places)
            {
                transaction.RandomKeys?.Add(place, row.Table, row.Key);
            }
        }

        var extended = new StepWrite[writes.Length];
        foreach (var (i, write) in writes.Index())
        {
            (var precondition, unread) = await _rehomed.ExtendAsync(scope, write.Row, write.Row.FoundIn(found), write.Write.Precondition);
            if (unread is not null)
            {
                return unread;
            }

            extended[i] = write with { Write = write.Write with { Precondition = precondition } };
        }

        var before = transaction.Writes;
        return await core.RunAsync(AreCostly(writes), () => TransactionRowLocator.Apply(transaction, extended, found, caller))
            ?? await CompleteAsync(scope, transaction, before, found, writes);
    }

    private Task<GeoError?> CompleteAsync(
        RequestState scope, OpenTransaction transaction, WriteBuffer before, Dictionary<Key, FoundValue> found, StepWrite[] writes)
    {
        UncheckedWrite.Note(transaction, before, found, writes);
        foreach (var place in transaction.Statement is null ? [] : writes.SelectMany(static write => write.Row.Places))
        {
            transaction.Statement!.NoteWritten(place);
        }

        return _entries.AddEntriesAsync(scope, transaction, before, found, writes);
    }
}
