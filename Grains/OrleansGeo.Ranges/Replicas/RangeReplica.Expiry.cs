namespace OrleansGeo.Ranges;

// Writes in tables whose rows expire. The gateway decides about expired rows wherever it reads them. Only the timestamp of a write is
// chosen here, so only here can it be compared with the time at which a row expires.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a write changes a row that is expired at the timestamp of the write.</summary>
    public const string BugWritesExpired = "expiry.writes-expired";

    // Evaluates a write again at its timestamp. Returns false if it has to wait for a new bound.
    private bool TryApplyExpiry(PendingWrite pending)
    {
        var (write, at) = (pending.Write, pending.Timestamp);
        if (PlantedBug.Is(BugWritesExpired))
        {
            return true;
        }

        if (at >= write.Before)
        {
            pending.Result = Evaluation.Nothing with { Refusal = RangeOutcome.Refused.RowExpires };
            return true;
        }

        var key = write.Writes[0].Key;
        if (write.Expiry is not { } expiry || !expiry.IsExpired(Find(key, HlcTimestamp.Max), at))
        {
            return true;
        }

        pending.Result = EvaluateWrites(write.Writes, write.Checks, missing: new(key, HlcTimestamp.Zero, null));
        if (pending.Result.Refusal is null)
        {
            return true;
        }

        // The refusal tells the caller that the row is expired. So it is a read: no later request, also of the next leader, is below it.
        if (at > _core.Bound)
        {
            Release(pending);
            Park(pending.Caller, write, at);
            return false;
        }

        _node.Clock.Raise(at);
        _reads.Record(key, at);
        return true;
    }
}
