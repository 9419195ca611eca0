namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses operators by precedence climbing. The precedences are those of PostgreSQL's manual, section 4.1.6.</summary>
internal static class ExpressionParser
{
    private enum Precedence
    {
        None,
        Or,
        And,
        Not,
        Is,
        Comparison,
        Pattern,
        Other,
        Sum,
        Product,
        Power,
        TimeZone,
        Collate,
        Sign,
        Cast,
    }

    private enum Place
    {
        Anywhere,

        /// <summary>A keyword ends the expression, as AND does in BETWEEN, and IN does in <c>position(a IN b)</c>.</summary>
        BeforeKeyword,

        /// <summary>In a select list, a keyword without an operand after it is the name of the column.</summary>
        BeforeLabel,
    }

    public static ExpressionSyntax Parse(TokenCursor tokens) => ParseAbove(tokens, Precedence.None);

    public static ExpressionSyntax ParseBeforeKeyword(TokenCursor tokens) => ParseAbove(tokens, Precedence.None, Place.BeforeKeyword);

    public static ExpressionSyntax ParseBeforeLabel(TokenCursor tokens) => ParseAbove(tokens, Precedence.None, Place.BeforeLabel);

    /// <summary>Parses one operand, which may have a sign.</summary>
    public static ExpressionSyntax ParseSigned(TokenCursor tokens) => ParseAbove(tokens, Precedence.Cast);

    private static ExpressionSyntax ParseAbove(TokenCursor tokens, Precedence floor, Place place = Place.Anywhere)
    {
        var entered = tokens.Nesting.Enter(tokens.Offset);
        var inner = place == Place.BeforeKeyword ? place : Place.Anywhere;
        var left = ParsePrefixed(tokens, inner);
        while (PrecedenceAt(tokens, place) is var precedence && precedence > floor)
        {
            tokens.Nesting.Wrap(tokens.Offset);
            left = ParseInfix(tokens, left, precedence, inner);
        }
        tokens.Nesting.Leave(entered);
        return left;
    }

    private static Precedence PrecedenceAt(TokenCursor tokens, Place place)
    {
        var token = tokens.Current;
        if (token.Kind == TokenKind.Operator)
            return PrecedenceOf(token.Text);
        if (token.Kind != TokenKind.Word)
            return token.Is("::") ? Precedence.Cast : Precedence.None;
        var next = tokens.Peek(1);
        if (place == Place.BeforeKeyword && token.Text is not ("is" or "operator"))
            return Precedence.None;
        if (place == Place.BeforeLabel && Keywords.IsBareLabel(token) && (next.Is(",") || SelectParser.EndsList(next)))
            return Precedence.None;
        return token.Text switch
        {
            "or" => Precedence.Or,
            "and" => Precedence.And,
            "is" or "isnull" or "notnull" => Precedence.Is,
            "between" or "in" or "like" or "ilike" or "overlaps" => Precedence.Pattern,
            "similar" when next.Is("to") => Precedence.Pattern,
            "not" when next.Word is "between" or "in" or "like" or "ilike" or "similar" => Precedence.Pattern,
            "operator" when next.Is("(") => Precedence.Other,
            "at" => Precedence.TimeZone,
            "collate" => Precedence.Collate,
            _ => Precedence.None,
        };
    }

    private static Precedence PrecedenceOf(string symbol) => symbol switch
    {
        "=" or "<>" or "<" or "<=" or ">" or ">=" => Precedence.Comparison,
        "+" or "-" => Precedence.Sum,
        "*" or "/" or "%" => Precedence.Product,
        "^" => Precedence.Power,
        _ => Precedence.Other,
    };

