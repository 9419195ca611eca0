namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Plans restores and copies of tables: the records of the new tables and their ranges, and the passes in which their rows are written. The
/// view must be up to date.
/// </summary>
internal sealed class RestorePlanner(GatewayServices core, BackupCatalog catalog)
{
    /// <summary>Test builds only: the deletions and rows of a layer are written together, although regions become one.</summary>
    public const string BugMixesDeletions = "backups.mixes-deletions";

    private const int IndexPass = int.MaxValue;
    private readonly PlacementPlanner _placement = new(core);

    // Returns the parts that write the rows of a partition of the original. The pattern names their target.
    private delegate IEnumerable<RestoredPart> PartsOf(TablePartition original, RestoredPart pattern, bool isShared);

    public async Task<(PlannedOperation? Planned, GeoError? Error)> PlanRestoreAsync(
        RequestState scope, RestoreSpec spec, string id, long nextId)
    {
        var (manifest, error) = await catalog.ReadManifestAsync(scope, spec.Backup);
        if (manifest is null || (error = Check(spec, manifest)) is not null)
        {
            return (null, error);
        }

        var (regions, before) = (new RegionMapping(spec.Regions), manifest.DecodeDatabase().Spec);
        var existing = core.View.Databases.GetValueOrDefault(spec.Database);
        var restored = DatabaseSchemas.As(regions.Map(before), spec.Tables.IsEmpty ? before : null);
        var database = existing ?? new(nextId, restored with { Name = spec.Database }, HlcTimestamp.Zero);
        if (existing is null
            && CatalogRules.Check(database.Spec, core.View.Nodes.Values.Select(static node => node.Region).ToHashSet()) is { } invalid)
        {
            return (null, invalid with { Detail = $"{invalid.Detail}; map the regions of the backup, or create the database first" });
        }

        if (await DefinitionErrors.CheckCommentAsync(core, scope, database.Spec.Comment) is { } early)
        {
            return (null, early);
        }

        var isSame = !manifest.Backup.IsForeign(core.View) && existing?.Id == manifest.DecodeDatabase().Id;
        var saved = manifest.Tables.Select(static table => (Entry: table, Record: table.DecodeTable())).ToList();
        var uses = new RestoredUses(core.View, database.Spec, saved.Select(static one => one.Record), isSame);
        var plan = new Plan(id, database, existing is null, nextId, regions, before.Regions, uses)
        {
            Schemas = restored.Schemas.SequenceEqual(DatabaseSpec.FirstSchemas) ? null : [.. restored.Schemas],
            IsSameDatabase = isSame,
            Continued = manifest.Backup.Database == spec.Database && core.View.Version >= ClusterVersion.Fourth ? manifest.Backup : null,
        };
        var entries = saved.ToDictionary(static one => one.Record.Id, static one => one.Entry);
        var chosen = saved.Where(one => spec.Tables.IsEmpty || spec.Tables.ContainsKey(one.Entry.Name)).Select(static one => one.Record);
        foreach (var record in Complete(plan, [.. chosen], one => NameOf(one) != entries[one.Id].Name, out error))
        {
            var table = entries[record.Id];
            var original = WithRows(record, partition => table.Parts.Any(part => part.Partition == partition && part.Rows > 0));
            var name = NameOf(record);
            plan.Sequences.AddRange((table.Sequences ?? []).Select(one => one with { Table = plan.Tables.Count }));
            error ??= await AddAsync(scope, plan, original, name, HomesOf(manifest, table, regions), (partition, pattern, isShared) =>
                table.Parts.Where(part => part.Partition == partition.Id).SelectMany(part => Passes(part, pattern, isShared)));
        }

        error ??= uses.Check(plan.Records) ?? await AddErasuresAsync(scope, plan, spec.Backup.Location, manifest);

        var what = $"restore the backup {spec.Backup.Location}/{spec.Backup.Name} into {spec.Database}";
        return error is null
            ? (plan.Finish(RestoreJob.Restore, what, manifest.Backup.At, spec.Backup.Location, manifest.Backup.Folder), null)
            : (null, error);

        string NameOf(TableDescriptor record) => spec.Tables.GetValueOrDefault(entries[record.Id].Name, entries[record.Id].Name);
    }

