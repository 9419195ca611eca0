namespace OrleansGeo.Localities;

/// <summary>
/// Answers a strong scan for one value of a unique index with two reads by key, which need no common timestamp. The entry only leads to the
/// row. If the newest row still has the value, no other row has it at that moment. See docs/adr/0046.
/// </summary>
internal sealed class UniqueReads(GatewayServices core)
{
    /// <summary>Test builds only: the row behind a unique entry is taken although it may have lost the value since.</summary>
    public const string BugTrustsEntry = "indexes.trusts-unique-entry";

    /// <summary>Returns the page, or null if the scan must read entry and row at one timestamp.</summary>
    public async Task<GeoResult<ScanPage>?> TryReadAsync(RequestState scope, ScanPageBuilder page, KeySpan span)
    {
        if (page is not { IsOfOneRow: true, Table.Spec.Expiry: null, Partitions.Length: <= 1 })
        {
            return null;
        }

        var (entry, row, readAt, error) =
            await FindAsync(scope, page.Index!, page.PlacesOf(span).Single().Start, found => page.ToLookUp([found]).Count > 0);
        if (entry is null)
        {
            return error is null ? null : scope.Fail<ScanPage>(error);
        }

        page.Take(entry.Value is null ? [] : [entry], null, span, new[] { row }.OfType<FoundValue>().ToDictionary(static one => one.Key));
        return scope.Ok(page.End(null, readAt), "strong", readAt);
    }

    /// <summary>
    /// Reads an entry and its row, in a table whose rows do not expire. The entry has no value if there is none. Entry and error are both
    /// null if the row has lost the value; the caller must then read at one timestamp.
    /// </summary>
    /// <param name="scope">The request.</param>
    /// <param name="index">The unique index.</param>
    /// <param name="key">The stored key of the entry.</param>
    /// <param name="needsRow">Tells if the row of an entry is needed; null if it always is.</param>
    public async ValueTask<(FoundValue? Entry, FoundValue? Row, HlcTimestamp ReadAt, GeoError? Error)> FindAsync(
        RequestState scope, RowIndex index, Key key, Func<FoundValue, bool>? needsRow = null)
    {
        var end = await GetAsync(scope, key);
        var entry = (end.Outcome as RangeOutcome.Found)?.Values[0];
        var readsRow = entry?.Value is not null && needsRow?.Invoke(entry) != false;
        if (readsRow)
        {
            end = await GetAsync(scope, index.RowOf(key, entry!.Value));
        }

        if (end.Outcome is not RangeOutcome.Found { Values: [var last] } found)
        {
            return (null, null, default, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        if (readsRow && !PlantedBug.Is(BugTrustsEntry)
            && !await core.RunAsync(index.IsCostly, (index, last, key), static read => HasEntry(read.index, read.last, read.key)))
        {
            return default;
        }

        scope.AddTimestamp(found.ReadAt);
        return (entry, readsRow ? last : null, found.ReadAt, null);
    }

    /// <summary>True if a row that was read for an entry still has that entry.</summary>
    public static bool HasEntry(RowIndex index, FoundValue row, Key entry) => row.Value is not null && index.EntryOf(row)?.Key == entry;

    private Task<CallEnd> GetAsync(RequestState scope, Key key) => core.AskAsync(scope, key, new RangeOperation.Get([key], null));
}
