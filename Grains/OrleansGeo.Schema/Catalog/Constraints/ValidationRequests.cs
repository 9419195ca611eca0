using OrleansGeo.Expressions;
using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>
/// Begins operations that add a constraint to a table with rows. Each writes the constraint into the record of the table, so that it holds
/// for new writes; <c>ValidationJob</c> then tests the existing rows. The result is the record of the operation.
/// </summary>
internal sealed class ValidationRequests(GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences)
{
    // A table without rows takes a few round trips.
    private static readonly TimeSpan s_emptyTableTime = TimeSpan.FromSeconds(3);

    private readonly GatheringChecks _rows = new(core);

    private delegate (Beginning? Plan, GeoError? Error) Planner(TableInfo table, string operation);

    public Task<CatalogEnd> ForbidNullAsync(RequestState scope, TableRef name, string column) =>
        BeginAsync(scope, name, $"forbid null {name.Database} {name.Table} {column}", (table, id) => PlanNotNull(table, column, id));

    public async Task<CatalogEnd> AddCheckAsync(RequestState scope, TableRef name, CheckSpec check) => await SettleAsync(
        scope, await BeginAsync(
            scope, name, $"add check {name.Database} {name.Table} {RequestIds.Hex(check, StoreCodec.Write)}",
            (table, id) => PlanCheck(table, check, id)));

    public async Task<CatalogEnd> SetTypeAsync(RequestState scope, TableRef name, string column, string sqlType) => await SettleAsync(
        scope, await BeginAsync(
            scope, name, $"set type {name.Database} {name.Table} {column} {sqlType}", (table, id) => PlanType(table, column, sqlType, id)));

    public async Task<CatalogEnd> AddForeignKeyAsync(RequestState scope, TableRef name, ForeignKeySpec given)
    {
        var key = ForeignKeyRules.AsGiven(given);
        var content = $"add foreign key {name.Database} {name.Table} {RequestIds.Hex(key, StoreCodec.Write)}";
        return await SettleAsync(scope, await BeginAsync(scope, name, content, (table, id) => PlanForeignKey(table, key, id)));
    }

    public async Task<CatalogEnd> ValidateForeignKeyAsync(RequestState scope, TableRef name, string key) => await SettleAsync(
        scope,
        await BeginAsync(
            scope, name, $"validate foreign key {name.Database} {name.Table} {key}", (table, id) => PlanValidation(table, key, id)));

    /// <summary>Returns a part of a request with the time that the test of a table without rows may take.</summary>
    public static RequestState ForkForEmptyTable(RequestState scope) =>
        scope.Fork(scope.Remaining / 2 < s_emptyTableTime ? scope.Remaining / 2 : s_emptyTableTime);

    /// <summary>Waits until an operation has ended. Returns false if the time is over first.</summary>
    public static async Task<bool> AwaitEndAsync(GatewayServices core, RequestState scope, string operation)
    {
        var waits = true;
        while (waits && core.View.Operations.GetValueOrDefault(operation) is { HasEnded: false })
        {
            waits = await core.AwaitViewAsync(scope, core.View.Applied.Next) is null;
        }

        return waits;
    }

    private static (Beginning?, GeoError?) PlanForeignKey(TableInfo table, ForeignKeySpec key, string operation)
    {
        var added = key.Valid ? key with { Valid = false, Validation = operation, IsTentative = true } : key;
        var next = ForeignKeyStates.With(IndexSteps.Newer(table), table.Spec.ForeignKeys.Add(added));
        return ConstraintRules.Check(next) is { } refused ? (null, refused)
            : (new(ValidationKinds.AddForeignKey, $"add the foreign key {key.Name}", 0, next, IsDone: !key.Valid, next.Spec), null);
    }

    private static (Beginning?, GeoError?) PlanValidation(TableInfo table, string name, string operation)
    {
        var key = table.Spec.ForeignKeys.FirstOrDefault(one => one.Name == name);
        if ((key is null ? ForeignKeyRules.Missing(table, name) : Busy(key.Validation)) is { } refused)
        {
            return (null, refused);
        }

        var next = key!.Valid ? null : ForeignKeyStates.Change(
            table with { SchemaVersion = table.SchemaVersion + 1 }, one => one.Name == name, one => one with { Validation = operation });
        return (new(ValidationKinds.ValidateForeignKey, $"validate the foreign key {name}", 0, next, IsDone: key.Valid, table.Spec), null);
    }

    private static (Beginning?, GeoError?) PlanNotNull(TableInfo table, string column, string operation)
    {
        if (ColumnRules.CheckExists(table, column) is { } missing)
        {
            return (null, missing);
        }

        var position = table.IndexOf(column);
        var isNeeded = table.Spec.Columns[position].Nullable;
        return (new(
            ValidationKinds.ForbidNull, $"make the column {column} not nullable", table.ColumnIds[position],
            isNeeded ? ColumnChanges.BeginNullCheck(table, position, operation) : null, IsDone: !isNeeded, table.Spec), null);
    }

