using System.Buffers;
using System.CommandLine;
using System.Text;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;
using OrleansGeo.Files;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that prints all rows of a table in a form that <c>geo import</c> reads.</summary>
internal static class ExportCommand
{
    private static readonly Dictionary<string, FileFormat> s_formats = new(StringComparer.Ordinal)
    {
        ["json"] = FileFormat.Ndjson,
        ["ndjson"] = FileFormat.Ndjson,
        ["csv"] = FileFormat.Csv,
        ["tsv"] = FileFormat.Tsv,
        ["json-array"] = FileFormat.Json,
    };

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates <c>geo export</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var (table, read) = (cli.Table(), new ReadOptions());
        var format = new Option<string>("--format")
        {
            Description = "json or ndjson: one row on each line; csv; tsv; json-array: one JSON array",
            DefaultValueFactory = static _ => "json",
        };
        format.AcceptOnlyFromAmong([.. s_formats.Keys]);
        var bom = new Option<bool>("--bom") { Description = RowFileWriter.SpreadsheetOption };
        var bytes = new Option<string?>("--bytes") { Description = RowFileWriter.BytesOption };
        bytes.AcceptOnlyFromAmong("base64", "hex");
        return cli.New("export", "print all rows of a table, as they were at one time", async session =>
        {
            var schema = await TableSchema.ReadAsync(session, session.Get(table));
            var buffer = new ArrayBufferWriter<byte>();
            using var writer = new RowFileWriter(buffer, s_formats[session.Get(format)!], schema.Columns, session.Get(bom))
            {
                Bytes = session.Get(bytes),
            };
            using var progress = new ProgressLine(session.Host);
            var (count, page) = (0, (string?)null);
            do
            {
                var path = RestPath.WithQuery(schema.Name.Path("rows"), ("limit", "10000"), ("page", page));
                var request = RestRequest.Get(path).Within(s_timeout).With("Geo-Consistency", read.Of(session));
                if (session.PrintsCurl(request))
                {
                    return;
                }

                var reply = await session.RepeatAsync(request);
                foreach (var item in reply.Json.Items("rows"))
                {
                    writer.Write([.. schema.Columns.Select(column => ValueOf(item, column))]);
                    count++;
                }

                progress.Show($"{count:N0} rows");
                page = reply.Json.Has("next") ? reply.Json.Text("next") : null;
                if (page is null)
                {
                    writer.Complete();
                }

                session.Output.Write(Encoding.UTF8.GetString(buffer.WrittenSpan));
                buffer.ResetWrittenCount();
            }
            while (page is not null);
        }, [table, format, bom, bytes, .. read.All]);
    }

    private static Datum ValueOf(JsonElement item, FileColumn column)
    {
        item.TryGetProperty(JsonTexts.BesideRow, out var texts);
        if (item.GetProperty("row").TryGetProperty(column.Name, out var json)
            && (JsonTexts.Find(texts, column.Name, json) is { } text
                ? JsonTexts.TryParse(text, column.Form, out var value, out _)
                : DatumJson.TryRead(column.Type, json, column.Form, out value, out _)))
        {
            return value;
        }

        throw new CommandFailedException(
            ExitCodes.Failed, $"the column {column.Name} changed during the export, so the output is incomplete; export again");
    }
}
