namespace OrleansGeo.Schema.Jobs;

/// <summary>
/// The periodic task of an <see cref="IOperationJob"/>: its open operations take turns. The record of an operation determines the next
/// step, so a new leader of the system range continues where the old one stopped, and a former leader fails at its next write.
/// </summary>
internal sealed class JobTurns(GatewayServices core, CatalogCommit commit, IOperationJob job) : IPeriodicTask
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);

    // Wait this long for all nodes to learn of a change of the catalog. A node that learns of it later delays only its own requests.
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    // After this time, another operation of the same kind gets its turn.
    private static readonly TimeSpan s_turnTime = TimeSpan.FromSeconds(3);
    private readonly OperationObstacles _obstacles = new(core, commit);
    private string _last = string.Empty;

    private bool HasLease => core.Host.LocalReplica(SystemKeys.RangeId) is { HasLease: true };

    public Task StartStep() => core.View.Operations.Count > 0 && Next() is not null ? RunAsync() : Task.CompletedTask;

    private static string? KindOf(OperationRecord operation) => operation.Index is null ? operation.Job?.Kind : IOperationJob.IndexKind;

    private OperationRecord? Next()
    {
        var open = core.View.Operations.Values.Where(operation => operation.NeedsSteps && KindOf(operation) == job.Kind);
        return open.FirstOrDefault(operation => string.CompareOrdinal(operation.Id, _last) > 0) ?? open.FirstOrDefault();
    }

    // An operation that began while the previous one was ending has missed the run that its record caused.
    private async Task RunAsync()
    {
        var continues = true;
        while (continues && Next() is { } operation)
        {
            await RunAsync(operation.Id);
            continues = core.View.Operations.GetValueOrDefault(operation.Id) is { HasEnded: true } && HasLease;
        }
    }

    private async Task RunAsync(string id)
    {
        _last = id;
        var began = core.Host.Time.GetTimestamp();
        while (core.Host.Time.GetElapsedTime(began) < s_turnTime
            && core.View.Operations.TryGetValue(id, out var operation) && operation.NeedsSteps
            && await StepAsync(operation) && HasLease)
        {
            // The record determines the next step. After a move of the lease, the new leader takes it.
        }
    }

    // A step that records its progress removes the obstacle with it. A job that has recorded what it waits for needs no second reason.
    private async Task<bool> StepAsync(OperationRecord operation)
    {
        var (scope, cleared) = (core.Host.NewRequest(s_stepTimeout), operation with { Obstacle = null });
        if (await job.StepAsync(scope, cleared) is { } step && await RecordAsync(cleared, step) && !step.IsWaiting)
        {
            return true;
        }

        if (core.View.Operations.GetValueOrDefault(operation.Id)?.Version == operation.Version)
        {
            var error = scope.Whole.LastError?.Detail;
            await _obstacles.RecordAsync(operation.Id, error != operation.Job?.Waits ? error : null);
        }

        return false;
    }

    private async Task<bool> RecordAsync(OperationRecord operation, JobStep step)
    {
        if (step.Job is null)
        {
            return await WriteAsync(step.Writes);
        }

        var next = !step.IsLast ? operation with { Job = step.Job } : operation with
        {
            Job = step.Job with { Waits = null },
            Ended = core.Host.Clock,
            State = step.Job.Failure is not null ? OperationState.Failed
                : operation.State == OperationState.Cancelling ? OperationState.Cancelled
                : OperationState.Done,
        };
        var isUnchanged = step.Writes.IsEmpty && next.Encode().AsSpan().SequenceEqual(operation.Encode());
        return !isUnchanged && await WriteAsync([OperationRecords.Write(next), .. step.Writes]);
    }

    // Executes the write of an operation's record, and any further writes of the catalog with it. Returns true once this node sees them.
    private async Task<bool> WriteAsync(ImmutableArray<KeyWrite> writes)
    {
        // A new timeout, because the step may have used up its own.
        var scope = core.Host.NewRequest(s_stepTimeout);
        if ((await commit.WriteOnceAsync(scope, writes)).Outcome is not RangeOutcome.Written written)
        {
            return false;
        }

        if (writes.Length > 1)
        {
            await commit.AwaitEverywhereAsync(scope.Fork(s_announceTimeout), written.Index);
        }

        return await core.AwaitViewAsync(scope, written.Index) is null;
    }
}
