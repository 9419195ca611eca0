using System.CommandLine;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;
using OrleansGeo.Files;
using OrleansGeo.Files.Ordering;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that writes the rows of a file. Nothing is written if a line of the file cannot be read.</summary>
internal static class ImportCommand
{
    /// <summary>Creates <c>geo import</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var table = cli.Table();
        var file = new Argument<string>("FILE") { Description = "CSV, TSV, JSON Lines, JSON or .xlsx; - for standard input" };
        var given = new FileOptionSet();
        var lines = CommandFactory.Text("--lines", "LINES", "import only these lines, as in 17,20-25,100-");
        var run = CommandFactory.Text(
            "--run", "NAME", "import the same file again within 24 hours: its rows are written once for each NAME");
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
        TableSchema? schema;
        if (options.Creates || options.IsDryRun)
        {
            schema = await FindAsync(session, name);
        }
        else
        {
            schema = await TableSchema.ReadAsync(session, name);
        }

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
            using var order = WriteOrder.Of(file, rows, options, session.Cancellation);
            if (order.Note is { } cycles)
            {
                session.WriteMessage(cycles);
            }

            foreach (var last in ImportedNumber.Find(file, rows, options, session.Cancellation))
            {
                await AdvanceSequenceAsync(session, name, last);
            }

            var begun = await session.SendAsync(RestRequest.Get(RestPath.WithQuery(name.Path("rows"), ("limit", "1"))));
            await new ImportRun(session, schema, begun, content, chosen, order).WriteAsync(file.Mode, run);
        }
    }

    private static async Task AdvanceSequenceAsync(CliSession session, TableName name, ImportedNumber last)
    {
        var request = RestRequest.Post(name.Path("columns", last.Column, "sequence:advance"), JsonText.Object(("past", last.Value)))
            .With("Idempotency-Key", $"import-{Guid.NewGuid():N}");
        if (session.PrintsCurl(request))
        {
            return;
        }

        try
        {
            if ((await session.RepeatAsync(request)).Json.IsTrue("moved"))
            {
                session.WriteMessage(last.Note);
            }
        }
        catch (CommandFailedException shared) when (shared.ProblemCode == "bad-sequence")
        {
            // The description of a table does not tell whether a column owns the sequence in its default. Another one is not moved.
        }
    }

    // Returns null if the database exists, but does not have the table.
    private static async Task<TableSchema?> FindAsync(CliSession session, TableName name)
    {
        var tables = await session.SendAsync(RestRequest.Get(RestPath.Of("databases", name.Database, "tables")));
        return tables.Json.Items("tables")
            .Where(table => table.Name("name") == name.Table || table.Items("formerNames").Any(former => former.ValueEquals(name.Table)))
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
        foreach (var row in rows.TakeWhile(_ => wrong.Count < ImportRun.RefusedMax))
        {
            session.Cancellation.ThrowIfCancellationRequested();
            count++;
            if (row.Error is not null)
            {
                wrong.Add($"  line {row.Line}: {PrintableText.Of(row.Error)}");
            }
        }

        if (wrong.Count > 0)
        {
            throw CommandFailedException.Usage(
                $"nothing was written, because lines of the file are wrong:\n{string.Join('\n', wrong)}",
                schema is null ? null : $"geo table show {schema.Name}");
        }

        return count;
    }
}
