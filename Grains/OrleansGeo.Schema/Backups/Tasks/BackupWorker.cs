namespace OrleansGeo.Schema;

/// <summary>Executes the tasks that jobs give to this node. A task needs nothing that an earlier one has left here.</summary>
internal sealed class BackupWorker(GatewayServices core, FollowerScans scans)
{
    private const int RunningMax = 32;
    private const int ParallelFolders = 16;
    private readonly PartExport _export = new(core.Host.Self.Id, scans, new(core.Host));
    private readonly PartRestore _restore = new(core, scans);
    private int _running;

    /// <summary>Executes an encoded <see cref="BackupTask"/>, and returns its encoded <see cref="TaskResult"/>.</summary>
    public async Task<byte[]> AnswerAsync(ImmutableArray<byte> request) =>
        [.. BackupJson.Encode(await RunAsync(BackupJson.Decode<BackupTask>(request.AsSpan())))];

    private async Task<TaskResult> RunAsync(BackupTask task)
    {
        var location = task.Location is { } name ? core.Host.BackupLocation(name) : null;
        if (task.Location is not null && location is null)
        {
            return new(task.Progress, TaskProblem.NoLocation);
        }

        if (_running >= RunningMax)
        {
            return new(task.Progress, TaskProblem.Delayed, $"{core.Host.Self.Name} runs {RunningMax} tasks already");
        }

        var run = new TaskRun(core.Host, task.Progress);
        _running++;
        try
        {
            var found = task is BackupTask.Find find ? await FindAsync(location!, find.Name) : [];
            await ExecuteAsync(run, task, location!);
            return new(run.Progress) { Backups = found };
        }
        catch (Exception stopped) when (stopped is BackupTaskException or BackupLocationException or CodecException)
        {
            var problem = stopped switch
            {
                BackupTaskException own => own.Problem,
                BackupLocationException { IsPermanent: false } => TaskProblem.Delayed,
                _ => TaskProblem.Failed,
            };
            var place = task.Location is null ? core.Host.Self.Name : $"{core.Host.Self.Name}, location {task.Location}";
            return new(run.Progress, problem, $"{stopped.Message} ({place})");
        }
        finally
        {
            _running--;
        }
    }

    private Task ExecuteAsync(TaskRun run, BackupTask task, IBackupLocation location) => task switch
    {
        BackupTask.WriteHeader write => new BackupFolder(location, write.Header.Folder).WriteHeaderAsync(write.Header),
        BackupTask.CheckHeader check => OpenAsync(location, check.Folder, static _ => Task.CompletedTask),
        BackupTask.WriteManifest write =>
            OpenAsync(location, write.Manifest.Backup.Folder, folder => folder.WriteManifestAsync(write.Manifest)),
        BackupTask.Delete delete => DeleteAsync(run, new(location, delete.Folder), delete.IsManifestOnly),
        BackupTask.Export export => OpenAsync(location, export.Folder, folder => _export.RunAsync(run, folder, export)),
        BackupTask.Verify verify => PartRestore.VerifyAsync(run, new(location, verify.Folder)),
        BackupTask.Load load => _restore.LoadAsync(run, new(location, load.Folder), load),
        BackupTask.Copy copy => _restore.CopyAsync(run, copy),
        BackupTask.FillIndexes fill => _restore.FillIndexesAsync(run, fill.Target),
        _ => Task.CompletedTask,
    };

    private static async Task OpenAsync(IBackupLocation location, string path, Func<BackupFolder, Task> work)
    {
        var folder = new BackupFolder(location, path);
        await (await folder.HasHeaderAsync() ? work(folder) : throw new BackupTaskException(
            TaskProblem.Failed,
            $"the node does not see the folder {path}, which another node has written: all nodes with a location must share its storage"));
    }

    private static async Task DeleteAsync(TaskRun run, BackupFolder folder, bool isManifestOnly)
    {
        await folder.DeleteManifestAsync();
        run.Progress = new(IsDone: isManifestOnly || await folder.DeleteSomeAsync());
    }

    // Other files and folders may be in the location too, such as lost+found.
    private static async Task<ImmutableArray<StoredBackup>> FindAsync(IBackupLocation location, string? name)
    {
        var names = name is null ? (await location.ListAsync(string.Empty)).Where(BackupNames.IsValid) : [name];
        var found = ImmutableArray.CreateBuilder<StoredBackup>();
        foreach (var some in names.Order(StringComparer.Ordinal).Chunk(ParallelFolders))
        {
            found.AddRange((await Task.WhenAll(some.Select(ReadAsync))).SelectMany(static attempts => attempts)
                .Select(stored => name is null ? stored with { Manifest = null } : stored));
        }

        return found.ToImmutable();

        async Task<StoredBackup[]> ReadAsync(string one) => await Task.WhenAll((await location.ListAsync(one)).Where(BackupNames.IsId)
            .Order(StringComparer.Ordinal).Select(id => new BackupFolder(location, $"{one}/{id}").ReadAsync()));
    }
}
