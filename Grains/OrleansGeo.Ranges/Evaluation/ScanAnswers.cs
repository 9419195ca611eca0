using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Converts the state of a scan to its answer. Pure.</summary>
internal static class ScanAnswers
{
    /// <summary>Returns the rows that a scan has found so far, and the result of its fragment.</summary>
    /// <param name="scan">The scan of the part of the span that is in this range.</param>
    /// <param name="asked">The span of the request, or a rest of it.</param>
    /// <param name="isStrong">Whether the read is strong.</param>
    /// <param name="leaseholder">The leaseholder of the range.</param>
    public static RangeOutcome Of(RowScan scan, KeySpan asked, bool isStrong, NodeId leaseholder) =>
        new RangeOutcome.Scanned(RowsOf(scan), RestOf(scan, asked), scan.At, isStrong, leaseholder)
        {
            Result = (scan.Selector as FragmentSelector)?.ResultOf(scan, asked),
        };

    public static ImmutableArray<FoundValue> RowsOf(RowScan scan)
    {
        var top = (scan.Selector as FragmentSelector)?.TopRows.ToList();
        IEnumerable<MvccRow> rows = top is not [_, ..] ? scan.Rows
            : scan.IsReverse ? top.Concat(scan.Rows).OrderByDescending(static row => row.Key)
            : top.Concat(scan.Rows).OrderBy(static row => row.Key);
        return [.. rows.Select(static row => new FoundValue(row.Key, row.Timestamp, row.Value))];
    }

    /// <summary>Returns the part of the span of the request that was not read, also in other ranges; null if there is none.</summary>
    public static KeySpan? RestOf(RowScan scan, KeySpan asked) =>
        (scan.IsReverse ? asked with { End = scan.Rest.End } : asked with { Start = scan.Rest.Start }) is { IsEmpty: false } rest
            ? rest
            : null;
}
