namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Decides which tables of a backup are written as changes since a base. That is right only if the base shows an earlier state of this
/// very cluster. Equal ids do not prove this: a cluster that is installed again, or reset to snapshots of its disks, gives them out again.
/// </summary>
internal sealed class BackupBases(GatewayServices core, BackupCatalog catalog)
{
    /// <summary>Test builds only: a backup is a base although the cluster has no record of its operation.</summary>
    public const string BugTrustsIds = "backups.trusts-ids";

    // The first versions of an operation after the moment of its backup. More than one, because an id can follow from an idempotency key.
    private const int VersionsMax = 4;

    /// <summary>Returns null unless a backup must be refused as the base for a schema.</summary>
    public GeoError? Check(string location, BackupManifest based, SchemaAtMoment schema) =>
        based.Backup.IsForeign(core.View)
            ? Unsuitable($"another cluster, or an earlier installation of this one, has written {based.Backup.Name}; write a full backup")
        : based.DecodeDatabase().Id != schema.Database.Id || based.Backup.At >= schema.At
            ? Unsuitable($"{based.Backup.Name} is not an earlier backup of this database")
        : BackupUses.CheckUsable(core.View, location, based.Backup);

    /// <summary>Returns the ids of the tables whose parts need only the changes since a base; null if the backup must be full.</summary>
    public async Task<(HashSet<long>? Tables, GeoError? Error)> ChooseAsync(
        RequestState scope, string location, BackupManifest based, ImmutableArray<ExportedPart> parts)
    {
        // A chain without instances may begin in another installation, so it ends once new backups have them. A recovery from a lost
        // quorum can lose rows without leaving deletions, so the changes since an earlier backup are not known.
        if (based.Backup.Instance != core.View.InstanceId
            || based.Tables.Sum(static table => table.Parts.Length) + parts.Length > BackupPlanner.PartsMax
            || core.View.QuorumRecoveries.Values.Any(recovery => recovery.At >= based.Backup.At))
        {
            return (null, null);
        }

        var (isOwn, error) = await HasBegunAsync(scope, based.Backup);
        if (!isOwn && !PlantedBug.Is(BugTrustsIds))
        {
            return (null, error);
        }

        (var erased, error) = await FindErasedAsync(scope, location, based.Backup);
        if (erased is null)
        {
            return (null, error);
        }

        // A restore reads all files of a partition in its last home, where the location of an earlier home may be missing.
        var current = parts.ToLookup(static one => one.Part.Partition, static one => one.Part);
        var ids = parts.Select(static one => one.Table).Except(erased).ToHashSet();
        var known = based.Tables.Select(static table => (table.DecodeTable().Id, table.Parts)).Where(table => ids.Contains(table.Id)
            && table.Parts.All(part => current[part.Partition].All(now => now.Home.IsSame(part.Home) && now.Location == part.Location)))
            .ToArray();
        error = await catalog.CheckFilesAsync(scope, new(location, based.Backup.Name), known.SelectMany(static table => table.Parts));
        return (error is null ? [.. known.Select(static table => table.Id)] : null, error);
    }

    private static GeoError Unsuitable(string detail) => new(GeoErrorKind.Unprocessable, "unsuitable-base", detail, "base");

    // A table with erased rows is written in full, so that the new backup needs no file that has them. Returns null if the notes of the
    // base cannot be read.
    private async Task<(long[]? Tables, GeoError? Error)> FindErasedAsync(RequestState scope, string location, BackupHeader based)
    {
        if (core.View.Version < ClusterVersion.Fourth)
        {
            return ([], null);
        }

        // An erasure writes its notes only at its end.
        long[] running = [.. Erasure.ErasureRules.FindErasedSince(core.View, based.At)];
        var (notes, error) = await catalog.ReadErasuresAsync(scope, location, based.Folder);
        return error is not null ? (null, BackupSteps.IsTemporary(error) ? error : null)
            : ([.. running, .. notes.SelectMany(static note => note.Tables).Select(static table => table.Id)], null);
    }

    // The system range keeps the versions of an operation as long as other ranges keep the changes of rows.
    private async Task<(bool IsOwn, GeoError? Error)> HasBegunAsync(RequestState scope, BackupHeader backup)
    {
        var key = SystemKeys.Operation(BackupNames.OperationOf(backup.Folder));
        var scan = new RangeOperation.Scan(KeySpan.Of(key), core.Host.Clock, false, VersionsMax, GeoLimits.PageBytesMax)
        {
            ChangesAfter = backup.At,
        };
        var end = await core.AskAsync(scope, key, scan);
        if (end.Outcome is not RangeOutcome.Scanned scanned)
        {
            var error = end.Error ?? CatalogReader.Unexpected(end.Outcome);
            return (false, error.Kind == GeoErrorKind.TooOld ? null : error);
        }

        var begun = scanned.Rows.Where(static row => row.Value is not null)
            .Select(static row => OperationRecord.Decode(row.Value, row.Version))
            .Where(static operation => operation.Job?.Kind == BackupJob.Name).Select(BackupSteps.StateOf<BackupState>);
        return (begun.Any(state => (state.Header.Folder, state.Header.At) == (backup.Folder, backup.At)), null);
    }
}
