namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses CREATE, ALTER and DROP DATABASE, with CockroachDB's clauses for regions.</summary>
internal static class DatabaseParser
{
    public static CreateDatabaseStatement ParseCreate(TokenCursor tokens)
    {
        var ifNotExists = tokens.Accept("if", "not", "exists");
        var name = tokens.TakeName();
        tokens.Accept("with");
        var (settings, given) = (new DatabaseSettings(), new HashSet<string>(StringComparer.Ordinal));
        while (tokens.Current.Kind == TokenKind.Word)
        {
            if (!given.Add(tokens.At("region") ? "regions" : tokens.Current.Text))
                throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant options", tokens.Offset);
            if (AcceptSetting(tokens, "regions") || AcceptSetting(tokens, "region"))
                settings = settings with { Regions = tokens.TakeList(ParseRegion) };
            else if (TryParseSetting(tokens, settings) is { } changed)
                settings = changed;
            else
                settings = ParseOption(tokens, settings);
        }
        return new(name, ifNotExists, settings);
    }

    public static AlterDatabaseStatement ParseAlter(TokenCursor tokens) => new(tokens.TakeName(), ParseAction(tokens));

    public static DropDatabaseStatement ParseDrop(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        var name = tokens.TakeName();
        var force = tokens.Accept("with") || tokens.At("(");
        if (force)
            tokens.Expect("(", "force", ")");
        else
            tokens.Accept("cascade");
        return new(name, ifExists, force);
    }

    /// <summary>Parses a region, which is a name or a string.</summary>
    public static Identifier ParseRegion(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var region = tokens.Current.Kind == TokenKind.String ? new(tokens.Take().Text, IsQuoted: true, offset) : tokens.TakeName();
        if (tokens.At("-"))
            throw new SqlException(SqlStates.SyntaxError, "a region with a hyphen needs quotes, as in \"us-east1\"", offset);
        return region;
    }

    /// <summary>Parses the goal after SURVIVE, and tells whether it is the failure of a region.</summary>
    public static bool ParseGoal(TokenCursor tokens)
    {
        var isRegion = tokens.Accept("region");
        if (!isRegion)
            tokens.Expect("zone");
        tokens.Expect("failure");
        return isRegion;
    }

    private static DatabaseAction ParseAction(TokenCursor tokens)
    {
        if (tokens.Accept("add", "region"))
            return new DatabaseAction.AddRegion(tokens.Accept("if", "not", "exists"), ParseRegion(tokens));
        if (tokens.Accept("drop", "region"))
            return new DatabaseAction.DropRegion(tokens.Accept("if", "exists"), ParseRegion(tokens));
        if (tokens.Accept("drop", "secondary", "region"))
            return new DatabaseAction.DropSecondaryRegion(tokens.Accept("if", "exists"));
        if (tokens.Accept("drop", "super", "region"))
            return new DatabaseAction.DropSuperRegion(tokens.Accept("if", "exists"), ParseRegion(tokens));
        var isNew = tokens.Accept("add", "super", "region");
        if (isNew || tokens.Accept("alter", "super", "region"))
        {
            var name = ParseRegion(tokens);
            tokens.Expect("values");
            return new DatabaseAction.SetSuperRegion(isNew, name, tokens.TakeList(ParseRegion));
        }
        var first = tokens.Current;
        if (first.Is("reset")
            || (first.Is("set") && tokens.Peek(1).Word is not ("primary" or "secondary" or "survive" or "placement" or "tablespace")))
            return ParseDefault(tokens);

        tokens.Accept("set");
        if (TryParseSetting(tokens, new()) is { } settings)
            return new DatabaseAction.Set(settings);
        throw first.Word is "set" or "rename" or "refresh" or "with" or "connection" or "allow_connections"
            or "is_template" or "configure"
            ? SqlException.Unsupported($"ALTER DATABASE … {first.Text.ToUpperInvariant()}", first.Offset)
            : tokens.Unexpected();
    }

    private static DatabaseAction.SetDefault ParseDefault(TokenCursor tokens)
    {
        tokens.Refuse("ALTER DATABASE … SET SESSION", "set", "session");
        var offset = tokens.Peek(1).Offset;
        return SessionParser.TryParse(tokens) switch
        {
            SessionStatement.Set { IsLocal: false } set => new(set.Name, set.Value),
            SessionStatement.ResetAll => new(Name: null, Value: null),
            _ => throw new SqlException(SqlStates.SyntaxError, "ALTER DATABASE … SET needs the name of a setting", offset),
        };
    }

    private static DatabaseSettings? TryParseSetting(TokenCursor tokens, DatabaseSettings settings) =>
        AcceptSetting(tokens, "primary", "region") ? settings with { PrimaryRegion = ParseRegion(tokens) }
        : AcceptSetting(tokens, "secondary", "region") ? settings with { SecondaryRegion = ParseRegion(tokens) }
        : AcceptSetting(tokens, "survive") ? settings with { SurvivesRegion = ParseGoal(tokens) }
        : tokens.Accept("placement", "restricted") ? settings with { IsRestricted = true }
        : tokens.Accept("placement", "default") ? settings with { IsRestricted = false }
        : null;

    private static bool AcceptSetting(TokenCursor tokens, params ReadOnlySpan<string> words)
    {
        if (!tokens.Accept(words))
            return false;
        tokens.Accept("=");
        return true;
    }

    // An option of PostgreSQL is accepted if it asks for what every database has, or for the characters of the locale C.
    private static DatabaseSettings ParseOption(TokenCursor tokens, DatabaseSettings settings)
    {
        var option = tokens.Current;
        string[] usual = option.Text switch
        {
            "encoding" => ["utf8", "utf-8", "unicode"],
            "template" => ["template0", "template1"],
            "lc_collate" or "lc_ctype" or "locale" => ["c", "posix", "c.utf8", "c.utf-8"],
            "locale_provider" => ["libc"],
            "tablespace" => ["pg_default"],
            "connection" => ["-1"],
            "allow_connections" => ["true"],
            "is_template" => ["false"],
            "strategy" => ["wal_log", "file_copy"],
            "owner" or "icu_locale" or "collation_version" or "oid" => [],
            _ => throw tokens.Unexpected(),
        };
        tokens.Take();
        if (option.Is("connection"))
            tokens.Expect("limit");
        tokens.Accept("=");
        if (tokens.Accept("default"))
            return settings;
        var value = StorageParameterParser.ParseValue(tokens).ToLowerInvariant();
        if (!usual.Contains(value))
            throw SqlException.Unsupported($"this value of the option {option.Text.ToUpperInvariant()} of a database", option.Offset);
        var decidesCase = option.Is("lc_ctype") || (option.Is("locale") && settings.HasAsciiCase is null);
        return decidesCase ? settings with { HasAsciiCase = value is "c" or "posix" } : settings;
    }
}
