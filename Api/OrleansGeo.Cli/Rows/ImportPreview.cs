using OrleansGeo.Cli.Printing;
using OrleansGeo.Files;

namespace OrleansGeo.Cli.Rows;

/// <summary>Prints how a file is understood: its format, its columns and its first rows.</summary>
internal static class ImportPreview
{
    private const int RowsMax = 10;

    public static void Print(TextWriter output, RowFile file, IEnumerable<FileRow> rows)
    {
        var delimiter = file.Delimiter is { } between ? $", delimiter {ImportOptions.WordOf(between)}" : "";
        var header = file.HeaderLine is { } line ? $", header in line {line}" : "";
        output.WriteLine($"{file.Format.ToString().ToLowerInvariant()}, {file.Encoding}{delimiter}{header}");
        output.WriteLine();
        var columns = new TextTable("column", "type", "key", "in the file");
        foreach (var (at, column) in file.Table.Columns.Index())
        {
            columns.Add(
                column.Name, ColumnType.NameOf(column.Type), file.Table.Key.Contains(at) ? "yes" : "",
                DescribeSource(file, at));
        }

        columns.WriteTo(output);
        output.WriteLine();
        var first = new TextTable([.. file.Table.Columns.Select(static column => column.Name)]);
        foreach (var row in rows.Where(static row => row.Error is null).Take(RowsMax))
        {
            var cells = new string[file.Table.Columns.Length];
            Array.Fill(cells, "");
            foreach (var (position, value) in row.Values)
            {
                cells[position] = PrintableText.Of(value.ToString());
            }

            first.Add(cells);
        }

        first.WriteTo(output);
    }

    private static string DescribeSource(RowFile file, int position) => (file.SourceOf(position), file.RowsWithout(position)) switch
    {
        (null, _) => "(missing)",
        (var name, 0) => PrintableText.Of(name),
        (var name, var rows) => $"{PrintableText.Of(name)} (missing in {rows:N0} {(rows == 1 ? "row" : "rows")})",
    };
}
