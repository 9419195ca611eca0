namespace OrleansGeo.Ranges;

/// <summary>
/// Lets large writes enter their range one by one, no faster than the disk and the followers take them. Otherwise small writes and
/// heartbeats would wait behind them: for the same sync, and in the same connections.
/// </summary>
internal sealed class LargeWrites(Node node, NodeScheduler scheduler)
{
    /// <summary>Test builds only: large writes enter their range although storage is behind.</summary>
    public const string BugIgnoresBacklog = "scheduler.ignores-storage-backlog";

    /// <summary>Test builds only: a range may have any number of large writes on their way to its followers.</summary>
    public const string BugIgnoresFollowers = "scheduler.ignores-followers";

    private const long UncommittedBytesMax = 1 << 20;

    // About 128 MiB.
    private const long WaitingWeightMax = 128 << 10;
    private const long PauseMicros = 2_000;
    private const long BacklogPauseMicros = 50_000;

    // A range has a queue only while writes wait. Each queue has one step or timer that continues it.
    private readonly Dictionary<RangeId, Queue<PostponedOperation>> _waiting = [];
    private long _waitingWeight;

    /// <summary>True if a large write may enter a range now.</summary>
    public bool HasRoom(RangeId range) => !_waiting.ContainsKey(range) && PauseFor(range) == 0;

    /// <summary>Lets a write enter its range later, after those that wait already.</summary>
    public void Add(PostponedOperation write)
    {
        if (_waitingWeight > WaitingWeightMax)
        {
            node.Reply(write.Caller, new RangeOutcome.Overloaded("large writes of the node"));
            return;
        }

        _waitingWeight += OperationWeights.Of(write.Operation.Unwrapped);
        if (_waiting.TryGetValue(write.Range, out var queue))
        {
            queue.Enqueue(write);
        }
        else
        {
            Schedule(_waiting[write.Range] = new([write]));
        }
    }

    private void Schedule(Queue<PostponedOperation> queue) =>
        scheduler.PostBulkStep(queue.Peek().Owner, _ => node.Guard(queue, (_, queue) => Continue(queue)), null);

    private void Continue(Queue<PostponedOperation> queue)
    {
        if (node.IsStopped)
        {
            return;
        }

        var (write, now) = (queue.Peek(), node.Clock.Mono());
        if (now <= write.Caller.Deadline && PauseFor(write.Range) is > 0 and var pause)
        {
            node.Timers.At(now.AddMicros(pause), () => Schedule(queue));
            return;
        }

        _waitingWeight -= OperationWeights.Of(queue.Dequeue().Operation.Unwrapped);
        if (queue.Count == 0)
        {
            _waiting.Remove(write.Range);
        }
        else
        {
            Schedule(queue);
        }

        write.Enter(node);
    }

    // A replica that does not lead only redirects the write.
    private long PauseFor(RangeId range) =>
        !node.Replicas.TryGetValue(range, out var replica) || !replica.Leads ? 0
        : node.Storage.IsBehind && !PlantedBug.Is(BugIgnoresBacklog) ? BacklogPauseMicros
        : node.Turns.IsDiskBehind || (replica.Core.UncommittedBytes > UncommittedBytesMax && !PlantedBug.Is(BugIgnoresFollowers))
            ? PauseMicros
        : 0;
}
