using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The system range on this node. Every node holds a replica of it, keeps it decoded, and acts on its changes.</summary>
internal sealed class LocalSystemRange(Node node, NodeScheduler scheduler)
{
    // Waits this long, so that many changes of the directory cause one run.
    private const long CheckDelayMicros = 20_000;

    private readonly SystemViewBuilder _builder = new();
    private readonly List<(LogIndex Applied, TaskCompletionSource Waiter)> _waiters = [];
    private bool _isCheckDue;

    /// <summary>The gateway's thread reads it too, and so it does <see cref="Peers"/>.</summary>
    public SystemView View { get; private set; } = SystemView.Empty;

    public IReadOnlyList<NodeId> Peers { get; private set; } = [];

    /// <summary>The ranges whose directory entries the latest update has changed.</summary>
    public IEnumerable<RangeId> ChangedRanges => _builder.ChangedRanges;

    public RangeDescriptor? DirectoryEntry(RangeId range) => _builder.Find(range);

    public bool IsMerged(RangeId range) => View.MergedRanges.Contains(range);

    /// <summary>A write of one system record, with a request id of its own.</summary>
    public RangeOperation.Write CreateWrite(KeyWrite write)
    {
        var bytes = new byte[16];
        node.Prng.Fill(bytes);
        ImmutableArray<byte> id = [.. bytes];
        return new([write], id, id, 120_000, false);
    }

    public async Task AwaitAsync(LogIndex applied, CancellationToken cancellation)
    {
        if (View.Applied >= applied)
        {
            return;
        }

        var waiter = new TaskCompletionSource();
        _waiters.Add((applied, waiter));
        using var registration = cancellation.UnsafeRegister(
            (_, token) => scheduler.Post(_ => waiter.TrySetCanceled(token), null), null);
        await waiter.Task;
    }

    public void Apply(List<(HlcTimestamp Timestamp, (Key Key, byte[]? Value)[] Operations)> changes)
    {
        if (!node.Replicas.TryGetValue(SystemKeys.RangeId, out var system) || system.Applied == View.Applied)
        {
            return;
        }

        var decoded = changes.SelectMany(
            static change => change.Operations, static (change, one) => new SystemChange(one.Key, one.Value, change.Timestamp));
        Publish(_builder.Apply(decoded, system.Applied));
    }

    /// <summary>Reads the whole system range from storage, at the start and after a snapshot of it was installed.</summary>
    public void Load()
    {
        if (!node.Replicas.TryGetValue(SystemKeys.RangeId, out var system) || system.Descriptor is null)
        {
            return;
        }

        var rows = node.Rows.Mvcc.ReadAll(node.Storage, SystemKeys.Span, HlcTimestamp.Max);
        _builder.Reset();
        Publish(_builder.Apply(rows.Select(row => new SystemChange(row.Key, row.Value, row.Timestamp)), system.Applied));
    }

    public void RunJobs()
    {
        if (node.Replicas.TryGetValue(SystemKeys.RangeId, out var system) && system.Descriptor is not null && system.MayServe())
        {
            node.RunJobs(static gateway => gateway.RunJobs());
        }
    }

    private void Publish(SystemView view)
    {
        var before = View;
        View = view;
        if (view.Version > before.Version)
        {
            NodeStore.PutIdentity(node.Turn.Batch, node.Identity, node.Turn.Buffer, view.Version);
            node.ScheduleTurn();
        }

        if (!ReferenceEquals(before.Nodes, view.Nodes))
        {
            Peers = [.. view.Nodes.Keys.Where(peer => peer != node.Id)];
            node.Liveness.SetPeers([.. Peers]);
            foreach (var replica in node.Replicas.Values)
            {
                node.Enter(replica, 0, static (replica, _) => replica.RefreshCampaignDelay());
            }

            node.ScheduleTurn();
        }

        if (!ReferenceEquals(before.NodeLifecycles, view.NodeLifecycles))
        {
            // Run it later: the changes that were just applied are still being processed.
            node.Timers.At(node.Clock.Mono(), node.Draining.ApplyLifecycleChange);
        }

        if (!ReferenceEquals(before.QuorumRecoveries, view.QuorumRecoveries))
        {
            node.Timers.At(node.Clock.Mono(), node.QuorumRecoveries.Apply);
        }

        if (!_builder.RemovedPartitions.IsEmpty)
        {
            node.RemovedPartitions.RemoveReplicasOf(_builder.RemovedPartitions);
        }

        if (!ReferenceEquals(before.Operations, view.Operations) || !ReferenceEquals(before.Dropped, view.Dropped)
            || (view.Operations.Count > 0
                && !(ReferenceEquals(before.RangesByStart, view.RangesByStart) && ReferenceEquals(before.Tables, view.Tables))))
        {
            CheckOperationsSoon();
        }

        if (!ReferenceEquals(before.RangesByStart, view.RangesByStart))
        {
            node.Creation.CreateForNewTables(view);
            foreach (var range in _builder.ChangedRanges)
            {
                // The new descriptor may not list this node any more.
                if (node.Replicas.TryGetValue(range, out var replica))
                {
                    node.Housekeeping.Queue(replica);
                }

                if (DirectoryEntry(range)?.Merge?.Offer is { } offer && node.Replicas.TryGetValue(offer.Left, out var left))
                {
                    node.Housekeeping.Queue(left);
                }
            }
        }

        if (node.Upgrade.IsDue)
        {
            node.Timers.At(node.Clock.Mono(), node.Upgrade.Run);
        }

        WakeWaiters(view);
    }

    private void WakeWaiters(SystemView view)
    {
        for (var i = _waiters.Count - 1; i >= 0; i--)
        {
            if (_waiters[i].Applied <= view.Applied)
            {
                var waiter = _waiters[i].Waiter;
                _waiters.RemoveAt(i);
                waiter.TrySetResult();
            }
        }
    }

    // An operation waits for its ranges. Check them, and whether the operation has ended, before the next housekeeping pass.
    private void CheckOperationsSoon()
    {
        if (!_isCheckDue)
        {
            _isCheckDue = true;
            node.Timers.At(node.Clock.Mono().AddMicros(CheckDelayMicros), () =>
            {
                _isCheckDue = false;
                if (!node.IsStopped)
                {
                    node.Rebalancer.Run();
                    RunJobs();
                }
            });
        }
    }
}
