using System.Buffers;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Files;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Files;

/// <summary>
/// A request to export rows. They are the pages of one scan, so they show one moment. If a later page fails, the connection is cut: a
/// response that ended in the usual way would look like the whole table.
/// </summary>
internal sealed class Export(HttpContext http, IGeoStore store, TableRef name)
{
    private const int PageRows = 5_000;

    private readonly GeoRequest _request = GeoRequest.Of(http);

    /// <summary>The formats. The first is the default.</summary>
    public static ImmutableArray<(string Word, FileFormat Format, string MediaType)> Formats { get; } =
    [
        ("ndjson", FileFormat.Ndjson, FileEndpoints.Ndjson), ("csv", FileFormat.Csv, "text/csv"),
        ("tsv", FileFormat.Tsv, "text/tab-separated-values"), ("json", FileFormat.Json, "application/json"),
    ];

    /// <summary>The query parameters that a scan does not have.</summary>
    public static ImmutableArray<ImportOption> Options { get; } =
    [
        new(
            "format", "the format of the file; by default the one that Accept names, or else ndjson",
            [.. Formats.Select(static one => one.Word)]),
        new("bom", RowFileWriter.SpreadsheetOption, "false", "true"),
        new("bytes", RowFileWriter.BytesOption, "base64", "hex"),
    ];

    /// <summary>Executes the request.</summary>
    public async Task<IResult> RunAsync()
    {
        var query = _request.Query;
        if (Options.FirstOrDefault(option => query[option.Name] is { } word && !option.Words.Contains(word)) is { } wrong)
        {
            return new GeoProblem(
                Refusal.Malformed(wrong.Name, "bad-parameter", $"'{wrong.Name}' must be one of {string.Join(", ", wrong.Words)}."));
        }

        return await ScanEndpoints.WithScanAsync(name, http, store, RunAsync);
    }

    private async Task<IResult> RunAsync(GeoResult<TableInfo> found, ScanRequest scan)
    {
        scan = scan with { Limit = PageRows };
        var first = await store.ScanAsync(name, scan, _request.Bound, _request.Options, http.RequestAborted);
        if (!first.IsOk)
        {
            return new GeoProblem(first.Error, first.Meta);
        }

        MetaHeaders.Write(http.Response, MetaHeaders.Then(found.Meta, first.Meta));
        if (await SendAsync(found.Value!, scan, first.Value) is { } failure)
        {
            if (!http.Response.HasStarted)
            {
                return new GeoProblem(failure, first.Meta);
            }

            http.Abort();
        }

        return Results.Empty;
    }

    // Returns null after the last row, or the reason why the rest is missing.
    private async Task<GeoError?> SendAsync(TableInfo table, ScanRequest scan, ScanPage page)
    {
        var (word, format, mediaType) = Formats.FirstOrDefault(
            one => _request.Query["format"] is { } given
                ? one.Word == given
                : AcceptHeader.Names(http.Request.Headers.Accept, one.MediaType),
            Formats[0]);
        var isText = format is FileFormat.Csv or FileFormat.Tsv;
        var columns = scan.Columns.IsEmpty ? [.. table.Spec.Columns.Select(static column => column.Name)] : scan.Columns;
        var buffer = new ArrayBufferWriter<byte>();
        var described = columns.Select(column =>
            table.IndexOf(column) is >= 0 and var at ? FileTables.ColumnAt(table, at) with { Name = column } : new(column, DatumType.None));
        using var writer = new RowFileWriter(buffer, format, [.. described], isForSpreadsheet: _request.Query["bom"] == "true")
        {
            Bytes = _request.Query["bytes"],
            WritesInt64AsString = Int64Header.WantsStrings(http),
        };
        while (true)
        {
            if (await CheckAsync(table, columns) is { } changed)
            {
                return changed;
            }

            Write(writer, columns, page);
            if (!http.Response.HasStarted)
            {
                http.Response.ContentType = isText ? $"{mediaType}; charset=utf-8" : mediaType;
                http.Response.Headers.ContentDisposition = DispositionOf($"{table.Spec.Name}.{word}");
                http.Response.Headers.XContentTypeOptions = "nosniff";
                http.Response.Headers.CacheControl = "no-store";
                await http.Response.StartAsync(http.RequestAborted);
            }

            await FileTransfer.PaceAsync(http, buffer.WrittenCount);
            await http.Response.Body.WriteAsync(buffer.WrittenMemory, http.RequestAborted);
            buffer.ResetWrittenCount();
            if (page.Next is null)
            {
                return null;
            }

            var rest = scan with { PageToken = page.Next };
            var next = await FileSteps.RunAsync(
                http, (options, cancellation) => store.ScanAsync(name, rest, _request.Bound, options, cancellation));
            if (!next.IsOk)
            {
                return next.Error;
            }

            page = next.Value;
        }
    }

    // Rows name their columns as the table does when they are read. A column that was renamed or dropped would be exported as null.
    private async Task<GeoError?> CheckAsync(TableInfo table, ImmutableArray<string> columns)
    {
        var now = await store.FindTableAsync(name, _request.Bound, _request.Options, http.RequestAborted);
        var isSame = now.Value is { } current && current.Identity == table.Identity && columns.All(column =>
            table.IndexOf(column) is >= 0 and var before && current.IndexOf(column) is >= 0 and var after
            && table.ColumnIds[before] == current.ColumnIds[after] && table.Spec.Columns[before].Type == current.Spec.Columns[after].Type);
        return !ApiKeyAuthentication.IsStillAllowed(http)
            ? Refusal.Wrong("Authorization", RefusedChanges.Code, "The API key has lost its right.")
            : isSame ? null
            : now.Error ?? new(GeoErrorKind.DeadlineExceeded, "table-changed", "The columns changed during the export; try again.");
    }

    private static void Write(RowFileWriter writer, ImmutableArray<string> columns, ScanPage page)
    {
        var positions = columns.Index().ToDictionary(static one => one.Item, static one => one.Index, StringComparer.Ordinal);
        var values = new Datum[columns.Length];
        foreach (var row in page.Rows)
        {
            Array.Clear(values);
            foreach (var (column, value) in row.Row.Values)
            {
                if (positions.TryGetValue(column, out var position))
                {
                    values[position] = value;
                }
            }

            writer.Write(values);
        }

        if (page.Next is null)
        {
            writer.Complete();
        }
    }

    // The name must neither lead into another folder nor end the header. RFC 6266 has a second parameter for letters outside of ASCII.
    private static string DispositionOf(string file)
    {
        var safe = string.Concat(file.Select(static c => char.IsLetterOrDigit(c) || c is '-' or '~' or '.' or ' ' ? c : '_'));
        var ascii = string.Concat(safe.Select(static c => char.IsAscii(c) ? c : '_'));
        return $"attachment; filename=\"{ascii}\"{(ascii == safe ? "" : $"; filename*=UTF-8''{Uri.EscapeDataString(safe)}")}";
    }
}
