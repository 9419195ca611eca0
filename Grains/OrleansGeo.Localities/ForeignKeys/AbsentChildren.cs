namespace OrleansGeo.Localities;

/// <summary>
/// The result of a search for children: all that there were are among the writes of the transaction. Unlike a scanned span, it stays true
/// when the children of other parents change.
/// </summary>
/// <param name="Key">The foreign key.</param>
/// <param name="Index">The index of the spans, which has all columns of the foreign key; null for the rows.</param>
/// <param name="Spans">The stored spans in which a child would be.</param>
/// <param name="Parents">The <see cref="RowReferences.NameOf"/> of each parent.</param>
/// <param name="At">The timestamp of the search.</param>
internal sealed record AbsentChildren(ForeignKey Key, RowIndex? Index, KeySpan[] Spans, Key[] Parents, HlcTimestamp At)
{
    /// <summary>Test builds only: the commit assumes that no child has come since the search.</summary>
    public const string BugTrustsSearch = "foreign-keys.trusts-child-search";

    /// <summary>Returns one search for each foreign key and index.</summary>
    public static AbsentChildren[] Merge(IEnumerable<AbsentChildren> searches, int spansMax) =>
    [
        .. searches.GroupBy(static one => (one.Key.Child.Id, one.Key.Child.SchemaVersion, one.Key.Spec.Name, one.Index?.State.Id))
            .Select(same => same.First() with
            {
                Spans = Cover(same.SelectMany(static one => one.Spans), spansMax),
                Parents = [.. same.SelectMany(static one => one.Parents).Order()],
                At = same.Min(static one => one.At),
            }),
    ];

    /// <summary>Checks a merged search at a later timestamp. If it holds, no child can be written at or below that any more.</summary>
    public async Task<Refreshed> ConfirmAsync(GatewayServices core, RequestState scope, WriteBuffer writes, HlcTimestamp at)
    {
        var result = new Refreshed(Holds: true, MayHoldLater: true, Error: null);
        List<KeySpan> open = at <= At || PlantedBug.Is(BugTrustsSearch) ? [] : [.. Spans];
        while (open.Count > 0 && result is { Holds: true, Error: null })
        {
            var ends = new List<CallEnd>();
            var listing = new RangeOperation.Refresh([], [], At, at, IsNewest: false, By: null) { ListsChanges = true };
            var error = await SpansByRange.AskAsync(core, scope, open, span => listing with { Spans = [span] }, ends.Add);
            var pages = ends.Select(static end => end.Outcome).OfType<RangeOutcome.TransactionalRows>().ToList();
            result = TransactionReads.Summed(ends.FindAll(static end => end.Outcome is not RangeOutcome.TransactionalRows), error);
            foreach (var page in pages)
            {
                // A replica of this node answers at once. Without a pause, all pages would be one piece of work.
                if (!page.Rows.IsEmpty)
                {
                    await Task.Yield();
                }

                result = result.And(Judge(page, writes));
            }

            open = [.. pages.Select(static page => page.Resume).OfType<KeySpan>()];
        }

        return result;
    }

    private static KeySpan[] Cover(IEnumerable<KeySpan> spans, int countMax)
    {
        var joined = new ScannedSpans();
        foreach (var span in spans.OrderBy(static span => span.Start))
        {
            joined.Add(span);
        }

        return [.. ScannedSpans.Cover(joined.All, countMax)];
    }

    // A key that the transaction writes is checked with that write. An intent may still be aborted.
    private Refreshed Judge(RangeOutcome.TransactionalRows page, WriteBuffer writes) =>
        page.Rows.Where(row => !writes.ContainsKey(row.Key) && IsChild(row)).MaxBy(static row => row.Version) is { } child
            ? new(Holds: false, MayHoldLater: child.Version == HlcTimestamp.Zero, Error: null, child.Key)
            : new(Holds: true, MayHoldLater: true, Error: null);

    private bool IsChild(FoundValue stored)
    {
        var layout = RowLayout.Of(Key.Child);
        var row = Index?.Decode(stored.Key, stored.Value) ?? layout.Decode(stored);
        foreach (var position in Key.Columns)
        {
            row[position] = DatumWidening.To(layout.Column(position).Type, row[position]);
        }

        return Key.ParentOf(row) is { } values && Array.BinarySearch(Parents, RowReferences.NameOf(values)) >= 0;
    }
}
