using System.Globalization;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the operands of operators: constants, names, constructors, CASE and whatever stands in parentheses.</summary>
internal static class OperandParser
{
    public static ExpressionSyntax Parse(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        return tokens.Current.Kind switch
        {
            TokenKind.Number => new LiteralSyntax(LiteralKind.Number, tokens.Take().Text, offset),
            TokenKind.String => new LiteralSyntax(LiteralKind.String, tokens.Take().Text, offset),
            TokenKind.Parameter => ParseSubscripts(tokens, ParseParameter(tokens.Take())),
            TokenKind.Word or TokenKind.QuotedName => ParseNamed(tokens),
            _ when tokens.AtQueryInParentheses => ParseSubscripts(tokens, ParseSubquery(tokens)),
            _ => tokens.TakeListInParentheses(ExpressionParser.Parse) switch
            {
                [var single] => ParseSubscripts(tokens, single),
                var fields => new RowSyntax(fields, HasKeyword: false, offset),
            },
        };
    }

    public static SubquerySyntax ParseSubquery(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var query = QueryParser.ParseInParentheses(tokens);
        return new(SubqueryForm.Scalar, query, tokens.TextFrom(offset), offset);
    }

    private static ParameterSyntax ParseParameter(Token token)
    {
        if (!int.TryParse(token.Text, CultureInfo.InvariantCulture, out var number) || number is <= 0 or > SyntaxLimits.ParametersMax)
        {
            throw new SqlException(
                SqlStates.UndefinedParameter, $"the number of a parameter must be 1 to {SyntaxLimits.ParametersMax}", token.Offset);
        }

        return new(number, token.Offset);
    }

    private static ExpressionSyntax ParseNamed(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var beforeParenthesis = tokens.Peek(1).Is("(");
        switch (tokens.Current.Word)
        {
            case "null":
                return new LiteralSyntax(LiteralKind.Null, "", tokens.Take().Offset);
            case "true" or "false":
                return new LiteralSyntax(LiteralKind.Boolean, tokens.Take().Text, offset);
            case "default":
                return new DefaultSyntax(tokens.Take().Offset);
            case "case":
                return ParseCase(tokens);
            case "array" or "exists" when beforeParenthesis:
                var form = tokens.Take().Is("array") ? SubqueryForm.Array : SubqueryForm.Exists;
                return ParseSubquery(tokens) with { Form = form, Offset = offset };
            case "array":
                return ParseArray(tokens);
            case "row" when beforeParenthesis:
                tokens.Take();
                var fields = tokens.Accept("(", ")") ? [] : tokens.TakeListInParentheses(ExpressionParser.Parse);
                return new RowSyntax(fields, HasKeyword: true, offset);
            default:
                return TypeParser.TryParseConstant(tokens) ?? CallParser.TryParse(tokens) ?? ParseColumn(tokens);
        }
    }

    private static ExpressionSyntax ParseColumn(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var name = tokens.TakeName();
        ImmutableArray<Identifier> qualifier = [];
        while (tokens.Accept("."))
        {
            if (qualifier.Length == 2)
                throw SqlException.Unsupported("a name with a database", offset);
            qualifier = qualifier.Add(name);
            if (tokens.Accept("*"))
                return new StarSyntax(qualifier, offset);
            name = tokens.TakeLabel();
        }
        return ParseSubscripts(tokens, new ColumnSyntax(qualifier, name, offset));
    }

    private static ExpressionSyntax ParseSubscripts(TokenCursor tokens, ExpressionSyntax operand)
    {
        while (tokens.At("[") || tokens.At("."))
        {
            var (isField, offset) = (tokens.At("."), tokens.Take().Offset);
            tokens.Nesting.Wrap(offset);
            if (isField)
            {
                operand = new FieldSyntax(operand, tokens.Accept("*") ? null : tokens.TakeLabel(), offset);
                continue;
            }

            var lower = tokens.At(":") ? null : ExpressionParser.Parse(tokens);
            var isSlice = tokens.Accept(":");
            operand = isSlice || lower is null
                ? new SliceSyntax(operand, lower, tokens.At("]") ? null : ExpressionParser.Parse(tokens), offset)
                : new SubscriptSyntax(operand, lower, offset);
            tokens.Expect("]");
        }
        return operand;
    }

    private static CaseSyntax ParseCase(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        var operand = tokens.At("when") ? null : ExpressionParser.Parse(tokens);
        var branches = ImmutableArray.CreateBuilder<WhenSyntax>();
        do
        {
            var start = tokens.Offset;
            tokens.Expect("when");
            var condition = ExpressionParser.Parse(tokens);
            tokens.Expect("then");
            branches.Add(new(condition, ExpressionParser.Parse(tokens), start));
        }
        while (tokens.At("when"));
        var otherwise = tokens.Accept("else") ? ExpressionParser.Parse(tokens) : null;
        tokens.Expect("end");
        return new(operand, branches.DrainToImmutable(), otherwise, offset);
    }

    private static ArraySyntax ParseArray(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        tokens.Expect("[");
        tokens.Refuse("an array of more than one dimension", "[");
        var elements = tokens.At("]") ? [] : tokens.TakeList(ExpressionParser.Parse);
        tokens.Expect("]");
        return new(elements, offset);
    }
}
