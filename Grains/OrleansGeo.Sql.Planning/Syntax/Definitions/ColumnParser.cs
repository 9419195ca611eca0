using System.Globalization;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the definition of a column.</summary>
internal static class ColumnParser
{
    /// <summary>Parses a column, and adds its checks and keys to a list.</summary>
    public static ColumnDefinition Parse(TokenCursor tokens, List<ConstraintSyntax> constraints) =>
        ParseAfterName(tokens, tokens.TakeName(), constraints);

    /// <summary>Does the same from its type on.</summary>
    public static ColumnDefinition ParseAfterName(TokenCursor tokens, Identifier columnName, List<ConstraintSyntax> constraints)
    {
        var column = new ColumnDefinition(columnName, TypeParser.Parse(tokens));
        if (DumpNote.TryParse(tokens) is { } note)
            column = column with { IsHidden = note.IsHidden, Noted = note.Table };
        if (tokens.Accept("compression"))
            StorageOptionParser.SkipCompression(tokens);
        while (true)
        {
            var offset = tokens.Offset;
            var name = ConstraintParser.ParseName(tokens);
            if (ConstraintParser.TryParseOfColumn(tokens, name, column.Name, offset) is { } constraint)
                constraints.Add(constraint);
            else if (TryParseProperty(tokens, column) is { } changed)
                column = changed;
            else if (name is null)
                return column;
            else
                throw tokens.Unexpected();
        }
    }

    /// <summary>Parses ALWAYS or BY DEFAULT, and tells whether it was ALWAYS.</summary>
    public static bool ParseAlways(TokenCursor tokens)
    {
        if (tokens.Accept("always"))
            return true;
        tokens.Expect("by", "default");
        return false;
    }

    /// <summary>Parses GENERATED … AS IDENTITY with the options of its sequence.</summary>
    public static IdentitySyntax ParseIdentity(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        tokens.Expect("generated");
        var identity = new IdentitySyntax(ParseAlways(tokens), offset);
        tokens.Expect("as", "identity");
        if (!tokens.Accept("("))
            return identity;

        // The sequence has the type of the column.
        HashSet<string> given = ["as"];
        do
        {
            SequenceParser.NoteOption(tokens, given);
            identity = ParseSequenceOption(tokens, identity);
        }
        while (!tokens.Accept(")"));
        return identity;
    }

    /// <summary>Parses an expression, and keeps its text without the parentheses around all of it.</summary>
    public static WrittenExpression ParseWritten(TokenCursor tokens, Func<TokenCursor, ExpressionSyntax> parse)
    {
        var (start, ahead) = (tokens.Offset, 0);
        for (var depth = tokens.At("(") && !tokens.AtQueryInParentheses ? 1 : 0; depth > 0 && tokens.Peek(++ahead).Kind != TokenKind.End;)
            depth += tokens.Peek(ahead).Is("(") ? 1 : tokens.Peek(ahead).Is(")") ? -1 : 0;
        var (first, last, closing) = (tokens.Peek(1), tokens.Peek(Math.Max(ahead - 1, 0)), tokens.Peek(ahead));
        var syntax = parse(tokens);
        var isEnclosed = ahead > 0 && closing.End == tokens.TakenEnd;
        return new(syntax, $"{(isEnclosed ? tokens.TextFrom(first.Offset)[..(last.End - first.Offset)] : tokens.TextFrom(start))}");
    }

    private static ColumnDefinition? TryParseProperty(TokenCursor tokens, ColumnDefinition column)
    {
        var offset = tokens.Offset;
        SqlException Conflict(string what) => new(SqlStates.SyntaxError, $"{what} for column \"{column.Name.Text}\"", offset);
        if (tokens.At("null") || tokens.At("not", "null"))
        {
            var isNullable = !tokens.Accept("not");
            tokens.Take();
            _ = !isNullable && tokens.Accept("no", "inherit");
            if (column.IsNullable == !isNullable)
                throw Conflict("conflicting NULL/NOT NULL declarations");
            return column with { IsNullable = isNullable };
        }
        if (tokens.Accept("not", "visible"))
            return column with { IsHidden = true };
        if (CollationParser.TryParseClause(tokens) is { } collation)
        {
            if (column.Collation is not null)
                throw Conflict("multiple COLLATE clauses");
            return column with { Collation = collation };
        }
        if (tokens.Current.Word is not ("default" or "generated" or "as"))
            return null;
        if (column is not { Default: null, Identity: null, Computed: null })
            throw Conflict("more than one default, identity or generation expression specified");
        if (tokens.Accept("default"))
            return column with { Default = ParseWritten(tokens, ExpressionParser.ParseBeforeKeyword) };
        if (!tokens.Accept("generated", "always", "as", "(") && !tokens.Accept("as", "("))
            return column with { Identity = ParseIdentity(tokens) };
        var computed = ParseWritten(tokens, ExpressionParser.Parse);
        tokens.Expect(")");
        if (!tokens.Accept("stored"))
            throw Alternatives.Refusal("a virtual generated column", offset);
        return column with { Computed = computed };
    }

    private static IdentitySyntax ParseSequenceOption(TokenCursor tokens, IdentitySyntax identity)
    {
        if (tokens.Accept("sequence", "name"))
            return identity with { Name = DefinitionParser.ParseName(tokens) };
        if (tokens.Current.Word is "restart" or "owned" or "logged" or "unlogged")
            throw SqlException.Unsupported($"the option {tokens.Current.Text.ToUpperInvariant()} of an identity column", tokens.Offset);
        return identity with { Options = SequenceParser.ParseOption(tokens, identity.Options) };
    }

    public static long ParseInteger(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var sign = !tokens.Accept("+") && tokens.Accept("-") ? "-" : "";
        var digits = tokens.Take(TokenKind.Number).Text;
        if (!long.TryParse(sign + digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value))
        {
            throw new SqlException(
                digits.All(char.IsAsciiDigit) ? SqlStates.NumericOutOfRange : SqlStates.InvalidTextRepresentation,
                "an option of a sequence must be a bigint", offset);
        }

        return value;
    }
}
