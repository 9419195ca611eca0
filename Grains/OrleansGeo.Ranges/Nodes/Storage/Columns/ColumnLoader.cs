using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Fills the <see cref="ColumnCache"/> in the background, one piece at a time. A read that has used storage in a span that was read
/// before pays for as much work of loading them. So a single scan loads nothing, and loads that prove useless cost a bounded share.
/// </summary>
internal sealed class ColumnLoader(Node node, NodeScheduler scheduler)
{
    private const int QueuedMax = 4_096;
    private const double ShortShareMin = 0.25;

    private readonly RepeatedReads _reads = new();
    private readonly Queue<(KeySpan Span, Key Bound)> _wanted = new();
    private long _work;
    private bool _isRunning;

    private WorkLimits Limits => node.Rows.Limits;

    /// <summary>Takes a read that has ended.</summary>
    /// <param name="range">Its range.</param>
    /// <param name="missed">See <see cref="LongRead.Missed"/>.</param>
    public void Note(RangeId range, (KeySpan Span, long Work)? missed)
    {
        if (node.Options.ColumnBatchBytes == 0 || missed is not ({ IsEmpty: false } span, > 0 and var work)
            || !TableKeys.All.Contains(span) || !_reads.Add(span, node.Clock.Mono()) || _wanted.Count == QueuedMax
            || node.Replicas.GetValueOrDefault(range)?.Descriptor is not { } descriptor)
        {
            return;
        }

        _wanted.Enqueue((span, descriptor.Span.End));
        _work += work;
        _ = _isRunning ? Task.CompletedTask : RunAsync();
    }

    /// <summary>Takes a scan that has ended on the node's thread. One of only a few rows is not worth a load.</summary>
    public void NoteShort(RangeId range, RowScan scan)
    {
        if (scan.StorageWork >= Limits.FirstWork * ShortShareMin)
        {
            Note(range, scan.Missed);
        }
    }

    private async Task RunAsync()
    {
        _isRunning = true;
        while (_work > 0 && !node.IsStopped && _wanted.TryPeek(out var wanted))
        {
            if (node.Rows.Columns.BeginLoad(wanted.Span, wanted.Bound) is not { } gap)
            {
                _wanted.Dequeue();
                await Task.Yield();
                continue;
            }

            var loaded = await TryReadAsync(gap, wanted.Span.End);
            var quietSince = node.Clock.Peek().AddMillis(-Limits.QuietMs);
            node.Rows.Columns.EndLoad(loaded.Select(one => (one.Scan.Read, one.Scan.UnchangedSince <= quietSince ? one.Batch : null)));
            _work = loaded.Count == 0 ? 0 : _work - loaded.Sum(static one => one.Scan.Work);
        }

        // The next reads first pay for what the last piece has taken beyond its work.
        _wanted.Clear();
        (_work, _isRunning) = (Math.Min(_work, 0), false);
    }

    private async Task<List<(RowScan Scan, ColumnBatch? Batch)>> TryReadAsync(KeySpan gap, Key wantedEnd)
    {
        var (bounds, deleted, limits) = (MvccKey.SpanBounds(gap), node.Rows.Deleted.Spans, Limits);
        try
        {
            using var cursor = node.Storage.OpenDetachedCursor(bounds.Start, bounds.End, isBulk: true);
            return await scheduler.ScanWithLowPriorityAsync(() => cursor.Use(Read));
        }
        catch (Exception)
        {
            // A read that needs these rows meets the same failure, and reports it.
            return [];
        }

        List<(RowScan, ColumnBatch?)> Read(IOrderedCursor cursor)
        {
            var (loaded, rest) = (new List<(RowScan Scan, ColumnBatch? Batch)>(), gap);
            for (var work = 0L; work * 2 < limits.PieceWork && !rest.IsEmpty && rest.Start < wantedEnd; work += loaded[^1].Scan.Work)
            {
                loaded.Add(ColumnBatchWriter.Read(cursor, rest, deleted, limits.BatchRows));
                rest = loaded[^1].Scan.Rest;
            }

            return loaded;
        }
    }
}
