namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Rows that begin with a key, in the order of their keys. It replaces a hash table that does not fit into memory. Searches for ascending
/// keys read each chunk once, and any other search reads about one.
/// </summary>
internal sealed class SortedRows(RowOrder order, OperatorMemory memory) : IDisposable
{
    private const int ChunkRows = 128;

    // The key of the first row of each stride.
    private Batch _fences = [];
    private long _fenceBytes;
    private long _stride = ChunkRows;
    private int _lastFound;

    public RowBuffer Rows { get; } = new(memory) { ChunkRowsMax = ChunkRows };

    /// <summary>Adds a row that is not before the last one.</summary>
    public void Add(SqlValue[] row)
    {
        if (Rows.Count % _stride == 0)
        {
            _fences.Add(row[..order.KeyCount]);
            Count(MemoryBudget.BytesOf(_fences[^1]));
            if (_fences.Count > 1 && _fenceBytes > memory.Space.RunBytes)
            {
                (_fences, _stride) = ([.. _fences.Where(static (_, i) => i % 2 == 0)], 2 * _stride);
                Count(_fences.Sum(MemoryBudget.BytesOf) - _fenceBytes);
            }
        }

        Rows.Add(row);
    }

    /// <summary>Returns the index of the first row with a key, or -1.</summary>
    public int Find(SqlValue[] key)
    {
        var fence = Search(0, _fences.Count, key, inFences: true);
        var (low, high) = (fence == 0 ? 0 : (int)((fence - 1) * _stride) + 1, (int)Math.Min(fence * _stride, Rows.Count));
        if (_lastFound >= low && _lastFound <= high && _lastFound > 0 && IsBefore(Rows[_lastFound - 1], key))
        {
            // Steps that double keep the search near the last result.
            low = _lastFound;
            for (var step = 1L; low + step < high; step *= 2)
            {
                (low, high) = IsBefore(Rows[(int)(low + step - 1)], key) ? ((int)(low + step), high) : (low, (int)(low + step - 1));
            }
        }

        _lastFound = Search(low, high, key, inFences: false);
        return HasKey(_lastFound, key) ? _lastFound : -1;
    }

    public bool HasKey(int index, SqlValue[] key) => index < Rows.Count && order.Compare(Rows[index], key, memory.Run) == 0;

    public void Dispose()
    {
        Count(-_fenceBytes);
        Rows.Dispose();
    }

    private bool IsBefore(SqlValue[] row, SqlValue[] key) => order.Compare(row, key, memory.Run) < 0;

    // Returns the first index whose key is not before the given one, or the end.
    private int Search(int low, int high, SqlValue[] key, bool inFences)
    {
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = IsBefore(inFences ? _fences[middle] : Rows[middle], key) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private void Count(long bytes)
    {
        _fenceBytes += bytes;
        memory.Add(bytes);
    }
}
