using System.Text.Json;
using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Printing;

namespace OrleansGeo.Cli.Sql;

/// <summary>Prints results: rows as tables, the tags of commands as psql does, and notices as messages.</summary>
internal sealed class SqlPrinter(CliSession session)
{
    // Null before the first result.
    private bool? _hadRows;

    /// <summary>Prints the results of an answer.</summary>
    public void Print(TextWriter output, JsonElement answer)
    {
        foreach (var result in answer.Items("results"))
        {
            foreach (var notice in result.Items("notices"))
            {
                output.Flush();
                session.WriteMessage($"NOTICE: {Cell.Of(notice)}");
            }

            var (command, hasRows) = (result.Text("command"), result.Items("columns").Any());
            output.Write(_hadRows is { } hadRows && (hadRows || hasRows) ? output.NewLine : "");
            _hadRows = hasRows;
            if (hasRows)
            {
                PrintRows(output, result, command);
            }

            if (!hasRows || command is "INSERT" or "UPDATE" or "DELETE" or "MERGE")
            {
                // The zero is the object id that PostgreSQL still prints.
                output.WriteLine($"{(command == "INSERT" ? "INSERT 0" : command)} {result.Text("rowCount")}".TrimEnd());
            }
        }
    }

    private static void PrintRows(TextWriter output, JsonElement result, string command)
    {
        // The definition of a table is easier to read, and can be copied, with its line breaks.
        if (command.StartsWith("SHOW", StringComparison.Ordinal) && result.Items("rows").ToArray() is [var only]
            && only.EnumerateArray().Last().ToString().Split('\n') is { Length: > 1 } lines)
        {
            output.WriteLine(string.Join(output.NewLine, lines.Select(static line => PrintableText.Of(line.Replace('\t', ' ')))));
            return;
        }

        var table = new TextTable([.. result.Items("columns").Select(static column => column.Text("name"))]);
        foreach (var row in result.Items("rows"))
        {
            table.Add([.. row.EnumerateArray().Select(TextOf)]);
        }

        table.WriteTo(output);
    }

    private static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? Cell.Of(value) : PrintableText.Of(value.GetRawText());
}
