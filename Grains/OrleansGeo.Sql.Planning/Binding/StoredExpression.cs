using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>An expression that the catalog keeps as text. Every node binds it again, and must get the same meaning.</summary>
internal sealed class StoredExpression
{
    // Text that reads as the current time, such as 'now', gives other constants at these two moments.
    private const long OtherMomentMicros = (400 * Calendar.Day) + Calendar.Second;

    // An ordinary expression has fewer nodes than characters, but the name of the table stands for all its columns.
    private const int NodesPerCharMax = 8;
    private const int FreeNodes = 1_024;

    private static readonly string[] s_relativeTimes = ["now", "today", "tomorrow", "yesterday"];

    private readonly string _text;
    private readonly Dictionary<int, string> _columnsByOffset;

    private StoredExpression(string text, Expression bound, Dictionary<int, string> columnsByOffset, LiteralTypes literals) =>
        (_text, Bound, _columnsByOffset, Literals) = (text, bound, columnsByOffset, literals);

    public Expression Bound { get; }

    public LiteralTypes Literals { get; }

    /// <summary>For a part of an index, the name of its column in that index.</summary>
    public string? Name { get; private init; }

    /// <summary>The names of the columns that it uses, each once.</summary>
    public IEnumerable<string> Columns => _columnsByOffset.OrderBy(one => one.Key).Select(one => one.Value).Distinct();

    /// <summary>Binds a check. The id of each column is its position.</summary>
    /// <exception cref="SqlException">The text is wrong, or may give another result for the same row later.</exception>
    public static StoredExpression OfCheck(string text, string table, IReadOnlyList<SqlColumn> columns)
    {
        var statement = NewStatement();
        var syntax = Parse(text, "check constraint");
        var bound = SchemaExpressions.BindCheck(syntax, table, columns, statement);
        RefuseRelativeTimes(text, bound, context => SchemaExpressions.BindCheck(syntax, table, columns, context));
        return bound.Contains(node => node.OwnVolatility != Volatility.Immutable)
            ? throw SqlException.Unsupported("a check constraint whose result can change for the same row, as with now() or random(),")
            : new(text, bound, statement.ResolvedNames, statement.Literals!);
    }

    /// <summary>Binds an expression or the predicate of an index. The id of each column is its position.</summary>
    /// <exception cref="SqlException">The text is wrong, or may give another result for the same row later.</exception>
    public static StoredExpression OfIndex(string text, bool isPredicate, string table, IReadOnlyList<SqlColumn> columns)
    {
        var statement = NewStatement();
        var syntax = Parse(text, isPredicate ? "index predicate" : "index expression");
        var bound = SchemaExpressions.BindIndexed(syntax, isPredicate, table, columns, statement);
        RefuseRelativeTimes(
            text, bound, context => SchemaExpressions.BindIndexed(syntax, isPredicate, table, columns, new(catalog: null, [], context)));
        var name = ResultNames.Of(syntax, statement);
        return new(text, bound, statement.ResolvedNames, statement.Literals!) { Name = name == ResultNames.Unnamed ? "expr" : name };
    }

    /// <summary>Binds the expression of a generated column, with the cast to its type. The id of each column is its position.</summary>
    /// <exception cref="SqlException">The text is wrong, or may give another result for the same row later.</exception>
    public static StoredExpression OfGenerated(string text, SqlType type, string table, IReadOnlyList<SqlColumn> columns)
    {
        var statement = NewStatement();
        var syntax = Parse(text, "column generation expression");
        var bound = SchemaExpressions.BindGenerated(syntax, table, columns, type, statement);
        RefuseRelativeTimes(
            text, bound, context => SchemaExpressions.BindGenerated(syntax, table, columns, type, new(catalog: null, [], context)));
        return new(text, bound, statement.ResolvedNames, statement.Literals!);
    }

