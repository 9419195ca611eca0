namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses calls, and the forms with keywords that look like calls.</summary>
internal static class CallParser
{
    /// <summary>Tells whether the token is a keyword that has a value without parentheses.</summary>
    public static bool IsValueKeyword(Token token) => token.Word is "current_date" or "current_time" or "current_timestamp" or "localtime"
        or "localtimestamp" or "current_user" or "current_role" or "session_user" or "user" or "current_catalog" or "current_schema";

    /// <summary>Returns null, and takes nothing, if no call comes next.</summary>
    public static ExpressionSyntax? TryParse(TokenCursor tokens)
    {
        var first = tokens.Current;
        if (IsValueKeyword(first))
            return ParseValueKeyword(tokens);
        if (Keywords.IsName(first) && tokens.Peek(1).Is(".") && tokens.Peek(3).Is("("))
        {
            tokens.Take();
            tokens.Take();
            return ParseCall(tokens, BuiltInSchema.Resolve(first, tokens.TakeLabel().Text), first.Offset, first.Text);
        }
        tokens.Refuse("COLLATION FOR", "collation", "for", "(");
        if (!tokens.Peek(1).Is("("))
            return null;
        if (Keywords.IsFunctionOrTypeName(first))
            return ParseCall(tokens, tokens.Take().Text, first.Offset);
        if (first.Word is "treat" or "normalize" || first.Word.StartsWith("xml", StringComparison.Ordinal))
            throw SqlException.Unsupported(first.Word.ToUpperInvariant(), first.Offset);
        if (first.Word is not ("cast" or "coalesce" or "greatest" or "least" or "nullif" or "extract" or "position" or "substring"
            or "overlay" or "trim" or "grouping"))
            return null;
        tokens.Expect(first.Word, "(");
        var form = ParseKeywordForm(tokens, first.Word, first.Offset);
        tokens.Expect(")");
        return form;
    }

    private static KeywordCallSyntax ParseValueKeyword(TokenCursor tokens)
    {
        var keyword = tokens.Take();
        if (keyword.Is("current_schema"))
            tokens.Accept("(", ")");
        if (!keyword.Text.Contains("time", StringComparison.Ordinal) || !tokens.Accept("("))
            return new(keyword.Text, [], keyword.Offset);
        if (tokens.Current.Kind != TokenKind.Number)
            throw tokens.Unexpected();
        var precision = OperandParser.Parse(tokens);
        tokens.Expect(")");
        return new(keyword.Text, [precision], keyword.Offset);
    }

    private static CallSyntax ParseCall(TokenCursor tokens, string name, int offset, string? schema = null)
    {
        tokens.Expect("(");
        if (tokens.Current.Word is "returning" or "select" or "with")
            RefuseJsonClause(name, offset);
        var call = new CallSyntax(name, [], offset) { Schema = schema };
        if (!call.IsBuiltIn)
            tokens.RoutineCalls.Add(call);
        else if (name is "nextval" or "setval" or "currval" or "lastval")
            tokens.SequenceCalls.Add(call);
        if (tokens.Accept("*"))
            call = call with { HasStar = true };
        else if (!tokens.At(")"))
        {
            call = call with
            {
                IsDistinct = !tokens.Accept("all") && tokens.Accept("distinct"),
                Arguments = tokens.TakeList(ParseArgument),
                OrderBy = QueryParser.ParseOrderBy(tokens),
            };
        }
        if (tokens.Current.Kind == TokenKind.Word || tokens.At(":"))
            RefuseJsonClause(name, offset);
        tokens.Expect(")");
        CheckNames(call.Arguments);
        if (name == MakeInterval.Name && call.IsBuiltIn)
            call = MakeIntervalArguments.InOrder(call);
        if (tokens.Accept("within", "group", "("))
            call = ParseWithinGroup(tokens, call);
        if (tokens.Accept("filter"))
        {
            tokens.Expect("(", "where");
            call = call with { Filter = ExpressionParser.Parse(tokens) };
            tokens.Expect(")");
        }
        if (tokens.Current.Kind == TokenKind.String && TypeNames.FindByShortName(name) is not null)
            throw SqlException.Unsupported("a constant of a type with a schema and modifiers", offset);
        return tokens.Accept("over") ? call with { Over = WindowParser.ParseOver(tokens) } : call;
    }

    // The functions of SQL/JSON have keywords among their arguments. Without one, the name may be that of an ordinary function.
    private static void RefuseJsonClause(string name, int offset)
    {
        if (name is "json" or "json_array" or "json_arrayagg" or "json_exists" or "json_object" or "json_objectagg" or "json_query"
            or "json_serialize" or "json_table" or "json_value")
            throw Alternatives.Refusal($"{name.ToUpperInvariant()} of SQL/JSON", offset);
    }

