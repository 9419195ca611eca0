namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Removes the operations from batches that a later run replaces. The run is in RocksDB before they would be applied, so they would undo
/// it. That is so for its own batch, and during recovery for all earlier batches of the write-ahead log.
/// </summary>
internal sealed class ReplacedSpans
{
    private readonly Queue<SortedRun> _later;
    private readonly WriteBatch _kept = new();

    // The spans of the later runs: disjoint and in order.
    private readonly List<(byte[] Start, byte[] End)> _spans = [];

    /// <summary>Begins with the runs of all batches that will be passed to <see cref="Filter"/>, in their order.</summary>
    internal ReplacedSpans(IEnumerable<SortedRun> runs)
    {
        _later = new(runs);
        MergeSpans();
    }

    /// <summary>Returns what remains to be applied of the next batch, without its runs. It is valid until the next call.</summary>
    internal WriteBatch Filter(WriteBatch batch)
    {
        if (_later.Count == 0)
        {
            return batch;
        }

        _kept.Clear();
        foreach (var operation in batch)
        {
            switch (operation.Kind)
            {
                case WriteKind.AddRun:
                    _later.Dequeue();
                    MergeSpans();
                    break;
                case WriteKind.DeleteRange:
                    DeleteGaps(operation.Key, operation.Value);
                    break;
                case WriteKind.Put when !Contains(operation.Key):
                    _kept.Put(operation.Key, operation.Value);
                    break;
                case WriteKind.Delete when !Contains(operation.Key):
                    _kept.Delete(operation.Key);
                    break;
                default:
                    break;
            }
        }

        return _kept;
    }

    private bool Contains(ReadOnlySpan<byte> key) =>
        FirstEndingAfter(key) is var at && at < _spans.Count && key.SequenceCompareTo(_spans[at].Start) >= 0;

    private void DeleteGaps(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        for (var at = FirstEndingAfter(start); at < _spans.Count && end.SequenceCompareTo(_spans[at].Start) > 0; at++)
        {
            DeleteIfAny(start, _spans[at].Start);
            start = _spans[at].End;
        }

        DeleteIfAny(start, end);
    }

    private void DeleteIfAny(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (start.SequenceCompareTo(end) < 0)
        {
            _kept.DeleteRange(start, end);
        }
    }

    private int FirstEndingAfter(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _spans.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(_spans[middle].End) < 0 ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private void MergeSpans()
    {
        _spans.Clear();
        foreach (var run in _later.OrderBy(static run => new Primitives.Key(run.Start)))
        {
            if (_spans.Count == 0 || run.Start.AsSpan().SequenceCompareTo(_spans[^1].End) > 0)
            {
                _spans.Add((run.Start, run.End));
            }
            else if (run.End.AsSpan().SequenceCompareTo(_spans[^1].End) > 0)
            {
                _spans[^1] = (_spans[^1].Start, run.End);
            }
        }
    }
}
