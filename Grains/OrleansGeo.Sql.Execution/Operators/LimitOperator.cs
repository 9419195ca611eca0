namespace OrleansGeo.Sql.Execution;

/// <summary>OFFSET and LIMIT. It tells its input how many rows it needs.</summary>
/// <param name="numbers">The offset and the count.</param>
/// <param name="isLazy">Whether it asks for fewer rows if its caller needs fewer.</param>
/// <param name="ties">For WITH TIES, the order of the input; else null. It then needs one more row, which shows that the ties end.</param>
internal sealed class LimitOperator(Operator input, Calculation numbers, bool isLazy, RowOrder? ties) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var values = await numbers.EvaluateAsync(frame, []);
        var (skipped, left) = (values[0].IsNull ? 0 : values[0].AsInt64, values[1].IsNull ? long.MaxValue : values[1].AsInt64);
        if (skipped < 0 || left < 0)
        {
            throw skipped < 0 ? new SqlException(SqlStates.InvalidOffset, "OFFSET must not be negative")
                : new SqlException(SqlStates.InvalidLimit, "LIMIT must not be negative");
        }

        if (left == 0)
        {
            yield break;
        }

        var needed = (Int128)skipped + (isLazy || values[1].IsNull ? Math.Min(left, goal) : left);
        needed += ties is not null && left < goal ? 1 : 0;
        SqlValue[]? last = null;
        await foreach (var batch in input.RunAsync(frame, (int)Int128.Min(needed, AllRows)))
        {
            var start = (int)Math.Min(skipped, batch.Count);
            var count = (int)Math.Min(left, batch.Count - start);
            (skipped, left) = (skipped - start, left - count);
            if (left == 0 && ties is not null)
            {
                last ??= batch[start + count - 1];
                count += batch.Skip(start + count).TakeWhile(row => ties.Compare(last, row, frame.Run) == 0).Count();
            }

            if (count > 0)
            {
                yield return count == batch.Count ? batch : batch.GetRange(start, count);
            }

            if (left == 0 && (ties is null || start + count < batch.Count))
            {
                yield break;
            }
        }
    }
}