    private static ExpressionSyntax ParsePrefixed(TokenCursor tokens, Place place)
    {
        var token = tokens.Current;
        if (place != Place.BeforeKeyword && tokens.Accept("not"))
            return new NotSyntax(ParseAbove(tokens, Precedence.Not), token.Offset);
        tokens.Refuse("OPERATOR() before its only operand", "operator", "(");
        if (token.Kind != TokenKind.Operator)
            return OperandParser.Parse(tokens);
        var precedence = PrecedenceOf(token.Text);
        if (precedence is not (Precedence.Sum or Precedence.Other))
            throw tokens.Unexpected();
        tokens.Take();
        var operand = ParseAbove(tokens, precedence == Precedence.Sum ? Precedence.Sign : precedence, place);

        // The sign belongs to the number, so that -2147483648 is an integer.
        return token.Text == "-" && operand is LiteralSyntax { Kind: LiteralKind.Number, Text: var digits }
            ? new LiteralSyntax(LiteralKind.Number, digits[0] == '-' ? digits[1..] : "-" + digits, token.Offset)
            : new OperatorSyntax(token.Text, null, operand, token.Offset);
    }

    private static ExpressionSyntax ParseInfix(TokenCursor tokens, ExpressionSyntax left, Precedence precedence, Place place)
    {
        var token = tokens.Take();
        switch (precedence)
        {
            case Precedence.Or or Precedence.And:
                var operands = new List<ExpressionSyntax> { left };
                do
                    operands.Add(ParseAbove(tokens, precedence));
                while (tokens.Accept(token.Text));
                return new LogicalSyntax(precedence == Precedence.And, [.. operands], token.Offset);
            case Precedence.Is when token.Is("is"):
                return ParseIs(tokens, left, token.Offset, place);
            case Precedence.Is:
                return new IsSyntax(left, IsTest.Null, token.Is("notnull"), token.Offset);
            case Precedence.Pattern:
                return ParsePredicate(tokens, left, token);
            case Precedence.TimeZone:
                if (tokens.At("local"))
                    throw new SqlException(SqlStates.FeatureNotSupported, "AT LOCAL is not supported; use AT TIME ZONE", token.Offset);
                tokens.Expect("time", "zone");
                return new CallSyntax("timezone", [ParseAbove(tokens, precedence), left], token.Offset);
            case Precedence.Collate:
                return new CollateSyntax(left, DefinitionParser.ParseName(tokens), token.Offset);
            case Precedence.Cast:
                return new CastSyntax(left, TypeParser.Parse(tokens), token.Offset);
            default:
                var symbol = token.Kind == TokenKind.Word ? ParseQualifiedOperator(tokens) : token.Text;
                return TryParseQuantified(tokens, symbol, left, token.Offset)
                    ?? new OperatorSyntax(symbol, left, ParseRight(tokens, precedence, place), token.Offset);
        }
    }

    private static ExpressionSyntax ParseRight(TokenCursor tokens, Precedence precedence, Place place = Place.Anywhere)
    {
        var right = ParseAbove(tokens, precedence, place);

        // These operators do not associate: a < b < c is a mistake.
        if (precedence is Precedence.Is or Precedence.Comparison or Precedence.Pattern && PrecedenceAt(tokens, place) == precedence)
            throw tokens.Unexpected();
        return right;
    }

    private static string ParseQualifiedOperator(TokenCursor tokens)
    {
        tokens.Expect("(");

        // Dumps of PostgreSQL name the operators of citext with the schema public.
        _ = tokens.Accept("pg_catalog", ".") || tokens.Accept("public", ".");
        var symbol = tokens.Take(TokenKind.Operator).Text;
        tokens.Expect(")");
        return symbol;
    }

    private static ExpressionSyntax? TryParseQuantified(TokenCursor tokens, string symbol, ExpressionSyntax left, int offset)
    {
        if (tokens.Current.Word is not ("any" or "some" or "all"))
            return null;
        var isAll = tokens.Take().Is("all");
        if (tokens.AtQueryInParentheses)
            return new QuantifiedQuerySyntax(symbol, left, isAll, OperandParser.ParseSubquery(tokens), offset);
        tokens.Expect("(");
        var array = Parse(tokens);
        tokens.Expect(")");
        return new QuantifiedArraySyntax(symbol, left, isAll, array, offset);
    }

