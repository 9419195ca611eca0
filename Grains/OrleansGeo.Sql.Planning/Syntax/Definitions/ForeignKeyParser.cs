namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses REFERENCES and what follows it, and SET CONSTRAINTS.</summary>
internal static class ForeignKeyParser
{
    public static ForeignKeySyntax Parse(TokenCursor tokens, Identifier? name, ImmutableArray<Identifier> columns, int offset)
    {
        tokens.Expect("references");
        var table = DefinitionParser.ParseName(tokens);
        var key = new ForeignKeySyntax(name, columns, table, tokens.At("(") ? ParseColumns(tokens) : [], offset);

        // With one column, both mean the same.
        if (columns.Length > 1 || !tokens.Accept("match", "full"))
        {
            tokens.Refuse("MATCH FULL", "match", "full");
            tokens.Refuse("MATCH PARTIAL", "match", "partial");
            tokens.Accept("match", "simple");
        }

        var onUpdate = TryParseAction(tokens, "update");
        var onDelete = TryParseAction(tokens, "delete");
        onUpdate ??= TryParseAction(tokens, "update");
        return key with { OnDelete = onDelete ?? default, OnUpdate = onUpdate ?? default };
    }

    /// <summary>Parses the columns on either side of a foreign key. A column may have the name "period".</summary>
    public static ImmutableArray<Identifier> ParseColumns(TokenCursor tokens) => tokens.TakeListInParentheses(static t =>
    {
        if (Keywords.IsName(t.Peek(1)))
            t.RefuseWithAlternative("a foreign key with PERIOD", "period");
        return t.TakeName();
    });

    /// <summary>Parses [NOT] DEFERRABLE, INITIALLY, ENFORCED and NOT VALID, in any order.</summary>
    /// <param name="tokens">The tokens.</param>
    /// <param name="mayRepeat">Whether a clause may come twice, as it may everywhere but after a column.</param>
    /// <param name="mayBeUntested">Whether NOT VALID is allowed.</param>
    public static (ConstraintTiming Timing, bool IsUntested) ParseAttributes(TokenCursor tokens, bool mayRepeat, bool mayBeUntested)
    {
        var (isDeferrable, isDeferred, isUntested) = (default(bool?), default(bool?), false);
        while (true)
        {
            var offset = tokens.Offset;
            bool Set(bool? earlier, bool value)
            {
                if (earlier is not null && (!mayRepeat || earlier != value))
                    throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant constraint properties", offset);
                return value;
            }
            if (!mayBeUntested)
                tokens.Refuse("NOT VALID", "not", "valid");
            if (tokens.Accept("not", "valid"))
                isUntested = true;
            else if (tokens.Accept("deferrable"))
                isDeferrable = Set(isDeferrable, true);
            else if (tokens.Accept("not", "deferrable"))
                isDeferrable = Set(isDeferrable, false);
            else if (tokens.Accept("initially"))
                isDeferred = Set(isDeferred, ParseMode(tokens));
            else if (!ConstraintParser.AcceptEnforced(tokens))
                return (new(isDeferrable ?? isDeferred == true, isDeferred == true), isUntested);
            if (isDeferrable == false && isDeferred == true)
                throw new SqlException(SqlStates.SyntaxError, "a constraint that is INITIALLY DEFERRED must be DEFERRABLE", offset);
        }
    }

    /// <summary>Parses SET CONSTRAINTS.</summary>
    public static SetConstraintsSyntax ParseSetConstraints(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        tokens.Expect("set", "constraints");
        return new(tokens.Accept("all") ? [] : tokens.TakeList(DefinitionParser.ParseName), ParseMode(tokens), offset);
    }

    // Returns true for DEFERRED.
    private static bool ParseMode(TokenCursor tokens)
    {
        if (tokens.Accept("deferred"))
            return true;
        tokens.Expect("immediate");
        return false;
    }

    private static ReferentialAction? TryParseAction(TokenCursor tokens, string change)
    {
        if (!tokens.Accept("on", change))
            return null;
        tokens.Refuse("SET DEFAULT as the action of a foreign key", "set", "default");
        tokens.Refuse("SET NULL with a list of columns", "set", "null", "(");
        if (tokens.Accept("no", "action"))
            return ReferentialAction.NoAction;
        if (tokens.Accept("restrict"))
            return ReferentialAction.Restrict;
        if (tokens.Accept("cascade"))
            return ReferentialAction.Cascade;
        if (tokens.Accept("set", "null"))
            return ReferentialAction.SetNull;
        throw tokens.Unexpected();
    }
}
