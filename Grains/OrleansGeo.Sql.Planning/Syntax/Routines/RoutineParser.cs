namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about functions and procedures, and CALL.</summary>
internal static class RoutineParser
{
    /// <summary>Parses a statement after its first word. Returns null, and takes nothing, if it is about another object.</summary>
    public static RoutineStatement? TryParse(TokenCursor tokens, Token verb) => verb.Text switch
    {
        "create" when tokens.Peek(tokens.At("or", "replace") ? 2 : 0).Word is "function" or "procedure" or "aggregate" =>
            ParseCreate(tokens),
        "drop" when IsKind(tokens.Current) => ParseDrop(tokens, tokens.Take().Text),
        "alter" when IsKind(tokens.Current) => ParseAlter(tokens),
        "comment" when IsKind(tokens.Peek(1)) && tokens.Accept("on") => ParseComment(tokens),
        _ => null,
    };

    /// <summary>Parses CALL as a query of the outputs of its procedure.</summary>
    public static QueryStatement ParseCall(TokenCursor tokens)
    {
        var start = tokens.Take().Offset;
        var call = CallParser.TryParse(tokens) as CallSyntax ?? throw tokens.Unexpected();
        var from = new FunctionTableSyntax([new(call with { IsOfProcedure = true }, [])], HasOrdinality: false, call.Offset);
        var query = new SelectSyntax([new(new StarSyntax([], start), Alias: null)], start) { From = from };
        var statement = SqlParser.StatementOf(query, start, tokens);
        return statement with { Calls = statement.Calls.Add(call.RoutineName) };
    }

    public static RoutineReference ParseReference(TokenCursor tokens, string kind) =>
        new(kind, ParseName(tokens), kind == "aggregate" ? ParseAggregated(tokens) : tokens.At("(") ? ParseParameters(tokens) : null);

    /// <summary>Parses the text of <see cref="RoutinePrinter"/>. Only there does an aggregate name its result.</summary>
    public static RoutineSyntax ParseStored(string text)
    {
        var tokens = new TokenCursor(text);
        tokens.Expect("create");
        var routine = ParseCreate(tokens).Routine;
        return tokens.Accept("returns") ? ParseResult(tokens, routine) : routine;
    }

    private static bool IsKind(Token token) => token.Word is "function" or "procedure" or "routine" or "aggregate";

    private static SqlException Invalid(string message, int offset) => new(SqlStates.InvalidFunctionDefinition, message, offset);

    private static TableSyntax ParseName(TokenCursor tokens)
    {
        var start = tokens.Offset;
        var isAlone = Keywords.IsFunctionOrTypeName(tokens.Current) && !tokens.Peek(1).Is(".");
        return isAlone ? new(Schema: null, tokens.TakeLabel(), start) : DefinitionParser.ParseName(tokens);
    }

    private static CreateRoutineStatement ParseCreate(TokenCursor tokens)
    {
        var (replaces, kind) = (tokens.Accept("or", "replace"), tokens.Take());
        var (name, isProcedure) = (ParseName(tokens), kind.Is("procedure"));
        if (kind.Is("aggregate"))
            return new(name, AggregateParser.Parse(tokens, name, ParseAggregated(tokens)), replaces);
        var routine = new RoutineSyntax(name.Name.Text, isProcedure, ParseParameters(tokens));
        if (!isProcedure && !tokens.At("returns", "null") && tokens.Accept("returns"))
            routine = ParseResult(tokens, routine);
        routine = RoutineOptionParser.ParseAll(tokens, isCreate: true).Aggregate(routine, static (before, option) => option(before));
        tokens.Refuse("BEGIN ATOMIC, instead of a body in quotes,", "begin", "atomic");
        if (tokens.At("return"))
            routine = RefuseTables(ParseReturn(tokens, routine));
        if (routine.Language == "")
            throw Invalid("no language specified", name.Offset);
        if (routine.BodyOffset <= 0)
            throw Invalid("no function body specified", name.Offset);
        return new(name, routine, replaces);
    }

    // PostgreSQL binds such a body once, so it would keep its tables after a rename and with another search path.
    private static RoutineSyntax RefuseTables(RoutineSyntax routine)
    {
        if (CodeOutline.Of(routine.Body).Effects.HasFlag(CodeEffects.ReadsRows))
            throw new SqlException(SqlStates.FeatureNotSupported, "a body with tables must be a string: AS $$ … $$", routine.BodyOffset);
        return routine;
    }

