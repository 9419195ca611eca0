using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The latches of the requests of a range.</summary>
/// <param name="waitersMax">How many requests may wait for latches.</param>
/// <param name="run">Runs a request that has waited and now holds its latches.</param>
internal sealed class RequestLatches(int waitersMax, Action<LatchedRequest> run)
{
    private readonly LatchTable _table = new(waitersMax);
    private readonly List<LatchRequest> _granted = [];
    private bool _isRunning;

    public int Active => _table.Active;

    public int Waiting => _table.Waiting;

    public LatchOutcome Acquire(LatchedRequest request)
    {
        request.Latch.Tag = request;
        return _table.Acquire(request.Latch);
    }

    /// <summary>Lets reads below the timestamp of a proposed change pass its latches.</summary>
    public void AssignTimestamp(PendingChange request)
    {
        _table.Assign(request.Latch, request.Timestamp, _granted);
        RunGranted();
    }

    /// <summary>False if the request holds no latches. The requests that get them run at the next <see cref="RunGranted"/>.</summary>
    public bool TryRelease(LatchedRequest request)
    {
        if (request.Latch.State != LatchState.Held)
        {
            return false;
        }

        _table.Release(request.Latch, _granted);
        return true;
    }

    // Runs all requests in one loop, without recursion: a request that finishes at once grants latches to the next.
    public void RunGranted()
    {
        if (_isRunning)
        {
            return;
        }

        _isRunning = true;
        for (var i = 0; i < _granted.Count; i++)
        {
            run((LatchedRequest)_granted[i].Tag!);
        }

        _granted.Clear();
        _isRunning = false;
    }

    /// <summary>Removes and returns all requests that wait.</summary>
    public List<LatchedRequest> TakeWaiting()
    {
        var cancelled = new List<LatchRequest>();
        _table.CancelWaiting(cancelled);
        return cancelled.ConvertAll(static latch => (LatchedRequest)latch.Tag!);
    }
}
