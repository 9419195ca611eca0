using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Reads an enum or domain that has only its <see cref="SqlType.Declaration"/>: one that was stored before cluster version 4, or one that a
/// request of REST gives.
/// </summary>
internal static class TypeDeclarations
{
    /// <summary>The column that the checks of a domain test.</summary>
    public const string Value = "value";

    /// <summary>Reads all that follow a built-in type, and returns the type of the last. Each has the one before it as its base.</summary>
    public static SqlType ParseDefinitions(TokenCursor tokens, SqlType type)
    {
        if (tokens.Accept("enum"))
        {
            var element = new EnumType(ParseIdentity(tokens), TypeStatementParser.ParseLabels(tokens)) { IsOnlyText = true }.Type;
            type = type.Element is null ? element : element.ToArray();
        }

        while (tokens.Accept("domain"))
        {
            if (type.Domain?.Depth >= DomainType.DepthMax)
                throw new SqlException(SqlStates.LimitExceeded, $"at most {DomainType.DepthMax} domains can be based on each other");

            type = new DomainType(ParseIdentity(tokens), type, ParseRules(tokens, type)) { IsOnlyText = true }.Type;
        }

        return type;
    }

    public static ExpressionPlace PlaceOfCheck(SqlType baseType) =>
        new(PlaceKind.Check, Table: "", [new(Value, baseType.WithoutDomain, IsNullable: true)]);

    private static TypeIdentity ParseIdentity(TokenCursor tokens)
    {
        var schema = tokens.TakeLabel().Text;
        tokens.Expect(".");
        var name = tokens.TakeLabel().Text;
        tokens.Expect("oid");
        return new(schema, name, int.CreateSaturating(ColumnParser.ParseInteger(tokens)));
    }

    private static DomainRules ParseRules(TokenCursor tokens, SqlType baseType)
    {
        var isRequired = tokens.Accept("not", "null");
        var value = tokens.Accept("default") ? ParseRule(tokens, name: "", ExpressionPlace.OfDefault(baseType.WithoutDomain)) : null;
        var checks = new List<DomainRule>();
        while (tokens.Accept("check")) checks.Add(ParseRule(tokens, tokens.TakeLabel().Text, PlaceOfCheck(baseType)));
        return new(isRequired, value, [.. checks]);
    }

    private static DomainRule ParseRule(TokenCursor tokens, string name, ExpressionPlace place)
    {
        var text = tokens.Take(TokenKind.String).Text;
        return new(name, text, () => TextExpression.Read(text, place).Bound);
    }
}
