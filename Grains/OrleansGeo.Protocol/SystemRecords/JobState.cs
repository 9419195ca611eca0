namespace OrleansGeo.Protocol;

/// <summary>The state of an operation that a job executes step by step, in the record of the operation.</summary>
/// <param name="Kind">The stable word for the operation, such as <c>backup</c>. It selects the job.</param>
/// <param name="What">A description for users.</param>
/// <param name="Data">The job's own state, in its own format, which begins with a version byte.</param>
[Encoded]
internal sealed record JobState(string Kind, string What, ImmutableArray<byte> Data)
{
    /// <summary>The number of ranges that the job concerns.</summary>
    public int Ranges { get; init; }

    /// <summary>The number of these ranges that are complete.</summary>
    public int RangesDone { get; init; }

    /// <summary>The number of rows that were processed.</summary>
    public long Examined { get; init; }

    /// <summary>A description of the next step, or of what delays it; null if there is none.</summary>
    public string? Waits { get; init; }

    /// <summary>Why the operation failed or will fail; otherwise null.</summary>
    public string? Failure { get; init; }

    /// <summary>The moment as of which a backup or copy reads the rows; null for other jobs.</summary>
    [Since(2)]
    public HlcTimestamp? AsOf { get; init; }
}
