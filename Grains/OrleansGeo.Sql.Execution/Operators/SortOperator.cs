namespace OrleansGeo.Sql.Execution;

/// <summary>A stable sort in memory.</summary>
/// <param name="presorted">The first keys, by which the input is already sorted. Rows then leave before the input has ended.</param>
/// <param name="isBounded">Whether the caller never needs more rows than its goal. The operator then keeps only about that many.</param>
internal sealed class SortOperator(Operator input, RowOrder order, RowOrder presorted, bool isBounded) : Operator
{
    private const int TrimmedRowsMin = 64;

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        var (rows, trimAt) = (new Batch(), isBounded ? Math.Max(2L * goal, TrimmedRowsMin) : long.MaxValue);
        SqlValue[]? worst = null;

        // One more row shows that the last group of equal keys has ended.
        await foreach (var batch in input.RunAsync(frame, presorted.KeyCount == 0 || goal == AllRows ? AllRows : goal + 1))
        {
            foreach (var row in batch)
            {
                if (presorted.KeyCount > 0 && rows.Count >= Math.Min(goal, BatchRowsMax) && presorted.Compare(rows[^1], row) != 0)
                {
                    foreach (var sorted in Split(await order.SortAsync(rows, frame.Run)))
                    {
                        yield return sorted;
                    }

                    (rows, worst) = ([], null);
                    memory.Clear();
                }

                if (worst is not null && order.Compare(row, worst) >= 0)
                {
                    continue;
                }

                memory.Add(row);
                rows.Add(row);
                if (rows.Count >= trimAt)
                {
                    rows = (await order.SortAsync(rows, frame.Run))[..goal];
                    worst = rows[^1];
                    memory.Add(rows.Sum(MemoryBudget.BytesOf) - memory.Bytes);
                }
            }
        }

        foreach (var sorted in Split(await order.SortAsync(rows, frame.Run)))
        {
            await frame.Run.SpendAsync(sorted.Count * StatementRun.RowWorkBytes);
            yield return sorted;
        }
    }
}
