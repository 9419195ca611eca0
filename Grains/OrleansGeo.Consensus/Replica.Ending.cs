namespace OrleansGeo.Consensus;

// The end of a range that lost its quorum permanently.
internal sealed partial class Replica
{
    /// <summary>
    /// Treats the log up to an entry as committed without asking other replicas: entries may have been committed and acknowledged without
    /// this replica knowing it. Use it only after the range was replaced by a new one. Then send this replica no more messages, and stop it
    /// when it has applied that entry.
    /// </summary>
    public void End(LogIndex upTo, MonoTime now)
    {
        Invariant.Holds(upTo <= LastIndex);
        StepDown(now);
        _commit = LogIndex.Max(_commit, upTo);
        EmitCommitted();
    }
}
