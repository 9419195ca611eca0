using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>One bounded step of garbage collection.</summary>
/// <param name="Bounds">The part of storage that it reads.</param>
/// <param name="Read">Runs beside the node's thread, and returns what is then to be done on it, into the batch of the next turn.</param>
internal sealed record GarbageStep(StorageBounds Bounds, Func<IOrderedCursor, Action<WriteBatch, CodecWriter>> Read);

/// <summary>
/// Paces the garbage collection of a node. It runs a small step for one replica at a time, and then rests many times as long as the step
/// took. It hardly rests after a step that is late, because it must keep up with the writers. While no replica waits there is no timer.
/// <para>
/// A step reads beside the node's thread. Its work there has no bound: one move of a cursor passes all deleted keys that storage has not
/// compacted yet.
/// </para>
/// </summary>
internal sealed class GarbageCollectionPacer(Node node)
{
    /// <summary>Test builds only: garbage collection keeps its slow pace when it falls behind.</summary>
    public const string BugNeverHurries = "garbage.never-hurries";

    private const long RestMicrosMin = 10_000;
    private const long LateRestMicros = 1_000;
    private const int RestFactor = 9;

    private readonly Queue<RangeReplica> _waiting = [];
    private readonly CodecWriter _buffer = new();
    private bool _isBusy;

    /// <summary>Gives the space of removed versions back.</summary>
    public GarbageCompactions Compactions { get; } = new(node);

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
        if (!_isBusy && _waiting.Count > 0 && !node.IsStopped)
        {
            _isBusy = true;
            node.Timers.At(node.Clock.Mono().AddMicros(micros), () => _ = StepAsync());
        }
    }

    private async Task StepAsync()
    {
        var (began, replica) = (node.Clock.Mono(), _waiting.Dequeue());
        var isLate = replica.Garbage.IsLate(began) && !PlantedBug.Is(BugNeverHurries);
        replica.Garbage.IsQueued = false;
        try
        {
            if (IsRunning(replica) && replica.Garbage.NextStep(isLate) is { } step)
            {
                await RunAsync(replica, step);
            }
        }
        catch (Exception failure)
        {
            if (IsRunning(replica))
            {
                node.Supervisor.Fail(replica, failure);
            }
        }

        _isBusy = false;
        Arm(isLate ? LateRestMicros : Math.Max(RestMicrosMin, RestFactor * node.Clock.Mono().MicrosSince(began)));
    }

    private async Task RunAsync(RangeReplica replica, GarbageStep step)
    {
        using var cursor = node.Storage.OpenDetachedCursor(step.Bounds.Start, step.Bounds.End, isBulk: true);
        var finish = await node.RunBesideAsync(() => cursor.Use(step.Read));
        if (IsRunning(replica))
        {
            node.Enter(replica, finish, (_, finish) => finish(node.Turn.Batch, _buffer));
            node.ScheduleTurn();
            if (replica.Garbage.HasWork)
            {
                Enqueue(replica);
            }
        }
    }

    private bool IsRunning(RangeReplica replica) => !node.IsStopped && !replica.WasStopped;
}
