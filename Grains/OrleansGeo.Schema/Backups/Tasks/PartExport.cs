namespace OrleansGeo.Schema;

/// <summary>
/// Writes the files of a part. The next file is read from the ranges while the previous one is written. The key at which to continue is
/// only in the last file, so that no key of a row leaves its region through the record of the operation.
/// </summary>
internal sealed class PartExport(FollowerScans scans, ExportThrottle throttle)
{
    public async Task RunAsync(TaskRun run, BackupFolder folder, BackupTask.Export task)
    {
        KeySpan? rest = new(run.Progress.File is { } last ? (await folder.ReadRowsAsync(last)).Next : new(task.Start), new(task.End));
        run.BeginWork();
        var written = Task.CompletedTask;
        try
        {
            do
            {
                var file = new RowFileBuilder();
                rest = await FillAsync(run, task, rest.Value, file);
                await written;
                written = WriteAsync(run, folder, file, rest?.Start ?? new(task.End), isLast: rest is null);
            }
            while (rest is not null && !run.ShouldReport);
        }
        finally
        {
            await written;
        }
    }

    private static async Task WriteAsync(TaskRun run, BackupFolder folder, RowFileBuilder file, Key next, bool isLast)
    {
        var before = run.Progress;
        var (checksum, bytes) = isLast && file.Rows == 0 ? (before.File, 0) : await folder.WriteRowsAsync(file, before.File, next);
        run.Progress = new(checksum, null, before.Rows + file.Rows, before.Bytes + bytes, IsDone: isLast);
    }

    // Reads the rows of one file. Returns the rest of the span; null if there is none.
    private async Task<KeySpan?> FillAsync(TaskRun run, BackupTask.Export task, KeySpan span, RowFileBuilder file)
    {
        while (true)
        {
            var size = await throttle.NextPageAsync(isIncremental: task.Since is not null);
            var page = await (task.Since is { } since
                ? scans.ReadChangesAsync(run.Scope, span, since, task.At, size)
                : scans.ReadAsync(run.Scope, span, task.At, size));
            file.Add(page.Rows);
            if (page.Rest is not { } rest || file.IsFull || run.ShouldReport)
            {
                return page.Rest;
            }

            span = rest;
        }
    }
}
