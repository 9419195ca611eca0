namespace OrleansGeo.Sql.Procedures;

/// <summary>Takes the pieces of SQL and the names of variables from the tokens of code.</summary>
internal sealed class SqlReader(TokenCursor tokens, VariableScopes names)
{
    private const string Select = "SELECT ";

    public TokenCursor Tokens => tokens;

    public VariableScopes Names => names;

    /// <summary>The statements and expressions that were parsed so far.</summary>
    public List<EmbeddedSql> Taken { get; } = [];

    /// <summary>True if an assignment begins here.</summary>
    public bool AtAssignment => VariableScopes.PartsAt(tokens.Peek) is [_, ..] parts && tokens.Peek((2 * parts.Length) - 1) is var next
        && (next.Is(":=") || next.Is("=") || (next.Is("[") && names.Find(parts) is not null));

    public static SqlException Mistake(string message, int offset) => new(SqlStates.SyntaxError, message, offset);

    /// <summary>Takes an expression, up to a semicolon or one of some tokens. It is the rest of a SELECT, so it can have FROM.</summary>
    public EmbeddedSql TakeExpression(params ReadOnlySpan<string> ends)
    {
        var start = tokens.Offset;
        return ExpressionOf(TakeText(ends), start);
    }

    public EmbeddedSql ExpressionOf(string text, int start) => QueryOf(Select + text, start - Select.Length) switch
    {
        { Parsed: [QueryStatement { Query: SetOperationSyntax }] } => throw Mistake("a set operation needs parentheses here", start),
        var expression => expression,
    };

    /// <summary>Takes the query of a PERFORM.</summary>
    public EmbeddedSql TakePerformed()
    {
        var start = tokens.Offset;
        return QueryOf(Select + TakeText(), start - Select.Length);
    }

    /// <summary>Takes a query, or EXECUTE with its values.</summary>
    public Command TakeQuery(string end)
    {
        var start = tokens.Offset;
        return !tokens.Accept("execute") ? new(QueryOf(TakeText(end), start))
            : new(TakeExpression(end, "using"), IsDynamic: true) { Using = TakeUsing(end) };
    }

    public ImmutableArray<EmbeddedSql> TakeUsing(string end) =>
        tokens.Accept("using") ? tokens.TakeList(_ => TakeExpression(",", end)) : [];

    /// <summary>Takes a statement with its INTO.</summary>
    public Step.Run TakeStatement()
    {
        var (start, previous, into, blank) = (tokens.Offset, default(Token), default(Into), default(Range));
        while (!tokens.At(";"))
        {
            var offset = tokens.Offset;
            if (previous.Word is "insert" or "merge" or "upsert" || TryTakeInto() is not { } found)
            {
                previous = tokens.Take();
                continue;
            }

            if (into is not null)
                throw Mistake("INTO specified more than once", offset);

            into = found;
            blank = (offset - start)..(tokens.TakenEnd - start);
        }

        if (tokens.Offset <= start)
            throw tokens.Unexpected();

        var text = tokens.TextFrom(start).ToArray();
        text.AsSpan(blank).Fill(' ');
        int? rowsMax = into switch { null => null, { IsStrict: true } => 2, _ => 1 };
        return new(new(StatementOf(new(text), start, rowsMax)), into, DiscardsRows: false);
    }

    public Into? TryTakeInto() => tokens.Accept("into") && tokens.Accept("strict") is var isStrict ? new(TakeTargets(), isStrict) : null;

    public ImmutableArray<Place> TakeTargets() => tokens.TakeList(_ => TakeTarget());

    /// <summary>Takes the name of a variable or field that can be assigned.</summary>
    public Place TakeTarget()
    {
        var (start, place) = (tokens.Offset, TakePlace());
        if (place.Variable.Cursor is not null)
            throw SqlException.Unsupported("an assignment to a cursor", start);
        if (place.Variable.IsConstant)
            throw new SqlException(SqlStates.ErrorInAssignment, $"variable \"{place.Variable.Name}\" is declared CONSTANT", start);

        return place;
    }

    public Place TakePlace()
    {
        if (VariableScopes.PartsAt(tokens.Peek) is not [_, ..] parts)
            throw tokens.Unexpected();

        var place = names.Find(parts) ?? throw Mistake($"\"{string.Join('.', parts)}\" is not a known variable", tokens.Offset);
        for (var i = 0; i < (2 * parts.Length) - 1; i++)
            tokens.Take();
        return place;
    }

    /// <summary>Takes at least one token, up to a semicolon or one of some tokens outside of brackets.</summary>
    public string TakeText(params ReadOnlySpan<string> ends)
    {
        var (start, depth) = (tokens.Offset, 0);
        while (!tokens.At(";") && tokens.Current.Kind != TokenKind.End
            && (depth > 0 || !(ends.Contains(tokens.Current.Text) && tokens.At(tokens.Current.Text))))
        {
            depth += tokens.At("(") || tokens.At("[") ? 1 : 0;
            depth -= tokens.At(")") || tokens.At("]") ? 1 : 0;
            if (depth < 0)
                throw tokens.Unexpected();

            tokens.Take();
        }

        if (tokens.Offset <= start)
            throw tokens.Unexpected();

        return $"{tokens.TextFrom(start)}";
    }

    /// <summary>Parses a statement that begins at an offset of the code.</summary>
    public EmbeddedSql StatementOf(string text, int start, int? rowsMax = null)
    {
        try
        {
            Taken.Add(new(text, names, rowsMax));
            return Taken[^1];
        }
        catch (SqlException failure)
        {
            throw new SqlException(failure.State, failure.Message, Math.Max(0, start + (failure.Offset ?? 0)));
        }
    }

    private EmbeddedSql QueryOf(string text, int start)
    {
        var query = StatementOf(text, start);
        if (query.Parsed is [CreateTableAsStatement])
            throw Mistake("INTO is not allowed here", tokens.Offset);

        return query;
    }
}
