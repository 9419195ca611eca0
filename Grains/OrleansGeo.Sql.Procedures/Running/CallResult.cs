using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

/// <summary>Executes the forms of RETURN, and collects the value or the rows of one call.</summary>
internal sealed class CallResult(BoundRoutine call, Code code, SqlSteps sql)
{
    private readonly RoutineSyntax _routine = call.Routine.Syntax;
    private readonly List<SqlValue> _rows = [];

    public async ValueTask ReturnAsync(EmbeddedSql expression)
    {
        var value = await sql.EvaluateAsync(expression);
        if (call.Result.Shape is { } shape && value.Value.Reference is RecordValue row && !row.Shape.Equals(shape))
        {
            ResultRules.CheckRow(row.Shape, call.Result);
        }

        Add(value);
    }

    /// <summary>Adds the values of the OUT parameters.</summary>
    public void ReturnOutputs()
    {
        var outputs = _routine.Parameters.Zip(code.Given).Where(static one => one.First.IsOutput);
        SqlValue[] values = [.. outputs.Select(one => sql.Frame.Read(new(one.Second)).Value)];
        Add(values is [var only] && !_routine.IsProcedure ? new(call.Result, only) : Assignments.RowOf(call.Result.Shape!, values));
    }

    public async ValueTask ReturnQueryAsync(Command query)
    {
        var result = await sql.QueryAsync(query);
        ResultRules.CheckRow(result.Shape!, call.Result);
        AddAll(result, isOneColumn: call.Result.Kind != TypeKind.Record);
        sql.Frame.RowCount = result.Rows.Count;
        sql.Frame.SetFound(result.Rows.Count > 0);
    }

    public async ValueTask ReturnRowsAsync(EmbeddedSql query)
    {
        CodeRows result;
        if (call.Result.Kind != TypeKind.Record && sql.TryEvaluate(query) is var (type, value))
        {
            result = new(new([new("", type)]), [[value]], Count: 1);
        }
        else
        {
            result = await sql.ExecuteAsync(new(query), _routine.ReturnsSet ? SqlSteps.AllRows : 1);
        }

        var columns = (result.Shape ?? throw ResultRules.NoRows()).Fields.Select(static field => field.Type);
        AddAll(result, ResultRules.CheckSql([.. columns], call.Result));
    }

    /// <summary>Returns the value of the call that has ended.</summary>
    public SqlValue Finish()
    {
        if (_routine.ReturnsSet)
        {
            return SqlValue.Array([.. _rows]);
        }

        if (_rows.Count > 0 || _routine.Language == RoutineSyntax.Sql)
        {
            return _rows.FirstOrDefault();
        }

        if (!_routine.IsProcedure && !_routine.Parameters.Any(static one => one.IsOutput))
        {
            if (!CodeParser.IsVoid(_routine))
            {
                throw new SqlException(SqlStates.NoReturnStatement, "control reached end of function without RETURN");
            }

            return GatewayFunction.Void;
        }

        ReturnOutputs();
        return _rows[0];
    }

    private void AddAll(CodeRows result, bool isOneColumn) =>
        result.Rows.ForEach(row => Add(isOneColumn ? Assignments.At(result.Shape!, row, 0) : Assignments.RowOf(result.Shape!, row)));

    private void Add(TypedValue given)
    {
        var value = Assignments.Convert(given, call.Result, sql.Context);
        sql.Frame.Hold(value.Bytes);
        _rows.Add(value);
    }
}
