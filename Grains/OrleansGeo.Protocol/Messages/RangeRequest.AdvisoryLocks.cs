using OrleansGeo.Sql;

namespace OrleansGeo.Protocol;

// The operations of advisory locks. The gateway of the receiving node answers each with an AdvisoryAnswer.
internal closed partial record RangeOperation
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
