using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// The progress of a job on an index, in the record of its operation. A new leader of the system range continues from here.
/// </summary>
/// <param name="Work">The requested work.</param>
/// <param name="IndexId">The id of the index. Another index may get its name later.</param>
/// <param name="IsWanted">Whether the index is to exist in the end. Cancelling the operation inverts this.</param>
[Encoded]
internal sealed record IndexJobState(IndexWork Work, long IndexId, bool IsWanted)
{
    /// <summary>Everything below this key is done in the current step; null at the beginning of the step.</summary>
    public Key? Next { get; init; }

    /// <summary>The number of rows and entries that were processed.</summary>
    public long Examined { get; init; }

    /// <summary>
    /// The timestamp at which rows and entries are compared. While an index is being filled: a timestamp at or above everything that was
    /// written for it.
    /// </summary>
    public HlcTimestamp At { get; init; }

    /// <summary>Why the work is impossible; null while no reason is known.</summary>
    public string? Failure { get; init; }

    /// <summary>The number of rows and entries that do not match.</summary>
    public long Faults { get; init; }

    /// <summary>Some of these faults.</summary>
    public ImmutableArray<IndexFinding> Findings { get; init; } = [];

    /// <summary>The SQLSTATE of the failure if an expression of the index has failed for a row; otherwise null.</summary>
    [Since(3)]
    public string? ExpressionState { get; init; }

    /// <summary>The SQLSTATE of the failure of a build.</summary>
    public string FailureState() => ExpressionState ?? (Faults > 0 ? SqlStates.UniqueViolation : SqlStates.LimitExceeded);

    /// <summary>Adds a fault.</summary>
    public IndexJobState With(IndexFinding finding) => this with
    {
        Faults = Faults + 1,
        Findings = Findings.Length < GeoLimits.IndexFindingsMax ? Findings.Add(finding) : Findings,
    };

    /// <summary>Changes whether the index of an operation is to exist in the end, and begins a new step for it.</summary>
    public static OperationRecord SetWanted(OperationRecord operation, bool isWanted) => operation with
    {
        State = operation.Index!.Work is IndexWork.Add == isWanted ? OperationState.Running : OperationState.Cancelling,
        Index = operation.Index with { IsWanted = isWanted, Next = null },
    };
}

/// <summary>The result of a part of a step.</summary>
/// <param name="Task">The job after it.</param>
/// <param name="IsAtEnd">Whether the step is complete.</param>
internal readonly record struct IndexJobStep(IndexJobState Task, bool IsAtEnd);
