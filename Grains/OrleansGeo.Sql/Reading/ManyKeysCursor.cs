using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Reads the rows with some primary keys, as <see cref="KeyCursor"/> reads one. It begins with few keys at once, and takes more if their
/// rows are small.
/// </summary>
internal sealed class ManyKeysCursor(TableRead read, QueryThread thread, IFragmentReads reads, EvaluationContext context) : IRowCursor
{
    private readonly RowLayout _layout = RowLayout.Of(StoreCatalog.InfoOf(read.Table));
    private int _atOnce = StoreCursor.FirstKeys;
    private int _nextSpan;

    /// <summary>Returns null if this cursor cannot execute a read.</summary>
    public static ManyKeysCursor? TryOpen(TableRead read, bool isOnly, QueryThread thread, IStoreReads reads, EvaluationContext context)
    {
        var (table, key) = (StoreCatalog.InfoOf(read.Table), read.Table.PrimaryKey);
        return read.Index is null && !key.IsEmpty && read.Spans[0].Prefix.Length == key.Length && StoreCursor.IsReadByKeys(table)
            && reads is IFragmentReads stored
            && stored.FindsManyRows(table, isOnlyCall: isOnly && read.Spans.Count <= StoreCursor.FirstKeys)
                ? new(read, thread, stored, context)
                : null;
    }

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        var searches = TakeSearches();
        if (searches.Count == 0)
        {
            return null;
        }

        var found = await thread.ReadAsync(() => reads.FindAllAsync(_layout.Table, searches));
        var bytes = found.Sum(static row => (long)(row?.Value?.Length ?? 0));
        context.WorkBytes += bytes + ((long)searches.Count * StatementRun.RowWorkBytes);
        _atOnce = StoreCursor.NextCallSize(searches.Count, bytes, StoreCursor.KeysMax);
        if (context.WorkBytes > StoreCursor.LightBytesMax)
        {
            await thread.LeaveGatewayAsync();
        }

        var rows = new List<SqlValue[]>(found.Length);
        for (var i = 0; i < found.Length; i++)
        {
            if (found[i] is { Value: not null } row)
            {
                rows.Add(KeyCursor.Decode(read, _layout, searches[i].Values, row, context));
            }
        }

        return rows;
    }

    public void Abandon(int span)
    {
        // A span has one row at most.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private List<RowSearch> TakeSearches()
    {
        var searches = new List<RowSearch>(Math.Min(_atOnce, read.Spans.Count - _nextSpan));
        while (searches.Count < _atOnce && _nextSpan < read.Spans.Count)
        {
            if (KeyCursor.CreateSearch(read, _layout, index: null, read.Spans[_nextSpan++]) is { } search)
            {
                searches.Add(search);
            }
        }

        return searches;
    }
}
