namespace OrleansGeo.Sql.Execution;

/// <summary>A projection or a filter. It returns the rows before one that fails, because a LIMIT may need no more than those.</summary>
internal sealed class CalculateOperator(Operator input, Calculation calculation, bool isFilter) : Operator
{
    public override IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal) =>
        calculation.HasSubqueries ? RunWithSubqueriesAsync(frame, goal) : RunDirectlyAsync(frame, goal);

    private async IAsyncEnumerable<Batch> RunDirectlyAsync(Frame frame, int goal)
    {
        await foreach (var batch in input.RunAsync(frame, goal))
        {
            for (var next = 0; next < batch.Count;)
            {
                var output = new Batch(isFilter ? 0 : batch.Count - next);
                var error = CalculateSlice(frame, batch, ref next, output);
                await frame.Run.SpendAsync(0);
                if (output.Count > 0)
                {
                    yield return output;
                }

                if (error is not null)
                {
                    throw error;
                }
            }
        }
    }

    // The end of a slice also ends the batch. That bounds the bytes of the values that a batch of large results holds.
    private SqlException? CalculateSlice(Frame frame, Batch batch, ref int next, Batch output)
    {
        try
        {
            do
            {
                var row = batch[next++];
                if (!isFilter || calculation.Test(frame, row))
                {
                    output.Add(isFilter ? row : calculation.Evaluate(frame, row));
                }
            }
            while (!frame.Run.Spend(calculation.WorkBytes) && next < batch.Count);
            return null;
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            return error;
        }
    }

    private async IAsyncEnumerable<Batch> RunWithSubqueriesAsync(Frame frame, int goal)
    {
        await foreach (var batch in GatherAsync(input, frame, goal, calculation.EffectRowsMax))
        {
            var (results, error) = await calculation.EvaluateAllAsync(frame, batch);
            var output = isFilter ? [.. batch.Take(results.Count).Where((_, index) => results[index][0].IsTrue)] : results;
            if (output.Count > 0)
            {
                yield return output;
            }

            if (error is not null)
            {
                throw error;
            }
        }
    }
}
