namespace OrleansGeo.Ranges;

/// <summary>
/// Ends calls of a node that were not answered in time. Nearly every call is answered long before its timeout, so only its number is kept
/// until then. Otherwise thousands of calls and their answers would stay in memory until their timeouts.
/// </summary>
internal sealed class CallTimeouts(NodeClock clock, NodeTimers timers, Func<long, bool> isOpen, Action<long> giveUp)
{
    private readonly PriorityQueue<long, (MonoTime Due, long Call)> _due = new();
    private MonoTime _armedFor = MonoTime.Forever;

    /// <summary>Ends a call after the given time if it is still open.</summary>
    public void Add(long call, long micros)
    {
        var due = clock.Mono().AddMicros(micros);
        _due.Enqueue(call, (due, call));
        Arm();
    }

    private void Arm()
    {
        if (!_due.TryPeek(out _, out var first) || first.Due >= _armedFor)
        {
            return;
        }

        _armedFor = first.Due;
        timers.At(first.Due, Fire);
    }

    // A timer that was set earlier may still fire. It finds no call to end.
    private void Fire()
    {
        var now = clock.Mono();
        while (_due.TryPeek(out var call, out var first) && (first.Due <= now || !isOpen(call)))
        {
            _due.Dequeue();
            if (first.Due <= now)
            {
                giveUp(call);
            }
        }

        if (now >= _armedFor)
        {
            _armedFor = MonoTime.Forever;
        }

        Arm();
    }
}
