namespace OrleansGeo.Sql.Planning.Syntax;

internal enum TransactionCommand
{
    Begin,
    Commit,
    Rollback,
}

/// <summary>The modes that a statement gives to a transaction. The others are null.</summary>
/// <param name="Isolation">The name of the level in lower case.</param>
internal readonly record struct TransactionModes(string? Isolation, bool? IsReadOnly)
{
    /// <summary>The time at which the whole transaction reads. It is then read-only.</summary>
    public ExpressionSyntax? AsOfSystemTime { get; init; }
}

/// <summary>A statement that begins or ends a transaction.</summary>
/// <param name="Tag">The name of the command in its answer.</param>
internal sealed record TransactionStatement(TransactionCommand Command, string Tag, TransactionModes Modes, int Offset, int Length)
    : SqlStatement(Offset, Length)
{
    public bool IsReadOnly => Modes.IsReadOnly == true;

    /// <summary>True with AND CHAIN, which begins a block with the modes of the one that ends.</summary>
    public bool Chains { get; init; }
}

/// <summary>Parses all spellings of BEGIN, COMMIT and ROLLBACK.</summary>
internal static class TransactionParser
{
    /// <summary>Returns null, and takes nothing, if another statement comes next.</summary>
    public static TransactionStatement? TryParse(TokenCursor tokens)
    {
        var start = tokens.Offset;
        if (tokens.Accept("start", "transaction"))
            return new(TransactionCommand.Begin, "START TRANSACTION", ParseModes(tokens), start, tokens.TakenEnd - start);
        if (tokens.Current.Word is not ("begin" or "commit" or "end" or "rollback" or "abort"))
            return null;

        var verb = tokens.Take().Word;
        tokens.Refuse("a prepared transaction", "prepared");
        _ = tokens.Accept("work") || tokens.Accept("transaction");
        if (verb == "begin")
            return new(TransactionCommand.Begin, "BEGIN", ParseModes(tokens), start, tokens.TakenEnd - start);

        var chains = !tokens.Accept("and", "no", "chain") && tokens.Accept("and", "chain");
        var (command, tag) = verb is "commit" or "end" ? (TransactionCommand.Commit, "COMMIT") : (TransactionCommand.Rollback, "ROLLBACK");
        return new(command, tag, default, start, tokens.TakenEnd - start) { Chains = chains };
    }

    /// <summary>Takes the rest of the statement, which may be empty.</summary>
    public static TransactionModes ParseModes(TokenCursor tokens)
    {
        var modes = default(TransactionModes);
        for (var isFirst = true; tokens.Current.Kind != TokenKind.End && !tokens.At(";"); isFirst = false)
        {
            _ = isFirst || tokens.Accept(",");
            if (modes.AsOfSystemTime is null && tokens.Accept("as", "of", "system", "time"))
            {
                modes = modes with { AsOfSystemTime = ExpressionParser.Parse(tokens) };
            }
            else if (tokens.Accept("isolation", "level"))
            {
                modes = modes with { Isolation = ParseLevel(tokens) };
            }
            else if (tokens.Accept("read"))
            {
                modes = modes with { IsReadOnly = tokens.Accept("only") };
                if (modes.IsReadOnly == false)
                    tokens.Expect("write");
            }
            else
            {
                tokens.Accept("not");
                tokens.Expect("deferrable");
            }
        }

        if (modes is { AsOfSystemTime: { } time, IsReadOnly: false })
            throw new SqlException(SqlStates.SyntaxError, "a transaction with AS OF SYSTEM TIME cannot be READ WRITE", time.Offset);

        return modes.AsOfSystemTime is null ? modes : modes with { IsReadOnly = true };
    }

    private static string ParseLevel(TokenCursor tokens)
    {
        if (tokens.Accept("serializable"))
            return "serializable";
        if (tokens.Accept("repeatable", "read"))
            return "repeatable read";
        if (tokens.Accept("read", "committed"))
            return "read committed";
        tokens.Expect("read", "uncommitted");
        return "read uncommitted";
    }
}
