namespace OrleansGeo.Sql.Execution;

internal sealed class DistinctOperator(Operator input, int[] slots, KeyComparer comparer) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        var seen = new HashSet<SqlValue[]>(comparer);
        await foreach (var batch in input.RunAsync(frame, goal))
        {
            var output = new Batch();
            foreach (var row in batch)
            {
                var key = KeyComparer.Pick(row, slots);
                var bytes = MemoryBudget.BytesOf(key);
                if (seen.Add(key))
                {
                    memory.Add(KeyComparer.EntryBytes + bytes);
                    output.Add(row);
                }

                await frame.Run.SpendAsync(bytes);
            }

            if (output.Count > 0)
            {
                yield return output;
            }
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

/// <summary>INTERSECT ALL or EXCEPT ALL: each right row pairs with one equal left row. Without ALL, the left input is distinct.</summary>
internal sealed class PairingOperator(Operator left, Operator right, KeyComparer comparer, bool keepsPaired) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        var unpaired = new Dictionary<SqlValue[], long>(comparer);
        await foreach (var batch in right.RunAsync(frame, AllRows))
        {
            foreach (var row in batch)
            {
                var (count, bytes) = (unpaired.GetValueOrDefault(row), MemoryBudget.BytesOf(row));
                memory.Add(count == 0 ? KeyComparer.EntryBytes + bytes : 0);
                unpaired[row] = count + 1;
                await frame.Run.SpendAsync(bytes);
            }
        }

        await foreach (var batch in left.RunAsync(frame, AllRows))
        {
            var output = new Batch();
            foreach (var row in batch)
            {
                if ((unpaired.ContainsKey(row) && unpaired[row]-- > 0) == keepsPaired)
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
    }
}
