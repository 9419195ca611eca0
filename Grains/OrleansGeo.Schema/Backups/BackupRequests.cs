namespace OrleansGeo.Schema.Backups;

/// <summary>Begins the operations on backups. Each is checked while its request runs, so most mistakes are errors of the request.</summary>
internal sealed class BackupRequests(GatewayServices core, OperationBegins begins, CatalogCommit commit, BackupCatalog catalog)
{
    private readonly BackupPlanner _backups = new(core, catalog);
    private readonly RestorePlanner _restores = new(core, catalog);

    public Task<CatalogEnd> BackUpAsync(RequestState scope, BackupSpec spec) =>
        BeginAsync(scope, spec.Source.Database, BackupJson.Encode(spec), PlannerOf(scope, spec, schedule: null));

    public Task<CatalogEnd> VerifyAsync(RequestState scope, BackupRef backup) =>
        BeginAsync(scope, string.Empty, RequestIds.Hash($"verify {backup}"), async (_, _) =>
        {
            var (manifest, error) = await catalog.ReadManifestAsync(scope, backup);
            error ??= BackupUses.CheckUsable(core.View, backup.Location, manifest!.Backup);
            return error is null
                ? (new(manifest!.Backup.Database, BackupVerification.Begin(backup.Location, manifest)), null)
                : (null, error);
        });

    public Task<CatalogEnd> DeleteAsync(RequestState scope, BackupRef backup) =>
        BeginAsync(scope, string.Empty, RequestIds.Hash($"delete {backup}"), (_, _) => PlanDeleteAsync(scope, backup));

    public Task<CatalogEnd> RestoreAsync(RequestState scope, RestoreSpec spec) =>
        BeginAsync(scope, spec.Database, BackupJson.Encode(spec), (id, nextId) => _restores.PlanRestoreAsync(scope, spec, id, nextId));

    public Task<CatalogEnd> CopyAsync(RequestState scope, TableRef table, string name, HlcTimestamp? at) => BeginAsync(
        scope, table.Database, RequestIds.Hash($"copy {table} {name} {at}"),
        (id, nextId) => _restores.PlanCopyAsync(scope, table, (name, at), id, nextId));

    public async Task<GeoResult<Listing<BackupInfo>>> ListAsync(RequestState scope, string location)
    {
        var (found, error) = await catalog.FindAsync(scope, location, null);
        return error is not null ? scope.Fail<Listing<BackupInfo>>(error) : scope.Ok(new Listing<BackupInfo>(
            [.. found.Select(static stored => stored.Info).OfType<BackupInfo>().OrderByDescending(static info => info.At)]));
    }

    /// <summary>Returns the planner of a backup.</summary>
    public OperationPlanner PlannerOf(RequestState scope, BackupSpec spec, string? schedule) => async (id, _) =>
    {
        var (job, error) = await _backups.PlanAsync(scope, spec, id, schedule);
        return (job is null ? null : new(spec.Source.Database, job), error);
    };

    private Task<CatalogEnd> BeginAsync(RequestState scope, string database, ImmutableArray<byte> content, OperationPlanner plan) =>
        commit.BeginOperationAsync(scope, database, Convert.ToHexStringLower(content.AsSpan()), id => begins.PlanAsync(scope, id, plan));

    private async Task<(PlannedOperation? Planned, GeoError? Error)> PlanDeleteAsync(RequestState scope, BackupRef backup)
    {
        var (all, error) = await catalog.FindAsync(scope, backup.Location, null);
        var named = all.RemoveAll(stored => !stored.Folder.StartsWith($"{backup.Name}/", StringComparison.Ordinal));
        if (error is not null || named.IsEmpty)
        {
            return (null, error ?? BackupCatalog.NoBackup(backup));
        }

        if (BackupNames.IsUnlisted(named[0].Folder))
        {
            return (null, new(GeoErrorKind.Unprocessable, "location-unusable", named[0].Damage!, "location"));
        }

        if (named.All(static stored => stored.Header?.PartOf is not null))
        {
            return (null, new(
                GeoErrorKind.Unprocessable, "backup-in-use", $"the backup {backup.Name} cannot be deleted: {named[0].Damage}", "backup"));
        }

        named = named.RemoveAll(static stored => stored.Header?.PartOf is not null);
        var needed = BackupUses.Needed(core.View, backup.Location, all, all.Except(named));
        if (named.Any(stored => needed.Contains(stored.Folder)))
        {
            var later = all.FirstOrDefault(stored => stored.Info?.Needs.Contains(backup.Name) == true)?.Info!.Name;
            var reason = later is null ? "an operation uses it; wait for that, or cancel it" : $"{later} is based on it; delete that first";
            return (null, new(GeoErrorKind.Unprocessable, "backup-in-use", $"the backup {backup.Name} is needed: {reason}", "backup"));
        }

        if (BackupUses.MayBeNeeded(named[0], all.Except(named)) is { } doubt)
        {
            return (null, new(GeoErrorKind.Unprocessable, "backup-in-use", doubt, "backup"));
        }

        var job = BackupDeletion.Begin(backup.Location, named, $"delete the backup {backup.Location}/{backup.Name}");
        return (new(named[0].Header?.Database ?? string.Empty, job), null);
    }
}
