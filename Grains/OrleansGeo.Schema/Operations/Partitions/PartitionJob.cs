using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Continues changes of tables that are regional by row, which take several steps. The leader of the system range runs it. The records
/// determine the next step.
/// <para>
/// A key exists in one region only, because a request that inserts a row requires that the key is missing in all other partitions. So a new
/// partition accepts no rows before every node looks there. And rows are moved to one region only when no request inserts them elsewhere
/// any more. The ranges of the table enforce this: they reject requests that use an older record.
/// </para>
/// </summary>
internal sealed class PartitionJob(
    GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences, PlacementChanges placement, IGeoStore store)
    : IPeriodicTask
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);
    private readonly RowGathering _gathering = new(core, store);
    private readonly OperationObstacles _obstacles = new(core, commit);
    private string _last = string.Empty;

    public Task StartStep() => Next() is not null ? RunAsync() : Task.CompletedTask;

    /// <summary>Opens the new partitions of a database's tables right after a change that every live node has applied.</summary>
    public async Task OpenAsync(RequestState scope, string database)
    {
        var view = core.View;
        foreach (var table in view.Tables.Values.Where(table => table.Info.Database == database))
        {
            if (view.Databases.TryGetValue(database, out var owner) && TableLocalityChanges.Opened(table.Info, owner.Spec) is not null
                && await fences.RaiseAsync(scope, table.Info) is null)
            {
                await WriteAsync(scope, table, spec => NextRecord(table.Info, spec));
            }
        }
    }

    // Take turns, so that a table whose change is blocked does not delay the others.
    private TableRecord? Next()
    {
        TableRecord? first = null;
        foreach (var (_, table) in core.View.Tables)
        {
            if (core.View.Databases.TryGetValue(table.Info.Database, out var database)
                && (MovesRowsNext(table.Info) ? !IsPaused(table.Info) : NextRecord(table.Info, database.Spec) is not null))
            {
                if (string.CompareOrdinal(NameOf(table.Info), _last) > 0)
                {
                    return table;
                }

                first ??= table;
            }
        }

        return first;
    }

    // A former rule would keep rows from moving, so it ends first.
    private static bool MovesRowsNext(TableDescriptor table) => table.Becomes is not null && !FormerRegionRule.IsInUse(table);

    // Returns the next record of a table whose rows do not move next. It may be written once the ranges reject requests that use a
    // record older than the current one.
    private TableDescriptor? NextRecord(TableDescriptor table, DatabaseSpec database)
    {
        var settled = TableHistory.Settled(table, core.Host.Clock);
        return TableLocalityChanges.Opened(settled ?? table, database) is { } opened ? TableHistory.Keep(table, opened) : settled;
    }

    private static string NameOf(TableDescriptor table) => $"{table.Database}\0{table.Spec.Name}";

    private bool IsPaused(TableDescriptor table) => OperationsOn(table).Any(static operation => operation.State == OperationState.Paused);

    private IEnumerable<OperationRecord> OperationsOn(TableDescriptor table) => core.View.Operations.Values.Where(
        operation => operation is { HasEnded: false, MovesData: true }
            && operation.Database == table.Database && (operation.Table ?? table.Spec.Name) == table.Spec.Name);

    // A step that has written the record of its table has moved no rows, so the next one needs no pause.
    private async Task RunAsync()
    {
        var continues = true;
        while (continues && Next() is { } table)
        {
            await StepAsync(table);
            continues = core.View.TableOf(table.Info.Id)?.Version > table.Version
                && core.Host.LocalReplica(SystemKeys.RangeId) is { HasLease: true };
        }
    }

    private async Task StepAsync(TableRecord table)
    {
        _last = NameOf(table.Info);
        var scope = core.Host.NewRequest(s_stepTimeout);

        // The ranges do not reject requests of a node that learns of the change in time.
        await commit.AwaitEverywhereAsync(scope.Fork(s_announceTimeout), core.View.Applied);
        var obstacle = (await fences.RaiseAsync(scope, table.Info))?.Detail;
        if (obstacle is null && !MovesRowsNext(table.Info))
        {
            await WriteAsync(scope, table, database => NextRecord(table.Info, database));
        }
        else
        {
            obstacle ??= await GatherAsync(scope, table);
        }

        foreach (var operation in OperationsOn(table.Info))
        {
            await _obstacles.RecordAsync(operation.Id, obstacle);
        }
    }

    // Returns null, or why the step could not be completed.
    private async Task<string?> GatherAsync(RequestState scope, TableRecord table)
    {
        if (core.View.Databases.GetValueOrDefault(table.Info.Database)?.Spec is not { } database)
        {
            return null;
        }

        var step = await _gathering.StepAsync(scope, TableHistory.Settled(table.Info, core.Host.Clock) ?? table.Info, database);
        if (step.Next is { } next)
        {
            await WriteAsync(scope, table, now => DatabaseChanges.AreSame(now, database) ? TableHistory.Keep(table.Info, next) : null);
        }

        if (step.Failure is { } failure)
        {
            return await FailAsync(table.Info, failure);
        }

        return step.Obstacle;
    }

    // Returns null, or why the operation has not ended yet.
    private async Task<string?> FailAsync(TableDescriptor table, string failure)
    {
        var scope = core.Host.NewRequest(s_stepTimeout);
        var (plan, error) = await placement.PlanFailureAsync(
            scope, table, [.. OperationsOn(table).Where(static operation => operation.Move?.Locality is not null)], failure);
        if (plan is not null && (await commit.WriteOnceAsync(scope, plan.Writes)).Outcome is RangeOutcome.Written written)
        {
            await commit.AwaitEverywhereAsync(scope, written.Index);
        }

        return plan is null ? $"{failure}; the change cannot be reverted now: {error!.Detail}" : null;
    }

    // The write replaces the very record that the ranges enforce, so nothing has changed since.
    private async Task WriteAsync(RequestState scope, TableRecord table, Func<DatabaseSpec, TableDescriptor?> nextRecord)
    {
        var key = SystemKeys.Database(table.Info.Database);
        if (await catalog.ReadAsync(scope, key) is { Found.Values: [{ Value: { } owner } found] }
            && nextRecord(SystemRecords.DecodeDatabase(owner, found.Version).Spec) is { } next)
        {
            var end = await commit.WriteOnceAsync(scope, IndexRequests.Write(table, next), CatalogChanges.Touch(key, found));
            if (end.Outcome is RangeOutcome.Written written)
            {
                await commit.AwaitEverywhereAsync(scope, written.Index);
            }
        }
    }
}
