using OrleansGeo.Consensus;
using OrleansGeo.Placement;
using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>
/// Creates databases, and creates, changes and drops tables. Every change of a table also writes the record of its database, so that it
/// conflicts with a concurrent drop of the database. The same write advances the counter that ids come from. So no id is used twice, and a
/// rejected change uses up none.
/// </summary>
internal sealed class CatalogChanges(GatewayServices core, CatalogCommit commit, SchemaFences fences)
{
    private readonly PlacementPlanner _planner = new(core);
    private readonly RangeIdPool _rangeIds = new(core.Host.Time);

    public async Task<GeoResult<DatabaseInfo>> CreateDatabaseAsync(RequestState scope, DatabaseSpec spec)
    {
        // A node that has just joined may not know the others yet.
        GeoError? late = null;
        if (!spec.Regions.IsDefault && !Regions().IsSupersetOf(spec.Regions))
        {
            late = await core.RefreshSystemAsync(scope);
        }

        var refusal = late ?? CatalogRules.Check(spec, Regions()) ?? PlacementRules.CheckWitness(null, spec)
            ?? (await _planner.PlaceNewAsync(scope, RangeNeeds.Of(spec, spec.PrimaryRegion, spec.Survive), "survive")).Error;
        if (refusal is { } invalid)
        {
            return scope.Fail<DatabaseInfo>(invalid);
        }

        var anchor = SystemKeys.Database(spec.Name);
        var body = Hash('D', OldRecords.HashInputOf(spec));
        var request = new CatalogRequest(spec.Name, anchor, scope.Options.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, [anchor, SystemKeys.NextId], found =>
        {
            if (found[0].Value is not null)
            {
                return (null, new(GeoErrorKind.AlreadyExists, "database-exists", $"the database {spec.Name} exists already", "name"));
            }

            var id = NextId(found[1]);
            return (new(
                [
                    new(WriteKind.Put, anchor, SystemRecords.Encode(id, spec), Precondition.Absent),
                    Counter(found[1], id + 1),
                ]), null);
        });
        return end.Error is { } failed
            ? scope.Fail<DatabaseInfo>(failed)
            : scope.Ok(Info(SystemRecords.DecodeDatabase(end.Record, end.Version)));
    }

    public async Task<GeoResult<TableDescriptor>> CreateTableAsync(RequestState scope, string database, TableSpec spec)
    {
        var anchor = SystemKeys.Table(database, spec.Name);
        var body = RequestIds.Hash($"create table {database} {Describe(spec)}");
        Key[] keys = [anchor, SystemKeys.Database(database), SystemKeys.NextId, SystemKeys.FormerTableName(database, spec.Name)];
        var end = await commit.RunAsync(
            scope, new(database, anchor, scope.Options.IdempotencyKey, body), keys, found => PlanTableAsync(scope, database, spec, found));
        if (end.Error is { } failed)
        {
            return scope.Fail<TableDescriptor>(failed);
        }

        var table = SystemRecords.DecodeTable(end.Record, end.Version).Info;

        // A repeated request may come after its table, or some partitions of it, were removed.
        var partitions = table.Partitions.Where(partition => core.View.TableOf(partition.Id) is not null);
        Key[] prefixes = [.. partitions.Select(static partition => TableKeys.Prefix(partition.Id)).Where(MayHaveLeaseholder)];
        GeoError? unread = null;
        var error = await KeysByRange.AskAsync(
            core, scope, prefixes, static _ => new RangeOperation.Get([], null),
            (_, first) => unread ??= first.Outcome is RangeOutcome.Found ? null : first.Error ?? CatalogReader.Unexpected(first.Outcome));
        if ((error ?? unread) is { } late)
        {
            return scope.Fail<TableDescriptor>(
                CatalogCommit.Unconfirmed($"the table was created, but some of its ranges have no leaseholder yet: {late.Detail}"));
        }

        return scope.Ok(await ForeignKeyValidations.AwaitAsync(core, scope, table));
    }

    // A range that lacks most of its voters gets a leaseholder when they return. Do not wait for it: its table exists already.
    private bool MayHaveLeaseholder(Key prefix) =>
        core.Router.Find(core.View, prefix) is not { } range || core.Availability.LossOf(range.Configuration) == RangeLoss.None;

