namespace OrleansGeo.Schema;

/// <summary>
/// Runs the jobs of open operations. The leader of the system range runs it. The record of an operation determines the next step, so a new
/// leader continues where the old one stopped, and a former leader fails at its next write of the record.
/// </summary>
internal sealed class JobRunner(GatewayServices core, CatalogCommit commit)
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);

    // Wait this long for all nodes to learn of a change of the catalog. A node that learns of it later delays only its own requests.
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    // After this time, another operation of the same kind gets its turn.
    private static readonly TimeSpan s_turnTime = TimeSpan.FromSeconds(3);
    private readonly List<Turns> _kinds = [];
    private readonly OperationObstacles _obstacles = new(core, commit);

    /// <summary>Adds the job for a kind of operation.</summary>
    public void Add(IOperationJob job) => Add(
        operation => operation.Job?.Kind == job.Kind,
        async (scope, operation) =>
            await job.StepAsync(scope, operation) is { } step && await RecordAsync(operation, step) && !step.IsWaiting);

    /// <summary>Adds a job whose state is not a <see cref="JobState"/>. It records its steps with <see cref="WriteAsync"/>.</summary>
    /// <param name="owns">True for the operations of the job.</param>
    /// <param name="step">Executes and records the next step. Returns false if the operation cannot continue now.</param>
    public void Add(Func<OperationRecord, bool> owns, Func<RequestState, OperationRecord, Task<bool>> step) => _kinds.Add(new(owns, step));

    /// <summary>Starts the next turn of each kind that has an open operation. Called regularly by the node.</summary>
    public void Run()
    {
        foreach (var kind in _kinds)
        {
            if (!kind.IsBusy && core.View.Operations.Count > 0 && Next(kind) is { } operation)
            {
                (kind.Last, kind.IsBusy) = (operation.Id, true);
                _ = RunAsync(kind, operation.Id);
            }
        }
    }

    /// <summary>Returns the write that cancels an operation. Its job then removes what it has made, and ends it.</summary>
    public static CatalogPlan PlanCancel(OperationRecord operation) =>
        new([OperationQueries.Write(operation with { State = OperationState.Cancelling })]);

    /// <summary>
    /// Executes the write of an operation's record, and any further writes of the catalog with it. Returns true once this node sees them.
    /// </summary>
    public async Task<bool> WriteAsync(params ImmutableArray<KeyWrite> writes)
    {
        // A new timeout, because the step may have used up its own.
        var scope = NewScope();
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

    private static bool IsOpen(OperationRecord operation) => operation is { HasEnded: false, State: not OperationState.Paused };

    private OperationRecord? Next(Turns kind)
    {
        var open = core.View.Operations.Values.Where(operation => IsOpen(operation) && kind.Owns(operation));
        return open.FirstOrDefault(operation => string.CompareOrdinal(operation.Id, kind.Last) > 0) ?? open.FirstOrDefault();
    }

    private async Task RunAsync(Turns kind, string id)
    {
        var began = core.Host.Time.GetTimestamp();
        try
        {
            while (core.Host.Time.GetElapsedTime(began) < s_turnTime
                && core.View.Operations.TryGetValue(id, out var operation) && IsOpen(operation)
                && await StepAsync(kind, operation))
            {
                // The record determines the next step.
            }
        }
        finally
        {
            kind.IsBusy = false;
        }
    }

    // A step that records its progress removes the obstacle with it. A job that has recorded what it waits for needs no second reason.
    private async Task<bool> StepAsync(Turns kind, OperationRecord operation)
    {
        var scope = NewScope();
        if (await kind.StepAsync(scope, operation with { Obstacle = null }))
        {
            return true;
        }

        if (core.View.Operations.GetValueOrDefault(operation.Id)?.Version == operation.Version)
        {
            var error = scope.LastError?.Detail;
            await _obstacles.RecordAsync(operation.Id, error != operation.Job?.Waits ? error : null);
        }

        return false;
    }

    private async Task<bool> RecordAsync(OperationRecord operation, JobStep step)
    {
        var next = !step.IsLast ? operation with { Job = step.Job } : operation with
        {
            Job = step.Job with { Waits = null },
            Ended = core.Host.Clock,
            State = step.Job.Failure is not null ? OperationState.Failed
                : operation.State == OperationState.Cancelling ? OperationState.Cancelled
                : OperationState.Done,
        };
        var isUnchanged = step.Writes.IsEmpty && next.Encode().AsSpan().SequenceEqual(operation.Encode());
        return !isUnchanged && await WriteAsync([OperationQueries.Write(next), .. step.Writes]);
    }

    private RequestState NewScope() => new(core.Host, new(s_stepTimeout), HlcTimestamp.Zero, CancellationToken.None);

    private sealed record Turns(Func<OperationRecord, bool> Owns, Func<RequestState, OperationRecord, Task<bool>> StepAsync)
    {
        public string Last { get; set; } = string.Empty;

        public bool IsBusy { get; set; }
    }
}
