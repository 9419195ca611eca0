using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>The parents of which each row of a read names one. Pure.</summary>
/// <param name="Columns">The positions of the columns that name a parent.</param>
/// <param name="Values">The values of these columns for each parent.</param>
internal sealed record NamedParents(ImmutableArray<int> Columns, List<Datum[]> Values)
{
    private const int ParentsMax = 1_024;

    /// <summary>Returns null unless a read names parents that may show where its rows are.</summary>
    public static NamedParents? Of(TableRead read)
    {
        foreach (var (_, columns) in read.Spans.Count > ParentsMax ? [] : read.Table.PlacingKeys)
        {
            if (Of(read, columns) is { } parents)
            {
                return parents;
            }
        }

        return null;
    }

    private static NamedParents? Of(TableRead read, ImmutableArray<int> columns)
    {
        var layout = RowLayout.Of(StoreCatalog.InfoOf(read.Table));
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

        return parents.Count is > 0 and <= ParentsMax ? new(columns, [.. parents.Values]) : null;
    }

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
}
