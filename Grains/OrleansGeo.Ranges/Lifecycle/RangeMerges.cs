namespace OrleansGeo.Ranges;

/// <summary>
/// The left-hand range of a merge. It finds the offer of its right neighbour in the directory, freezes that range
/// (<see cref="MergeOffers"/>), and proposes one log entry that contains all its data. So the two ranges need not have the same members,
/// and no step waits for more than a majority. The entry takes effect only in the generation that the offer names, so at most once.
/// <para>
/// The merged range writes above everything that the frozen one has served. The leader proposes the entry only when a quorum has reserved
/// that timestamp, so later leaders start above it too.
/// </para>
/// </summary>
internal sealed class RangeMerges(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a merged range writes below reads that the absorbed range has served.</summary>
    public const string BugMergeForgetsReads = "merges.forgets-reads";

    /// <summary>Test builds only: a merged range answers reads below the threshold of the absorbed range.</summary>
    public const string BugMergeForgetsThreshold = "merges.forgets-threshold";

    /// <summary>Test builds only: a merge takes effect although its offer was cancelled.</summary>
    public const string BugMergesCancelled = "merges.ignores-cancel";

    /// <summary>Test builds only: a replica that applies a merge late overwrites the data of a newer range.</summary>
    public const string BugMergeOverwrites = "merges.overwrites-newer";

    /// <summary>Test builds only: a merge is proposed before a quorum has reserved what the frozen range has served.</summary>
    public const string BugMergesAboveBound = "merges.ignores-bound";

    /// <summary>Test builds only: writes are proposed behind a merge that is not applied yet.</summary>
    public const string BugMergesUnlatched = "merges.takes-no-latch";

    private const long OfferWaitMicrosMax = 5_000_000;
    private static readonly TimeSpan s_mergeCallTimeout = TimeSpan.FromSeconds(2);

    // The generation for which this leader has found an offer, and since when.
    private (long Generation, MonoTime Since) _offerSeen;
    private int _mergeCalls;

    public bool IsMerging => replica.Descriptor is { } descriptor
        && (descriptor.Merge is { Offer: not null } or { Absorbed: not null } || _offerSeen.Generation == descriptor.Generation);

    // Until the directory has a merge, the range must not split: the directory could not tell that the merge has happened.
    public bool IsMergeUnpublished =>
        replica.Descriptor!.Merge?.Absorbed is { } absorbed && !node.System.MergedRanges.Contains(absorbed.Id);

    // Called by housekeeping at the leaseholder. Each step follows from the descriptor and the directory, so any leader can continue.
    public void Continue(RangeDescriptor descriptor)
    {
        if (replica.MergeState.IsInFlight || _mergeCalls > 0)
        {
            return;
        }

        if (descriptor.Merge?.Offer is { } offer)
        {
            replica.MergeOffers.WithdrawIfCancelled(offer);
        }
        else if (descriptor.Merge?.Absorbed is not null)
        {
            if (!IsMergeUnpublished && descriptor.Configuration.Members().All(node.IsLive))
            {
                _ = node.Supervisor.WatchAsync(replica, ConfirmAsync(descriptor));
            }
        }
        else if (node.System.RangesByStart.TryGetValue(descriptor.Span.End, out var right) && MergeRules.IsOffered(descriptor, right))
        {
            TakeOffer(descriptor, right);
        }
        else
        {
            _offerSeen = default;
            replica.MergeOffers.OfferIfCold(descriptor);
        }
    }

    public void Run(PendingMerge pending)
    {
        // The threshold of the merged range must lie below every version that this range may still write. A switch would seem to
        // be complete for the new keys too.
        var (right, data) = (pending.Right, replica.Data);
        if (!replica.MayServe() || !IsOfferedBy(right) || data.Prepared.State is not null
            || right.Threshold > HlcTimestamp.Later(data.Threshold, data.BelowIntents(replica.Timestamps.Resolved().Resolved))
            || !node.Clock.TryObserve(right.Served))
        {
            replica.Sequencer.Release(pending);
        }
        else if (right.Served > replica.Lease.Bound && !PlantedBug.Is(BugMergesAboveBound))
        {
            replica.Sequencer.Release(pending);
            node.Heartbeats.AwaitBound(replica, right.Served);
        }
        else if (replica.Proposals.TryPropose(pending, RangeCommand.Merge(right)))
        {
            replica.MergeState.NoteMergeProposed();
        }
    }

    public void Apply(RangeOutcome.Frozen right, GroupCommitBatch turn)
    {
        if (!IsOfferedBy(right))
        {
            return;
        }

        var merged = MergeRules.Merged(replica.Descriptor!, right.Range);
        if (!replica.Core.IsLogOnly && node.Overlaps.HoldsProtectedData(merged) && !PlantedBug.Is(BugMergeOverwrites))
        {
            // This replica is far behind: the range has split again, and the new half is on this node already. The following entries would
            // write to its keys. So keep only the log and the vote, and get the data from a snapshot.
            replica.Core.DropState();
            replica.Content.DropData(turn);
        }

        replica.Locks.Merge(merged, right.Range);
        node.Removal.RemoveMerged(merged);
        replica.Content.SetDescriptor(merged, turn);
        node.Counters.MergesApplied++;
        if (!replica.Core.IsLogOnly)
        {
            replica.Content.Absorb(right, turn);
        }
    }

    public void ForgetOffer() => _offerSeen = default;

    private void TakeOffer(RangeDescriptor descriptor, RangeDescriptor right)
    {
        var now = node.Clock.Mono();
        _offerSeen = _offerSeen.Generation == descriptor.Generation ? _offerSeen : (descriptor.Generation, now);
        if (now.MicrosSince(_offerSeen.Since) > OfferWaitMicrosMax || !MergeRules.AreCompatible(descriptor, right))
        {
            // The next generation cancels the offer.
            replica.MergeState.TryPropose(new(descriptor.MergeGeneration));
            return;
        }

        // This node may have no replica of the range, and then does not know its leader.
        foreach (var voter in right.Configuration.Voters.Where(node.IsLive))
        {
            _ = node.Supervisor.WatchAsync(replica, FreezeAsync(voter, right));
        }
    }

    private async Task FreezeAsync(NodeId voter, RangeDescriptor right)
    {
        if (await CallAsync(voter, right.Id, new RangeOperation.Freeze(right.Generation)) is RangeOutcome.Frozen frozen)
        {
            node.Enter(replica, frozen, static (replica, frozen) => replica.Merges.Begin(frozen));
        }
    }

    // Null if there is no answer, or if this replica does not serve any more.
    private async Task<RangeOutcome?> CallAsync(NodeId to, RangeId range, RangeOperation operation)
    {
        _mergeCalls++;
        var answer = await node.CallAsync(to, range, operation, s_mergeCallTimeout, CancellationToken.None);

        // A local answer arrives inside the work of the other replica.
        await Task.Yield();
        _mergeCalls--;
        return !node.IsStopped && !replica.Stopped && replica.MayServe() ? answer.Outcome : null;
    }

    // Like a split, a merge latches the whole range until it is applied. Quorum recovery ends a log before a merge that is not applied, so
    // no write may follow it there.
    private void Begin(RangeOutcome.Frozen right)
    {
        var pending = new PendingMerge(new(node.Id, 0, null, MonoTime.Forever), right) { Outcome = _ => replica.Describe() };
        if (!PlantedBug.Is(BugMergesUnlatched))
        {
            pending.Latch.AddWholeRange();
        }

        replica.Sequencer.Acquire(pending);
    }

    private bool IsOfferedBy(RangeOutcome.Frozen right) =>
        MergeRules.IsOffered(replica.Descriptor!, right.Range) || PlantedBug.Is(BugMergesCancelled);

    // Nodes keep their replicas of the absorbed range until every member of this one has its data. Quorum recovery may need them.
    private async Task ConfirmAsync(RangeDescriptor descriptor)
    {
        foreach (var member in descriptor.Configuration.Members())
        {
            if (await CallAsync(member, replica.Id, new RangeOperation.Status()) is not RangeOutcome.Described { Descriptors: [var theirs] }
                || theirs.Generation < descriptor.MergeGeneration)
            {
                return;
            }
        }

        if (replica.Descriptor!.Generation == descriptor.Generation)
        {
            node.Enter(
                replica, new MergeState(descriptor.MergeGeneration), static (replica, state) => replica.MergeState.TryPropose(state));
        }
    }
}
