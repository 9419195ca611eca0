using System.Runtime.ExceptionServices;
using OrleansGeo.Consensus;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

// Handling of exceptions. An exception stops the replica in whose work it was thrown, or else the node. Nothing continues in an unknown
// state.
public sealed partial class Node
{
    private const long RestartMicrosMin = 2_000_000;
    private const long RestartMicrosMax = 600_000_000;

    // For each range whose replica has failed: the time of its last failure, and the delay of the restart after it.
    private readonly Dictionary<RangeId, (MonoTime At, long WaitMicros)> _failures = [];

    // For each range whose replica has failed: the entry that it was applying, if any, and whether it had failed there before.
    private readonly SortedDictionary<RangeId, (LogIndex? Index, bool IsAgain)> _failedAt = [];

    // Replicas that were created in this turn. They are in storage only after its end. Each comes with the hard state of the previous
    // replica.
    private readonly List<(RangeReplica Replica, HardState? Earlier)> _created = [];

    /// <summary>The ranges whose replicas have failed and not restarted yet, in order.</summary>
    internal IEnumerable<RangeId> FailedRanges => _failedAt.Keys.Where(range => _replicas.GetValueOrDefault(range)?.HasFailed == true);

    /// <summary>The entry at which the replica of a range has failed twice in a row; null if there is none.</summary>
    internal LogIndex? FailingEntry(RangeId range) => _failedAt.TryGetValue(range, out var failed) && failed.IsAgain ? failed.Index : null;

    /// <summary>Runs a piece of the node's work. Stops the node if it throws: its state or its storage can no longer be trusted.</summary>
    private void Guard<T>(T input, Action<Node, T> work)
    {
        try
        {
            work(this, input);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>
    /// Runs a piece of a replica's work. Every message, request, timer and turn enters a replica here. If the work throws, the replica
    /// stops, and its writes of this turn are rolled back. The node and its other replicas continue. Only a storage failure stops the node.
    /// The stopped replica restarts from storage after a while.
    /// </summary>
    internal void Enter<T>(RangeReplica replica, T input, Action<RangeReplica, T> work)
    {
        var (mark, created, stored, hadFailed) = (_turn.Batch.Mark, _created.Count, replica.Stored, replica.HasFailed);
        var absorbed = _absorbed.Count;
        try
        {
            work(replica, input);
        }
        catch (Exception failure) when (failure is StorageFailedException or StorageCorruptException)
        {
            Fail(failure);
        }
        catch (Exception failure)
        {
            if (!replica.HasFailed)
            {
                replica.HasFailed = true;
                var last = _failedAt.GetValueOrDefault(replica.Id);
                _failedAt[replica.Id] = replica.Applying is { } entry ? (entry, last.Index == entry) : last;
                Events.ReplicaStopped(this, replica.Id, failure);
                Enter(replica, 0, static (replica, _) => replica.Stop());

                // Restart it only when the rest of its work is durable: a replica assumes that what it finds in storage is durable.
                _turn.Sync.Failed.Add(replica);
                _turn.NeedsSync();
                ScheduleTurn();
            }
        }

        if (replica.HasFailed && !hadFailed)
        {
            replica.Stored = stored;
            RollBackWork(replica, mark, created);

            // The merge is committed, so these replicas stay removed. Storage must not keep them either.
            _absorbed[absorbed..].ForEach(RemoveNow);
        }
    }

    /// <summary>Runs work that has a result. There is no result if the replica fails.</summary>
    internal TResult? Ask<T, TResult>(RangeReplica replica, T input, Func<RangeReplica, T, TResult> work)
    {
        TResult? result = default;
        Enter(replica, input, (replica, input) => result = work(replica, input));
        return result;
    }

    /// <summary>Stops a replica when its background work violates an invariant.</summary>
    internal async Task WatchAsync(RangeReplica replica, Task work)
    {
        try
        {
            await work;
        }
        catch (InvariantViolationException broken)
        {
            Enter(replica, broken, static (_, broken) => ExceptionDispatchInfo.Throw(broken));
        }
    }

    // This also runs when other work of the replica called the work that threw, and did not see the exception.
    private void RollBackWork(RangeReplica failed, (int Bytes, int Count) mark, int created)
    {
        // No message may say that the rolled-back writes are durable.
        _turn.Batch.RollBack(mark);
        _turn.Sync.Messages.RemoveAll(message => message.Range == failed.Id);
        foreach (var (replica, earlier) in _created.Skip(created))
        {
            // This is the right half of a split that is not in storage. The split is applied again after the restart.
            replica.Stop();
            _replicas.Remove(replica.Id);
            if (earlier is not null)
            {
                KeepHardState(replica.Id, earlier);
            }
        }

        _created.RemoveRange(created, _created.Count - created);

        // The changes that this turn collected for the system view include some that were rolled back.
        _turn.ReloadsSystem |= failed.Id == SystemKeys.RangeId;
    }

    // The cause may be temporary. If the replica fails again soon, it waits twice as long.
    private void RestartLater(RangeReplica failed)
    {
        var now = Clock.Mono();
        var isAgain = _failures.TryGetValue(failed.Id, out var last) && now.MicrosSince(last.At) < 2 * RestartMicrosMax;
        var wait = isAgain ? Math.Min(2 * last.WaitMicros, RestartMicrosMax) : RestartMicrosMin;
        _failures[failed.Id] = (now, wait);
        Timers.At(now.AddMicros(wait), () => Restart(failed));
    }

    // Load the replica as at the start of the node. A retired replica stays stopped: quorum recovery has replaced its range.
    private void Restart(RangeReplica failed)
    {
        if (_stopped || failed.IsRetired || _replicas.GetValueOrDefault(failed.Id) != failed)
        {
            return;
        }

        // If this throws, the replica has failed again.
        failed.HasFailed = false;
        Enter(failed, this, static (failed, node) => node.AddReplica(ReplicaStore.Load(node.Storage, failed.Id)).PresumeGrants());
        failed.HasFailed = true;
        Timers.At(Clock.Mono(), ApplyQuorumRecoveries);
    }

    // A later replica of the range must keep the votes and promises of this one, and assumes that they are durable. Write them here: the
    // replica may have been stopped before it wrote its latest state.
    private void KeepHardState(RangeId range, HardState state)
    {
        _removed[range] = state;
        ReplicaStore.PutHardState(_turn.Batch, range, state, _turn.Buffer);
        _turn.NeedsSync();
    }
}
