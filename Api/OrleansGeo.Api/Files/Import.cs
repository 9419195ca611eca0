using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Files;
using OrleansGeo.Files.Ordering;

namespace OrleansGeo.Api.Files;

/// <summary>A request to import a file: receives the file, finds or creates its table, and writes or previews its rows.</summary>
internal sealed class Import(HttpContext http, IGeoStore store, TableRef name)
{
    private readonly GeoRequest _request = GeoRequest.Of(http);

    /// <summary>The query parameters.</summary>
    public static ImmutableArray<ImportOption> Options { get; } =
    [
        .. ImportOptions.All,
        new(
            "onError",
            "continue, the default: report rows that fail, and write the others; stop: write nothing if a row cannot be read, and end "
                + "after the first batch in which the table refuses a row",
            "continue", "stop"),
        new(
            AtomicImportRun.Option,
            "insert all rows in one transaction, or none. That is much faster for a table with indexes, but others wait for the table "
                + "meanwhile",
            "false", "true"),
    ];

    private bool IsAtomic => _request.Query[AtomicImportRun.Option] == "true";

    private bool StopsAtFailure => _request.Query["onError"] == "stop" || IsAtomic;

    /// <summary>Executes the request.</summary>
    public async Task<IResult> RunAsync()
    {
        try
        {
            await using var upload = new Upload(http);
            var options = new ImportOptions(OptionOf)
            {
                CreateScratchFile = upload.Folder.CreateFile,
                HasScratchRoom = upload.Folder.HasRoomFor,
            };
            if (Options.Except(ImportOptions.All).FirstOrDefault(one => OptionOf(one.Name) is { } word && !one.Words.Contains(word))
                is (var wrong, _, var words))
            {
                return new GeoProblem(Refusal.Malformed(wrong, "bad-parameter", $"'{wrong}' must be {string.Join(" or ", words)}."));
            }

            var found = await store.GetTableAsync(name, ReadBound.Strong, _request.Options, http.RequestAborted);
            if (!found.IsOk && await RefuseNewTableAsync(found, options) is { } refused)
            {
                return refused;
            }

            if (IsAtomic && AtomicImportRun.RefusalOf(_request, found.Value) is { } unfit)
            {
                return new GeoProblem(unfit);
            }

            return await upload.ReceiveAsync() ?? await RunAsync(upload, found, options);
        }
        catch (FileRefusedException refusal)
        {
            return new GeoProblem(ToError(refusal));
        }
    }

    private static GeoError ToError(FileRefusedException refusal)
    {
        if (refusal.Code == FileRefusedException.NoRoomCode)
        {
            return new(GeoErrorKind.StorageFull, refusal.Code, $"Nothing was written: {refusal.Message}. Send the file in parts.", "body");
        }

        if (refusal.Line is not { } line)
        {
            return Refusal.Malformed(refusal.Option, refusal.Code, refusal.Message);
        }

        (string Name, string? Value)[] facts =
        [
            ("line", $"{line}"), ("column", refusal.Column), ("option", refusal.Option),
            ("reading1", refusal.Readings.ElementAtOrDefault(0)), ("reading2", refusal.Readings.ElementAtOrDefault(1)),
        ];
        return Refusal.Wrong("body", refusal.Code, $"{refusal.Message}. Nothing was written.") with
        {
            Facts = facts.Where(static fact => fact.Value is not null)
                .ToImmutableSortedDictionary(static fact => fact.Name, static fact => fact.Value!, StringComparer.Ordinal),
        };
    }

    // The media type is not used for the format: programs send text/csv for any delimiter, and curl sends the type of a form.
    private string? OptionOf(string option) => _request.Query[option]
        ?? (option == "mode" && IsAtomic ? "insert" : null)
        ?? (option == "encoding" && MediaTypeHeaderValue.TryParse(http.Request.ContentType, out var type) && type.Charset.HasValue
            ? HeaderUtilities.RemoveQuotes(type.Charset).Value
            : null);

    // Runs before the body is received, so that a large upload is not in vain.
    private async Task<GeoProblem?> RefuseNewTableAsync(GeoResult<TableInfo> missing, ImportOptions options)
    {
        if (missing.Error!.Kind != GeoErrorKind.NotFound || !(options.Creates || options.IsDryRun))
        {
            return new(missing.Error, missing.Meta);
        }

        if (options.Creates && ApiKeyAuthentication.Refusal(http, EndpointRight.Admin) is { } forbidden)
        {
            RefusedChanges.Log(http, "createTable", $"{name.Database}/{name.Table}");
            return forbidden;
        }

        var database = await store.GetDatabaseAsync(name.Database, _request.Options, http.RequestAborted);
        return database.IsOk ? null : new(database.Error, database.Meta);
    }

