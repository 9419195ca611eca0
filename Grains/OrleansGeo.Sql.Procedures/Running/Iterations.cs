namespace OrleansGeo.Sql.Procedures;

/// <summary>Sets the variables for each round of a loop. The items mean nothing.</summary>
internal sealed class Iterations(SqlSteps sql)
{
    private readonly Frame _frame = sql.Frame;

    public IAsyncEnumerable<bool> RoundsAsync(Iteration iteration) => iteration switch
    {
        Iteration.While loop => WhileAsync(loop),
        Iteration.Numbers numbers => CountAsync(numbers),
        Iteration.Rows rows => ReadAsync(rows),
        Iteration.Fetched fetched => FetchAsync(fetched),
        _ => ListAsync((Iteration.Elements)iteration),
    };

    private async IAsyncEnumerable<bool> WhileAsync(Iteration.While loop)
    {
        while (await sql.HoldsAsync(loop.Condition))
        {
            yield return true;
        }
    }

    private async IAsyncEnumerable<bool> CountAsync(Iteration.Numbers loop)
    {
        var (first, last) = (await NumberAsync(loop.First), await NumberAsync(loop.Last));
        var (by, sign) = (1L, loop.IsReverse ? -1 : 1);
        if (loop.By is not null)
        {
            by = await NumberAsync(loop.By);
        }

        if (by <= 0)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "the value after BY must be greater than zero");
        }

        for (var number = first; sign * number <= sign * last; number += sign * by)
        {
            _frame.Define(loop.Counter, SqlType.Integer, SqlValue.Int64(number));
            yield return true;
        }
    }

    private async ValueTask<long> NumberAsync(EmbeddedSql expression)
    {
        if (await sql.EvaluateAsync(expression, SqlType.Integer) is not { IsNull: false } value)
        {
            throw new SqlException(SqlStates.NullNotAllowed, "the bounds and the step of FOR must not be null");
        }

        return value.AsInt64;
    }

    private async IAsyncEnumerable<bool> ReadAsync(Iteration.Rows loop)
    {
        var rows = await sql.Cursors.OpenAsync(loop.Open);
        var row = Next();
        if (row is null)
        {
            _frame.Assign(loop.Targets, rows.Shape, new SqlValue[rows.Shape.Fields.Length]);
        }

        for (; row is not null; row = Next())
        {
            _frame.Assign(loop.Targets, rows.Shape, row);
            yield return true;
        }

        SqlValue[]? Next()
        {
            rows.Prefetch();
            return sql.Cursors.Next(loop.Open.Cursor);
        }
    }

    private async IAsyncEnumerable<bool> FetchAsync(Iteration.Fetched loop)
    {
        var rows = await sql.Cursors.OpenAsync(loop.Open);
        while (sql.Cursors.Next(loop.Open.Cursor) is { } row)
        {
            _frame.Define(loop.Record, SqlType.Record, RecordValue.Create(rows.Shape, row));
            yield return true;
        }
    }

    private async IAsyncEnumerable<bool> ListAsync(Iteration.Elements loop)
    {
        var (type, array) = await sql.EvaluateAsync(loop.Array);
        if (array.IsNull || type.Element is not { } element || (loop.Targets.Length > 1 && !type.HasRecords))
        {
            throw new SqlException(
                array.IsNull ? SqlStates.NullNotAllowed : SqlStates.DatatypeMismatch, "FOREACH needs an array that fits its variables");
        }

        foreach (var item in array.AsArray)
        {
            if (loop.Targets is [var only])
            {
                _frame.Assign(only, new(element, item));
            }
            else
            {
                var row = item.Reference as RecordValue;
                _frame.Assign(loop.Targets, row?.Shape ?? new([]), row?.Values ?? []);
            }

            yield return true;
        }
    }
}
