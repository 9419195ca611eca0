using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Backups;

/// <summary>The state of a deletion.</summary>
/// <param name="Location">The location of the backups.</param>
/// <param name="Backups">The backups that are left, newest first, so that none outlives one that it needs.</param>
/// <param name="Failure">Why a backup stays. The operation fails with this when it has deleted the others.</param>
internal sealed record DeleteState(string Location, ImmutableArray<StoredBackup> Backups, string? Failure = null);

/// <summary>Deletes backups from all their locations.</summary>
internal sealed class BackupDeletion(TaskSender tasks) : IOperationJob
{
    public const string Name = "delete-backup";

    public string Kind => Name;

    /// <summary>Returns the job that deletes backups.</summary>
    public static JobState Begin(string location, IEnumerable<StoredBackup> backups, string what, string? failure = null)
    {
        var state = new DeleteState(
            location,
            [.. backups.OrderByDescending(static one => one.Header?.At).Select(static one => new StoredBackup(one.Folder, one.Header))],
            failure);
        return new(Name, what, BackupJson.Encode(state)) { Ranges = state.Backups.Length };
    }

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, state) = (operation.Job!, BackupSteps.StateOf<DeleteState>(operation));
        if (BackupSteps.MustUndo(operation) || state.Backups.IsEmpty)
        {
            return new(BackupSteps.MustUndo(operation) ? job : job with { Failure = state.Failure }) { IsLast = true };
        }

        var (backup, others) = (state.Backups[0], state.Backups.RemoveAt(0));
        var result = await DeleteSomeAsync(state.Location, backup);
        return result switch
        {
            { Problem: TaskProblem.None, Progress.IsDone: true } =>
                BackupSteps.After(job with { RangesDone = job.RangesDone + 1 }, state with { Backups = others }),
            { Problem: TaskProblem.None or TaskProblem.Delayed } => BackupSteps.After(job, state, result),
            _ => BackupSteps.After(job, state with
            {
                Backups = others.RemoveAll(other => backup.Header?.Needs.Contains(other.Folder) == true),
                Failure = state.Failure ?? result.Reason,
            }),
        };
    }

    /// <summary>
    /// Deletes some files of a backup. The manifest goes first, so that the backup no longer counts as complete. The header beside it goes
    /// last, because it names the other locations.
    /// </summary>
    public async Task<TaskResult> DeleteSomeAsync(string location, StoredBackup backup)
    {
        var result = await tasks.SendAsync(new BackupTask.Delete(backup.Folder, IsManifestOnly: true) { Location = location });
        foreach (var next in (backup.Header?.Locations ?? []).Append(location))
        {
            // Files in a location that no node has any more cannot be deleted, and must not keep the other files.
            if (result is not ({ Problem: TaskProblem.None, Progress.IsDone: true } or { Problem: TaskProblem.NoLocation }))
            {
                break;
            }

            result = await tasks.SendAsync(new BackupTask.Delete(backup.Folder, IsManifestOnly: false) { Location = next });
        }

        return result;
    }
}
