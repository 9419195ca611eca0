namespace OrleansGeo.Sql.Execution;

/// <summary>Returns the first row of each key, in the order of its input.</summary>
internal sealed class DistinctOperator(Operator input, int[] slots, KeyComparer comparer) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = new OperatorMemory(frame);
        using var firsts = new FirstRows(slots, comparer, memory);
        await using var batches = input.RunAsync(frame, goal).GetAsyncEnumerator();

        // A caller that needs few rows must get them before the input has ended, or has failed.
        var flushAt = goal == AllRows ? long.MaxValue : goal;
        SqlException? failure = null;
        for (var hasMore = true; hasMore;)
        {
            (hasMore, failure) = await MoveNextAsync(batches);
            var output = new Batch();
            foreach (var row in hasMore ? batches.Current : output)
            {
                if (firsts.Add(row))
                {
                    output.Add(row);
                }

                await frame.Run.SpendAsync(0);
            }

            if (output.Count > 0)
            {
                yield return output;
            }

            if (firsts.Deferred >= (hasMore ? flushAt : 1))
            {
                flushAt = 2 * firsts.Deferred;
                await foreach (var deferred in firsts.FlushAsync(isLast: !hasMore))
                {
                    yield return deferred;
                }
            }
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    private static async ValueTask<(bool HasMore, SqlException? Failure)> MoveNextAsync(IAsyncEnumerator<Batch> batches)
    {
        try
        {
            return (await batches.MoveNextAsync(), null);
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            return (false, error);
        }
    }
}

internal sealed class UnionAllOperator(Operator left, Operator right) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        foreach (var input in new[] { left, right })
        {
            await foreach (var batch in input.RunAsync(frame, goal))
            {
                goal = goal == AllRows ? goal : Math.Max(goal - batch.Count, 1);
                yield return batch;
            }
        }
    }
}

/// <summary>
/// INTERSECT ALL or EXCEPT ALL: each right row pairs with one equal left row. Without ALL, the left input is distinct. The rows of both
/// sides for which its hash table has no room are sorted together. They end with a boolean, which is true for the right side.
/// </summary>
internal sealed class PairingOperator(Operator left, Operator right, KeyComparer comparer, bool keepsPaired) : Operator
{
    /// <summary>True to ask for the first left rows before the right ones.</summary>
    public bool BeginsLeft { get; init; }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = new OperatorMemory(frame);
        var unpaired = new Dictionary<SqlValue[], long>(comparer);
        await using var batches = left.RunAsync(frame, AllRows).GetAsyncEnumerator();
        bool? hasFirst = null;
        if (BeginsLeft)
        {
            hasFirst = await batches.MoveNextAsync();
        }

        using var others = await CountRightAsync(frame, unpaired, memory);
        for (var hasMore = hasFirst ?? await batches.MoveNextAsync(); hasMore; hasMore = await batches.MoveNextAsync())
        {
            var output = new Batch();
            foreach (var row in batches.Current)
            {
                var isCounted = unpaired.ContainsKey(row);
                if (!isCounted && others is not null)
                {
                    others.Add([.. row, SqlValue.False]);
                }
                else if ((isCounted && unpaired[row]-- > 0) == keepsPaired)
                {
                    output.Add(row);
                }

                await frame.Run.SpendAsync(MemoryBudget.BytesOf(row));
            }

            if (output.Count > 0)
            {
                yield return output;
            }
        }

        if (others is not null)
        {
            await foreach (var batch in PairSortedAsync(others))
            {
                yield return batch;
            }
        }
    }

    // Returns the rows that are not counted; null if there are none.
    private async ValueTask<RowSorter?> CountRightAsync(Frame frame, Dictionary<SqlValue[], long> counts, OperatorMemory memory)
    {
        RowSorter? others = null;
        await foreach (var batch in right.RunAsync(frame, AllRows))
        {
            foreach (var row in batch)
            {
                var (count, bytes) = (counts.GetValueOrDefault(row), MemoryBudget.BytesOf(row));
                if (count == 0 && (others is not null || memory.Space.IsFull(memory.Bytes)))
                {
                    (others ??= new(RowOrder.Of(comparer), memory)).Add([.. row, SqlValue.True]);
                }
                else
                {
                    memory.Add(count == 0 ? KeyComparer.EntryBytes + bytes : 0);
                    counts[row] = count + 1;
                }

                await frame.Run.SpendAsync(bytes);
            }
        }

        return others;
    }

    // The sort is stable, so the right rows of a key come before its left ones.
    private async IAsyncEnumerable<Batch> PairSortedAsync(RowSorter rows)
    {
        var (previous, unpaired) = (default(SqlValue[]), 0L);
        await foreach (var batch in rows.DrainAsync())
        {
            var output = new Batch();
            foreach (var row in batch)
            {
                (unpaired, previous) = (previous is not null && comparer.Equals(previous, row) ? unpaired : 0, row);
                if (row[^1].IsTrue)
                {
                    unpaired++;
                }
                else if (unpaired-- > 0 == keepsPaired)
                {
                    output.Add(row[..^1]);
                }
            }

            if (output.Count > 0)
            {
                yield return output;
            }
        }
    }
}
