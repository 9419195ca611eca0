namespace OrleansGeo.Schema;

/// <summary>
/// Writes the files of a part. The next file is read from the ranges while the previous one is written. The key at which to continue is
/// only in the last file, so that no key of a row leaves its region through the record of the operation.
/// </summary>
internal sealed class PartExport(FollowerScans scans, ExportThrottle throttle)
{
    private const int FileBytes = 4 << 20;

    public async Task RunAsync(TaskRun run, BackupFolder folder, BackupTask.Export task)
    {
        KeySpan? rest = new(run.Progress.File is { } last ? (await folder.ReadRowsAsync(last)).Next : new(task.Start), new(task.End));
        var written = Task.CompletedTask;
        try
        {
            do
            {
                var page = await ReadAsync(run, task, rest.Value);
                await written;
                (written, rest) = (WriteAsync(run, folder, page, new(task.End)), page.Rest);
            }
            while (rest is not null && !run.ShouldReport);
        }
        finally
        {
            await written;
        }
    }

    private static async Task WriteAsync(TaskRun run, BackupFolder folder, RowPage page, Key end)
    {
        var before = run.Progress;
        var (file, bytes) = page is { Rows.Count: 0, Rest: null }
            ? (before.File, 0)
            : await folder.WriteRowsAsync(new(before.File, page.Rest?.Start ?? end, page.Rows));
        run.Progress = new(file, null, before.Rows + page.Rows.Count, before.Bytes + bytes, IsDone: page.Rest is null);
    }

    // Reads the rows of one file.
    private async Task<RowPage> ReadAsync(TaskRun run, BackupTask.Export task, KeySpan span)
    {
        var (rows, bytes) = (new List<FoundValue>(), 0);
        while (true)
        {
            await throttle.RestAsync();
            var page = await (task.Since is { } since
                ? scans.ReadChangesAsync(run.Scope, span, since, task.At)
                : scans.ReadAsync(run.Scope, span, task.At));
            rows.AddRange(page.Rows);
            bytes += page.Rows.Sum(RowFile.SizeOf);
            if (page.Rest is not { } rest || bytes >= FileBytes || run.ShouldReport)
            {
                return page with { Rows = rows };
            }

            span = rest;
        }
    }
}
