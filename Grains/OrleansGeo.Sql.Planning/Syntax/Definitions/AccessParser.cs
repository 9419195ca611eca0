namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about privileges and owners. There are no roles, so any name of one is accepted.</summary>
internal static class AccessParser
{
    private static readonly string[] s_ofTables = ["select", "insert", "update", "delete", "truncate", "references", "trigger", "maintain"];
    private static readonly string[] s_ofSequences = ["usage", "select", "update"];

    /// <summary>Parses GRANT or REVOKE, after that word.</summary>
    public static AccessStatement Parse(TokenCursor tokens, bool isGrant)
    {
        var command = isGrant ? "GRANT" : "REVOKE";
        _ = !isGrant && (tokens.Accept("grant", "option", "for") || tokens.Accept("admin", "option", "for"));
        var privileges = tokens.TakeList(ParsePrivilege);
        var statement = new AccessStatement($"{command} ROLE");
        if (tokens.Accept("on"))
        {
            statement = new(command) { Columns = [.. privileges.SelectMany(static one => one.Columns)] };
            (statement, var allowed) = ParseObjects(tokens, statement);
            Check(privileges, allowed, allowsColumns: statement is { Relations.IsEmpty: false, Kind: AccessKind.TableOrSequence });
        }

        SkipRoles(tokens, isGrant);
        return statement;
    }

    /// <summary>Parses ALTER DEFAULT PRIVILEGES, after these words.</summary>
    public static AccessStatement ParseDefaults(TokenCursor tokens)
    {
        var statement = new AccessStatement("ALTER DEFAULT PRIVILEGES");
        while (tokens.At("for") || tokens.At("in"))
        {
            if (tokens.Accept("in", "schema"))
                statement = statement with { Schemas = statement.Schemas.AddRange(ParseNames(tokens)) };
            else if (tokens.Accept("for", "role") || tokens.Accept("for", "user"))
                tokens.TakeList(ParseRole);
            else
                throw tokens.Unexpected();
        }

        var isGrant = tokens.TakeOneOf("grant", "revoke") == "grant";
        _ = !isGrant && tokens.Accept("grant", "option", "for");
        var privileges = tokens.TakeList(ParsePrivilege);
        tokens.Expect("on");
        tokens.Refuse("a default privilege on large objects", "large", "objects");
        Check(privileges, TakePrivilegesOfAll(tokens), allowsColumns: false);
        SkipRoles(tokens, isGrant);
        return statement;
    }

    /// <summary>Parses the new owner of a schema, database, sequence or index, after ALTER. Returns null for another statement.</summary>
    public static AccessStatement? TryParseOwner(TokenCursor tokens)
    {
        var kind = tokens.Current.Word;
        var name = kind is "sequence" or "index" && tokens.Peek(1).Is("if") && tokens.Peek(2).Is("exists") ? 3 : 1;
        var after = name + (tokens.Peek(name + 1).Is(".") ? 3 : 1);
        if (kind is not ("schema" or "database" or "sequence" or "index" or "collation") || !tokens.Peek(after).Is("owner"))
            return null;

        tokens.Take();
        var statement = new AccessStatement($"ALTER {kind.ToUpperInvariant()}") { IfExists = tokens.Accept("if", "exists") };
        statement = kind switch
        {
            "schema" => statement with { Schemas = [tokens.TakeName()] },
            "database" => statement with { Databases = [tokens.TakeName()] },
            "collation" => statement with { Collation = DefinitionParser.ParseName(tokens) },
            "index" => statement with { Relations = [DefinitionParser.ParseName(tokens)], Kind = AccessKind.Index },
            _ => statement with { Relations = [DefinitionParser.ParseName(tokens)], Kind = AccessKind.Sequence },
        };
        if (!AcceptOwner(tokens))
            throw tokens.Unexpected();
        return statement;
    }

    /// <summary>Takes OWNER TO with its role, if that comes next.</summary>
    public static bool AcceptOwner(TokenCursor tokens)
    {
        if (!tokens.Accept("owner", "to"))
            return false;
        ParseRole(tokens);
        return true;
    }

    private static ImmutableArray<Identifier> ParseNames(TokenCursor tokens) => tokens.TakeList(static t => t.TakeName());

