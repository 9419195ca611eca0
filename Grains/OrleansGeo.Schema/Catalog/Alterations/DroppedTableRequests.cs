namespace OrleansGeo.Schema;

/// <summary>
/// Lists dropped tables, brings them back, and purges them. Bringing a table back and beginning its removal both require that the record
/// of the dropped table is unchanged, so only one of them happens, whatever the clocks of the nodes say.
/// </summary>
internal sealed class DroppedTableRequests(
    GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences, PlacementChanges placement)
{
    public async Task<GeoResult<Listing<DroppedTable>>> ListAsync(RequestState scope, string database)
    {
        var (record, error) = await catalog.DatabaseAsync(scope, database);
        return record is null ? scope.Fail<Listing<DroppedTable>>(error!) : scope.Ok(new Listing<DroppedTable>([
            .. DroppedTables.KeptIn(core.View, database).Select(table => new DroppedTable(
                DroppedTables.PlainName(table.Info.Spec.Name), table.Info, table.Version,
                DroppedTables.KeptUntil(table, core.Host.VersionRetentionMs))),
        ]));
    }

    public async Task<GeoResult<TableInfo>> UndropAsync(RequestState scope, TableRef dropped, string? name)
    {
        var target = dropped with { Table = name ?? DroppedTables.PlainName(dropped.Table) };
        if (CatalogRules.CheckTableName(target.Table) is { } badName)
        {
            return scope.Fail<TableInfo>(badName);
        }

        var body = RequestIds.Hash($"undrop table {dropped.Database} {dropped.Table} {target.Table}");
        var request = new CatalogRequest(target.Database, SystemKeys.Table(target.Database, target.Table), scope.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, () => PlanUndropAsync(scope, dropped, target));
        return await fences.AnswerNamedAsync(scope, await fences.AnswerAsync(scope, end));
    }

    /// <summary>Begins the removal of a dropped table, whose name has its id.</summary>
    public async Task<GeoResult<TableInfo>> PurgeAsync(RequestState scope, TableRef dropped, long id)
    {
        var body = RequestIds.Hash($"purge table {dropped.Database} {dropped.Table}");
        var end = await commit.RunAsync(scope, new(dropped.Database, SystemKeys.Dropped(id), scope.IdempotencyKey, body), async () =>
            await core.RefreshSystemAsync(scope) is { } late ? (null, late)
            : DroppedTables.Find(core.View, dropped) is { } table ? (new(Purge(table)), null)
            : (null, NotKept(dropped)));
        return end.Error is { } failed ? scope.Fail<TableInfo>(failed) : scope.Ok(SystemRecords.DecodeTable(end.Record, end.Version).Info);
    }

    /// <summary>Returns the writes that begin the removal of a kept table.</summary>
    public static ImmutableArray<KeyWrite> Purge(TableRecord table) =>
    [
        new(
            WriteKind.Put, SystemKeys.Dropped(table.Info.Id), SystemRecords.Encode(DroppedTables.Purged(table.Info)),
            Precondition.VersionIs(table.Version)),
        WriteTrace(table.Info.Id, new(table.Info.Database, table.Version)),
    ];

    public static KeyWrite WriteTrace(long table, RemovedTable trace) =>
        new(WriteKind.Put, SystemKeys.Removed(table), trace.Encode(), Precondition.None);

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanUndropAsync(RequestState scope, TableRef dropped, TableRef target)
    {
        var (found, error) = await catalog.ReadAsync(
            scope, SystemKeys.Table(target.Database, target.Table), SystemKeys.FormerTableName(target.Database, target.Table),
            SystemKeys.Database(target.Database), SystemKeys.NextId);
        if ((error ?? await core.RefreshSystemAsync(scope)) is { } unread)
        {
            return (null, unread);
        }

        var (database, counter) = (found!.Values[2], found.Values[3]);
        var kept = DroppedTables.KeptIn(core.View, dropped.Database).FirstOrDefault(
            table => table.Info.Spec.Name == dropped.Table || DroppedTables.PlainName(table.Info.Spec.Name) == dropped.Table);
        if (database.Value is null || kept is null)
        {
            return (null, database.Value is null ? CatalogReader.NoDatabase(dropped.Database) : NotKept(dropped));
        }

        if ((TableNames.CheckFree(target, found.Values[0], found.Values[1])
            ?? await DefinitionErrors.CheckVersionAsync(core, scope, kept.Info.Spec with { Name = target.Table })) is { } taken)
        {
            return (null, taken);
        }

        // The ranges are ahead of the record if a recovery of the system range has lost a later change, or the start of the removal.
        var (enforced, unreached) = await fences.HighestAsync(scope, kept.Info);
        if (unreached is not null || enforced == RangeDescriptor.DroppedSchema)
        {
            return (null, unreached ?? NotKept(dropped));
        }

        var table = WithoutUnfinishedWork(kept.Info);
        var version = Math.Max(table.SchemaVersion, enforced);
        table = table with { Spec = table.Spec with { Name = target.Table }, SchemaVersion = version, MinSchemaVersion = version + 1 };
        (table, var validation) = ForeignKeyValidations.OfUndropped(core, table);
        var removal = new KeyWrite(WriteKind.Delete, SystemKeys.Dropped(table.Id), default, Precondition.VersionIs(kept.Version));
        return await placement.PlanReturnAsync(scope, table, database, counter, [removal, .. DropLeavingIndexes(table), .. validation]);
    }

    // The operations that were building or dropping an index, or testing a constraint, ended with the drop of the table.
    private static TableInfo WithoutUnfinishedWork(TableInfo table) => table.WithoutValidations() with
    {
        IndexStates = [.. table.IndexStates.Select(static one => one.Phase == IndexPhase.Ready ? one : new(one.Id, IndexPhase.Leaving))],
    };

    // An unfinished index has entries, so a new operation drops it. Its earlier operation may still be open, for example if it is paused.
    private IEnumerable<KeyWrite> DropLeavingIndexes(TableInfo table)
    {
        foreach (var (index, state) in table.Spec.Indexes.Zip(table.IndexStates).Where(static one => one.Second.Phase != IndexPhase.Ready))
        {
            foreach (var open in core.View.Operations.Values.Where(one => !one.HasEnded && one.Index?.IndexId == state.Id))
            {
                yield return OperationRecords.Write(open with { State = OperationState.Cancelled, Ended = core.Host.Clock });
            }

            var id = OperationRecords.NewId(core, table.Database, null);
            yield return OperationRecords.Begin(new(id, table.Database, table.Spec.Name, OperationState.Running, core.Host.Clock, null)
            {
                Index = new(new IndexWork.Drop(index.Name), state.Id, IsWanted: false),
            });
        }
    }

    private static GeoError NotKept(TableRef name) => new(
        GeoErrorKind.NotFound, "dropped-table-not-found",
        $"the database {name.Database} keeps no dropped table {name.Table}; dropped tables are kept as long as old versions of rows",
        "table");
}