    public async Task<(PlannedOperation? Planned, GeoError? Error)> PlanCopyAsync(
        RequestState scope, TableRef name, (string Name, HlcTimestamp? At) copy, string id, long nextId)
    {
        if (!core.View.Databases.TryGetValue(name.Database, out var database))
        {
            return (null, CatalogReader.NoDatabase(name.Database));
        }

        var (schema, error) = await catalog.ChooseMomentAsync(scope, name.Database, [name.Table], copy.At);
        if (schema is null)
        {
            return (null, error);
        }

        // The name means the table of that moment. If there was none, the table of today may have had another name then.
        // A dropped table is in no schema after its drop, and no longer changes.
        var dropped = DroppedTables.Find(core.View, name);
        var current = (dropped ?? core.View.FindTable(name))?.Info.Identity;
        if ((schema.Tables.FirstOrDefault(table => BackupCatalog.IsAmong(table, [name.Table]))
            ?? schema.Tables.FirstOrDefault(table => table.Identity == current)
            ?? (dropped is not null && DroppedTables.DroppedAt(dropped) <= schema.At ? dropped.Info : null))
            is not { } original)
        {
            return (null, BackupCatalog.NoTable(name.Table, schema));
        }

        Func<long, TableDescriptor?> findFormer = identity => schema.Tables.FirstOrDefault(one => one.Identity == identity);
        if (ReferenceEquals(original, dropped?.Info))
        {
            (findFormer, error) = await UsedObjects.ReadBeforeDropAsync(core, scope, dropped);
        }

        (original, var leaving) = KeptAtHome(WithRows(original, static _ => true), database.Spec);
        error ??= leaving;

        // A copy is one table, so it gets only objects that the database has.
        var uses = new RestoredUses(core.View, database.Spec, saved: [], isSameDatabase: true);
        var plan = new Plan(id, database, false, nextId, RegionMapping.None, database.Spec.Regions, uses)
        {
            SequencesOf = SavedSequences.HasAny(original) ? original.Id : null,
            IsSameDatabase = true,
        };
        var outdated = IndexedFunctions.FindOutdated(original.Spec, findFormer, ObjectGraph.Of(core.View, name.Database).FindRecord);
        var detached = plan.LeftOut.Detach(original, along: [], findFormer);
        original = uses.Complete([plan.LeftOut.RemoveIndexes(detached, outdated)], plan.LeftOut)[0];
        error ??= RowlessObjects.CheckIsTable(original.Spec) ?? await AddAsync(
            scope, plan, original, copy.Name, [], (partition, pattern, _) => [pattern with { Original = partition.Id }]);
        error ??= uses.Check(plan.Records);
        if (error is not null)
        {
            return (null, error);
        }

        var planned = plan.Finish(RestoreJob.Copy, $"copy {name.Table} as of {schema.At} to {copy.Name}", schema.At);
        return (planned with { Table = name.Table, Job = planned.Job with { AsOf = schema.At } }, null);
    }

    private async Task<GeoError?> AddErasuresAsync(RequestState scope, Plan plan, string location, BackupManifest manifest)
    {
        var (notes, unread) = await catalog.ReadErasuresAsync(scope, location, manifest.Backup.Folder);
        var (states, refusal) = RestoredErasures.Plan(notes, manifest, plan.Records);
        plan.Erasures.AddRange(states);
        return unread ?? refusal;
    }

    // Under its own name a table is for use, so it must not lose an index. Under another name it is a copy.
    private static List<TableDescriptor> Complete(
        Plan plan, List<TableDescriptor> chosen, Func<TableDescriptor, bool> isCopy, out GeoError? error)
    {
        var along = chosen.Select(static one => one.Identity).ToHashSet();
        var copies = chosen.Where(isCopy).Select(static one => one.Identity).ToHashSet();
        var detached = chosen.ConvertAll(one =>
            isCopy(one) ? plan.LeftOut.Detach(one, along, plan.Uses.FindSaved, plan.Uses.ShowsOnly(one, copies)) : one);
        var records = plan.Uses.Complete(detached, plan.LeftOut);
        error = records.Where(one => !isCopy(one))
            .SelectMany(plan.Uses.FindOutdatedIndexes, static (one, index) => IndexedFunctions.Refusal(one.Spec, index)).FirstOrDefault();
        return records.ConvertAll(one => plan.LeftOut.RemoveIndexes(one, plan.Uses.FindOutdatedIndexes(one)));
    }

    // A partition without a region was emptied when its table stopped being regional by row.
    private static TableDescriptor WithRows(TableDescriptor table, Func<long, bool> mayHaveRows) =>
        table with { Partitions = table.Partitions.RemoveAll(partition => partition.Region.Length == 0 || !mayHaveRows(partition.Id)) };

