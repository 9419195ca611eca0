namespace OrleansGeo.Sql.Procedures;

/// <summary>Parses the declarations and the statements of cursors. A cursor belongs to one call, and moves only forward.</summary>
internal sealed class CursorStepParser(SqlReader reader)
{
    // The value of a cursor is its name.
    private static readonly DeclaredType s_name = DeclaredTypeParser.Parse(new("text"));

    private readonly TokenCursor _tokens = reader.Tokens;
    private readonly VariableScopes _names = reader.Names;

    /// <summary>Parses a declaration after its name. Returns null unless it is that of a cursor.</summary>
    public Declaration? TryParseDeclaration(Identifier name)
    {
        if (_tokens.At("refcursor", ";"))
        {
            _tokens.Take();
            return new(_names.Create(name.Text) with { Cursor = new([], Query: null) }, s_name, Like: null, Value: null);
        }

        if (!_tokens.Accept("cursor") && !_tokens.Accept("scroll", "cursor") && !_tokens.Accept("no", "scroll", "cursor"))
            return null;
        _names.Enter(name.Text);
        var parameters = _tokens.At("(") ? _tokens.TakeListInParentheses(_ => ParseParameter()) : [];
        _tokens.Expect(_tokens.At("is") ? "is" : "for");
        var query = _tokens.At("execute") ? throw _tokens.Unexpected() : reader.TakeQuery(";");
        _names.Leave();
        var value = reader.ExpressionOf($"'{name.Text.Replace("'", "''", StringComparison.Ordinal)}'", name.Offset);
        return new(_names.Create(name.Text) with { Cursor = new(parameters, query) }, s_name, Like: null, value);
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
        if (cursor.Cursor is (var parameters, { } query))
            return new(cursor, parameters.IsEmpty ? [] : ParseArguments(parameters), query);
        _ = _tokens.Accept("scroll") || _tokens.Accept("no", "scroll");
        _tokens.Expect("for");
        return new(cursor, [], reader.TakeQuery(";"));
    }

    private Declaration ParseParameter() =>
        new(_names.Declare(_tokens.TakeLabel().Text), DeclaredTypeParser.Parse(_tokens), Like: null, Value: null);

    private ImmutableArray<Declaration> ParseArguments(ImmutableArray<Declaration> parameters)
    {
        var start = _tokens.Offset;
        var given = _tokens.TakeListInParentheses(_ => (Name: TakeArgumentName(), Value: reader.TakeExpression(",", ")")));
        var names = given.Select((argument, at) => argument.Name ?? parameters.ElementAtOrDefault(at)?.Variable.Name).ToList();
        return given.Length == parameters.Length && parameters.All(one => names.Contains(one.Variable.Name))
            ? [.. parameters.Select(one => one with { Value = given[names.IndexOf(one.Variable.Name)].Value })]
            : throw SqlReader.Mistake($"the cursor needs one argument for each of its {parameters.Length} parameters", start);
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
        _ = _tokens.Accept("next") || _tokens.Accept("forward");
        if (!_tokens.Accept("from") && !_tokens.Accept("in") && _names.Find(VariableScopes.PartsAt(_tokens.Peek))?.Variable.Cursor is null
            && !_tokens.Peek(1).Is(hasTargets ? "into" : ";"))
            throw SqlException.Unsupported("another direction than NEXT for a cursor in PL/pgSQL", _tokens.Offset);
        var cursor = TakeCursor();
        if (!hasTargets)
            return new(cursor, []);
        _tokens.Expect("into");
        return new(cursor, reader.TakeTargets());
    }

    private Variable TakeCursor()
    {
        var start = _tokens.Offset;
        return reader.TakePlace() is ({ Cursor: not null } cursor, null) ? cursor
            : throw new SqlException(SqlStates.DatatypeMismatch, "this variable must be a cursor or a refcursor", start);
    }
}
