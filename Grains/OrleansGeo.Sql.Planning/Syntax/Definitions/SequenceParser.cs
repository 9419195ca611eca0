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
        if (tokens.Accept("rename", "to"))
            return alter with { NewName = tokens.TakeName() };
        if (tokens.Accept("set", "schema"))
            return alter with { NewSchema = tokens.TakeName() };
        if (tokens.Accept("set", "logged") || tokens.Accept("set", "unlogged"))
            return alter;
        if (AtOption(tokens))
            return alter with { Options = ParseOptions(tokens) };
        throw tokens.Unexpected();
    }

    private static bool AtOption(TokenCursor tokens) => tokens.Current.Word
        is "as" or "increment" or "minvalue" or "maxvalue" or "start" or "restart" or "cache" or "cycle" or "no" or "owned";

    private static SequenceOptions ParseOptions(TokenCursor tokens)
    {
        var (options, given) = (new SequenceOptions(), new HashSet<string>(StringComparer.Ordinal));
        while (AtOption(tokens))
        {
            NoteOption(tokens, given);
            options = ParseOption(tokens, options);
        }
        return options;
    }

    /// <summary>Adds the name of the next option to those that a statement has given. It may give each only once.</summary>
    public static void NoteOption(TokenCursor tokens, HashSet<string> given)
    {
        if (!given.Add(tokens.Peek(tokens.At("no") ? 1 : 0).Word))
            throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant options", tokens.Offset);
    }

    public static SequenceOptions ParseOption(TokenCursor tokens, SequenceOptions options)
    {
        long Number() => ColumnParser.ParseInteger(tokens);
        bool HasNumber() => tokens.Accept("with") || tokens.At("-") || tokens.At("+") || tokens.Current.Kind == TokenKind.Number;
        if (tokens.Accept("as"))
            return options with { Type = TypeParser.Parse(tokens) };
        if (tokens.Accept("increment", "by") || tokens.Accept("increment"))
            return options with { Increment = Number() };
        if (tokens.Accept("minvalue"))
            return options with { Min = new(Number()) };
        if (tokens.Accept("maxvalue"))
            return options with { Max = new(Number()) };
        if (tokens.Accept("no", "minvalue"))
            return options with { Min = new(Value: null) };
        if (tokens.Accept("no", "maxvalue"))
            return options with { Max = new(Value: null) };
        if (tokens.Accept("start", "with") || tokens.Accept("start"))
            return options with { Start = Number() };
        if (tokens.Accept("restart"))
            return options with { Restart = new(HasNumber() ? Number() : null) };
        if (tokens.Accept("cache"))
            return options with { Cache = Number() };
        if (tokens.Accept("cycle"))
            return options with { Cycles = true };
        if (tokens.Accept("no", "cycle"))
            return options with { Cycles = false };
        if (tokens.Accept("owned", "by"))
            return options with { Owner = ParseOwner(tokens) };
        throw tokens.Unexpected();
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
