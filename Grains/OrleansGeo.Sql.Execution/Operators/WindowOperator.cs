using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>A window function whose arguments are slots of the input row.</summary>
internal sealed record WindowSlots(WindowKind Kind, int[] Arguments, AggregateSlots? Aggregate);

/// <summary>Computes window functions over an input that is sorted by partition and order. It holds one partition at a time.</summary>
/// <param name="width">The number of the input's values that the result keeps.</param>
/// <param name="peers">Compares the partition and the order. The default frame ends with the last peer of a row.</param>
internal sealed class WindowOperator(Operator input, int width, RowOrder partitions, RowOrder peers, WindowSlots[] functions) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var output = new Batch();
        await foreach (var partition in ReadPartitionsAsync(frame))
        {
            using var memory = frame.Run.Memory.Reserve();
            var states = Array.ConvertAll(functions, function => function.Aggregate?.Call.CreateState());
            for (var group = new PeerGroup(0, 0, 0); group.End < partition.Count;)
            {
                group = new(group.End, group.End, group.Number + 1);
                for (; group.End < partition.Count && peers.Compare(partition[group.Start], partition[group.End]) == 0; group.End++)
                {
                    Accumulate(states, partition[group.End], memory);
                    await frame.Run.SpendAsync(StatementRun.RowWorkBytes * functions.Length);
                }

                var results = Array.ConvertAll(states, state => state?.Result() ?? default);
                for (var index = group.Start; index < group.End; index++)
                {
                    output.Add(CreateRow(partition, index, group, results));
                    if (frame.Run.Spend(MemoryBudget.BytesOf(output[^1])) || output.Count == BatchRowsMax)
                    {
                        await frame.Run.SpendAsync(0);
                        yield return output;
                        output = [];
                    }
                }
            }
        }

        if (output.Count > 0)
        {
            yield return output;
        }
    }

    private static SqlValue Shift(WindowSlots function, Batch partition, int index)
    {
        var (row, arguments) = (partition[index], function.Arguments);
        var offset = arguments.Length > 1 ? row[arguments[1]] : SqlValue.Int64(1);
        var target = function.Kind == WindowKind.Lag ? index - offset.AsInt64 : index + offset.AsInt64;
        return offset.IsNull ? default
            : target >= 0 && target < partition.Count ? partition[(int)target][arguments[0]]
            : arguments.Length > 2 ? row[arguments[2]] : default;
    }

    private async IAsyncEnumerable<Batch> ReadPartitionsAsync(Frame frame)
    {
        using var memory = frame.Run.Memory.Reserve();
        var partition = new Batch();
        await foreach (var batch in input.RunAsync(frame, AllRows))
        {
            foreach (var row in batch)
            {
                if (partition.Count > 0 && partitions.Compare(partition[0], row) != 0)
                {
                    yield return partition;
                    partition = [];
                    memory.Clear();
                }

                // A sort below holds the rows already.
                memory.Add(input is SortOperator ? 8 : MemoryBudget.BytesOf(row));
                partition.Add(row);
            }
        }

        yield return partition;
    }

    private void Accumulate(AggregateState?[] states, SqlValue[] row, MemoryBudget.Reservation memory)
    {
        for (var i = 0; i < functions.Length; i++)
        {
            if (functions[i].Aggregate is { } aggregate && aggregate.Accepts(row))
            {
                aggregate.Add(states[i]!, row, memory);
            }
        }
    }

    private SqlValue[] CreateRow(Batch partition, int index, PeerGroup group, SqlValue[] aggregates)
    {
        var row = new SqlValue[width + functions.Length];
        Array.Copy(partition[index], row, width);
        for (var i = 0; i < functions.Length; i++)
        {
            row[width + i] = functions[i].Kind switch
            {
                WindowKind.Aggregate => aggregates[i],
                WindowKind.RowNumber => SqlValue.Int64(index + 1),
                WindowKind.Rank => SqlValue.Int64(group.Start + 1),
                WindowKind.DenseRank => SqlValue.Int64(group.Number),
                _ => Shift(functions[i], partition, index),
            };
        }

        return row;
    }

    private record struct PeerGroup(int Start, int End, int Number);
}
