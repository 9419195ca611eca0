namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Finds the first row of each key. It decides at once while its hash table may grow. After that it defers the rows whose keys are not in
/// the table, and finds the first ones among them by sorting. So all first rows keep their order.
/// </summary>
internal sealed class FirstRows(int[] slots, KeyComparer comparer, OperatorMemory memory) : IDisposable
{
    private readonly HashSet<SqlValue[]> _seen = new(comparer);
    private long _seenBytes;

    // A deferred row begins with its number.
    private RowSorter? _deferred;
    private long _number;

    // The keys of earlier flushes. Each set has less than half the size of the one before it.
    private List<SortedRows>? _flushed;

    /// <summary>False if the order of the deferred rows does not matter, which saves a sort.</summary>
    public bool KeepsOrder { get; init; } = true;

    /// <summary>The rows that wait for <see cref="FlushAsync"/>.</summary>
    public long Deferred { get; private set; }

    /// <summary>The keys of all rows. No rows may be deferred.</summary>
    public IEnumerable<SqlValue[]> Keys =>
        _seen.Concat((_flushed ?? []).SelectMany(static keys => Enumerable.Range(0, keys.Rows.Count).Select(index => keys.Rows[index])));

    /// <summary>Returns true for the first row of a key, and false for a repetition or a deferred row.</summary>
    public bool Add(SqlValue[] row)
    {
        var key = KeyComparer.Pick(row, slots);
        var bytes = MemoryBudget.BytesOf(key);
        memory.Run.Spend(bytes);
        if (_deferred is null && !memory.Space.IsFull(_seenBytes))
        {
            var added = _seen.Add(key) ? KeyComparer.EntryBytes + bytes : 0;
            _seenBytes += added;
            memory.Add(added);
            return added > 0;
        }

        if (!_seen.Contains(key))
        {
            (_deferred ??= new(RowOrder.Of(comparer, ShiftSlots()), memory)).Add([SqlValue.Int64(_number++), .. row]);
            Deferred++;
        }

        return false;
    }

    /// <summary>Tells if a row had a key. No rows may be deferred.</summary>
    public bool Contains(SqlValue[] key) => _seen.Contains(key) || IsFlushed(key);

    /// <summary>Returns the first rows among the deferred ones.</summary>
    /// <param name="isLast">True if no further call follows, so that their keys need not be kept.</param>
    public async IAsyncEnumerable<Batch> FlushAsync(bool isLast)
    {
        if (Deferred == 0)
        {
            yield break;
        }

        var (keys, numbered) = (isLast ? null : new SortedRows(RowOrder.Of(comparer), memory), new RowSorter(RowOrder.ByNumber, memory));
        var (shifted, previous) = (ShiftSlots(), default(SqlValue[]));
        await foreach (var batch in _deferred!.DrainAsync())
        {
            var output = new Batch();
            foreach (var row in batch)
            {
                var key = KeyComparer.Pick(row, shifted);
                if ((previous is null || !comparer.Equals(previous, key)) && !IsFlushed(key))
                {
                    keys?.Add(key);
                    output.Add(row);
                }

                previous = key;
                await memory.Run.SpendAsync();
            }

            if (KeepsOrder)
            {
                output.ForEach(numbered.Add);
            }
            else if (output.Count > 0)
            {
                yield return output.ConvertAll(static row => row[1..]);
            }
        }

        Deferred = 0;
        if (keys is { Rows.Count: > 0 })
        {
            await KeepAsync(keys);
        }

        await foreach (var batch in numbered.DrainAsync())
        {
            yield return batch.ConvertAll(static row => row[1..]);
        }
    }

    public void Dispose()
    {
        memory.Add(-_seenBytes);
        _seenBytes = 0;
        _deferred?.Dispose();
        _flushed?.ForEach(static keys => keys.Dispose());
    }

    private int[] ShiftSlots() => Array.ConvertAll(slots, static slot => slot + 1);

    private bool IsFlushed(SqlValue[] key)
    {
        for (var i = 0; i < _flushed?.Count; i++)
        {
            if (_flushed[i].Find(key) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    private async ValueTask KeepAsync(SortedRows keys)
    {
        _flushed ??= [];
        while (_flushed is [.., var last] && last.Rows.Count <= 2L * keys.Rows.Count)
        {
            var order = RowOrder.Of(comparer);
            var (merge, merged) = (new RunMerge([last.Rows, keys.Rows], order, memory.Run), new SortedRows(order, memory));
            while (merge.Next() is { } batch)
            {
                batch.ForEach(merged.Add);
                await memory.Run.SpendAsync(0);
            }

            _flushed.RemoveAt(_flushed.Count - 1);
            last.Dispose();
            keys.Dispose();
            keys = merged;
        }

        _flushed.Add(keys);
    }
}
