using static OrleansGeo.Sql.Planning.Syntax.SessionStatement;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// Parses the statements about settings, savepoints and locks of tables, and those with which drivers reset a connection.
/// </summary>
internal static class SessionParser
{
    /// <summary>Returns null, and takes nothing, if another statement comes next.</summary>
    public static SessionStatement? TryParse(TokenCursor tokens)
    {
        var start = tokens.Offset;
        SessionStatement? statement = tokens.Current.Word switch
        {
            "set" => ParseSet(tokens),
            "reset" => tokens.Accept("reset", "all") ? new ResetAll() : new Set("RESET", ParseNameAfter(tokens, "reset"), null, false),
            "show" when !ShowsCatalog(tokens) => new Show(tokens.Accept("show", "all") ? null : ParseNameAfter(tokens, "show")),
            "savepoint" when tokens.Accept("savepoint") => new Savepoint(tokens.TakeName().Text),
            "release" when tokens.Accept("release") => new Release(ParseSavepoint(tokens)),
            "rollback" when tokens.Accept("rollback", "to") || tokens.Accept("rollback", "work", "to")
                || tokens.Accept("rollback", "transaction", "to") => new RollBackTo(ParseSavepoint(tokens)),
            "lock" => ParseLock(tokens),
            "discard" => ParseDiscard(tokens),
            "prepare" => ParsePrepare(tokens),
            "execute" when tokens.Accept("execute") => ParseExecute(tokens),
            "deallocate" => ParseDeallocate(tokens),
            "fetch" or "move" => CursorParser.ParseFetch(tokens),
            "close" when tokens.Accept("close") =>
                tokens.Accept("all") ? new Cleanup("CLOSE CURSOR ALL") : new Close(tokens.TakeName().Text),
            "unlisten" when tokens.Accept("unlisten", "*") => new Cleanup("UNLISTEN"),
            _ => null,
        };
        return statement is null ? null : statement with { Offset = start, Length = tokens.TakenEnd - start };
    }

    private static bool ShowsCatalog(TokenCursor tokens) =>
        tokens.Peek(1).Word is "create" or "tables" or "databases" or "regions" or "super" or "survival";

    private static string ParseSavepoint(TokenCursor tokens)
    {
        _ = Keywords.IsName(tokens.Peek(1)) && tokens.Accept("savepoint");
        return tokens.TakeName().Text;
    }

    private static SessionStatement ParseSet(TokenCursor tokens)
    {
        tokens.Expect("set");
        if (tokens.Accept("session", "characteristics", "as", "transaction"))
        {
            var defaults = TransactionParser.ParseModes(tokens);
            if (defaults.AsOfSystemTime is { } time)
                throw SqlException.Unsupported("AS OF SYSTEM TIME for all transactions of a session", time.Offset);
            return new SetModes(defaults, IsDefault: true);
        }

        var isLocal = tokens.Accept("local");
        _ = isLocal || tokens.At("session", "authorization") || tokens.Accept("session");
        if (tokens.Accept("transaction", "snapshot"))
            return ParseSnapshot(tokens);
        tokens.RefuseWithAlternative("SET ROLE", "role");
        tokens.Refuse("SET XML OPTION", "xml", "option");
        if (tokens.Accept("transaction"))
            return new SetModes(TransactionParser.ParseModes(tokens), IsDefault: false);

        var isNames = tokens.Accept("names");
        var name = isNames ? "client_encoding" : tokens.Accept("schema") ? SearchPath.Setting : TryParseKeywordName(tokens);
        if (name is null)
        {
            name = ParseName(tokens);
            tokens.Refuse("SET … FROM CURRENT", "from", "current");
            if (!tokens.Accept("to"))
                tokens.Expect("=");
        }

        if (name == "timezone" && tokens.Accept("interval"))
            return new Set("SET", name, ParseZoneInterval(tokens), isLocal);
        var isDefault = tokens.Accept("default") || (name == "timezone" && tokens.Accept("local"))
            || (isNames && (tokens.At(";") || tokens.Current.Kind == TokenKind.End));
        var values = isDefault ? null
            : tokens.TakeList(ParseValue).Select(one => name == SearchPath.Setting ? Identifiers.Quote(one) : one);
        return new Set("SET", name, values is null ? null : string.Join(", ", values), isLocal);
    }

