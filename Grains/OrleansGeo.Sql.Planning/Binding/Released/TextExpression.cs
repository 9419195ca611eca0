using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Reads an expression of a table that has only its text: one that was stored before cluster version 4, one that a request of REST gives,
/// or one of a domain. It has no catalog and the default settings, so every node gets the same meaning. <b>That meaning never changes</b>,
/// because nodes of version 3 read the same texts, and indexes store their results.
/// </summary>
/// <param name="Bound">The tree.</param>
/// <param name="Columns">The names of the columns that it uses, in the order of the text.</param>
/// <param name="HasExactNames">True if the text has these names as they are, without the name of the table.</param>
internal sealed record TextExpression(Expression Bound, ImmutableArray<string> Columns, bool HasExactNames)
{
    // Text that reads as the current time, such as 'now', gives other constants at these two moments.
    private const long OtherMomentMicros = (400 * Calendar.Day) + Calendar.Second;

    private static readonly string[] s_relativeTimes = ["now", "today", "tomorrow", "yesterday"];

    /// <summary>Binds a text.</summary>
    /// <exception cref="SqlException">It is wrong, or needs a catalog or a session.</exception>
    public static TextExpression Read(string text, ExpressionPlace place)
    {
        SchemaExpressions.RefuseSubqueries(text, place.Name);
        var (syntax, statement) = (SchemaExpressions.Parse(text), NewStatement(new()));
        var bound = SchemaExpressions.Bind(syntax, place, statement);
        if (bound.NeedsSession())
            throw SqlException.Unsupported($"a {place.Name} that reads the session, other than in a statement of SQL on a table,");
        if (place.Kind == PlaceKind.Check && !bound.IsImmutable())
            throw SqlException.Unsupported("a check constraint whose result can change for the same row, as with now() or random(),");
        if (s_relativeTimes.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase))
            && bound != SchemaExpressions.Bind(syntax, place, NewStatement(new() { NowUnixMicroseconds = OtherMomentMicros })))
            throw SqlException.Unsupported("a text that stands for the current time, such as 'now', in the definition of a table");

        var names = statement.ResolvedNames;
        var tokens = Lexer.Split(text);
        return new(
            bound, [.. names.OrderBy(static one => one.Key).Select(static one => one.Value).Distinct()],
            tokens.Zip(tokens.Skip(1)).All(pair =>
                !names.TryGetValue(pair.First.Offset, out var name) || (pair.First.Text == name && !pair.Second.Is("."))));
    }

    /// <summary>Does the same, but returns null if it fails.</summary>
    public static TextExpression? TryRead(string text, ExpressionPlace place)
    {
        try
        {
            return Read(text, place);
        }
        catch (SqlException)
        {
            return null;
        }
    }

    private static BindingContext NewStatement(EvaluationContext context) =>
        new(catalog: null, [], context) { IsForDefinition = true, Resolver = { IsForStoredExpression = true } };
}