    private static RoutineSyntax ParseReturn(TokenCursor tokens, RoutineSyntax routine)
    {
        var (keyword, start) = (tokens.Take().Offset, tokens.Offset);
        if (routine.BodyOffset > 0 || routine.Language == RoutineSyntax.PlPgSql)
            throw Invalid("RETURN needs the language SQL, and no other body", keyword);
        ExpressionParser.Parse(tokens);
        return routine with { Language = RoutineSyntax.Sql, Body = $"SELECT {tokens.TextFrom(start)}", BodyOffset = keyword };
    }

    private static RoutineSyntax ParseResult(TokenCursor tokens, RoutineSyntax routine)
    {
        if (!tokens.Accept("table"))
            return routine with { ReturnsSet = tokens.Accept("setof"), Result = DeclaredTypeParser.Parse(tokens) };
        if (routine.Parameters.Any(static one => one.IsOutput))
            throw new SqlException(SqlStates.SyntaxError, "a function that returns a table cannot have OUT parameters", tokens.Offset);
        var columns = tokens.TakeListInParentheses(
            static t => new RoutineParameter(t.TakeLabel().Text, ParameterMode.Table, DeclaredTypeParser.Parse(t)));
        return routine with { ReturnsSet = true, Parameters = routine.Parameters.AddRange(columns) };
    }

    private static ImmutableArray<RoutineParameter> ParseParameters(TokenCursor tokens) =>
        tokens.Accept("(", ")") ? [] : tokens.TakeListInParentheses(ParseParameter);

    private static ImmutableArray<RoutineParameter> ParseAggregated(TokenCursor tokens)
    {
        if (tokens.Accept("(", "*", ")"))
            return [];
        if (tokens.Peek(2).Is("="))
            throw SqlException.Unsupported("an aggregate with BASETYPE instead of a list of arguments", tokens.Offset);
        tokens.Expect("(");
        var parameters = tokens.At("order") ? [] : tokens.TakeList(ParseParameter);
        tokens.Refuse("an aggregate with ORDER BY among its arguments", "order");
        tokens.Expect(")");
        return parameters;
    }

    private static RoutineParameter ParseParameter(TokenCursor tokens)
    {
        var mode = TryParseMode(tokens);
        var hasName = Keywords.IsFunctionOrTypeName(tokens.Current) && !tokens.At("double", "precision")
            && tokens.Peek(1) is { Kind: TokenKind.Word or TokenKind.QuotedName, Word: not ("default" or "array" or "order") };
        var name = hasName ? tokens.Take().Text : null;
        var parameter = new RoutineParameter(name, mode ?? TryParseMode(tokens) ?? ParameterMode.In, DeclaredTypeParser.Parse(tokens));
        if (!tokens.Accept("default") && !tokens.Accept("="))
            return parameter;
        var start = tokens.Offset;
        return parameter with { Default = ExpressionParser.Parse(tokens), DefaultText = $"{tokens.TextFrom(start)}" };
    }

    private static ParameterMode? TryParseMode(TokenCursor tokens)
    {
        if (tokens.Accept("in", "out") || tokens.Accept("inout"))
            return ParameterMode.InOut;
        if (tokens.Accept("in"))
            return ParameterMode.In;
        if (tokens.Accept("out"))
            return ParameterMode.Out;
        return tokens.Accept("variadic") ? ParameterMode.Variadic : null;
    }

    private static DropRoutineStatement ParseDrop(TokenCursor tokens, string kind)
    {
        var ifExists = tokens.Accept("if", "exists");
        return new(tokens.TakeList(t => ParseReference(t, kind)), ifExists, DefinitionParser.ParseCascade(tokens));
    }

    private static AlterRoutineStatement ParseAlter(TokenCursor tokens)
    {
        var statement = new AlterRoutineStatement(ParseReference(tokens, tokens.Take().Text));
        if (AccessParser.AcceptOwner(tokens))
            return statement;
        if (tokens.Accept("rename", "to"))
            return statement with { NewName = tokens.TakeName() };
        if (tokens.Accept("set", "schema"))
            return statement with { NewSchema = tokens.TakeName() };
        var options = RoutineOptionParser.ParseAll(tokens, isCreate: false);
        tokens.Accept("restrict");
        if (options.IsEmpty)
            throw tokens.Unexpected();
        return statement with { Options = options };
    }

    private static CommentRoutineStatement ParseComment(TokenCursor tokens) =>
        new(ParseReference(tokens, tokens.Take().Text), CommentParser.ParseText(tokens));
}
