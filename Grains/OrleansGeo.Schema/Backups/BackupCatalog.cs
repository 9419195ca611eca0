namespace OrleansGeo.Schema.Backups;

/// <summary>A database and its tables at one moment.</summary>
internal sealed record SchemaAtMoment(HlcTimestamp At, DatabaseRecord Database, ImmutableArray<TableDescriptor> Tables);

/// <summary>Finds what a backup or restore begins with: the schema at a moment, and the backups in a location.</summary>
internal sealed class BackupCatalog(GatewayServices core, CatalogReader reader, TaskSender tasks)
{
    /// <summary>Test builds only: the clock of the called node is the moment, although other nodes may have written later.</summary>
    public const string BugTrustsClock = "backups.trusts-clock";

    /// <summary>Test builds only: a backup has the rows of a draft without its new tables.</summary>
    public const string BugIgnoresDrafts = "drafts.backup-ignores-commit";

    /// <summary>Test builds only: a backup has the rows of a draft without its changes of schemas.</summary>
    public const string BugIgnoresSchemas = "drafts.backup-ignores-schemas";

    /// <summary>
    /// Reads the schema at a given moment, or at one that includes all acknowledged writes to some tables. The view must be up to date.
    /// </summary>
    public async Task<(SchemaAtMoment? Schema, GeoError? Error)> ChooseMomentAsync(
        RequestState scope, string database, ImmutableArray<string> tables, HlcTimestamp? given)
    {
        if (given is { } moment)
        {
            if (moment > core.Host.Clock)
            {
                return (null, FutureTimestamps.OfRead(core.Host, moment, "at"));
            }

            if (Erasure.ErasureRules.CheckPastIsWhole(core.View, database) is { } erasing)
            {
                return (null, erasing);
            }

            return await ReadGivenAsync(scope, database, tables, moment);
        }

        var spans = new List<KeySpan>();
        var dropped = tables.Select(name => DroppedTables.Find(core.View, new(database, name))).OfType<TableRecord>();
        foreach (var table in core.View.Tables.Values.Concat(dropped))
        {
            if (table.Info.Database == database && !UnfinishedTables.IsUnlisted(table.Info.Spec.Name) && IsAmong(table.Info, tables))
            {
                scope.AddTable(table.Info);
                spans.AddRange(IndexSpans.Rows(table.Info, null));
            }
        }

        var (at, unread) = (core.Host.NextTimestamp(), (GeoError?)null);
        var error = await SpansByRange.AskAsync(
            core, scope, PlantedBug.Is(BugTrustsClock) ? [] : spans, static span => new RangeOperation.LatestTimestamp(span), end =>
            {
                at = HlcTimestamp.Later(at, (end.Outcome as RangeOutcome.Found)?.ReadAt ?? at);
                unread ??= end.Outcome is RangeOutcome.Found ? null : CatalogReader.Unexpected(end.Outcome);
            });
        core.Host.TryObserve(at);
        if ((error ?? unread) is { } failed)
        {
            return (null, failed);
        }

        return await ReadSchemaAsync(scope, database, at);
    }

