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
        SqlValue[] values;
        if (Offsets is null)
        {
            values = new SqlValue[2];
        }
        else
        {
            values = await Offsets.EvaluateAsync(frame, []);
        }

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

/// <summary>
/// Computes window functions over an input that is sorted by partition and order. It holds one partition at a time, and returns a row as
/// soon as later rows cannot change its results.
/// </summary>
/// <param name="width">The number of the input's values that the result keeps.</param>
/// <param name="peers">Compares the partition and the order.</param>
internal sealed class WindowOperator(Operator input, int width, RowOrder partitions, RowOrder peers, WindowSlots[] functions) : Operator
{
    /// <inheritdoc cref="WindowNode.NeedsWholePartitions"/>
    public bool NeedsWholePartitions { get; init; }

    /// <summary>Computes <see cref="WindowNode.Last"/>, or null.</summary>
    public (WindowKind Kind, Calculation Value)? Last { get; init; }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var offsets = await EvaluateOffsetsAsync(frame);
        var (kind, last) = (WindowKind.RowNumber, long.MaxValue);
        if (Last is var (numbers, value) && await value.EvaluateAsync(frame, []) is [{ IsNull: false } bound])
        {
            (kind, last) = (numbers, bound.AsInt64);
        }

        var (output, size, index, group) = (new Batch(), Math.Min(goal, BatchRowsMax), 0, 0);
        using var memory = new OperatorMemory(frame);
        using var partition = new WindowPartition(peers, memory, readers: 4 * (functions.Length + 1));
        var running = Array.ConvertAll(functions, function => new WindowFunction(function, partition, offsets[function.Frame]));
        await foreach (var isComplete in ReadAsync(frame, partition, GoalOfInput(goal, last)))
        {
            var isBeyondLast = false;
            for (; index < partition.Rows.Count; index++)
            {
                group += index == partition.StartOf(group + 1) ? 1 : 0;
                isBeyondLast = partition.NumberOf(kind, index, group) > last;
                if (isBeyondLast || (!isComplete && (NeedsWholePartitions || !AreKnown(running, index, group))))
                {
                    break;
                }

                var row = new SqlValue[width + functions.Length];
                Array.Copy(partition.Rows[index], row, width);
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

            if (isBeyondLast && partitions.KeyCount == 0)
            {
                break;
            }

            if (isComplete)
            {
                (index, group) = (0, 0);
                Array.ForEach(running, static function => function.Reset());
            }
        }

        if (output.Count > 0)
        {
            yield return output;
        }
    }

    private static bool AreKnown(WindowFunction[] running, int row, int group)
    {
        foreach (var function in running)
        {
            if (!function.IsKnown(row, group))
            {
                return false;
            }
        }

        return true;
    }

    // One more row shows that a partition, or a group of peers, has ended.
    private int GoalOfInput(int goal, long last) => partitions.KeyCount > 0 ? Math.Min(goal, AllRows - 1) + 1
        : NeedsWholePartitions ? AllRows
        : (int)Math.Clamp(Math.Min(goal, last), 0, AllRows - 1) + 1;

    private async ValueTask<Dictionary<CompiledFrame, SqlValue[]>> EvaluateOffsetsAsync(Frame frame)
    {
        var offsets = new Dictionary<CompiledFrame, SqlValue[]>();
        foreach (var used in functions.Select(static function => function.Frame).Distinct())
        {
            offsets[used] = await used.EvaluateAsync(frame);
        }

        return offsets;
    }

    // Fills the partition. Returns true each time that it is complete, and false after the other rows of a batch.
    private async IAsyncEnumerable<bool> ReadAsync(Frame frame, WindowPartition partition, int goal)
    {
        await foreach (var batch in input.RunAsync(frame, goal))
        {
            foreach (var row in batch)
            {
                if (partition.Last is { } last && partitions.Compare(last, row) != 0)
                {
                    yield return true;
                    partition.Dispose();
                }

                partition.Add(row);
                await frame.Run.SpendAsync();
            }

            yield return false;
        }

        yield return true;
    }
}
