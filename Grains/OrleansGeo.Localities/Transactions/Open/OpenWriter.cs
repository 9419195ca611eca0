namespace OrleansGeo.Localities;

/// <summary>Reads what the writes of one step of an open transaction depend on, and lets a <see cref="WritePlanner"/> apply them.</summary>
internal sealed class OpenWriter(GatewayServices core, OpenReads reads, RowReads rowReads)
{
    /// <summary>Applies all writes, or none and returns the fault.</summary>
    /// <param name="scope">The state of the step's request.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="writes">The writes, in order; a row may be written again.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    public async Task<WriteFault?> WriteAsync(RequestState scope, TransactionState transaction, StepWrite[] writes, string caller)
    {
        var (before, isMade) = (transaction.Writes, false);
        try
        {
            if (transaction.MayAssume)
            {
                AssumeNewRows(transaction, writes, caller);
            }

            var applying = transaction.Tables.HasExpiry
                ? ApplyWithoutExpiredAsync(scope, transaction, writes, caller)
                : ApplyAsync(scope, transaction, writes, caller);
            var fault = await applying;
            isMade = fault is null;
            return fault;
        }
        finally
        {
            // A row without its index entries must never be committed. So however the step fails, all its writes are undone together.
            (transaction.Writes, transaction.Reads.ExpiredInStep) = (isMade ? transaction.Writes : before, null);
        }
    }

    /// <summary>Returns a row as the transaction sees it, or null.</summary>
    public async Task<(FoundValue? Row, GeoError? Error)> SeeAsync(RequestState scope, TransactionState transaction, RowLocations row)
    {
        var (seen, error) = await new TransactionRowLocator(core, reads).SeeAsync(scope, transaction, [row]);
        return (error is null ? seen[0] : null, error);
    }

    /// <summary>Deletes those of some stored rows of a table that are expired, with their index entries.</summary>
    public async Task<GeoError?> RemoveExpiredAsync(RequestState scope, TransactionState transaction, TableDescriptor table, Key[] places)
    {
        var rows = places.Distinct().ToDictionary(static key => key, key => (table.Spec.Name, RowMapper.KeyOf(key)));
        try
        {
            return (await ApplyWithoutExpiredAsync(scope, transaction, ReadAsync))?.Error;
        }
        finally
        {
            transaction.Reads.ExpiredInStep = null;
        }

        async Task<WriteFault?> ReadAsync()
        {
            var error = (await reads.ReadAsync(scope, transaction, rows)).Error;
            return error is null ? null : new(error);
        }
    }

    /// <summary>Writes the entries of rows that the transaction has written, for indexes that are newer than these rows.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="table">The table, with only the new indexes.</param>
    /// <param name="places">The stored keys of the rows.</param>
    public async Task<WriteFault?> AddEntriesAsync(RequestState scope, TransactionState transaction, TableDescriptor table, Key[] places)
    {
        var writes = Array.ConvertAll(places, place => new StepWrite(
            new(table, RowMapper.KeyOf(place), RowLayout.Of(table).Regions?.NameOf(place) ?? place),
            new(WriteKind.Put, place, transaction.Writes.Find(place)!.Value, Precondition.None),
            Regional: null));
        var planner = new WritePlanner(transaction, writes);
        await core.RunAsync(RowLayout.Of(table).HasCostlyIndexes, planner.AddRowsToIndexes);
        return await new OpenEntries(core, reads, scope, transaction).WriteAsync(planner);
    }

    // A transaction runs one step at a time, so another thread may work on it while the step waits.
    private static bool AreCostly(StepWrite[] writes) => writes.Length > 1 && Array.Exists(writes, static one => one.IsCostly);

    // Takes the places of inserted rows as free. Other writes need the stored row.
    private static void AssumeNewRows(TransactionState transaction, StepWrite[] writes, string caller)
    {
        var needed = writes.Where(static one => one.Write.Kind != WriteKind.Insert).Select(static one => one.Row.Name).ToHashSet();
        foreach (var insert in writes.Where(one => !needed.Contains(one.Row.Name) && !one.IsNewEverywhere))
        {
            transaction.Reads.AssumeAbsent(insert.NewPlace(caller), insert.Row.Table, insert.Row.Key);
        }
    }

