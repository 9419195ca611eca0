using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Finds the text with which every match of a regular expression begins, so that an index can serve it.</summary>
internal static class RegexPrefix
{
    // A planner calls this for each index that it considers.
    private const int PatternCharsMax = 256;

    /// <summary>Returns an empty text unless the pattern is valid, and begins with <c>^</c> and with fixed characters.</summary>
    public static string Of(string pattern, Collation? collation)
    {
        if (pattern is not ['^', ..] || pattern.Length > PatternCharsMax)
        {
            return "";
        }

        try
        {
            return Flatten(new RegexParser(pattern, default, collation).Parse()).ToArray() is [RegexNode.Anchor, .. var rest]
                ? string.Concat(rest.Select(FixedCharacter).TakeWhile(static one => one is not null))
                : "";
        }
        catch (SqlException)
        {
            // The condition reports it for the first row.
            return "";
        }
    }

    private static IEnumerable<RegexNode> Flatten(RegexNode node) =>
        node is RegexNode.Group { Branches: [var only] } ? only.Items.SelectMany(Flatten) : [node];

    private static string? FixedCharacter(RegexNode node) =>
        node is RegexNode.Character { Set.Only: { } only } && Rune.TryCreate(only, out var rune) ? rune.ToString() : null;
}
