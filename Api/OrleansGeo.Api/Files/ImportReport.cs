using System.Text.Json;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Api.Views;
using OrleansGeo.Files;
using OrleansGeo.Files.Ordering;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Counts the results of an import, and makes its response. As JSON, the response lists the first failures. As NDJSON, it has every failure
/// and the progress as soon as they are known.
/// </summary>
internal sealed class ImportReport(HttpContext http, RowFile file, string tableState, ResponseMeta meta)
{
    /// <summary>The maximum number of failures in a JSON response.</summary>
    public const int FailuresMax = 1_000;

    /// <summary>The code of a row that cannot be read.</summary>
    public const string UnreadableCode = "unreadable-row";

    private const int PreviewRowsMax = 10;
    private const int PreviewBytesMax = 1024 * 1024;
    private const int ProgressRows = 10_000;

    private readonly bool _isStream = AcceptHeader.Names(http.Request.Headers.Accept, FileEndpoints.Ndjson);
    private readonly List<ImportFailureView> _failures = [];
    private readonly List<string> _notes = [.. file.Notes];
    private ResponseMeta _meta = meta;
    private HlcTimestamp _newest;
    private long _checked;

    public long Written { get; private set; }

    public long Created { get; private set; }

    public long Replaced { get; private set; }

    public long Failed { get; private set; }

    public void AddNote(string? note) => _notes.AddRange(note is null ? [] : [note]);

    public void AddWritten(GeoResult<ImportedRows> batch)
    {
        Written += batch.Value!.Written;
        Created += batch.Value.Created;
        Replaced += batch.Value.Replaced;
        AddCompleted(batch);
    }

    /// <summary>Counts the new rows of one transaction.</summary>
    public void AddCommitted(long rows, ResponseMeta commit) => (Written, Created, _meta) = (rows, rows, commit);

    /// <summary>Adds second writes of rows that are counted already.</summary>
    public void AddCompleted(GeoResult<ImportedRows> batch)
    {
        // The session of the newest write covers all others.
        if (batch.Value!.Version > _newest)
        {
            (_newest, _meta) = (batch.Value.Version, batch.Meta);
        }
    }

    public Task AddFailureAsync(FileRow row) => AddFailureAsync(new ImportFailureView(row.Line, row.Column, UnreadableCode, row.Error!));

    /// <summary>Counts a written row as failed, because its second write has.</summary>
    public Task AddIncompleteAsync(ImportFailureView failure)
    {
        Written--;
        return AddFailureAsync(failure with { Detail = WriteOrder.DescribeFailedCompletion(failure.Detail) });
    }

    public Task AddFailureAsync(ImportFailureView failure)
    {
        if (++Failed <= FailuresMax && !_isStream)
        {
            _failures.Add(failure);
        }

        return SendAsync(new(Failure: failure));
    }

    public Task ShowProgressAsync(long line) => SendAsync(new(Progress: new(line, Written, Failed)));

    /// <summary>Reads all rows without writing them, and returns the response.</summary>
    public async Task<IResult> PreviewAsync()
    {
        var (preview, bytes) = (ImmutableArray.CreateBuilder<JsonElement>(), 0);
        foreach (var row in file.Read())
        {
            if (row.Error is not null)
            {
                await AddFailureAsync(row);
            }
            else if (_checked++ < PreviewRowsMax && bytes < PreviewBytesMax)
            {
                preview.Add(JsonBuffer.ToElement(writer => WriteRow(writer, row)));
                bytes += preview[^1].GetRawText().Length;
            }

            if ((_checked + Failed) % ProgressRows == 0)
            {
                // The node's own work runs on the same threads.
                http.RequestAborted.ThrowIfCancellationRequested();
                await ShowProgressAsync(row.Line);
                await Task.Yield();
            }
        }

        return await EndAsync(preview.ToImmutable());
    }

    /// <summary>Returns the response to an import that has reached the end of its file.</summary>
    public async Task<IResult> EndAsync(ImmutableArray<JsonElement>? preview = null)
    {
        var columns = file.Table.Columns;
        var view = new ImportView(
            Written + Failed + _checked, Written, Created, Failed, [.. _failures], [.. _notes],
            new(file.Format.ToString().ToLowerInvariant(), file.Encoding, file.Delimiter?.ToString(), file.HeaderLine),
            new(tableState, [.. columns.Select(ViewOf)], [.. file.Table.Key.Select(at => columns[at].Name)]),
            preview)
        {
            Replaced = Replaced,
            Mode = file.Mode,
            Repeated = file.Repeated,
            Skipped = [.. file.Skipped.Select(static lines => new ImportSkippedView(lines.Word, lines.Count, lines.FirstLine))],
        };
        await SendAsync(new(Report: view));
        return _isStream
            ? Results.Empty
            : new JsonAnswer<ImportView>(StatusCodes.Status200OK, view, _meta);
    }

    /// <summary>Returns the response to an import that has stopped.</summary>
    public async Task<IResult> StopAsync(GeoError error)
    {
        var problem = new GeoProblem(error, _meta);
        if (!http.Response.HasStarted)
        {
            return problem;
        }

        await SendAsync(new(Problem: JsonBuffer.ToElement(writer => problem.Write(writer, trace: null))));
        return Results.Empty;
    }

    private ImportColumnView ViewOf(FileColumn column, int at) => new(column.Name, SchemaWords.Of(column.Type), file.SourceOf(at))
    {
        RowsWithout = file.RowsWithout(at),
        Required = column.IsRequired,
    };

    private void WriteRow(Utf8JsonWriter writer, FileRow row)
    {
        writer.WriteStartObject();
        foreach (var (position, value) in row.Values.OrderBy(static one => one.Position))
        {
            writer.WritePropertyName(file.Table.Columns[position].Name);
            RowJson.WriteValue(writer, value, Int64Header.WantsStrings(http));
        }

        writer.WriteEndObject();
    }

    private async Task SendAsync(ImportLineView line)
    {
        if (!_isStream)
        {
            return;
        }

        if (!http.Response.HasStarted)
        {
            http.Response.ContentType = FileEndpoints.Ndjson;
            await http.Response.StartAsync(http.RequestAborted);
        }

        await using (var writer = new Utf8JsonWriter(http.Response.BodyWriter, JsonBuffer.WriterOptions))
        {
            JsonSerializer.Serialize(writer, line, GeoJsonContext.Default.ImportLineView);
        }

        await http.Response.BodyWriter.WriteAsync("\n"u8.ToArray(), http.RequestAborted);
    }
}
