namespace OrleansGeo.Sql.Procedures;

/// <summary>Parses the body of a routine or of a DO. The offsets of its errors count in the text of the statement that has it.</summary>
internal static class CodeParser
{
    /// <summary>The name of the result of a function, for <c>ALIAS FOR</c> and <c>%TYPE</c>.</summary>
    public const string ResultName = "$0";

    private static readonly string[] s_ofTriggers =
    [
        "new", "old", "tg_name", "tg_when", "tg_level", "tg_op", "tg_relid", "tg_relname", "tg_table_name", "tg_table_schema",
        "tg_nargs", "tg_argv",
    ];

    public static Code Parse(RoutineSyntax routine)
    {
        try
        {
            var reader = new SqlReader(new(routine.Body), new());
            var given = DeclareGiven(routine, reader.Names);
            var body = routine.Language == RoutineSyntax.Sql ? ParseSql(routine, reader) : ParsePlPgSql(routine, reader);
            return new(body, given, reader.Names.SlotCount, [.. reader.Taken]);
        }
        catch (SqlException failure)
        {
            throw new SqlException(failure.State, failure.Message, routine.BodyOffset + (failure.Offset ?? 0));
        }
    }

    /// <summary>True if a routine returns no value.</summary>
    public static bool IsVoid(RoutineSyntax routine) =>
        routine.IsProcedure ? !routine.Parameters.Any(static one => one.IsOutput) : routine.Result?.Type?.Name == "void";

    // In SQL, only the inputs have names and numbers.
    private static ImmutableArray<Variable> DeclareGiven(RoutineSyntax routine, VariableScopes names)
    {
        var (given, isSql, number) = (ImmutableArray.CreateBuilder<Variable>(), routine.Language == RoutineSyntax.Sql, 0);
        names.Enter(routine.Name);
        foreach (var parameter in routine.Parameters)
        {
            given.Add(names.Create(parameter.Name ?? ""));
            if (isSql && !parameter.IsInput)
                continue;
            names.TryAdd($"${++number}", given[^1]);
            if (parameter.Name is { } name && !names.TryAdd(name, given[^1]))
                throw new SqlException(SqlStates.InvalidFunctionDefinition, $"parameter name \"{name}\" used more than once");
        }

        string[] others = ["found", ResultName, .. routine.Result is { IsTrigger: true } ? s_ofTriggers : []];
        return [.. given, .. others.Select(name => isSql ? names.Create(name) : names.Declare(name))];
    }

    private static Step.Block ParseSql(RoutineSyntax routine, SqlReader reader)
    {
        var (tokens, steps) = (reader.Tokens, ImmutableArray.CreateBuilder<Step>());
        reader.Names.Conflict = VariableConflict.UseColumn;
        while (HasStatement())
        {
            var (start, text) = (tokens.Offset, reader.TakeText());
            steps.Add(HasStatement() || IsVoid(routine)
                ? new Step.Run(new(reader.StatementOf(text, start)), Into: null, DiscardsRows: true)
                : new Step.ReturnRows(reader.StatementOf(text, start, routine.ReturnsSet ? null : 1)));
        }

        if (steps.Count == 0 && !IsVoid(routine))
            throw ResultRules.NoRows();

        return new(Label: null, [], steps.DrainToImmutable());

        bool HasStatement()
        {
            while (tokens.At(";"))
                tokens.Take();
            return tokens.Current.Kind != TokenKind.End;
        }
    }

    private static Step.Block ParsePlPgSql(RoutineSyntax routine, SqlReader reader)
    {
        var tokens = reader.Tokens;
        while (tokens.Accept("#", "variable_conflict"))
        {
            reader.Names.Conflict = tokens.Current.Word switch
            {
                "error" => VariableConflict.Error,
                "use_variable" => VariableConflict.UseVariable,
                "use_column" => VariableConflict.UseColumn,
                _ => throw tokens.Unexpected(),
            };
            tokens.Take();
        }

        tokens.Refuse("another option of PL/pgSQL than #variable_conflict", "#");
        var block = new BlockParser(reader, new(reader, routine)).ParseOutermost();
        tokens.Accept(";");
        tokens.ExpectEnd();
        return block;
    }
}
