namespace OrleansGeo.Expressions;

/// <summary>Compares keys as GROUP BY does: by the equality of their types, with null equal to null.</summary>
internal sealed class KeyComparer(IEnumerable<SqlType> types) : IEqualityComparer<SqlValue[]>
{
    /// <summary>The memory of an entry of a hash table, without its key.</summary>
    public const int EntryBytes = 48;

    private readonly TypeBehavior[] _behaviors = [.. types.Select(type => type.Behavior)];

    public TypeBehavior[] Behaviors => _behaviors;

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

internal sealed record SortKey(Expression Value, bool Descending, bool NullsFirst);

/// <summary>A sort key whose value is in a slot of the row.</summary>
internal readonly record struct SortSlot(int Slot, TypeBehavior Behavior, bool Descending, bool NullsFirst)
{
    /// <summary>Compares rows as ORDER BY does.</summary>
    public static int Compare(SortSlot[] keys, SqlValue[] x, SqlValue[] y)
    {
        foreach (var key in keys)
        {
            var (a, b) = (x[key.Slot], y[key.Slot]);
            var order = a.IsNull || b.IsNull ? (a.IsNull == b.IsNull ? 0 : a.IsNull == key.NullsFirst ? -1 : 1)
                : key.Descending ? key.Behavior.Compare(b, a) : key.Behavior.Compare(a, b);
            if (order != 0)
            {
                return order;
            }
        }

        return 0;
    }
}
