namespace OrleansGeo.Schema;

/// <summary>
/// Drops databases. One write of the system range moves the database and all its tables to the records of <see cref="DroppedDatabases"/>,
/// so a drop never happens in part. It requires that every record is unchanged, and new tables change that of the database.
/// </summary>
internal sealed class DatabaseDrops(GatewayServices core, CatalogCommit commit, SchemaFences fences)
{
    /// <summary>Test builds only: tables that were dropped before their database stay under its plain name.</summary>
    public const string BugLeavesDroppedTables = "dropping.leaves-dropped-tables";

    /// <summary>Returns the writes that give the dropped tables of a database, and the traces of its removed ones, its new name.</summary>
    public static IEnumerable<KeyWrite> MoveDroppedTables(SystemView view, DatabaseRecord database, string name)
    {
        foreach (var table in view.Dropped.Values.Where(table => IsOwn(table.Info.Id, table.Info.Database)))
        {
            if (!DroppedDatabases.WasInUse(table.Info) && !PlantedBug.Is(BugLeavesDroppedTables))
            {
                var moved = table.Info with { Database = name, DroppedAt = DroppedTables.DroppedAt(table) };
                yield return new(
                    WriteKind.Put, SystemKeys.Dropped(moved.Id), SystemRecords.Encode(moved), Precondition.VersionIs(table.Version));
            }
        }

        foreach (var (table, trace) in view.Removed.Where(one => IsOwn(one.Key, one.Value.Database)))
        {
            yield return DroppedTableRequests.WriteTrace(table, trace with { Database = name });
        }

        // A table with a lower id belonged to an earlier database of this name.
        bool IsOwn(long table, string owner) => owner == database.Spec.Name && table > database.Id;
    }

    /// <summary>Returns the write that ends the time of a dropped database. <c>DroppedTableCleanup</c> then removes its tables.</summary>
    public static KeyWrite Purge(DatabaseRecord dropped) =>
        new(WriteKind.Delete, SystemKeys.DroppedDatabase(dropped.Id), default, Precondition.VersionIs(dropped.Version));

    public async Task<GeoResult<DatabaseInfo>> DropAsync(RequestState scope, string name, DropScope reach)
    {
        var body = RequestIds.Hash(reach == DropScope.Empty ? $"drop database {name}" : $"drop database {name} {reach}");
        var request = new CatalogRequest(name, SystemKeys.Database(name), scope.Options.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, () => PlanAsync(scope, name, reach));
        if (end.Error is { } failed)
        {
            return scope.Fail<DatabaseInfo>(failed);
        }

        var database = SystemRecords.DecodeDatabase(end.Record, end.Version);
        if (core.View.DroppedDatabases.GetValueOrDefault(database.Id) is { } dropped)
        {
            await fences.TryRaiseAsync(scope, [.. DroppedDatabases.TablesOf(core.View, dropped).Select(static table => table.Info)]);
        }

        return scope.Ok(new DatabaseInfo(database.Id, database.Spec, []));
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, string name, DropScope reach)
    {
        if (await core.RefreshSystemAsync(scope) is { } late)
        {
            return (null, late);
        }

        var view = core.View;
        if (!view.Databases.TryGetValue(name, out var database) || !CatalogChanges.MayDrop(scope, database.Id))
        {
            return (null, CatalogReader.NoDatabase(name));
        }

        TableRecord[] tables = [.. view.Tables.Values.Where(table => table.Info.Database == name)];
        if (reach == DropScope.Empty && view.ListedTablesOf(name).Count() is > 0 and var listed)
        {
            return (null, new(
                GeoErrorKind.Unprocessable, "database-not-empty",
                $"the database {name} is not empty (tables: {listed}); drop its tables first, or drop it with cascade", "database"));
        }

        if (reach == DropScope.Empty && Array.Find(tables, static one => !UnfinishedTables.IsUnlisted(one.Info.Spec.Name)) is { } other)
        {
            return (null, new(
                GeoErrorKind.Unprocessable, "database-not-empty",
                $"the database {name} has the {RowlessObjects.Describe(other.Info.Spec)}; drop that with SQL, or use cascade", "database"));
        }

        var removal = new KeyWrite(WriteKind.Delete, SystemKeys.Database(name), default, Precondition.VersionIs(database.Version));
        if (reach == DropScope.Idle && await core.DatabaseUse.CheckIdleAsync(scope, database) is { } used)
        {
            return (null, used);
        }

        return (new([removal, .. Keep(view, database, tables)]) { IsForced = reach == DropScope.Any }, null);
    }

    private static IEnumerable<KeyWrite> Keep(SystemView view, DatabaseRecord database, TableRecord[] tables)
    {
        var kept = database.Spec with { Name = DroppedTables.KeptName(database.Spec.Name, database.Id) };
        KeyWrite record = new(
            WriteKind.Put, SystemKeys.DroppedDatabase(database.Id), SystemRecords.Encode(database.Id, kept), Precondition.Absent);

        // Tests drop one name again and again. The oldest drop stays, because it is the first victim of a script that runs by mistake.
        var surplus = DroppedDatabases.Named(view, database.Spec.Name).SkipLast(1).Skip(DroppedDatabases.KeptOfOneNameMax - 2);
        return
        [
            record,
            .. tables.SelectMany(table => Keep(view, table, kept.Name)),
            .. MoveDroppedTables(view, database, kept.Name),
            .. surplus.Select(Purge),
        ];
    }

    // A table that is being restored is removed, and so is a temporary one.
    private static IEnumerable<KeyWrite> Keep(SystemView view, TableRecord record, string database)
    {
        var table = record.Info;
        var dropped = UnfinishedTables.IsUnlisted(table.Spec.Name) ? table : DroppedTables.KeptWithFormerNames(table);
        return [.. DroppedTables.Drop(record, dropped with { Database = database }), .. TableNames.Release(view, table, table.FormerNames)];
    }
}

/// <summary>The databases that a request may drop.</summary>
internal enum DropScope
{
    /// <summary>One without tables.</summary>
    Empty,

    /// <summary>One without open transactions.</summary>
    Idle,

    /// <summary>Any.</summary>
    Any,
}
