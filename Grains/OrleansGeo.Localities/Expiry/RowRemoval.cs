namespace OrleansGeo.Localities;

/// <summary>
/// Deletes stored rows that satisfy a condition, together with their index entries. It reads the rows, tests them, and deletes each only if
/// it still has the version that was read. The rows of one transaction are in one partition, so no key leaves its region.
/// </summary>
internal sealed class RowRemoval(GatewayServices core, TransactionReads reads, IntentResolver resolver, RowReads rowReads)
{
    /// <summary>Test builds only: a row is deleted although it has changed since it was tested.</summary>
    public const string BugRemovesChanged = "expiry.removes-changed";

    /// <summary>The maximum number of rows that one transaction deletes.</summary>
    public const int BatchRows = 200;

    // Several parents are deleted in halves if their actions change more rows, so that each commit is short.
    private static readonly TransactionLimits s_severalParents = TransactionLimits.OfStatements with { RowsMax = 4_000 };

    /// <summary>True when a request has so many rows to remove before its answer that it should read no further.</summary>
    public static bool IsBatchFull(RequestState scope) => scope.Whole.RowsToRemove is { Count: >= BatchRows };

    /// <summary>Removes those of some rows that are expired. The error is null when none of them is left.</summary>
    public Task<(int Removed, GeoError? Error)> RemoveExpiredAsync(RequestState scope, TableDescriptor table, IEnumerable<Key> places) =>
        RemoveAsync(scope, table, places, RowLayout.Of(table).Expiry!.IsExpired);

