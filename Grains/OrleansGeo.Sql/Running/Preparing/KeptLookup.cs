using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>A lookup that has succeeded, with the text and the settings of its last execution. Its values are not kept.</summary>
internal sealed record KeptLookup(SqlText Sql, ScriptPart Part, PartPlan Plan)
{
    /// <summary>Test builds only: a lookup reads the row of the literals with which it was kept.</summary>
    public const string BugKeepsLiterals = "lookups.keep-literals";

    // All texts with its template have the same characters before their first literal.
    private readonly int _sharedChars = Part.Template?.Text.AsSpan().CommonPrefixLength(Sql.Text) ?? 0;

    /// <summary>Its text without the literals that may differ between executions.</summary>
    public string Template => Part.Template?.Text ?? Sql.Text;

    /// <summary>Returns its statement with the literals of a command; null unless that has the same template, types and formats.</summary>
    /// <param name="command">The command.</param>
    /// <param name="template">The template of its text, which is made at most once for all lookups.</param>
    public ScriptPart? Match(SqlCommand command, ref LiteralTemplate? template)
    {
        if (Part.Template is not { } own)
        {
            return command.Text == Sql.Text && HasFormatsOf(command) ? Part : null;
        }

        if (!command.Text.AsSpan().StartsWith(Sql.Text.AsSpan(.._sharedChars)) || !HasFormatsOf(command))
        {
            return null;
        }

        var other = template ??= TemplateOf(command.Text);
        return other.Text == own.Text && other.Values.SequenceEqual(own.Values, static (one, two) => one.Type == two.Type)
            ? Part with { Template = PlantedBug.Is(BugKeepsLiterals) ? own : other }
            : null;
    }

    // The node reports syntax errors.
    private static LiteralTemplate TemplateOf(string text)
    {
        try
        {
            return LiteralTemplate.Of(text) ?? default;
        }
        catch (SqlException)
        {
            return default;
        }
    }

    private bool HasFormatsOf(SqlCommand command) => Sql.Connection is { } kept && command.Parameters.Length == kept.ParameterTypes.Length
        && command.ParameterTypes.AsSpan().SequenceEqual(kept.ParameterTypes.AsSpan())
        && command.BinaryColumns.AsSpan().SequenceEqual(kept.BinaryColumns.AsSpan())
        && command.ResultTypes.AsSpan().SequenceEqual(kept.ResultTypes.AsSpan());
}
