namespace OrleansGeo.Schema.Jobs;

/// <summary>
/// Executes the operations of one kind, step by step. A step may be repeated, and may run on a former leader of the system range at the
/// same time as on the new one. Only one of them records its result.
/// </summary>
internal interface IOperationJob
{
    /// <summary>The kind of the job for operations on indexes, whose records have no <see cref="JobState"/>.</summary>
    const string IndexKind = "index";

    /// <summary>The <see cref="JobState.Kind"/> of its operations.</summary>
    string Kind { get; }

    /// <summary>
    /// Executes the next step of an operation that is running or being cancelled. Returns null if the operation cannot continue now.
    /// </summary>
    Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation);
}

/// <summary>The result of a step. It is recorded only if the record of the operation has not changed since the step began.</summary>
/// <param name="Job">The state after the step. Null for an index: <see cref="Writes"/> then begins with the operation's record.</param>
internal sealed record JobStep(JobState? Job)
{
    /// <summary>
    /// True if the operation ends: as failed if <see cref="JobState.Failure"/> is set, as cancelled if that was requested, else as done.
    /// </summary>
    public bool IsLast { get; init; }

    /// <summary>True if the job cannot continue now. The state is recorded if it has changed, and the next step follows later.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Conditional writes of the system range, which are executed together with that of the operation's record.</summary>
    public ImmutableArray<KeyWrite> Writes { get; init; } = [];
}
