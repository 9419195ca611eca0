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

    private static GeoResult<ScanPage> Failure(RequestState scope, CallEnd end) =>
        scope.Fail<ScanPage>(end.Error ?? CatalogReader.Unexpected(end.Outcome));

    private Task<CallEnd> GetAsync(RequestState scope, Key key) => core.AskAsync(scope, key, new RangeOperation.Get([key], null));
}
