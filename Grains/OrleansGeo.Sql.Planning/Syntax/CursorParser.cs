using System.Globalization;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses DECLARE, FETCH and MOVE. DECLARE becomes its query.</summary>
internal static class CursorParser
{
    public static QueryStatement ParseDeclare(TokenCursor tokens)
    {
        var start = tokens.Take().Offset;
        var name = tokens.TakeName().Text;
        var options = new HashSet<string>(StringComparer.Ordinal);
        while (!tokens.Accept("cursor"))
            options.Add(tokens.Accept("no", "scroll") ? "no scroll" : tokens.TakeOneOf("binary", "scroll", "insensitive", "asensitive"));

        var isHoldable = !tokens.Accept("without", "hold") && tokens.Accept("with", "hold");
        tokens.Expect("for");
        var locks = tokens.Locks = [];
        var statement = SqlParser.StatementOf(ParseQuery(tokens), start, tokens);
        CheckOptions(options, isHoldable, locks);
        CheckEffects(statement);
        var canScroll = !options.Contains("no scroll") && locks.Count == 0;
        return statement with
        {
            Cursor = new(name) { IsBinary = options.Contains("binary"), CanScroll = canScroll, IsHoldable = isHoldable },
        };
    }

    public static SessionStatement.Fetch ParseFetch(TokenCursor tokens)
    {
        var isMove = tokens.Take().Word == "move";

        // A cursor can have the name of a direction.
        var isName = tokens.Peek(1).Kind == TokenKind.End || tokens.Peek(1).Is(";");
        var (direction, count) = isName ? (FetchDirection.Forward, 1)
            : tokens.Accept("next") ? (FetchDirection.Forward, 1)
            : tokens.Accept("prior") ? (FetchDirection.Backward, 1)
            : tokens.Accept("first") ? (FetchDirection.Absolute, 1)
            : tokens.Accept("last") ? (FetchDirection.Absolute, -1)
            : tokens.Accept("absolute") ? (FetchDirection.Absolute, ParseNumber(tokens))
            : tokens.Accept("relative") ? (FetchDirection.Relative, ParseNumber(tokens))
            : ParseRun(tokens);
        _ = tokens.Accept("from") || tokens.Accept("in");
        return new(tokens.TakeName().Text, direction, count, isMove);
    }

    private static (FetchDirection Direction, long Count) ParseRun(TokenCursor tokens)
    {
        var direction = !tokens.Accept("forward") && tokens.Accept("backward") ? FetchDirection.Backward : FetchDirection.Forward;
        return (direction, tokens.Accept("all") ? SessionStatement.Fetch.All
            : tokens.Current.Kind == TokenKind.Number || tokens.At("-") || tokens.At("+") ? ParseNumber(tokens)
            : 1);
    }

    private static long ParseNumber(TokenCursor tokens)
    {
        var sign = !tokens.Accept("+") && tokens.Accept("-") ? -1 : 1;
        if (tokens.Current.Kind != TokenKind.Number
            || !int.TryParse(tokens.Current.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            throw tokens.Unexpected();
        }

        tokens.Take();
        return sign * number;
    }

    private static QuerySyntax ParseQuery(TokenCursor tokens)
    {
        var query = QueryParser.Parse(tokens, allowsWrite: true);
        if (query is WriteSyntax)
            throw new SqlException(SqlStates.SyntaxError, "DECLARE CURSOR needs a query", query.Offset);
        return query;
    }

    private static void CheckOptions(HashSet<string> options, bool isHoldable, List<LockSyntax> locks)
    {
        if (options.IsSupersetOf(["scroll", "no scroll"]))
            throw new SqlException(SqlStates.InvalidCursorDefinition, "cannot specify both SCROLL and NO SCROLL");
        if (options.IsSupersetOf(["asensitive", "insensitive"]))
            throw new SqlException(SqlStates.InvalidCursorDefinition, "cannot specify both ASENSITIVE and INSENSITIVE");
        if (locks is not [var first, ..])
            return;
        if (isHoldable || options.Contains("scroll"))
            throw SqlException.Unsupported($"{first.Name} in a cursor with {(isHoldable ? "HOLD" : "SCROLL")}", first.Offset);
        if (options.Contains("insensitive"))
            throw new SqlException(SqlStates.InvalidCursorDefinition, $"an INSENSITIVE cursor cannot have {first.Name}", first.Offset);
        if (locks.Find(static one => one.Locking == RowLocking.SkipLocked) is { } skipping)
            throw SqlException.Unsupported("SKIP LOCKED in a cursor", skipping.Offset);
    }

    // DECLARE runs the whole query. In PostgreSQL, each FETCH would have the effects of its own rows.
    private static void CheckEffects(QueryStatement statement)
    {
        if (statement.FirstWritten is { } written)
            throw SqlException.Unsupported("a cursor whose WITH clause writes", written.Offset);
    }
}
