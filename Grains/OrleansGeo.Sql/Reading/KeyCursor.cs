using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Reading;

/// <summary>Reads the row with one key or unique value in its stored form, and decodes only the columns that the statement needs.</summary>
internal sealed class KeyCursor(TableRead read, RowIndex? index, QueryThread thread, IStoreReads reads, EvaluationContext context)
    : IRowCursor
{
    private bool _hasEnded;

    /// <summary>Returns null if this cursor cannot execute a read.</summary>
    public static KeyCursor? TryOpen(TableRead read, bool isOnlyCall, QueryThread thread, IStoreReads reads, EvaluationContext context) =>
        Fits(read, out var index) && reads.FindsStoredRows(StoreCatalog.InfoOf(read.Table), isOnlyCall)
            ? new(read, index, thread, reads, context)
            : null;

    /// <summary>Returns the search of such a cursor; null if it cannot execute the read, or if no row can have these values.</summary>
    public static RowSearch? TryCreateSearch(TableRead read) => Fits(read, out var index) ? CreateSearch(read, index) : null;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        if (_hasEnded || CreateSearch(read, index) is not { } search)
        {
            return null;
        }

        _hasEnded = true;
        var found = await thread.ReadAsync((reads, search), static call => call.reads.FindAsync(call.search));
        if (found?.Value is not { } value)
        {
            return null;
        }

        context.WorkBytes += value.Length;
        if (value.Length > StoreCursor.LightBytesMax)
        {
            await thread.LeaveGatewayAsync();
        }

        return new[] { Decode(read, search, found, context) };
    }

    public void Abandon(int span) => _hasEnded = true;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Returns the search for a span with a whole key or unique value; null if no row can have these values.</summary>
    public static RowSearch? CreateSearch(TableRead read, RowLayout layout, RowIndex? index, IndexSpan span)
    {
        if (StoreScans.PrefixOf(read, layout, span) is not { } values)
        {
            return null;
        }

        var invalid = index is null ? RowMapper.TryKey(layout.Table, values, out var name)
            : index.TryPrefix(values, "key", out name, knowsIndex: true);
        return invalid is null ? new(layout.Table, index, index is null ? layout.AsStored(values) : values, name) : null;
    }

    /// <summary>Returns the columns of a read, from a whole row and its key.</summary>
    public static SqlValue[] Decode(
        TableRead read, RowLayout layout, ImmutableArray<Datum> key, FoundValue found, EvaluationContext context)
    {
        var stored = layout.Decode(key.AsSpan(), found, read.Columns.AsSpan());
        var values = new SqlValue[stored.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = read.Columns[i] == read.Table.RowHandle ? RowHandles.Of(key)
                : read.Columns[i] == read.Table.RowVersion ? StoreCursor.VersionOf(found.Version, RowStamp.Find(found.Value), context)
                : layout.Types[read.Columns[i]].ToSql(stored[i], context);
        }

        return values;
    }

    /// <summary>Does the same for the row that a search has found.</summary>
    public static SqlValue[] Decode(TableRead read, RowSearch search, FoundValue found, EvaluationContext context) =>
        Decode(read, RowLayout.Of(search.Table), search.Index is null ? search.Values : RowMapper.KeyOf(found.Key), found, context);

    private static RowSearch? CreateSearch(TableRead read, RowIndex? index) =>
        CreateSearch(read, RowLayout.Of(StoreCatalog.InfoOf(read.Table)), index, read.Spans[0]);

    private static bool Fits(TableRead read, out RowIndex? index)
    {
        index = null;
        var length = read.Index is null ? read.Table.PrimaryKey.Length : read.Index.IsUnique ? read.Index.Columns.Length : 0;
        if (length == 0 || read.Spans is not [{ Prefix: var values }] || values.Length != length || values.Any(static one => one.IsNull)
            || !StoreCursor.IsReadByKeys(StoreCatalog.InfoOf(read.Table)))
        {
            return false;
        }

        if (read.Index is null)
        {
            return true;
        }

        // An index that has all columns is scanned instead, which reads no row.
        var layout = RowLayout.Of(StoreCatalog.InfoOf(read.Table));
        index = StoreFragments.IndexOf(layout, read.Index);
        return layout is { Regions: null, Expiry: null } && StoreFragments.LooksUpRows(layout, index, read.Columns);
    }
}