    private static (Beginning?, GeoError?) PlanCheck(TableInfo table, CheckSpec check, string operation)
    {
        var all = ConstraintRules.WithPending(table);
        if ((ConstraintRules.Check(all with { Checks = all.Checks.Add(check) }, out var normal) ?? Busy(table.PendingType?.Operation))
            is { } refused)
        {
            return (null, refused);
        }

        var next = IndexSteps.Newer(table) with { PendingChecks = table.PendingChecks.Add(new(operation, normal.Checks[^1])) };
        return (new(
            ValidationKinds.AddCheck, $"add the check {check.Name}", 0, TableHistory.KeepColumns(table, next), IsDone: false, normal),
            null);
    }

    // A check must hold under both types, so a table has either a new type or new checks.
    private static (Beginning?, GeoError?) PlanType(TableInfo table, string column, string sqlType, string operation)
    {
        var (position, changed) = (table.IndexOf(column), table);
        if ((ColumnRules.CheckExists(table, column) ?? Busy(table.PendingType?.Operation ?? table.PendingChecks.FirstOrDefault()?.Operation)
            ?? TypeChanges.TryApply(table, position, sqlType, out changed)) is { } refused)
        {
            return (null, refused);
        }

        var (id, type) = (table.ColumnIds[position], changed.Spec.Columns[position].SqlType!);
        var isNeeded = TypeChanges.NeedsValidation(table, changed, position);
        var next = isNeeded ? IndexSteps.Newer(table) with { PendingType = new(operation, id, type) } : changed;
        return (new(
            ValidationKinds.SetType, $"give the column {column} the type {type}", id, TableHistory.KeepColumns(table, next),
            IsDone: !isNeeded, changed.Spec), null);
    }

    private static GeoError? Busy(string? operation) => operation is null ? null : DefinitionErrors.Of(
        SqlStates.ObjectInUse, "table-busy", $"the operation {operation} tests the rows of the table: wait until it ends, or cancel it",
        "table");

    private Task<CatalogEnd> BeginAsync(RequestState scope, TableRef name, string content, Planner planner) =>
        commit.BeginOperationAsync(scope, name.Database, content, async id =>
        {
            var (table, _, error) = await catalog.ReadTableAsync(scope, name);
            (var plan, error) = table is null ? (null, error) : planner(table.Info, id);
            if ((error ?? await DefinitionErrors.CheckVersionAsync(core, scope, plan!.Result) ?? OperationRecords.TooMany(core))
                is { } refused)
            {
                return (null, refused);
            }

            var now = core.Host.Clock;
            var begin = OperationRecords.Begin(new(
                id, name.Database, name.Table, plan!.IsDone ? OperationState.Done : OperationState.Running, now, plan.IsDone ? now : null)
            {
                Job = new(plan.Kind, plan.What, new ValidationState(table!.Info.Id, plan.ColumnId).Encode())
                {
                    Waits = plan.IsDone ? null : "waiting until every range rejects writes that violate it",
                },
            });
            return (new(plan.Table is null ? [begin] : [begin, IndexRequests.Write(table, plan.Table)]), null);
        });

    // An operation that is done at once is answered like an alteration. One on a table without rows is answered when it has ended.
    private async Task<CatalogEnd> SettleAsync(RequestState scope, CatalogEnd begun)
    {
        if (begun.Error is not null || OperationRecord.Decode(begun.Record, begun.Version) is not { Job: { } job } operation
            || core.View.TableOf(ValidationState.Decode(job.Data).Table)?.Info is not { } table)
        {
            return begun;
        }

        if (operation.HasEnded)
        {
            return await RaiseAsync(scope, table) is not { Kind: not GeoErrorKind.NotFound } late ? begun : begun with
            {
                Error = CatalogCommit.Unconfirmed(
                    $"the table was changed, but nodes that are cut off may still use its earlier definition: {late.Detail}"),
            };
        }

        var part = ForkForEmptyTable(scope);
        part.AddTable(table);
        var reads = await part.InParallelAsync(
            [.. IndexSpans.Rows(table, null)], (RequestState one, KeySpan rows) => _rows.ReadFirstAsync(one, rows, 1));
        if (Array.TrueForAll(reads, static read => read.Rows.IsEmpty))
        {
            await AwaitEndAsync(core, part, operation.Id);
        }

        return core.View.Operations.GetValueOrDefault(operation.Id) is { } now ? new(now.Encode(), now.Version, null) : begun;
    }

    // The parents of keys that no operation tests must refuse their earlier versions too.
    private async Task<GeoError?> RaiseAsync(RequestState scope, TableInfo table)
    {
        var error = await fences.RaiseAsync(scope, table);
        foreach (var spec in table.Spec.ForeignKeys.Where(static key => !key.Valid))
        {
            error ??= ForeignKey.Of(core.View, table, spec) is { } key ? await fences.RaiseAsync(scope, key.Parent.Table) : null;
        }

        return error;
    }

    /// <summary>The beginning of an operation.</summary>
    /// <param name="Kind">The kind of its job.</param>
    /// <param name="What">A description for users.</param>
    /// <param name="ColumnId">The column; zero for a check.</param>
    /// <param name="Table">The next record of the table; null if it stays.</param>
    /// <param name="IsDone">True if no row has to be tested.</param>
    /// <param name="Result">A definition with the new check or type, which the version of the cluster must allow.</param>
    private sealed record Beginning(string Kind, string What, int ColumnId, TableInfo? Table, bool IsDone, TableSpec Result);
}
