using System.Runtime.ExceptionServices;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>Stops a replica whose work has thrown an exception, and restarts it later. Nothing continues in an unknown state.</summary>
internal sealed class ReplicaSupervisor(Node node)
{
    private const long RestartMicrosMin = 2_000_000;
    private const long RestartMicrosMax = 600_000_000;

    // For each range whose replica has failed: the time of its last failure, and the delay of the restart after it.
    private readonly Dictionary<RangeId, (MonoTime At, long WaitMicros)> _failures = [];

    // For each range whose replica has failed: the entry that it was applying, if any, and whether it had failed there before.
    private readonly SortedDictionary<RangeId, (LogIndex? Index, bool IsAgain)> _failedAt = [];

    /// <summary>The ranges whose replicas have failed and not restarted yet, in order.</summary>
    public IEnumerable<RangeId> FailedRanges => _failedAt.Keys.Where(range => node.Replicas.GetValueOrDefault(range)?.HasFailed == true);

    /// <summary>The entry at which the replica of a range has failed twice in a row; null if there is none.</summary>
    public LogIndex? FailingEntry(RangeId range) => _failedAt.TryGetValue(range, out var failed) && failed.IsAgain ? failed.Index : null;

    /// <summary>
    /// Runs a piece of a replica's work. Every message, request, timer and turn enters a replica here. If the work throws, the replica
    /// stops, and its writes of this turn are rolled back. The node and its other replicas continue. Only a storage failure stops the node.
    /// The stopped replica restarts from storage after a while.
    /// </summary>
    public void Enter<T>(RangeReplica replica, T input, Action<RangeReplica, T> work)
    {
        var (mark, created, stored, hadFailed) = (node.Turn.Batch.Mark, node.Creation.CreatedInTurn, replica.Log.Stored, replica.HasFailed);
        var absorbed = node.Removal.AbsorbedInTurn;
        try
        {
            work(replica, input);
        }
        catch (Exception failure) when (failure is StorageFailedException or StorageCorruptException)
        {
            node.Fail(failure);
        }
        catch (Exception failure)
        {
            if (!replica.HasFailed)
            {
                replica.HasFailed = true;
                var last = _failedAt.GetValueOrDefault(replica.Id);
                _failedAt[replica.Id] = replica.Applier.Applying is { } entry ? (entry, last.Index == entry) : last;
                node.Events.ReplicaStopped(node, replica.Id, failure);
                Enter(replica, 0, static (replica, _) => replica.Stop());

                // Restart it only when the rest of its work is durable: a replica assumes that what it finds in storage is durable.
                node.Turn.Sync.Failed.Add(replica);
                node.Turn.NeedsSync();
                node.ScheduleTurn();
            }
        }

        if (replica.HasFailed && !hadFailed)
        {
            replica.Log.Stored = stored;
            RollBackWork(replica, mark, created);
            node.Removal.RepeatAbsorbedFrom(absorbed);
        }
    }

    /// <summary>Runs work that has a result. There is no result if the replica fails.</summary>
    public TResult? Ask<T, TResult>(RangeReplica replica, T input, Func<RangeReplica, T, TResult> work)
    {
        TResult? result = default;
        Enter(replica, input, (replica, input) => result = work(replica, input));
        return result;
    }

    /// <summary>Handles an exception of a replica's work that did not run through <see cref="Enter"/>, with the same effects.</summary>
    public void Fail(RangeReplica replica, Exception failure) =>
        Enter(replica, failure, static (_, failure) => ExceptionDispatchInfo.Throw(failure));

    /// <summary>Handles an exception of a replica's background work as <see cref="Enter"/> does.</summary>
    public async Task WatchAsync(RangeReplica replica, Task work)
    {
        try
        {
            await work;
        }
        catch (Exception broken) when (broken is not OperationCanceledException && !node.IsStopped)
        {
            Fail(replica, broken);
        }
    }

    // The cause may be temporary. If the replica fails again soon, it waits twice as long.
    public void RestartLater(RangeReplica failed)
    {
        var now = node.Clock.Mono();
        var isAgain = _failures.TryGetValue(failed.Id, out var last) && now.MicrosSince(last.At) < 2 * RestartMicrosMax;
        var wait = isAgain ? Math.Min(2 * last.WaitMicros, RestartMicrosMax) : RestartMicrosMin;
        _failures[failed.Id] = (now, wait);
        node.Timers.At(now.AddMicros(wait), () => Restart(failed));
    }

    // This also runs when other work of the replica called the work that threw, and did not see the exception.
    private void RollBackWork(RangeReplica failed, (int Bytes, int Count) mark, int created)
    {
        // No message may say that the rolled-back writes are durable.
        node.Turn.Batch.RollBack(mark);
        node.Turn.Sync.Messages.RemoveAll(message => message.Range == failed.Id);
        node.Creation.RollBackTo(created);

        // The changes that this turn collected for the system view include some that were rolled back.
        node.Turn.ReloadsSystem |= failed.Id == SystemKeys.RangeId;
    }

    // Load the replica as at the start of the node. A retired replica stays stopped: quorum recovery has replaced its range.
    private void Restart(RangeReplica failed)
    {
        if (node.IsStopped || failed.Recovery.IsRetired || node.Replicas.GetValueOrDefault(failed.Id) != failed)
        {
            return;
        }

        // If this throws, the replica has failed again.
        failed.HasFailed = false;
        Enter(failed, node, static (failed, node) =>
            node.Creation.Add(ReplicaStore.Load(node.Storage, failed.Id)).GlobalReads.PresumeGrants());
        failed.HasFailed = true;
        node.Timers.At(node.Clock.Mono(), node.QuorumRecoveries.Apply);
    }
}
