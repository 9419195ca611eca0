using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>
/// Changes columns, names and settings of tables. Each change is one write of the system range. Both definitions give stored rows the same
/// meaning, so nodes may use either for a while. The client is answered when the ranges of the table reject the earlier one.
/// </summary>
internal sealed class TableAlterations(GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences)
{
    public async Task<GeoResult<TableDescriptor>> AlterAsync(RequestState scope, TableRef name, TableAlteration alteration)
    {
        var newName = (alteration as TableAlteration.Rename)?.Name ?? name.Table;
        if (alteration is TableAlteration.Rename && CatalogRules.CheckTableName(newName) is { } badName)
        {
            return scope.Fail<TableDescriptor>(badName);
        }

        var names = RequestIds.Names(name.Database, name.Table);
        var body = RequestIds.Hash($"alter table {names} {RequestIds.Hex(alteration, StoreCodec.Write)}");
        var anchor = SystemKeys.Table(name.Database, newName);
        var end = await commit.RunAsync(scope, new(name.Database, anchor, scope.Options.IdempotencyKey, body), () =>
            alteration is TableAlteration.Rename ? PlanRenameAsync(scope, name, newName) : PlanAsync(scope, name, alteration));
        return await fences.AnswerAsync(scope, end);
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, TableRef name, TableAlteration alteration)
    {
        var (table, _, error) = await catalog.ReadTableAsync(scope, name);
        if (table is null)
        {
            return (null, error);
        }

        var altered = table.Info;
        error = TableEdits.TryAlter(alteration, ref altered) ?? FollowingRules.CheckAlteration(core.View, table.Info, altered)
            ?? await CheckVersionAsync(scope, alteration, altered);
        if (error is null && alteration is TableAlteration.DropFormerName)
        {
            // Another table can take the name at once. So it stays reserved if the ranges could not be told.
            (_, error) = await fences.HighestAsync(scope, table.Info);
        }

        var released = TableNames.Release(core.View, table.Info, table.Info.FormerNames.Except(altered.FormerNames));
        return error is null ? (new([IndexRequests.Write(table, altered), .. released]), null) : (null, error);
    }

    private ValueTask<GeoError?> CheckVersionAsync(RequestState scope, TableAlteration alteration, TableDescriptor altered) =>
        alteration switch
        {
            TableAlteration.KeepVersions or TableAlteration.DropFormerName => default,
            TableAlteration.DropCheck or TableAlteration.DropForeignKey => default,
            _ => DefinitionErrors.CheckVersionAsync(core, scope, altered.Spec),
        };

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanRenameAsync(RequestState scope, TableRef name, string newName)
    {
        var target = name with { Table = newName };
        var (table, found, error) = await catalog.ReadTableAsync(
            scope, name, SystemKeys.Table(name.Database, newName), SystemKeys.FormerTableName(name.Database, newName));

        // The view shows the open operations, so it must be as new as the read.
        if ((error ?? TableNames.CheckFree(target, found[2], found[3], table!.Info.Id)
            ?? TableNames.CheckSchema(SystemRecords.DecodeDatabase(found[1].Value, found[1].Version).Spec.Schemas, target)
            ?? await core.RefreshSystemAsync(scope)
            ?? CheckIdle(name) ?? TableEdits.CheckNoUsedSequence(core.View, table!.Info)
            ?? await DefinitionErrors.CheckVersionAsync(core, scope, table!.Info.Spec with { Name = newName }))
            is { } refused)
        {
            return (null, refused);
        }

        var (info, renamed) = (table!.Info, table.Info);
        var tooMany = TableEdits.TryAlter(new TableAlteration.Rename(newName), ref renamed);
        return tooMany is not null ? (null, tooMany) : (new(
        [
            new(WriteKind.Put, found[2].Key, SystemRecords.Encode(renamed), Precondition.Absent),
            new(WriteKind.Delete, found[0].Key, default, Precondition.VersionIs(table.Version)),
            CatalogChanges.Touch(found[1].Key, found[1]),
            TableNames.Reserve(name, info.Id),
            .. TableNames.Release(core.View, info, info.FormerNames.Where(former => former == newName)),
        ]), null);
    }

    // Operations refer to their table by its name.
    private GeoError? CheckIdle(TableRef name) =>
        core.View.Operations.Values.FirstOrDefault(one => !one.HasEnded && one.Database == name.Database && one.Table == name.Table)
            is not { } open ? null : PlacementRules.Refusal(
                "table-busy", $"the operation {open.Id} works on {name.Table}: wait until it ends, or cancel it", "table");
}
