using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// The system range on this node: every node holds a replica of it and keeps it decoded.
public sealed partial class Node
{
    // Waits this long, so that many changes of the directory cause one run.
    private const long CheckDelayMicros = 20_000;
    private readonly SystemViewBuilder _systemBuilder = new();
    private readonly List<(LogIndex Applied, TaskCompletionSource Waiter)> _systemWaiters = [];
    private bool _isCheckDue;

    public SystemView System { get; private set; } = SystemView.Empty;

    public async Task AwaitSystemAsync(LogIndex applied, CancellationToken cancellation)
    {
        if (System.Applied >= applied)
        {
            return;
        }

        var waiter = new TaskCompletionSource();
        _systemWaiters.Add((applied, waiter));
        using var registration = cancellation.UnsafeRegister(
            (_, token) => _scheduler.Post(_ => waiter.TrySetCanceled(token), null), null);
        await waiter.Task;
    }

    internal void ApplySystemChanges(List<(HlcTimestamp Timestamp, (Key Key, byte[]? Value)[] Operations)> changes)
    {
        if (!_replicas.TryGetValue(SystemKeys.RangeId, out var system) || system.Applied == System.Applied)
        {
            return;
        }

        var decoded = new List<SystemChange>();
        foreach (var (timestamp, operations) in changes)
        {
            foreach (var (key, value) in operations)
            {
                decoded.Add(new(key, value, timestamp));
            }
        }

        Publish(_systemBuilder.Apply(decoded, system.Applied));
    }

    /// <summary>Reads the whole system range from storage, at the start and after a snapshot of it was installed.</summary>
    internal void LoadSystemView()
    {
        if (!_replicas.TryGetValue(SystemKeys.RangeId, out var system) || system.Descriptor is null)
        {
            return;
        }

        var rows = new List<MvccRow>();
        Mvcc.Scan(Storage, SystemKeys.Span, HlcTimestamp.Max, new(int.MaxValue, long.MaxValue), false, rows);
        _systemBuilder.Reset();
        Publish(_systemBuilder.Apply(rows.Select(row => new SystemChange(row.Key, row.Value, row.Timestamp)), system.Applied));
    }

    private void Publish(SystemView view)
    {
        var before = System;
        System = view;
        if (view.Version > before.Version)
        {
            NodeStore.PutIdentity(_turn.Batch, Identity, _turn.Buffer, view.Version);
            ScheduleTurn();
        }

        if (!ReferenceEquals(before.Nodes, view.Nodes))
        {
            Peers = [.. view.Nodes.Keys.Where(node => node != Id)];
            Liveness.SetPeers([.. Peers]);
            foreach (var replica in _replicas.Values)
            {
                Enter(replica, 0, static (replica, _) => replica.RefreshCampaignDelay());
            }

            ScheduleTurn();
        }

        if (!ReferenceEquals(before.NodeLifecycles, view.NodeLifecycles))
        {
            // Run it later: the changes that were just applied are still being processed.
            Timers.At(Clock.Mono(), ApplyLifecycleChange);
        }

        if (!ReferenceEquals(before.QuorumRecoveries, view.QuorumRecoveries))
        {
            Timers.At(Clock.Mono(), ApplyQuorumRecoveries);
        }

        if (!ReferenceEquals(before.TablesByPartition, view.TablesByPartition))
        {
            RemoveReplicasOfDroppedPartitions(before, view);
        }

        if (!ReferenceEquals(before.Operations, view.Operations) || !ReferenceEquals(before.Dropped, view.Dropped)
            || (view.Operations.Count > 0 && !ReferenceEquals(before.RangesByStart, view.RangesByStart)))
        {
            CheckOperationsSoon();
        }

        if (!ReferenceEquals(before.RangesByStart, view.RangesByStart))
        {
            CreateReplicas(view);
            foreach (var range in _systemBuilder.ChangedRanges)
            {
                // The new descriptor may not list this node any more.
                if (_replicas.TryGetValue(range, out var replica))
                {
                    QueueHousekeeping(replica);
                }

                if (DirectoryEntry(range)?.Merge?.Offer is { } offer && _replicas.TryGetValue(offer.Left, out var left))
                {
                    QueueHousekeeping(left);
                }
            }
        }

        if (Upgrade.IsDue)
        {
            Timers.At(Clock.Mono(), Upgrade.Run);
        }

        WakeSystemWaiters(view);
    }

    private void WakeSystemWaiters(SystemView view)
    {
        for (var i = _systemWaiters.Count - 1; i >= 0; i--)
        {
            if (_systemWaiters[i].Applied <= view.Applied)
            {
                var waiter = _systemWaiters[i].Waiter;
                _systemWaiters.RemoveAt(i);
                waiter.TrySetResult();
            }
        }
    }

    private void CreateReplicas(SystemView view)
    {
        // Only changed entries: a directory of many ranges changes often.
        var regions = view.Nodes.Values.ToDictionary(node => node.Id, node => node.Region);
        foreach (var descriptor in _systemBuilder.ChangedRanges.Select(_systemBuilder.Find).OfType<RangeDescriptor>()
            .OrderBy(static range => range.Span.Start))
        {
            if (descriptor.Generation == 1 && descriptor.Configuration.IsMember(Id) && !_removed.ContainsKey(descriptor.Id)
                && (!_replicas.TryGetValue(descriptor.Id, out var replica) || replica.Descriptor is null))
            {
                var state = new ReplicaState(descriptor, RangeReplica.InitialIndex, NodeStore.FirstTerm, descriptor.Configuration)
                {
                    IsLogOnly = descriptor.Configuration.IsWitness(Id),
                };
                CreateReplica(descriptor.Id, state, NodeStore.FirstTerm, LeaseOrder.FirstChoice(regions, descriptor));
                ScheduleTurn();
            }
        }
    }

    // An operation waits for its ranges. Check them, and whether the operation has ended, before the next housekeeping pass.
    private void CheckOperationsSoon()
    {
        if (!_isCheckDue)
        {
            _isCheckDue = true;
            Timers.At(Clock.Mono().AddMicros(CheckDelayMicros), () =>
            {
                _isCheckDue = false;
                if (!_stopped)
                {
                    Rebalancer.Run();
                    RunJobs();
                }
            });
        }
    }

    private void RunJobs()
    {
        if (_replicas.TryGetValue(SystemKeys.RangeId, out var system) && system.Descriptor is not null && system.MayServe())
        {
            Gateway?.RunJobs();
        }
    }

    private void RemoveReplicasOfDroppedPartitions(SystemView before, SystemView view)
    {
        foreach (var partition in before.TablesByPartition.Keys)
        {
            if (view.TablesByPartition.ContainsKey(partition))
            {
                continue;
            }

            foreach (var replica in _replicas.Values)
            {
                if (replica.Descriptor?.PartitionId == partition)
                {
                    RemoveReplicaSoon(replica);
                }
            }
        }
    }
}
