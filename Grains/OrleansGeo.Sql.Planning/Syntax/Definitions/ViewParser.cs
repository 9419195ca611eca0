namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about views.</summary>
internal static class ViewParser
{
    /// <summary>Parses the words after CREATE, ALTER or DROP. Returns null, and takes none, if they are about another object.</summary>
    public static DefinitionStatement? TryParse(TokenCursor tokens, Token verb)
    {
        if (verb.Is("create"))
            return AtCreate(tokens) ? ParseCreate(tokens) : null;
        if (!tokens.Accept("view"))
            return null;
        if (verb.Is("alter"))
            return ParseAlter(tokens);
        var ifExists = tokens.Accept("if", "exists");
        return new DropViewStatement(tokens.TakeList(DefinitionParser.ParseName), ifExists, DefinitionParser.ParseCascade(tokens));
    }

    /// <summary>Parses the text of the query of a view.</summary>
    public static QuerySyntax ParseQuery(string text)
    {
        var tokens = new TokenCursor(text);
        var query = QueryParser.Parse(tokens);
        tokens.ExpectEnd();
        return query;
    }

    private static bool AtCreate(TokenCursor tokens)
    {
        var ahead = tokens.At("or", "replace") ? 2 : 0;
        while (tokens.Peek(ahead).Word is "local" or "global" or "temp" or "temporary" or "unlogged" or "recursive")
            ahead++;
        return tokens.Peek(ahead).Is("view");
    }

    private static CreateViewStatement ParseCreate(TokenCursor tokens)
    {
        var replaces = tokens.Accept("or", "replace");
        var ofRecursive = PersistenceParser.TryParse(tokens, "recursive");
        var persistence = ofRecursive ?? PersistenceParser.TryParse(tokens, "view") ?? throw tokens.Unexpected();
        if (persistence == Persistence.Unlogged)
            throw new SqlException(SqlStates.SyntaxError, "a view cannot be unlogged, because it stores no rows", tokens.Offset);
        if (ofRecursive is not null)
            tokens.Expect("view");
        var name = PersistenceParser.ParseName(tokens, persistence);
        var columns = ofRecursive is not null || tokens.At("(") ? DefinitionParser.ParseNames(tokens) : [];
        var options = tokens.Accept("with") ? tokens.TakeListInParentheses(ParseOption) : [];
        tokens.Expect("as");
        var (start, query) = (tokens.Offset, TakeQuery(tokens));
        if (tokens.Accept("with"))
            options = options.Add(ParseCheckOption(tokens));
        if (options.Length > 1)
            throw new SqlException(SqlStates.InvalidParameterValue, "parameter \"check_option\" specified more than once", name.Offset);
        if (ofRecursive is not null)
        {
            var (own, list) = (Identifiers.Quote(name.Name.Text), string.Join(", ", columns.Select(one => Identifiers.Quote(one.Text))));
            var prefix = $"WITH RECURSIVE {own}({list}) AS (";
            (query, start) = ($"{prefix}{query}) SELECT {list} FROM {own}", start - prefix.Length);
        }
        return new(name, replaces, columns, query, start, options.FirstOrDefault());
    }

    private static string TakeQuery(TokenCursor tokens)
    {
        var (start, targets) = (tokens.Offset, tokens.Targets.Count);
        var obstacle = SqlParser.StatementOf(QueryParser.Parse(tokens), start, tokens) switch
        {
            _ when tokens.Targets.Count > targets => "SELECT … INTO",
            { Writes.IsEmpty: false } => "a statement that writes",
            { AsOfSystemTime: not null } => "AS OF SYSTEM TIME",
            _ => null,
        };
        if (obstacle is not null)
            throw SqlException.Unsupported($"{obstacle} in a view", start);
        return $"{tokens.TextFrom(start)}";
    }

    private static CheckOption ParseOption(TokenCursor tokens)
    {
        var name = tokens.TakeLabel();
        return (name.Text, tokens.Accept("=") ? tokens.Take().Text.ToLowerInvariant() : "") switch
        {
            ("check_option", "local") => CheckOption.Local,
            ("check_option", "cascaded") => CheckOption.Cascaded,
            ("security_barrier" or "security_invoker", _) =>
                throw SqlException.Unsupported($"the option {name.Text} of a view", name.Offset),
            _ => throw new SqlException(SqlStates.InvalidParameterValue, $"invalid option \"{name.Text}\" of a view", name.Offset),
        };
    }

    private static CheckOption ParseCheckOption(TokenCursor tokens)
    {
        var isLocal = !tokens.Accept("cascaded") && tokens.Accept("local");
        tokens.Expect("check", "option");
        return isLocal ? CheckOption.Local : CheckOption.Cascaded;
    }

    private static DefinitionStatement ParseAlter(TokenCursor tokens)
    {
        var name = tokens.At("if", "exists") ? 2 : 0;
        var action = name + (tokens.Peek(name + 1).Is(".") ? 3 : 1);
        if (tokens.Peek(action).Word is "set" or "reset" && tokens.Peek(action + 1).Is("("))
            throw SqlException.Unsupported("changing the options of a view other than by CREATE OR REPLACE VIEW", tokens.Offset);
        return AlterTableParser.Parse(tokens) switch
        {
            AccessStatement owner => owner with { Command = "ALTER VIEW", Kind = AccessKind.View },
            AlterTableStatement statement => new AlterViewStatement(statement),
            _ => throw new SqlException(SqlStates.SyntaxError, "ALTER VIEW takes one view", tokens.Offset),
        };
    }
}