    public async Task<GeoResult<TableDescriptor>> ChangeTableAsync(RequestState scope, TableRef name, TableChange change)
    {
        var anchor = SystemKeys.Table(name.Database, name.Table);
        var added = change.AddColumns.IsDefault ? [] : change.AddColumns;
        var names = RequestIds.Names(name.Database, name.Table);
        var body = RequestIds.Hash($"change table {names} {string.Join(';', added.Select(Describe))}");
        var end = await commit.RunAsync(scope, new(name.Database, anchor, scope.Options.IdempotencyKey, body), [anchor], async found =>
        {
            if (found[0].Value is not { } bytes)
            {
                return (null, CatalogReader.NoTable(name));
            }

            var table = SystemRecords.DecodeTable(bytes, found[0].Version);
            var changed = table.Info;
            var inputs = new DefaultInputs(core.Host.WallTime, scope.Options.Region ?? core.Host.Self.Region, 0);
            var invalid = UnfinishedTables.Check(name) ?? RowlessObjects.CheckIsTable(changed.Spec)
                ?? TableEdits.TryAddColumns(change, inputs, ref changed)
                ?? await DefinitionErrors.CheckVersionAsync(core, scope, changed.Spec);
            return invalid is not null ? (null, invalid) : (new([IndexRequests.Write(table, changed)]), null);
        });
        if (end.Error is null)
        {
            await fences.AwaitUnusedAsync(scope, SystemRecords.DecodeTable(end.Record, end.Version).Info, SchemaFences.PatienceOf(scope));
        }

        return await fences.AnswerAsync(scope, end);
    }

    /// <summary>Drops a table. Unless it is purged, it is kept for a time in which it can be read and brought back.</summary>
    public async Task<GeoResult<TableDescriptor>> DropTableAsync(RequestState scope, TableRef name, bool purge = false)
    {
        var (anchor, owner) = (SystemKeys.Table(name.Database, name.Table), SystemKeys.Database(name.Database));
        var body = RequestIds.Hash($"{(purge ? "purge" : "drop")} table {RequestIds.Names(name.Database, name.Table)}");
        var request = new CatalogRequest(name.Database, anchor, scope.Options.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, [anchor, owner], async found =>
        {
            if (found[0].Value is not { } bytes || AdvisoryTable.IsName(name.Table) || TemporaryNames.IsTable(name.Table)
                || !MayDrop(scope, SystemRecords.DecodeTable(bytes, found[0].Version).Info.Id))
            {
                return (null, found[1].Value is null ? CatalogReader.NoDatabase(name.Database) : CatalogReader.NoTable(name));
            }

            var table = SystemRecords.DecodeTable(bytes, found[0].Version).Info;
            GeoError? refusal;
            if (SequenceObjects.Is(table.Spec))
            {
                refusal = await core.RefreshSystemAsync(scope) ?? TableEdits.CheckNoUsedSequence(core.View, table);
            }
            else
            {
                refusal = RowlessObjects.CheckIsTable(table.Spec);
            }

            if (purge)
            {
                refusal ??= await CheckPurgeAsync(scope, name, found[0].Version);
            }

            if (refusal is not null)
            {
                return (null, refusal);
            }

            // The ranges are removed after the transactions that began in them have finished: see DroppedTableCleanup.
            var dropped = purge || UnfinishedTables.IsName(name.Table) ? table : DroppedTables.KeptWithFormerNames(table);
            if (scope.Options.RemovedForeignKeys is [_, ..] keys)
            {
                dropped = dropped with { RemovedForeignKeys = [.. keys] };
            }

            return (new(
            [
                new(WriteKind.Delete, anchor, ReadOnlyMemory<byte>.Empty, Precondition.VersionIs(found[0].Version)),
                Touch(owner, found[1]),
                new(WriteKind.Put, SystemKeys.Dropped(table.Id), SystemRecords.Encode(dropped), Precondition.Absent),
                .. TableNames.Release(core.View, table, table.FormerNames),
            ]), null);
        });
        return end.Error is { } failed
            ? scope.Fail<TableDescriptor>(failed)
            : scope.Ok(SystemRecords.DecodeTable(end.Record, end.Version).Info);
    }

    /// <summary>False if the request is for an earlier database, table or index of the same name.</summary>
    internal static bool MayDrop(RequestState scope, long id) => (scope.Options.DroppedId ?? id) == id;

