namespace OrleansGeo.Sql.Procedures;

/// <summary>Parses the declarations and the statements of cursors. A cursor belongs to one call.</summary>
internal sealed class CursorStepParser(SqlReader reader)
{
    // The value of a cursor is its name.
    private static readonly DeclaredType s_name = DeclaredTypeParser.Parse(new("text"));

    private readonly TokenCursor _tokens = reader.Tokens;
    private readonly VariableScopes _names = reader.Names;

    // True if no direction or count comes before the cursor of a FETCH or MOVE.
    private bool AtCursor => _tokens.Current.Word is "from" or "in" || _tokens.Peek(1).Is("into") || _tokens.Peek(1).Is(";")
        || _names.Find(VariableScopes.PartsAt(_tokens.Peek))?.Variable.Cursor is not null;

    /// <summary>Parses a declaration after its name. Returns null unless it is that of a cursor.</summary>
    public Declaration? TryParseDeclaration(Identifier name)
    {
        if (_tokens.At("refcursor", ";"))
        {
            _tokens.Take();
            return new(_names.Create(name.Text) with { Cursor = new([], Query: null, Scrolls: null) }, s_name, Like: null, Value: null);
        }

        if (!_tokens.At("cursor") && !_tokens.At("scroll", "cursor") && !_tokens.At("no", "scroll", "cursor"))
            return null;
        var scrolls = ParseScroll();
        _tokens.Expect("cursor");
        _names.Enter(name.Text);
        var parameters = _tokens.At("(") ? _tokens.TakeListInParentheses(_ => ParseParameter()) : [];
        _tokens.Expect(_tokens.At("is") ? "is" : "for");
        if (_tokens.At("execute"))
            throw _tokens.Unexpected();

        var query = reader.TakeQuery(";");
        _names.Leave();
        var value = reader.ExpressionOf(Identifiers.QuoteText(name.Text), name.Offset);
        return new(_names.Create(name.Text) with { Cursor = new(parameters, query, scrolls) }, s_name, Like: null, value);
    }

    /// <summary>Parses OPEN, FETCH, MOVE or CLOSE.</summary>
    public Step Parse() => _tokens.Take().Text switch
    {
        "open" => ParseOpen(),
        "close" => new Step.Close(TakeCursor()),
        var word => ParseFetch(hasTargets: word == "fetch"),
    };

    /// <summary>Parses a cursor with its arguments or its query.</summary>
    public Step.Open ParseOpen()
    {
        var cursor = TakeCursor();
        if (cursor.Cursor is (var parameters, { } query, var declared))
            return new(cursor, parameters.IsEmpty ? [] : ParseArguments(parameters), query, declared);
        var scrolls = ParseScroll();
        _tokens.Expect("for");
        return new(cursor, [], reader.TakeQuery(";"), scrolls);
    }

    private bool? ParseScroll() => _tokens.Accept("scroll") ? true : _tokens.Accept("no", "scroll") ? false : null;

    private Declaration ParseParameter() =>
        new(_names.Declare(_tokens.TakeLabel().Text), DeclaredTypeParser.Parse(_tokens), Like: null, Value: null);

    private ImmutableArray<Declaration> ParseArguments(ImmutableArray<Declaration> parameters)
    {
        var start = _tokens.Offset;
        var given = _tokens.TakeListInParentheses(_ => (Name: TakeArgumentName(), Value: reader.TakeExpression(",", ")")));
        var names = given.Select((argument, at) => argument.Name ?? parameters.ElementAtOrDefault(at)?.Variable.Name).ToList();
        if (given.Length != parameters.Length || !parameters.All(one => names.Contains(one.Variable.Name)))
            throw SqlReader.Mistake($"the cursor needs one argument for each of its {parameters.Length} parameters", start);

        return [.. parameters.Select(one => one with { Value = given[names.IndexOf(one.Variable.Name)].Value })];
    }

    private string? TakeArgumentName()
    {
        if (!_tokens.Peek(1).Is(":="))
            return null;
        var name = _tokens.TakeLabel().Text;
        _tokens.Take();
        return name;
    }

    private Step.Fetch ParseFetch(bool hasTargets)
    {
        var start = _tokens.Offset;
        var (direction, count, expression) = ParseDirection();
        _ = _tokens.Accept("from") || _tokens.Accept("in");
        var (cursor, move) = (TakeCursor(), new SessionStatement.Fetch(Cursor: "", direction, count, IsMove: !hasTargets));
        if (!hasTargets)
            return new(cursor, [], move, expression);
        if (direction is FetchDirection.Forward or FetchDirection.Backward && (count != 1 || expression is not null))
            throw new SqlException(SqlStates.FeatureNotSupported, "FETCH in PL/pgSQL can return only one row", start);
        _tokens.Expect("into");
        return new(cursor, reader.TakeTargets(), move, expression);
    }

    private (FetchDirection Direction, long Count, EmbeddedSql? Expression) ParseDirection()
    {
        if (AtCursor || _tokens.Accept("next"))
            return (FetchDirection.Forward, 1, null);
        if (_tokens.Accept("prior"))
            return (FetchDirection.Backward, 1, null);
        if (_tokens.Current.Word is "first" or "last")
            return (FetchDirection.Absolute, _tokens.Take().Is("first") ? 1 : -1, null);
        if (_tokens.Current.Word is "absolute" or "relative")
            return (_tokens.Take().Is("absolute") ? FetchDirection.Absolute : FetchDirection.Relative, 1, TakeCount());
        var direction = !_tokens.Accept("forward") && _tokens.Accept("backward") ? FetchDirection.Backward : FetchDirection.Forward;
        return _tokens.Accept("all") ? (direction, SessionStatement.Fetch.All, null) : (direction, 1, AtCursor ? null : TakeCount());
    }

    private EmbeddedSql TakeCount() => reader.TakeExpression("from", "in");

    private Variable TakeCursor()
    {
        var start = _tokens.Offset;
        if (reader.TakePlace() is not ({ Cursor: not null } cursor, null))
            throw new SqlException(SqlStates.DatatypeMismatch, "this variable must be a cursor or a refcursor", start);

        return cursor;
    }
}
