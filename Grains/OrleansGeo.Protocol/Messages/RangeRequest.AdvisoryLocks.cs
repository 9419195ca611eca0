using OrleansGeo.Sql;

namespace OrleansGeo.Protocol;

/// <summary>What a statement asks of the advisory locks of its session.</summary>
internal enum AdvisoryAction : byte
{
    Lock = 1,
    Unlock,
    UnlockAll,

    /// <summary>Takes back the calls of the statement, which begins again.</summary>
    Restart,

    /// <summary>Asks whether a transaction of the session may commit.</summary>
    Confirm,
}

/// <summary>One call of a function of advisory locks.</summary>
/// <param name="Action">The action. The other properties apply as far as it needs them.</param>
/// <param name="Lock">The lock.</param>
/// <param name="IsShared">The mode.</param>
[Encoded]
internal sealed record AdvisoryCall(AdvisoryAction Action, AdvisoryId Lock = default, bool IsShared = false)
{
    /// <summary>True if the lock ends with the transaction.</summary>
    public bool IsOfTransaction { get; init; }

    public AdvisoryWait Wait { get; init; } = AdvisoryWait.None;

    /// <summary>How long the answer may wait for the lock.</summary>
    public int WaitMs { get; init; }

    /// <summary>Tells the statements in one DO apart.</summary>
    public int Part { get; init; }

    /// <summary>The id of the draft that the transaction publishes after its confirmation; null if it has none.</summary>
    public string? Draft { get; init; }
}

// The operations of advisory locks, from ClusterVersion.Third. The gateway of the receiving node answers each with an AdvisoryAnswer.
internal abstract partial record RangeOperation
{
    /// <summary>Adds an entry to the record of a lock, unless it is there. Any node can do it, but the leaseholder is nearest.</summary>
    /// <param name="Lock">The key of the record.</param>
    /// <param name="Entry">The entry.</param>
    /// <param name="Wait">What it does if others are in its way.</param>
    /// <param name="WaitMs">How long the answer may wait for the grant.</param>
    [Encoded(216)]
    public sealed record TakeAdvisoryLock(Key Lock, AdvisoryEntry Entry, AdvisoryWait Wait, int WaitMs) : RangeOperation;

    /// <summary>Removes entries from the records of locks.</summary>
    [Encoded(217)]
    public sealed record ReleaseAdvisoryLocks(ImmutableArray<RowLock> Entries) : RangeOperation;

    /// <summary>Makes a call for a session of the receiving node.</summary>
    [Encoded(218)]
    public sealed record CallAdvisorySession(SqlAdvisoryClaim Claim, AdvisoryCall Call) : RangeOperation;
}

internal abstract partial record RangeOutcome
{
    /// <summary>The answer to an operation of advisory locks.</summary>
    /// <param name="IsDone">The lock is granted, or was held before its release, or the transaction may commit.</param>
    /// <param name="Error">The reason why that is not known, or the request is refused; else null.</param>
    [Encoded(195)]
    public sealed record AdvisoryAnswer(bool IsDone, GeoError? Error = null) : RangeOutcome
    {
        /// <summary>See <see cref="AdvisoryQueue.BlockersOf"/>.</summary>
        public ImmutableArray<AdvisoryEntry> Blockers { get; init; } = [];

        /// <summary>The hops for which the answering node has waited.</summary>
        public WanPath? Path { get; init; }
    }
}