    /// <summary>
    /// Reads the schema at a moment. A node's clock is beyond every record that it uses, so this schema describes all rows of that moment.
    /// </summary>
    public async Task<(SchemaAtMoment? Schema, GeoError? Error)> ReadSchemaAsync(RequestState scope, string database, HlcTimestamp at)
    {
        var key = SystemKeys.Database(database);
        var end = await core.AskAsync(scope, key, new RangeOperation.Get([key], at));
        if (end.Outcome is not RangeOutcome.Found { Values: [var owner] })
        {
            return (null, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        if (owner.Value is null)
        {
            return (null, CatalogReader.NoDatabase(database) with { Detail = $"there was no database {database} at {at}" });
        }

        var (rows, error) = await reader.ScanAsync(scope, SystemKeys.TablesOf(database), at);
        error ??= await AddNewTablesAsync(scope, database, owner.Version, at, rows);
        var tables = rows.Select(row => DraftCommit.DefinitionAt(core.View, SystemRecords.DecodeTable(row.Value, row.Version).Info, at))
            .Where(table => table.Database == database)
            .Where(static table => !UnfinishedTables.IsUnlisted(table.Spec.Name) && !DroppedTables.IsKeptName(table.Spec.Name))
            .OrderBy(static table => table.Spec.Name, StringComparer.Ordinal);
        var record = SystemRecords.DecodeDatabase(owner.Value, owner.Version);
        if (error is null)
        {
            (record, error) = await AddSchemaChangesAsync(scope, record, at);
        }

        return (error is null ? new(at, record, [.. tables]) : null, error);
    }

    /// <summary>Returns the folders of a location, or those of one name together with their manifests. A job gives no scope.</summary>
    public async Task<(ImmutableArray<StoredBackup> Backups, GeoError? Error)> FindAsync(RequestState? scope, string location, string? name)
    {
        if (name is not null && BackupNames.Check(name, "backup") is { } invalid)
        {
            return ([], invalid);
        }

        var result = await tasks.SendAsync(new BackupTask.Find(name) { Location = location }, scope: scope);
        return (result.Backups, ErrorOf(result));
    }

    /// <summary>Returns the notes of a backup. The previous cluster version cannot erase rows, so a note is an error there.</summary>
    public async Task<(ImmutableArray<ErasureNote> Notes, GeoError? Error)> ReadErasuresAsync(
        RequestState scope, string location, string folder)
    {
        var result = await tasks.SendAsync(new BackupTask.ReadErasures(folder) { Location = location }, scope: scope);
        var need = result.Erasures is [_, ..] ? "rows were erased after this backup, and a restore must erase them again"
            : result.Problem == TaskProblem.NoLocation ? "a node with the location must look for erasures in this backup"
            : null;
        if (need is not null && await core.RequireVersionAsync(scope, ClusterVersion.Fourth, need, "backup") is { } early)
        {
            return ([], early);
        }

        return ([.. result.Erasures ?? []], ErrorOf(result));
    }

    /// <summary>Returns the newest valid manifest of the backups with a name. A backup that it needs may be missing.</summary>
    public Task<(BackupManifest? Manifest, GeoError? Error)> ReadManifestAsync(RequestState scope, BackupRef backup) =>
        ReadAsync(scope, backup, null, static stored => stored.Manifest is not null);

    /// <summary>Returns the manifest of a complete backup. If several have its name, that in a given folder, or else the newest.</summary>
    public Task<(BackupManifest? Manifest, GeoError? Error)> ReadBaseAsync(RequestState? scope, BackupRef backup, string? folder = null) =>
        ReadAsync(scope, backup, folder, static stored => stored.Damage is null);

    /// <summary>
    /// Returns null unless the last file of a part of a base is missing. Rules of the storage that delete old files find that one last.
    /// </summary>
    public async Task<GeoError?> CheckFilesAsync(RequestState? scope, BackupRef based, IEnumerable<BackupPart> parts)
    {
        var locations = parts.GroupBy(part => part.Location ?? based.Location);
        var results = await Task.WhenAll(
            locations.Select(some => tasks.SendAsync(new BackupTask.CheckParts([.. some]) { Location = some.Key }, scope: scope)));

        // A request leaves it to the job to wait for the nodes of a location.
        var failed = Array.Find(results, result => (result.Problem, scope) is (TaskProblem.Failed, _) or (TaskProblem.NoLocation, null));
        return failed is not null ? Incomplete(based, failed.Reason)
            : Array.Find(results, static result => result.Problem == TaskProblem.Delayed) is { } delayed ? Unavailable(delayed)
            : null;
    }

    /// <summary>True if a list has the name or a former name of a table. An empty list means all tables.</summary>
    public static bool IsAmong(TableDescriptor table, ImmutableArray<string> names) =>
        names.IsEmpty || table.FormerNames.Append(table.Spec.Name).Any(names.Contains);

    public static GeoError NoBackup(BackupRef backup) =>
        new(GeoErrorKind.NotFound, "backup-not-found", $"there is no backup {backup.Name} in the location {backup.Location}", "backup");

    public static GeoError NoTable(string table, SchemaAtMoment schema) => new(
        GeoErrorKind.NotFound, "table-not-found",
        $"there was no table {DatumText.Quote(table)} in the database {schema.Database.Spec.Name} at {schema.At}", "table");

    // The rows of a draft may have committed at the moment, while the catalog still hid its new tables. Its announcement has written the
    // record of the database.
    private async Task<GeoError?> AddNewTablesAsync(
        RequestState scope, string database, HlcTimestamp databaseVersion, HlcTimestamp at, List<FoundValue> tables)
    {
        var isKnown = core.View.Databases.GetValueOrDefault(database)?.Version >= databaseVersion;
        GeoError? error = null;
        if (!isKnown)
        {
            error = await core.RefreshSystemAsync(scope);
        }

        if (!PlantedBug.Is(BugIgnoresDrafts))
        {
            error ??= await TableWait.AwaitPublicationAsync(core, scope, database);
        }

        if (error is null && DraftCommit.IsAnyBetween(core.View, at) && !PlantedBug.Is(BugIgnoresDrafts))
        {
            (var dropped, error) = await reader.ScanAsync(scope, SystemKeys.DroppedTables, at);
            tables.AddRange(dropped.Where(static row => SystemRecords.DecodeTable(row.Value, row.Version).Info.Hold?.Next is not null));
        }

        return error;
    }

    // Until such a draft is published, only its own record has its changes of schemas and settings.
    private async Task<(DatabaseRecord Database, GeoError? Error)> AddSchemaChangesAsync(
        RequestState scope, DatabaseRecord database, HlcTimestamp at)
    {
        foreach (var (id, _) in core.View.DraftCommits.Where(one => one.Value.IsBetween(at) && !PlantedBug.Is(BugIgnoresSchemas)))
        {
            var end = await core.AskAsync(scope, SystemKeys.Draft(id), new RangeOperation.Get([SystemKeys.Draft(id)], at));
            if (end.Outcome is not RangeOutcome.Found { Values: [var found] })
            {
                return (database, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }

            var draft = found.Value is null ? null : DraftRecord.Decode(found.Value, found.Version);
            database = draft?.DatabaseEdits.ApplyTo(database, draft.Database) ?? database;
        }

        return (database, null);
    }

    // The system range may keep its versions for longer than the tables do.
    private async Task<(SchemaAtMoment? Schema, GeoError? Error)> ReadGivenAsync(
        RequestState scope, string database, ImmutableArray<string> tables, HlcTimestamp at)
    {
        var (schema, error) = await ReadSchemaAsync(scope, database, at);
        var chosen = schema?.Tables.Where(table => IsAmong(table, tables)) ?? [];

        // The setting of a table may have been shorter meanwhile, so the ranges are asked however recent the moment is.
        await SpansByRange.AskAsync(
            core, scope.Fork(scope.Remaining / 2), chosen.SelectMany(static table => IndexSpans.Rows(table, null)),
            span => new RangeOperation.Scan(span, at, false, 1, 1),
            end => error ??= end.Outcome is RangeOutcome.TooOld ? CatalogReader.Unexpected(end.Outcome) : null);
        foreach (var table in error is null ? [] : chosen)
        {
            scope.Whole.SetSubject(core.View.TableOf(table.Id)?.Info ?? table);
        }

        return (error is null ? schema : null, error);
    }

    private static GeoError Incomplete(BackupRef backup, string? reason) =>
        new(GeoErrorKind.Unprocessable, "backup-incomplete", $"the backup {backup.Name} cannot be used: {reason}", "backup");

    private static GeoError? ErrorOf(TaskResult result) => result.Problem switch
    {
        TaskProblem.None => null,
        TaskProblem.NoLocation => new(
            GeoErrorKind.NotFound, "location-not-found", $"{result.Reason}; nodes get their locations with --backup-location", "location"),
        TaskProblem.Delayed => Unavailable(result),
        _ => new(GeoErrorKind.Unprocessable, "location-unusable", result.Reason!, "location"),
    };

    private static GeoError Unavailable(TaskResult result) =>
        new(GeoErrorKind.DeadlineExceeded, "location-unavailable", result.Reason!, RetryAfterMs: 1000);

    private async Task<(BackupManifest? Manifest, GeoError? Error)> ReadAsync(
        RequestState? scope, BackupRef backup, string? folder, Func<StoredBackup, bool> isUsable)
    {
        var (found, error) = await FindAsync(scope, backup.Location, backup.Name);
        found = found.RemoveAll(stored => folder is not null && stored.Folder != folder);
        return error is not null ? (null, error)
            : found.LastOrDefault(isUsable) is { } usable ? (usable.Manifest, null)
            : (null, found.IsEmpty ? NoBackup(backup) : Incomplete(backup, found[^1].Damage));
    }
}
