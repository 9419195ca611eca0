namespace OrleansGeo.Storage.Memory;

/// <summary>A run on a <see cref="MemoryDisk"/>. It uses space until it is written or disposed, or the next engine is opened.</summary>
internal sealed class MemoryRunWriter(MemoryEngine engine, MemoryDisk disk, long id, byte[] start, byte[] end)
    : SortedRunWriter(id, start, end)
{
    public List<(byte[] Key, byte[] Value)> Pairs { get; } = [];

    public long Bytes { get; private set; }

    public bool IsPrepared { get; set; }

    protected override void Put(byte[] key, byte[] value)
    {
        lock (disk.Gate)
        {
            engine.ThrowIfUnusable();
            var bytes = key.Length + value.Length + MemoryDisk.PairOverheadBytes;
            if (disk.UsedBytes + bytes > disk.CapacityBytes)
            {
                throw new DiskFullException($"The disk is full: {disk.CapacityBytes} bytes.");
            }

            Pairs.Add(([.. key], [.. value]));
            Bytes += bytes;
        }
    }

    protected override int Close()
    {
        engine.ThrowIfUnusable();
        return 0;
    }

    protected override void Release(bool isTaken)
    {
        lock (disk.Gate)
        {
            // A process that has crashed removes nothing.
            if (engine.Failure is null)
            {
                disk.Runs.Remove(this);
            }
        }
    }
}
