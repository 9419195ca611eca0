using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Splits a range. A split is one log entry. The leader latches the whole range from the evaluation until the entry is applied, so no
/// request is in progress when the range becomes two. Each replica that applies the entry creates the right-hand replica from its own data,
/// in the same batch. The new replica has the same members and an empty log, which begins after a fixed index, in the term of the entry.
/// The node that led the range campaigns for the right-hand range at once. Like any new leader, it starts its clock and its timestamp cache
/// above every bound that its voters have acknowledged. That covers everything that the left-hand leader has served, because a majority of
/// the same voters had acknowledged its bound.
/// </summary>
internal sealed class RangeSplits(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a split that is applied late creates a replica that the node has removed before.</summary>
    public const string BugRevivesRemoved = "merges.revives-removed";

    /// <summary>Test builds only: a range is split while its switch is locked.</summary>
    public const string BugSplitsLocked = "switches.splits-locked";

    private static readonly RangeOutcome.Unsuitable s_noKey = new("the range has no key to split at");

    private bool _splitAsked;

    // The last search found no key to split at, for example because all data is versions of one row. Each attempt would use a range id.
    private bool _isIndivisible;

    public bool MustSplit => replica.Data.SizeBytes > node.Options.SplitBytes && !_isIndivisible;

    /// <summary>True if splits have not kept the range small, so that it slows its writers. The system range never does.</summary>
    public bool IsOversized => replica.Data.SizeBytes > node.Options.OversizedBytes && replica.Id != SystemKeys.RangeId;

    public void Handle(Caller caller, RangeOperation.Split split)
    {
        if (replica.Requests.MustGoElsewhere(caller, split))
        {
            return;
        }

        if (replica.Id == SystemKeys.RangeId)
        {
            node.Reply(caller, new RangeOutcome.Unsuitable("the system range cannot be split"));
            return;
        }

        if (node.Removal.HasOrHad(split.NewRange))
        {
            // A caller that did not receive the answer repeats the split.
            var right = node.LocalReplica(split.NewRange)?.Descriptor;
            node.Reply(
                caller,
                right is not null && right.Span.Start == replica.Descriptor!.Span.End
                    && (split.At is not { } key || key == right.Span.Start)
                    ? replica.Describe([replica.Descriptor, right])
                    : new RangeOutcome.Unsuitable($"{split.NewRange} exists already"));
            return;
        }

        if (split.At is not { } at)
        {
            _ = node.Supervisor.WatchAsync(replica, SplitInMiddleAsync(caller, split));
            return;
        }

        if (!replica.Descriptor!.Span.Contains(at) || at == replica.Descriptor.Span.Start)
        {
            node.Reply(
                caller,
                replica.Descriptor.Span.Contains(at)
                    ? new RangeOutcome.Unsuitable("the range begins at that key already")
                    : node.Overlaps.MovedFrom(replica, at));
            return;
        }

        var pending = new PendingSplit(caller, split);
        pending.Latch.AddWholeRange();
        replica.Sequencer.Acquire(pending);
    }

    public void Run(PendingSplit pending)
    {
        var descriptor = replica.Descriptor!;
        if (!replica.MayServe())
        {
            replica.Sequencer.Finish(pending, replica.Lease.NotLeaseholder());
            return;
        }

        // The lock of a switch would cover only one half.
        if (descriptor.Configuration.IsJoint || replica.Merges.IsMergeUnpublished
            || (replica.Data.Intents.SwitchLock is not null && !PlantedBug.Is(BugSplitsLocked)))
        {
            replica.Sequencer.Finish(pending, RangeOutcome.Unsuitable.CreateTemporary("the range is being reconfigured"));
            return;
        }

        _isIndivisible = false;
        if (pending.Split.At is not { } key || !descriptor.Span.Contains(key) || key == descriptor.Span.Start)
        {
            replica.Sequencer.Finish(pending, s_noKey);
            return;
        }

        // A split withdraws an offer to be merged.
        descriptor = descriptor with { Merge = descriptor.Merge is { } merge ? merge with { Offer = null } : null };
        var left = descriptor with { Span = new(descriptor.Span.Start, key), Generation = descriptor.Generation + 1 };
        var right = descriptor with
        {
            Id = pending.Split.NewRange,
            Span = new(key, descriptor.Span.End),
            Generation = descriptor.Generation + 1,
        };

        // Later writes to the right half go to another log. So replicas must have applied the split before they serve timestamps that are
        // closed from now on.
        if (!replica.Log.TryPropose(RangeCommand.Split(left, right), out var index))
        {
            replica.Sequencer.Finish(pending, replica.Lease.NotLeaseholder());
            return;
        }

        pending.Outcome = _ => OutcomeOf(right);
        replica.Proposals.Add(pending, index);
    }

    public void Apply(in LogEntry entry, RangeDescriptor left, RangeDescriptor right, GroupCommitBatch turn)
    {
        if (replica.Descriptor!.Generation + 1 != left.Generation)
        {
            // The members have changed since the split was evaluated. It was made for an earlier descriptor, and has no effect.
            return;
        }

        replica.Content.SetDescriptor(left, turn);
        replica.Data.SizeBytes /= 2;
        replica.Data.BytesWritten = 0;
        replica.Load.Restart(replica.Applied.Value, node.Clock.Mono());
        replica.Load.ForgetLow();
        var state = new ReplicaState(right, RangeReplica.InitialIndex, entry.Term, right.Configuration)
        {
            IsLogOnly = replica.Core.IsLogOnly,
        };
        if (right.MergeGeneration > 0 && node.Removal.HasDeletedLog(right.Id) && !PlantedBug.Is(BugRevivesRemoved))
        {
            // The right half came to this node and left it while this replica was still before a merge. A new replica with the first
            // members would vote without the entries that the removed one has acknowledged.
            if (!replica.Core.IsLogOnly)
            {
                ReplicaStore.DeleteData(turn.Batch, right.Span);
            }
        }
        else if (node.Creation.Create(right.Id, state, entry.Term, replica.Core.Leader) is { } created)
        {
            created.Content.Inherit(replica, turn);
            created.Timestamps.Keep(replica.Timestamps.PromiseForNewRange());
            created.Locks.Inherit(replica);
        }

        replica.Locks.Inherit(replica);
        replica.Garbage.Rewind();
        replica.Data.Intents.DropFrom(right.Span.Start);
        replica.Data.Records.DropFrom(right.Span.Start);
        replica.Sequencer.NoteSplit();
        turn.ServeAfterTurn(replica);
    }

    /// <summary>Estimates the size of the range again, if much was written since the last time or it may have shrunk enough.</summary>
    public void EstimateSize(RangeDescriptor descriptor)
    {
        var hasGrown = replica.Data.BytesWritten > Math.Min(node.Options.SplitBytes, node.Options.OversizedBytes) / 16;
        if (hasGrown || IsOversized)
        {
            var bounds = MvccKey.SpanBounds(descriptor.Span);
            replica.Data.SizeBytes = node.Storage.EstimateBytes(bounds.Start, bounds.End);
        }

        if (hasGrown)
        {
            replica.Data.BytesWritten = 0;
        }

        if (hasGrown && _isIndivisible)
        {
            _ = node.Supervisor.WatchAsync(replica, FindMiddleAsync());
        }
    }

    // A range is split when it is large, near its middle, or when it has cost much for a while, where that cost is divided. Dividing
    // it helps only if another node can take a half.
    public void RequestIfDue(RangeDescriptor descriptor)
    {
        var now = node.Clock.Mono();
        var isBusy = replica.Load.IsHigh(node.Load.LimitsOf(replica), replica.Applied.Value, now);
        if (replica.Id == SystemKeys.RangeId || _splitAsked)
        {
            return;
        }

        if (MustSplit)
        {
            Request(null);
        }
        else if (isBusy)
        {
            var divider = node.Rebalancer.CanShareLoad(replica)
                ? replica.Load.ChooseKey(descriptor.Span, avoidsCrossing: !node.Rebalancer.HasSpareNodes(replica))
                : null;
            replica.Load.Restart(replica.Applied.Value, now);
            if (divider is not null && SplitKeys.ByLoad(node.System, descriptor.Span, divider.Value) is { } key)
            {
                Request(key);
            }
        }
    }

    /// <summary>Allocates a range id in the background and splits the range at a key, or near its middle if there is none.</summary>
    public void Request(Key? at)
    {
        _splitAsked = true;
        _ = node.Supervisor.WatchAsync(replica, SplitAsync(at));
    }

    // Both halves, so that the caller knows them before the directory does.
    private RangeOutcome OutcomeOf(RangeDescriptor right) => replica.Descriptor!.Span.End == right.Span.Start
        ? replica.Describe([replica.Descriptor, right])
        : RangeOutcome.Unsuitable.CreateTemporary("the range was reconfigured meanwhile");

    private async Task<Key?> FindMiddleAsync()
    {
        var middle = await SplitKeys.BySizeAsync(node.Storage, node.System, replica.Descriptor!.Span);
        _isIndivisible = middle is null;
        return middle;
    }

    // The range serves during the search, and may change. So the split begins again with its key.
    private async Task SplitInMiddleAsync(Caller caller, RangeOperation.Split split)
    {
        if (await FindMiddleAsync() is { } middle)
        {
            node.IncomingRequests.Handle(replica.Id, caller, split with { At = middle });
        }
        else
        {
            node.Reply(caller, s_noKey);
        }
    }

    private async Task SplitAsync(Key? at)
    {
        try
        {
            if (await node.RangeIds.TakeAsync() is { } id)
            {
                var split = new RangeOperation.Split(at, id).RoutedTo(replica.Descriptor!);
                await node.CallAsync(node.Id, replica.Id, split, TimeSpan.FromSeconds(10), CancellationToken.None);
            }
        }
        finally
        {
            _splitAsked = false;
        }
    }
}
