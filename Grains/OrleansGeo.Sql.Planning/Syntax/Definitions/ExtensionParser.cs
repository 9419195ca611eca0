namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about extensions, after the word EXTENSION.</summary>
internal static class ExtensionParser
{
    public static ExtensionStatement ParseCreate(TokenCursor tokens, int start)
    {
        tokens.Accept("if", "not", "exists");
        var name = tokens.TakeName().Text;
        var extension = BuiltInExtension.Find(name) ?? throw Alternatives.Refusal($"CREATE EXTENSION {name}", start);
        var statement = new ExtensionStatement("CREATE EXTENSION", [$"{name} is built in, so nothing was created"]);
        tokens.Accept("with");
        while (tokens.Current.Word is "schema" or "version" or "cascade")
        {
            var option = tokens.Take();
            statement = option.Is("schema") ? statement with { Schema = tokens.TakeName() } : statement;
            if (option.Is("version") && tokens.Take().Text != extension.Version)
                throw SqlException.Unsupported($"another version of {name} than {extension.Version}", option.Offset);
        }

        return statement;
    }

    public static ExtensionStatement ParseDrop(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        var names = tokens.TakeList(static t => t.TakeName());
        tokens.Refuse("DROP EXTENSION with CASCADE", "cascade");
        tokens.Accept("restrict");
        return new("DROP EXTENSION", [.. names.Select(name => BuiltInExtension.Find(name.Text) switch
        {
            not null => $"{name.Text} is built in, so it stays",
            null when ifExists => $"{Missing(name).Message}, skipping",
            null => throw Missing(name),
        })]);
    }

    public static ExtensionStatement ParseComment(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        CommentParser.ParseText(tokens);
        if (BuiltInExtension.Find(name.Text) is null)
            throw Missing(name);
        return new("COMMENT", [$"{name.Text} is built in, so it keeps no comment"]);
    }

    private static SqlException Missing(Identifier name) =>
        new(SqlStates.UndefinedObject, $"extension \"{name.Text}\" does not exist", name.Offset);
}
