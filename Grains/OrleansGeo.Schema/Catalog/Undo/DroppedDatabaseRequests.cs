namespace OrleansGeo.Schema;

/// <summary>
/// Lists dropped databases, brings them back, and purges them. Both changes remove the record of the dropped database on condition that it
/// is unchanged, so only one of them happens.
/// </summary>
internal sealed class DroppedDatabaseRequests(GatewayServices core, CatalogChanges changes, CatalogCommit commit, SchemaFences fences)
{
    public Listing<DroppedDatabase> List() =>
        new([.. core.View.DroppedDatabases.Values.OrderByDescending(static database => database.Version).Select(Describe)]);

    public async Task<GeoResult<DatabaseInfo>> UndropAsync(RequestState scope, string dropped, string? name)
    {
        var target = name ?? DroppedTables.PlainName(dropped);
        if (CatalogRules.CheckName(target, "name", NameKind.Database) is { } badName)
        {
            return scope.Fail<DatabaseInfo>(badName);
        }

        var body = RequestIds.Hash($"undrop database {RequestIds.Names(dropped, target)}");
        var request = new CatalogRequest(target, SystemKeys.Database(target), scope.Options.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, () => PlanUndropAsync(scope, dropped, target));
        if (end.Error is { } failed)
        {
            return scope.Fail<DatabaseInfo>(failed);
        }

        var database = changes.Info(SystemRecords.DecodeDatabase(end.Record, end.Version));
        TableDescriptor[] tables = [.. core.View.Tables.Values.Select(static table => table.Info).Where(table => table.Database == target)];
        await fences.TryRaiseAsync(scope, tables);
        return scope.Ok(database);
    }

    public async Task<GeoResult<DatabaseInfo>> PurgeAsync(RequestState scope, string dropped)
    {
        if (DroppedTables.IdIn(dropped) is not { } id)
        {
            return scope.Fail<DatabaseInfo>(NotKept(dropped) with
            {
                Detail = $"only a dropped database can be purged, by its name with @ and its id; {dropped} is no such name",
            });
        }

        var body = RequestIds.Hash($"purge database {dropped}");
        var end = await commit.RunAsync(scope, new(dropped, SystemKeys.DroppedDatabase(id), scope.Options.IdempotencyKey, body), async () =>
        {
            if (await core.RefreshSystemAsync(scope) is { } late)
            {
                return (null, late);
            }

            var kept = DroppedDatabases.Find(core.View, dropped);
            return kept is null ? (null, NotKept(dropped)) : (new([DatabaseDrops.Purge(kept)]), null);
        });
        return end.Error is { } failed
            ? scope.Fail<DatabaseInfo>(failed)
            : scope.Ok(changes.Info(SystemRecords.DecodeDatabase(end.Record, end.Version)));
    }

    private static GeoError NotKept(string name) => new(
        GeoErrorKind.NotFound, "dropped-database-not-found",
        $"no dropped database {name} is kept; dropped databases are kept as long as old versions of rows", "database");

    private DroppedDatabase Describe(DatabaseRecord database)
    {
        var tables = DroppedDatabases.TablesOf(core.View, database).Select(static table => DroppedTables.PlainName(table.Info.Spec.Name));
        return new(
            DroppedTables.PlainName(database.Spec.Name), new(database.Id, database.Spec, [.. tables.Order(StringComparer.Ordinal)]),
            database.Version, DroppedDatabases.KeptUntil(core.View, database, core.Host.VersionRetentionMs));
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanUndropAsync(RequestState scope, string dropped, string target)
    {
        if (await core.RefreshSystemAsync(scope) is { } late)
        {
            return (null, late);
        }

        var view = core.View;
        if ((DroppedDatabases.Find(view, dropped) ?? DroppedDatabases.Named(view, dropped).FirstOrDefault()) is not { } kept)
        {
            return (null, NotKept(dropped));
        }

        if (view.Databases.ContainsKey(target))
        {
            return (null, new(
                GeoErrorKind.AlreadyExists, "database-exists",
                $"the database {target} exists already: drop it, or bring {kept.Spec.Name} back under another name", "name"));
        }

        // Under another name, its tables no longer show that nodes may still use them by the former one.
        var renamed = view.Dropped.Values.Select(static table => table.Info)
            .Where(table => table.Database == kept.Spec.Name && target != DroppedTables.PlainName(kept.Spec.Name));
        if (await new FormerTables(core).CloseAsync(scope, renamed) is { } open)
        {
            return (null, open);
        }

        var record = SystemRecords.Encode(kept.Id, kept.Spec with { Name = target });
        List<KeyWrite> writes = [new(WriteKind.Put, SystemKeys.Database(target), record, Precondition.Absent), DatabaseDrops.Purge(kept)];
        foreach (var table in DroppedDatabases.TablesOf(view, kept))
        {
            // Only after a recovery of the system range can ranges be ahead of their record. Otherwise a lost range prevents no undo.
            if (view.Recovery is null)
            {
                writes.AddRange(Return(table, target, 0));
                continue;
            }

            var (enforced, unreached) = await fences.HighestAsync(scope, table.Info);
            if (unreached is not null || enforced == RangeDescriptor.DroppedSchema)
            {
                return (null, unreached ?? NotKept(dropped));
            }

            writes.AddRange(Return(table, target, enforced));
        }

        return (new([.. writes, .. DatabaseDrops.MoveDroppedTables(view, kept, target)]), null);
    }

    // Nothing can change a dropped database, so its tables need no new placement, and their foreign keys still hold.
    private IEnumerable<KeyWrite> Return(TableRecord kept, string database, int enforced)
    {
        var table = UnfinishedWork.Abandon(kept.Info) with { Database = database };
        table = IndexSteps.Newer(table with
        {
            Spec = table.Spec with { Name = DroppedTables.PlainName(table.Spec.Name) },
            SchemaVersion = Math.Max(table.SchemaVersion, enforced),
        });
        (table, var validation) = ForeignKeyValidations.OfUndroppedDatabase(core, table);
        return
        [
            new(WriteKind.Put, SystemKeys.Table(database, table.Spec.Name), SystemRecords.Encode(table), Precondition.Absent),
            new(WriteKind.Delete, SystemKeys.Dropped(table.Id), default, Precondition.VersionIs(kept.Version)),
            .. table.FormerNames.Select(former => TableNames.Reserve(new(database, former), table.Id)),
            .. UnfinishedWork.DropLeavingIndexes(core, table),
            .. validation,
        ];
    }
}
