namespace OrleansGeo.Schema.Tenants;

/// <summary>A row at the beginning and at the end of a window of time. Each is null if there was no row.</summary>
internal sealed record SourceChange(Key Key, FoundValue? Before, FoundValue? After);

/// <summary>
/// The rows of all tenants in the former region that have changed in a window of time. A window without a beginning has all rows. The first
/// pages are read from all ranges at once, and are kept. So a short window costs one round trip, however often it is enumerated.
/// </summary>
internal sealed class SourceChanges(MoveCalls calls, MovedTables tables, HlcTimestamp? after, HlcTimestamp at)
{
    /// <summary>The memory of the kept pages.</summary>
    public const long KeptBytesMax = 16 << 20;

    private const int PageBytes = 256 << 10;
    private const int RowOverheadBytes = 150;

    private readonly List<RangeOutcome.Scanned> _kept = [];
    private List<KeySpan> _unread = [.. tables.Read.Select(tables.RowsOf)];

    /// <inheritdoc cref="RangeOperation.Scan.PassesSwitch"/>
    public bool PassesSwitch { get; init; }

    /// <summary>Call it first.</summary>
    public async Task BeginAsync()
    {
        for (var bytes = 0L; after is not null && _unread.Count > 0 && bytes < KeptBytesMax;)
        {
            var pages = new List<RangeOutcome.Scanned>();
            var ranges = _unread.Sum(span => calls.Core.Router.TryCover(calls.Core.View, span, out var known) ? known.Count : 1);
            var share = (int)Math.Clamp((KeptBytesMax - bytes) / ranges, 1 << 10, PageBytes);
            await calls.RepeatAsync(async scope =>
            {
                var answers = new List<RangeOutcome?>();
                var failed = await SpansByRange.AskAsync(
                    calls.Core, scope, _unread, span => ScanOf(span) with { BytesMax = share }, end => answers.Add(end.Outcome));
                pages = [.. answers.OfType<RangeOutcome.Scanned>()];
                return failed ?? answers.Select(MoveCalls.ErrorOfScan).FirstOrDefault(static error => error is not null);
            });
            _kept.AddRange(pages.Where(static page => !page.Rows.IsEmpty));
            _unread = [.. pages.Select(RestOf).OfType<KeySpan>()];
            bytes += pages.SelectMany(static page => page.Rows).Sum(static row => (long)(row.Value?.Length ?? 0) + RowOverheadBytes);
        }
    }

    /// <summary>Passes the changes of a table to a callback, page by page.</summary>
    public async Task ReadAsync(TableDescriptor table, Func<List<SourceChange>, Task> take)
    {
        var rows = tables.RowsOf(table);
        foreach (var page in _kept.Where(page => rows.Contains(page.Rows[0].Key)))
        {
            await take(await ChangesInAsync(page));
        }

        foreach (var span in _unread.Where(span => rows.Contains(span.Start)))
        {
            for (KeySpan? next = span; next is { } rest;)
            {
                var page = await ScanAsync(ScanOf(rest));
                await take(await ChangesInAsync(page));
                next = RestOf(page);
            }
        }
    }

    private static bool EndsWithinKey(RangeOutcome.Scanned page) =>
        page is { Rows: [.., var last], Resume: { } rest } && rest.Start == last.Key;

    private static KeySpan? RestOf(RangeOutcome.Scanned page) =>
        (EndsWithinKey(page) ? page.Resume!.Value with { Start = page.Rows[^1].Key.Successor } : page.Resume) is { IsEmpty: false } rest
            ? rest
            : null;

    private RangeOperation.Scan ScanOf(KeySpan span) => new(span, at, Descending: false, 4 * calls.Core.Host.SwitchKeysMax, PageBytes)
    {
        ChangesAfter = after,
        PassesSwitch = PassesSwitch,
    };

    private async Task<RangeOutcome.Scanned> ScanAsync(RangeOperation.Scan scan)
    {
        CallEnd end = default;
        await calls.RepeatAsync(
            async scope => (end = await calls.Core.AskAsync(scope, scan.Span.Start, scan)).Error ?? MoveCalls.ErrorOfScan(end.Outcome));
        return (RangeOutcome.Scanned)end.Outcome!;
    }

    private async Task<List<SourceChange>> ChangesInAsync(RangeOutcome.Scanned page)
    {
        var changes = new List<SourceChange>();
        foreach (var versions in page.Rows.GroupBy(static version => version.Key))
        {
            var (first, last) = (versions.First(), versions.Last());
            if (EndsWithinKey(page) && versions.Key == page.Rows[^1].Key)
            {
                last = await FindAsync(versions.Key);
            }
            else if (last.Version <= after)
            {
                continue;
            }

            var existed = first.Version <= after && first.Value is not null;
            changes.Add(new(versions.Key, existed ? first : null, last?.Value is null ? null : last));
        }

        return changes;
    }

    // A scan may end without a row after many versions.
    private async Task<FoundValue?> FindAsync(Key key)
    {
        RangeOutcome.Scanned page;
        do
        {
            page = await ScanAsync(ScanOf(KeySpan.Of(key)) with { ChangesAfter = null });
        }
        while (page is { Rows.IsEmpty: true, Resume: { } rest } && rest.Contains(key));

        return page.Rows.FirstOrDefault();
    }
}
