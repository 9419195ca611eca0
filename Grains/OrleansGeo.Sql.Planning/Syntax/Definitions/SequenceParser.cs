namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses CREATE, ALTER and DROP SEQUENCE, after these words.</summary>
internal static class SequenceParser
{
    public static CreateSequenceStatement ParseCreate(TokenCursor tokens, Persistence persistence)
    {
        var ifNotExists = tokens.Accept("if", "not", "exists");
        return new(PersistenceParser.ParseName(tokens, persistence), ifNotExists, ParseOptions(tokens));
    }

    public static SequenceStatement Parse(TokenCursor tokens, Token verb)
    {
        var isExcused = tokens.Accept("if", "exists");
        if (verb.Is("drop"))
            return new DropSequenceStatement(tokens.TakeList(DefinitionParser.ParseName), isExcused, DefinitionParser.ParseCascade(tokens));
        var name = DefinitionParser.ParseName(tokens);
        var alter = new AlterSequenceStatement(name, isExcused, new());
        return tokens.Accept("rename", "to") ? alter with { NewName = tokens.TakeName() }
            : tokens.Accept("set", "schema") ? alter with { NewSchema = tokens.TakeName() }
            : tokens.Accept("set", "logged") || tokens.Accept("set", "unlogged") ? alter
            : AtOption(tokens) ? alter with { Options = ParseOptions(tokens) }
            : throw tokens.Unexpected();
    }

    private static bool AtOption(TokenCursor tokens) => tokens.Current.Word
        is "as" or "increment" or "minvalue" or "maxvalue" or "start" or "restart" or "cache" or "cycle" or "no" or "owned";

    private static SequenceOptions ParseOptions(TokenCursor tokens)
    {
        var (options, given) = (new SequenceOptions(), new HashSet<string>(StringComparer.Ordinal));
        while (AtOption(tokens))
        {
            if (!given.Add(tokens.Peek(tokens.At("no") ? 1 : 0).Word))
                throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant options", tokens.Offset);
            options = ParseOption(tokens, options);
        }
        return options;
    }

    private static SequenceOptions ParseOption(TokenCursor tokens, SequenceOptions options)
    {
        long Number() => ColumnParser.ParseInteger(tokens);
        bool HasNumber() => tokens.Accept("with") || tokens.At("-") || tokens.At("+") || tokens.Current.Kind == TokenKind.Number;
        return tokens.Accept("as") ? options with { Type = TypeParser.Parse(tokens) }
            : tokens.Accept("increment", "by") || tokens.Accept("increment") ? options with { Increment = Number() }
            : tokens.Accept("minvalue") ? options with { Min = new(Number()) }
            : tokens.Accept("maxvalue") ? options with { Max = new(Number()) }
            : tokens.Accept("no", "minvalue") ? options with { Min = new(Value: null) }
            : tokens.Accept("no", "maxvalue") ? options with { Max = new(Value: null) }
            : tokens.Accept("start", "with") || tokens.Accept("start") ? options with { Start = Number() }
            : tokens.Accept("restart") ? options with { Restart = new(HasNumber() ? Number() : null) }
            : tokens.Accept("cache") ? options with { Cache = Number() }
            : tokens.Accept("cycle") ? options with { Cycles = true }
            : tokens.Accept("no", "cycle") ? options with { Cycles = false }
            : tokens.Accept("owned", "by") ? options with { Owner = ParseOwner(tokens) }
            : throw tokens.Unexpected();
    }

    private static SequenceOwner ParseOwner(TokenCursor tokens)
    {
        List<Identifier> parts = [tokens.TakeName()];
        while (tokens.Accept("."))
            parts.Add(tokens.TakeLabel());
        return parts switch
        {
            [{ Text: "none" }] => new(null, null),
            [var other] => throw new SqlException(SqlStates.SyntaxError, "OWNED BY needs table.column or NONE", other.Offset),
            [var table, var column] => new(new(null, table, table.Offset), column),
            [var schema, var table, var column] => new(new(schema, table, schema.Offset), column),
            _ => throw SqlException.Unsupported("a name with a database", parts[0].Offset),
        };
    }
}
