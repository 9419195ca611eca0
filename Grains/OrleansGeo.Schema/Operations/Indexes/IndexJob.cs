using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Adds, drops and verifies indexes, one step after the other. The records of the operation and of its table determine the next step, and
/// every write requires that they have not changed since they were read.
/// </summary>
internal sealed class IndexJob(GatewayServices core, SchemaFences fences, IndexBackfill backfill, IndexVerification verification)
    : IOperationJob
{
    /// <summary>Test builds only: an index is read before every row has its entry.</summary>
    public const string BugReadsEarly = "indexes.reads-early";

    private readonly IndexCursors _cursors = new(core);

    public string Kind => IOperationJob.IndexKind;

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var job = operation.Index!;
        var table = core.View.Tables.GetValueOrDefault((operation.Database, operation.Table!));
        var position = table is null ? -1 : IndexSteps.PositionOf(table.Info, job.IndexId);
        if (position < 0)
        {
            return Step(Ended(operation, job, isDone: !job.IsWanted));
        }

        (scope.Schema.IsReliedOn, var index) = (true, RowLayout.Of(table!.Info).Indexes[position]);
        scope.AddTable(table.Info);
        if (await fences.RaiseWhenUnusedAsync(scope, table.Info) is not null)
        {
            return null;
        }

        switch (IndexSteps.Next(index.State.Phase, job))
        {
            case IndexStep.Maintain:
                return Move(operation, table, index.State with { Phase = IndexPhase.Filling });
            case IndexStep.Leave:
                return Move(operation, table, index.State with { Phase = IndexPhase.Leaving });
            case IndexStep.Fill:
                var filling = await backfill.FillAsync(scope, table.Info, index, job, IsOutdated);
                return filling is { } filled ? Filled(operation, table, index.State, filled) : null;
            case IndexStep.Clear:
                var clearing = await _cursors.ContinueAsync(scope, job, from => backfill.ClearAsync(scope, table.Info, from));
                return clearing is { } cleared ? Cleared(operation, table, cleared) : null;
            case IndexStep.Compare:
                var comparing = await _cursors.ContinueAsync(scope, job, from => verification.CompareAsync(scope, table.Info, index, from));
                return comparing is { } compared ? Compared(operation, compared) : null;
            default:
                return Step(Ended(operation, job, true));
        }

        bool IsOutdated() => core.View.Operations.GetValueOrDefault(operation.Id)?.Version != operation.Version
            || core.Host.LocalReplica(SystemKeys.RangeId) is not { HasLease: true };
    }

    private static JobStep Step(params ImmutableArray<KeyWrite> writes) => new(Job: null) { Writes = writes };

    private JobStep Compared(OperationRecord operation, IndexJobStep compared) =>
        Step(compared.IsAtEnd ? Ended(operation, compared.Task, true) : OperationRecords.Write(operation with { Index = compared.Task }));

    // An index that cannot be filled is removed again, like one whose operation is cancelled.
    private JobStep Filled(OperationRecord operation, TableRecord table, IndexState state, IndexJobStep filled)
    {
        var next = operation with { Index = filled.Task };
        if (filled.Task.Failure is not null)
        {
            next = IndexJobState.SetWanted(next, isWanted: false);
            return Step(OperationRecords.Write(next with { State = OperationState.Cancelling }));
        }

        if (!filled.IsAtEnd && !PlantedBug.Is(BugReadsEarly))
        {
            return Step(OperationRecords.Write(next));
        }

        var ready = state with
        {
            Phase = IndexPhase.Ready,
            ReadableFrom = HlcTimestamp.Later(filled.Task.At, core.Host.Clock),
        };
        return Step(Ended(next, filled.Task, true), IndexRequests.Write(table, IndexSteps.Set(table.Info, ready)));
    }

    private JobStep Cleared(OperationRecord operation, TableRecord table, IndexJobStep cleared) => !cleared.IsAtEnd
        ? Step(OperationRecords.Write(operation with { Index = cleared.Task }))
        : Step(Ended(operation, cleared.Task, true), IndexRequests.Write(table, IndexSteps.Removed(table.Info, cleared.Task.IndexId)));

    private static JobStep Move(OperationRecord operation, TableRecord table, IndexState state) => Step(
        OperationRecords.Write(operation with { Index = operation.Index! with { Next = null } }),
        IndexRequests.Write(table, IndexSteps.Set(table.Info, state)));

    private KeyWrite Ended(OperationRecord operation, IndexJobState job, bool isDone) => OperationRecords.Write(operation with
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
