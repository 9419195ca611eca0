namespace OrleansGeo.Sql;

/// <summary>Limits the memory that all running statements of a node hold together. Used on the node's thread.</summary>
internal sealed class SharedMemory
{
    /// <summary>A quarter of the heap that the chart gives a node by default.</summary>
    public const long BytesMax = 512L << 20;

    private long _bytes;

    public Share Open() => new(this);

    /// <summary>The memory of one request.</summary>
    internal sealed class Share(SharedMemory all) : IDisposable
    {
        private long _bytes;

        /// <summary>Records how much the request holds now. Returns false if it has grown beyond what the node has left.</summary>
        public bool TrySet(long bytes)
        {
            var growth = bytes - _bytes;
            (all._bytes, _bytes) = (all._bytes + growth, bytes);
            return growth <= 0 || all._bytes <= BytesMax;
        }

        public void Dispose() => TrySet(0);
    }
}
