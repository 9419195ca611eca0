namespace OrleansGeo.Sql.Execution;

/// <summary>Counts the bytes of a statement that cannot be spilled. The <see cref="SpillSpace"/> counts the others.</summary>
internal sealed class MemoryBudget(long bytesMax)
{
    private const int RowOverheadBytes = 32;

    private long _usedBytes;

    public long UsedBytes => _usedBytes;

    /// <summary>Tells if a cache, without which the statement can also run, should stop growing.</summary>
    public bool IsHalfUsed => _usedBytes > bytesMax / 2;

    public static long BytesOf(SqlValue[] row)
    {
        long bytes = RowOverheadBytes;
        foreach (var value in row)
        {
            bytes += value.Bytes;
        }

        return bytes;
    }

    public Reservation Reserve() => new(this);

    /// <summary>Forgets the reservations that have lasted until the end of an execution.</summary>
    public void Reset() => _usedBytes = 0;

    /// <summary>Fails unless this many more bytes fit.</summary>
    public void Check(long bytes)
    {
        if (_usedBytes + bytes > bytesMax)
        {
            throw new SqlException(SqlStates.OutOfMemory,
                $"the statement needs more than its {bytesMax >> 20} MiB of memory for values that cannot be written to disk, "
                    + "such as one row, one array or the aggregates of one group; let it use smaller values");
        }
    }

    /// <summary>The share of one operator.</summary>
    internal sealed class Reservation(MemoryBudget budget) : IDisposable
    {
        public long Bytes { get; private set; }

        /// <summary>Adds bytes, or returns them if the number is negative.</summary>
        public void Add(long bytes)
        {
            budget.Check(bytes);
            budget._usedBytes += bytes;
            Bytes += bytes;
        }

        public void Add(SqlValue[] row) => Add(BytesOf(row));

        public void Clear() => Add(-Bytes);

        public void Dispose() => Clear();
    }
}