    /// <summary>Removes rows of any tables that a request has found expired. Returns null, or the error that prevents it.</summary>
    public async Task<GeoError?> RemoveExpiredAsync(RequestState scope, IEnumerable<(TableDescriptor Table, Key Row)> rows)
    {
        foreach (var table in rows.GroupBy(static one => one.Table.Id))
        {
            if ((await RemoveExpiredAsync(scope, table.First().Table, table.Select(static one => one.Row))).Error is { } error)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>Removes the <see cref="WholeRequest.RowsToRemove"/> of a request, if it has any. Returns null, or an error.</summary>
    public async ValueTask<GeoError?> RemoveFoundAsync(RequestState scope)
    {
        (var rows, scope.Whole.RowsToRemove) = (scope.Whole.RowsToRemove, null);
        if (rows is null)
        {
            return null;
        }

        // A dropped table can be read, but never changes.
        scope.PassesLocks = true;
        var error = await RemoveExpiredAsync(scope, rows.Where(one => !core.View.Dropped.ContainsKey(one.Table.Id)));
        scope.PassesLocks = false;
        return error;
    }

    /// <summary>Returns the result of a request after its <see cref="WholeRequest.RowsToRemove"/> are removed.</summary>
    public async Task<GeoResult<T>> RemoveBeforeAnswerAsync<T>(RequestState scope, GeoResult<T> result)
        where T : class
    {
        if (result.Error is { Kind: >= GeoErrorKind.Overloaded })
        {
            scope.Whole.RowsToRemove = null;
            return result;
        }

        if (await RemoveFoundAsync(scope) is { } error)
        {
            return scope.Fail<T>(error);
        }

        return result with { Meta = scope.Meta(result.Meta.Consistency, result.Meta.ReadTimestamp, result.Meta.StalenessMs) };
    }

    /// <summary>Deletes rows. After an error, more of them may be deleted than it counts.</summary>
    /// <param name="scope">The request. Its own outcome is not affected by that of the deletions.</param>
    /// <param name="table">The table.</param>
    /// <param name="places">The stored keys at which the rows may be. Those of one row follow each other.</param>
    /// <param name="isWanted">Whether to delete a stored row that was read at a timestamp.</param>
    /// <param name="placesPerRow">The number of stored keys for each row.</param>
    /// <param name="confirm">Called between the read and the deletion of rows. It returns an error if they must stay.</param>
    public async Task<(int Removed, GeoError? Error)> RemoveAsync(
        RequestState scope, TableDescriptor table, IEnumerable<Key> places, Func<FoundValue, HlcTimestamp, bool> isWanted,
        int placesPerRow = 1,
        Func<RequestState, Task<GeoError?>>? confirm = null)
    {
        var (all, removed, rowsMax) = (places.Distinct().ToArray(), 0, BatchRows);
        for (var first = 0; first < all.Length;)
        {
            var batch = all[first..Math.Min(all.Length, first + (rowsMax * placesPerRow))];
            var part = scope.ForkWrite();
            var shorter = part.ShorterRead = rowsMax > 1 ? new() : null;
            part.Schema.IsReliedOn = true;
            part.AddTable(table);
            var (count, error) = await part.FinishAsync(RemoveBatchAsync(part, table, [.. batch.Order()], isWanted, confirm));
            scope.Join([part]);
            removed += count;
            if (shorter?.Keys is { } fitting)
            {
                rowsMax = Math.Min(fitting, rowsMax / 2);
                continue;
            }

            if (error is not null)
            {
                var isUnknown = error.Kind == GeoErrorKind.OutcomeUnknown;
                return (removed, isUnknown ? GatewayServices.Deadline("rows were not removed in time") : error);
            }

            first += batch.Length;
        }

        return (removed, null);
    }

    private async Task<(int Removed, GeoError? Error)> RemoveBatchAsync(
        RequestState scope, TableDescriptor table, Key[] places, Func<FoundValue, HlcTimestamp, bool> isWanted,
        Func<RequestState, Task<GeoError?>>? confirm)
    {
        var removed = 0;
        for (var round = 0; !scope.IsOver; round++)
        {
            var (found, at, unread) = await reads.ReadAsync(scope, places, HlcTimestamp.Later(core.Host.Clock, scope.Whole.Session), false);
            scope.ShorterRead = null;
            if (found is null)
            {
                return (removed, unread);
            }

            if (confirm is not null && await confirm(scope) is { } stopped)
            {
                return (removed, stopped);
            }

            var hasConflict = false;
            foreach (var partition in places.Select(place => found[place]).Where(row => row.Value is not null && isWanted(row, at))
                .GroupBy(static row => TableKeys.TableOf(row.Key.Span)))
            {
                var (deleted, error) = await DeleteAsync(scope, table, [.. partition]);
                removed += deleted;
                if (error is not null)
                {
                    return (removed, error);
                }

                hasConflict |= deleted < partition.Count();
            }

            if (!hasConflict)
            {
                return (removed, null);
            }

            await core.BackOffAsync(scope, round);
        }

        return (removed, GatewayServices.Deadline("the rows to remove kept changing until the deadline"));
    }

    // It deletes fewer rows, without an error, if a row has changed.
    private async Task<(int Deleted, GeoError? Error)> DeleteAsync(RequestState scope, TableDescriptor table, FoundValue[] rows)
    {
        var transaction = new GuardedTransaction(table.Database, rows.Length > 1 ? s_severalParents : TransactionLimits.OfStatements);
        Array.ForEach(rows, row => transaction.Guard(row.Key, table, RowMapper.KeyOf(row.Key), row));
        var planner = new WritePlanner(transaction.State, []);
        await planner.RemoveRowsAsync(core, [.. rows.Select(row => (table, row))], isHidden: false);
        NeededEntry[] needed = [.. planner.NeededEntries()];
        (Dictionary<Key, FoundValue>? entries, var at, GeoError? unread) = (null, HlcTimestamp.Zero, null);
        if (needed.Length == 0)
        {
            entries = [];
        }
        else
        {
            Key[] keys = [.. needed.Select(static entry => entry.Key).Distinct().Order()];
            (entries, at, unread) = await reads.ReadAsync(scope, keys, core.Host.Clock, false);
        }

        if (entries is null)
        {
            return (0, unread);
        }

        // Only a new entry can be refused.
        var refusal = transaction.ApplyEntries(planner, needed, entries);
        Invariant.Holds(refusal is null);
        var isTooLarge = LogEntryLimit.IsExceeded(transaction.State.Writes.Bytes);
        if (!isTooLarge && RowLayout.Of(table).References.IsParent
            && await transaction.EnforceAsync(core, reads, rowReads, scope) is (false, var fault))
        {
            isTooLarge = fault?.Error.Kind == GeoErrorKind.TooLarge && rows.Length > 1;
            if (!isTooLarge)
            {
                return (0, fault?.Error);
            }
        }

        if (isTooLarge)
        {
            var first = await DeleteAsync(scope, table, rows[..(rows.Length / 2)]);
            if (first.Deleted < rows.Length / 2)
            {
                return (first.Deleted, first.Error);
            }

            var (deleted, error) = await DeleteAsync(scope, table, rows[(rows.Length / 2)..]);
            return (first.Deleted + deleted, error);
        }

        var checks = PlantedBug.Is(BugRemovesChanged) ? [] : transaction.Checks;
        var body = await core.RunAsync(
            transaction.State.Writes.Count > GeoLimits.TransactionStepsMax,
            () => new GuardedBody(core, reads, new([.. transaction.Writes], [.. checks]), entries, at, transaction.State));
        var made = await new TransactionCoordinator(core, resolver, reads, scope, body, RowWrites.Unnamed(core), false).RunAsync();
        return (made.IsOk ? rows.Length : 0, body.HasConflict ? null : made.Error);
    }
}
