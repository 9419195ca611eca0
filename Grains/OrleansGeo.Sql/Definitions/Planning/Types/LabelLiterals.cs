using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Finds the literals in a stored text that RENAME VALUE must change. An equal literal may be a text, or a label of another enum. So each
/// is tried with the new name: the enum does not have that yet, and refuses it only where it reads the literal.
/// </summary>
/// <param name="type">The enum before the change.</param>
/// <param name="rename">The change.</param>
internal sealed class LabelLiterals(EnumType type, TypeAction.RenameLabel rename)
{
    // Each trial binds the whole text.
    private const int TrialsMax = 64;

    private string? Refusal => field ??= ErrorOf(() => type.Type.Parse(rename.Next, new()));

    /// <summary>True if a text has the label as a literal of any type.</summary>
    public bool MayBeIn(string text) => CandidatesIn(text).Any();

    /// <summary>Returns the edits that give the label its new name in a text.</summary>
    /// <param name="text">The text.</param>
    /// <param name="bind">Binds it with some edits, and with the enum before the change.</param>
    public List<LiteralEdit> Find(string text, Action<List<LiteralEdit>> bind) =>
        CandidatesIn(text).ToList() is { Count: <= TrialsMax } edits ? edits.FindAll(edit => ErrorOf(() => bind([edit])) == Refusal)
            : throw SqlException.Unsupported($"a new name for a label that one expression or view has more than {TrialsMax} times");

    /// <summary>Returns an expression of a table with the new name.</summary>
    public string Rename(string text, Func<string, StoredExpression> bind) =>
        LiteralEdit.Apply(text, Find(text, edits => bind(LiteralEdit.Apply(text, edits))));

    private static string? ErrorOf(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (SqlException error)
        {
            return error.Message;
        }
    }

    private IEnumerable<LiteralEdit> CandidatesIn(string text) =>
        from literal in LiteralEdit.StringsIn(text)
        let next = Renamed(literal.Text)
        where next is not null
        select new LiteralEdit(literal, Identifiers.QuoteText(next));

    // Returns null unless a literal is the label, or an array with it.
    private string? Renamed(string literal)
    {
        try
        {
            return literal == rename.Label ? rename.Next
                : literal.Contains('{') && ArrayText.Parse(literal) is var elements && elements.Contains(rename.Label)
                    ? ArrayText.Format(elements.Select(one => one == rename.Label ? rename.Next : one))
                    : null;
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
