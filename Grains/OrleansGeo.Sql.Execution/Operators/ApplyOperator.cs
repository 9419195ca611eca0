namespace OrleansGeo.Sql.Execution;

/// <summary>A lateral join. The right side includes the condition.</summary>
/// <param name="arguments">Computes the outer values of the right side from a left row.</param>
/// <param name="readsTables">Whether the right side reads tables. It then runs for many left rows together, and its rows are held.</param>
internal sealed class ApplyOperator(
    Operator left, Operator right, Calculation arguments, JoinShape shape, Repetition repetition, bool readsTables) : Operator
{
    private int RightGoal => shape.ReturnsPairs ? AllRows : 1;

    public override IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal) =>
        readsTables ? RunTogetherAsync(frame, goal) : RunInTurnAsync(frame, goal);

    private async IAsyncEnumerable<Batch> RunInTurnAsync(Frame frame, int goal)
    {
        await foreach (var batch in left.RunAsync(frame, goal))
        {
            foreach (var row in batch)
            {
                var isMatched = false;
                await frame.Run.SpendAsync(8 * StatementRun.RowWorkBytes);
                await foreach (var matches in right.RunAsync(frame with { Outer = arguments.Evaluate(frame, row) }, RightGoal))
                {
                    isMatched = true;
                    if (!shape.ReturnsPairs)
                    {
                        break;
                    }

                    yield return matches.ConvertAll(match => shape.Combine(row, match));
                }

                if (shape.FinishLeft(row, isMatched) is { } last)
                {
                    yield return [last];
                }
            }
        }
    }

    private async IAsyncEnumerable<Batch> RunTogetherAsync(Frame frame, int goal)
    {
        var output = new BatchBuilder();
        await foreach (var rows in GatherAsync(left, frame, goal))
        {
            using var memory = frame.Run.Memory.Reserve();
            var (distinct, indexes) = SubqueryRunner.Share(rows.Select(row => arguments.Evaluate(frame, row)), repetition);
            var results = new (Batch Matches, SqlException? Error)[distinct.Count];
            await ReadBatcher.RunAsync(frame, distinct, async (index, own) => results[index] = await CollectAsync(own, memory));
            for (var i = 0; i < rows.Count; i++)
            {
                var (matches, error) = results[indexes[i]];
                foreach (var match in shape.ReturnsPairs ? matches : [])
                {
                    await frame.Run.SpendAsync();
                    if (output.Add(shape.Combine(rows[i], match)))
                    {
                        yield return output.Take();
                    }
                }

                var isFull = error is null && output.Add(shape.FinishLeft(rows[i], matches.Count > 0));
                if (output.HasRows && (isFull || error is not null || i == rows.Count - 1))
                {
                    yield return output.Take();
                }

                if (error is not null)
                {
                    throw error;
                }
            }
        }
    }

    private async ValueTask<(Batch Matches, SqlException? Error)> CollectAsync(Frame frame, MemoryBudget.Reservation memory)
    {
        var matches = new Batch();
        try
        {
            await frame.Run.SpendAsync(8 * StatementRun.RowWorkBytes);
            await foreach (var batch in right.RunAsync(frame, RightGoal))
            {
                memory.Add(batch.Sum(MemoryBudget.BytesOf));
                matches.AddRange(batch);
                if (!shape.ReturnsPairs)
                {
                    break;
                }
            }

            return (matches, null);
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            return (matches, error);
        }
    }
}
