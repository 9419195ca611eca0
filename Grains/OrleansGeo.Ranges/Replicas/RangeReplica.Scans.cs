using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Reads the rows of a scan that was admitted.
internal sealed partial class RangeReplica
{
    private RangeOutcome Scan(RangeOperation.Scan scan, HlcTimestamp at, bool strong, bool record)
    {
        if (Refusal(scan) is { } refusal)
        {
            return refusal;
        }

        var span = scan.Span.Intersect(Descriptor!.Span);
        if (scan.IsBulk || scan.ChangesAfter is not null)
        {
            Record(record, span, at);
            return scan.IsBulk
                ? new([], scan.Span, at, strong, _core.Leader) { Stored = new StoredRows(_node.Storage, span, scan.ChangesAfter, at) }
                : ReadChanges(FindChangedKeys(scan, at));
        }

        _rows.Clear();
        var limits = new MvccScanLimits(scan.RowsMax, scan.BytesMax);
        var end = _node.Mvcc.Scan(_node.Storage, span, at, limits, scan.Descending, _rows);
        Record(record, end.Read, at);
        if (_load.AwaitsScan)
        {
            _load.Sample(end.Read);
        }

        var rows = ImmutableArray.CreateBuilder<FoundValue>(_rows.Count);
        foreach (var row in _rows)
        {
            rows.Add(new(row.Key, row.Timestamp, row.Value));
        }

        var rest = scan.Descending
            ? new KeySpan(scan.Span.Start, end.Rest?.End ?? span.Start)
            : new KeySpan(end.Rest?.Start ?? span.End, scan.Span.End);
        return new RangeOutcome.Scanned(rows.MoveToImmutable(), rest.IsEmpty ? null : rest, at, strong, _core.Leader);
    }

    private RangeOutcome? Refusal(RangeOperation.Scan scan)
    {
        var range = Descriptor!.Span;
        if (scan.Span.Intersect(range).IsEmpty || (scan.Descending ? scan.Span.End > range.End : scan.Span.Start < range.Start))
        {
            return _node.MovedFrom(this, scan.Descending ? scan.Span.End : scan.Span.Start);
        }

        return scan.ChangesAfter is { } after && IsTooOld(after) && !PlantedBug.Is(BugChangesBelowThreshold)
            ? new RangeOutcome.TooOld(_threshold)
            : null;
    }
}
