namespace OrleansGeo.Sql.Execution;

/// <summary>Compares rows as ORDER BY does.</summary>
internal sealed class RowOrder(SortSlot[] keys) : IComparer<SqlValue[]>
{
    /// <summary>The memory that <see cref="SortAsync"/> needs for each row.</summary>
    public const int RowBytes = 48;

    private const int MergeStepsMax = 256;
    private const int MergeStepWorkBytes = 4;

    /// <summary>The order of rows that begin with a bigint.</summary>
    public static RowOrder ByNumber { get; } = new([new(0, SqlType.BigInt.Behavior, Descending: false, NullsFirst: false)]);

    public int KeyCount => keys.Length;

    private SortSlot[] Keys => keys;

    /// <summary>Returns an order in which equal keys are neighbours.</summary>
    /// <param name="slots">The places of the parts of a key; null if a row begins with its key.</param>
    public static RowOrder Of(KeyComparer comparer, int[]? slots = null) => new(
        [.. comparer.Behaviors.Select((behavior, i) => new SortSlot(slots?[i] ?? i, behavior, Descending: false, NullsFirst: false))]);

    public RowOrder Take(int count) => new(keys[..count]);

    public RowOrder ThenBy(RowOrder other) => new([.. keys, .. other.Keys]);

    public int Compare(SqlValue[]? x, SqlValue[]? y) => SortSlot.Compare(keys, x!, y!);

    /// <summary>Compares two rows, and counts the work.</summary>
    public int Compare(SqlValue[] x, SqlValue[] y, StatementRun run)
    {
        run.Spend(keys.Length == 0 ? 0 : keys.Length * x[keys[0].Slot].Bytes);
        return SortSlot.Compare(keys, x, y);
    }

    /// <summary>Returns a number that decides the order of two rows, unless it is the same for both.</summary>
    public ulong PrefixOf(SqlValue[] row) => keys is not [var key, ..] ? 0
        : row[key.Slot].IsNull ? (key.NullsFirst ? 0 : ulong.MaxValue)
        : key.Descending ? ~key.Behavior.OrderPrefix(row[key.Slot]) : key.Behavior.OrderPrefix(row[key.Slot]);

    /// <summary>Returns the rows in order, in a new list. It is a merge sort, because that is stable and can yield at any point.</summary>
    public async ValueTask<Batch> SortAsync(Batch rows, StatementRun run)
    {
        var (from, to) = (new Entry[rows.Count], new Entry[rows.Count]);
        for (var i = 0; i < from.Length; i++)
        {
            from[i] = new(PrefixOf(rows[i]), i);
            await run.SpendAsync(StatementRun.LightWorkBytes);
        }

        for (var width = 1; width < from.Length && keys.Length > 0; width *= 2, (from, to) = (to, from))
        {
            for (var merge = default(Merge); merge.Next < from.Length;)
            {
                await run.SpendAsync(MergeStepWorkBytes * MergeSome(ref merge, from, to, width, rows, run));
            }
        }

        var sorted = new Batch(rows.Count);
        foreach (var entry in from)
        {
            sorted.Add(rows[entry.Index]);
        }

        return sorted;
    }

    // Continues a pass that merges runs of some width in pairs. Returns its steps.
    private int MergeSome(ref Merge merge, Entry[] from, Entry[] to, int width, Batch rows, StatementRun run)
    {
        var (left, middle, right, end, next) = merge;
        var (first, stop) = (next, Math.Min(next + MergeStepsMax, from.Length));
        for (; next < stop; next++)
        {
            if (next == end)
            {
                (left, middle, end) = (next, Math.Min(next + width, from.Length), Math.Min(next + (2 * width), from.Length));
                right = middle;
            }

            var takesLeft = right == end || (left < middle && from[left].Prefix <= from[right].Prefix);
            if (takesLeft && right < end && from[left].Prefix == from[right].Prefix)
            {
                takesLeft = Compare(rows[from[left].Index], rows[from[right].Index], run) <= 0;
                stop = run.Spend(0) ? next : stop;
            }

            to[next] = from[takesLeft ? left++ : right++];
        }

        merge = new(left, middle, right, end, next);
        return next - first;
    }

    private readonly record struct Entry(ulong Prefix, int Index);

    private readonly record struct Merge(int Left, int Middle, int Right, int End, int Next);
}