    // A purge cannot be undone, so its name must have one meaning. A view that has the table also has the earlier drops of its name.
    private async Task<GeoError?> CheckPurgeAsync(RequestState scope, TableRef name, HlcTimestamp version)
    {
        if (core.View.FindTable(name)?.Version != version && await core.RefreshSystemAsync(scope) is { } late)
        {
            return late;
        }

        var kept = DroppedTables.KeptIn(core.View, name.Database).Where(static table => table.Info.Successor == 0)
            .Select(static table => table.Info.Spec.Name).FirstOrDefault(one => DroppedTables.PlainName(one) == name.Table);
        return kept is null ? null : new(
            GeoErrorKind.Conflict, "ambiguous-table",
            $"{name.Table} names a table in use and a dropped one: purge {kept} to remove the dropped table, or first drop the one in use",
            "table", Facts: ImmutableSortedDictionary<string, string>.Empty.Add("readAs", kept));
    }

    /// <summary>Returns an id for the new range of a split, or the reason why there is none.</summary>
    public async Task<(long Id, GeoError? Error)> AllocateIdAsync(RequestState scope)
    {
        GeoError? error = null;
        var id = await _rangeIds.TakeAsync(async count =>
        {
            (var first, error) = await AllocateIdsAsync(scope, commit, count);
            return error is null ? first : null;
        });
        return (id?.Value ?? 0, error);
    }

    /// <summary>Allocates consecutive ids, and returns the first.</summary>
    public static async Task<(long First, GeoError? Error)> AllocateIdsAsync(RequestState scope, CatalogCommit commit, long count)
    {
        long id = 0;
        var request = new CatalogRequest(string.Empty, SystemKeys.NextId, null, RequestIds.Hash("allocate id"), Everywhere: false);
        var end = await commit.RunAsync(scope, request, [SystemKeys.NextId], found =>
        {
            id = NextId(found[0]);
            return (new([Counter(found[0], id + count)]), null);
        });
        return (id, end.Error);
    }

    /// <summary>Returns the public description of a database.</summary>
    public DatabaseInfo Info(DatabaseRecord database) => new(
        database.Id, database.Spec,
        [.. core.View.ListedTablesOf(database.Spec.Name).Select(static table => table.Info.Spec.Name)]);

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanTableAsync(
        RequestState scope, string database, TableSpec spec, ImmutableArray<FoundValue> found)
    {
        if (found[1].Value is not { } bytes)
        {
            return (null, CatalogReader.NoDatabase(database));
        }

        var owner = SystemRecords.DecodeDatabase(bytes, found[1].Version).Spec;
        if ((CatalogRules.Check(spec, owner, out var normal) ?? KeepVersionsRules.Check(spec.KeepVersions)
            ?? await DefinitionErrors.CheckVersionAsync(core, scope, normal)) is { } invalid)
        {
            return (null, invalid);
        }

        TableRef name = new(database, spec.Name);
        var noSchema = AdvisoryTable.IsName(spec.Name) ? null : TableNames.CheckSchema(owner.Schemas, name);
        if ((noSchema ?? TableNames.CheckFree(name, found[0], found[3])) is { } taken)
        {
            return (null, taken);
        }

        var next = NextId(found[2]);
        var created = TableGoals.Raise(core.View, owner, TableEdits.Create(owner, normal, ref next));
        var (table, validation) = ForeignKeyValidations.OfNew(core, scope, created);
        var writes = ImmutableArray.CreateBuilder<KeyWrite>();
        writes.Add(new(WriteKind.Put, found[0].Key, SystemRecords.Encode(table), Precondition.Absent));
        writes.AddRange(validation);
        writes.Add(Touch(SystemKeys.Database(database), found[1]));
        foreach (var partition in table.Partitions)
        {
            var (placed, refused) = await _planner.PlaceNewAsync(scope, TableNeeds.Of(owner, table, partition.Region), "survive");
            if (placed is null)
            {
                return (null, refused);
            }

            var range = NewRange(new(next++), table, partition, placed);
            writes.Add(new(WriteKind.Put, SystemKeys.Range(range.Id), range.Encode(), Precondition.Absent));
        }

        writes.Add(Counter(found[2], next));
        return (new(writes.ToImmutable()), null);
    }

