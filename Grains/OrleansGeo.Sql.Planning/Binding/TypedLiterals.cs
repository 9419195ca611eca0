using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Changes the quoted literals in the query of a view, which is stored as text. The binder has given their types.</summary>
internal static class TypedLiterals
{
    // With the second, each literal that depends on a setting has another value than with the first.
    private static readonly TimeSettings[] s_readers =
    [
        TimeSettings.Default,
        TimeSettings.Default with
        {
            Zone = Zone.Fixed(Calendar.Hour / 7),
            DateOrder = DateOrder.Dmy,
            IntervalForm = IntervalForm.SqlStandard,
        },
    ];

    /// <summary>Returns a text whose dates, times and intervals have in every session the values that they have in one.</summary>
    /// <param name="text">The text.</param>
    /// <param name="session">That session.</param>
    /// <param name="bind">Binds the text with it.</param>
    /// <exception cref="SqlException">No text has the same meaning.</exception>
    public static string FixTimes(string text, EvaluationContext session, Action bind)
    {
        var types = LiteralTypes.Of(session, bind);
        return LiteralEdit.Apply(text, LiteralEdit.StringsIn(text).Select(one => Fixed(one, types, session)).OfType<LiteralEdit>());
    }

    /// <summary>Returns a literal of an enum, or of an array of one, with another name for a label; null if it lacks that label.</summary>
    public static string? WithLabel(string literal, bool isArray, string label, string next)
    {
        if (!isArray)
            return literal == label ? next : null;

        try
        {
            return literal.Contains('{') && ArrayText.Parse(literal) is var elements && elements.Contains(label)
                ? ArrayText.Format(elements.Select(one => one == label ? next : one))
                : null;
        }
        catch (SqlException)
        {
            return null;
        }
    }

    // One literal can have several types, as in '2024-01-01' IN (day, moment).
    private static LiteralEdit? Fixed(Token literal, LiteralTypes types, EvaluationContext session)
    {
        var values = types.At(literal.Offset).Select(type => (Type: type, Text: TryRead(literal.Text, type, session))).ToList();
        if (!values.Exists(static one => (one.Type.Element ?? one.Type).Kind is >= TypeKind.Date and <= TypeKind.Interval))
            return null;

        values.RemoveAll(static one => one.Text is null);
        var text = values.Select(static one => one.Text!).Prepend(literal.Text).FirstOrDefault(candidate => values.TrueForAll(one =>
            Array.TrueForAll(s_readers, times => TryRead(candidate, one.Type, new() { Times = times }) == one.Text)));
        if (text is null)
            throw SqlException.Unsupported("one text for values of several types of time in a definition", literal.Offset);
        return text == literal.Text ? null : new(literal, Identifiers.QuoteText(text));
    }

    // Returns the usual text of the value that a literal has in a context; null if it has none.
    private static string? TryRead(string text, SqlType type, EvaluationContext context)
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
}
