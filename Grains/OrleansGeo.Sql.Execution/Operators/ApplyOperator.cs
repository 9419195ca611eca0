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
        var output = new BatchBuilder { CountsBytes = true };
        await foreach (var rows in GatherAsync(left, frame, goal))
        {
            using var memory = new OperatorMemory(frame);
            var (distinct, indexes) = SubqueryRunner.Share(rows.Select(row => arguments.Evaluate(frame, row)), repetition);
            var results = new (RowBuffer Matches, SqlException? Error)[distinct.Count];
            await ReadBatcher.RunAsync(frame, distinct, async (index, own) => results[index] = await CollectAsync(own, memory));
            for (var i = 0; i < rows.Count; i++)
            {
                var (matches, error) = results[indexes[i]];
                for (var match = 0; shape.ReturnsPairs && match < matches.Count; match++)
                {
                    await frame.Run.SpendAsync();
                    if (output.Add(shape.Combine(rows[i], matches[match])))
                    {
                        yield return output.Take();
                    }
                }

                matches.Unload();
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

    private async ValueTask<(RowBuffer Matches, SqlException? Error)> CollectAsync(Frame frame, OperatorMemory memory)
    {
        var matches = new RowBuffer(memory);
        try
        {
            await frame.Run.SpendAsync(8 * StatementRun.RowWorkBytes);
            await foreach (var batch in right.RunAsync(frame, RightGoal))
            {
                matches.AddRange(batch);
                await frame.Run.SpendAsync(0);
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
