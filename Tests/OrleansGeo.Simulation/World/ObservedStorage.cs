using OrleansGeo.Storage;

namespace OrleansGeo.Simulation;

/// <summary>A storage engine that shows everything to observers before it writes it.</summary>
/// <param name="inner">The engine.</param>
/// <param name="observe">Gets the key and the value of every pair.</param>
/// <param name="observeDelete">Gets every deleted key, or the bounds of a deleted span.</param>
/// <param name="observeBulk">Gets the number of bulk puts, if a batch has any.</param>
/// <param name="mirror">Gets every batch after it was written, or null.</param>
internal sealed class ObservedStorage(
    IStorageEngine inner, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> observe,
    Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> observeDelete, Action<int> observeBulk, RocksDbMirror? mirror = null) : IStorageEngine
{
    public Exception? Failure => inner.Failure;

    public bool IsBehind => inner.IsBehind;

    public void Write(WriteBatch batch)
    {
        foreach (var operation in batch)
        {
            if (operation.Kind == Storage.WriteKind.Put)
            {
                observe(operation.Key, operation.Value);
            }
            else if (operation.Kind is Storage.WriteKind.Delete or Storage.WriteKind.DeleteRange)
            {
                observeDelete(operation.Key, operation.Value);
            }
        }

        foreach (var span in batch.BulkSpans)
        {
            observeBulk(span.Count);
        }

        inner.Write(batch);
        mirror?.Write(batch);
    }

    public void StoreIdleLoads() => mirror?.StoreIdleLoads();

    public bool TryGet(ReadOnlySpan<byte> key, out byte[] value) => inner.TryGet(key, out value);

    public IOrderedCursor OpenCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => inner.OpenCursor(start, end);

    public ValueTask SyncAsync() => inner.SyncAsync();

    public IStorageSnapshot OpenSnapshot(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => inner.OpenSnapshot(start, end);

    public ISortedRunWriter CreateRun(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => new Run(inner.CreateRun(start, end), observe);

    public bool PrepareFor(SortedRun run) => inner.PrepareFor(run);

    public long EstimateBytes(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => inner.EstimateBytes(start, end);

    public StorageSpace? MeasureSpace() => inner.MeasureSpace();

    public IReadOnlyList<StoragePart> ListParts() => inner.ListParts();

    public Task<bool> VerifyAsync(StoragePart part) => inner.VerifyAsync(part);

    public void ReclaimSpace() => inner.ReclaimSpace();

    public void Dispose() => inner.Dispose();

    private sealed class Run(ISortedRunWriter inner, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> observe) : ISortedRunWriter
    {
        public void Add(ReadOnlySpan<(byte[] Key, byte[] Value)> pairs)
        {
            foreach (var (key, value) in pairs)
            {
                observe(key, value);
            }

            inner.Add(pairs);
        }

        public SortedRun Finish() => inner.Finish();

        public void Dispose() => inner.Dispose();
    }
}
