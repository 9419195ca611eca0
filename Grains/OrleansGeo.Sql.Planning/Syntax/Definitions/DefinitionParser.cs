namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about the catalog, and refuses those for objects that OrleansGeo does not have.</summary>
internal static class DefinitionParser
{
    public static bool Begins(Token token) =>
        token.Word is "create" or "alter" or "drop" or "comment" or "do" or "show" or "vacuum" or "analyze" or "analyse" or "grant"
            or "revoke";

    public static DefinitionStatement Parse(TokenCursor tokens)
    {
        tokens.Refuse("a tablespace", "alter", "table", "all", "in");
        tokens.Refuse("a tablespace", "alter", "index", "all", "in");
        var verb = tokens.Take();
        DefinitionStatement statement = verb.Text switch
        {
            _ when RoutineParser.TryParse(tokens, verb) is { } routine => routine,
            _ when TriggerParser.TryParse(tokens, verb) is { } trigger => trigger,
            "show" => ParseShow(tokens, verb.Offset),
            _ when TypeStatementParser.Follows(tokens, verb) => TypeStatementParser.Parse(tokens, verb),
            "vacuum" or "analyze" or "analyse" => ParseMaintenance(tokens, isVacuum: verb.Is("vacuum")),
            "create" or "alter" or "drop" when ViewParser.TryParse(tokens, verb) is { } view => view,
            "create" when tokens.Accept("database") => DatabaseParser.ParseCreate(tokens),
            "create" when PersistenceParser.TryParse(tokens, "table") is { } persistence => CreateTableParser.Parse(tokens, persistence),
            "create" when tokens.At("index") || tokens.At("unique") => IndexParser.ParseCreate(tokens),
            "create" when tokens.Accept("schema") => SchemaParser.ParseCreate(tokens),
            "create" when tokens.Accept("collation") => CollationParser.ParseCreate(tokens),
            "create" when tokens.Accept("extension") => ExtensionParser.ParseCreate(tokens, verb.Offset),
            "create" when PersistenceParser.TryParse(tokens, "sequence") is { } persistence =>
                SequenceParser.ParseCreate(tokens, persistence),
            "grant" or "revoke" => AccessParser.Parse(tokens, isGrant: verb.Is("grant")),
            "alter" when tokens.Accept("default", "privileges") => AccessParser.ParseDefaults(tokens),
            "alter" when AccessParser.TryParseOwner(tokens) is { } owner => owner,
            "alter" when tokens.Accept("schema") => SchemaParser.ParseAlter(tokens),
            "alter" when tokens.Accept("database") => DatabaseParser.ParseAlter(tokens),
            "alter" when tokens.Accept("table") => AlterTableParser.Parse(tokens),
            "alter" when tokens.Accept("index") => IndexParser.ParseAlter(tokens),
            "drop" when tokens.Accept("database") => DatabaseParser.ParseDrop(tokens),
            "drop" when tokens.Accept("table") => ParseDropTable(tokens),
            "drop" when tokens.Accept("index") => IndexParser.ParseDrop(tokens),
            "drop" when tokens.Accept("schema") => SchemaParser.ParseDrop(tokens),
            "drop" when tokens.Accept("collation") => CollationParser.ParseDrop(tokens),
            "drop" when tokens.Accept("extension") => ExtensionParser.ParseDrop(tokens),
            "alter" or "drop" when tokens.Accept("sequence") => SequenceParser.Parse(tokens, verb),
            "comment" when tokens.Accept("on", "extension") => ExtensionParser.ParseComment(tokens),
            "comment" => CommentParser.Parse(tokens, verb.Offset),
            "do" => DoStatement.Parse(tokens),
            _ => throw RefuseOtherObject(tokens, verb),
        };
        return statement with
        {
            Offset = verb.Offset,
            Length = tokens.TakenEnd - verb.Offset,
            Text = $"{tokens.TextFrom(verb.Offset)}",
        };
    }

    /// <summary>Parses the name of a table or index, which may have a schema.</summary>
    public static TableSyntax ParseName(TokenCursor tokens) => WithoutDatabase(FromParser.ParseQualifiedName(tokens));

    /// <summary>Does the same where ONLY may come first.</summary>
    public static TableSyntax ParseTableName(TokenCursor tokens) => WithoutDatabase(FromParser.ParseTableName(tokens));

    public static ImmutableArray<Identifier> ParseNames(TokenCursor tokens) => tokens.TakeListInParentheses(static t => t.TakeName());

    /// <summary>Takes CASCADE or RESTRICT. Returns true for CASCADE.</summary>
    public static bool ParseCascade(TokenCursor tokens) => !tokens.Accept("restrict") && tokens.Accept("cascade");

    private static TableSyntax WithoutDatabase(TableSyntax name)
    {
        if (name.Database is not null)
            throw SqlException.Unsupported("a name with a database", name.Offset);
        return name;
    }

