using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Reads the rows of a following table that have some parents, only in the region of these parents. A row with a given primary key is first
/// sought in the region of this node, so that the parent is read only if the row is not there.
/// </summary>
internal sealed class TenantCursor(
    TableRead read, List<Datum[]> parents, bool isOnly, QueryThread thread, IStoreReads reads, EvaluationContext context) : IRowCursor
{
    private const int ParentsMax = 1_024;

    private readonly TableDescriptor _table = StoreCatalog.InfoOf(read.Table);
    private StoreCursor? _rows;

    /// <summary>The region of this node.</summary>
    public required string Near { get; init; }

    /// <summary>Returns the keys of the parents that all rows of a read have; null if this cursor cannot execute the read.</summary>
    public static List<Datum[]>? ParentsOf(TableRead read, IStoreReads reads)
    {
        if (read.Table.Following is not var (_, columns) || !reads.FindsRegions || read.Spans.Count > ParentsMax
            || RowLayout.Of(StoreCatalog.InfoOf(read.Table)) is not { References.Following.Valid: true } layout
            || layout.Table.Partitions.Length == 1)
        {
            return null;
        }

        var parents = new SortedDictionary<Key, Datum[]>();
        foreach (var span in read.Spans)
        {
            IEnumerable<Datum[]> keys = [[]];
            foreach (var column in columns)
            {
                if (ValuesOf(read, span, column, layout.Types[column]) is not { } values || (values.Length > 1 && columns.Length > 1))
                {
                    return null;
                }

                keys = keys.SelectMany(_ => values, static (key, value) => (Datum[])[.. key, value]);
            }

            foreach (var key in keys)
            {
                parents[RowReferences.NameOf(key)] = key;
            }
        }

        return parents.Count is > 0 and <= ParentsMax ? [.. parents.Values] : null;
    }

    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        if (_rows is not null)
        {
            return await _rows.NextAsync();
        }

        if (IsOfOneKey() && await FindNearAsync() is { } row)
        {
            return row;
        }

        var region = await thread.ReadAsync(() => reads.FindRegionAsync(_table, parents));
        _rows = new(read, isOnly: false, thread, reads, context, region);
        return await _rows.NextAsync();
    }

    public IReadOnlyList<PartialGroup> TakeGroups() => _rows?.TakeGroups() ?? [];

    public void Abandon(int span) => _rows?.Abandon(span);

    public ValueTask DisposeAsync() => _rows?.DisposeAsync() ?? default;

    // Returns null unless each row of a span has one of some values. In SQL, many stored values with nanoseconds are equal.
    private static Datum[]? ValuesOf(TableRead read, IndexSpan span, int column, StoredType type)
    {
        var inKey = read.Table.KeyOf(read.Index).Take(span.Prefix.Length).Index()
            .Where(part => part.Item.IsPlain && part.Item.Column == column).Select(part => ImmutableArray.Create(span.Prefix[part.Index]));
        var inHints = read.Hints.Where(hint => hint.Column == column && hint.Comparison == KeyComparison.Equal)
            .Select(static hint => hint.Values);
        var values = inKey.Concat(inHints).FirstOrDefault([]).Select(value => StoreScans.Exactly(type, value) ?? Datum.Null).ToArray();
        return type.HasNanoseconds || values.Length is 0 or > ParentsMax || Array.Exists(values, static one => one.IsNull) ? null : values;
    }

    private bool IsOfOneKey() => read is { Index: null, Spans: [var span], Fragment: not { Reduces: true } }
        && span.Prefix.Length == _table.Spec.PrimaryKey.Length && _table.PartitionIn(Near) is not null;

    private async Task<IReadOnlyList<SqlValue[]>?> FindNearAsync()
    {
        var near = new StoreCursor(read with { Fragment = null }, isOnly, thread, reads, context, Near);
        while (await near.NextAsync() is { } rows)
        {
            if (rows.Count > 0)
            {
                _rows = near;
                return rows;
            }
        }

        return null;
    }
}
