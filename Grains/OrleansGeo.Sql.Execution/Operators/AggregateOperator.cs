namespace OrleansGeo.Sql.Execution;

/// <summary>An aggregate whose arguments, filter and sort keys are slots of the input row.</summary>
/// <param name="Filter">The slot of the filter, or -1.</param>
/// <param name="Distinct">The equality of the arguments, or null without DISTINCT.</param>
/// <param name="Order">The order in which the aggregate takes the rows, or null.</param>
internal sealed record AggregateSlots(AggregateCall Call, int[] Arguments, int Filter, KeyComparer? Distinct, RowOrder? Order)
{
    private readonly SqlValue[] _arguments = new SqlValue[Arguments.Length];

    public bool Accepts(SqlValue[] row) => Filter < 0 || row[Filter].IsTrue;

    public void Add(AggregateState state, SqlValue[] row, MemoryBudget.Reservation memory)
    {
        var before = state.Bytes;
        state.Add(KeyComparer.Pick(row, Arguments, _arguments));
        memory.Add(state.Bytes - before);
    }
}

/// <summary>Groups rows in a hash table, and returns the groups in the order of their first rows.</summary>
internal sealed class AggregateOperator(Operator input, int[] keys, KeyComparer comparer, AggregateSlots[] aggregates) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        var groups = new OrderedDictionary<SqlValue[], Accumulator[]>(comparer);
        var (only, key) = (keys.Length == 0 ? AddGroup([]) : null, new SqlValue[keys.Length]);
        await foreach (var batch in input.RunAsync(frame with { MergeGroup = Merge }, AllRows))
        {
            foreach (var row in batch)
            {
                var group = only ?? groups.GetValueOrDefault(KeyComparer.Pick(row, keys, key)) ?? AddGroup([.. key]);
                for (var i = 0; i < group.Length; i++)
                {
                    group[i].Add(aggregates[i], row, memory);
                }

                if (frame.Run.Spend(MemoryBudget.BytesOf(row) + (16 * group.Length)))
                {
                    await frame.Run.YieldAsync();
                }
            }
        }

        var output = new Batch();
        foreach (var (values, group) in groups)
        {
            SqlValue[] row = [.. values, .. new SqlValue[group.Length]];
            for (var i = 0; i < group.Length; i++)
            {
                row[keys.Length + i] = await group[i].FinishAsync(aggregates[i], frame.Run, memory);
            }

            output.Add(row);
            if (frame.Run.Spend(MemoryBudget.BytesOf(row)) || output.Count == BatchRowsMax)
            {
                await frame.Run.SpendAsync(0);
                yield return output;
                output = [];
            }
        }

        if (output.Count > 0)
        {
            yield return output;
        }

        void Merge(PartialGroup partial)
        {
            var group = only ?? groups.GetValueOrDefault(partial.Key) ?? AddGroup(partial.Key);
            for (var i = 0; i < group.Length; i++)
            {
                group[i].Merge(partial.States[i], memory);
            }
        }

        Accumulator[] AddGroup(SqlValue[] values)
        {
            var group = Array.ConvertAll(aggregates, aggregate => new Accumulator(aggregate));
            memory.Add(KeyComparer.EntryBytes + MemoryBudget.BytesOf(values) + group.Sum(accumulator => accumulator.InitialBytes));
            groups.Add(values, group);
            return group;
        }
    }

    private readonly struct Accumulator(AggregateSlots aggregate)
    {
        private readonly AggregateState _state = aggregate.Call.CreateState();
        private readonly HashSet<SqlValue[]>? _seen = aggregate.Distinct is null ? null : new(aggregate.Distinct);
        private readonly Batch? _unsorted = aggregate.Order is null ? null : [];

        public long InitialBytes => 24 + _state.Bytes + (_seen is null ? 0 : 128) + (_unsorted is null ? 0 : 64);

        public void Add(AggregateSlots slots, SqlValue[] row, MemoryBudget.Reservation memory)
        {
            if (!slots.Accepts(row))
            {
                return;
            }

            if (_seen is not null)
            {
                var arguments = KeyComparer.Pick(row, slots.Arguments);
                if (!_seen.Add(arguments))
                {
                    return;
                }

                memory.Add((KeyComparer.EntryBytes / 2) + MemoryBudget.BytesOf(arguments));
            }

            if (_unsorted is null)
            {
                slots.Add(_state, row, memory);
            }
            else
            {
                memory.Add(row);
                _unsorted.Add(row);
            }
        }

        public void Merge(PartialState partial, MemoryBudget.Reservation memory)
        {
            var before = _state.Bytes;
            _state.Merge(partial);
            memory.Add(_state.Bytes - before);
        }

        public async ValueTask<SqlValue> FinishAsync(AggregateSlots slots, StatementRun run, MemoryBudget.Reservation memory)
        {
            if (_unsorted is not null)
            {
                foreach (var row in await slots.Order!.SortAsync(_unsorted, run))
                {
                    slots.Add(_state, row, memory);
                    await run.SpendAsync();
                }
            }

            return _state.Result();
        }
    }
}