    private static ExpressionSyntax ParseArgument(TokenCursor tokens)
    {
        var (start, isVariadic) = (tokens.Offset, tokens.Accept("variadic"));
        var name = tokens.Peek(1).Is("=>") || tokens.Peek(1).Is(":=") ? tokens.TakeLabel().Text : null;
        if (name is not null)
            tokens.Take();
        var value = ExpressionParser.Parse(tokens);
        if (isVariadic && tokens.At(","))
            throw tokens.Unexpected();
        return isVariadic || name is not null ? new ArgumentSyntax(name, value, start) : value;
    }

    private static void CheckNames(ImmutableArray<ExpressionSyntax> arguments)
    {
        HashSet<string>? names = null;
        foreach (var argument in arguments)
        {
            if (argument is ArgumentSyntax { Name: { } name } ? !(names ??= []).Add(name) : names is not null)
                throw new SqlException(SqlStates.SyntaxError, "after a named argument, each needs a name of its own", argument.Offset);
        }
    }

    private static ExpressionSyntax ParseKeywordForm(TokenCursor tokens, string keyword, int offset)
    {
        switch (keyword)
        {
            case "cast":
                var operand = ExpressionParser.Parse(tokens);
                tokens.Expect("as");
                return new CastSyntax(operand, TypeParser.Parse(tokens), offset);
            case "nullif":
                return new KeywordCallSyntax(keyword, [ExpressionParser.Parse(tokens), ParseAfter(tokens, ",")], offset);
            case "extract":
                var field = tokens.Current.Kind == TokenKind.String ? tokens.Take().Text : tokens.TakeName().Text;
                return new CallSyntax(keyword, [new LiteralSyntax(LiteralKind.String, field, offset), ParseAfter(tokens, "from")], offset);
            case "position":
                var part = ExpressionParser.ParseBeforeKeyword(tokens);
                tokens.Expect("in");
                return new CallSyntax(keyword, [ExpressionParser.ParseBeforeKeyword(tokens), part], offset);
            case "substring" or "overlay" when tokens.At(")"):
                return new CallSyntax(keyword, [], offset);
            case "substring":
                return new CallSyntax(keyword, ParseSubstring(tokens, offset), offset);
            case "overlay":
                return new CallSyntax(keyword, ParseOverlay(tokens), offset);
            case "trim":
                return ParseTrim(tokens, offset);
            default:
                return new KeywordCallSyntax(keyword, tokens.TakeList(ExpressionParser.Parse), offset);
        }
    }

    private static CallSyntax ParseWithinGroup(TokenCursor tokens, CallSyntax call)
    {
        if (call is not { IsDistinct: false, OrderBy.IsEmpty: true } || !tokens.At("order"))
            throw tokens.Unexpected();
        call = call with { OrderBy = QueryParser.ParseOrderBy(tokens), IsWithinGroup = true };
        tokens.Expect(")");
        return call;
    }

    private static ExpressionSyntax ParseAfter(TokenCursor tokens, string keyword)
    {
        tokens.Expect(keyword);
        return ExpressionParser.Parse(tokens);
    }

    private static ImmutableArray<ExpressionSyntax> ParseSubstring(TokenCursor tokens, int offset)
    {
        var arguments = tokens.TakeList(ParseArgument);
        if (arguments is not [var text])
            return arguments;
        tokens.Refuse("SUBSTRING with SIMILAR", "similar");
        if (tokens.At("from"))
        {
            var start = ParseAfter(tokens, "from");
            return tokens.At("for") ? [text, start, ParseAfter(tokens, "for")] : [text, start];
        }
        if (!tokens.At("for"))
            return arguments;
        var length = ParseAfter(tokens, "for");
        return tokens.At("from")
            ? [text, ParseAfter(tokens, "from"), length]
            : [text, new LiteralSyntax(LiteralKind.Number, "1", offset), new CastSyntax(length, new("int4", [], false, offset), offset)];
    }

    private static ImmutableArray<ExpressionSyntax> ParseOverlay(TokenCursor tokens)
    {
        var arguments = tokens.TakeList(ParseArgument);
        if (arguments is not [var text] || !tokens.At("placing"))
            return arguments;
        arguments = [text, ParseAfter(tokens, "placing"), ParseAfter(tokens, "from")];
        return tokens.At("for") ? arguments.Add(ParseAfter(tokens, "for")) : arguments;
    }

    private static CallSyntax ParseTrim(TokenCursor tokens, int offset)
    {
        var name = tokens.Accept("leading") ? "ltrim" : tokens.Accept("trailing") ? "rtrim" : "btrim";
        if (name == "btrim")
            tokens.Accept("both");
        var hasNoCharacters = tokens.Accept("from");
        var arguments = tokens.TakeList(ExpressionParser.Parse);
        if (!hasNoCharacters && arguments is [var characters] && tokens.Accept("from"))
            arguments = tokens.TakeList(ExpressionParser.Parse).Add(characters);
        return new(name, arguments, offset);
    }
}
