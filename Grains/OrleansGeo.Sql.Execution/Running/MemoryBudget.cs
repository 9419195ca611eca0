namespace OrleansGeo.Sql.Execution;

/// <summary>Counts the bytes that the operators of a statement hold. Nothing spills to disk.</summary>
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

    /// <summary>Fails unless this many more bytes fit.</summary>
    public void Check(long bytes)
    {
        if (_usedBytes + bytes > bytesMax)
        {
            throw new SqlException(SqlStates.OutOfMemory,
                $"the statement needs more than its {bytesMax >> 20} MiB of memory; "
                    + "let it sort, group or join fewer rows, or add an index");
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
