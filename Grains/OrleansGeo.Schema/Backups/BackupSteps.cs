using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Backups;

/// <summary>Turns the results of tasks into steps of jobs. Pure.</summary>
internal static class BackupSteps
{
    /// <summary>Returns the state that a job keeps in its operation.</summary>
    public static T StateOf<T>(OperationRecord operation) => BackupJson.Decode<T>(operation.Job!.Data.AsSpan());

    /// <summary>True if the job must remove what it has made, and end.</summary>
    public static bool MustUndo(OperationRecord operation) =>
        operation.State == OperationState.Cancelling || operation.Job!.Failure is not null;

    /// <summary>Returns the step that records a state. It fails or waits if one of the tasks did.</summary>
    public static JobStep After<T>(JobState job, T state, params IEnumerable<TaskResult> results)
    {
        var delay = results.Where(static result => result.Problem == TaskProblem.Delayed).MinBy(static result => result.IsRunning);
        var failure = results.FirstOrDefault(static result => result.Problem is not (TaskProblem.None or TaskProblem.Delayed));
        return new(job with { Data = BackupJson.Encode(state), Waits = delay?.Reason, Failure = failure?.Reason })
        {
            IsWaiting = delay is not null,
        };
    }

    /// <summary>Returns the job with the progress of all its parts.</summary>
    public static JobState Counted(JobState job, IEnumerable<PartProgress> parts) => job with
    {
        RangesDone = parts.Count(static part => part.IsDone),
        Examined = parts.Sum(static part => part.Rows),
    };

    /// <summary>Returns the step of a job that could not read the catalog or a manifest.</summary>
    public static JobStep After(JobState job, GeoError error) => IsTemporary(error)
        ? new(job with { Waits = error.Detail }) { IsWaiting = true }
        : new(job with { Failure = error.Detail });

    public static bool IsTemporary(GeoError error) =>
        error.Kind is GeoErrorKind.Conflict or (>= GeoErrorKind.Overloaded and not GeoErrorKind.TooOld);
}
