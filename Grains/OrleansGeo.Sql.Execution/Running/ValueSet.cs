namespace OrleansGeo.Sql.Execution;

/// <summary>The rows of an uncorrelated subquery of IN or NOT IN. They are kept until the statement ends.</summary>
/// <param name="rows">The rows, in which a null is a value like any other.</param>
/// <param name="comparer">Compares their fields.</param>
/// <param name="nullPatterns">For each combination of null fields that occurs, a bit for each such field. They ascend.</param>
/// <param name="run">The statement.</param>
internal sealed class ValueSet(FirstRows rows, KeyComparer comparer, int[] nullPatterns, StatementRun run)
{
    /// <summary>It bounds the number of patterns.</summary>
    public const int FieldsMax = 16;

    public bool IsEmpty => nullPatterns.Length == 0;

    public static Reduction Collect(IEnumerable<SqlType> types)
    {
        var comparer = new KeyComparer(types);
        int[] slots = [.. Enumerable.Range(0, comparer.Behaviors.Length)];
        return async (plan, frame) =>
        {
            var (rows, patterns) = (new FirstRows(slots, comparer, new(frame)) { KeepsOrder = false }, new SortedSet<int>());
            await foreach (var batch in plan.RunAsync(frame, Operator.AllRows))
            {
                foreach (var row in batch)
                {
                    rows.Add(row);
                    patterns.Add(NullPatternOf(row));
                    await frame.Run.SpendAsync(0);
                }
            }

            await foreach (var _ in rows.FlushAsync(isLast: false))
            {
                // Only the keys are needed.
            }

            return SqlValue.Object(new ValueSet(rows, comparer, [.. patterns], frame.Run));
        };
    }

    /// <summary>Returns <c>fields IN (set)</c>. Without an equal row, it is null if only nulls keep some row from being equal.</summary>
    public SqlValue Contains(SqlValue[] fields)
    {
        if (NullPatternOf(fields) != 0)
        {
            return rows.Keys.Any(row => MayBeEqual(row, fields)) ? SqlValue.Null : SqlValue.False;
        }

        foreach (var pattern in nullPatterns)
        {
            run.Spend(StatementRun.LightWorkBytes);
            if (rows.Contains(pattern == 0 ? fields : WithNulls(fields, pattern)))
            {
                return pattern == 0 ? SqlValue.True : SqlValue.Null;
            }
        }

        return SqlValue.False;
    }

    private static int NullPatternOf(SqlValue[] row)
    {
        var pattern = 0;
        for (var i = 0; i < row.Length; i++)
        {
            pattern |= row[i].IsNull ? 1 << i : 0;
        }

        return pattern;
    }

    private static SqlValue[] WithNulls(SqlValue[] fields, int pattern) =>
        [.. fields.Select((value, i) => (pattern & (1 << i)) == 0 ? value : SqlValue.Null)];

    private bool MayBeEqual(SqlValue[] row, SqlValue[] fields)
    {
        run.Spend(StatementRun.LightWorkBytes);
        for (var i = 0; i < row.Length; i++)
        {
            if (!row[i].IsNull && !fields[i].IsNull && comparer.Behaviors[i].Compare(row[i], fields[i]) != 0)
            {
                return false;
            }
        }

        return true;
    }
}
