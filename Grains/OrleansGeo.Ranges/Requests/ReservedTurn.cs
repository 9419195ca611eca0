using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The turn of one request in an oversized range. It stays with the caller, so that every answer settles it.</summary>
internal sealed class ReservedTurn(WriteThrottle throttle, long bytes, TransactionId? attempt)
{
    private bool _isSettled;

    /// <summary>Returns the turn unless it was used. The throttle charges for the rows of a run when they are applied.</summary>
    /// <param name="outcome">The answer; null if a copy of the request has taken its place.</param>
    public void Settle(RangeOutcome? outcome)
    {
        var isUsed = outcome is RangeOutcome.Written { Replayed: false } or RangeOutcome.IntentsWritten
            or RangeOutcome.PipelineCommitted { CommittedAt.IsEmpty: false };
        if (!_isSettled && !isUsed)
        {
            throttle.NoteUnwritten(bytes, attempt);
        }

        _isSettled = true;
    }
}
