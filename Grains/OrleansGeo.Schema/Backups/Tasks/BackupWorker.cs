namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Executes the tasks that jobs give to this node. A task needs nothing that an earlier one has left here. A task that takes long, as on a
/// slow link, continues after its answer, and a repetition gets its result.
/// </summary>
internal sealed class BackupWorker(GatewayServices core, FollowerScans scans, CatalogChanges catalog)
{
    private const int RunningMax = 32;
    private const int ParallelChecks = 16;
    private static readonly TimeSpan s_answerTime = TaskSender.Timeout / 2;
    private readonly PartExport _export = new(core.Host.Self.Id, scans, new(core.Host));
    private readonly PartRestore _restore = new(core, scans, catalog);
    private readonly Dictionary<string, Task<TaskResult>> _long = new(StringComparer.Ordinal);
    private int _running;

    /// <summary>Executes an encoded <see cref="BackupTask"/>, and returns its encoded <see cref="TaskResult"/>.</summary>
    public async Task<byte[]> AnswerAsync(ImmutableArray<byte> request)
    {
        var task = BackupJson.Decode<BackupTask>(request.AsSpan());
        var running = task.MayRunLong ? AnswerInTimeAsync(task) : RunAsync(task);
        return [.. BackupJson.Encode(await running)];
    }

    private async Task<TaskResult> AnswerInTimeAsync(BackupTask task)
    {
        var key = task.Fingerprint();
        var work = _long.GetValueOrDefault(key) ?? RunAsync(task);
        try
        {
            var result = await work.WaitAsync(s_answerTime, core.Host.Time);
            _long.Remove(key);
            return result;
        }
        catch (TimeoutException) when (!work.IsFaulted)
        {
            _ = _long.TryAdd(key, work) ? ForgetAsync(key, work) : Task.CompletedTask;
            return new(task.Progress, TaskProblem.Delayed, $"a step takes long, and continues ({PlaceOf(task)})") { IsRunning = true };
        }
    }

    private async Task ForgetAsync(string key, Task<TaskResult> work)
    {
        await work;
        await Task.Delay(DelayedTasks.KeptTime, core.Host.Time);
        if (_long.GetValueOrDefault(key) == work)
        {
            _long.Remove(key);
        }
    }

    private string PlaceOf(BackupTask task) =>
        task.Location is null ? core.Host.Self.Name : $"{core.Host.Self.Name}, location {task.Location}";

    private async Task<TaskResult> RunAsync(BackupTask task)
    {
        var location = task.Location is { } name && core.Host.BackupLocation(name) is { } known
            ? new RetryingLocation(known, core.Host.Time) : null;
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
            ImmutableArray<StoredBackup> found = [];
            if (task is BackupTask.Find find)
            {
                found = await FindAsync(new(location!, core.Host.Time), find.Name);
            }

            if (task is BackupTask.ReadErasures read)
            {
                return new(run.Progress) { Erasures = await new BackupFolder(location!, read.Folder).ReadErasuresAsync() };
            }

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
            return new(run.Progress, problem, $"{stopped.Message} ({PlaceOf(task)})") { IsOfLocation = stopped is BackupLocationException };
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
        BackupTask.CheckParts check => CheckAsync(location, check.Parts),
        BackupTask.WriteManifest write =>
            OpenAsync(location, write.Manifest.Backup.Folder, folder => folder.WriteManifestAsync(write.Manifest)),
        BackupTask.WriteErasure write => new BackupFolder(location, write.Folder).WriteErasureAsync(write.Operation, write.Note),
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
        if (!await folder.HasHeaderAsync())
        {
            throw new BackupTaskException(
                TaskProblem.Failed,
                $"the node does not see the folder {path}, which another node has written: "
                + "all nodes with a location must share its storage");
        }

        await work(folder);
    }

    private static async Task DeleteAsync(TaskRun run, BackupFolder folder, bool isManifestOnly)
    {
        await folder.DeleteManifestAsync();
        run.Progress = new(IsDone: isManifestOnly || await folder.DeleteSomeAsync());
    }

    private static async Task CheckAsync(IBackupLocation location, ImmutableArray<BackupPart> parts)
    {
        foreach (var some in parts.Chunk(ParallelChecks))
        {
            await Task.WhenAll(some.Select(part => new BackupFolder(location, part.Folder).FindRowsAsync(part.LastFile!)));
        }
    }

    private static Task<ImmutableArray<StoredBackup>> FindAsync(BackupSearch search, string? name) =>
        name is null ? search.FindAllAsync() : search.FindAsync(name);
}
