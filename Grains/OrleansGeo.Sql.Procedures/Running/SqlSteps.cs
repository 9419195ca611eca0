using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

/// <summary>Evaluates the expressions and executes the statements of one call, with the values of its variables.</summary>
internal sealed class SqlSteps(ICodeHost host, Frame frame)
{
    public const int AllRows = int.MaxValue;

    public Frame Frame => frame;

    public EvaluationContext Context => host.State.Context;

    public CursorSteps Cursors => field ??= new(this);

    /// <summary>Binds the type in a declaration.</summary>
    public static SqlType TypeOfVariable(DeclaredType declared, ISqlCatalog catalog)
    {
        var type = DeclaredTypes.Bind(declared, catalog);
        if (DeclaredTypes.IsPolymorphic(type) || type == SqlType.Void)
        {
            throw SqlException.Unsupported($"a variable of the type {declared.Text}");
        }

        return type;
    }

    /// <summary>Gives variables their types and their first values.</summary>
    public async ValueTask DeclareAsync(ImmutableArray<Declaration> declarations)
    {
        foreach (var (variable, type, like, value) in declarations)
        {
            (variable.Cursor is null ? null : Cursors)?.Forget(variable);
            frame.Define(variable, like is null ? TypeOfVariable(type, host.Catalog) : frame.TypeOf(like));
            TypedValue first = new(SqlType.Text, SqlValue.Null);
            if (value is not null)
            {
                first = await EvaluateAsync(value);
            }

            frame.Assign(new(variable), first);
        }
    }

    /// <inheritdoc cref="PlainExpressions.TryEvaluate"/>
    public TypedValue? TryEvaluate(EmbeddedSql sql) => host.State.Expressions.TryEvaluate(sql, ValuesOf(sql), host.Catalog);

    public async ValueTask<TypedValue> EvaluateAsync(EmbeddedSql expression)
    {
        if (TryEvaluate(expression) is { } plain)
        {
            return plain;
        }

        var (shape, rows, count) = await ExecuteAsync(new(expression), rowsMax: 1);
        if (shape!.Fields is not [var only])
        {
            throw new SqlException(SqlStates.SyntaxError, $"the expression has {shape.Fields.Length} columns");
        }

        if (count > 1)
        {
            throw new SqlException(SqlStates.CardinalityViolation, "query returned more than one row");
        }

        return new(only.Type, rows is [var row] ? row[0] : default);
    }

    public async ValueTask<SqlValue> EvaluateAsync(EmbeddedSql expression, SqlType type) =>
        Assignments.Convert(await EvaluateAsync(expression), type, Context);

    /// <summary>Tests a condition. A missing one holds, and null does not.</summary>
    public async ValueTask<bool> HoldsAsync(EmbeddedSql? condition) =>
        condition is null || (await EvaluateAsync(condition, SqlType.Boolean)).IsTrue;

    /// <summary>Returns the text of a value, or null.</summary>
    public async ValueTask<string?> FormatAsync(EmbeddedSql expression)
    {
        var (type, value) = await EvaluateAsync(expression);
        return value.IsNull ? null : type.Format(value, Context);
    }

    /// <summary>Returns all rows of a command that must have some columns.</summary>
    public async ValueTask<CodeRows> QueryAsync(Command query)
    {
        if (await ExecuteAsync(query, AllRows) is not { Shape: not null } rows)
        {
            throw CodeRows.NoColumns();
        }

        return rows;
    }

    /// <inheritdoc cref="ICodeHost.OpenAsync" path="/summary"/>
    public async ValueTask<ICodeCursor> OpenAsync(Command query, bool? scrolls)
    {
        if (!query.IsDynamic)
        {
            return await host.OpenAsync(StatementOf(query.Sql, AllRows), scrolls);
        }

        if (await ParseAsync(query, AllRows) is not [var only])
        {
            throw new SqlException(SqlStates.InvalidCursorDefinition, "a cursor needs exactly one statement");
        }

        return await host.OpenAsync(only, scrolls);
    }

    public ValueTask<CodeRows> ExecuteAsync(Command command, int rowsMax) => command.IsDynamic
        ? ExecuteTextAsync(command, rowsMax)
        : host.ExecuteAsync(StatementOf(command.Sql, rowsMax));