    // A row that moved is deleted in one partition and written in another. If these become one, the deletion must come first.
    private static IEnumerable<RestoredPart> Passes(BackupPart part, RestoredPart pattern, bool isShared)
    {
        var all = pattern with { Pass = 2 * part.Layer, Location = part.Location, Folder = part.Folder, Progress = new(part.LastFile) };
        return part.Layer == 0 || !isShared || PlantedBug.Is(BugMixesDeletions) ? [all]
            : [all with { Pass = all.Pass - 1, Kinds = RowKinds.Deletions }, all with { Kinds = RowKinds.Rows }];
    }

    // The locality that a table had at the moment of a copy may let its rows leave the regions to which they are bound now.
    private (TableDescriptor Table, GeoError? Error) KeptAtHome(TableDescriptor original, DatabaseSpec database)
    {
        var left = original.Partitions.Select(partition => RowHome.Current(core.View, original, partition.Id) is { } home
            && !home.Allows(RowHome.Of(database, original, partition.Id)) ? home : null).FirstOrDefault(static home => home is not null);
        if (left is null || original.Spec.Locality is TableLocality.RegionalByRow)
        {
            return (original, left is null ? null : new(
                GeoErrorKind.Unprocessable, "rows-leave-region",
                $"the rows of the table {original.Spec.Name} must stay in {string.Join(", ", left.Within)}, but at that moment it was "
                + "regional by row; export it as of that moment, and import the rows into another table", "at"));
        }

        var now = DroppedTables.FitTo(database, TableSuccession.TodayOf(core.View, original)!).Spec;
        var locality = now.Locality as TableLocality.Regional ?? new(left.Region);
        return (original with { Spec = original.Spec with { Locality = locality, Survive = now.Survive, Failover = now.Failover } }, null);
    }

    // Returns the parts of a table, and each again with its current home if this cluster still has the table. Mapping the region of either
    // home allows the rows to leave.
    private ImmutableArray<BackupPart> HomesOf(BackupManifest manifest, ManifestTable table, RegionMapping regions)
    {
        var original = table.DecodeTable();
        var isHere = !manifest.Backup.IsForeign(core.View)
            && core.View.Databases.GetValueOrDefault(manifest.Backup.Database)?.Id == manifest.DecodeDatabase().Id
            && TableSuccession.TodayOf(core.View, original)?.Database == manifest.Backup.Database;
        return !isHere ? table.Parts : table.Parts.AddRange(table.Parts.Select(part =>
            RowHome.Current(core.View, original, part.Partition, manifest.Backup.At) is { } home && !regions.Names(home.Region)
                ? part with { Home = part.Home with { Within = home.Within } } : part));
    }

    private GeoError? Check(RestoreSpec spec, BackupManifest manifest)
    {
        var database = manifest.DecodeDatabase().Spec;
        var tables = manifest.Tables.Select(static table => table.Name);
        var regions = database.Regions.Append(database.WitnessRegion)
            .Concat(manifest.Tables.SelectMany(static table => table.DecodeTable().Partitions)
                .Select(static partition => partition.Region));
        return CatalogRules.CheckName(spec.Database, "database", NameKind.Database)
            ?? BackupUses.CheckUsable(core.View, spec.Backup.Location, manifest.Backup)
            ?? (spec.Tables.Keys.Except(tables).FirstOrDefault() is { } table ? Missing("table", table, tables)
            : spec.Regions.Keys.Except(regions).FirstOrDefault() is { } region ? Missing("region", region, database.Regions)
            : null);

        static GeoError Missing(string kind, string name, IEnumerable<string> known) => new(
            GeoErrorKind.Unprocessable, $"{kind}-not-in-backup",
            $"the backup has no {kind} {DatumText.Quote(name)}; it has {string.Join(", ", known)}", $"{kind}s");
    }

