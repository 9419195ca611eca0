namespace OrleansGeo.Localities;

/// <summary>
/// Scans over the partitions of a table that is regional by row. Chooses the partitions of a scan, and merges their answers into one page
/// in key order. A position in such a scan is a row's key without a partition, so it means the same in each of them. Pure.
/// </summary>
internal static class PartitionPages
{
    /// <summary>
    /// Finds the partitions that can have rows of a scan; none unless the table is regional by row. Returns null, or the error.
    /// </summary>
    public static GeoError? TryChoose(TableDescriptor table, ScanRequest scan, out ImmutableArray<TablePartition> partitions)
    {
        partitions = [];
        if (RowLayout.Of(table).Regions is not { } regions)
        {
            return scan.Region is null ? null : new(
                GeoErrorKind.Unprocessable,
                "not-by-row",
                $"{table.Spec.Name} is not regional by row: all its rows have the same home region",
                "region");
        }

        if (scan.Region is { } region && regions.PartitionIn(region).Error is { } unknown)
        {
            return unknown with { Field = "region" };
        }

        var columns = scan.Index is { } index ? RowLayout.Of(table).IndexOf(index)!.Spec.Columns : table.Spec.PrimaryKey;
        var inKey = columns.IndexOf(regions.Name);
        var named = scan.Where.Where(condition => condition.Column == regions.Name && condition.Operator == ScanOperator.Equal)
            .Select(condition => condition.Literal.AsString());
        partitions =
        [
            .. regions.Partitions.Where(partition => (scan.Region ?? partition.Region) == partition.Region
                && named.All(name => name == partition.Region)
                && (inKey < 0 || inKey >= scan.Prefix.Length || scan.Prefix[inKey].AsString() == partition.Region)),
        ];
        if (regions.IsComputed)
        {
            // The rule may have been removed. Only a range can tell this node so, and therefore a scan always asks one.
            var known = FixedValues(table, scan, columns);
            var possible = partitions.RemoveAll(partition => !regions.MayCompute(partition.Region, known));
            partitions = possible.IsEmpty ? partitions : possible;
        }

        return null;
    }

    /// <summary>Merges the answers of partitions about one span: every row up to the point where the first of them stopped.</summary>
    /// <param name="regions">The table's partitions.</param>
    /// <param name="parts">The answer of each partition, all at one timestamp.</param>
    /// <param name="span">The requested keys, without a partition.</param>
    /// <param name="descending">Rows come in reverse key order.</param>
    public static (ImmutableArray<FoundValue> Rows, KeySpan? Resume) Merge(
        RowRegions regions, IEnumerable<(TablePartition Partition, ImmutableArray<FoundValue> Rows, KeySpan? Resume)> parts, KeySpan span,
        bool descending)
    {
        var (rows, stop) = (new List<(Key Name, FoundValue Row)>(), (Key?)null);
        foreach (var (partition, found, resume) in parts)
        {
            rows.AddRange(found.Select(row => (regions.NameOf(row.Key), row)));
            if (resume is { } rest)
            {
                var place = regions.NameOfBound(partition, descending ? rest.End : rest.Start);
                stop = stop is not { } first || (descending ? place > first : place < first) ? place : stop;
            }
        }

        var known = rows.Where(row => stop is not { } limit || (descending ? row.Name >= limit : row.Name < limit));
        var ordered = descending ? known.OrderByDescending(row => row.Name) : known.OrderBy(row => row.Name);
        KeySpan? left = stop is not { } from ? null : descending ? new(span.Start, from) : new(from, span.End);
        return ([.. ordered.Select(row => row.Row)], left);
    }

    // The values that all rows of a scan have, by position. An index element such as lower(email) is no column, so it fixes none.
    private static Dictionary<int, Datum> FixedValues(TableDescriptor table, ScanRequest scan, ImmutableArray<string> keyColumns)
    {
        var equal = scan.Where.Where(static condition => condition is { Operator: ScanOperator.Equal, Path.IsEmpty: true })
            .Select(static condition => (condition.Column, condition.Literal));
        var values = new Dictionary<int, Datum>();
        foreach (var (column, value) in keyColumns.Zip(scan.Prefix).Concat(equal))
        {
            if (table.IndexOf(column) is >= 0 and var position && value.Type == table.Spec.Columns[position].Type)
            {
                values[position] = value;
            }
        }

        return values;
    }
}
