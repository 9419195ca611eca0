namespace OrleansGeo.Sql.Execution;

/// <summary>A stable sort.</summary>
/// <param name="presorted">The first keys, by which the input is already sorted. Rows then leave before the input has ended.</param>
/// <param name="isBounded">Whether the caller never needs more rows than its goal. The operator then keeps only about that many.</param>
internal sealed class SortOperator(Operator input, RowOrder order, RowOrder presorted, bool isBounded) : Operator
{
    private const int TrimmedRowsMin = 64;

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = new OperatorMemory(frame);
        using var rows = new RowSorter(order, memory);
        var (count, trimAt) = (0L, isBounded ? Math.Max(2L * goal, TrimmedRowsMin) : long.MaxValue);
        SqlValue[]? worst = null, last = null;

        // One more row shows that the last group of equal keys has ended.
        await foreach (var batch in input.RunAsync(frame, presorted.KeyCount == 0 || goal == AllRows ? AllRows : goal + 1))
        {
            foreach (var row in batch)
            {
                if (presorted.KeyCount > 0 && count >= Math.Min(goal, BatchRowsMax) && presorted.Compare(last, row) != 0)
                {
                    await foreach (var sorted in rows.DrainAsync())
                    {
                        yield return sorted;
                    }

                    (count, worst) = (0, null);
                }

                if (worst is not null && order.Compare(row, worst) >= 0)
                {
                    continue;
                }

                rows.Add(row);
                (count, last) = (count + 1, row);
                if (rows.RowsInMemory >= trimAt)
                {
                    worst = await rows.TrimAsync(goal);
                }

                await frame.Run.SpendAsync(StatementRun.LightWorkBytes);
            }
        }

        await foreach (var sorted in rows.DrainAsync())
        {
            yield return sorted;
        }
    }
}
