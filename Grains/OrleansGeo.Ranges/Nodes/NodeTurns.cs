using OrleansGeo.Pooling;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// The turns of a node. Inputs (messages, timers, calls) go to the cores of the replicas. At the end of a turn the node performs all their
/// effects together, with one write and one sync for all ranges.
/// </summary>
internal sealed class NodeTurns(Node node, NodeScheduler scheduler)
{
    // A turn in which replicas keep creating work for each other would never end.
    private const int RoundsMax = 1_000;
    private const long ArrivedBytesMax = 256 << 10;
    private const long UnsyncedBytesMax = 2 << 20;

    private List<RangeReplica> _dirty = [];
    private List<RangeReplica> _draining = [];
    private SyncWork _spareSync = new();
    private MonoTime _lastSync = node.Clock.Mono();
    private bool _turnScheduled;
    private bool _isHurried;
    private long _arrivedBytes;
    private long _syncedBytes;
    private bool _syncing;

    /// <summary>The effects that the current turn collects.</summary>
    public GroupCommitBatch Current { get; } = new(node);

    public ApplyPacer Pacer { get; } = new(node.Options.WorkLimits.AppliedBytes);

    // Storage that has completed no sync for half a support duration is not healthy. The node then counts as dead, and shows this by
    // silence.
    public bool IsStorageHealthy() => node.Clock.Mono().MicrosSince(_lastSync) <= node.Options.SupportMicros / 2;

    /// <summary>True if so much is written and not durable yet that large writes should wait. Every small one waits for its sync.</summary>
    public bool IsDiskBehind => node.Counters.StorageBytesWritten - _syncedBytes > UnsyncedBytesMax;

    public void MarkDirty(RangeReplica replica)
    {
        if (!replica.IsDirty)
        {
            replica.IsDirty = true;
            _dirty.Add(replica);
            Schedule();
        }
    }

    public void Schedule()
    {
        if (!_turnScheduled && !node.IsStopped)
        {
            _turnScheduled = true;
            scheduler.Post(static node => ((Node)node!).Guard(0, static (node, _) => node.Turns.Run(ref node.Turns._turnScheduled)), node);
        }
    }

    /// <summary>Runs a turn before the work that is waiting now.</summary>
    public void Hurry()
    {
        if (!_isHurried && !node.IsStopped)
        {
            _isHurried = true;
            scheduler.PostUrgent(
                static node => ((Node)node!).Guard(0, static (node, _) => node.Turns.Run(ref node.Turns._isHurried)), node);
        }
    }

    /// <summary>Counts an entry that the next turn will write. A turn begins early instead of growing large.</summary>
    public void NoteArrived(int bytes)
    {
        _arrivedBytes += bytes;
        if (_arrivedBytes > ArrivedBytesMax)
        {
            Hurry();
        }
    }

    /// <summary>Writes records of the node itself, and runs an action when they are durable. Call it outside of turns.</summary>
    public void WriteDurably(WriteBatch batch, Action then)
    {
        node.Storage.Write(batch);
        AfterSync(then);
    }

    /// <summary>Runs an action when all that was written so far is durable.</summary>
    public void AfterSync(Action then)
    {
        Current.Sync.Actions.Add(then);
        Current.NeedsSync();
        Schedule();
    }

    private void Run(ref bool isQueued)
    {
        (isQueued, _arrivedBytes) = (false, 0);
        if (node.IsStopped)
        {
            return;
        }

        node.Heartbeats.PerformEffects();
        for (var round = 0; _dirty.Count > 0 || node.Removal.IsDue; round++)
        {
            Invariant.Holds(round < RoundsMax);
            (_dirty, _draining) = (_draining, _dirty);
            foreach (var replica in _draining)
            {
                node.Enter(replica, Current, static (replica, turn) => replica.Drain(turn));
            }

            _draining.Clear();
            node.Removal.RemoveDue();
        }

        Pacer.EndTurn(this);
        node.Creation.EndTurn();
        node.Removal.EndTurn();
        if (!node.IsStopped)
        {
            Current.Complete();

            // Applied entries need no sync of their own, but large writes wait for one.
            Current.Sync.IsNeeded |= IsDiskBehind;
        }

        // Storage may have failed in this turn. Then the node sends nothing more.
        if (!node.IsStopped)
        {
            node.Messages.Flush(node.Version.Current);
            if (Current.Sync.IsNeeded && !_syncing)
            {
                using var urgent = scheduler.EnterUrgent();
                _ = SyncAsync(Current.TakeSync(_spareSync));
            }
        }
    }

    // Only one sync runs at a time. Work that arrives meanwhile shares the next one. A sync takes work only at the end of a turn, when all
    // of it is written.
    private async Detached SyncAsync(SyncWork work)
    {
        _syncing = true;
        var (began, written) = (node.Clock.Mono(), node.Counters.StorageBytesWritten);
        try
        {
            await node.Storage.SyncAsync();
            using var own = scheduler.EnterOwn();
            _syncing = false;
            if (!node.IsStopped)
            {
                (_lastSync, _syncedBytes) = (node.Clock.Mono(), written);
                node.Metrics?.Synced(_lastSync.MicrosSince(began));
                Perform(work);
                work.Clear();
                _spareSync = work;
            }
        }
        catch (Exception failure)
        {
            // Some of the work is done, and it is unknown which. A later message could leave before its data is durable.
            node.Fail(failure);
        }
    }

    private void Perform(SyncWork work)
    {
        foreach (var message in work.Messages)
        {
            node.Post(message);
        }

        foreach (var (replica, term, index) in work.Persisted)
        {
            node.Enter(replica, (Term: term, Index: index), static (replica, last) => replica.Persisted(last.Term, last.Index));
        }

        foreach (var replica in work.Declared)
        {
            replica.GlobalReads.IsDurablyGlobal = true;
        }

        foreach (var replica in work.Failed)
        {
            node.Supervisor.RestartLater(replica);
        }

        foreach (var token in work.LivenessTokens)
        {
            node.Liveness.Persisted(token, node.Clock.Mono());
        }

        foreach (var message in work.Liveness)
        {
            node.Messages.SendNow(message);
        }

        work.Actions.ForEach(static action => action());
        if (work.LivenessTokens.Count > 0)
        {
            node.Heartbeats.BoundsMayHaveMoved();
        }

        // Heartbeats that came during this sync wait for the next one.
        if (Current.Sync.LivenessTokens.Count > 0 || Current.Sync.Liveness.Count > 0)
        {
            Hurry();
        }

        Schedule();
    }
}
