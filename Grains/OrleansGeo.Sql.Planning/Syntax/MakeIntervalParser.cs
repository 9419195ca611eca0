namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses a call of make_interval, the only built-in function that takes named arguments, and puts them in order.</summary>
internal static class MakeIntervalParser
{
    public static CallSyntax Parse(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        var given = tokens.Accept("(", ")") ? [] : tokens.TakeListInParentheses(ParseArgument);
        var names = given.Select(static one => one.Name).SkipWhile(static name => name is null).ToList();
        if (names.Contains(null) || names.Distinct().Count() < names.Count)
            throw new SqlException(SqlStates.SyntaxError, "after a named argument, each needs a name of its own", offset);
        var values = new ExpressionSyntax?[Math.Max(given.Length, MakeInterval.Parameters.Length)];
        foreach (var (index, (name, value)) in given.Index())
        {
            var position = name is null ? index : MakeInterval.Parameters.IndexOf(name);
            if (position < 0 || values[position] is not null)
                throw new SqlException(SqlStates.UndefinedFunction, $"make_interval has no further parameter \"{name}\"", offset);
            values[position] = value;
        }
        return new(MakeInterval.Name, [.. values.Select(value => value ?? new LiteralSyntax(LiteralKind.Number, "0", offset))], offset);
    }

    private static (string? Name, ExpressionSyntax Value) ParseArgument(TokenCursor tokens)
    {
        var name = tokens.Peek(1).Is("=>") || tokens.Peek(1).Is(":=") ? tokens.TakeLabel().Text : null;
        if (name is not null)
            tokens.Take();
        return (name, ExpressionParser.Parse(tokens));
    }
}
