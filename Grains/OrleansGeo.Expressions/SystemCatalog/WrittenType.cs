using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>The text of a regtype, which names a type as a statement does.</summary>
/// <param name="Schema">Null if the text has none.</param>
/// <param name="Name">The words of the name, without quotes.</param>
/// <param name="IsExact">True with quotes or a schema. Only another name can be a keyword, such as integer.</param>
/// <param name="Modifiers">The numbers in parentheses.</param>
/// <param name="IsArray">True with brackets or the word ARRAY.</param>
internal sealed partial record WrittenType(string? Schema, string Name, bool IsExact, ImmutableArray<int> Modifiers, bool IsArray)
{
    /// <summary>The name, as that of a relation is written.</summary>
    public string QualifiedName => Schema is null ? QuotedNames.Quote(Name) : $"{QuotedNames.Quote(Schema)}.{QuotedNames.Quote(Name)}";

    /// <summary>Divides a text into its parts.</summary>
    /// <exception cref="SqlException">The text has another form.</exception>
    public static WrittenType Parse(string text)
    {
        if (Form().Match(text) is not { Success: true } match)
        {
            throw SqlException.Unsupported($"\"{ValueLimits.Excerpt(text)}\" as the name of a type");
        }

        var groups = match.Groups;
        var (schema, first) = (groups["schema"], groups["word"].Captures[0].Value);
        return new(
            schema.Success ? NameOf(schema.Value) : null,
            string.Join(' ', groups["word"].Captures.Select(static word => NameOf(word.Value))),
            IsExact: schema.Success || first[0] == '"',
            [.. groups["number"].Captures.Select(static number => int.Parse(number.Value, CultureInfo.InvariantCulture))],
            groups["array"].Success);
    }

    private static string NameOf(string word) => SearchPath.TrySplit(word)![0];

    [GeneratedRegex(
        """
        \A\s*(?:
            (?:(?<schema>(?>[^\W\d][\w$]*|(?:"[^"]+")+))\s*\.\s*)?(?<word>(?>[^\W\d][\w$]*|(?:"[^"]+")+))
            | (?<word>double)\s+(?<word>precision)
            | (?:(?<word>national)\s+)?(?<word>character|char|nchar|bit)(?:\s+(?<word>varying))?)
        (?:\s*\(\s*(?<number>-?[0-9]{1,9})(?:\s*,\s*(?<number>-?[0-9]{1,9}))?\s*\))?
        (?:\s*\b(?<word>with|without)\s+(?<word>time)\s+(?<word>zone))?
        (?<array>(?:\s*\[[0-9 ]*\])+|\s*\barray(?:\s*\[[0-9]+\])?)?\s*\z
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Form();
}
