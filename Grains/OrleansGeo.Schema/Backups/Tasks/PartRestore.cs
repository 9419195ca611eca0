namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Reads a part from files or from another table, and writes its rows or their index entries into a table being restored.
/// </summary>
internal sealed class PartRestore(GatewayServices core, FollowerScans scans, CatalogChanges catalog)
{
    // Pages are collected, so that their rows fill several runs.
    private const int CollectedPagesMax = 4;
    private static readonly TimeSpan s_splitTimeout = TimeSpan.FromSeconds(3);

    public static Task VerifyAsync(TaskRun run, BackupFolder folder) =>
        ReadFilesAsync(run, folder, static file => Task.FromResult((file.Rows.Count, true)));

    public Task LoadAsync(TaskRun run, BackupFolder folder, BackupTask.Load task) => ReadFilesAsync(run, folder, async file =>
    {
        run.RenewScope();
        var writer = new PartitionWriter(core, run.Scope, task.Target);
        var rows = file.Rows.Where(row => task.Kinds.HasFlag(row.Value is null ? RowKinds.Deletions : RowKinds.Rows))
            .Skip(run.Progress.Offset);
        var writes = await folder.Location.ComputeAsync(() => rows.Select(writer.RowOf).ToArray());
        if (run.Progress.Rows == 0 && file.Previous is not null && writes is [.., var before, var last] && before.Key < last.Key)
        {
            await SplitAsync(run.Scope.Fork(s_splitTimeout), TableKeys.Between(before.Key, last.Key));
        }

        var written = await writer.WriteAsync(writes, () => run.MustReport);
        return (written, written == writes.Length);
    });

    public Task CopyAsync(TaskRun run, BackupTask.Copy task)
    {
        var writer = new PartitionWriter(core, run.Scope, task.Target);
        return ReadRowsAsync(run, task.Partition, task.Target.At, writer, rows => [.. rows.Select(writer.RowOf)]);
    }

    public Task FillIndexesAsync(TaskRun run, RestoreTarget target)
    {
        var writer = new PartitionWriter(core, run.Scope, target);
        return ReadRowsAsync(run, target.Partition, null, writer, writer.EntriesOf);
    }

    // A part of several files gets a range of its own before its rows are written, from the last file to the first. So parts do not share
    // a log, and the ranges of later parts can move while they are empty. If this fails, the range splits when it is large.
    private async Task SplitAsync(RequestState scope, Key at)
    {
        if (await catalog.AllocateIdAsync(scope) is (var id, null))
        {
            await core.AskAsync(scope, at, new RangeOperation.Split(at, new(id)));
        }
    }

    // No key is in two files of a part, so their order does not matter.
    private static async Task ReadFilesAsync(TaskRun run, BackupFolder folder, Func<RowFile, Task<(int Rows, bool IsAll)>> use)
    {
        while (run.Progress.File is { } checksum && !run.ShouldReport)
        {
            var file = await folder.ReadRowsAsync(checksum);
            var (before, (rows, isAll)) = (run.Progress, await use(file));
            run.Progress = new(isAll ? file.Previous : checksum, Rows: before.Rows + rows, Offset: isAll ? 0 : before.Offset + rows);
        }

        run.Progress = run.Progress with { IsDone = run.Progress.File is null };
    }

    // The progress is a short key between the last two rows, because all regions store it. So the last row is used again.
    private async Task ReadRowsAsync(
        TaskRun run, long partition, HlcTimestamp? at, PartitionWriter writer, Func<IReadOnlyList<FoundValue>, KeyWrite[]> writesOf)
    {
        var (start, all) = (run.Progress, TableKeys.Span(partition, TableKeys.PrimaryIndex));
        var (span, count, last) = (start.Key is null ? all : all with { Start = new(start.Key) }, start.Rows, (Key?)null);
        while (!run.ShouldReport || run.Progress == start)
        {
            var page = await ReadPagesAsync(run, span, at);
            await writer.WriteAsync(await core.Host.RunBesideAsync(() => writesOf(page.Rows)));
            count += page.Rows.Count;
            if (page.Rest is not { } rest)
            {
                run.Progress = new(Rows: count, IsDone: true);
                return;
            }

            if (page.Rows is [.., var newest])
            {
                var before = page.Rows is [.., var second, _] ? second.Key : last;
                run.Progress = before is { } key ? new(Key: TableKeys.Between(key, newest.Key).Array, Rows: count - 1) : run.Progress;
                last = newest.Key;
            }

            span = rest;
        }
    }

    private async Task<RowPage> ReadPagesAsync(TaskRun run, KeySpan span, HlcTimestamp? at)
    {
        var rows = new List<FoundValue>();
        for (var pages = 1; ; pages++)
        {
            var page = await scans.ReadAsync(run.Scope, span, at, PageSize.Full);
            rows.AddRange(page.Rows);
            if (page.Rest is not { } rest || pages == CollectedPagesMax || run.ShouldReport)
            {
                return new(rows, page.Rest);
            }

            span = rest;
        }
    }
}
