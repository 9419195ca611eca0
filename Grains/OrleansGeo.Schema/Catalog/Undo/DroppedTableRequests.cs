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
        var (record, error) = await catalog.DatabaseInViewAsync(scope, database);
        return record is null ? scope.Fail<Listing<DroppedTable>>(error!) : scope.Ok(new Listing<DroppedTable>([
            .. DroppedTables.KeptIn(core.View, database).Select(table => new DroppedTable(
                DroppedTables.PlainName(table.Info.Spec.Name), table.Info.ToInfo() with { FormerNames = [] },
                DroppedTables.DroppedAt(table), TableHistory.KeptUntil(core.View, table, core.Host.VersionRetentionMs))),
        ]));
    }

    public async Task<GeoResult<UndroppedTable>> UndropAsync(RequestState scope, TableRef dropped, string? name)
    {
        var target = dropped with { Table = name ?? DroppedTables.PlainName(dropped.Table) };
        if (CatalogRules.CheckTableName(target.Table) is { } badName)
        {
            return scope.Fail<UndroppedTable>(badName);
        }

        var body = RequestIds.Hash($"undrop table {RequestIds.Names(dropped.Database, dropped.Table, target.Table)}");
        var request = new CatalogRequest(
            target.Database, SystemKeys.Table(target.Database, target.Table), scope.Options.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, () => PlanUndropAsync(scope, dropped, target));
        var table = await fences.AnswerAsync(scope, end);
        if (!table.IsOk)
        {
            return scope.Fail<UndroppedTable>(table.Error);
        }

        return await ReportAsync(scope, table.Value, end.Version);
    }

    /// <summary>Begins the removal of a dropped table, whose name has its id.</summary>
    public async Task<GeoResult<TableDescriptor>> PurgeAsync(RequestState scope, TableRef dropped, long id)
    {
        var body = RequestIds.Hash($"purge table {RequestIds.Names(dropped.Database, dropped.Table)}");
        var request = new CatalogRequest(dropped.Database, SystemKeys.Dropped(id), scope.Options.IdempotencyKey, body);
        var end = await commit.RunAsync(scope, request, async () =>
        {
            if (await core.RefreshSystemAsync(scope) is { } late)
            {
                return (null, late);
            }

            return DroppedTables.Find(core.View, dropped) is { } table ? (new(Purge(table)), null) : (null, NotKept(dropped));
        });
        return end.Error is { } failed ? scope.Fail<TableDescriptor>(failed)
            : scope.Ok(SystemRecords.DecodeTable(end.Record, end.Version).Info);
    }

    /// <summary>Returns the writes that begin the removal of a kept table.</summary>
    public static ImmutableArray<KeyWrite> Purge(TableRecord table) =>
    [
        new(
            WriteKind.Put, SystemKeys.Dropped(table.Info.Id), SystemRecords.Encode(DroppedTables.Purged(table.Info)),
            Precondition.VersionIs(table.Version)),
        WriteTrace(table.Info.Id, new(table.Info.Database, DroppedTables.DroppedAt(table))),
    ];

    public static KeyWrite WriteTrace(long table, RemovedTable trace) =>
        new(WriteKind.Put, SystemKeys.Removed(table), trace.Encode(), Precondition.None);

    // The record of the dropped table is read as it was before the undo, so that a repeated request gets a report too.
    private async Task<GeoResult<UndroppedTable>> ReportAsync(RequestState scope, TableDescriptor table, HlcTimestamp undoneAt)
    {
        var key = SystemKeys.Dropped(table.Id);
        var end = await core.AskAsync(scope, key, new RangeOperation.Get([key], undoneAt.Previous));
        if (end.Outcome is not RangeOutcome.Found { Values: [{ Value: { } record }] })
        {
            return scope.Fail<UndroppedTable>(CatalogCommit.Unconfirmed("the table is back, but its earlier record could not be read"));
        }

        var kept = SystemRecords.DecodeTable(record, default).Info;
        await fences.TryRaiseAsync(scope, [.. ForeignKey.AllTo(core.View, table).Select(static one => one.Child)]);
        return scope.Ok(new UndroppedTable(table.ToInfo(), ForeignKeyUndo.Report(core.View, kept, table, scope.Options.FieldVersion))
        {
            LeftOut = [.. DetachedTables.LeftOut(kept.Spec, table.Spec)],
        });
    }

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
        var kept = DroppedTables.KeptIn(core.View, dropped.Database).FirstOrDefault(table => table.Info.Spec.Name == dropped.Table
            || (table.Info.Successor == 0 && DroppedTables.PlainName(table.Info.Spec.Name) == dropped.Table));
        if (database.Value is null || kept is null)
        {
            return (null, database.Value is null ? CatalogReader.NoDatabase(dropped.Database) : NotKept(dropped));
        }

        var schemas = SystemRecords.DecodeDatabase(database.Value, database.Version).Spec.Schemas;
        if ((CheckNotReplaced(kept.Info) ?? TableNames.CheckSchema(schemas.Add(QualifiedNames.SchemaOf(kept.Info.Spec.Name)), target)
            ?? TableNames.CheckFree(target, found.Values[0], found.Values[1])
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

        var (former, unknown) = await UsedObjects.ReadBeforeDropAsync(core, scope, kept);
        if (unknown is not null)
        {
            return (null, unknown);
        }

        // A serial that it shares may have been detached since the drop.
        var objects = ObjectGraph.Of(core.View, target.Database);
        var rest = DetachedTables.WithoutRowFunctions(kept.Info, former);
        kept = kept with { Info = TableExpressions.Relink(rest, link => SerialLinks.Find(link, objects) ?? link) };
        var (plan, refusal) = await PlanReturnAsync(scope, kept, target, enforced, (database, counter));

        // This comes after all waits, because the write requires the needed objects only to be as the view has them then.
        var present = ObjectGraph.Of(core.View, target.Database);
        refusal ??= IndexedFunctions.FindOutdated(kept.Info.Spec, former, present.FindRecord) is [var outdated, ..]
            ? IndexedFunctions.Refusal(kept.Info.Spec, outdated)
            : UsedObjects.Check(kept.Info, former, present.FindRecord);
        return (refusal is null ? plan : null, refusal);
    }

    private Task<(CatalogPlan? Plan, GeoError? Error)> PlanReturnAsync(
        RequestState scope, TableRecord kept, TableRef target, int enforcedVersion, (FoundValue Database, FoundValue Counter) read)
    {
        var table = DroppedTables.WithoutDrop(UnfinishedWork.Abandon(kept.Info));
        var version = Math.Max(table.SchemaVersion, enforcedVersion);
        var keepsName = DroppedTables.PlainName(table.Spec.Name) == target.Table;
        table = keepsName ? table : ForeignKeyUndo.WithOnlyOwnKeys(DetachedTables.Detach(table, along: []));
        var spec = new IndexNames(core.View, target.Database).Take(table.Spec with { Name = target.Table }, keepsIndexes: keepsName);
        spec = SequenceLinks.WithoutTakenSequences(ObjectGraph.Of(core.View, target.Database), spec);
        table = table with { Spec = spec, SchemaVersion = version, MinSchemaVersion = version + 1 };
        (table, var validation) = ForeignKeyValidations.OfUndropped(core, table);
        var removal = new KeyWrite(WriteKind.Delete, SystemKeys.Dropped(table.Id), default, Precondition.VersionIs(kept.Version));
        var referrers = ForeignKeyUndo.Restore(core, keepsName ? kept.Info.RemovedForeignKeys : [], table);
        return placement.PlanReturnAsync(
            scope, table, read.Database, read.Counter,
            [removal, .. UnfinishedWork.DropLeavingIndexes(core, table), .. validation, .. referrers]);
    }

    // Its successor needs it unchanged, for reads of the past and for change feeds.
    private static GeoError? CheckNotReplaced(TableDescriptor kept) => kept.Successor == 0 ? null : new(
        GeoErrorKind.Unprocessable, "table-replaced",
        $"{kept.Spec.Name} has the rows from before its table was rewritten or truncated, and cannot be brought back; copy it instead",
        "table");

    private static GeoError NotKept(TableRef name) => new(
        GeoErrorKind.NotFound, "dropped-table-not-found",
        $"the database {name.Database} keeps no dropped table {name.Table}; dropped tables are kept as long as old versions of rows",
        "table");
}
