namespace OrleansGeo.Sql.Planning.Syntax;

internal enum TransactionCommand
{
    Begin,
    Commit,
    Rollback,
}

/// <summary>A statement that begins or ends a transaction.</summary>
/// <param name="Tag">The name of the command in its answer.</param>
internal sealed record TransactionStatement(TransactionCommand Command, string Tag, bool IsReadOnly, int Offset, int Length)
    : SqlStatement(Offset, Length);

/// <summary>Parses all spellings of BEGIN, COMMIT and ROLLBACK.</summary>
internal static class TransactionParser
{
    /// <summary>Returns null, and takes nothing, if another statement comes next.</summary>
    public static TransactionStatement? TryParse(TokenCursor tokens)
    {
        var start = tokens.Offset;
        if (tokens.Accept("start", "transaction"))
            return ParseModes(tokens, "START TRANSACTION", start);
        if (tokens.Current.Word is not ("begin" or "commit" or "end" or "rollback" or "abort"))
            return null;

        var verb = tokens.Take().Word;
        tokens.Refuse("a prepared transaction", "prepared");
        _ = tokens.Accept("work") || tokens.Accept("transaction");
        if (verb == "begin")
            return ParseModes(tokens, "BEGIN", start);

        tokens.Refuse("ROLLBACK TO SAVEPOINT", "to");
        tokens.Refuse("AND CHAIN", "and", "chain");
        tokens.Accept("and", "no", "chain");
        var (command, tag) = verb is "commit" or "end" ? (TransactionCommand.Commit, "COMMIT") : (TransactionCommand.Rollback, "ROLLBACK");
        return new(command, tag, IsReadOnly: false, start, tokens.TakenEnd - start);
    }

    // Every transaction is serializable, which the standard allows for each level.
    private static TransactionStatement ParseModes(TokenCursor tokens, string tag, int start)
    {
        var isReadOnly = false;
        for (var isFirst = true; tokens.Current.Kind != TokenKind.End && !tokens.At(";"); isFirst = false)
        {
            _ = isFirst || tokens.Accept(",");
            tokens.Refuse("AS OF SYSTEM TIME after BEGIN", "as", "of");
            if (tokens.Accept("isolation", "level"))
            {
                if (!(tokens.Accept("serializable") || tokens.Accept("repeatable", "read") || tokens.Accept("read", "committed")))
                    tokens.Expect("read", "uncommitted");
            }
            else if (tokens.Accept("read"))
            {
                isReadOnly = tokens.Accept("only");
                if (!isReadOnly)
                    tokens.Expect("write");
            }
            else
            {
                tokens.Accept("not");
                tokens.Expect("deferrable");
            }
        }

        return new(TransactionCommand.Begin, tag, isReadOnly, start, tokens.TakenEnd - start);
    }
}
