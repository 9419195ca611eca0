using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The keys that a scan for changes has to read. It needs nothing of its replica, so any thread can read their versions.</summary>
/// <param name="Scan">The scan.</param>
/// <param name="UpTo">Its timestamp.</param>
/// <param name="Keys">The keys in any order; possibly repeated.</param>
/// <param name="End">The end of the part of the scan whose changed keys these are.</param>
/// <param name="Leader">The leader of the range, for the answer.</param>
internal sealed record ChangedKeys(RangeOperation.Scan Scan, HlcTimestamp UpTo, List<Key> Keys, Key End, NodeId Leader)
{
    public StorageBounds Bounds => MvccKey.SpanBounds(new(Scan.Span.Start, End));

    /// <summary>Reads the first page of versions, with a cursor over <see cref="Bounds"/>. Without keys it needs none.</summary>
    public RangeOutcome.Scanned Read(IOrderedCursor? cursor)
    {
        var (page, end) = (new MvccHistory(Scan.ChangesAfter!.Value, UpTo, new(Scan.RowsMax, Scan.BytesMax)), End);
        foreach (var key in Keys.Distinct().Order())
        {
            if (page.IsFull || !page.TryAdd(cursor!, key))
            {
                end = key;
                break;
            }
        }

        return new(
            [.. page.Versions.Select(static one => new FoundValue(one.Key, one.Timestamp, one.IsTombstone ? null : one.Bytes))],
            end < Scan.Span.End ? new(end, Scan.Span.End) : null, UpTo, false, Leader);
    }
}
