namespace OrleansGeo.Schema;

/// <summary>
/// Adds, drops and verifies indexes, one step after the other. The records of the operation and of its table determine the next step, and
/// every write requires that they have not changed since they were read.
/// </summary>
internal sealed class IndexJob(
    GatewayServices core, JobRunner runner, SchemaFences fences, IndexBackfill backfill, IndexVerification verification)
{
    /// <summary>Test builds only: an index is read before every row has its entry.</summary>
    public const string BugReadsEarly = "indexes.reads-early";

    /// <summary>True if an operation works on an index.</summary>
    public static bool Owns(OperationRecord operation) => operation.Index is not null;

    /// <summary>Executes and records the next step. Returns false if the operation cannot continue now.</summary>
    public async Task<bool> StepAsync(RequestState scope, OperationRecord operation)
    {
        var job = operation.Index!;
        var table = core.View.Tables.GetValueOrDefault((operation.Database, operation.Table!));
        var position = table is null ? -1 : IndexSteps.PositionOf(table.Info, job.IndexId);
        if (position < 0)
        {
            return await runner.WriteAsync(Ended(operation, job, isDone: !job.IsWanted));
        }

        (scope.ReliesOnSchema, var index) = (true, RowLayout.Of(table!.Info).Indexes[position]);
        scope.AddTable(table.Info);
        if (await fences.RaiseAsync(scope, table.Info) is not null)
        {
            return false;
        }

        switch (IndexSteps.Next(index.State.Phase, job))
        {
            case IndexStep.Maintain:
                return await MoveAsync(operation, table, index.State with { Phase = IndexPhase.Filling });
            case IndexStep.Leave:
                return await MoveAsync(operation, table, index.State with { Phase = IndexPhase.Leaving });
            case IndexStep.Fill:
                return await backfill.FillAsync(scope, table.Info, index, job) is { } filled
                    && await FilledAsync(operation, table, index.State, filled);
            case IndexStep.Clear:
                return await backfill.ClearAsync(scope, table.Info, job) is { } cleared
                    && await ClearedAsync(operation, table, cleared);
            case IndexStep.Compare:
                return await verification.CompareAsync(scope, table.Info, index, job) is { } compared
                    && await runner.WriteAsync(compared.IsAtEnd
                        ? Ended(operation, compared.Task, true) : OperationQueries.Write(operation with { Index = compared.Task }));
            default:
                return await runner.WriteAsync(Ended(operation, job, true));
        }
    }

    // An index that cannot be filled is removed again, like one whose operation is cancelled.
    private Task<bool> FilledAsync(OperationRecord operation, TableRecord table, IndexState state, IndexJobStep filled)
    {
        var next = operation with { Index = filled.Task };
        if (filled.Task.Failure is not null)
        {
            next = IndexJobState.SetWanted(next, isWanted: false);
            return runner.WriteAsync(OperationQueries.Write(next with { State = OperationState.Cancelling }));
        }

        if (!filled.IsAtEnd && !PlantedBug.Is(BugReadsEarly))
        {
            return runner.WriteAsync(OperationQueries.Write(next));
        }

        var ready = state with
        {
            Phase = IndexPhase.Ready,
            ReadableFrom = HlcTimestamp.Later(filled.Task.At, core.Host.Clock),
        };
        return runner.WriteAsync(Ended(next, filled.Task, true), IndexRequests.Write(table, IndexSteps.Set(table.Info, ready)));
    }

    private Task<bool> ClearedAsync(OperationRecord operation, TableRecord table, IndexJobStep cleared) => !cleared.IsAtEnd
        ? runner.WriteAsync(OperationQueries.Write(operation with { Index = cleared.Task }))
        : runner.WriteAsync(
            Ended(operation, cleared.Task, true), IndexRequests.Write(table, IndexSteps.Removed(table.Info, cleared.Task.IndexId)));

    private Task<bool> MoveAsync(OperationRecord operation, TableRecord table, IndexState state) => runner.WriteAsync(
        OperationQueries.Write(operation with { Index = operation.Index! with { Next = null } }),
        IndexRequests.Write(table, IndexSteps.Set(table.Info, state)));

    private KeyWrite Ended(OperationRecord operation, IndexJobState job, bool isDone) => OperationQueries.Write(operation with
    {
        State = job.Failure is not null ? OperationState.Failed
            : !isDone || operation.State == OperationState.Cancelling ? OperationState.Cancelled
            : OperationState.Done,
        Ended = core.Host.Clock,
        Ranges = core.View.RangesByStart.Values.Count(range => core.View.TableOf(range.PartitionId)?.Info is { } table
            && table.Database == operation.Database && table.Spec.Name == operation.Table),
        Index = job,
    });
}
