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

    private delegate (ValidationPlan? Plan, GeoError? Error) Planner(TableDescriptor table, string operation);

    public Task<CatalogEnd> ForbidNullAsync(RequestState scope, TableRef name, string column) => BeginAsync(
        scope, name, $"forbid null {name.Database} {name.Table} {column}", (table, id) => ValidationPlans.OfNotNull(table, column, id));

    public async Task<CatalogEnd> AddCheckAsync(RequestState scope, TableRef name, CheckSpec check) => await SettleAsync(
        scope, await BeginAsync(
            scope, name, $"add check {name.Database} {name.Table} {RequestIds.Hex(check, StoreCodec.Write)}",
            (table, id) => ValidationPlans.OfCheck(table, check, id)));

    public async Task<CatalogEnd> SetTypeAsync(RequestState scope, TableRef name, string column, string sqlType) => await SettleAsync(
        scope, await BeginAsync(
            scope, name, $"set type {name.Database} {name.Table} {column} {sqlType}",
            (table, id) => WithoutDefinedType(ValidationPlans.OfType(table, new(name, column, sqlType), id))));

    public async Task<CatalogEnd> AddForeignKeyAsync(RequestState scope, TableRef name, ForeignKeySpec given)
    {
        var key = ForeignKeyRules.AsGiven(given);
        var content = $"add foreign key {name.Database} {name.Table} {RequestIds.Hex(key, StoreCodec.Write)}";
        var begun = await BeginAsync(scope, name, content, (table, id) => ValidationPlans.OfForeignKey(table, key, id));
        return await SettleAsync(scope, begun);
    }

    public async Task<CatalogEnd> ValidateForeignKeyAsync(RequestState scope, TableRef name, string key) => await SettleAsync(
        scope,
        await BeginAsync(
            scope, name, $"validate foreign key {name.Database} {name.Table} {key}",
            (table, id) => ValidationPlans.OfValidation(table, key, id)));

    /// <summary>Begins a change of the locality that has <see cref="TableLocality.RegionalByRow.Follows"/>.</summary>
    public async Task<CatalogEnd> FollowAsync(RequestState scope, TableRef name, TableMove move) => await SettleAsync(
        scope,
        await BeginAsync(
            scope, name, $"follow {name.Database} {name.Table} {RequestIds.Hex(move, StoreCodec.Write)}",
            (table, id) => ValidationPlans.OfFollowing(table, move, id)));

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

    // No use shows a pending type, so its enum or domain could be changed or dropped while the operation runs.
    private static (ValidationPlan?, GeoError?) WithoutDefinedType((ValidationPlan? Plan, GeoError? Error) planned) =>
        TypeDeclaration.NamedIn(planned.Plan?.Table?.PendingType?.SqlType) is [] ? planned
        : (null, DefinitionErrors.Unsupported("bad-sql-type", "only ALTER TABLE of SQL can give a column an enum or domain", "sqlType"));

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
            var late = await RaiseAsync(scope, table);
            return late is null or { Kind: GeoErrorKind.NotFound } ? begun : begun with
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
    private async Task<GeoError?> RaiseAsync(RequestState scope, TableDescriptor table)
    {
        var error = await fences.RaiseAsync(scope, table);
        foreach (var spec in table.Spec.ForeignKeys.Where(static key => !key.Valid))
        {
            if (error is null && ForeignKey.Of(core.View, table, spec) is { } key)
            {
                error = await fences.RaiseAsync(scope, key.Parent.Table);
            }
        }

        return error;
    }
}
