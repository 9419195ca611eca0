using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The result of evaluating a request.</summary>
internal abstract record NextStep
{
    /// <summary>Answer the caller, if the lease is still valid.</summary>
    public sealed record Answer(RangeOutcome Outcome) : NextStep;

    /// <summary>Send the caller to another range or replica. This needs no lease.</summary>
    public sealed record Redirect(RangeOutcome Outcome) : NextStep;

    /// <summary>Answer that a check of a transaction does not hold. The transaction may return with another attempt.</summary>
    public sealed record RefuseCheck(RangeOutcome.Refused Refusal) : NextStep;

    /// <summary>Propose a command, and answer when it is applied.</summary>
    public sealed record Propose(byte[] Command) : NextStep
    {
        /// <summary>Commands that directly follow it in the log. The answer waits for all. A new leader may commit only some.</summary>
        public ImmutableArray<byte[]> Further { get; init; } = [];
    }

    /// <summary>Queue a write behind the lock on a key.</summary>
    public sealed record AwaitLock(Key Key) : NextStep;

    /// <summary>Make a read wait until an intent is resolved.</summary>
    public sealed record AwaitIntent(Intent Intent) : NextStep;

    /// <summary>Start the operation again when a quorum has reserved a timestamp.</summary>
    public sealed record AwaitBound(RangeOperation Operation, HlcTimestamp Bound) : NextStep;

    /// <summary>Start the operation again now.</summary>
    public sealed record Restart(RangeOperation Operation) : NextStep;
}
