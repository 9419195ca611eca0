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

        var end = await GetAsync(scope, page.PlacesOf(span).Single().Start);
        if (end.Outcome is not RangeOutcome.Found { Values: [var entry] } read)
        {
            return Failure(scope, end);
        }

        var rows = new Dictionary<Key, FoundValue>();
        ImmutableArray<FoundValue> entries = entry.Value is null ? [] : [entry];
        foreach (var key in page.ToLookUp(entries).Keys)
        {
            end = await GetAsync(scope, key);
            if (end.Outcome is not RangeOutcome.Found { Values: [var row] } found)
            {
                return Failure(scope, end);
            }

            if (!page.HasEntry(row, entry.Key) && !PlantedBug.Is(BugTrustsEntry))
            {
                return null;
            }

            (read, rows[key]) = (found, row);
        }

        page.Take(entries, null, span, rows);
        scope.AddTimestamp(read.ReadAt);
        return scope.Ok(page.End(null, read.ReadAt), "strong", read.ReadAt);
    }

    /// <summary>
    /// Returns the stored row that has an entry, in a table with one partition whose rows do not expire. It has no value if there is no
    /// such entry. Row and error are both null if the row has lost the value; the caller must then read at one timestamp.
    /// </summary>
    public async ValueTask<(FoundValue? Row, HlcTimestamp ReadAt, GeoError? Error)> FindAsync(RequestState scope, RowIndex index, Key entry)
    {
        var end = await GetAsync(scope, entry);
        if (end.Outcome is RangeOutcome.Found { Values: [{ Value: { } held }] })
        {
            end = await GetAsync(scope, index.RowOf(entry, index.Decode(entry, held)));
            if (end.Outcome is RangeOutcome.Found { Values: [var row] } && !HasEntry(index, row, entry))
            {
                return default;
            }
        }

        if (end.Outcome is not RangeOutcome.Found found)
        {
            return (null, default, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        scope.AddTimestamp(found.ReadAt);
        return (found.Values[0], found.ReadAt, null);
    }

    private static bool HasEntry(RowIndex index, FoundValue row, Key entry) =>
        (row.Value is not null && index.EntryOf(row).Key == entry) || PlantedBug.Is(BugTrustsEntry);

    private static GeoResult<ScanPage> Failure(RequestState scope, CallEnd end) =>
        scope.Fail<ScanPage>(end.Error ?? CatalogReader.Unexpected(end.Outcome));

    private Task<CallEnd> GetAsync(RequestState scope, Key key) => core.AskAsync(scope, key, new RangeOperation.Get([key], null));
}
