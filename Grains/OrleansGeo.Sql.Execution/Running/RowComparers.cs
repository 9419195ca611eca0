namespace OrleansGeo.Sql.Execution;

/// <summary>Compares keys as GROUP BY does: by the equality of their types, with null equal to null.</summary>
internal sealed class KeyComparer(IEnumerable<SqlType> types) : IEqualityComparer<SqlValue[]>
{
    /// <summary>The memory of an entry of a hash table, without its key.</summary>
    public const int EntryBytes = 48;

    private readonly TypeBehavior[] _behaviors = [.. types.Select(type => type.Behavior)];

    public static SqlValue[] Pick(SqlValue[] row, int[] slots) => Pick(row, slots, new SqlValue[slots.Length]);

    public static SqlValue[] Pick(SqlValue[] row, int[] slots, SqlValue[] key)
    {
        for (var i = 0; i < slots.Length; i++)
        {
            key[i] = row[slots[i]];
        }

        return key;
    }

    public bool Equals(SqlValue[]? x, SqlValue[]? y)
    {
        for (var i = 0; i < _behaviors.Length; i++)
        {
            if (x![i].IsNull || y![i].IsNull ? x[i].IsNull != y![i].IsNull : _behaviors[i].Compare(x[i], y[i]) != 0)
            {
                return false;
            }
        }

        return true;
    }

    public int GetHashCode(SqlValue[] obj)
    {
        var hash = 0;
        for (var i = 0; i < _behaviors.Length; i++)
        {
            hash = HashCode.Combine(hash, obj[i].IsNull ? 0 : _behaviors[i].Hash(obj[i]));
        }

        return hash;
    }
}

/// <summary>Compares rows by their representations, so 1.0 differs from 1.00. A subquery can tell these apart.</summary>
internal sealed class IdenticalRows : IEqualityComparer<SqlValue[]>
{
    public static IdenticalRows Comparer { get; } = new();

    public bool Equals(SqlValue[]? x, SqlValue[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(SqlValue[] obj) => obj.Aggregate(0, HashCode.Combine);
}

internal readonly record struct SortSlot(int Slot, TypeBehavior Behavior, bool Descending, bool NullsFirst);

/// <summary>Compares rows as ORDER BY does.</summary>
internal sealed class RowOrder(SortSlot[] keys) : IComparer<SqlValue[]>
{
    public int KeyCount => keys.Length;

    public RowOrder Take(int count) => new(keys[..count]);

    public int Compare(SqlValue[]? x, SqlValue[]? y)
    {
        foreach (var key in keys)
        {
            var (a, b) = (x![key.Slot], y![key.Slot]);
            var order = a.IsNull || b.IsNull ? (a.IsNull == b.IsNull ? 0 : a.IsNull == key.NullsFirst ? -1 : 1)
                : key.Descending ? key.Behavior.Compare(b, a) : key.Behavior.Compare(a, b);
            if (order != 0)
            {
                return order;
            }
        }

        return 0;
    }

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