    private static Identifier ParseRole(TokenCursor tokens)
    {
        tokens.Accept("group");
        return tokens.Current.Word is "current_user" or "current_role" or "session_user" ? tokens.TakeLabel() : tokens.TakeName();
    }

    private static (Identifier Name, ImmutableArray<Identifier> Columns) ParsePrivilege(TokenCursor tokens)
    {
        var name = tokens.Current.Word is "all" or "select" or "create" or "references" ? tokens.TakeLabel() : tokens.TakeName();
        _ = name.Text == "all" && tokens.Accept("privileges");
        return (name, tokens.At("(") ? DefinitionParser.ParseNames(tokens) : []);
    }

    // Also returns the privileges that such objects have.
    private static (AccessStatement Statement, string[] Privileges) ParseObjects(TokenCursor tokens, AccessStatement statement)
    {
        if (tokens.Accept("all"))
        {
            var privileges = TakePrivilegesOfAll(tokens);
            tokens.Expect("in", "schema");
            return (statement with { Schemas = ParseNames(tokens) }, privileges);
        }

        // These words can also be the name of a table.
        var kind = tokens.Peek(1).Word is "to" or "from" || tokens.Peek(1).Kind == TokenKind.Punctuation ? "" : tokens.Current.Word;
        if (kind is "language" or "large" or "foreign" or "tablespace" or "parameter")
            throw SqlException.Unsupported($"{statement.Command} ON {kind.ToUpperInvariant()}", tokens.Offset);
        if (kind is "function" or "procedure" or "routine" && tokens.Accept(kind))
            return (statement with { Routines = tokens.TakeList(t => RoutineParser.ParseReference(t, kind)) }, ["execute"]);
        _ = kind is "schema" or "database" or "sequence" or "table" or "type" or "domain" && tokens.Accept(kind);
        return kind switch
        {
            "schema" => (statement with { Schemas = ParseNames(tokens) }, ["usage", "create"]),
            "database" => (statement with { Databases = ParseNames(tokens) }, ["create", "connect", "temporary", "temp"]),
            "type" or "domain" => (statement with { Types = tokens.TakeList(DefinitionParser.ParseName) }, ["usage"]),
            "sequence" => (WithRelations(AccessKind.Sequence), s_ofSequences),
            _ => (WithRelations(AccessKind.TableOrSequence), [.. s_ofTables, "usage"]),
        };

        AccessStatement WithRelations(AccessKind allowed) =>
            statement with { Relations = tokens.TakeList(DefinitionParser.ParseName), Kind = allowed };
    }

    private static string[] TakePrivilegesOfAll(TokenCursor tokens)
    {
        string[] privileges = tokens.Current.Word switch
        {
            "tables" => s_ofTables,
            "sequences" => s_ofSequences,
            "functions" or "procedures" or "routines" => ["execute"],
            "types" => ["usage"],
            "schemas" => ["usage", "create"],
            _ => throw tokens.Unexpected(),
        };
        tokens.Take();
        return privileges;
    }

    private static void Check(
        ImmutableArray<(Identifier Name, ImmutableArray<Identifier> Columns)> privileges, string[] allowed, bool allowsColumns)
    {
        foreach (var (name, columns) in privileges)
        {
            var isKnown = name.Text is "all" or "usage" or "create" or "connect" or "temporary" or "temp" or "execute"
                || s_ofTables.Contains(name.Text);
            if (!isKnown)
                throw new SqlException(SqlStates.SyntaxError, $"unrecognized privilege type \"{name.Text}\"", name.Offset);
            if ((name.Text != "all" && !allowed.Contains(name.Text)) || (!columns.IsEmpty && !allowsColumns))
                throw new SqlException(SqlStates.InvalidGrant, $"invalid privilege type \"{name.Text}\" for this object", name.Offset);
        }
    }

    private static void SkipRoles(TokenCursor tokens, bool isGrant)
    {
        tokens.Expect(isGrant ? "to" : "from");
        tokens.TakeList(ParseRole);
        _ = isGrant && (tokens.Accept("with", "grant", "option") || tokens.Accept("with", "admin", "option"));
        if (tokens.Accept("granted", "by"))
            ParseRole(tokens);
        _ = !isGrant && DefinitionParser.ParseCascade(tokens);
    }
}