    private static ExpressionSyntax ParseIs(TokenCursor tokens, ExpressionSyntax left, int offset, Place place)
    {
        var isNegated = tokens.Accept("not");
        if (tokens.Accept("distinct"))
        {
            tokens.Expect("from");
            return new IsDistinctSyntax(left, ParseRight(tokens, Precedence.Is, place), isNegated, offset);
        }
        var test = tokens.Current.Word switch
        {
            _ when place == Place.BeforeKeyword => throw tokens.Unexpected(),
            "null" => IsTest.Null,
            "true" => IsTest.True,
            "false" => IsTest.False,
            "unknown" => IsTest.Unknown,
            "document" => throw SqlException.Unsupported("IS DOCUMENT", offset),
            "json" => throw SqlException.Unsupported("IS JSON", offset),
            "normalized" or "nfc" or "nfd" or "nfkc" or "nfkd" => throw SqlException.Unsupported("IS NORMALIZED", offset),
            _ => throw tokens.Unexpected(),
        };
        tokens.Take();
        return new IsSyntax(left, test, isNegated, offset);
    }

    private static ExpressionSyntax ParsePredicate(TokenCursor tokens, ExpressionSyntax left, Token first)
    {
        var isNegated = first.Is("not");
        var offset = first.Offset;
        switch (isNegated ? tokens.Take().Text : first.Text)
        {
            case "between":
                var isSymmetric = !tokens.Accept("asymmetric") && tokens.Accept("symmetric");
                var low = ParseBeforeKeyword(tokens);
                tokens.Expect("and");
                return new BetweenSyntax(left, low, ParseRight(tokens, Precedence.Pattern), isNegated, isSymmetric, offset);
            case "in" when tokens.AtQueryInParentheses:
                var any = new QuantifiedQuerySyntax("=", left, IsAll: false, OperandParser.ParseSubquery(tokens), offset);
                return isNegated ? new NotSyntax(any, offset) : any;
            case "in":
                return new InListSyntax(left, tokens.TakeListInParentheses(Parse), isNegated, offset);
            case "like":
                return ParseLike(tokens, isNegated ? "!~~" : "~~", left, offset);
            case "ilike":
                return ParseLike(tokens, isNegated ? "!~~*" : "~~*", left, offset);
            case "similar":
                tokens.Expect("to");
                ImmutableArray<ExpressionSyntax> pattern = [ParseRight(tokens, Precedence.Pattern)];
                if (tokens.Accept("escape"))
                    pattern = pattern.Add(ParseRight(tokens, Precedence.Pattern));
                return new OperatorSyntax(isNegated ? "!~" : "~", left, new CallSyntax(SimilarPattern.Name, pattern, offset), offset);
            default:
                var right = ParseRight(tokens, Precedence.Pattern);
                if (left is not RowSyntax { Fields.Length: 2 } one || right is not RowSyntax { Fields.Length: 2 } other)
                    throw new SqlException(SqlStates.SyntaxError, "OVERLAPS needs two values in parentheses on each side", offset);
                return new CallSyntax("overlaps", [.. one.Fields, .. other.Fields], offset);
        }
    }

    private static ExpressionSyntax ParseLike(TokenCursor tokens, string symbol, ExpressionSyntax left, int offset)
    {
        if (TryParseQuantified(tokens, symbol, left, offset) is { } quantified)
            return quantified;
        var pattern = ParseRight(tokens, Precedence.Pattern);
        if (tokens.Accept("escape"))
            pattern = new CallSyntax("like_escape", [pattern, ParseRight(tokens, Precedence.Pattern)], offset);
        return new OperatorSyntax(symbol, left, pattern, offset);
    }
}
