using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The batches of columns that a node has in memory. Each shows its span as storage does now, because a write there removes it.
/// <see cref="RowStorage.NoteWritten"/> passes every change of versions to it. Not thread-safe. See docs/adr/0076.
/// </summary>
/// <param name="bytesMax">The memory for them. The last load may exceed it.</param>
/// <param name="limits">The size of a batch, and the time for which a span is not loaded after a write.</param>
/// <param name="clock">Returns the time.</param>
internal sealed class ColumnCache(long bytesMax, WorkLimits limits, Func<MonoTime> clock)
{
    /// <summary>Test builds only: a batch stays in memory when one of its rows is written.</summary>
    public const string BugKeepsWritten = "columns.keeps-written";

    /// <summary>Test builds only: a batch is added although one of its rows was written while it was loaded.</summary>
    public const string BugMissesConcurrentWrite = "columns.misses-concurrent-write";

    /// <summary>Test builds only: a batch stays in memory when its span is removed or replaced.</summary>
    public const string BugKeepsRemoved = "columns.keeps-removed";

    // Only a batch that was unused for so long gives way. So a table that does not fit keeps a part of its rows in memory.
    private const long SweepMicros = 60_000_000;
    private const int SmallBatchBytes = 8 << 10;

    // Disjoint and ascending.
    private ImmutableList<ColumnSpan> _spans = [];
    private MonoTime _nextSweep;

    // The span of the running load, up to the first key that was written since it began.
    private KeySpan? _unwritten;

    /// <summary>The memory in use.</summary>
    public long Bytes { get; private set; }

    /// <summary>False if no write can concern it.</summary>
    public bool FollowsWrites => !_spans.IsEmpty || _unwritten is not null;

    /// <summary>The number of batches.</summary>
    public int Count => _spans.Count(static one => one.Batch is not null);

    /// <summary>Returns the batches that there are now, and that have no version above a timestamp.</summary>
    public ColumnBatches At(HlcTimestamp at) => _spans.IsEmpty ? ColumnBatches.None : new(_spans, at);

    /// <summary>
    /// Returns the first span without a batch that overlaps some wanted keys. It may continue up to a bound. Null if there is none, or no
    /// room. Otherwise open its cursor at once, and call <see cref="EndLoad"/> before the next load.
    /// </summary>
    public KeySpan? BeginLoad(KeySpan wanted, Key bound)
    {
        SweepIfFull();
        var (start, next) = (wanted.Start, ColumnSpan.FirstEndingAfter(_spans, wanted.Start));
        for (; next < _spans.Count && _spans[next] is var known && known.Span.Start <= start && start < wanted.End; next++)
        {
            if (IsQuiet(known))
            {
                start = known.Span.Start;
                Remove(next, 1);
                break;
            }

            start = known.Span.End;
        }

        if (start >= wanted.End || start >= bound || Bytes >= bytesMax)
        {
            return null;
        }

        // After an insert, a full batch leaves a rest. The next load takes that rest with it, so that the rests do not pile up.
        if (next < _spans.Count && _spans[next] is { Batch: { Bytes: < SmallBatchBytes } small } && 2 * small.Count < limits.BatchRows
            && small.Span.End <= bound)
        {
            Remove(next, 1);
        }

        return _unwritten = new(start, next < _spans.Count && _spans[next].Span.Start < bound ? _spans[next].Span.Start : bound);
    }

    /// <summary>Adds what a load has read, in ascending order. A span without a batch counts as written now.</summary>
    public void EndLoad(IEnumerable<(KeySpan Span, ColumnBatch? Batch)> loaded)
    {
        foreach (var (span, batch) in loaded)
        {
            Add(span, _unwritten!.Value.Contains(span) || PlantedBug.Is(BugMissesConcurrentWrite) ? batch : null);
        }

        _unwritten = null;
    }

    /// <summary>Follows the write or removal of a version.</summary>
    public void NoteWritten(Key key)
    {
        _unwritten = _unwritten is { } load && load.Contains(key) ? load with { End = key } : _unwritten;
        var next = ColumnSpan.FirstEndingAfter(_spans, key);
        var known = next < _spans.Count ? _spans[next] : null;
        if (known is null || key < known.Span.Start || PlantedBug.Is(BugKeepsWritten))
        {
            return;
        }

        known.WrittenAtMicros = clock().Micros;
        if (known.Batch is not null)
        {
            Remove(next, 1);
            Add(known.Span, batch: null);
        }
    }

    /// <summary>Follows the removal of all versions between two keys of storage.</summary>
    public void NoteRemoved(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (PlantedBug.Is(BugKeepsRemoved))
        {
            return;
        }

        if (_unwritten is { } load && !EndsBefore(load, start) && BeginsBefore(load, end))
        {
            _unwritten = load with { End = load.Start };
        }

        var first = Bisection.CountWhile(_spans, start, static (one, start) => EndsBefore(one.Span, start));
        Remove(first, Math.Max(0, Bisection.CountWhile(_spans, end, static (one, end) => BeginsBefore(one.Span, end)) - first));
    }

    private static bool EndsBefore(KeySpan span, ReadOnlySpan<byte> stored) => MvccKey.SpanBounds(span).End.SequenceCompareTo(stored) <= 0;

    private static bool BeginsBefore(KeySpan span, ReadOnlySpan<byte> stored) =>
        MvccKey.SpanBounds(span).Start.SequenceCompareTo(stored) < 0;

    private bool IsQuiet(ColumnSpan known) => known.Batch is null && clock().Micros - known.WrittenAtMicros >= limits.QuietMs * 1_000;

    private void Add(KeySpan span, ColumnBatch? batch)
    {
        var added = new ColumnSpan(span, batch) { WrittenAtMicros = clock().Micros };
        _spans = _spans.Insert(ColumnSpan.FirstEndingAfter(_spans, span.Start), added);
        Bytes += added.Bytes;
    }

    private void Remove(int first, int count)
    {
        Bytes -= _spans.GetRange(first, count).Sum(static one => one.Bytes);
        _spans = _spans.RemoveRange(first, count);
    }

    private void SweepIfFull()
    {
        if (Bytes >= bytesMax && clock() is var now && now >= _nextSweep)
        {
            _spans = [.. _spans.Where(static one => one.IsUsed)];
            _spans.ForEach(static one => one.IsUsed = false);
            (Bytes, _nextSweep) = (_spans.Sum(static one => one.Bytes), now.AddMicros(SweepMicros));
        }
    }
}
