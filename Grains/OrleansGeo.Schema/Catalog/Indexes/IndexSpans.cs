namespace OrleansGeo.Schema;

/// <summary>
/// The spans of a table's rows and of an index's entries, in the order of their keys. Partitions that are created later come last, so one
/// key describes the progress of a job. Pure.
/// </summary>
internal static class IndexSpans
{
    /// <summary>The spans of the rows, starting at a key.</summary>
    public static IEnumerable<KeySpan> Rows(TableDescriptor table, Key? from) => From(table, from, TableKeys.PrimaryIndex);

    /// <summary>The spans of the entries of an index, starting at a key.</summary>
    public static IEnumerable<KeySpan> Entries(TableDescriptor table, long index, Key? from) => From(table, from, index);

    /// <summary>The spans of both, starting at a key.</summary>
    public static IEnumerable<KeySpan> All(TableDescriptor table, long index, Key? from) =>
        From(table, from, TableKeys.PrimaryIndex, index);

    private static IEnumerable<KeySpan> From(TableDescriptor table, Key? from, params long[] indexes)
    {
        foreach (var partition in table.Partitions.OrderBy(static partition => partition.Id))
        {
            foreach (var index in indexes)
            {
                var span = TableKeys.Span(partition.Id, index);
                var rest = from is { } start && start > span.Start ? span with { Start = start } : span;
                if (!rest.IsEmpty)
                {
                    yield return rest;
                }
            }
        }
    }
}
