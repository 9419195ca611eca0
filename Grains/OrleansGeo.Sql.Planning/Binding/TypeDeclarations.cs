using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Reads the definitions of enums and domains in a <see cref="SqlType.Declaration"/>.</summary>
internal static class TypeDeclarations
{
    /// <summary>The column that the checks of a domain test.</summary>
    public const string Value = "value";

    /// <summary>Reads all that follow a built-in type, and returns the type of the last. Each has the one before it as its base.</summary>
    public static SqlType ParseDefinitions(TokenCursor tokens, SqlType type)
    {
        if (tokens.Accept("enum"))
        {
            var element = new EnumType(ParseIdentity(tokens), TypeStatementParser.ParseLabels(tokens))
            {
                Origins = ParseOrigins(tokens),
            }.Type;
            type = type.Element is null ? element : element.ToArray();
        }

        while (tokens.Accept("domain"))
        {
            if (type.Domain?.Depth >= DomainType.DepthMax)
                throw new SqlException(SqlStates.LimitExceeded, $"at most {DomainType.DepthMax} domains can be based on each other");

            type = new DomainType(ParseIdentity(tokens), type, ParseRules(tokens, type)).Type;
        }

        return type;
    }

    /// <summary>Returns a check of a domain with a base type.</summary>
    public static DomainCheck CheckOf(string name, string text, SqlType baseType) =>
        new(name, text, () => TextExpression.Read(text, PlaceOfCheck(baseType)).Bound);

    public static ExpressionPlace PlaceOfCheck(SqlType baseType) =>
        new(PlaceKind.Check, Table: "", [new(Value, baseType.WithoutDomain, IsNullable: true)]);

    /// <summary>Returns the tree of the default of a domain, or null.</summary>
    public static Expression? DefaultOf(DomainType? domain) =>
        domain?.Rules.Default is { } text ? TextExpression.Read(text, ExpressionPlace.OfDefault(domain.Base.WithoutDomain)).Bound : null;

    private static TypeIdentity ParseIdentity(TokenCursor tokens)
    {
        var schema = tokens.TakeLabel().Text;
        tokens.Expect(".");
        var name = tokens.TakeLabel().Text;
        tokens.Expect("oid");
        return new(schema, name, int.CreateSaturating(ColumnParser.ParseInteger(tokens)));
    }

    private static ImmutableArray<(string Label, string Origin)> ParseOrigins(TokenCursor tokens)
    {
        var origins = ImmutableArray.CreateBuilder<(string, string)>();
        while (tokens.Accept("value"))
        {
            var label = tokens.Take(TokenKind.String).Text;
            tokens.Expect("was");
            origins.Add((label, tokens.Take(TokenKind.String).Text));
        }

        return origins.DrainToImmutable();
    }

    private static DomainRules ParseRules(TokenCursor tokens, SqlType baseType)
    {
        var isRequired = tokens.Accept("not", "null");
        var value = tokens.Accept("default") ? tokens.Take(TokenKind.String).Text : null;
        var checks = new List<DomainCheck>();
        while (tokens.Accept("check")) checks.Add(CheckOf(tokens.TakeLabel().Text, tokens.Take(TokenKind.String).Text, baseType));
        return new(isRequired, value, [.. checks]);
    }
}
