namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Writes the files of a part. The next file is read from the ranges while the previous one is written. The key at which to continue is in
/// the last file. It is in the progress only if a range begins there, so that no key of a row leaves its region through the record of the
/// operation.
/// </summary>
internal sealed class PartExport(NodeId self, FollowerScans scans, ExportThrottle throttle)
{
    private const int RememberedMax = 64;

    // The last file of each recent task, and the key after it. The next task usually comes to this node, and need not read that file.
    private readonly Queue<(string File, Key Next)> _remembered = [];

    public async Task RunAsync(TaskRun run, BackupFolder folder, BackupTask.Export task)
    {
        var reader = new PartReader(scans, throttle, folder.Location, run, task, await StartOfAsync(folder, task));
        if (task.MayDecline && !reader.IsLocal)
        {
            throw new BackupTaskException(TaskProblem.Declined, "the node has no follower that can serve the range");
        }

        run.BeginWork();
        var (written, next) = (Task.CompletedTask, reader.Next);
        try
        {
            do
            {
                var file = await reader.ReadFileAsync();
                await written;
                if (run.Progress != task.Progress && run.MustReport)
                {
                    // The location is slow. The job records this file first, so that a failure does not repeat it.
                    file.Release();
                    break;
                }

                next = reader.Next;
                written = WriteAsync(run, folder, file, next, reader.IsDone);
            }
            while (!reader.ShouldStop);
        }
        finally
        {
            await written;
        }

        if (run.MustReport && run.Progress.File is { } late && late != task.Progress.File && !await folder.HasHeaderAsync())
        {
            await folder.DeleteRowsAsync(late);
            throw new BackupTaskException(TaskProblem.Failed, $"the folder {task.Folder} was deleted while a file was written");
        }

        if (run.Progress is { File: { } last, Key: null, IsDone: false })
        {
            Remember(last, next);
            run.Progress = run.Progress with { Node = scans.ShouldReadLocally(next, task.At) ? self.Value : null };
        }
    }

    private async Task<Key> StartOfAsync(BackupFolder folder, BackupTask.Export task) => task.Progress switch
    {
        { Key: { } boundary } => new(boundary),
        { File: { } last } => _remembered.Where(one => one.File == last).Select(static one => (Key?)one.Next).FirstOrDefault()
            ?? (await folder.ReadRowsAsync(last)).Next,
        _ => new(task.Start),
    };

    private async Task WriteAsync(TaskRun run, BackupFolder folder, RowFileBuilder file, Key next, bool isLast)
    {
        var (before, rows) = (run.Progress, file.Size.Rows);
        var (checksum, bytes) = (before.File, 0);
        if (!isLast || rows > 0)
        {
            (checksum, bytes) = await folder.WriteRowsAsync(file, before.File, next, inSmallPieces: throttle.IsBusy());
        }

        file.Release();
        var boundary = !isLast && scans.IsBoundary(next) ? next.Array : null;
        run.Progress = new(checksum, boundary, before.Rows + rows, before.Bytes + bytes, IsDone: isLast);
    }

    private void Remember(string file, Key next)
    {
        _remembered.Enqueue((file, next));
        if (_remembered.Count > RememberedMax)
        {
            _remembered.Dequeue();
        }
    }
}