    public async ValueTask RunAsync(Step.Run step)
    {
        var (command, result) = (step.Command, await ExecuteAsync(step.Command, rowsMax: 1));
        if (result.Procedure is { } procedure && !step.DiscardsRows)
        {
            AssignOutputs(command.Sql, procedure, result);
            return;
        }

        var statement = command.IsDynamic ? null : command.Sql.Parsed[0] as QueryStatement;
        frame.RowCount = result.Count ?? 0;
        if (statement is not null && result.Count is { } count)
        {
            frame.SetFound(count > 0);
        }

        if (step.Into is { } into)
        {
            AssignFirst(into, result, needsOneRow: into.IsStrict || statement?.Query is WriteSyntax);
            frame.RowCount = statement is null ? frame.RowCount : result.Rows.Count;
        }
        else if (result.Shape is not null && !step.DiscardsRows)
        {
            throw new SqlException(SqlStates.SyntaxError, "query has no destination for result data");
        }
    }

    private static string? PathOf(ExpressionSyntax? argument) => argument switch
    {
        ArgumentSyntax named => PathOf(named.Value),
        ColumnSyntax name => VariableNames.PathOf(name.Qualifier.Add(name.Name).Select(static part => part.Text)),
        ParameterSyntax parameter => $"${parameter.Number}",
        _ => null,
    };

    private TypedValue[] ValuesOf(EmbeddedSql sql)
    {
        var values = new TypedValue[sql.Uses.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = frame.Read(sql.Uses[i]);
        }

        return values;
    }

    private CodeStatement StatementOf(EmbeddedSql sql, int rowsMax) => new(sql.Require(), sql.Text, ValuesOf(sql), rowsMax);

    // Returns the statements of an EXECUTE.
    private async ValueTask<List<CodeStatement>> ParseAsync(Command command, int rowsMax)
    {
        var text = await FormatAsync(command.Sql) ?? throw new SqlException(SqlStates.NullNotAllowed, "the text of EXECUTE is null");
        var values = new TypedValue[command.Using.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = await EvaluateAsync(command.Using[i]);
        }

        var statements = await host.ParseAsync(() => SqlParser.Parse(text));
        return [.. statements.Select(statement => new CodeStatement([statement], text, values, rowsMax))];
    }

    private async ValueTask<CodeRows> ExecuteTextAsync(Command command, int rowsMax)
    {
        var result = new CodeRows(Shape: null, [], Count: null);
        foreach (var statement in await ParseAsync(command, rowsMax))
        {
            result = await host.ExecuteAsync(statement);
        }

        return result;
    }

    private void AssignFirst(Into into, CodeRows result, bool needsOneRow)
    {
        var shape = result.Shape ?? throw new SqlException(SqlStates.SyntaxError, "INTO needs a statement that returns rows");
        if (needsOneRow && result.Count > 1)
        {
            throw new SqlException(SqlStates.TooManyRows, "query returned more than one row");
        }

        if (into.IsStrict && result.Rows.Count == 0)
        {
            throw new SqlException(SqlStates.NoDataFound, "query returned no rows");
        }

        frame.Assign(into.Targets, shape, result.Rows is [var first, ..] ? first : new SqlValue[shape.Fields.Length]);
    }

    private void AssignOutputs(EmbeddedSql call, BoundRoutine procedure, CodeRows result)
    {
        var arguments = ((QueryStatement)call.Parsed[0]).Query.Procedure!.Arguments;
        var outputs = procedure.Positions.Where((_, i) => procedure.Routine.Syntax.Parameters[i].IsOutput);
        foreach (var (column, position) in outputs.Index())
        {
            var use = call.Variables.Paths.IndexOf(PathOf(arguments.ElementAtOrDefault(position)) ?? "");
            if (use < 0 || call.Uses[use].Variable.IsConstant)
            {
                throw new SqlException(
                    SqlStates.SyntaxError, $"the argument for the output \"{result.Shape!.Fields[column].Name}\" must be a variable");
            }

            frame.Assign(call.Uses[use], Assignments.At(result.Shape!, result.Rows[0], column));
        }
    }
}
