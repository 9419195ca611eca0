using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Erasure;

/// <summary>Turns the <see cref="ErasureRun"/> of each operation into the steps of its job.</summary>
internal sealed class ErasureRuns(GatewayServices core)
{
    private readonly Dictionary<string, (ErasureRun Run, long Before)> _runs = new(StringComparer.Ordinal);

    /// <summary>Begins the run of an operation, or reports how far it is.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="begin">Begins a run.</param>
    /// <param name="end">Returns the step after a run that has succeeded.</param>
    public async Task<JobStep> StepAsync(OperationRecord operation, Func<ErasureRun> begin, Func<JobState, ErasureState, JobStep> end)
    {
        // The run of an operation that no longer needs steps has stopped by itself, and holds keys.
        foreach (var id in _runs.Keys.Where(id => core.View.Operations.GetValueOrDefault(id) is not { NeedsSteps: true }).ToArray())
        {
            _runs.Remove(id);
        }

        var job = operation.Job!;
        if (!_runs.TryGetValue(operation.Id, out var running))
        {
            running = _runs[operation.Id] = (begin(), job.Examined);
        }

        var (run, before) = running;
        job = job.Kind == ErasureState.Kind ? job with { Examined = before + run.Deleted } : job;
        if (!run.Result.IsCompleted)
        {
            return new(job with { Waits = run.Activity }) { IsWaiting = true };
        }

        _runs.Remove(operation.Id);
        var (state, failure) = await run.Result;
        return state is not null ? end(job with { Waits = null }, state)
            : new(job with { Failure = failure }) { IsWaiting = failure is null };
    }
}