    private async Task<IResult> RunAsync(Upload upload, GeoResult<TableInfo> table, ImportOptions options)
    {
        var known = table.Value;
        var (file, wrong) = await ReadAsync(() => Open(upload.Content, known, options, http.RequestAborted));
        if (wrong.Error is not null)
        {
            var error = ImportRun.AtLine(Refusal.Wrong("body", ImportReport.UnreadableCode, wrong.Error), wrong.Line);
            return new GeoProblem(error with { Detail = $"{error.Detail}. Nothing was written." });
        }

        if (IsAtomic && AtomicImportRun.RefusalOf(file) is { } unfit)
        {
            return new GeoProblem(unfit);
        }

        if (!table.IsOk && options.Creates && (table = await CreateAsync(file.Table)) is { IsOk: false })
        {
            return new GeoProblem(table.Error!, table.Meta);
        }

        var report = new ImportReport(http, file, known is not null ? "existing" : table.IsOk ? "created" : "proposed", table.Meta);
        if (options.IsDryRun)
        {
            return await report.PreviewAsync();
        }

        GeoError? stop;
        if (IsAtomic)
        {
            stop = await AdvanceSequencesAsync(file, options, report)
                ?? await new AtomicImportRun(http, store, table.Value!, report).WriteAsync(file);
        }
        else
        {
            stop = await WriteBatchesAsync(file, options, report, IdentityOf(upload, table.Value!));
        }

        if (stop is null)
        {
            return await report.EndAsync();
        }

        return await report.StopAsync(stop);
    }

    private async Task<GeoError?> WriteBatchesAsync(RowFile file, ImportOptions options, ImportReport report, string identity)
    {
        using var order = await ReadAsync(() => WriteOrder.Of(file, file.Read(), options, http.RequestAborted));
        report.AddNote(order.Note);
        var run = new ImportRun(http, store, name, report, order) { Name = identity, StopsAtFailure = StopsAtFailure };
        return await AdvanceSequencesAsync(file, options, report)
            ?? await run.WriteAsync(file, Enum.Parse<WriteKind>(file.Mode, ignoreCase: true));
    }

    // Reading a whole file can take minutes, so it gets a thread of its own.
    private Task<T> ReadAsync<T>(Func<T> read) =>
        Task.Factory.StartNew(read, http.RequestAborted, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // A node of an earlier version must derive the same keys from a repeated request. It does not know yearsFrom.
    private string IdentityOf(Upload upload, TableInfo table)
    {
        var options = ImportOptions.All.Where(option => option.Name != "yearsFrom" || OptionOf(option.Name) is not null);
        return $"{_request.Options.IdempotencyKey ?? Guid.NewGuid().ToString()} {table.Identity} {upload.Hash} "
            + string.Join('&', options.Select(option => OptionOf(option.Name)));
    }

    private async Task<GeoError?> AdvanceSequencesAsync(RowFile file, ImportOptions options, ImportReport report)
    {
        foreach (var last in await ReadAsync(() => ImportedNumber.Find(file, file.Read(), options, http.RequestAborted)))
        {
            var advanced = await FileSteps.RunAsync(
                http, (step, cancellation) => store.AdvanceSequenceAsync(name, last.Column, last.Value, step, cancellation));
            if (!advanced.IsOk)
            {
                var reason = advanced.Error.Detail.TrimEnd('.');
                return advanced.Error with { Detail = $"The sequence of {last.Column} must be moved first: {reason}. No row was written." };
            }

            report.AddNote(advanced.Value.WasMoved ? last.Note : null);
        }

        return null;
    }

    // Returns the file, and its first wrong row if that stops the import.
    private (RowFile File, FileRow Wrong) Open(Stream content, TableInfo? table, ImportOptions options, CancellationToken cancellation)
    {
        var file = table is null
            ? RowFile.OpenForNewTable(content, name.Table, options, cancellation)
            : RowFile.Open(content, FileTables.Of(table), options, cancellation);
        var wrong = StopsAtFailure
            ? file.Read().FirstOrDefault(row => row.Error is not null || cancellation.IsCancellationRequested)
            : default;
        cancellation.ThrowIfCancellationRequested();
        return (file, wrong);
    }

    private Task<GeoResult<TableInfo>> CreateAsync(FileTable table)
    {
        var spec = new TableSpec(
            name.Table,
            [
                .. table.Columns.Select(static column => new ColumnSpec(
                    column.Name, column.Type, column.IsNullable, DefaultFunction: column.HasDefault ? "gen_random_uuid()" : null)),
            ],
            [.. table.Key.Select(at => table.Columns[at].Name)], new TableLocality.Regional());
        var key = $"import-{Guid.NewGuid():N}";
        return FileSteps.RunAsync(
            http,
            (options, cancellation) => store.CreateTableAsync(name.Database, spec, options with { IdempotencyKey = key }, cancellation));
    }
}
