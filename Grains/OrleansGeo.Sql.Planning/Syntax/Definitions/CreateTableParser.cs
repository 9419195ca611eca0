namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses CREATE TABLE, with its locality and its survival goal.</summary>
internal static class CreateTableParser
{
    public static DefinitionStatement Parse(TokenCursor tokens, Persistence persistence)
    {
        var ifNotExists = tokens.Accept("if", "not", "exists");
        var table = PersistenceParser.ParseName(tokens, persistence);
        tokens.Refuse("a typed table", "of");
        tokens.RefuseWithAlternative("PARTITION OF", "partition");
        if (HasQuery(tokens))
            return ParseWithQuery(tokens, new(table, ifNotExists, [], []));
        var (columns, constraints, likes) = (new List<ColumnDefinition>(), new List<ConstraintSyntax>(), new List<LikeSyntax>());
        tokens.Expect("(");
        for (var isFirst = true; isFirst ? !tokens.At(")") : tokens.Accept(","); isFirst = false)
        {
            if (tokens.Accept("like"))
                likes.Add(ParseLike(tokens, columns.Count));
            else if (IndexParser.AtInlineIndex(tokens))
                constraints.Add(IndexParser.ParseInline(tokens));
            else if (ConstraintParser.AtTableConstraint(tokens))
                constraints.Add(ConstraintParser.ParseOfTable(tokens));
            else
                columns.Add(ColumnParser.Parse(tokens, constraints));
        }
        tokens.Expect(")");
        tokens.RefuseWithAlternative("INHERITS", "inherits");
        tokens.RefuseWithAlternative("PARTITION BY", "partition");
        var (parameters, onCommit) = ParseStorage(tokens);
        var own = ParsePlacement(tokens, parameters);
        var noted = columns.Select(static column => column.Noted).FirstOrDefault(static clauses => clauses is not null);
        return new CreateTableStatement(table, ifNotExists, [.. columns], [.. constraints])
        {
            Likes = [.. likes],
            OnCommit = onCommit,
            Parameters = [.. noted?.Parameters ?? [], .. own.Parameters],
            Locality = own.Locality ?? noted?.Locality,
            SurvivesRegion = own.SurvivesRegion ?? noted?.SurvivesRegion,
        };
    }

    public static TableClauses ParseClauses(TokenCursor tokens) => ParsePlacement(tokens, ParseStorage(tokens).Parameters);

    /// <summary>Parses the words after LOCALITY.</summary>
    public static LocalitySyntax ParseLocality(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        if (tokens.Accept("global"))
            return new(LocalityForm.Global, null, offset);
        tokens.Expect("regional");
        if (tokens.Accept("by", "row"))
        {
            var column = tokens.Accept("as") ? tokens.TakeName() : default(Identifier?);
            return new(LocalityForm.RegionalByRow, column, offset) { Follows = tokens.At("follows") ? ParseFollows(tokens) : null };
        }
        if (tokens.Accept("by"))
            tokens.Expect("table");
        var hasRegion = tokens.Accept("in") && !tokens.Accept("primary", "region");
        return new(LocalityForm.Regional, hasRegion ? DatabaseParser.ParseRegion(tokens) : null, offset);
    }

    public static ForeignKeySyntax ParseFollows(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        tokens.Expect("follows");
        var parent = DefinitionParser.ParseName(tokens);
        return new(Name: null, DefinitionParser.ParseNames(tokens), parent, Referenced: [], offset);
    }

    /// <summary>Parses the words after SURVIVE. Returns null for DEFAULT, which is the goal of the database.</summary>
    public static bool? ParseGoal(TokenCursor tokens) => tokens.Accept("default") ? null : DatabaseParser.ParseGoal(tokens);

    private static TableClauses ParsePlacement(TokenCursor tokens, ImmutableArray<StorageParameter> parameters) => new(
        parameters, tokens.Accept("locality") ? ParseLocality(tokens) : null, tokens.Accept("survive") ? ParseGoal(tokens) : null);

    private static LikeSyntax ParseLike(TokenCursor tokens, int position)
    {
        var (table, parts) = (DefinitionParser.ParseName(tokens), LikeParts.None);
        while (tokens.Current.Word is "including" or "excluding")
        {
            var includes = tokens.Take().Is("including");
            var part = tokens.Current.Word switch
            {
                "comments" => LikeParts.Comments,
                "constraints" => LikeParts.Constraints,
                "defaults" => LikeParts.Defaults,
                "generated" => LikeParts.Generated,
                "identity" => LikeParts.Identity,
                "indexes" => LikeParts.Indexes,
                "all" => LikeParts.All,
                "compression" or "statistics" or "storage" => LikeParts.None,
                _ => throw tokens.Unexpected(),
            };
            tokens.Take();
            parts = includes ? parts | part : parts & ~part;
        }

        return new(table, parts, position);
    }

    // The query and the options before it may follow a list of names without types.
    private static bool HasQuery(TokenCursor tokens)
    {
        var ahead = 0;
        while (tokens.Peek(ahead).Is(ahead == 0 ? "(" : ",") && Keywords.IsName(tokens.Peek(ahead + 1)))
            ahead += 2;
        return tokens.Peek(ahead > 0 && tokens.Peek(ahead).Is(")") ? ahead + 1 : 0).Word
            is "as" or "with" or "without" or "using" or "on" or "tablespace";
    }

    private static CreateTableAsStatement ParseWithQuery(TokenCursor tokens, CreateTableStatement create)
    {
        var names = tokens.At("(") ? DefinitionParser.ParseNames(tokens) : [];
        var (parameters, onCommit) = ParseStorage(tokens);
        create = create with { Parameters = parameters, OnCommit = onCommit };
        tokens.Expect("as");
        tokens.Refuse("CREATE TABLE … AS EXECUTE", "execute");
        var start = tokens.Offset;
        var query = SqlParser.StatementOf(QueryParser.Parse(tokens), start, tokens);
        var hasData = tokens.Accept("with", "data") || !tokens.Accept("with", "no", "data");
        return new(create, names, query, hasData);
    }

    private static (ImmutableArray<StorageParameter> Parameters, CommitAction? OnCommit) ParseStorage(TokenCursor tokens)
    {
        if (!tokens.Accept("using", "heap"))
            tokens.Refuse("an access method of a table", "using");
        var parameters = !tokens.Accept("without", "oids") && tokens.Accept("with") ? StorageParameterParser.ParseOfTable(tokens) : [];
        var onCommit = PersistenceParser.TryParseOnCommit(tokens);
        ConstraintParser.SkipTablespace(tokens);
        return (parameters, onCommit);
    }
}
