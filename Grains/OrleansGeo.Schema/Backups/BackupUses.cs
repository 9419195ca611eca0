namespace OrleansGeo.Schema.Backups;

/// <summary>Finds the open operations that write, read or delete a backup. Pure.</summary>
internal static class BackupUses
{
    /// <summary>True if an operation writes a backup with this name.</summary>
    public static bool IsWritten(SystemView view, BackupRef backup) => StatesOf<BackupState>(view, BackupJob.Name)
        .Any(state => state.Location == backup.Location && state.Header.Name == backup.Name);

    /// <summary>Returns null unless an operation deletes a backup, or still writes it and so would delete it if cancelled.</summary>
    public static GeoError? CheckUsable(SystemView view, string location, BackupHeader backup) =>
        StatesOf<DeleteState>(view, BackupDeletion.Name)
            .Any(state => state.Location == location && state.Backups.Any(deleted => deleted.Folder == backup.Folder))
            ? BackupCatalog.NoBackup(new(location, backup.Name)) with { Detail = $"the backup {backup.Name} is being deleted" }
        : IsWritten(view, new(location, backup.Name)) ? new(
            GeoErrorKind.Unprocessable, "backup-incomplete", $"the backup {backup.Name} cannot be used until its operation has ended",
            "backup")
        : null;

    /// <summary>Returns the folders that must stay: those that operations use, and those that they or some other backups need.</summary>
    public static HashSet<string> Needed(SystemView view, string location, ImmutableArray<StoredBackup> all, IEnumerable<StoredBackup> kept)
    {
        var written = StatesOf<BackupState>(view, BackupJob.Name).Where(state => state.Location == location);
        HashSet<string> used =
        [
            .. written.SelectMany(static state => state.Header.Needs.Add(state.Header.Folder)),
            .. StatesOf<VerifyState>(view, BackupVerification.Name)
                .Where(state => state.Location == location).Select(static one => one.Folder),
            .. StatesOf<RestoreState>(view, RestoreJob.Restore)
                .Where(state => state.Location == location).Select(static one => one.Folder!),
        ];
        var staying = all.Where(stored => used.Contains(stored.Folder)).Concat(kept);
        return [.. used, .. staying.SelectMany(static stored => stored.Header?.Needs ?? [])];
    }

    /// <summary>Returns why a backup must stay if one that may be later has a header that cannot be read; otherwise null.</summary>
    public static string? MayBeNeeded(StoredBackup backup, IEnumerable<StoredBackup> others) =>
        others.FirstOrDefault(other => other is { IsUnavailable: true, Header: null }
            && (BackupNames.IsUnlisted(other.Folder) || BackupNames.MomentOf(other.Folder) > BackupNames.MomentOf(backup.Folder)))
            is { } later
            ? $"the backup {BackupNames.NameIn(later.Folder)} cannot be read, and may be based on "
                + $"{BackupNames.NameIn(backup.Folder)}; make it readable or delete it first ({later.Damage})"
            : null;

    private static IEnumerable<T> StatesOf<T>(SystemView view, string kind) =>
        view.Operations.Values.Where(operation => !operation.HasEnded && operation.Job?.Kind == kind).Select(BackupSteps.StateOf<T>);
}
