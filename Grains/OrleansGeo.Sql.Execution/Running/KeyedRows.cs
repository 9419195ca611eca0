using System.Runtime.InteropServices;

namespace OrleansGeo.Sql.Execution;

/// <summary>Computes the key by which a row finds its candidates in <see cref="KeyedRows"/>.</summary>
internal sealed class KeyReader(Evaluator[] parts)
{
    public int Length => parts.Length;

    /// <summary>
    /// Returns null if a part fails. The full condition may never evaluate that part for this row, so the failure is no error here.
    /// </summary>
    /// <param name="key">The array to fill; null for a new one.</param>
    public SqlValue[]? Read(Frame frame, SqlValue[] row, SqlValue[]? key = null)
    {
        try
        {
            key ??= new SqlValue[parts.Length];
            for (var i = 0; i < key.Length; i++)
            {
                key[i] = frame.Evaluate(parts[i], row);
            }

            return key;
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            frame.Run.Spend(64 * StatementRun.RowWorkBytes);
            return null;
        }
    }
}

/// <summary>
/// Finds rows for an equality. A key with a null matches nothing, and an unknown key may match everything. It is a hash table while that
/// fits into memory, and else <see cref="SortedRows"/>.
/// </summary>
internal sealed class KeyedRows(KeyComparer comparer, KeyReader keys, OperatorMemory memory)
{
    /// <summary>The result of <see cref="First"/> and <see cref="Next"/> after the last candidate.</summary>
    public const int End = -1;

    // The rows with unknown keys follow the last row of every key.
    private const int EndOfKey = -2;
    private const int RowOwnBytes = 16;

    private Dictionary<SqlValue[], (int First, int Last)> _byKey = new(comparer);
    private (int First, int Last) _unknown = (End, End);
    private Batch _rows = [];
    private List<int> _next = [];
    private long _tableBytes;
    private RowSorter? _sorter;
    private SortedRows? _sorted;
    private RowBuffer? _unsorted;

    /// <summary>True if it has become too large for a hash table. Searches should then come in the order of their keys.</summary>
    public bool IsSorted => _sorted is not null;

    /// <summary>True if the next row would end its time as a hash table.</summary>
    public bool IsFull => !IsSorted && memory.Space.IsFull(_tableBytes);

    public int Count => _sorted is null ? _rows.Count : _sorted.Rows.Count + _unsorted!.Count;

    public SqlValue[] this[int index] => _sorted is null ? _rows[index]
        : index < _sorted.Rows.Count ? _sorted.Rows[index][keys.Length..] : _unsorted![index - _sorted.Rows.Count];

    private int FirstUnknown => _sorted is null ? _unknown.First : _unsorted!.Count > 0 ? _sorted.Rows.Count : End;

    public async ValueTask AddAsync(Frame frame, Batch rows)
    {
        if (IsFull)
        {
            await BeginSortAsync(frame);
        }

        foreach (var row in rows)
        {
            await frame.Run.SpendAsync(_sorter is null ? AddHashed(row, keys.Read(frame, row)) : AddSorted(row, keys.Read(frame, row)));
        }
    }

    /// <summary>Call it after the last row, and before the first search.</summary>
    public async ValueTask FinishAsync()
    {
        if (_sorter is not null)
        {
            await foreach (var batch in _sorter.DrainAsync())
            {
                batch.ForEach(_sorted!.Add);
            }
        }
    }

    /// <summary>Returns the index of the first row that may match a key.</summary>
    public int First(SqlValue[]? key)
    {
        if (key is null)
        {
            return Count > 0 ? 0 : End;
        }

        var found = _sorted is null ? (_byKey.TryGetValue(key, out var equal) ? equal.First : End) : HasNull(key) ? End : _sorted.Find(key);
        return found == End ? FirstUnknown : found;
    }

    /// <summary>Returns the index of the next row that may match the same key.</summary>
    public int Next(int index, SqlValue[]? key)
    {
        if (key is null || index >= _sorted?.Rows.Count)
        {
            return index + 1 < Count ? index + 1 : End;
        }

        var next = _sorted is null ? _next[index] : _sorted.HasKey(index + 1, key) ? index + 1 : EndOfKey;
        return next == EndOfKey ? FirstUnknown : next;
    }

    private static bool HasNull(SqlValue[] key) => Array.Exists(key, static part => part.IsNull);

    // Returns the work.
    private long AddHashed(SqlValue[] row, SqlValue[]? key)
    {
        var bytes = RowOwnBytes + MemoryBudget.BytesOf(row);
        if (key is null)
        {
            Link(ref _unknown, _unknown.First != End);
        }
        else if (!HasNull(key))
        {
            ref var chain = ref CollectionsMarshal.GetValueRefOrAddDefault(_byKey, key, out var exists);
            bytes += exists ? 0 : KeyComparer.EntryBytes + MemoryBudget.BytesOf(key);
            Link(ref chain, exists);
        }

        _rows.Add(row);
        _next.Add(key is null ? End : EndOfKey);
        _tableBytes += bytes;
        memory.Add(bytes);
        return bytes;
    }

    private void Link(ref (int First, int Last) chain, bool exists)
    {
        if (exists)
        {
            _next[chain.Last] = _rows.Count;
        }

        chain = (exists ? chain.First : _rows.Count, _rows.Count);
    }

    private long AddSorted(SqlValue[] row, SqlValue[]? key)
    {
        if (key is null)
        {
            _unsorted!.Add(row);
        }
        else
        {
            _sorter!.Add([.. key, .. row]);
        }

        return StatementRun.RowWorkBytes;
    }

    private async ValueTask BeginSortAsync(Frame frame)
    {
        var (rows, order) = (_rows, RowOrder.Of(comparer));
        (_byKey, _rows, _next) = (new(comparer), [], []);
        (_sorter, _sorted, _unsorted) = (new(order, memory), new(order, memory), new(memory));
        for (var i = 0; i < rows.Count; i++)
        {
            var (row, bytes) = (rows[i], _tableBytes / (rows.Count - i));
            (rows[i], _tableBytes) = (null!, _tableBytes - bytes);
            memory.Add(-bytes);
            await frame.Run.SpendAsync(AddSorted(row, keys.Read(frame, row)));
        }
    }
}
