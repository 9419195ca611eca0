using System.Text.RegularExpressions;
using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// The sequences of CREATE SEQUENCE. Each is a table without rows, whose only column has the counter. Columns of other tables refer to it
/// by its id, as their default and as its owner. The text of such a default shows its name. See docs/adr/0055. Pure.
/// </summary>
internal static partial class SequenceObjects
{
    /// <summary>The id in a default that was restored without its sequence. No sequence ever has it.</summary>
    public const long Lost = -1;

    public static bool Is(TableSpec table) => table.Columns is [{ SequenceLimits: not null }, ..];

    /// <summary>Returns the table of a new sequence. Its check refuses every row.</summary>
    public static TableSpec TableOf(string name, ColumnSpec counter) =>
        new(name, [counter], [counter.Name], new TableLocality.Regional())
        {
            Checks = [new("a_sequence_has_no_rows", "false")],
        };

    /// <summary>Returns a column whose default takes the next value of a sequence.</summary>
    public static ColumnSpec Using(ColumnSpec column, long id, string name) =>
        column with { UsedSequence = id, DefaultFunction = DefaultOf(name) };

    /// <summary>Returns the default that takes the next value of the sequence with a stored name.</summary>
    public static string DefaultOf(string name) => $"nextval({Identifiers.QuoteText(QuotedNameOf(name))}::regclass)";

    /// <summary>Returns the stored name in a default that only calls nextval, and has no tree; null for other defaults.</summary>
    public static string? NameIn(ColumnSpec column)
    {
        if (column is not { DefaultFunction: { } text, Tree: null } || !text.StartsWith("nextval('", StringComparison.Ordinal)
            || NextValue().Match(text.Replace("''", "'", StringComparison.Ordinal)) is not { Success: true, Groups: var parts })
        {
            return null;
        }

        var name = QualifiedNames.Join(TypeDeclaration.Unquote(parts["schema"].Value), TypeDeclaration.Unquote(parts["name"].Value));
        return DefaultOf(name) == text ? name : null;
    }

    /// <summary>True if a sequence gives a column its default: its own, or one of CREATE SEQUENCE.</summary>
    public static bool IsNumbered(ColumnSpec column) => column.Sequence is not null || NameIn(column) is not null;

    private static string QuotedNameOf(string name) =>
        $"{Identifiers.Quote(QualifiedNames.SchemaOf(name))}.{Identifiers.Quote(QualifiedNames.LocalOf(name))}";

    [GeneratedRegex(
        $@"^nextval\('(?<schema>{TypeDeclaration.NamePattern})\.(?<name>{TypeDeclaration.NamePattern})'::regclass\)$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex NextValue();
}
