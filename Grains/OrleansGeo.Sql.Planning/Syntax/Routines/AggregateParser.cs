namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the options of CREATE AGGREGATE.</summary>
internal static class AggregateParser
{
    public static RoutineSyntax Parse(TokenCursor tokens, TableSyntax name, ImmutableArray<RoutineParameter> parameters)
    {
        if (parameters.Any(static one => one is not { Mode: ParameterMode.In, Default: null }))
            throw SqlException.Unsupported("an aggregate with an output, a default or VARIADIC", name.Offset);
        var (step, final, state, initial) = (default(RoutineReference), default(RoutineReference), default(DeclaredType), default(string));
        tokens.Expect("(");
        do
        {
            if (tokens.Accept("sfunc", "="))
                step = RoutineParser.ParseReference(tokens, "function");
            else if (tokens.Accept("finalfunc", "="))
                final = RoutineParser.ParseReference(tokens, "function");
            else if (tokens.Accept("stype", "="))
                state = DeclaredTypeParser.Parse(tokens);
            else if (tokens.Accept("initcond", "="))
                initial = ParseInitial(tokens);
            else
                throw SqlException.Unsupported($"the option {tokens.TakeLabel().Text.ToUpperInvariant()} of an aggregate", name.Offset);
        }
        while (tokens.Accept(","));

        tokens.Expect(")");
        if (step is null || state is null)
            throw new SqlException(SqlStates.InvalidFunctionDefinition, "an aggregate needs SFUNC and STYPE", name.Offset);

        // These are the values that pg_proc has for every aggregate.
        return new(name.Name.Text, IsProcedure: false, parameters)
        {
            Aggregate = new(step, state, final, initial),
            Language = RoutineSyntax.Internal,
            Body = "aggregate_dummy",
            Volatility = Volatility.Immutable,
            Cost = "1",
        };
    }

    private static string ParseInitial(TokenCursor tokens)
    {
        var sign = tokens.Accept("-") ? "-" : "";
        if (sign == "" && tokens.Current.Kind is TokenKind.String or TokenKind.Word)
            return tokens.Take().Text;
        return sign + tokens.Take(TokenKind.Number).Text;
    }
}
