namespace OrleansGeo.Sql.Execution;

/// <summary>The aggregates of one group. There are many groups, so each call gets what all of them share.</summary>
internal sealed class Group
{
    private const int OwnBytes = 80;

    private readonly SqlValue[] _key;
    private readonly AggregateState[] _states;
    private readonly Input?[]? _inputs;

    // Its memory without the rows of its inputs. It cannot be spilled.
    private long _bytes;

    public Group(SqlValue[] key, AggregateSlots[] aggregates, OperatorMemory memory)
    {
        (_key, _states) = (key, new AggregateState[aggregates.Length]);
        var bytes = OwnBytes + MemoryBudget.BytesOf(key);
        for (var i = 0; i < aggregates.Length; i++)
        {
            _states[i] = aggregates[i].Call.CreateState();
            bytes += _states[i].Bytes;
            if (aggregates[i] is not { Distinct: null, Order: null })
            {
                (_inputs ??= new Input?[aggregates.Length])[i] = new(aggregates[i], memory);
                bytes += Input.Bytes;
            }
        }

        Grow(bytes, memory);
    }

    public void Add(SqlValue[] row, AggregateSlots[] aggregates, OperatorMemory memory)
    {
        for (var i = 0; i < aggregates.Length; i++)
        {
            if (aggregates[i].Accepts(row) && _inputs?[i]?.Passes(row) != false)
            {
                Grow(aggregates[i].Add(_states[i], row), memory);
            }
        }
    }

    public void Merge(int aggregate, PartialState partial, OperatorMemory memory)
    {
        var before = _states[aggregate].Bytes;
        _states[aggregate].Merge(partial);
        Grow(_states[aggregate].Bytes - before, memory);
    }

    /// <summary>Returns its key and its results, and frees its memory.</summary>
    public async ValueTask<SqlValue[]> FinishAsync(AggregateSlots[] aggregates, OperatorMemory memory)
    {
        var result = new SqlValue[_key.Length + _states.Length];
        _key.CopyTo(result, 0);
        for (var i = 0; i < _states.Length; i++)
        {
            if (_inputs?[i] is { } input)
            {
                await AddHeldAsync(input, aggregates[i], _states[i], memory);
            }

            result[_key.Length + i] = _states[i].Result();
            memory.Run.CountValue(aggregates[i], result[_key.Length + i].Bytes);
        }

        memory.Add(-_bytes);
        return result;
    }

    private async ValueTask AddHeldAsync(Input input, AggregateSlots aggregate, AggregateState state, OperatorMemory memory)
    {
        await foreach (var batch in input.DrainAsync())
        {
            foreach (var row in batch)
            {
                Grow(aggregate.Add(state, row), memory);
                await memory.Run.SpendAsync();
            }
        }
    }

    private void Grow(long bytes, OperatorMemory memory)
    {
        if (bytes != 0)
        {
            memory.Run.Memory.Check(_bytes += bytes);
            memory.Add(bytes);
        }
    }

    /// <summary>The rows of an aggregate with DISTINCT or ORDER BY.</summary>
    private sealed class Input(AggregateSlots slots, OperatorMemory memory)
    {
        public const int Bytes = 320;

        private readonly RowSorter? _ordered = slots.Order is null ? null : new(slots.Order, memory);

        private readonly FirstRows? _firsts = slots.Distinct is null ? null
            : new(slots.Arguments, slots.Distinct, memory) { KeepsOrder = slots.Call.Function.Name != "count" };

        /// <summary>Tells if the state must get a row now. Otherwise it gets the row from <see cref="DrainAsync"/>, or never.</summary>
        public bool Passes(SqlValue[] row)
        {
            if (_firsts?.Add(row) == false)
            {
                return false;
            }

            _ordered?.Add(row);
            return _ordered is null;
        }

        public async IAsyncEnumerable<Batch> DrainAsync()
        {
            if (_firsts is { Deferred: > 0 })
            {
                await foreach (var batch in _firsts.FlushAsync(isLast: true))
                {
                    if (_ordered is null)
                    {
                        yield return batch;
                    }
                    else
                    {
                        batch.ForEach(_ordered.Add);
                    }
                }
            }

            _firsts?.Dispose();
            if (_ordered is not null)
            {
                await foreach (var batch in _ordered.DrainAsync())
                {
                    yield return batch;
                }
            }
        }
    }
}