    // The partition of the home region has the id of the table. So its rows stay where they are if the table changes its locality later.
    internal static TableDescriptor NewTable(long id, DatabaseSpec database, TableSpec spec)
    {
        var home = (spec.Locality as TableLocality.Regional)?.Region ?? database.PrimaryRegion;
        var table = new TableDescriptor(
            id, database.Name, spec, [.. Enumerable.Range(1, spec.Columns.Length)], 1, home, spec.Survive ?? database.Survive);
        return spec.Locality is not TableLocality.RegionalByRow ? table : table with
        {
            Partitions = [.. database.Regions.OrderBy(region => region != home).Select((region, i) => new TablePartition(id + i, region))],
        };
    }

    internal static RangeDescriptor NewRange(
        RangeId id, TableDescriptor table, TablePartition partition, PlacementResult.Placed placed) => new(
        id,
        TableKeys.Span(partition.Id),
        1,
        new Configuration(placed.Voters, [], placed.NonVoters, placed.Witnesses),
        partition.Id,
        table.EffectiveGoal,
        placed.LeasePreferences)
        {
            IsGlobal = table.Spec.Locality is TableLocality.Global,
        };

    private SortedSet<string> Regions() => new(core.View.Nodes.Values.Select(node => node.Region), StringComparer.Ordinal);

    internal static long NextId(FoundValue counter) =>
        counter.Value is { } bytes ? SystemRecords.DecodeNextId(bytes) : SystemBootstrap.FirstId;

    internal static KeyWrite Counter(FoundValue read, long next) => new(
        WriteKind.Put,
        SystemKeys.NextId,
        SystemRecords.EncodeNextId(next),
        read.Value is null ? Precondition.Absent : Precondition.VersionIs(read.Version));

    // Rewrites a record unchanged to raise its version. A concurrent change that has read the older version must then decide again.
    internal static KeyWrite Touch(Key key, FoundValue read) => new(WriteKind.Put, key, read.Value, Precondition.VersionIs(read.Version));

    /// <summary>Rewrites the record of a database, so that a concurrent change of the database sees the change of its tables.</summary>
    internal static KeyWrite Touch(DatabaseRecord database) => new(
        WriteKind.Put, SystemKeys.Database(database.Spec.Name), SystemRecords.Encode(database.Id, database.Spec),
        Precondition.VersionIs(database.Version));

    private static ImmutableArray<byte> Hash(char kind, byte[] record) => RequestIds.Hash(kind + Convert.ToHexStringLower(record));

    private static string Describe(TableSpec spec) =>
        $"{spec.Name}({string.Join(';', spec.Columns.IsDefault ? [] : spec.Columns.Select(Describe))}) "
        + $"[{string.Join(';', spec.PrimaryKey.IsDefault ? [] : spec.PrimaryKey)}] {Describe(spec.Locality)} {spec.Survive} "
        + string.Join(';', spec.Failover) + string.Concat(spec.Indexes.Select(Describe)) + ExpiryChanges.Describe(spec.Expiry)
        + KeepVersionsRules.Describe(spec.KeepVersions)
        + string.Concat(spec.Checks.Select(static check => $" check {RequestIds.Hex(check, StoreCodec.Write)}"))
        + string.Concat(
            spec.ForeignKeys.Select(static one => $" foreign key {RequestIds.Hex(ForeignKeyRules.AsGiven(one), StoreCodec.Write)}"))
        + (spec.PrimaryKeyName is { } key ? $" key {key}" : "");

    private static string Describe(IndexSpec index) =>
        $" {index.Name} {index.Unique}({string.Join(';', index.Columns)})({string.Join(';', index.Storing)})"
        + IndexRules.DescribeProperties(index);

    private static string Describe(TableLocality locality) => RequestIds.Hex(locality, StoreCodec.Write);

    private static string Describe(ColumnSpec column) =>
        $"{column.Name} {column.Type} {column.Nullable} "
        + $"{(column.Default is { IsNull: false } value ? DatumText.Format(value) : "-")} {column.DefaultFunction}{column.GeneratedAs}"
        + (!column.HasSqlFields() ? "" : $" as {column.SqlType} {column.Hidden} "
            + (column.Sequence is null ? "" : RequestIds.Hex(column.Sequence, StoreCodec.Write)));
}