    private async Task<GeoError?> AddAsync(
        RequestState scope, Plan plan, TableDescriptor original, string name, ImmutableArray<BackupPart> stored, PartsOf partsOf)
    {
        var database = plan.Database.Spec;
        if (core.View.FindTable(new(database.Name, name)) is not null || plan.Tables.Contains(name))
        {
            return new(
                GeoErrorKind.AlreadyExists, "table-exists", $"the table {name} exists already in the database {database.Name}", "name");
        }

        if ((RestoredTables.Check(original, name, database, plan.Regions, plan.RegionsBefore)
            ?? TableNames.CheckSchema(database.Schemas.Add(QualifiedNames.SchemaOf(original.Spec.Name)), new(database.Name, name))
            ?? KeepVersionsRules.Check(original.Spec.KeepVersions)
            ?? await DefinitionErrors.CheckVersionAsync(core, scope, original.Spec with { Name = name })) is { } refused)
        {
            return refused;
        }

        var position = plan.Tables.Count;
        var table = RestoredTables.Create(original, UnfinishedTables.Name(plan.Id, position), database, plan.Regions, ref plan.NextId);
        table = TableGoals.Raise(core.View, database, table) with { Origins = plan.OriginsOf(original, name) };
        if (RestoredTables.CheckHomes(original, stored, table, database, plan.Regions) is { } leaving)
        {
            return leaving;
        }

        plan.LeftOut.NoteGoal(original, table);
        plan.Tables.Add(name);
        plan.Records.Add(new(original, table, name));
        var sources = original.Partitions.ToLookup(partition => RestoredTables.PartitionFor(table, partition, plan.Regions));
        foreach (var partition in table.Partitions)
        {
            var (placed, unplaced) = await _placement.PlaceNewAsync(
                scope, TableNeeds.Of(database, table, partition.Id)!, "regions");
            if (placed is null)
            {
                return unplaced;
            }

            var range = CatalogChanges.NewRange(new(plan.NextId++), table, partition, placed);
            plan.Writes.Add(new(WriteKind.Put, SystemKeys.Range(range.Id), range.Encode(), Precondition.Absent));
            var pattern = new RestoredPart(position, partition.Id, 0, new());
            plan.Parts.AddRange(sources[partition.Id].SelectMany(source => partsOf(source, pattern, sources[partition.Id].Count() > 1)));
            if (!table.Spec.Indexes.IsEmpty && sources.Contains(partition.Id))
            {
                plan.Parts.Add(pattern with { Pass = IndexPass });
            }
        }

        return null;
    }

    private sealed record Plan(
        string Id, DatabaseRecord Database, bool IsNew, long FirstId, RegionMapping Regions, ImmutableArray<string> RegionsBefore,
        RestoredUses Uses)
    {
        public long NextId = FirstId + (IsNew ? 1 : 0);

        public List<string> Tables { get; } = [];

        public List<RestoredTable> Records { get; } = [];

        public List<RestoredPart> Parts { get; } = [];

        public List<KeyWrite> Writes { get; } = [];

        public List<SavedSequence> Sequences { get; } = [];

        public List<byte[]> Erasures { get; } = [];

        public LeftOutParts LeftOut { get; } = new();

        public long? SequencesOf { get; init; }

        public string[]? Schemas { get; init; }

        public bool IsSameDatabase { get; init; }

        /// <summary>The backup, if its database has the same name, and the cluster can store origins.</summary>
        public BackupHeader? Continued { get; init; }

        // A table under another name is a copy. An erasure in it must not change the backups of the original.
        public ImmutableArray<TableOrigin> OriginsOf(TableDescriptor original, string name) =>
            Continued is null || name != original.Spec.Name || original.Spec.Kind != RecordKind.Table ? []
            : [.. TableOrigin.LineOf(original, Continued.Instance, Continued.At).Take(TableOrigin.CountMax)];

        public PlannedOperation Finish(string kind, string what, HlcTimestamp at, string? location = null, string? folder = null)
        {
            long[]? originals = folder is null ? [.. Parts.Select(static part => part.Original).OfType<long>()] : null;
            var (tables, lostKeys) = RestoredForeignKeys.Link(RestoredSequences.Link(Uses.Link(Records), IsSameDatabase), Regions);
            var state = new RestoreState(
                at, [.. Tables], [.. Parts], location, folder, IsNew ? Database.Id : null, originals,
                Sequences.Count == 0 ? null : [.. Sequences], SequencesOf, Schemas, Uses.HashOfFunctions(tables),
                Erasures.Count == 0 ? null : [.. Erasures]);
            var owner = CatalogChanges.Touch(Database);
            var records = tables.Select(static table => new KeyWrite(
                WriteKind.Put, SystemKeys.Table(table.Database, table.Spec.Name), SystemRecords.Encode(table), Precondition.Absent));
            what += LeftOut.Describe(lostKeys);
            return new(Database.Spec.Name, new(kind, what, BackupJson.Encode(state)) { Ranges = Parts.Count })
            {
                Writes = [IsNew ? owner with { Precondition = Precondition.Absent } : owner, .. records, .. Writes],
                Ids = NextId - FirstId,
            };
        }
    }
}
