using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Replaces the calls of users' functions in a new index. Its entries are computed where no routine can run.</summary>
/// <param name="table">The name of the table.</param>
/// <param name="columns">Its columns.</param>
/// <param name="catalog">The catalog.</param>
/// <param name="context">The context in which literals are read.</param>
internal sealed class IndexedCalls(string table, IReadOnlyList<SqlColumn> columns, ISqlCatalog catalog, EvaluationContext context)
{
    // The text can grow exponentially with the depth of the calls.
    private const int CharsMax = 100_000;

    /// <summary>The functions whose calls were replaced.</summary>
    public List<SqlRoutine> Routines { get; } = [];

    /// <summary>Returns an expression that has each <see cref="InlinedFunction"/> instead of its call.</summary>
    /// <exception cref="SqlException">It calls another routine.</exception>
    public WrittenExpression Inline(WrittenExpression written)
    {
        var (text, offset) = (written.Text, written.Syntax.Offset);
        if (LastCallIn(text, text.Length) is null)
            return written;

        // Only the syntax of the statement gives errors their place.
        ExpressionBinder.Bind(written.Syntax, NewScope());
        for (var before = text.Length; LastCallIn(text, before) is { } start; before = start)
        {
            text = Replace(text, start, offset);
            if (text.Length > CharsMax)
                throw TooLong(offset);
        }

        return new(SchemaExpressions.Parse(text), text);
    }

    // Returns the offset of the call. In this order, the calls in its arguments come before it.
    private static int? LastCallIn(string text, int before)
    {
        var tokens = new TokenCursor(text);
        ExpressionParser.Parse(tokens);
        return tokens.RoutineCalls.Where(call => call.Offset < before).Max(static call => (int?)call.Offset);
    }

    private Scope NewScope() => SchemaExpressions.ScopeOfRow(table, columns, new(catalog, [], context)) with
    {
        Clause = Clause.IndexExpression,
    };

    private string Replace(string text, int start, int offset)
    {
        var call = (CallSyntax)CallParser.TryParse(CursorAt(text, start))!;
        if (RoutineBinder.TryResolve(call, NewScope())?.Target is not { } target)
            return text;

        // As in PostgreSQL, the body decides instead of the declaration where it is known.
        var function = InlinedFunction.TryCreate(target, catalog);
        if (function is null && target.Routine.Syntax.Volatility != Volatility.Immutable)
            throw new SqlException(SqlStates.InvalidObjectDefinition, "functions in an index must be marked IMMUTABLE", offset);
        if (call.Arguments.Length != target.ParameterTypes.Length || call.Arguments.Any(static one => one is ArgumentSyntax))
            throw SqlException.Unsupported("in an index, a call with named, variadic or omitted arguments", offset);
        if (function is null)
            throw SqlException.Unsupported($"in an index, the function {call.Name}, which is more than one expression in SQL,", offset);

        var tokens = CursorAt(text, start);
        while (!tokens.At("("))
            tokens.Take();
        var arguments = tokens.Accept("(", ")") ? ImmutableArray<string>.Empty
            : tokens.TakeListInParentheses(static one => ColumnParser.ParseWritten(one, ExpressionParser.Parse).Text);
        Routines.Add(target.Routine);
        var inlined = function.TextFor(arguments, CharsMax) ?? throw TooLong(offset);
        return $"{text[..start]} {inlined} {text[tokens.TakenEnd..]}".Trim();
    }

    private static SqlException TooLong(int offset) =>
        new(SqlStates.LimitExceeded, $"the calls in an index can expand to {CharsMax} characters", offset);

    private static TokenCursor CursorAt(string text, int offset)
    {
        var tokens = new TokenCursor(text);
        while (tokens.Offset < offset)
            tokens.Take();
        return tokens;
    }
}
