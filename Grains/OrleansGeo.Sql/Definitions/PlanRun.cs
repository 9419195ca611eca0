using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes the steps of one plan. If an operation fails, the steps before it are reverted as far as possible. They stay after any other
/// error: a repeat may get past that error, and would then take the reverted steps for done.
/// </summary>
internal sealed class PlanRun(GatewayServices core, StoreCalls calls, RequestState scope, DefinitionPlan plan)
{
    private const string Partly = "the statement was executed in part";

    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    // The names of the steps that IF [NOT] EXISTS has skipped. Their objects belong to other requests, so they are not reverted.
    private readonly HashSet<string> _skipped = [];

    private bool _hasChanged;
    private bool _isInLastStep;

    public async Task RunAsync()
    {
        for (var i = 0; i < plan.Steps.Count; i++)
        {
            _isInLastStep = i == plan.Steps.Count - 1;
            if (await RunAsync(plan.Steps[i], $"{i}") is { } failure)
            {
                _isInLastStep = false;
                var isReverted = await RevertAsync(i);
                await AnnounceAsync();
                throw isReverted ? failure : new(failure.State, $"{failure.Message}; {Partly}", failure.Offset);
            }
        }

        if (plan.Steps is [.., DefinitionStep.Operation])
        {
            await AnnounceAsync();
        }
    }

    private static StoreFailedException Unknown(string detail, string? operation = null)
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, SqlStates.OutcomeUnknown);
        return new(new(
            GeoErrorKind.OutcomeUnknown, "outcome-unknown", detail, RetryAfterMs: 100,
            Facts: operation is null ? facts : facts.Add("operation", operation)));
    }

    // Most mistakes are found while planning. The store finds those about regions, and those that a concurrent change has caused.
    private static string StateOf(GeoError error) => error.Facts?.GetValueOrDefault(SqlFacts.State) ?? error.Code switch
    {
        "database-exists" => SqlStates.DuplicateDatabase,
        "database-not-found" => SqlStates.InvalidCatalogName,
        "table-exists" or "index-exists" => SqlStates.DuplicateTable,
        "table-not-found" => SqlStates.UndefinedTable,
        "column-exists" or "duplicate-column" => SqlStates.DuplicateColumn,
        "column-not-found" or "unknown-column" => SqlStates.UndefinedColumn,
        "unknown-region" or "region-not-in-database" => SqlStates.UndefinedObject,
        "bad-name" => SqlStates.InvalidName,
        "table-busy" or "database-in-use" => SqlStates.ObjectInUse,
        "column-in-use" or "rows-would-move" or "region-in-key" or "region-column-stays" => SqlStates.FeatureNotSupported,
        "region-has-rows" or "region-in-rule" or "region-is-home" or "region-in-failover" or "region-is-primary" or "region-is-secondary"
            or "region-in-super-region" => SqlStates.DependentObjects,
        _ => error.Kind switch
        {
            GeoErrorKind.AlreadyExists => SqlStates.DuplicateObject,
            GeoErrorKind.NotFound => SqlStates.UndefinedObject,
            _ => SqlStates.InvalidParameterValue,
        },
    };

    // Returns whether nothing is left of the steps before the one that has failed.
    private async Task<bool> RevertAsync(int failed)
    {
        var isComplete = true;
        for (var i = failed - 1; i >= 0; i--)
        {
            if (!_skipped.Contains($"{i}") && (plan.Steps[i].Undo is not { } undo || !await TryRunAsync(undo, $"undo {i}")))
            {
                isComplete = false;
                if (plan.Steps[i].GuardsEarlierSteps)
                {
                    break;
                }
            }
        }

        return isComplete;
    }

    // The store may refuse a step, such as a check that does not fit the new type of its column.
    private async Task<bool> TryRunAsync(DefinitionStep step, string name)
    {
        try
        {
            return await RunAsync(step, name) is null;
        }
        catch (SqlException)
        {
            return false;
        }
    }

    // Returns the error of an operation that has failed, and throws all others.
    private async Task<SqlException?> RunAsync(DefinitionStep step, string name)
    {
        switch (step)
        {
            case DefinitionStep.OnTable table:
                await CallAsync(table.Call, step, name);
                return null;
            case DefinitionStep.OnDatabase database:
                await CallAsync(database.Call, step, name);
                return null;
            default:
                var operation = (DefinitionStep.Operation)step;
                return await CallAsync(operation.Call, step, name) is { } begun ? await AwaitEndAsync(operation, begun) : null;
        }
    }

    // Returns null if IF [NOT] EXISTS excuses the error.
    private async Task<T?> CallAsync<T>(StoreRequest<T> call, DefinitionStep step, string name)
        where T : class
    {
        var result = await calls.AskAsync(call, name, step);
        if (result.IsOk)
        {
            _hasChanged = true;
            return result.Value;
        }

        var error = result.Error;
        if (step.Excuse is { } excuse && excuse.Code == error.Code)
        {
            plan.Notices.Add(excuse.Notice);
            _skipped.Add(name);
            return null;
        }

        throw error.Kind is GeoErrorKind.Unprocessable or GeoErrorKind.AlreadyExists or GeoErrorKind.NotFound
            ? new SqlException(StateOf(error), _hasChanged ? $"{error.Detail}; {Partly}" : error.Detail, step.Offset)
            : _hasChanged ? Unknown($"{Partly}, and then a step ended with this error: {error.Detail}")
            : new StoreFailedException(error);
    }

    // Reading an operation from the store needs a right for the whole cluster. The caller has begun this one, so it may see its end.
    private async Task<SqlException?> AwaitEndAsync(DefinitionStep.Operation step, OperationInfo begun)
    {
        while (core.View.Operations.GetValueOrDefault(begun.Id) is { } operation)
        {
            if (operation.HasEnded)
            {
                return step.ErrorOf(operation);
            }

            if (await core.AwaitViewAsync(scope, core.View.Applied.Next) is not null)
            {
                throw Unknown(
                    $"the request has ended, but the operation {begun.Id} continues ({begun.What}); "
                    + (_isInLastStep ? "watch the operation" : $"{Partly}, and its later steps will not run; check the table")
                    + (scope.IdempotencyKey is null ? "" : ", or repeat the request with the same idempotency key"), begun.Id);
            }
        }

        // Nothing is reverted here: the statement may have succeeded, and a later one may have removed its effect.
        return begun.State == OperationState.Done || step.IsInEffect(core.View) ? null : throw new SqlException(
            SqlStates.WrongObjectState,
            $"the result of the operation {begun.Id} ({begun.What}) is not kept any more, and the table does not have its change: it has "
            + "failed, or the table was changed again; check the table, and send the missing statements with a new idempotency key",
            step.Offset);
    }

    // The next request may go to another node, which must know the end of the operation too. A node that is late finds it out itself.
    private async Task AnnounceAsync()
    {
        var part = scope.Fork(s_announceTimeout);
        await CatalogAnnouncement.AwaitNodesAsync(core, part, core.View.Applied);
        scope.AddHops(part.Path);
    }
}
