namespace OrleansGeo.Ranges;

/// <summary>
/// Paces the garbage collection of a node. It runs a small step for one replica at a time, and then rests many times as long as the step
/// took. So a request waits for one step at most, and garbage collection uses a small share of the node's time. While no replica waits
/// there is no timer.
/// </summary>
internal sealed class GarbageCollectionPacer(Node node)
{
    private const long RestMicrosMin = 10_000;
    private const int RestFactor = 9;

    private readonly Queue<RangeReplica> _waiting = [];
    private readonly CodecWriter _buffer = new();
    private bool _isArmed;

    /// <summary>Queues a replica that has garbage to find or to remove.</summary>
    public void Enqueue(RangeReplica replica)
    {
        if (!replica.Garbage.IsQueued)
        {
            replica.Garbage.IsQueued = true;
            _waiting.Enqueue(replica);
            Arm(RestMicrosMin);
        }
    }

    private void Arm(long micros)
    {
        if (!_isArmed && _waiting.Count > 0)
        {
            _isArmed = true;
            node.Timers.At(node.Clock.Mono().AddMicros(micros), Step);
        }
    }

    private void Step()
    {
        _isArmed = false;
        if (node.IsStopped)
        {
            return;
        }

        var began = node.Clock.Mono();
        var replica = _waiting.Dequeue();
        replica.Garbage.IsQueued = false;
        var hasMore = !replica.WasStopped
            && node.Supervisor.Ask(replica, _buffer, (replica, buffer) => replica.Garbage.Step(node.Turn.Batch, buffer));
        node.ScheduleTurn();
        if (hasMore)
        {
            replica.Garbage.IsQueued = true;
            _waiting.Enqueue(replica);
        }

        Arm(Math.Max(RestMicrosMin, RestFactor * node.Clock.Mono().MicrosSince(began)));
    }
}
