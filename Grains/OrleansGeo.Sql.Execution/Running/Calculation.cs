namespace OrleansGeo.Sql.Execution;

/// <summary>A value, or the error that takes its place when the value is needed.</summary>
internal readonly record struct Outcome(SqlValue Value, SqlException? Error = null)
{
    public SqlValue Get()
    {
        if (Error is not null)
        {
            throw Error;
        }

        return Value;
    }
}

/// <summary>A run of a subquery that an expression needs for one row.</summary>
internal sealed record SubqueryRequest(IDeferredValues Runner, SqlValue[] Arguments, RowProgress Row, int Slot);

/// <summary>The parts of the expressions of one row that are already known: subqueries, and calls that must not be repeated.</summary>
internal sealed class RowProgress(int slotCount)
{
    public Outcome?[] Known { get; } = new Outcome?[slotCount];

    /// <summary>The first subquery that the current evaluation lacked. Once it is set, the evaluation's result means nothing.</summary>
    public SubqueryRequest? Missing { get; set; }
}

/// <summary>
/// Evaluates a list of expressions for rows. Evaluation cannot wait, so an expression that meets a subquery only notes it. The noted
/// subqueries of many rows then run together, and the expression is evaluated again. So a subquery runs only where its value is needed.
/// </summary>
/// <param name="slotCount">The size of a <see cref="RowProgress"/>, or 0 if there is no subquery.</param>
/// <param name="workBytes">The cost of one row, without that of functions on large values.</param>
internal sealed class Calculation(Evaluator[] evaluators, int slotCount, long workBytes)
{
    private const long LargeWorkBytes = 1 << 16;
    private const long RowWorkBytesMax = 1L << 30;

    public bool HasSubqueries => slotCount > 0;

    public long WorkBytes => workBytes;

    /// <summary>If the expressions have effects or call routines, the number of rows that may be evaluated together; else null.</summary>
    public int? EffectRowsMax { get; init; }

    /// <summary>Evaluates the only expression, which has no subquery.</summary>
    public bool Test(Frame frame, SqlValue[] row) => frame.Evaluate(evaluators[0], row).IsTrue;

    /// <summary>Evaluates expressions that have no subquery.</summary>
    public SqlValue[] Evaluate(Frame frame, SqlValue[] row)
    {
        var (values, context) = (new SqlValue[evaluators.Length], frame.Run.Context);
        var (start, largeBytes) = (context.WorkBytes, 0L);
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = frame.Evaluate(evaluators[i], row);
            if (context.WorkBytes - start > LargeWorkBytes)
            {
                frame.Run.Memory.Check(largeBytes += values[i].Bytes);
                if (context.WorkBytes - start > RowWorkBytesMax)
                {
                    throw new SqlException(SqlStates.LimitExceeded, "the expressions of one row process too many bytes");
                }
            }
        }

        return values;
    }

    public async ValueTask<SqlValue[]> EvaluateAsync(Frame frame, SqlValue[] row)
    {
        await frame.Run.SpendAsync(workBytes);
        if (!HasSubqueries)
        {
            return Evaluate(frame, row);
        }

        var (results, error) = await EvaluateAllAsync(frame, [row]);
        if (error is not null)
        {
            throw error;
        }

        return results[0];
    }

    /// <summary>Returns the results of the rows before the first that fails, and that row's error.</summary>
    public async ValueTask<(Batch Results, SqlException? Error)> EvaluateAllAsync(Frame frame, Batch rows)
    {
        using var memory = frame.Run.Memory.Reserve();
        memory.Add(rows.Count * 32L * (slotCount + evaluators.Length));
        var results = rows.ConvertAll(_ => new SqlValue[evaluators.Length]);
        var progress = rows.ConvertAll(_ => new RowProgress(slotCount));
        SqlException? firstError = null;
        for (var column = 0; column < evaluators.Length; column++)
        {
            for (var open = Enumerable.Range(0, results.Count).ToList(); open.Count > 0;)
            {
                foreach (var index in open)
                {
                    var outcome = Attempt(frame, evaluators[column], rows[index], progress[index]);
                    await frame.Run.SpendAsync(workBytes / evaluators.Length);
                    if (outcome.Error is not null)
                    {
                        firstError = outcome.Error;
                        results.RemoveRange(index, results.Count - index);
                        break;
                    }

                    memory.Add(outcome.Value.Bytes);
                    results[index][column] = outcome.Value;
                }

                open.RemoveAll(index => index >= results.Count || progress[index].Missing is null);
                foreach (var requests in open.Select(index => progress[index].Missing!).GroupBy(request => request.Runner))
                {
                    await requests.Key.AnswerAsync(frame, [.. requests], memory);
                }
            }
        }

        return (results, firstError);
    }

    private static Outcome Attempt(Frame frame, Evaluator evaluator, SqlValue[] row, RowProgress progress)
    {
        (frame.Run.Progress, progress.Missing) = (progress, null);
        try
        {
            var value = frame.Evaluate(evaluator, row);
            return progress.Missing is null ? new(value) : default;
        }
        catch (SqlException error) when (progress.Missing is not null || error.IsCausedByRow())
        {
            return progress.Missing is null ? new(default, error) : default;
        }
    }
}
