using OrleansGeo.Expressions;
using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>
/// Changes columns, names and settings of tables. Each change is one write of the system range. Both definitions give stored rows the same
/// meaning, so nodes may use either for a while. The client is answered when the ranges of the table reject the earlier one.
/// </summary>
internal sealed class TableAlterations(GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences)
{
    public async Task<GeoResult<TableInfo>> AlterAsync(RequestState scope, TableRef name, TableAlteration alteration)
    {
        var newName = (alteration as TableAlteration.Rename)?.Name ?? name.Table;
        if (alteration is TableAlteration.Rename && CatalogRules.CheckTableName(newName) is { } badName)
        {
            return scope.Fail<TableInfo>(badName);
        }

        var body = RequestIds.Hash($"alter table {name.Database} {name.Table} {RequestIds.Hex(alteration, StoreCodec.Write)}");
        var anchor = SystemKeys.Table(name.Database, newName);
        var end = await commit.RunAsync(scope, new(name.Database, anchor, scope.IdempotencyKey, body), () =>
            alteration is TableAlteration.Rename ? PlanRenameAsync(scope, name, newName) : PlanAsync(scope, name, alteration));
        var answer = await fences.AnswerAsync(scope, end);
        return alteration is TableAlteration.Rename ? await fences.AnswerNamedAsync(scope, answer) : answer;
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, TableRef name, TableAlteration alteration)
    {
        var (table, _, error) = await catalog.ReadTableAsync(scope, name);
        if (table is null)
        {
            return (null, error);
        }

        if (alteration is TableAlteration.KeepVersions { Time: var time })
        {
            // No request depends on the setting, so the ranges need not reject the earlier definition.
            var changed = table.Info.Spec.KeepVersions == time ? table.Info
                : table.Info with { Spec = table.Info.Spec with { KeepVersions = time }, SchemaVersion = table.Info.SchemaVersion + 1 };
            return await KeepVersionsRules.CheckAsync(core, scope, time) is { } invalid
                ? (null, invalid)
                : (new([IndexRequests.Write(table, changed)]), null);
        }

        if (alteration is TableAlteration.DropFormerName { Name: var former })
        {
            var next = IndexSteps.Newer(table.Info) with { FormerNames = table.Info.FormerNames.Remove(former) };
            return table.Info.FormerNames.Contains(former)
                ? (new([IndexRequests.Write(table, next), .. TableNames.Release(core.View, table.Info, [former])]), null)
                : (null, new(
                    GeoErrorKind.NotFound, "former-name-not-found", $"{name.Table} has no former name {DatumText.Quote(former)}", "name"));
        }

        if (alteration is TableAlteration.DropCheck { Name: var check })
        {
            return PlanDropCheck(table, check);
        }

        if (alteration is TableAlteration.DropForeignKey { Name: var key })
        {
            var rest = table.Info.Spec.ForeignKeys.RemoveAll(one => one.Name == key);
            return rest.Length == table.Info.Spec.ForeignKeys.Length ? (null, ForeignKeyRules.Missing(table.Info, key))
                : (new([IndexRequests.Write(table, ForeignKeyStates.With(IndexSteps.Newer(table.Info), rest))]), null);
        }

        var (altered, isRename) = (table.Info, ConstraintNames.IsRename(alteration));
        if ((isRename ? ConstraintNames.TryApply(table.Info, alteration, out altered) : ColumnRules.Check(table.Info, alteration))
            is { } refused)
        {
            return (null, refused);
        }

        altered = isRename ? altered : ColumnChanges.Apply(table.Info, alteration);
        return (ConstraintRules.Check(altered) ?? await DefinitionErrors.CheckVersionAsync(core, scope, altered.Spec)) is { } unfit
            ? (null, unfit)
            : (new([IndexRequests.Write(table, altered)]), null);
    }

    private static (CatalogPlan? Plan, GeoError? Error) PlanDropCheck(TableRecord table, string name) =>
        ConstraintRules.WithPending(table.Info).Checks.Any(check => check.Name == name)
            ? (new([IndexRequests.Write(table, ConstraintRules.Without(IndexSteps.Newer(table.Info), check => check.Name == name))]), null)
            : (null, new GeoError(
                GeoErrorKind.NotFound, "check-not-found", $"{table.Info.Spec.Name} has no check {DatumText.Quote(name)}", "name")
                .WithState(SqlStates.UndefinedObject));

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanRenameAsync(RequestState scope, TableRef name, string newName)
    {
        var target = name with { Table = newName };
        var (table, found, error) = await catalog.ReadTableAsync(
            scope, name, SystemKeys.Table(name.Database, newName), SystemKeys.FormerTableName(name.Database, newName));

        // The view shows the open operations, so it must be as new as the read.
        if ((error ?? TableNames.CheckFree(target, found[2], found[3], table!.Info.Id) ?? await core.RefreshSystemAsync(scope)
            ?? CheckIdle(name) ?? await DefinitionErrors.CheckVersionAsync(core, scope, table!.Info.Spec with { Name = newName }))
            is { } refused)
        {
            return (null, refused);
        }

        var info = table!.Info;
        var renamed = IndexSteps.Newer(info) with
        {
            Spec = info.Spec with { Name = newName },
            FormerNames = info.FormerNames.Remove(newName).Add(name.Table),
        };
        return renamed.FormerNames.Length > GeoLimits.FormerNamesMax ? (null, ColumnRules.TooManyNames($"the table {name.Table}")) : (new(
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
