namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses COPY. COPY FROM becomes an INSERT, and COPY TO a query.</summary>
internal static class CopyParser
{
    public static QueryStatement Parse(TokenCursor tokens)
    {
        var start = tokens.Take().Offset;
        var options = new List<CopyOption>();
        if (tokens.At("binary"))
            options.Add(Option("format", tokens.Offset, tokens.Take().Text));
        var query = options.Count == 0 && tokens.At("(") ? ParseQuery(tokens) : null;
        var table = query is null ? FromParser.ParseQualifiedName(tokens) : null;
        var columns = query is null && tokens.At("(") ? tokens.TakeListInParentheses(TakeName) : [];
        var isFrom = query is null && tokens.Accept("from");
        if (!isFrom)
            tokens.Expect("to");
        ParseChannel(tokens);
        ParseOptions(tokens, options);
        tokens.Refuse("WHERE in COPY", "where");
        var copy = new CopyOptionRules(options, isFrom).ToSyntax();
        query ??= !isFrom ? new CopyTableSyntax(table!, columns, start)
            : new InsertSyntax(
                table!, [.. columns.Select(name => new TargetSyntax(name, HasField: false))], new CopyDataSyntax(copy, start), start)
            {
                Overriding = Overriding.SystemValue,
            };
        return SqlParser.StatementOf(query, start, tokens) with { Copy = copy };
    }

    private static Identifier TakeName(TokenCursor tokens) => tokens.TakeName();

    private static CopyOption Option(string name, int offset, string? value) => new(name, offset) { Value = value };

    private static QuerySyntax ParseQuery(TokenCursor tokens)
    {
        tokens.Expect("(");
        var query = QueryParser.Parse(tokens, allowsWrite: true);
        tokens.Expect(")");
        if (query is WriteSyntax { Returning.IsEmpty: true })
            throw new SqlException(SqlStates.FeatureNotSupported, "COPY query must have a RETURNING clause", query.Offset);
        return query;
    }

    private static void ParseChannel(TokenCursor tokens)
    {
        if (tokens.At("program") || tokens.Current.Kind == TokenKind.String)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                @"COPY with a file or a program of the server is not supported; use STDIN or STDOUT, or \copy in psql", tokens.Offset);
        }

        // PostgreSQL takes either word for both directions.
        if (!tokens.Accept("stdin"))
            tokens.Expect("stdout");
    }

    private static void ParseOptions(TokenCursor tokens, List<CopyOption> options)
    {
        if (tokens.Accept("using", "delimiters") || tokens.Accept("delimiters"))
            options.Add(Option("delimiter", tokens.Offset, tokens.Take(TokenKind.String).Text));
        tokens.Accept("with");
        if (tokens.At("("))
        {
            options.AddRange(tokens.TakeListInParentheses(ParseOption));
            return;
        }

        while (tokens.Current.Kind == TokenKind.Word && !tokens.At("where"))
            options.Add(ParseOldOption(tokens));
    }

    private static CopyOption ParseOption(TokenCursor tokens)
    {
        var name = tokens.TakeLabel();
        var option = new CopyOption(name.Text, name.Offset);
        return tokens.At(",") || tokens.At(")") ? option
            : tokens.Accept("*") ? option with { IsStar = true }
            : tokens.At("(") ? option with { Columns = tokens.TakeListInParentheses(TakeName) }
            : tokens.Current.Kind is TokenKind.String or TokenKind.Number ? option with { Value = tokens.Take().Text }
            : option with { Value = tokens.TakeLabel().Text };
    }

    // The form without parentheses, from before PostgreSQL 9.0. Users of psql still write it.
    private static CopyOption ParseOldOption(TokenCursor tokens)
    {
        var (word, offset) = (tokens.Current.Word, tokens.Offset);
        if (tokens.Accept("force", "quote", "*"))
            return new("force_quote", offset) { IsStar = true };
        var forced = tokens.Accept("force", "quote") ? "force_quote"
            : tokens.Accept("force", "not", "null") ? "force_not_null"
            : tokens.Accept("force", "null") ? "force_null"
            : null;
        if (forced is not null)
            return new(forced, offset) { Columns = tokens.TakeList(TakeName) };
        if (word is not ("binary" or "csv" or "header" or "freeze" or "delimiter" or "null" or "quote" or "escape" or "encoding"))
            throw tokens.Unexpected();
        tokens.Take();
        if (word is "binary" or "csv" or "header" or "freeze")
            return word is "binary" or "csv" ? Option("format", offset, word) : new(word, offset);
        tokens.Accept("as");
        return Option(word, offset, tokens.Take(TokenKind.String).Text);
    }
}
