using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Makes storage compact the spans from which garbage collection has removed much. A removal only adds a small marker. RocksDB compacts by
/// the size of new data, so a node with few writes would keep the removed versions on disk for a long time.
/// </summary>
internal sealed class GarbageCompactions(Node node)
{
    private const long IntervalMicros = 3_000_000;

    // One compaction moves the markers down by one level, and they must reach the versions.
    private const int AttemptsMax = 10;

    // A span is compacted again only after so much was removed, and at least half of its size. That limits the additional writes.
    private const long RemovedBytesMin = 16L << 20;

    private readonly List<(StorageBounds Bounds, long BytesWanted)> _running = [];
    private readonly SortedDictionary<Key, StorageBounds> _waiting = [];
    private int _attempts;
    private bool _isArmed;

    /// <summary>Returns true if a span will be compacted, given the bytes that were removed from it since the last time.</summary>
    public bool TryRequest(KeySpan span, long removedBytes)
    {
        var bounds = MvccKey.SpanBounds(span);
        if (node.Storage is not RocksDbEngine || removedBytes < RemovedBytesMin || removedBytes < SizeOf(bounds) / 2)
        {
            return false;
        }

        _waiting[span.Start] = bounds;
        Arm();
        return true;
    }

    private void Arm()
    {
        if (!_isArmed && _running.Count + _waiting.Count > 0)
        {
            _isArmed = true;
            node.Timers.At(node.Clock.Mono().AddMicros(IntervalMicros), Continue);
        }
    }

    private void Continue()
    {
        _isArmed = false;
        if (node.IsStopped)
        {
            return;
        }

        var storage = (RocksDbEngine)node.Storage;
        _running.RemoveAll(one => _attempts >= AttemptsMax || SizeOf(one.Bounds) <= one.BytesWanted);
        if (_running.Count == 0 && _waiting.Count > 0)
        {
            // The markers must be in a table first.
            storage.ReclaimSpace();
            _running.AddRange(_waiting.Values.Select(bounds => (bounds, SizeOf(bounds) * 2 / 3)));
            _waiting.Clear();
            _attempts = 0;
        }
        else if (!storage.IsCompacting)
        {
            _running.ForEach(one => storage.SuggestCompaction(one.Bounds.Start, one.Bounds.End));
            _attempts++;
        }

        Arm();
    }

    private long SizeOf(StorageBounds bounds) => node.Storage.EstimateBytes(bounds.Start, bounds.End);
}
