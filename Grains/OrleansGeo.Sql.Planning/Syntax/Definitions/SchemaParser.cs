namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about schemas, after their first words.</summary>
internal static class SchemaParser
{
    /// <summary>The tag of the result of <see cref="ParseBlock"/>.</summary>
    public const string BlockCommand = "DO";

    public static CreateSchemaStatement ParseCreate(TokenCursor tokens)
    {
        var ifNotExists = tokens.Accept("if", "not", "exists");
        Identifier? name = tokens.At("authorization") ? null : tokens.TakeName();
        var isCaller = !tokens.Accept("authorization")
            || tokens.Accept("current_user") || tokens.Accept("current_role") || tokens.Accept("session_user");
        Identifier? owner = isCaller ? null : tokens.TakeName();
        return tokens.Current.Word is "create" or "grant"
            ? throw SqlException.Unsupported("a statement within CREATE SCHEMA", tokens.Offset) : new(name, ifNotExists, owner);
    }

    public static RenameSchemaStatement ParseAlter(TokenCursor tokens)
    {
        var schema = tokens.TakeName();
        tokens.Refuse("ALTER SCHEMA … OWNER TO", "owner", "to");
        tokens.Expect("rename", "to");
        return new(schema, tokens.TakeName());
    }

    public static DropSchemaStatement ParseDrop(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        return new(tokens.TakeList(static t => t.TakeName()), ifExists, DefinitionParser.ParseCascade(tokens));
    }

    /// <summary>Parses the one DO that is supported: that with which Entity Framework Core creates a schema unless it exists.</summary>
    public static CreateSchemaStatement ParseBlock(TokenCursor tokens, int start) =>
        tokens.Current.Kind == TokenKind.String && (tokens.Peek(1).Is(";") || tokens.Peek(1).Kind == TokenKind.End)
        && TryReadSchema(tokens.Take().Text) is { } name
            ? new(new(name, IsQuoted: true, start), IfNotExists: true, Owner: null) { Command = BlockCommand }
            : throw SqlException.Unsupported(BlockCommand, start);

    private static string? TryReadSchema(string body)
    {
        try
        {
            var tokens = new TokenCursor(body);
            tokens.Expect("begin", "if", "not", "exists", "(", "select");
            var one = tokens.Take();
            tokens.Expect("from", "pg_namespace", "where", "nspname", "=");
            var tested = tokens.Take();
            tokens.Expect(")", "then", "create", "schema");
            var name = tokens.TakeName().Text;
            tokens.Expect(";", "end", "if", ";", "end");
            tokens.Accept(";");
            return (one.Kind, tested.Kind, tokens.Current.Kind) == (TokenKind.Number, TokenKind.String, TokenKind.End)
                && tested.Text == name ? name : null;
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