    private static DropTableStatement ParseDropTable(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        var tables = tokens.TakeList(ParseName);
        return new(tables, ifExists, ParseCascade(tokens));
    }

    private static ShowStatement ParseShow(TokenCursor tokens, int start)
    {
        if (tokens.Accept("create"))
        {
            if (tokens.Current.Word is "all" or "database" or "view" or "sequence" && Keywords.IsName(tokens.Peek(1)))
                throw SqlException.Unsupported($"SHOW CREATE {tokens.Current.Text.ToUpperInvariant()}", start);
            tokens.Accept("table");
            return new(ShowSubject.CreateTable) { Table = ParseName(tokens) };
        }
        if (tokens.Accept("tables"))
            return new(ShowSubject.Tables) { Database = tokens.Accept("from") ? tokens.TakeName() : null };
        if (tokens.Accept("databases"))
            return new(ShowSubject.Databases);
        if (tokens.Accept("regions", "from", "cluster"))
            return new(ShowSubject.ClusterRegions);
        if (tokens.At("regions", "from", "all"))
            throw SqlException.Unsupported("SHOW REGIONS FROM ALL DATABASES", start);
        ShowSubject subject;
        if (tokens.Accept("regions"))
            subject = tokens.At("from") ? ShowSubject.DatabaseRegions : ShowSubject.Regions;
        else if (tokens.Accept("super", "regions"))
            subject = ShowSubject.SuperRegions;
        else if (tokens.Accept("survival", "goal"))
            subject = ShowSubject.SurvivalGoal;
        else
            throw SqlException.Unsupported($"SHOW {tokens.TakeLabel().Text}", start);
        if (!tokens.Accept("from"))
            return new(subject);
        tokens.Expect("database");
        return new(subject) { Database = Keywords.IsName(tokens.Current) ? tokens.TakeName() : null };
    }

    private static MaintenanceStatement ParseMaintenance(TokenCursor tokens, bool isVacuum)
    {
        var analyzes = !isVacuum;
        if (tokens.At("("))
        {
            analyzes |= tokens.TakeListInParentheses(t => ParseMaintenanceOption(t, isVacuum)).Any(static o => o is "analyze" or "analyse");
        }
        else
        {
            foreach (var word in isVacuum ? (string[])["full", "freeze", "verbose"] : ["verbose"])
                tokens.Accept(word);
            analyzes = analyzes || tokens.Accept("analyze") || tokens.Accept("analyse");
        }
        return new(isVacuum ? "VACUUM" : "ANALYZE", Keywords.IsName(tokens.Current) ? tokens.TakeList(ParseTable) : [])
        {
            Analyzes = analyzes,
        };

        (TableSyntax, ImmutableArray<Identifier>) ParseTable(TokenCursor t)
        {
            var table = ParseName(t);
            if (!analyzes)
                t.Refuse("a list of columns without ANALYZE", "(");
            return (table, t.At("(") ? ParseNames(t) : []);
        }
    }

    private static string ParseMaintenanceOption(TokenCursor tokens, bool isVacuum)
    {
        var name = tokens.TakeLabel();
        if (!tokens.At(",") && !tokens.At(")"))
            tokens.Take();
        var isKnown = name.Text is "verbose" or "skip_locked" || (isVacuum && name.Text is "full" or "freeze" or "analyze" or "analyse"
            or "disable_page_skipping" or "index_cleanup" or "process_toast" or "truncate" or "parallel");
        if (!isKnown)
            throw new SqlException(SqlStates.SyntaxError, $"unrecognized option \"{name.Text}\"", name.Offset);
        return name.Text;
    }

    private static SqlException RefuseOtherObject(TokenCursor tokens, Token verb)
    {
        const int WordsMax = 6;
        var words = new List<string> { verb.Text };
        while (words.Count < WordsMax && tokens.Current.Word is "or" or "replace" or "temp" or "temporary" or "unlogged" or "global"
            or "local" or "materialized" or "recursive" or "foreign" or "constraint" or "event" or "default" or "trusted" or "procedural"
            or "access" or "text" or "large")
            words.Add(tokens.Take().Text);
        if (tokens.Current.Word is not ("aggregate" or "cast" or "collation" or "conversion" or "data" or "domain" or "extension"
            or "function" or "group" or "language" or "method" or "object" or "operator" or "owned" or "policy" or "privileges"
            or "procedure" or "publication" or "role" or "routine" or "rule" or "schema" or "search" or "sequence" or "server"
            or "statistics" or "subscription" or "system" or "table" or "tablespace" or "transform" or "trigger" or "type" or "user"
            or "view"))
            return tokens.Unexpected();
        return Alternatives.Refusal(string.Join(' ', words.Append(tokens.Current.Text)).ToUpperInvariant(), verb.Offset);
    }
}
