using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Reads the spans of one read of a plan, beside the gateway's thread: through a <see cref="FragmentCursor"/> if it can, else by keys or in
/// pages. Then it begins with few spans at once, and takes more if their rows are small.
/// </summary>
internal sealed class StoreCursor : IRowCursor
{
    /// <summary>A query that has more work than this, with the rows that it is about to decode, leaves the gateway's thread.</summary>
    public const long LightBytesMax = 64 << 10;

    /// <summary>The keys of the first call of a read. Their rows may be large.</summary>
    public const int FirstKeys = 32;

    public const int KeysMax = 256;

    private const int FirstScans = 8;
    private const int ScansMax = 64;
    private const int ShortSpanRows = 16;
    private const int BatchRows = 1_024;
    private const long CallBytes = 8 << 20;

    private readonly (string Name, StoredType Type)?[] _columns;
    private readonly int _versionSlot;
    private readonly TableDescriptor _table;
    private readonly QueryThread _thread;
    private readonly IStoreReads _reads;
    private readonly EvaluationContext _context;
    private readonly Queue<ImmutableArray<VersionedRow>> _pages = new();
    private readonly List<(int? Span, ScanRequest Scan)> _scans;
    private readonly bool _areKeys;
    private readonly bool _isOnlyCall;
    private TableRead? _unopened;
    private FragmentCursor? _fragments;
    private Queue<SqlValue[][]>? _shortSpans;
    private int _atOnce;

    /// <summary>Plans the calls of a read, without making one.</summary>
    /// <param name="read">The read.</param>
    /// <param name="isOnly">The statements make no other read.</param>
    /// <param name="thread">The thread of the query.</param>
    /// <param name="reads">Executes the calls.</param>
    /// <param name="context">The context of the statement.</param>
    /// <param name="region">The only region to read in a table that is regional by row; null for all.</param>
    public StoreCursor(TableRead read, bool isOnly, QueryThread thread, IStoreReads reads, EvaluationContext context, string? region = null)
    {
        (_table, _thread, _reads, _context) = (StoreCatalog.InfoOf(read.Table), thread, reads, context);
        _columns = [.. read.Columns.Select(column => column >= read.Table.Columns.Length ? default((string, StoredType)?)
            : (_table.Spec.Columns[column].Name, RowLayout.Of(_table).Types[column]))];
        _versionSlot = read.Columns.IndexOf(read.Table.RowVersion);
        var scans = new StoreScans(read, region).All();
        var limit = Math.Clamp(read.LimitHint ?? (BatchRows / Math.Clamp(scans.Count, 1, ScansMax)), 1, BatchRows);
        _scans = scans.ConvertAll(one => (one.Span, one.Scan with { Limit = limit }));

        _areKeys = region is null && IsReadByKeys(_table)
            && scans.TrueForAll(one => one.Scan.Index is null && one.Scan.Prefix.Length == _table.Spec.PrimaryKey.Length);
        _atOnce = _areKeys ? FirstKeys : FirstScans;
        _isOnlyCall = isOnly && scans.Count <= (_areKeys ? FirstKeys : 1);

        // The rows of a fragment have lost their stamps.
        _unopened = _areKeys || _versionSlot >= 0 ? null : read;
    }

    /// <summary>False if a read by key may refuse a key, because it names a wrong region. A query must find no row then.</summary>
    public static bool IsReadByKeys(TableDescriptor table) =>
        RowLayout.Of(table).Regions is not { FollowsFromKey: true } && table.FormerLayouts.IsEmpty;

    /// <summary>Returns how many keys or spans the next call may ask for, after a call whose answers had some size.</summary>
    public static int NextCallSize(int asked, long bytes, int max) => (int)Math.Clamp(asked * CallBytes / (bytes + 1), 1, max);

    /// <summary>Returns the xmin of a row. Only the writes of the running transaction have no timestamp yet.</summary>
    public static SqlValue VersionOf(HlcTimestamp version, uint stamp, EvaluationContext context) =>
        SqlValue.Int64(stamp != 0 ? stamp : version == HlcTimestamp.Zero ? context.OwnRowVersion!.Show() : RowVersion.Of(version));

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        if (_unopened is { } read && _reads is IFragmentReads reads)
        {
            _unopened = null;
            var scans = _scans.ConvertAll(static one => one.Scan);
            if (read is not { LimitHint: not null, Fragment: null } || scans.Count <= 1)
            {
                _fragments = await FragmentCursor.TryOpenAsync(read, scans, _isOnlyCall, _thread, reads, _context);
            }
            else
            {
                _shortSpans = await TryReadShortSpansAsync(read, scans, reads);
            }
        }

