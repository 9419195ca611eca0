using System.Runtime.InteropServices;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql;

/// <summary>Reads the row with one key or unique value in its stored form, and decodes only the columns that the statement needs.</summary>
internal sealed class KeyCursor(TableRead read, QueryThread thread, IStoreReads reads, EvaluationContext context) : IRowCursor
{
    private readonly RowLayout _layout = RowLayout.Of(StoreCatalog.InfoOf(read.Table));
    private bool _hasEnded;

    /// <summary>True if this cursor can execute a read. An index that has all columns is scanned instead, which reads no row.</summary>
    public static bool Fits(TableRead read, IStoreReads reads, bool isOnlyCall)
    {
        var length = read.Index is null ? read.Table.PrimaryKey.Length : read.Index.IsUnique ? read.Index.Columns.Length : 0;
        if (length == 0 || read.Spans is not [{ Prefix: var values }] || values.Length != length
            || values.Any(static one => one.IsNull))
        {
            return false;
        }

        var layout = RowLayout.Of(StoreCatalog.InfoOf(read.Table));
        var index = StoreFragments.IndexOf(layout, read.Index);
        return StoreCursor.IsReadByKeys(layout.Table) && reads.FindsStoredRows(layout.Table, index, isOnlyCall)
            && (read.Index is null || StoreFragments.LooksUpRows(layout, index, read.Columns));
    }

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        if (_hasEnded || CreateSearch() is not { } search)
        {
            return null;
        }

        _hasEnded = true;
        var found = await thread.OnNodeAsync((reads, search), static call => call.reads.FindAsync(call.search));
        if (found?.Value is not { } value)
        {
            return null;
        }

        context.WorkBytes += value.Length;
        if (value.Length > StoreCursor.LightBytesMax)
        {
            await thread.LeaveNodeAsync();
        }

        return new[] { Decode(search.Index is null ? search.Values : RowMapper.KeyOf(found.Key), found) };
    }

    public void Abandon(int span) => _hasEnded = true;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // Null if no row can have these values.
    private RowSearch? CreateSearch()
    {
        var (given, stored) = (read.Spans[0].Prefix, new Datum[read.Spans[0].Prefix.Length]);
        for (var i = 0; i < stored.Length; i++)
        {
            if (StoreScans.Exactly(_layout.Types[read.Index?.Columns[i].Column ?? read.Table.PrimaryKey[i]], given[i]) is not { } value)
            {
                return null;
            }

            stored[i] = value;
        }

        var (values, index) = (ImmutableCollectionsMarshal.AsImmutableArray(stored), StoreFragments.IndexOf(_layout, read.Index));
        var invalid = index is null ? RowMapper.TryKey(_layout.Table, values, out var name) : index.TryPrefix(values, "key", out name);
        return invalid is null ? new(_layout.Table, index, index is null ? _layout.AsStored(values) : values, name) : null;
    }

    private SqlValue[] Decode(ImmutableArray<Datum> key, FoundValue found)
    {
        var stored = _layout.Decode(key.AsSpan(), found, read.Columns.AsSpan());
        var values = new SqlValue[stored.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = read.Columns[i] == read.Table.RowHandle ? RowHandles.Of(key)
                : read.Columns[i] == read.Table.RowVersion ? StoreCursor.VersionOf(found.Version, RowStamp.Find(found.Value), context)
                : _layout.Types[read.Columns[i]].ToSql(stored[i], context);
        }

        return values;
    }
}
