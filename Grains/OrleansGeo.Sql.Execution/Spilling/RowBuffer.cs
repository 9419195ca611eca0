namespace OrleansGeo.Sql.Execution;

/// <summary>A list of rows in chunks, each of which is in memory or in the file of the statement. Its callers yield for its work.</summary>
internal sealed class RowBuffer(OperatorMemory memory) : Spillable(memory)
{
    private const long ChunkBytesMax = 128 << 10;
    private const int ChunkOwnBytes = 80;

    private readonly List<Chunk> _chunks = [];
    private Queue<Chunk>? _loaded;
    private long _loadedBytes;
    private Chunk? _lastUsed;
    private Batch _open = [];
    private long _openBytes;

    // The chunks before these indexes were taken; have no rows to write.
    private int _taken;
    private int _written;

    public int ChunkRowsMax { get; init; } = Operator.BatchRowsMax;

    /// <summary>The chunks of the file that stay in memory for the indexer.</summary>
    public int LoadedChunksMax { get; init; } = 4;

    /// <summary>True to write each chunk when it is full. The statement must have a file already.</summary>
    public bool WritesAtOnce { get; init; }

    public int Count { get; private set; }

    /// <summary>The memory that all rows would need.</summary>
    public long TotalBytes { get; private set; }

    public long LargestChunkBytes { get; private set; }

    private int OpenStart => Count - _open.Count;

    public SqlValue[] this[int index]
    {
        get
        {
            if (index >= OpenStart)
            {
                return _open[index - OpenStart];
            }

            var chunk = Find(index);
            return (chunk.Rows ?? Load(chunk))[index - chunk.Start];
        }
    }

    public void Add(SqlValue[] row)
    {
        var bytes = Measure(row) + sizeof(long);
        if (Count == int.MaxValue)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a step of the statement would hold more than {int.MaxValue} rows");
        }

        Count++;
        _open.Add(row);
        (_openBytes, TotalBytes) = (_openBytes + bytes, TotalBytes + bytes);
        Grow(bytes);
        if (_open.Count == ChunkRowsMax || _openBytes >= ChunkBytesMax)
        {
            EndChunk();
        }
    }

    public void AddRange(Batch rows)
    {
        foreach (var row in rows)
        {
            Add(row);
        }
    }

    /// <summary>Ends the chunk to which rows are added.</summary>
    public void EndChunk()
    {
        if (_open.Count == 0)
        {
            return;
        }

        _chunks.Add(new(OpenStart, _open.Count, _openBytes) { Rows = _open });
        LargestChunkBytes = Math.Max(LargestChunkBytes, _openBytes);
        (_open, _openBytes) = ([], 0);
        Memory.Add(ChunkOwnBytes);
        if (WritesAtOnce)
        {
            WriteChunk();
        }
    }

    /// <summary>Returns a batch that begins at a row. Further rows may be added between two calls.</summary>
    public Batch Read(int start)
    {
        if (start >= OpenStart)
        {
            return _open[(start - OpenStart)..];
        }

        var chunk = Find(start);
        var rows = chunk.Rows ?? ReadPage(chunk);
        return start == chunk.Start ? rows : rows[(start - chunk.Start)..];
    }

    /// <summary>Removes and returns the first rows; null if there are no more. It can then no longer be read by position.</summary>
    public Batch? Take()
    {
        EndChunk();
        if (_taken == _chunks.Count)
        {
            return null;
        }

        var chunk = _chunks[_taken++];
        var rows = chunk.Rows ?? ReadPage(chunk);
        Release(chunk);
        _written = Math.Max(_written, _taken);
        return rows;
    }

    /// <summary>Takes all rows, and leaves it empty.</summary>
    public async IAsyncEnumerable<Batch> DrainAsync()
    {
        while (Take() is { } rows)
        {
            await Memory.Run.SpendAsync(rows.Count * StatementRun.LightWorkBytes);
            yield return rows;
        }

        Dispose();
    }

    /// <summary>Forgets the chunks that the indexer has read from the file.</summary>
    public void Unload()
    {
        while (_loaded?.Count > 0)
        {
            UnloadOldest();
        }
    }

    public override async ValueTask SpillAsync()
    {
        EndChunk();
        while (_written < _chunks.Count)
        {
            WriteChunk();
            await Memory.Run.SpendAsync(0);
        }
    }

    public override void Dispose()
    {
        while (_taken < _chunks.Count)
        {
            Release(_chunks[_taken++]);
        }

        Memory.Add(-_loadedBytes - (ChunkOwnBytes * (long)_chunks.Count));
        _chunks.Clear();
        _open.Clear();
        (_loaded, _lastUsed, _loadedBytes, _openBytes, _taken, _written) = (null, null, 0, 0, 0, 0);
        (Count, TotalBytes, LargestChunkBytes) = (0, 0, 0);
        base.Dispose();
    }

    private Chunk Find(int index)
    {
        if (_lastUsed is { } last && index >= last.Start && index - last.Start < last.Count)
        {
            return last;
        }

        var (low, high) = (0, _chunks.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _chunks[middle].Start <= index ? (middle, high) : (low, middle - 1);
        }

        return _lastUsed = _chunks[low];
    }

    private void WriteChunk()
    {
        var chunk = _chunks[_written++];
        Memory.Own(this);
        (chunk.Page, chunk.Rows) = (Memory.Write(chunk.Rows!), null);
        Memory.Run.Spend(chunk.Bytes);
        Grow(-chunk.Bytes);
    }

    private Batch ReadPage(Chunk chunk)
    {
        Memory.Run.Spend(chunk.Bytes);
        return Memory.Space.Read(chunk.Page!.Value, chunk.Count);
    }

    private Batch Load(Chunk chunk)
    {
        _loaded ??= new();
        while (_loaded.Count >= LoadedChunksMax || (_loaded.Count > 2 && _loadedBytes > Math.Max(Memory.Space.RunBytes, 8 * ChunkBytesMax)))
        {
            UnloadOldest();
        }

        _loaded.Enqueue(chunk);
        _loadedBytes += chunk.Bytes;
        Memory.Add(chunk.Bytes);
        return chunk.Rows = ReadPage(chunk);
    }

    private void UnloadOldest()
    {
        var oldest = _loaded!.Dequeue();
        (oldest.Rows, _loadedBytes) = (null, _loadedBytes - oldest.Bytes);
        Memory.Add(-oldest.Bytes);
    }

    private void Release(Chunk chunk)
    {
        if (chunk.Page is { } page)
        {
            Memory.Space.Free(page);
        }
        else
        {
            Grow(-chunk.Bytes);
        }

        (chunk.Rows, chunk.Page) = (null, null);
    }

    private sealed class Chunk(int start, int count, long bytes)
    {
        public int Start => start;

        public int Count => count;

        public long Bytes => bytes;

        public Batch? Rows { get; set; }

        public FilePage? Page { get; set; }
    }
}
