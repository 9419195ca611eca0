namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about schemas, after their first words.</summary>
internal static class SchemaParser
{
    public static CreateSchemaStatement ParseCreate(TokenCursor tokens)
    {
        var ifNotExists = tokens.Accept("if", "not", "exists");
        Identifier? name = tokens.At("authorization") ? null : tokens.TakeName();
        var isCaller = !tokens.Accept("authorization")
            || tokens.Accept("current_user") || tokens.Accept("current_role") || tokens.Accept("session_user");
        Identifier? owner = isCaller ? null : tokens.TakeName();
        if (tokens.Current.Word is "create" or "grant")
            throw SqlException.Unsupported("a statement within CREATE SCHEMA", tokens.Offset);
        return new(name, ifNotExists, owner);
    }

    public static RenameSchemaStatement ParseAlter(TokenCursor tokens)
    {
        var schema = tokens.TakeName();
        tokens.Expect("rename", "to");
        return new(schema, tokens.TakeName());
    }

    public static DropSchemaStatement ParseDrop(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        return new(tokens.TakeList(static t => t.TakeName()), ifExists, DefinitionParser.ParseCascade(tokens));
    }
}
