namespace OrleansGeo.Sql.Procedures;

/// <summary>Parses the statements of PL/pgSQL that contain no others.</summary>
internal sealed class StepParser(SqlReader reader, RoutineSyntax routine)
{
    private readonly TokenCursor _tokens = reader.Tokens;

    private bool HasOutputs => routine.Parameters.Any(static one => one.IsOutput);

    public Step Parse() => _tokens.Current.Word switch
    {
        _ when reader.AtAssignment => ParseAssignment(),
        _ when _tokens.Accept("perform") => new Step.Run(new(reader.TakePerformed()), Into: null, DiscardsRows: true),
        _ when _tokens.Accept("execute") => ParseExecute(),
        _ when _tokens.Accept("return") => ParseReturn(),
        _ when _tokens.Accept("raise") => _tokens.At(";") ? new Step.RaiseAgain() : ParseRaise(),
        _ when _tokens.Accept("assert") => new Step.Assert(reader.TakeExpression(","), ExpressionAfter(",")),
        _ when _tokens.Accept("get") => ParseDiagnostics(),
        "exit" or "continue" => ParseExit(_tokens.Take()),
        "open" or "fetch" or "move" or "close" => new CursorStepParser(reader).Parse(),
        _ => reader.TakeStatement(),
    };

    private EmbeddedSql? ExpressionAfter(string token) => _tokens.Accept(token) ? reader.TakeExpression() : null;

    private void ExpectAssignment() => _tokens.Expect(_tokens.At("=") ? "=" : ":=");

    private Step.Assign ParseAssignment()
    {
        var (target, subscript) = (reader.TakeTarget(), _tokens.Accept("[") ? reader.TakeExpression("]", ":") : null);
        if (subscript is not null && (!_tokens.Accept("]") || _tokens.At("[") || _tokens.At(".")))
            throw SqlException.Unsupported("an assignment to a slice, or to a part of an element,", _tokens.Offset);
        ExpectAssignment();
        return new(target, subscript, reader.TakeExpression());
    }

    private Step.Run ParseExecute()
    {
        var (text, into) = (reader.TakeExpression("into", "using"), reader.TryTakeInto());
        return new(new(text, IsDynamic: true) { Using = reader.TakeUsing("into") }, into ?? reader.TryTakeInto(), DiscardsRows: true);
    }

    private Step.Exit ParseExit(Token keyword)
    {
        var (label, continues) = (_tokens.At(";") || _tokens.At("when") ? null : _tokens.TakeLabel().Text, keyword.Is("continue"));
        if (!reader.Names.CanExit(label, continues))
        {
            throw SqlReader.Mistake(
                $"{keyword.Text.ToUpperInvariant()} is outside of a loop{(label is null ? "" : $" with the label \"{label}\"")}",
                keyword.Offset);
        }

        return new(label, continues, ExpressionAfter("when"));
    }

    private Step ParseReturn()
    {
        var (start, isVariable) = (_tokens.Offset, reader.Names.Find([_tokens.Current.Word]) is not null);
        if (_tokens.Current.Word is not ("next" or "query") || (isVariable && !routine.ReturnsSet))
            return new Step.Return(ParseValue(isNeeded: !HasOutputs && !routine.ReturnsSet && !CodeParser.IsVoid(routine)));
        if (!routine.ReturnsSet)
            throw new SqlException(SqlStates.DatatypeMismatch, "RETURN NEXT and RETURN QUERY need a function that returns a set", start);
        return _tokens.Take().Is("query") ? new Step.ReturnQuery(reader.TakeQuery(";")) : new Step.ReturnNext(ParseValue(!HasOutputs));
    }

    private EmbeddedSql? ParseValue(bool isNeeded)
    {
        if (isNeeded)
            return reader.TakeExpression();
        if (!_tokens.At(";"))
        {
            throw new SqlException(
                routine.IsProcedure ? SqlStates.SyntaxError : SqlStates.DatatypeMismatch,
                "this RETURN cannot have a value, because the result is void, a set, or that of OUT parameters", _tokens.Offset);
        }

        return null;
    }

    private Step.Raise ParseRaise()
    {
        var hasLevel = _tokens.Current.Word is "debug" or "log" or "info" or "notice" or "warning" or "exception";
        var raise = new Step.Raise(hasLevel ? _tokens.Take().Text : "exception", [], []);
        if (_tokens.Current.Kind == TokenKind.String)
            raise = ParseFormat(raise, _tokens.Take());
        else if (!_tokens.At("using"))
            raise = raise with { Condition = ConditionNames.Parse(_tokens).Text };
        return _tokens.Accept("using") ? raise with { Options = _tokens.TakeList(_ => ParseOption()) } : raise;
    }

    // No text of SQL has the character U+0000.
    private Step.Raise ParseFormat(Step.Raise raise, Token format)
    {
        var pieces = format.Text.Replace("%%", "\0", StringComparison.Ordinal).Split('%');
        var values = _tokens.Accept(",") ? _tokens.TakeList(_ => reader.TakeExpression(",", "using")) : [];
        if (values.Length != pieces.Length - 1)
            throw SqlReader.Mistake($"RAISE has {pieces.Length - 1} placeholders and {values.Length} values", format.Offset);

        return raise with { Format = [.. pieces.Select(static piece => piece.Replace('\0', '%'))], Values = values };
    }

    private (string, EmbeddedSql) ParseOption()
    {
        if (_tokens.Current.Word is not ("errcode" or "message") && !CodeException.FieldNames.Contains(_tokens.Current.Word))
            throw _tokens.Unexpected();

        var name = _tokens.Take().Text;
        ExpectAssignment();
        return (name, reader.TakeExpression(","));
    }

    private Step.GetDiagnostics ParseDiagnostics()
    {
        var isStacked = !_tokens.Accept("current") && _tokens.Accept("stacked");
        _tokens.Expect("diagnostics");
        return new(_tokens.TakeList(_ =>
        {
            var target = reader.TakeTarget();
            ExpectAssignment();
            if (_tokens.Current.Word is "pg_context" or "pg_exception_context")
                throw SqlException.Unsupported(_tokens.Current.Text.ToUpperInvariant(), _tokens.Offset);
            var isKnown = isStacked ? CodeException.HasItem(_tokens.Current.Word) : _tokens.At("row_count");
            if (!isKnown)
                throw _tokens.Unexpected();

            return (target, _tokens.Take().Text);
        }));
    }
}
