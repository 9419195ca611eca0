using System.Text;

namespace OrleansGeo.Patterns;

/// <summary>A table of text. The first row has the headings.</summary>
/// <param name="TextColumns">The number of columns with text. The columns after them have numbers.</param>
public sealed record Table(ImmutableArray<ImmutableArray<string>> Rows, int TextColumns)
{
    /// <summary>Returns the table in Markdown, with padded cells, so that it is also readable in a terminal.</summary>
    public string ToMarkdown()
    {
        int[] widths = [.. Rows[0].Select((_, column) => Rows.Max(row => row[column].Length))];
        var text = new StringBuilder();
        Append(Rows[0]);
        Append(widths.Select((width, column) => column < TextColumns ? new string('-', width) : $"{new string('-', width - 1)}:"));
        foreach (var row in Rows.Skip(1))
        {
            Append(row);
        }

        return text.ToString();

        void Append(IEnumerable<string> cells) => text.Append("| ").AppendJoin(" | ", cells.Select(Pad)).Append(" |\n");

        string Pad(string cell, int column) => column < TextColumns ? cell.PadRight(widths[column]) : cell.PadLeft(widths[column]);
    }
}