        if (_shortSpans is not null)
        {
            return _shortSpans.TryDequeue(out var batch) ? batch : null;
        }

        if (_fragments is not null)
        {
            return await _fragments.NextAsync();
        }

        if (_pages.Count == 0 && _scans.Count > 0)
        {
            var asked = _scans[..Math.Min(_scans.Count, _atOnce)];
            _scans.RemoveRange(0, asked.Count);
            if (_areKeys)
            {
                await ReadKeysAsync(asked);
            }
            else
            {
                await ScanAsync(asked);
            }

            var bytes = _pages.Sum(static page => page.Sum(BytesOf));
            _context.WorkBytes += bytes;
            _atOnce = NextCallSize(asked.Count, bytes, _areKeys ? KeysMax : ScansMax);
            if (_context.WorkBytes > LightBytesMax)
            {
                await _thread.LeaveGatewayAsync();
            }
        }

        return _pages.TryDequeue(out var page) ? page.Select(ValuesOf).ToArray() : null;
    }

    public IReadOnlyList<PartialGroup> TakeGroups() => _fragments?.Groups ?? [];

    public void Abandon(int span) => _scans.RemoveAll(one => one.Span == span);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static long BytesOf(VersionedRow row) => row.Row.Values.Sum(static column => column.Value.Type switch
    {
        DatumType.String => column.Value.AsString().Length,
        DatumType.Json => column.Value.AsJson().Length,
        DatumType.Bytes => column.Value.AsBytes().Length,
        _ => (long)sizeof(long),
    });

    // A fragment has one limit for all spans, and a page one for each. But a page costs as much as a hundred rows, and most spans of a join
    // have only a few. So they are first read whole. A transaction does not try it, because each extra row could cause a conflict. Nor does
    // a read from another region, because a fragment with a limit asks one range after the other.
    private async Task<Queue<SqlValue[][]>?> TryReadShortSpansAsync(TableRead read, List<ScanRequest> scans, IFragmentReads reads)
    {
        if (!read.NeedsEverySpan || scans.Count is <= FirstScans or > BatchRows || reads is not Snapshot snapshot
            || new StoreFragments(read).NeedsRows || !await _thread.OnGatewayAsync(() => Task.FromResult(snapshot.IsNear(_table))))
        {
            return null;
        }

        var (all, rowsMax, bytesMax) = (new List<SqlValue[]>(), ShortSpanRows * scans.Count, _context.WorkBytes + CallBytes);
        var whole = read with { LimitHint = rowsMax + 1, Hints = [] };
        var cursor = await FragmentCursor.TryOpenAsync(whole, scans, isOnlyCall: false, _thread, reads, _context);
        while (cursor is not null && all.Count <= rowsMax && _context.WorkBytes <= bytesMax)
        {
            if (await cursor.NextAsync() is not { } rows)
            {
                return new(all.Chunk(BatchRows));
            }

            all.AddRange(rows);
        }

        return null;
    }

    private async Task ReadKeysAsync(List<(int? Span, ScanRequest Scan)> asked)
    {
        ImmutableArray<ImmutableArray<Datum>> keys = [.. asked.Select(static one => one.Scan.Prefix)];
        _pages.Enqueue(await _thread.ReadAsync(() => _reads.ReadAsync(_table, keys, _isOnlyCall)));
    }

    private async Task ScanAsync(List<(int? Span, ScanRequest Scan)> asked)
    {
        var scans = asked.ConvertAll(static one => one.Scan);
        var pages = await _thread.ReadAsync(() => _reads.ScanAsync(_table, scans, _isOnlyCall));
        var limitMax = Math.Min(BatchRows, 4 * BatchRows / asked.Count);
        foreach (var ((span, scan), page) in asked.Zip(pages))
        {
            _pages.Enqueue(page.Rows);
            if (page.Next is { } next)
            {
                _scans.Add((span, scan with { PageToken = next, Limit = Math.Min(4 * scan.Limit, limitMax) }));
            }
        }
    }

    private SqlValue[] ValuesOf(VersionedRow row)
    {
        var values = new SqlValue[_columns.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = _columns[i] is var (name, type) ? type.ToSql(row.Row[name], _context) : SystemValueOf(row, i);
        }

        return values;
    }

    private SqlValue SystemValueOf(VersionedRow row, int slot) =>
        slot == _versionSlot ? VersionOf(row.Version, row.Stamp, _context) : RowHandles.Of(row.Key);
}
