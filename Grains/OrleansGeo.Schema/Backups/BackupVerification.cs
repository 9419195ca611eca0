using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Backups;

/// <summary>The state of a verification: the location and folder of the backup, and the progress in each part.</summary>
internal sealed record VerifyState(string Location, string Folder, ImmutableArray<VerifiedPart> Parts);

/// <summary>The members of <see cref="VerifyState"/> that name the backup. They are read without its parts, which can be many.</summary>
internal sealed record VerifiedFolder(string Location, string Folder);

/// <summary>A part, and how much of it was read.</summary>
internal sealed record VerifiedPart(BackupPart Part, PartProgress Progress);

/// <summary>Reads all files that a restore of a backup would read, each in the region of its rows.</summary>
internal sealed class BackupVerification(TaskSender tasks) : IOperationJob
{
    public const string Name = "verify-backup";

    public string Kind => Name;

    /// <summary>Returns the job that verifies a backup.</summary>
    public static JobState Begin(string location, BackupManifest manifest)
    {
        ImmutableArray<VerifiedPart> parts =
            [.. manifest.Tables.SelectMany(static table => table.Parts).Select(static part => new VerifiedPart(part, new(part.LastFile)))];
        var state = new VerifyState(location, manifest.Backup.Folder, parts);
        return new(Name, $"verify the backup {location}/{manifest.Backup.Name}", BackupJson.Encode(state)) { Ranges = parts.Length };
    }

    /// <summary>Returns the backup that an operation verifies; null for other operations.</summary>
    public static VerifiedBackup? BackupOf(OperationRecord operation) =>
        operation.Job?.Kind == Name && BackupSteps.StateOf<VerifiedFolder>(operation) is var (location, folder)
            ? new(new(location, BackupNames.NameIn(folder)), BackupNames.MomentOf(folder).WallMillis / 1000)
            : null;

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, state) = (operation.Job!, BackupSteps.StateOf<VerifyState>(operation));
        var parts = state.Parts.ToArray();
        var chosen = TaskSender.Choose(parts.Select(static part => part.Progress.IsDone ? null : part.Part.Home));
        if (BackupSteps.MustUndo(operation) || chosen.Length == 0)
        {
            return new(job) { IsLast = true };
        }

        var results = await Task.WhenAll(chosen.Select(position => parts[position]).Select(part => tasks.SendAsync(
            new BackupTask.Verify(part.Part.Folder) { Location = part.Part.Location ?? state.Location, Progress = part.Progress },
            part.Part.Home)));
        foreach (var (position, result) in chosen.Zip(results))
        {
            parts[position] = parts[position] with { Progress = result.Progress };
        }

        return BackupSteps.After(
            BackupSteps.Counted(job, parts.Select(static part => part.Progress)), state with { Parts = [.. parts] }, results);
    }
}
