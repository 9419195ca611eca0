using System.CommandLine;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;
using OrleansGeo.Files;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that writes the rows of a file. Nothing is written if a line of the file cannot be read.</summary>
internal static class ImportCommand
{
    private const int RefusedMax = 20;
    private const int SentMax = 4;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates <c>geo import</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var table = cli.Table();
        var file = new Argument<string>("FILE") { Description = "CSV, TSV, JSON Lines, JSON or .xlsx; - for standard input" };
        var given = new FileOptionSet();
        var lines = new Option<string?>("--lines") { Description = "import only these lines, as in 17,20-25,100-", HelpName = "LINES" };
        var run = new Option<string?>("--run")
        {
            Description = "import the same file again within 24 hours: its rows are written once for each NAME",
            HelpName = "NAME",
        };
        return cli.New("import", "write the rows of a file to a table", async session =>
        {
            var chosen = session.Get(lines) is not { } text ? LineSet.All : LineSet.Parse(text)
                ?? throw CommandFailedException.Usage($"--lines must be numbers and ranges such as 17,20-25,100-, not '{text}'");
            try
            {
                await ImportAsync(session, session.Get(table), session.Get(file), given.Of(session), chosen, session.Get(run) ?? "");
            }
            catch (FileRefusedException refusal)
            {
                throw CommandFailedException.Usage($"nothing was written: {PrintableText.Of(refusal.Message)}");
            }
        }, [table, file, lines, run, .. given.All]);
    }

    private static async Task ImportAsync(
        CliSession session, TableName name, string path, ImportOptions options, LineSet chosen, string run)
    {
        var schema = options.Creates || options.IsDryRun ? await FindAsync(session, name) : await TableSchema.ReadAsync(session, name);
        await using var content = await OpenAsync(session, path);
        var file = schema is null
            ? RowFile.OpenForNewTable(content, name.ToString(), options, session.Cancellation)
            : RowFile.Open(content, schema.ForFiles, options, session.Cancellation);
        var rows = file.Read().Where(row => chosen.Contains(checked((int)row.Line)));
        foreach (var note in file.Notes)
        {
            session.WriteMessage(PrintableText.Of(note));
        }

        if (options.IsDryRun)
        {
            ImportPreview.Print(session.Output, file, rows);
        }

        var count = Check(session, rows, schema);
        if (schema is null && options.Creates)
        {
            schema = await CreateAsync(session, name, file.Table);
        }

        if (options.IsDryRun)
        {
            session.WriteMessage($"{count:N0} rows can be read. None were written.");
        }
        else if (schema is not null)
        {
            var begun = await session.SendAsync(RestRequest.Get(RestPath.WithQuery(name.Path("rows"), ("limit", "1"))));
            await new ImportRun(session, schema, begun, content, chosen).WriteAsync(ImportBatch.Of(rows, schema, options.Mode, run));
        }
    }

    // Returns null if the database exists, but does not have the table.
    private static async Task<TableSchema?> FindAsync(CliSession session, TableName name)
    {
        var tables = await session.SendAsync(RestRequest.Get(RestPath.Of("databases", name.Database, "tables")));
        return tables.Json.Items("tables")
            .Where(table => table.Text("name") == name.Table || table.Items("formerNames").Any(former => former.ValueEquals(name.Table)))
            .Select(table => new TableSchema(name, table)).FirstOrDefault();
    }

    // Returns null if the request was only printed.
    private static async Task<TableSchema?> CreateAsync(CliSession session, TableName name, FileTable table)
    {
        var columns = table.Columns.Select(static column => ColumnText.ToJson(
            $"{column.Name}:{ColumnType.NameOf(column.Type)}{(column.HasDefault ? $"={ColumnText.RandomUuid}" : "")}"));
        var json = JsonText.Object(
            ("name", name.Table), ("primaryKey", table.Key.Select(at => table.Columns[at].Name)), ("columns", columns));
        var request = RestRequest.Post(RestPath.Of("databases", name.Database, "tables"), json);
        if (session.PrintsCurl(request))
        {
            return null;
        }

        var created = await session.SendOnceAsync(request);
        session.WriteMessage($"{name} was created with the key {table.DescribeKey()}.");
        return new(name, created.Json);
    }

    // The file is read several times. Standard input and pipes cannot, so they are copied to a file that the system deletes.
    private static async Task<FileStream> OpenAsync(CliSession session, string file)
    {
        try
        {
            var given = file == "-" ? session.Host.Input : File.OpenRead(file);
            if (given is FileStream { CanSeek: true } seekable)
            {
                return seekable;
            }

            await using var once = given;
            var copy = new FileStream(Path.GetTempFileName(), new FileStreamOptions
            {
                Mode = FileMode.Open,
                Access = FileAccess.ReadWrite,
                Options = FileOptions.DeleteOnClose | FileOptions.Asynchronous,
            });
            await once.CopyToAsync(copy, session.Cancellation);
            return copy;
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw CommandFailedException.Usage($"the file cannot be read: {failed.Message}");
        }
    }

    // Returns the number of rows, or throws if one cannot be read.
    private static long Check(CliSession session, IEnumerable<FileRow> rows, TableSchema? schema)
    {
        var (count, wrong) = (0L, new List<string>());
        foreach (var row in rows.TakeWhile(_ => wrong.Count < RefusedMax))
        {
            session.Cancellation.ThrowIfCancellationRequested();
            count++;
            if (row.Error is not null)
            {
                wrong.Add($"  line {row.Line}: {PrintableText.Of(row.Error)}");
            }
        }

        return wrong.Count == 0 ? count : throw CommandFailedException.Usage(
            $"nothing was written, because lines of the file are wrong:\n{string.Join('\n', wrong)}",
            schema is null ? null : $"geo table show {schema.Name}");
    }

    /// <summary>
    /// Writes a few batches at once, and counts their results in the order of the file. A batch waits for earlier ones that write the same
    /// rows, so that the last of several lines with one key wins. The read <c>begun</c> precedes all writes: its timestamp tells new rows
    /// from those of an earlier import.
    /// </summary>
    private sealed class ImportRun(CliSession session, TableSchema schema, RestReply begun, FileStream content, LineSet chosen)
    {
        private readonly Queue<SentBatch> _sent = [];
        private readonly List<int> _refused = [];
        private readonly List<(int Line, ImportBatch Batch, CommandFailedException Reason)> _wrong = [];
        private int _written;
        private int _earlier;
        private int _line;

        public async Task WriteAsync(IEnumerable<ImportBatch> batches)
        {
            using var progress = new ProgressLine(session.Host);
            try
            {
                foreach (var batch in batches)
                {
                    await SendAsync(batch, progress);
                    if (IsStopped)
                    {
                        break;
                    }
                }

                await CountAsync(progress, static () => true);
            }
            catch (Exception stopped) when (stopped is OperationCanceledException or CommandFailedException { IsTemporary: true })
            {
                progress.Clear();
                session.WriteMessage($"{Summary()} The import was interrupted after line {_line}. "
                    + "Run the same command again within 24 hours: no row is written twice.");
                throw;
            }

            progress.Clear();
            ThrowIfStopped();
            session.WriteMessage(Summary());
            if (_earlier > 0)
            {
                session.WriteMessage($"{RowsWere(_earlier)} written by an earlier import of this file. To write them again, add --run 2.");
            }

            if (_refused.Count > 0)
            {
                throw new CommandFailedException(
                    ExitCodes.Failed, $"{RowsWere(_refused.Count)} refused",
                    $"correct these lines and import only them with --lines {LineSet.Of(_refused)}");
            }
        }

        private bool IsStopped => _wrong.Count > 0 || _refused.Count >= RefusedMax;

        private string Summary() => $"{RowsWere(_written)} written.";

        private static string RowsWere(long count) => count == 1 ? "1 row was" : $"{count:N0} rows were";

        // Names the lines that are not written yet. The batches that were sent before the import stopped are counted.
        private void ThrowIfStopped()
        {
            if (!IsStopped)
            {
                return;
            }

            var rest = _wrong.Aggregate(LineSet.Of(_refused), static (open, wrong) => open.And(wrong.Batch.Lines[0], wrong.Batch.Lines[^1]))
                .And(_line + 1).Intersect(chosen);
            throw _wrong is [var (line, _, reason), ..]
                ? new CommandFailedException(
                    reason.Code, $"{Summary()} The import stopped, because line {line} is wrong: {reason.Message}",
                    $"correct the line and import the rest with --lines {rest}")
                : new CommandFailedException(
                    ExitCodes.Failed, $"{Summary()} The import stopped after line {_line}, because too many rows were refused",
                    $"correct these lines and import the rest with --lines {rest}");
        }

        private async Task SendAsync(ImportBatch batch, ProgressLine progress)
        {
            var request = RestRequest.Post(schema.Name.Path("rows:batch"), batch.Json).Within(s_timeout)
                .With("Idempotency-Key", batch.Key).With("Geo-Session", begun.Header("Geo-Session"))
                .With("Prefer", batch.ReplacesRows ? "return=minimal" : null);
            if (session.PrintsCurl(request))
            {
                return;
            }

            var sentMax = schema.RefersToItself ? 1 : SentMax;
            await CountAsync(progress, () => _sent.Count == sentMax || _sent.Any(sent => sent.Batch.Rows.Overlaps(batch.Rows)));
            if (!IsStopped)
            {
                _sent.Enqueue(new(batch, session.RepeatAsync(request with { IsBatch = true })));
            }
        }

        // Waits for the oldest batch and counts its results, as long as the condition holds.
        private async Task CountAsync(ProgressLine progress, Func<bool> isNeeded)
        {
            while (_sent.Count > 0 && isNeeded())
            {
                session.Cancellation.ThrowIfCancellationRequested();
                var sent = _sent.Dequeue();
                try
                {
                    Count(sent, await sent.Reply, progress);
                }
                catch (CommandFailedException refused) when (refused.Field is ['w', 'r', 'i', 't', 'e', 's', '[', .. var at]
                    && int.TryParse(at.Split(']')[0], out var position) && position < sent.Batch.Lines.Length)
                {
                    _wrong.Add((sent.Batch.Lines[position], sent.Batch, refused));
                }

                _line = sent.Batch.Lines[^1];
                progress.Show($"{_written + _earlier:N0} rows, {100 * content.Position / Math.Max(1, content.Length)} % of the file");
            }
        }

        private void Count(SentBatch sent, RestReply reply, ProgressLine progress)
        {
            if (reply.FailedWrites.FirstOrDefault(static write => write.Problem.IsRetryable).Problem is { } open)
            {
                // The row may be written. Only the same request, with its idempotency key, can repeat it without harm.
                throw Failures.Of(open, reply.Request);
            }

            foreach (var (result, line) in reply.Json.Items("results").Zip(sent.Batch.Lines))
            {
                if (result.Has("problem"))
                {
                    progress.Clear();
                    session.WriteMessage($"line {line}: {PrintableText.Of(result.GetProperty("problem").Text("detail"))}");
                    _refused.Add(line);
                }
                else if (IsEarlier(result.Has("version") ? result.Text("version") : reply.Json.Text("newestVersion")))
                {
                    _earlier++;
                }
                else
                {
                    _written++;
                }
            }
        }

        // With the session of the read, every version that this import writes is above the timestamp of the read.
        private bool IsEarlier(string? written) =>
            HlcTimestamp.TryParse(begun.Header("Geo-Read-Timestamp"), out var began)
            && HlcTimestamp.TryParse(written, out var version) && version < began;
    }

    private sealed record SentBatch(ImportBatch Batch, Task<RestReply> Reply);
}
