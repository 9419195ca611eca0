namespace OrleansGeo.Sql.Execution;

/// <summary>The <see cref="Reduction"/> of each kind of subquery.</summary>
internal static class Reductions
{
    public static async ValueTask<SqlValue> ScalarAsync(Operator plan, Frame frame)
    {
        SqlValue? value = null;
        await foreach (var batch in plan.RunAsync(frame, goal: 2))
        {
            if (value is not null || batch.Count != 1)
            {
                throw new SqlException(SqlStates.CardinalityViolation, "more than one row returned by a subquery used as an expression");
            }

            value = batch[0][0];
        }

        return value ?? default;
    }

    public static async ValueTask<SqlValue> ExistsAsync(Operator plan, Frame frame)
    {
        await using var batches = plan.RunAsync(frame, goal: 1).GetAsyncEnumerator();
        return SqlValue.Boolean(await batches.MoveNextAsync());
    }

    public static async ValueTask<SqlValue> ArrayAsync(Operator plan, Frame frame)
    {
        using var memory = frame.Run.Memory.Reserve();
        var elements = new List<SqlValue>();
        await foreach (var batch in plan.RunAsync(frame, Operator.AllRows))
        {
            ValueLimits.CheckArrayLength(elements.Count + batch.Count);
            memory.Add(batch.Sum(row => row[0].Bytes));
            elements.AddRange(batch.Select(row => row[0]));
        }

        return SqlValue.Array([.. elements]);
    }

    /// <summary>Returns the OR of a boolean column.</summary>
    public static async ValueTask<SqlValue> AnyAsync(Operator plan, Frame frame)
    {
        var result = SqlValue.False;
        await foreach (var batch in plan.RunAsync(frame, Operator.AllRows))
        {
            if (batch.Exists(row => row[0].IsTrue))
            {
                return SqlValue.True;
            }

            result = batch.Exists(row => row[0].IsNull) ? default : result;
        }

        return result;
    }
}
