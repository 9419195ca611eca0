namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses statements by recursive descent, without backtracking.</summary>
internal static class SqlParser
{
    /// <summary>Returns the statements of a text, without the empty ones.</summary>
    /// <exception cref="SqlException">42601 for a mistake, 0A000 for SQL that is not supported, 54000 or 54001 above a limit.</exception>
    public static ImmutableArray<SqlStatement> Parse(string text) => Parse(new TokenCursor(text));

    /// <inheritdoc cref="Parse(string)"/>
    public static ImmutableArray<SqlStatement> Parse(TokenCursor tokens)
    {
        var statements = ImmutableArray.CreateBuilder<SqlStatement>();
        while (tokens.Current.Kind != TokenKind.End)
        {
            if (tokens.Accept(";"))
                continue;
            var start = tokens.Offset;
            if (tokens.At("set", "constraints") && !tokens.Peek(2).Is("."))
                statements.Add(StatementOf(ForeignKeyParser.ParseSetConstraints(tokens), start, tokens));
            else if (SessionParser.TryParse(tokens) is { } session)
                statements.Add(session);
            else if (DefinitionParser.Begins(tokens.Current))
                statements.Add(DoSettings.Simplify(DefinitionParser.Parse(tokens)));
            else if (tokens.At("copy"))
                statements.Add(CopyParser.Parse(tokens));
            else if (tokens.At("call"))
                statements.Add(RoutineParser.ParseCall(tokens));
            else if (tokens.At("declare"))
                statements.Add(CursorParser.ParseDeclare(tokens));
            else if (TransactionParser.TryParse(tokens) is { } control)
                statements.Add(control);
            else
                statements.Add(tokens.At("explain") ? ParseExplain(tokens) : WithTarget(ParseQuery(tokens), tokens));
            if (tokens.Targets is [var (_, misplaced), ..])
                throw statements[^1] is ExplainStatement ? SqlException.Unsupported("EXPLAIN of SELECT … INTO", misplaced.Offset)
                    : new SqlException(SqlStates.SyntaxError, "SELECT ... INTO is not allowed here", misplaced.Offset);
            if (tokens.TruncationsFrom(start) is [_, ..] notices)
                statements[^1] = statements[^1] with { Notices = notices };
            if (tokens.Current.Kind != TokenKind.End)
                tokens.Expect(";");
        }
        return statements.DrainToImmutable();
    }

    /// <summary>Returns the statement of a query that ends with the last token that was taken.</summary>
    public static QueryStatement StatementOf(QuerySyntax query, int start, TokenCursor tokens) => new(query, start, tokens.TakenEnd - start)
    {
        Calls = tokens.RoutineCallsFrom(start),
        SequenceCalls = tokens.SequenceCallsFrom(start),
    };

    private static QueryStatement ParseQuery(TokenCursor tokens)
    {
        var start = tokens.Offset;
        if (Keywords.BeginsOtherStatement(tokens.Current))
            throw Alternatives.Refusal(NameStatement(tokens), start);
        var query = tokens.At("truncate") ? WriteParser.ParseTruncate(tokens) : QueryParser.Parse(tokens, allowsWrite: true);
        return StatementOf(query, start, tokens);
    }

    // Only the first SELECT of a statement can have INTO.
    private static SqlStatement WithTarget(QueryStatement statement, TokenCursor tokens)
    {
        var first = statement.Query;
        while (first is SetOperationSyntax operation)
            first = operation.Operands[0];
        var position = tokens.Targets.FindIndex(target => target.Select == first.Offset);
        if (position < 0)
            return statement;
        var table = tokens.Targets[position].Table;
        tokens.Targets.RemoveAt(position);
        return new CreateTableAsStatement(new(table, IfNotExists: false, [], []), [], statement, HasData: true)
        {
            Offset = statement.Offset,
            Length = statement.Length,
            Text = $"{tokens.TextFrom(statement.Offset)}",
        };
    }

    private static string NameStatement(TokenCursor tokens)
    {
        var verb = tokens.Current.Word;
        var subject = tokens.Peek(1).Word;
        var hasSubject = verb is "create" or "alter" or "drop" && subject is "table" or "index" or "database" or "view" or "schema"
            or "sequence" or "function" or "trigger" or "type" or "extension" or "role";
        return (hasSubject ? $"{verb} {subject}" : verb).ToUpperInvariant();
    }

    private static ExplainStatement ParseExplain(TokenCursor tokens)
    {
        var start = tokens.Take().Offset;
        var options = new ExplainOptions();
        if (tokens.At("(") && !tokens.AtQueryInParentheses)
        {
            tokens.TakeListInParentheses(list => options = ParseExplainOption(list, options));
        }
        else
        {
            options = new() { Analyze = tokens.Accept("analyze") || tokens.Accept("analyse") };
            tokens.Accept("verbose");
        }
        var statement = ParseQuery(tokens);
        return new(statement, options, start, tokens.TakenEnd - start);
    }

    private static ExplainOptions ParseExplainOption(TokenCursor tokens, ExplainOptions options)
    {
        var name = tokens.TakeLabel();
        var value = tokens.At(",") || tokens.At(")") ? "true" : tokens.Take().Text.ToLowerInvariant();
        bool IsOn() => value switch
        {
            "true" or "on" or "1" => true,
            "false" or "off" or "0" => false,
            _ => throw new SqlException(SqlStates.SyntaxError, $"{name.Text} requires a Boolean value", name.Offset),
        };
        switch (name.Text)
        {
            case "analyze" or "analyse":
                return options with { Analyze = IsOn() };
            case "costs":
                return options with { ShowsEstimates = IsOn() };
            case "timing":
                return options with { ShowsTimes = IsOn() };
            case "verbose" or "summary":
                _ = IsOn();
                return options;
            case "buffers" or "wal" or "settings":
                if (IsOn())
                    throw SqlException.Unsupported($"the option {name.Text.ToUpperInvariant()} of EXPLAIN", name.Offset);
                return options;
            case "format":
                if (value is not ("text" or "json"))
                    throw SqlException.Unsupported("a format of EXPLAIN other than TEXT and JSON", name.Offset);
                return options with { IsJson = value == "json" };
            default:
                throw new SqlException(SqlStates.SyntaxError, $"unrecognized EXPLAIN option \"{name.Text}\"", name.Offset);
        }
    }
}
