namespace OrleansGeo.Schema.Backups;

/// <summary>Plans a backup: checks the request, chooses the moment, and divides the rows into parts. The view must be up to date.</summary>
internal sealed class BackupPlanner(GatewayServices core, BackupCatalog catalog)
{
    /// <summary>The most parts in a manifest. The record of an operation lists them all, and is written after each step.</summary>
    public const int PartsMax = 1_000;

    // Several nodes work on a partition with several ranges.
    private const int PartsPerPartition = 4;
    private readonly BackupBases _bases = new(core, catalog);

    public async Task<(JobState? Job, GeoError? Error)> PlanAsync(RequestState scope, BackupSpec spec, string id, string? schedule)
    {
        var ((location, name), source) = (spec.Backup, spec.Source);
        if (!core.View.Databases.TryGetValue(source.Database, out var database))
        {
            return (null, CatalogReader.NoDatabase(source.Database));
        }

        var error = BackupNames.Check(name, "name") ?? CheckRegions(source, database.Spec) ?? await CheckFreeAsync(scope, spec.Backup);
        BackupManifest? based = null;
        if (error is null && spec.Base is not null)
        {
            (based, error) = await catalog.ReadBaseAsync(scope, new(location, spec.Base));
        }

        if (error is not null)
        {
            return (null, error);
        }

        (var schema, error) = await catalog.ChooseMomentAsync(scope, source.Database, source.Tables, spec.At);
        if (schema is null
            || (error = CheckTables(source, schema) ?? (based is null ? null : _bases.Check(location, based, schema))) is not null)
        {
            return (null, error);
        }

        var byIdentity = schema.Tables.ToLookup(static table => table.Identity);
        var tables = ObjectUses.WithNeeded(
            schema.Tables.Where(table => BackupCatalog.IsAmong(table, source.Tables)), identity => byIdentity[identity].FirstOrDefault());
        long[] objects = [.. tables.Where(static one => one.Spec.Kind != RecordKind.Table).Select(static one => one.Id)];
        var header = new BackupHeader(
            BackupHeader.FormatOf(schema.Database.Spec, tables), name, BackupNames.IdOf(schema.At, id), core.View.ClusterId,
            source.Database, schema.At, [], [], schedule, Instance: core.View.InstanceId);
        ImmutableArray<ExportedPart> parts =
            [.. tables.Where(static one => one.Spec.Kind == RecordKind.Table).SelectMany(one => PartsOf(one, database.Spec, spec, header))];
        if (CheckParts(parts, source) is { } refused)
        {
            return (null, refused);
        }

        HashSet<long>? known = null;
        if (based is not null)
        {
            (known, error) = await _bases.ChooseAsync(scope, location, based, parts);
        }

        if (error is not null)
        {
            return (null, error);
        }

        if (based is not null && known is not null)
        {
            header = header with { Needs = based.Backup.Needs.Add(based.Backup.Folder) };
            parts = [.. parts.Select(part => !known.Contains(part.Table) ? part
                : part with { Since = based.Backup.At, Part = part.Part with { Layer = header.Needs.Length } })];
        }

        header = header with { Locations = [.. parts.Select(static part => part.Part.Location).OfType<string>().Distinct()] };
        var what = $"back up {source.Database} as of {schema.At} to {location}/{name}"
            + (header.Needs.IsEmpty || spec.Base is null ? "" : $", based on {spec.Base}");
        var state = new BackupState(location, header, parts, Objects: objects.Length == 0 ? null : objects);
        JobState job = new(BackupJob.Name, what, BackupJson.Encode(state)) { Ranges = parts.Length };
        return (job with { AsOf = schema.At }, null);
    }

    private static GeoError? CheckRegions(BackupSource source, DatabaseSpec database) =>
        source.RegionLocations.Keys.FirstOrDefault(region => !database.Regions.Contains(region)) is not { } unknown ? null : new(
            GeoErrorKind.Unprocessable, "region-not-in-database",
            $"{DatumText.Quote(unknown)} is not a region of the database: {string.Join(", ", database.Regions)}", "regionLocations");

    private static GeoError? CheckTables(BackupSource source, SchemaAtMoment schema) =>
        source.Tables.FirstOrDefault(name => !schema.Tables.Any(table => BackupCatalog.IsAmong(table, [name]))) is { } unknown
            ? BackupCatalog.NoTable(unknown, schema) : null;

    private static GeoError? CheckParts(ImmutableArray<ExportedPart> parts, BackupSource source) =>
        parts.Select(static part => part.Part.Home)
            .FirstOrDefault(home => !home.Within.IsEmpty && !source.RegionLocations.ContainsKey(home.Region)) is { } bound
            ? new(
                GeoErrorKind.Unprocessable, "region-location-needed",
                $"the rows of {bound.Region} must stay in {string.Join(", ", bound.Within)}: name a location there for that region",
                "regionLocations")
        : parts.Length > PartsMax ? new(
            GeoErrorKind.Unprocessable, "too-many-parts",
            $"the backup would have {parts.Length} parts, and the limit is {PartsMax}: back up fewer tables at a time", "tables")
        : null;

    private async Task<GeoError?> CheckFreeAsync(RequestState scope, BackupRef backup)
    {
        var (found, error) = await catalog.FindAsync(scope, backup.Location, backup.Name);
        var isTaken = found.Any(static stored => stored.Header is not null || stored.IsUnavailable);
        return error ?? (!isTaken && !BackupUses.IsWritten(core.View, backup) ? null : new(
            GeoErrorKind.AlreadyExists, "backup-exists", $"the location {backup.Location} has a backup {backup.Name} already", "name"));
    }

    // The rows are where the current records place them, also if the moment is earlier.
    private IEnumerable<ExportedPart> PartsOf(TableDescriptor table, DatabaseSpec database, BackupSpec spec, BackupHeader header)
    {
        foreach (var partition in table.Partitions)
        {
            var home = RowHome.Current(core.View, partition.Id, header.At) ?? RowHome.Of(database, table, partition.Id);
            var location = spec.Source.RegionLocations.GetValueOrDefault(home.Region);
            var part = new BackupPart(partition.Id, home, header.Folder, 0, location == spec.Backup.Location ? null : location);
            var rows = TableKeys.Span(partition.Id, TableKeys.PrimaryIndex);
            Key[] starts = core.Router.TryCover(core.View, rows, out var ranges)
                ? [.. ranges.Chunk(((ranges.Count - 1) / PartsPerPartition) + 1).Select(some => some[0].Span.Intersect(rows).Start)]
                : [rows.Start];
            foreach (var (i, start) in starts.Index())
            {
                yield return new(table.Id, part, start.Array, (i + 1 < starts.Length ? starts[i + 1] : rows.End).Array, new());
            }
        }
    }
}
