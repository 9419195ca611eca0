using System.Text.Json;

namespace OrleansGeo.Cli.Printing;

/// <summary>A column of a table that has a row for each JSON object of a list.</summary>
internal sealed record TextColumn(string Heading, Func<JsonElement, string> TextOf)
{
    /// <summary>Creates a column that shows a member.</summary>
    public TextColumn(string heading, string member)
        : this(heading, item => item.Text(member))
    {
    }

    /// <summary>Creates a column that shows a member under its own name.</summary>
    public static implicit operator TextColumn(string member) => new(member, member);

    /// <summary>Creates a column that shows a Boolean member as yes or no.</summary>
    public static TextColumn YesOrNo(string heading, string member) => new(heading, item => item.IsTrue(member) ? "yes" : "no");
}

/// <summary>A table of plain text with aligned columns, which people can read and other programs can split.</summary>
internal sealed class TextTable(params string[] columns)
{
    private const string Gap = "  ";
    private readonly List<string[]> _rows = [];

    /// <summary>Adds a row with a cell for each column.</summary>
    public void Add(params string[] cells) => _rows.Add(cells);

    /// <summary>Prints the column names and all rows. Further parts of one table have no header.</summary>
    public void WriteTo(TextWriter output, bool hasHeader = true) => Write(output, hasHeader ? [columns, .. _rows] : [.. _rows]);

    /// <summary>Prints a table with a row for each item.</summary>
    public static void WriteItems(TextWriter output, IEnumerable<JsonElement> items, TextColumn[] columns, bool hasHeader = true)
    {
        var table = new TextTable([.. columns.Select(static column => column.Heading)]);
        table._rows.AddRange(items.Select(item => Array.ConvertAll(columns, column => column.TextOf(item))));
        table.WriteTo(output, hasHeader);
    }

    /// <summary>Prints such a table after an empty line, or nothing if there are no items.</summary>
    public static void AppendItems(TextWriter output, IEnumerable<JsonElement> items, TextColumn[] columns)
    {
        if (items.Any())
        {
            output.WriteLine();
            WriteItems(output, items, columns);
        }
    }

    /// <summary>Prints names and their values, without a header.</summary>
    public static void WritePairs(TextWriter output, IEnumerable<(string Name, string Value)> pairs) =>
        Write(output, [.. pairs.Select(static pair => new[] { pair.Name, pair.Value })]);

    /// <summary>Does the same, but leaves out the names whose value is empty.</summary>
    public static void WriteGivenPairs(TextWriter output, IEnumerable<(string Name, string Value)> pairs) =>
        WritePairs(output, pairs.Where(static pair => pair.Value.Length > 0));

    private static void Write(TextWriter output, string[][] rows)
    {
        int[] widths = [.. rows.FirstOrDefault([]).Select((_, i) => rows.Max(row => row[i].Length))];
        foreach (var row in rows)
        {
            output.WriteLine(string.Join(Gap, row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
        }
    }
}
