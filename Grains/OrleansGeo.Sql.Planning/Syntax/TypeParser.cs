using System.Globalization;
using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the names of types, and constants that begin with one.</summary>
internal static class TypeParser
{
    private const int RealBitsMax = 24;
    private const int DoubleBitsMax = 53;

    public static TypeSyntax Parse(TokenCursor tokens)
    {
        var type = ParseElement(tokens);
        if (type is { Name: "interval" } && IsIntervalField(tokens.Current))
            throw SqlException.Unsupported("an interval type with fields", tokens.Offset);

        // PostgreSQL ignores the number of dimensions and their sizes.
        var isArray = tokens.Accept("array");
        while (tokens.Accept("["))
        {
            isArray = true;
            if (!tokens.At("]"))
                ParseInteger(tokens);
            tokens.Expect("]");
        }
        return type with { IsArray = isArray };
    }

    /// <summary>Parses a constant such as <c>date '2024-03-01'</c>. Returns null, and takes nothing, if none comes next.</summary>
    public static ExpressionSyntax? TryParseConstant(TokenCursor tokens)
    {
        if (!AtConstant(tokens))
            return null;
        var type = ParseElement(tokens, isConstant: true);
        var text = tokens.Take(TokenKind.String);
        var value = text.Text;
        if (type is { Name: "interval" } && IsIntervalField(tokens.Current))
            (value, type) = ApplyIntervalFields(tokens, value, type);
        return new CastSyntax(new LiteralSyntax(LiteralKind.String, value, text.Offset), type, type.Offset);
    }

    private static bool AtConstant(TokenCursor tokens)
    {
        var first = tokens.Current;
        var next = tokens.Peek(1);
        if (Keywords.IsName(first) && next.Is("."))
            return tokens.Peek(3).Kind == TokenKind.String;
        return first.Word switch
        {
            "double" => next.Is("precision"),
            "national" => next.Word is "character" or "char",
            "character" or "char" or "nchar" or "bit" when next.Is("varying") => true,
            "time" or "timestamp" when next.Word is "with" or "without" => tokens.Peek(2).Is("time"),
            "character" or "char" or "nchar" or "bit" or "varchar" or "time" or "timestamp" or "interval" or "numeric" or "decimal" or "dec"
                or "float" => next.Kind == TokenKind.String || next.Is("("),
            "int" or "integer" or "smallint" or "bigint" or "real" or "boolean" => next.Kind == TokenKind.String,
            _ => Keywords.IsFunctionOrTypeName(first) && (next.Kind == TokenKind.String
                || (next.Is("(") && tokens.Peek(3).Is(")") && tokens.Peek(4).Kind == TokenKind.String)),
        };
    }

    private static bool IsIntervalField(Token token) => token.Word is "year" or "month" or "day" or "hour" or "minute" or "second";

    private static (string Text, TypeSyntax Type) ApplyIntervalFields(TokenCursor tokens, string text, TypeSyntax type)
    {
        var first = tokens.Take().Text;
        var last = first;
        if (tokens.Accept("to"))
        {
            var isRange = (first, tokens.Current.Word)
                is ("year", "month") or ("day", "hour") or ("day" or "hour", "minute") or ("day" or "hour" or "minute", "second");
            if (!isRange)
                throw tokens.Unexpected();
            last = tokens.Take().Text;
        }
        if (last == "second" && tokens.At("("))
            type = type with { Modifiers = ParseLength(tokens) };
        return int.TryParse(text, CultureInfo.InvariantCulture, out var count)
            ? (string.Create(CultureInfo.InvariantCulture, $"{count} {last}"), type)
            : (IntervalFields.Apply(text, first, last), type);
    }

    private static TypeSyntax ParseElement(TokenCursor tokens, bool isConstant = false)
    {
        var offset = tokens.Offset;
        TypeSyntax Named(string name, ImmutableArray<int> modifiers) => new(name, modifiers, IsArray: false, offset);
        if (tokens.Accept("double", "precision"))
            return Named("float8", []);
        if (Keywords.IsFunctionOrTypeName(tokens.Current))
        {
            var first = tokens.Take();
            var name = tokens.Accept(".") ? Qualify(first, tokens.TakeLabel().Text) : QualifiedNames.PartOf(first.Text);
            return Named(name == "char" ? SqlType.Letter.Name : name, ParseModifiers(tokens));
        }
        if (tokens.Accept("national") && tokens.Current.Word is not ("character" or "char"))
            throw tokens.Unexpected();
        var keyword = tokens.Current.Word;
        var type = keyword switch
        {
            "int" or "integer" => "int4",
            "smallint" => "int2",
            "bigint" => "int8",
            "real" => "float4",
            "boolean" => "bool",
            "numeric" or "decimal" or "dec" => "numeric",
            "character" or "char" or "nchar" => "bpchar",
            "varchar" or "float" or "time" or "timestamp" or "interval" => keyword,
            "bit" or "setof" => throw SqlException.Unsupported($"the type {keyword}", offset),
            _ => throw tokens.Unexpected(),
        };
        tokens.Take();
        switch (type)
        {
            case "numeric":
                return Named(type, ParseModifiers(tokens));
            case "bpchar" when tokens.Accept("varying"):
                return Named("varchar", ParseLength(tokens));
            case "bpchar":
                return Named(type, tokens.At("(") || isConstant ? ParseLength(tokens) : [1]);
            case "varchar" or "interval":
                return Named(type, ParseLength(tokens));
            case "float":
                return Named(ParseFloat(tokens), []);
            case "time" or "timestamp":
                var precision = ParseLength(tokens);
                var hasZone = !tokens.Accept("without", "time", "zone") && tokens.Accept("with", "time", "zone");
                return Named(hasZone ? type + "tz" : type, precision);
            default:
                return Named(type, []);
        }
    }

    private static string Qualify(Token schema, string name) => SearchPath.IsBuiltIn(schema.Text) || name == CitextBehavior.Name
        ? BuiltInSchema.Resolve(schema, name)
        : TypeSyntax.NameOf(schema.Text, name);

    private static string ParseFloat(TokenCursor tokens)
    {
        var offset = tokens.Peek(1).Offset;
        return ParseLength(tokens) switch
        {
            [] or [> RealBitsMax and <= DoubleBitsMax] => "float8",
            [> 0 and <= RealBitsMax] => "float4",
            _ => throw new SqlException(SqlStates.InvalidParameterValue, $"the precision of float must be 1 to {DoubleBitsMax}", offset),
        };
    }

    private static ImmutableArray<int> ParseLength(TokenCursor tokens)
    {
        if (!tokens.Accept("("))
            return [];
        var length = ParseInteger(tokens);
        tokens.Expect(")");
        return [length];
    }

    private static ImmutableArray<int> ParseModifiers(TokenCursor tokens) =>
        tokens.At("(") ? tokens.TakeListInParentheses(static t => t.Accept("-") ? -ParseInteger(t) : ParseInteger(t)) : [];

    private static int ParseInteger(TokenCursor tokens)
    {
        if (tokens.Current.Kind != TokenKind.Number || !int.TryParse(tokens.Current.Text, CultureInfo.InvariantCulture, out var value))
            throw tokens.Unexpected();
        tokens.Take();
        return value;
    }
}
