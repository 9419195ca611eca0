using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Records;

/// <summary>The escapes that PostgreSQL's <c>COPY</c> and MySQL's <c>INTO OUTFILE</c> write.</summary>
internal static partial class BackslashEscapes
{
    public const string Null = @"\N";

    /// <summary>Whether a text ends with a backslash that escapes the character after it.</summary>
    public static bool EndsOpen(ReadOnlySpan<char> text) => (text.Length - text.TrimEnd('\\').Length) % 2 == 1;

    /// <summary>Whether a dump can contain this text. It would have doubled the backslash of <c>C:\temp</c>.</summary>
    public static bool IsPossible(string text) => text == Null || (text is not [_, ':', '\\', not '\\', ..] && Written().IsMatch(text));

    /// <summary>Returns the text without its escapes; null for a null.</summary>
    public static string? Decode(string text) => text == Null ? null : Escape().Replace(text, static found => found.ValueSpan[1] switch
    {
        'n' => "\n",
        'r' => "\r",
        't' => "\t",
        'b' => "\b",
        'f' => "\f",
        'v' => "\v",
        '0' => "\0",
        'Z' => "\u001A",
        var other => $"{other}",
    });

    /// <summary>Decodes the cells of a line, and joins those that were split at an escaped delimiter.</summary>
    public static Cell[] Decode(Cell[] cells, char delimiter, bool dropsEmpty)
    {
        var decoded = new List<Cell>(cells.Length);
        for (var i = 0; i < cells.Length; i++)
        {
            var (first, text) = (cells[i], cells[i].Text);
            while (first.Kind == CellKind.Plain && EndsOpen(text) && ++i < cells.Length)
            {
                text = $"{text}{delimiter}{cells[i].Text}";
            }

            if (text is not null || !dropsEmpty)
            {
                decoded.Add(first with { Field = decoded.Count, Text = text is null ? null : Decode(text) });
            }
        }

        return [.. decoded];
    }

    [GeneratedRegex(@"\\.", RegexOptions.Singleline)]
    private static partial Regex Escape();

    [GeneratedRegex(@"^(?>[^\\]+|\\[\\nrtbfv0'""])*\z")]
    private static partial Regex Written();
}
