namespace OrleansGeo.Sql.Execution;

/// <summary>The <see cref="Reduction"/> of each kind of subquery.</summary>
internal static class Reductions
{
    public static async ValueTask<SqlValue> ScalarAsync(Operator plan, Frame frame)
    {
        SqlValue? value = null;
        await foreach (var batch in plan.RunAsync(frame, goal: 2))
        {
            value = value is null && batch.Count == 1 ? batch[0][0]
                : throw new SqlException(SqlStates.CardinalityViolation, "more than one row returned by a subquery used as an expression");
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

/// <summary>The values of an uncorrelated subquery of IN or NOT IN.</summary>
internal sealed class ValueSet(SqlType type) : ISizedValue
{
    private static readonly SqlValue[] s_null = [default];

    private readonly HashSet<SqlValue[]> _values = new(new KeyComparer([type]));

    public long Bytes { get; private set; }

    public static Reduction Collect(SqlType type) => async (plan, frame) =>
    {
        using var memory = frame.Run.Memory.Reserve();
        var set = new ValueSet(type);
        await foreach (var batch in plan.RunAsync(frame, Operator.AllRows))
        {
            foreach (var row in batch)
            {
                memory.Add(set._values.Add(row) ? (KeyComparer.EntryBytes / 2) + MemoryBudget.BytesOf(row) : 0);
            }
        }

        set.Bytes = memory.Bytes;
        return SqlValue.Object(set);
    };

    public bool IsEmpty => _values.Count == 0;

    /// <summary>Returns <c>value IN (set)</c>. It is null if there is no match and either side has a null.</summary>
    public SqlValue Contains(SqlValue value) =>
        value.IsNull ? default : _values.Contains([value]) ? SqlValue.True : _values.Contains(s_null) ? default : SqlValue.False;
}