    // The preconditions and results of a write are known at once, not at the commit, and a row can be deleted only if it is known to exist.
    // A row in a span that was scanned is also read on its own, so that the commit checks that it is unchanged when it writes it.
    private static Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> ToRead(TransactionState transaction, StepWrite[] writes)
    {
        var rows = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        foreach (var ((table, key, _), write, _) in writes)
        {
            var isBlind = write.Kind == WriteKind.Put && write.Precondition == Precondition.None && table.Spec.Indexes.IsEmpty
                && table.Spec.Expiry is null && RowLayout.Of(table).References.IsEmpty && !transaction.Reads.Spans.Contains(write.Key);
            var isKnown = transaction.Writes.ContainsKey(write.Key) && transaction.Reads.Rows.ContainsKey(write.Key);
            if (!isBlind && !isKnown)
            {
                rows[write.Key] = (table.Spec.Name, key);
            }
        }

        return rows;
    }

    private Task<WriteFault?> ApplyWithoutExpiredAsync(
        RequestState scope, TransactionState transaction, StepWrite[] writes, string caller) =>
        ApplyWithoutExpiredAsync(scope, transaction, () => ApplyAsync(scope, transaction, writes, caller));

    // If the writes meet expired rows, the transaction deletes these rows and their index entries first, and applies the writes again.
    private async Task<WriteFault?> ApplyWithoutExpiredAsync(
        RequestState scope, TransactionState transaction, Func<Task<WriteFault?>> apply)
    {
        var met = transaction.Reads.ExpiredInStep = transaction.Tables.HasExpiry ? [] : null;
        while (true)
        {
            var before = transaction.Writes;
            var fault = await apply();
            var expired = met?.Values.Where(row => !before.ContainsKey(row.Key)).ToArray();
            if (expired is not { Length: > 0 } || fault is { Error.Kind: GeoErrorKind.Conflict or >= GeoErrorKind.Overloaded })
            {
                return fault;
            }

            transaction.Writes = before;
            var removal = new WritePlanner(transaction, []);
            await removal.RemoveRowsAsync(
                core, [.. expired.Select(row => (transaction.Tables.ExpiringTableOf(row.Key)!, row))], isHidden: true);
            if (await new OpenEntries(core, reads, scope, transaction).WriteAsync(removal) is { } unread)
            {
                return unread;
            }
        }
    }

    private async Task<WriteFault?> ApplyAsync(RequestState scope, TransactionState transaction, StepWrite[] writes, string caller)
    {
        var isByRow = Array.Exists(writes, static one => one.Regional is not null);
        var reading = isByRow
            ? FindInRegionsAsync(scope, transaction, writes)
            : reads.ReadAsync(scope, transaction, ToRead(transaction, writes));
        var (found, error) = await reading;
        if (found is not null && isByRow)
        {
            (writes, error) = await new RehomedVersions(core, rowReads).ExtendAsync(scope, writes, found);
        }

        if (error is not null)
        {
            return new(error);
        }

        var planner = new WritePlanner(transaction, writes);
        var step = (planner, found: found!, caller);
        var isCostly = AreCostly(writes) || CostlyWork.HasCostlyEntries(writes);
        if (await core.RunAsync(isCostly, step, static step => step.planner.ApplyRows(step.found, step.caller)) is { } refused)
        {
            return refused;
        }

        if (transaction.Limits.Check(transaction.Writes) is { } exceeded)
        {
            return new(exceeded);
        }

        if (isByRow && !RowLayout.Of(writes[0].Row.Table).References.OtherKeys.IsEmpty
            && await new LocalValues(core, reads, scope, transaction).NarrowAsync(planner) is { } unread)
        {
            return new(unread);
        }

        return await new OpenEntries(core, reads, scope, transaction).WriteAsync(planner, found);
    }

    // The key of an insert is sought in other regions later, together with its unique values.
    private async ValueTask<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> FindInRegionsAsync(
        RequestState scope, TransactionState transaction, StepWrite[] writes)
    {
        foreach (var (row, _, _) in writes.Where(static write => write is { IsNewEverywhere: true, IsShown: false }))
        {
            foreach (var place in row.Places)
            {
                transaction.RandomKeys?.Add(place, row.Table, row.Key);
            }
        }

        var sought = writes.Where(static write => !write.IsNewEverywhere)
            .Select(write => write.InsertsUnwrittenKey(transaction.Writes) ? write.Row.OnlyIn(core.Host.Self.Region) : write.Row);
        return await new TransactionRowLocator(core, reads).FindAsync(
            scope, transaction, [.. sought.Where(static row => !row.Places.IsEmpty)]);
    }
}
