namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the constraints of a column or of a table.</summary>
internal static class ConstraintParser
{
    public static bool AtTableConstraint(TokenCursor tokens) =>
        tokens.Current.Word is "constraint" or "check" or "unique" or "primary" or "foreign"
        || tokens.At("exclude", "(") || tokens.At("exclude", "using") || tokens.At("not", "null");

    /// <summary>Parses CONSTRAINT and its name, if they come next.</summary>
    public static Identifier? ParseName(TokenCursor tokens) => tokens.Accept("constraint") ? tokens.TakeName() : null;

    public static ConstraintSyntax ParseOfTable(TokenCursor tokens, bool isAdded = false)
    {
        var offset = tokens.Offset;
        var name = ParseName(tokens);
        if (tokens.Accept("foreign", "key"))
            return ParseForeignKey(tokens, name, offset);
        tokens.Refuse("an exclusion constraint", "exclude");
        if (tokens.At("not", "null"))
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported, "NOT NULL as a table constraint is not supported; use ALTER COLUMN … SET NOT NULL", offset);
        }
        if (tokens.At("check"))
            return ParseCheck(tokens, name, offset);
        var form = TryParseKeyForm(tokens) ?? throw tokens.Unexpected();
        if (isAdded && form == IndexForm.UniqueConstraint && tokens.Accept("using", "index"))
        {
            var index = tokens.TakeName();
            SkipTiming(tokens);
            return new IndexSyntax(name, form, [], offset) { Existing = index };
        }

        var nullsNotDistinct = form == IndexForm.UniqueConstraint && ParseNullsNotDistinct(tokens);
        tokens.Refuse("a constraint on an existing index", "using", "index");
        var key = new IndexSyntax(name, form, tokens.TakeListInParentheses(ParseKeyColumn), offset)
        {
            Included = IndexParser.ParseIncluded(tokens),
            NullsNotDistinct = nullsNotDistinct,
        };
        SkipKeyOptions(tokens);
        return key;
    }

    public static ConstraintSyntax? TryParseOfColumn(TokenCursor tokens, Identifier? name, Identifier column, int offset)
    {
        if (tokens.At("references"))
        {
            var key = ForeignKeyParser.Parse(tokens, name, [column], offset);
            var (timing, _) = ForeignKeyParser.ParseAttributes(tokens, mayRepeat: false, mayBeUntested: false);
            return key with { Timing = timing };
        }
        if (tokens.At("check"))
            return ParseCheck(tokens, name, offset);
        if (TryParseKeyForm(tokens) is not { } form)
            return null;
        var nullsNotDistinct = form == IndexForm.UniqueConstraint && ParseNullsNotDistinct(tokens);
        SkipKeyOptions(tokens);
        return new IndexSyntax(name, form, [new(column)], offset) { NullsNotDistinct = nullsNotDistinct };
    }

    public static bool ParseNullsNotDistinct(TokenCursor tokens) =>
        !tokens.Accept("nulls", "distinct") && tokens.Accept("nulls", "not", "distinct");

    /// <summary>Takes ENFORCED, which every constraint is, and refuses NOT ENFORCED.</summary>
    public static bool AcceptEnforced(TokenCursor tokens)
    {
        tokens.RefuseWithAlternative("NOT ENFORCED", "not", "enforced");
        return tokens.Accept("enforced");
    }

    public static void SkipTablespace(TokenCursor tokens)
    {
        if (!tokens.Accept("tablespace", "pg_default"))
            tokens.Refuse("a tablespace", "tablespace");
    }

    private static CheckSyntax ParseCheck(TokenCursor tokens, Identifier? name, int offset)
    {
        tokens.Expect("check", "(");
        var condition = ColumnParser.ParseWritten(tokens, ExpressionParser.Parse);
        tokens.Expect(")");
        do
            SkipTiming(tokens);
        while (tokens.Accept("no", "inherit") || AcceptEnforced(tokens));
        return new(name, condition, offset);
    }

    private static ForeignKeySyntax ParseForeignKey(TokenCursor tokens, Identifier? name, int offset)
    {
        var key = ForeignKeyParser.Parse(tokens, name, ForeignKeyParser.ParseColumns(tokens), offset);
        var (timing, isUntested) = ForeignKeyParser.ParseAttributes(tokens, mayRepeat: true, mayBeUntested: true);
        return key with { Timing = timing, IsUntested = isUntested };
    }

    private static IndexForm? TryParseKeyForm(TokenCursor tokens)
    {
        if (tokens.Accept("primary"))
        {
            tokens.Expect("key");
            return IndexForm.PrimaryKey;
        }
        return tokens.Accept("unique") ? IndexForm.UniqueConstraint : null;
    }

    // CockroachDB prints a direction after each column.
    private static IndexColumnSyntax ParseKeyColumn(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        tokens.RefuseWithAlternative("WITHOUT OVERLAPS", "without", "overlaps");
        _ = tokens.Accept("asc") || tokens.Accept("desc");
        return new(name);
    }

    private static void SkipKeyOptions(TokenCursor tokens)
    {
        StorageParameterParser.SkipOfIndex(tokens);
        if (tokens.At("using", "index", "tablespace"))
        {
            tokens.Expect("using", "index");
            SkipTablespace(tokens);
        }
        SkipTiming(tokens);
    }

    private static void SkipTiming(TokenCursor tokens)
    {
        const string Feature = "a deferrable constraint other than a foreign key";
        do
        {
            tokens.Refuse(Feature, "deferrable");
            tokens.Refuse(Feature, "initially", "deferred");
            tokens.Refuse("NOT VALID", "not", "valid");
        }
        while (tokens.Accept("not", "deferrable") || tokens.Accept("initially", "immediate"));
    }
}
