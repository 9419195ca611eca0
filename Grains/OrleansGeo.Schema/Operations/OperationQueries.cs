namespace OrleansGeo.Schema.Operations;

/// <summary>Lists operations for users, and pauses, resumes and cancels them.</summary>
internal sealed class OperationQueries(GatewayServices core, CatalogCommit commit, PlacementChanges changes, OperationProgress progress)
{
    /// <summary>Lists the operations. The function returns the backup that an operation verifies, which only its job can read.</summary>
    public Listing<OperationInfo> List(Func<OperationRecord, VerifiedBackup?> verifiedBy) => new([
        .. core.View.Operations.Values.OrderByDescending(operation => operation.Begun)
            .ThenBy(operation => operation.Id, StringComparer.Ordinal)
            .Select(operation => progress.Describe(operation) with { Verified = verifiedBy(operation) }),
    ]);

    public async Task<GeoResult<OperationInfo>> GetAsync(RequestState scope, string id)
    {
        // A node that does not know the operation may be behind.
        if (!core.View.Operations.ContainsKey(id) && await core.RefreshSystemAsync(scope) is { } late)
        {
            return scope.Fail<OperationInfo>(late);
        }

        return core.View.Operations.TryGetValue(id, out var operation)
            ? scope.Ok(progress.Describe(operation)) : scope.Fail<OperationInfo>(NotFound(id));
    }

    /// <summary>Returns the operation that a change has begun, paused, resumed or cancelled.</summary>
    public async Task<GeoResult<OperationInfo>> AnswerAsync(RequestState scope, Task<CatalogEnd> change)
    {
        var end = await change;
        return end.Error is { } failed
            ? scope.Fail<OperationInfo>(failed)
            : scope.Ok(progress.Describe(OperationRecord.Decode(end.Record, end.Version)));
    }

    public Task<GeoResult<OperationInfo>> SteerAsync(RequestState scope, string id, OperationCommand command)
    {
        var anchor = SystemKeys.Operation(id);
        var body = RequestIds.Hash($"{command} operation {id}");
        var request = new CatalogRequest(string.Empty, anchor, scope.Options.IdempotencyKey, body);
        return AnswerAsync(scope, commit.RunAsync(scope, request, [anchor], async found =>
        {
            if (found[0].Value is not { } bytes)
            {
                return (null, NotFound(id));
            }

            var operation = OperationRecord.Decode(bytes, found[0].Version);
            if (Refuse(operation, command) is { } refused)
            {
                return (null, refused);
            }

            if (command != OperationCommand.Cancel)
            {
                var state = command == OperationCommand.Pause ? OperationState.Paused : OperationState.Running;
                return (new([OperationRecords.Write(operation with { State = state })]), null);
            }

            if (operation.MovesData)
            {
                return await changes.PlanUndoAsync(scope, operation);
            }

            return (operation.Job is not null ? PlanCancel(operation) : IndexRequests.PlanUndo(operation, core.Host.Clock), null);
        }));
    }

    // The job of the operation then removes what it has made, and ends it.
    private static CatalogPlan PlanCancel(OperationRecord operation) =>
        new([OperationRecords.Write(operation with { State = OperationState.Cancelling })]);

    private static GeoError? Refuse(OperationRecord operation, OperationCommand command) =>
        operation.HasEnded ? PlacementRules.Refusal(
            "operation-ended", $"the operation {operation.Id} is {operation.State.ToString().ToLowerInvariant()} already; to revert "
            + "it, make a new change", "operation")
        : operation.State == OperationState.Cancelling && command != OperationCommand.Cancel ? PlacementRules.Refusal(
            "operation-cancelled", $"the operation {operation.Id} is being cancelled, which cannot be paused or resumed", "operation")
        : null;

    private static GeoError NotFound(string id) => new(
        GeoErrorKind.NotFound, "operation-not-found",
        $"there is no operation {DatumText.Quote(id)}; operations are kept for a day after they end", "operation");
}
