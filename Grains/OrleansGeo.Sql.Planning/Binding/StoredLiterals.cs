using System.Text;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// A check or default is stored as text, and its literals are read again with the default settings. They must keep the values that they
/// had in the session that defined them.
/// </summary>
internal static class StoredLiterals
{
    /// <summary>Returns the text with each such literal in a form that no setting changes.</summary>
    /// <param name="written">The expression.</param>
    /// <param name="bound">Its meaning in the session.</param>
    /// <param name="session">The context in which it was bound.</param>
    /// <param name="bind">Binds an expression in the same place, with another context.</param>
    /// <exception cref="SqlException">No text has the same meaning.</exception>
    public static string Fix(
        WrittenExpression written, Expression bound, EvaluationContext session, Func<ExpressionSyntax, EvaluationContext, Expression> bind)
    {
        var constants = ConstantsOf(bound).ToList();
        var times = constants.FindAll(static one => (one.Type.Element ?? one.Type).Kind is >= TypeKind.Date and <= TypeKind.Interval);
        if (times.Count == 0)
        {
            return written.Text;
        }

        var (values, types) = (times.ToHashSet(), times.Select(static one => one.Type).Distinct().ToList());
        var (text, copied) = (new StringBuilder(), 0);
        foreach (var token in Lexer.Split(written.Text).Where(static token => token.Kind == TokenKind.String))
        {
            var changed = types.Select(type => (Type: type, Text: TryRead(token.Text, type, session)))
                .FirstOrDefault(one => values.Contains(one) && one.Text != TryRead(token.Text, one.Type, new()));
            if (changed.Text is not null)
            {
                text.Append(written.Text, copied, token.Offset - copied).Append('\'').Append(changed.Text).Append('\'');
                copied = token.End;
            }
        }

        var result = text.Append(written.Text, copied, written.Text.Length - copied).ToString();
        return constants.SequenceEqual(ConstantsOf(bind(SchemaExpressions.Parse(result), new()))) ? result
            : throw SqlException.Unsupported("one text for values of several types of time in a definition", written.Syntax.Offset);
    }

    /// <summary>Returns the usual text of the value that a literal has in a context; null if it has none.</summary>
    public static string? TryRead(string text, SqlType type, EvaluationContext context)
    {
        try
        {
            return type.Format(type.Parse(text, context));
        }
        catch (SqlException)
        {
            return null;
        }
    }

    private static IEnumerable<(SqlType Type, string? Text)> ConstantsOf(Expression expression) =>
        expression is Constant { Value.IsNull: false } constant
            ? [(constant.Type, constant.Type.Format(constant.Value))]
            : expression.Children.SelectMany(ConstantsOf);
}
