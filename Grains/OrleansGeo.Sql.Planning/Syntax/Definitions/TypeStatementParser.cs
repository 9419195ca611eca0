using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about enums and domains, after their first word.</summary>
internal static class TypeStatementParser
{
    public static bool Follows(TokenCursor tokens, Token verb) => verb.Text switch
    {
        "create" or "alter" or "drop" => tokens.Current.Word is "type" or "domain",
        "comment" => tokens.At("on", "type") || tokens.At("on", "domain"),
        _ => false,
    };

    public static DefinitionStatement Parse(TokenCursor tokens, Token verb)
    {
        tokens.Accept("on");
        var isDomain = tokens.Take().Is("domain");
        if (verb.Is("drop"))
        {
            var ifExists = tokens.Accept("if", "exists");
            var names = tokens.TakeList(DefinitionParser.ParseName);
            return new DropTypeStatement(names, isDomain, ifExists, DefinitionParser.ParseCascade(tokens));
        }

        var (name, alter) = (DefinitionParser.ParseName(tokens), isDomain ? "ALTER DOMAIN" : "ALTER TYPE");
        return verb.Text switch
        {
            "create" when isDomain => ParseDomain(tokens, name),
            "create" when tokens.Accept("as", "enum") => new CreateEnumStatement(name, ParseLabels(tokens)),
            "create" => throw SqlException.Unsupported("CREATE TYPE other than AS ENUM", verb.Offset),
            "comment" => new AlterTypeStatement("COMMENT", name, isDomain, new TypeAction.SetComment(CommentParser.ParseText(tokens))),
            _ when AccessParser.AcceptOwner(tokens) => new AccessStatement(alter) { Types = [name] },
            _ => new AlterTypeStatement(alter, name, isDomain, ParseAction(tokens, isDomain)),
        };
    }

    public static ImmutableArray<string> ParseLabels(TokenCursor tokens) =>
        tokens.Accept("(", ")") ? [] : tokens.TakeListInParentheses(ParseLabel);

    private static string ParseLabel(TokenCursor tokens)
    {
        var (offset, label) = (tokens.Offset, tokens.Take(TokenKind.String).Text);
        if (!DatumText.IsWellFormed(label) || NameLength.Of(label) > NameLength.BytesMax)
        {
            throw new SqlException(
                SqlStates.InvalidName, $"invalid enum label \"{ValueLimits.Excerpt(label)}\": it can have {NameLength.BytesMax} bytes",
                offset);
        }

        return label;
    }

    private static CreateDomainStatement ParseDomain(TokenCursor tokens, TableSyntax name)
    {
        tokens.Accept("as");
        var constraints = new List<ConstraintSyntax>();
        var value = ColumnParser.ParseAfterName(tokens, name.Name, constraints);
        if (value.Collation is { } collation) throw SqlException.Unsupported("a domain with a collation", collation.Offset);
        if (value is not { Identity: null, Computed: null, IsHidden: false }) throw OnlyChecks(name.Offset);
        return new(name, value, [.. constraints.Select(AsCheck)]);
    }

    private static TypeAction ParseAction(TokenCursor tokens, bool isDomain)
    {
        if (tokens.Accept("rename", "to")) return new TypeAction.Rename(tokens.TakeName());
        if (tokens.Accept("set", "schema")) return new TypeAction.SetSchema(tokens.TakeName());
        return isDomain ? ParseOfDomain(tokens) : ParseOfEnum(tokens);
    }

    private static TypeAction ParseOfEnum(TokenCursor tokens)
    {
        if (tokens.Peek(1).Is("attribute") || tokens.At("set", "("))
            throw SqlException.Unsupported("a change of a composite or base type", tokens.Offset);

        if (tokens.Accept("rename", "value"))
        {
            var former = tokens.Take(TokenKind.String).Text;
            tokens.Expect("to");
            return new TypeAction.RenameLabel(former, ParseLabel(tokens));
        }

        tokens.Expect("add", "value");
        var (ifNotExists, label, isBefore) = (tokens.Accept("if", "not", "exists"), ParseLabel(tokens), tokens.Accept("before"));
        var neighbor = isBefore || tokens.Accept("after") ? tokens.Take(TokenKind.String).Text : null;
        return new TypeAction.AddLabel(label, ifNotExists, neighbor, isBefore);
    }

    private static TypeAction ParseOfDomain(TokenCursor tokens)
    {
        if (tokens.Accept("set", "default")) return new TypeAction.SetDefault(ColumnParser.ParseWritten(tokens, ExpressionParser.Parse));
        if (tokens.Accept("drop", "default")) return new TypeAction.SetDefault(null);
        if (tokens.Accept("set", "not", "null")) return new TypeAction.SetRequired(true);
        if (tokens.Accept("drop", "not", "null")) return new TypeAction.SetRequired(false);
        if (tokens.Accept("add")) return new TypeAction.AddCheck(AsCheck(ConstraintParser.ParseOfTable(tokens)));
        if (tokens.Accept("validate", "constraint")) return new TypeAction.ValidateCheck(tokens.TakeName());
        if (tokens.Accept("rename", "constraint"))
        {
            var former = tokens.TakeName();
            tokens.Expect("to");
            return new TypeAction.RenameCheck(former, tokens.TakeName());
        }

        tokens.Expect("drop", "constraint");
        var (ifExists, name) = (tokens.Accept("if", "exists"), tokens.TakeName());
        DefinitionParser.ParseCascade(tokens);
        return new TypeAction.DropCheck(name, ifExists);
    }

    private static CheckSyntax AsCheck(ConstraintSyntax constraint) => constraint as CheckSyntax ?? throw OnlyChecks(constraint.Offset);

    private static SqlException OnlyChecks(int offset) =>
        new(SqlStates.SyntaxError, "a domain can have only a default, NOT NULL and checks", offset);
}
