namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Copies the rows of a table to its successor while others write them. The successor always has the rows below some key as they were at
/// one timestamp. <see cref="CopyNextAsync"/> moves that key, and <see cref="CatchUpAsync"/> moves the timestamp, by the stored versions.
/// So writers do nothing for the copy, and two rows that collide in the successor have existed at the same time. The rows that the
/// transaction of the draft writes are left out until the end. Each method returns null, or the error that ends the rewrite.
/// </summary>
internal sealed class RowCopy(
    GatewayServices core, DraftServices services, CatalogDraft draft, TableDescriptor table, SuccessorWriter writer)
{
    /// <summary>Test builds only: the copy of a row stays when the row is deleted, or gets another key.</summary>
    public const string BugKeepsOldCopies = "rewrites.keeps-old-copies";

    /// <summary>Test builds only: the rows that the transaction has written are copied as they are stored.</summary>
    public const string BugSkipsOwnRows = "rewrites.skips-own-rows";

    private const int RowsPerStep = 8 * VersionScans.ChangesMax;
    private const int BytesPerStep = VersionScans.BytesMax;

    private readonly VersionScans _scans = new(core, services.Rows.FixedReads);
    private readonly WriteBuffer _pending = PlantedBug.Is(BugSkipsOwnRows) ? WriteBuffer.Empty : draft.Transaction.Writes;
    private readonly HlcTimestamp _began = HlcTimestamp.Later(core.Host.Clock, draft.SettledAt);

    /// <summary>The timestamp at which the successor shows the table.</summary>
    public HlcTimestamp At { get => HlcTimestamp.Later(field, _began); private set; }

    /// <summary>The rows below this key are copied.</summary>
    public Key Next { get; private set; } = Key.Min;

    public bool IsAtEnd => !IndexSpans.Rows(table, Next).Any();

    /// <summary>The number of rows that <see cref="CopyNextAsync"/> has read.</summary>
    public long Rows { get; private set; }

    /// <summary>Copies some more rows.</summary>
    public async Task<GeoError?> CopyNextAsync(RequestState scope)
    {
        var (rows, bytes) = (new List<FoundValue>(), 0L);
        while (rows.Count < RowsPerStep && bytes < BytesPerStep && IndexSpans.Rows(table, Next).ToArray() is [var span, ..])
        {
            var page = await ReadPageAsync(scope, span, new(null, At));
            if (page.Error is not null)
            {
                return page.Error;
            }

            rows.AddRange(page.Versions);
            (bytes, Next) = (bytes + page.Versions.Sum(static row => row.Key.Length + row.Value!.Length), RestOf(span, page));
        }

        Rows += rows.Count;
        return await writer.AddAsync(scope, rows.FindAll(IsCopied), mayBeKnown: false);
    }

    /// <summary>Brings the copied rows up to a later timestamp, and returns the number of those that had changed.</summary>
    public async Task<(long Changed, GeoError? Error)> CatchUpAsync(RequestState scope, HlcTimestamp to)
    {
        // A row may take the key or a unique value of any other one, so all give up theirs first.
        var (changed, error) = await WithChangedAsync(
            scope, to, At, rows => PlantedBug.Is(BugKeepsOldCopies) ? Task.FromResult<GeoError?>(null) : writer.RemoveAsync(scope, rows));
        if (error is null && changed > 0)
        {
            (_, error) = await WithChangedAsync(scope, to, to, rows => writer.AddAsync(scope, rows, mayBeKnown: true));
        }

        At = to;
        return (changed, error);
    }

    /// <summary>Adds the rows that the transaction writes. All others must be copied, and the table must be closed.</summary>
    public async Task<GeoError?> AddOwnRowsAsync(RequestState scope)
    {
        var written = IndexSpans.Rows(table, null).SelectMany(_pending.In).Where(static row => row.Value.Value is not null)
            .Select(row => new FoundValue(row.Key, At, row.Value.Value));
        foreach (var some in written.Where(IsAlive).Chunk(VersionScans.ChangesMax))
        {
            if (await writer.AddAsync(scope, some, mayBeKnown: false) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    // A page may end among the versions of a key, of which one is enough.
    private static Key RestOf(KeySpan span, VersionPage page) =>
        page.Next is not { } next ? span.End : page.Versions is [.., var last] && last.Key == next ? next.Successor : next;

    private bool IsCopied(FoundValue row) => row.Value is not null && !_pending.ContainsKey(row.Key) && IsAlive(row);

    // The same rows must be left out each time, so a row that expires during the copy expires in the successor.
    private bool IsAlive(FoundValue row) => RowLayout.Of(table).Expiry?.IsExpired(row, _began) != true;

    // Reads the rows that have changed until a timestamp, as they were at another one.
    private async Task<(long Changed, GeoError? Error)> WithChangedAsync(
        RequestState scope, HlcTimestamp to, HlcTimestamp readAt, Func<List<FoundValue>, Task<GeoError?>> use)
    {
        var changed = 0L;
        for (var from = Key.Min; IndexSpans.Rows(table, from).ToArray() is [var rest, ..] && rest.Start < Next;)
        {
            var span = rest.Intersect(new(Key.Min, Next));
            var page = await ReadPageAsync(scope, span, new(At, to));
            if (page.Error is not null)
            {
                return (changed, page.Error);
            }

            Key[] keys = [.. page.Versions.Select(static version => version.Key).Distinct()];
            var (rows, error) = await services.ReadAsync(scope, keys, readAt);
            if ((error ?? await use([.. keys.Select(key => rows![key]).Where(IsCopied)])) is { } failed)
            {
                return (changed, failed);
            }

            (changed, from) = (changed + keys.Length, RestOf(span, page));
        }

        return (changed, null);
    }

    private async Task<VersionPage> ReadPageAsync(RequestState scope, KeySpan span, ChangeWindow window)
    {
        core.Host.TryObserve(window.UpTo);
        var (page, error) = await services.RepeatAsync(scope, async part =>
        {
            var read = await _scans.ReadAsync(part, span, window);
            return (read, read.Error);
        });
        return page with { Error = error ?? draft.FindLoss() };
    }
}
