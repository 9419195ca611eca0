namespace OrleansGeo.Sql.Execution;

/// <summary>Compares rows by their representations, so 1.0 differs from 1.00. A subquery can tell these apart.</summary>
internal sealed class IdenticalRows : IEqualityComparer<SqlValue[]>
{
    public static IdenticalRows Comparer { get; } = new();

    public bool Equals(SqlValue[]? x, SqlValue[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(SqlValue[] obj) => obj.Aggregate(0, HashCode.Combine);
}

/// <summary>Compares rows as ORDER BY does.</summary>
internal sealed class RowOrder(SortSlot[] keys) : IComparer<SqlValue[]>
{
    public int KeyCount => keys.Length;

    public RowOrder Take(int count) => new(keys[..count]);

    public int Compare(SqlValue[]? x, SqlValue[]? y) => SortSlot.Compare(keys, x!, y!);

    /// <summary>Returns the rows in order. It is a merge sort, because that is stable and can yield at any point.</summary>
    public async ValueTask<Batch> SortAsync(Batch rows, StatementRun run)
    {
        var (from, to) = (rows.ToArray(), new SqlValue[rows.Count][]);
        for (var width = 1; width < from.Length && keys.Length > 0; width *= 2, (from, to) = (to, from))
        {
            for (var start = 0; start < from.Length; start += 2 * width)
            {
                var (middle, end) = (Math.Min(start + width, from.Length), Math.Min(start + (2 * width), from.Length));
                for (int left = start, right = middle, next = start; next < end; next++)
                {
                    to[next] = right == end || (left < middle && Compare(from[left], from[right]) <= 0) ? from[left++] : from[right++];
                    if (run.Spend(keys.Length * to[next][keys[0].Slot].Bytes))
                    {
                        await run.YieldAsync();
                    }
                }
            }
        }

        return [.. from];
    }
}
