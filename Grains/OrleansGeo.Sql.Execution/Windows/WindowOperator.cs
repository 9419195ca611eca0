using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

/// <summary>A window function whose arguments are slots of the input row.</summary>
internal sealed record WindowSlots(WindowKind Kind, int[] Arguments, AggregateSlots? Aggregate, CompiledFrame Frame);

/// <summary>A frame with the means to find its rows.</summary>
/// <param name="Offsets">Computes the offsets of the start and the end; null if the frame has none.</param>
/// <param name="Key">The sort key of a RANGE with an offset, or null.</param>
internal sealed record CompiledFrame(WindowFrame Frame, Calculation? Offsets, RangeKey? Key)
{
    /// <summary>Returns the two offsets. They are the same for all rows.</summary>
    public async ValueTask<SqlValue[]> EvaluateAsync(Frame frame)
    {
        var values = Offsets is null ? new SqlValue[2] : await Offsets.EvaluateAsync(frame, []);
        Check(Frame.Start, values[0], "starting");
        Check(Frame.End, values[1], "ending");
        return values;
    }

    private void Check(FrameBound bound, SqlValue offset, string side)
    {
        if (bound is not (FrameBound.Preceding or FrameBound.Following))
        {
            return;
        }

        if (offset.IsNull)
        {
            throw new SqlException(SqlStates.NullNotAllowed, $"frame {side} offset must not be null");
        }

        if (Key is null && offset.AsInt64 < 0)
        {
            throw new SqlException(SqlStates.InvalidFrameOffset, $"frame {side} offset must not be negative");
        }
    }
}

/// <summary>Computes window functions over an input that is sorted by partition and order. It holds one partition at a time.</summary>
/// <param name="width">The number of the input's values that the result keeps.</param>
/// <param name="peers">Compares the partition and the order.</param>
internal sealed class WindowOperator(Operator input, int width, RowOrder partitions, RowOrder peers, WindowSlots[] functions) : Operator
{
    /// <summary>Computes <see cref="WindowNode.FirstRows"/>, or null.</summary>
    public Calculation? FirstRows { get; init; }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var offsets = await EvaluateOffsetsAsync(frame);
        var (output, size) = (new Batch(), Math.Min(goal, BatchRowsMax));
        using var memory = new OperatorMemory(frame);
        using var partition = new WindowPartition(peers, memory, readers: 4 * (functions.Length + 1));
        var running = Array.ConvertAll(functions, function => new WindowFunction(function, partition, offsets[function.Frame]));
        await foreach (var rows in ReadPartitionsAsync(frame, partition, goal))
        {
            Array.ForEach(running, static function => function.Reset());
            for (var (index, group) = (0, 0); index < rows.Count; index++)
            {
                group += index == partition.StartOf(group + 1) ? 1 : 0;
                var row = new SqlValue[width + functions.Length];
                Array.Copy(rows[index], row, width);
                for (var i = 0; i < running.Length; i++)
                {
                    row[width + i] = await running[i].ComputeAsync(index, group);
                }

                output.Add(row);
                if (frame.Run.Spend(MemoryBudget.BytesOf(row)) || output.Count == size)
                {
                    await frame.Run.SpendAsync(0);
                    yield return output;
                    (output, size) = ([], Math.Min(2 * size, BatchRowsMax));
                }
            }
        }

        if (output.Count > 0)
        {
            yield return output;
        }
    }

    private async ValueTask<Dictionary<CompiledFrame, SqlValue[]>> EvaluateOffsetsAsync(Frame frame)
    {
        var offsets = new Dictionary<CompiledFrame, SqlValue[]>();
        foreach (var used in functions.Select(static function => function.Frame).Distinct())
        {
            offsets[used] = await used.EvaluateAsync(frame);
        }

        return offsets;
    }

    // Fills the partition, and returns its rows each time that it is complete.
    private async IAsyncEnumerable<RowBuffer> ReadPartitionsAsync(Frame frame, WindowPartition partition, int goal)
    {
        var count = FirstRows is null ? SqlValue.Null : (await FirstRows.EvaluateAsync(frame, []))[0];
        var first = count.IsNull ? long.MaxValue : count.AsInt64;

        // One more row shows that a partition, or a group of peers, has ended.
        var needed = Math.Clamp(partitions.KeyCount == 0 ? first : goal, 0, AllRows - 1);
        await foreach (var batch in input.RunAsync(frame, (int)needed + 1))
        {
            foreach (var row in batch)
            {
                if (partition.Rows.Count >= first && (partition.Last is not { } peer || peers.Compare(peer, row) != 0))
                {
                    yield return partition.Rows;
                    yield break;
                }

                if (partition.Last is { } last && partitions.Compare(last, row) != 0)
                {
                    yield return partition.Rows;
                    partition.Dispose();
                }

                partition.Add(row);
                await frame.Run.SpendAsync();
            }
        }

        yield return partition.Rows;
    }
}