    // The last field is the unit of a plain number, and cuts off smaller units.
    private static string ParseZoneInterval(TokenCursor tokens)
    {
        if (tokens.Accept("("))
        {
            ParseValue(tokens);
            tokens.Expect(")");
        }

        var text = tokens.Take(TokenKind.String).Text;
        var unit = tokens.Accept("hour", "to", "minute") ? TimeField.Minute : tokens.Accept("hour") ? TimeField.Hour : TimeField.Second;
        var isNumber = text.Trim().TrimStart('+', '-').All(static next => char.IsAsciiDigit(next) || next == '.');
        var interval = IntervalParser.Parse(isNumber ? $"{text} {unit}" : text, IntervalForm.Postgres);
        interval = interval with { Microseconds = interval.Microseconds - (interval.Microseconds % TimeFields.MicrosecondsOf(unit)) };
        return $"INTERVAL '{IntervalText.Of(interval, IntervalForm.Postgres)}'";
    }

    private static SetModes ParseSnapshot(TokenCursor tokens)
    {
        var id = tokens.Take(TokenKind.String);
        var modes = new TransactionModes(null, true) { AsOfSystemTime = new LiteralSyntax(LiteralKind.String, id.Text, id.Offset) };
        return new(modes, IsDefault: false) { ImportsSnapshot = true };
    }

    private static Prepare ParsePrepare(TokenCursor tokens)
    {
        tokens.Expect("prepare");
        if (tokens.At("transaction") && tokens.Peek(1).Kind == TokenKind.String)
            throw SqlException.Unsupported("a prepared transaction", tokens.Offset);
        var (name, types) = (tokens.TakeName(), tokens.At("(") ? tokens.TakeListInParentheses(TypeParser.Parse) : []);
        tokens.Expect("as");
        var start = tokens.Offset;
        QueryParser.Parse(tokens, allowsWrite: true);
        return new(name, types, $"{tokens.TextFrom(start)}", start);
    }

    private static string ParseNameAfter(TokenCursor tokens, string verb)
    {
        tokens.Expect(verb);
        return TryParseKeywordName(tokens) ?? ParseName(tokens);
    }

    private static string? TryParseKeywordName(TokenCursor tokens) =>
        tokens.Accept("time", "zone") ? "timezone"
        : tokens.Accept("transaction", "isolation", "level") ? "transaction_isolation"
        : tokens.Accept("session", "authorization") ? "session_authorization"
        : null;

    private static string ParseName(TokenCursor tokens)
    {
        List<string> parts = [tokens.TakeName().Text];
        while (tokens.Accept("."))
            parts.Add(tokens.TakeLabel().Text);
        return string.Join('.', parts).ToLowerInvariant();
    }

    private static string ParseValue(TokenCursor tokens)
    {
        var sign = tokens.Accept("-") ? "-" : "";
        var isSigned = sign == "-" || tokens.Accept("+");
        if (!isSigned && tokens.Current.Kind is TokenKind.String or TokenKind.Word or TokenKind.QuotedName)
            return tokens.Take().Text;
        return sign + tokens.Take(TokenKind.Number).Text;
    }

    private static LockTable ParseLock(TokenCursor tokens)
    {
        tokens.Expect("lock");
        tokens.Accept("table");
        var tables = tokens.TakeList(FromParser.ParseTableName);
        var isShared = tokens.Accept("in", "access", "share", "mode");
        if (!isShared && tokens.Accept("in") && !(tokens.Accept("access", "exclusive", "mode") || tokens.Accept("exclusive", "mode")))
            throw SqlException.Unsupported("LOCK TABLE in another mode than ACCESS SHARE, EXCLUSIVE or ACCESS EXCLUSIVE", tokens.Offset);
        return new(tables, tokens.Accept("nowait")) { IsShared = isShared };
    }

    private static SessionStatement ParseDiscard(TokenCursor tokens)
    {
        tokens.Expect("discard");
        if (tokens.Accept("all"))
            return new DiscardAll();
        if (tokens.Accept("plans"))
            return new Cleanup("DISCARD PLANS");
        if (tokens.Accept("sequences"))
            return new Cleanup("DISCARD SEQUENCES");
        if (tokens.Accept("temp") || tokens.Accept("temporary"))
            return new Cleanup("DISCARD TEMP");
        throw tokens.Unexpected();
    }

    private static Execute ParseExecute(TokenCursor tokens)
    {
        const string Select = "SELECT";
        var (name, start) = (tokens.TakeName(), tokens.Offset);
        return !tokens.At("(") ? new(name, []) : new(name, tokens.TakeListInParentheses(ExpressionParser.Parse))
        {
            ArgumentQuery = ($"{Select} {tokens.TextFrom(start)[1..^1]}", start - Select.Length),
            HasCalls = !tokens.RoutineCallsFrom(start).IsEmpty || !tokens.SequenceCallsFrom(start).IsEmpty,
        };
    }

    private static Cleanup ParseDeallocate(TokenCursor tokens)
    {
        tokens.Expect("deallocate");
        tokens.Accept("prepare");
        return tokens.Accept("all") ? new("DEALLOCATE ALL") : new("DEALLOCATE", tokens.TakeName().Text);
    }
}