    /// <summary>Binds a default, with the cast to the type of its column.</summary>
    /// <exception cref="SqlException">The text is wrong.</exception>
    public static StoredExpression OfDefault(string text, SqlType type)
    {
        var syntax = Parse(text, "DEFAULT expression");
        var literals = new LiteralTypes();
        var bound = SchemaExpressions.BindDefault(syntax, type, new() { Literals = literals });
        RefuseRelativeTimes(text, bound, context => SchemaExpressions.BindDefault(syntax, type, context));
        return new(text, bound, [], literals);
    }

    /// <summary>Returns the text with the exact names of its columns, and without the name of the table, which may change.</summary>
    /// <param name="rename">Returns the new name of a column.</param>
    public string WithColumnNames(Func<string, string> rename) => ReplaceColumns((column, token, isQualified) =>
        rename(column) is var name && token.Text == name && !isQualified ? null : Spell(name, token));

    /// <summary>Returns the text with other texts in the places of its columns.</summary>
    /// <param name="replace">Gets a column, its first token, and whether that is a qualifier. It returns null to keep the text.</param>
    public string ReplaceColumns(Func<string, Token, bool, string?> replace)
    {
        var (tokens, edits) = (new TokenCursor(_text), new List<LiteralEdit>());
        while (tokens.Current.Kind != TokenKind.End)
        {
            var token = tokens.Take();
            if (!_columnsByOffset.TryGetValue(token.Offset, out var column))
                continue;
            while (tokens.Accept("."))
                tokens.Take();
            if (replace(column, token, tokens.TakenEnd != token.End) is { } other)
                edits.Add(new(token with { End = tokens.TakenEnd }, other));
        }

        return LiteralEdit.Apply(_text, edits).Trim();
    }

    private static BindingContext NewStatement() => new(catalog: null, [], new() { Literals = new() });

    // A word in place of a quoted name could join the word before or after it.
    private static string Spell(string name, Token replaced) =>
        replaced.Kind == TokenKind.Word && Keywords.IsName(replaced with { Text = name }) && char.IsAsciiLetterLower(name[0])
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_') ? name : QuotedNames.Quote(name);

    /// <summary>Refuses a text with a subquery, which no stored expression can have.</summary>
    /// <exception cref="SqlException">It has one.</exception>
    public static void RefuseSubqueries(string text, string place, int? offset = null)
    {
        for (var tokens = new TokenCursor(text); tokens.Current.Kind != TokenKind.End; tokens.Take())
        {
            if (tokens.AtQueryInParentheses)
                throw new SqlException(SqlStates.FeatureNotSupported, $"cannot use subquery in {place}", offset ?? tokens.Offset);
        }
    }

    /// <summary>
    /// Refuses a new expression that is far larger than its text, as nested BETWEENs are. Each node binds it again on a thread that all
    /// requests share, and there only the length of the text is limited.
    /// </summary>
    /// <exception cref="SqlException">It is too large.</exception>
    public static void CheckSize(WrittenExpression written, Expression bound)
    {
        var max = FreeNodes + (NodesPerCharMax * written.Text.Length);
        if (!bound.HasAtMostNodes(max))
        {
            throw new SqlException(
                SqlStates.TooComplex, $"the expression expands to more than {max} parts; nest it less deeply", written.Syntax.Offset);
        }
    }

    private static ExpressionSyntax Parse(string text, string place)
    {
        RefuseSubqueries(text, place);
        return SchemaExpressions.Parse(text);
    }

    /// <summary>Refuses a text whose constants depend on the time at which it is bound.</summary>
    public static void RefuseRelativeTimes(string text, Expression bound, Func<EvaluationContext, Expression> bind)
    {
        if (s_relativeTimes.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase))
            && !TimesOf(bound).SequenceEqual(TimesOf(bind(new() { NowUnixMicroseconds = OtherMomentMicros }))))
            throw SqlException.Unsupported("a text that stands for the current time, such as 'now', in the definition of a table");
    }

    private static IEnumerable<string> TimesOf(Expression expression) =>
        expression is Constant { Value.IsNull: false, Type: var type } constant
        && (type.Element ?? type).Kind is >= TypeKind.Date and <= TypeKind.TimestampTz
            ? [type.Format(constant.Value)]
            : expression.Children.SelectMany(TimesOf);
}
