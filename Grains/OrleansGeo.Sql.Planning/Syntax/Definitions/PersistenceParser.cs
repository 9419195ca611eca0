using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The word before TABLE or SEQUENCE.</summary>
internal enum Persistence
{
    Unspecified,
    Unlogged,
    Temporary,
}

/// <summary>The clause ON COMMIT of a temporary table.</summary>
internal enum CommitAction
{
    PreserveRows,
    DeleteRows,
    Drop,
}

/// <summary>Parses the words that make a new relation temporary. Its name then has the schema pg_temp, which means the same.</summary>
internal static class PersistenceParser
{
    /// <summary>Takes the words up to a noun, such as GLOBAL TEMPORARY TABLE. Returns null, and takes none, if others follow.</summary>
    public static Persistence? TryParse(TokenCursor tokens, string noun) =>
        tokens.Peek(LengthAt(tokens)).Is(noun) && Parse(tokens) is var persistence && tokens.Accept(noun) ? persistence : null;

    /// <summary>Parses the target of SELECT … INTO, whose name may be one of these words.</summary>
    public static TableSyntax ParseTarget(TokenCursor tokens)
    {
        var next = tokens.Peek(LengthAt(tokens));
        var persistence = next.Is("table") || Keywords.IsName(next) ? Parse(tokens) : Persistence.Unspecified;
        tokens.Accept("table");
        return ParseName(tokens, persistence);
    }

    /// <summary>Parses the name of a new relation.</summary>
    public static TableSyntax ParseName(TokenCursor tokens, Persistence persistence)
    {
        var name = DefinitionParser.ParseName(tokens);
        var isInTemporary = name.Schema?.Text is { } schema && (schema == TemporaryNames.Alias || TemporaryNames.IsSchema(schema));
        return persistence switch
        {
            Persistence.Temporary when name.Schema is null => name with { Schema = name.Name with { Text = TemporaryNames.Alias } },
            Persistence.Temporary when !isInTemporary => throw new SqlException(
                SqlStates.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema", name.Offset),
            Persistence.Unlogged when isInTemporary => throw new SqlException(
                SqlStates.InvalidTableDefinition, "only temporary relations may be created in temporary schemas", name.Offset),
            _ => name,
        };
    }

    public static CommitAction? TryParseOnCommit(TokenCursor tokens)
    {
        if (!tokens.Accept("on", "commit"))
            return null;
        if (tokens.Accept("preserve", "rows"))
            return CommitAction.PreserveRows;
        if (tokens.Accept("delete", "rows"))
            return CommitAction.DeleteRows;
        if (tokens.Accept("drop"))
            return CommitAction.Drop;
        throw tokens.Unexpected();
    }

    private static int LengthAt(TokenCursor tokens) => tokens.Current.Word switch
    {
        "temp" or "temporary" or "unlogged" => 1,
        "local" or "global" when tokens.Peek(1).Word is "temp" or "temporary" => 2,
        _ => 0,
    };

    private static Persistence Parse(TokenCursor tokens)
    {
        var persistence = Persistence.Unspecified;
        for (var left = LengthAt(tokens); left > 0; left--)
            persistence = tokens.Take().Is("unlogged") ? Persistence.Unlogged : Persistence.Temporary;
        return persistence;
    }
}
