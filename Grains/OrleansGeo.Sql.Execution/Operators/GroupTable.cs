namespace OrleansGeo.Sql.Execution;

/// <summary>
/// The groups of an aggregate. When its hash table is full, the rows of further groups are sorted by their keys. If the groups in the table
/// still grow much, as with array_agg, all further rows are sorted. The sort is stable, so each group gets its rows in their order.
/// </summary>
internal sealed class GroupTable : IDisposable
{
    private readonly int[] _slots;
    private readonly SqlValue[] _key;
    private readonly KeyComparer _comparer;
    private readonly AggregateSlots[] _aggregates;
    private readonly RowOrder _inputOrder;
    private readonly OperatorMemory _memory;
    private readonly Group? _only;
    private OrderedDictionary<SqlValue[], Group?> _groups;

    // Its rows end with a boolean, which is true for a partial group. That has its key in the same slots, and then its states.
    private RowSorter? _others;
    private long _bytesWhenFull;
    private bool _sortsAll;

    public GroupTable(int[] slots, KeyComparer comparer, AggregateSlots[] aggregates, RowOrder inputOrder, OperatorMemory memory)
    {
        (_slots, _key, _comparer, _aggregates, _memory) = (slots, new SqlValue[slots.Length], comparer, aggregates, memory);
        (_groups, _inputOrder) = (new(comparer), inputOrder);
        _only = slots.Length == 0 ? AddGroup([]) : null;
    }

    public void Add(SqlValue[] row)
    {
        if ((_only ?? Find(KeyComparer.Pick(row, _slots, _key))) is { } group)
        {
            group.Add(row, _aggregates, _memory);
        }
        else
        {
            _others!.Add([.. row, SqlValue.False]);
        }
    }

    public void Merge(PartialGroup partial)
    {
        if ((_only ?? Find(partial.Key)) is not { } group)
        {
            _others!.Add(RowOf(partial));
            return;
        }

        for (var i = 0; i < _aggregates.Length; i++)
        {
            group.Merge(i, partial.States[i], _memory);
        }
    }

    /// <summary>Returns each group when it has all its rows. The caller must finish it before it asks for the next.</summary>
    public async IAsyncEnumerable<Group> DrainAsync()
    {
        foreach (var group in _sortsAll ? [] : TakeHashed())
        {
            yield return group;
        }

        if (_others is not null)
        {
            await foreach (var group in GroupSortedAsync(_others))
            {
                yield return group;
            }
        }

        foreach (var group in TakeHashed())
        {
            yield return group;
        }
    }

    public void Dispose() => _others?.Dispose();

    // Returns null if the row must be sorted.
    private Group? Find(SqlValue[] key)
    {
        if (_others is null && _memory.Space.IsFull(_memory.Bytes))
        {
            (_others, _bytesWhenFull) = (new(_inputOrder.ThenBy(RowOrder.Of(_comparer, _slots)), _memory), _memory.Bytes);
        }

        _sortsAll = _sortsAll || (_others is not null && _memory.Space.IsFull(_memory.Bytes - _others.Bytes - _bytesWhenFull));
        return _sortsAll ? null : _groups.TryGetValue(key, out var group) ? group : _others is null ? AddGroup([.. key]) : null;
    }

    private Group AddGroup(SqlValue[] key)
    {
        var group = new Group(key, _aggregates, _memory);
        _memory.Add(KeyComparer.EntryBytes);
        _groups.Add(key, group);
        return group;
    }

    private IEnumerable<Group> TakeHashed()
    {
        for (var i = 0; i < _groups.Count; i++)
        {
            if (Take(i) is { } group)
            {
                yield return group;
            }
        }

        _memory.Add(-KeyComparer.EntryBytes * (long)_groups.Count);
        _groups = _groups.Count == 0 ? _groups : new(_comparer);
    }

    private Group? Take(int index)
    {
        var group = _groups.GetAt(index).Value;
        _groups.SetAt(index, null);
        return group;
    }

    private async IAsyncEnumerable<Group> GroupSortedAsync(RowSorter rows)
    {
        var (key, group, nextHashed) = (_key, default(Group), 0);
        await foreach (var batch in rows.DrainAsync())
        {
            foreach (var row in batch)
            {
                KeyComparer.Pick(row, _slots, _key);
                if (group is null || !_comparer.Equals(key, _key))
                {
                    if (group is not null)
                    {
                        yield return group;
                    }

                    while (nextHashed < _groups.Count && _inputOrder.Compare(Place(_groups.GetAt(nextHashed).Key, 0), row) < 0)
                    {
                        if (Take(nextHashed++) is { } earlier)
                        {
                            yield return earlier;
                        }
                    }

                    key = [.. _key];
                    group = _groups.IndexOf(key) is >= 0 and var index ? Take(index)! : new(key, _aggregates, _memory);
                }

                AddSorted(group, row);
                await _memory.Run.SpendAsync(StatementRun.RowWorkBytes + (16 * _aggregates.Length));
            }
        }

        if (group is not null)
        {
            yield return group;
        }
    }

    private void AddSorted(Group group, SqlValue[] row)
    {
        if (!row[^1].IsTrue)
        {
            group.Add(row, _aggregates, _memory);
            return;
        }

        for (int i = 0, slot = row.Length - 1 - (2 * _aggregates.Length); i < _aggregates.Length; i++, slot += 2)
        {
            group.Merge(i, new(row[slot], row[slot + 1].AsInt64), _memory);
        }
    }

    // Returns a row that has a key in its slots, and further values after them.
    private SqlValue[] Place(SqlValue[] key, int further)
    {
        var row = new SqlValue[_slots.Max() + 1 + further];
        for (var i = 0; i < _slots.Length; i++)
        {
            row[_slots[i]] = key[i];
        }

        return row;
    }

    private SqlValue[] RowOf(PartialGroup partial)
    {
        var (row, next) = (Place(partial.Key, (2 * partial.States.Length) + 1), _slots.Max() + 1);
        foreach (var (value, count) in partial.States)
        {
            (row[next], row[next + 1], next) = (value, SqlValue.Int64(count), next + 2);
        }

        row[^1] = SqlValue.True;
        return row;
    }
}
