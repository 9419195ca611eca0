using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// The left-hand range of a merge. It finds the offer of its right neighbour in the directory, freezes that range (RangeReplica.Freeze.cs),
// and proposes one log entry that contains all its data. So the two ranges need not have the same members, and no step waits for more than
// a majority. The entry takes effect only in the generation that the offer names, so at most once.
//
// The merged range writes above everything that the frozen one has served. The leader proposes the entry only when a quorum has reserved
// that timestamp, so later leaders start above it too.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a merged range writes below reads that the absorbed range has served.</summary>
    public const string BugMergeForgetsReads = "merges.forgets-reads";

    /// <summary>Test builds only: a merged range answers reads below the threshold of the absorbed range.</summary>
    public const string BugMergeForgetsThreshold = "merges.forgets-threshold";

    /// <summary>Test builds only: a merge takes effect although its offer was cancelled.</summary>
    public const string BugMergesCancelled = "merges.ignores-cancel";

    /// <summary>Test builds only: a replica that applies a merge late overwrites the data of a newer range.</summary>
    public const string BugMergeOverwrites = "merges.overwrites-newer";

    /// <summary>Test builds only: a merged range executes requests that were sent before the merge.</summary>
    public const string BugAcceptsOldRoutes = "merges.accepts-old-routes";

    /// <summary>Test builds only: a merge is proposed before a quorum has reserved what the frozen range has served.</summary>
    public const string BugMergesAboveBound = "merges.ignores-bound";

    /// <summary>Test builds only: writes are proposed behind a merge that is not applied yet.</summary>
    public const string BugMergesUnlatched = "merges.takes-no-latch";

    /// <summary>Test builds only: a read that waits during a merge reads the new keys at its old timestamp.</summary>
    public const string BugReadKeepsStart = "merges.read-keeps-start";

    private const long MergePatienceMicros = 5_000_000;
    private static readonly TimeSpan s_mergeCallTimeout = TimeSpan.FromSeconds(2);

    // The generation for which this leader has found an offer, and since when.
    private (long Generation, MonoTime Since) _offerSeen;
    private int _mergeCalls;

    private bool IsMerging => Descriptor is { } descriptor
        && (descriptor.Merge is { Offer: not null } or { Absorbed: not null } || _offerSeen.Generation == descriptor.Generation);

    // Until the directory has a merge, the range must not split: the directory could not tell that the merge has happened.
    private bool IsMergeUnpublished => Descriptor!.Merge?.Absorbed is { } absorbed && !_node.System.MergedRanges.Contains(absorbed.Id);

    /// <summary>The highest generation that the range can reach by the entries that this replica has not applied yet.</summary>
    public long LastGeneration() => _core.EntriesBehind(_applied).Aggregate(Descriptor!.Generation, HighestGenerationAfter);

    private static long HighestGenerationAfter(long generation, LogEntry entry) => entry.Kind switch
    {
        EntryKind.LeaderStart => generation,
        EntryKind.Command => RangeCommand.KindOf(entry.Payload.Span) switch
        {
            CommandKind.Write or CommandKind.Transact or CommandKind.Collect or CommandKind.Advance => generation,
            CommandKind.Merge => Math.Max(generation, RangeCommand.ReadMerge(entry.Payload.Span).Range.Generation) + 1,
            _ => generation + 1,
        },
        _ => generation + 1,
    };

    // See RangeOperation.Routed.
    private bool WasRoutedBeforeMerge(LatchedRequest request) => request.Caller.Generation < Descriptor!.MergeGeneration
        && request is PendingChange or PendingSplit or PendingRead { Operation: RangeOperation.LatestTimestamp }
        && !PlantedBug.Is(BugAcceptsOldRoutes);

    // Called by housekeeping at the leaseholder. Each step follows from the descriptor and the directory, so any leader can continue.
    private void ContinueMerge(RangeDescriptor descriptor)
    {
        if (_mergeProposed > _applied || _mergeCalls > 0)
        {
            return;
        }

        if (descriptor.Merge?.Offer is { } offer)
        {
            WithdrawOfferIfCancelled(offer);
        }
        else if (descriptor.Merge?.Absorbed is not null)
        {
            if (!IsMergeUnpublished && descriptor.Configuration.Members().All(_node.IsLive))
            {
                _ = _node.WatchAsync(this, ConfirmMergeAsync(descriptor));
            }
        }
        else if (_node.System.RangesByStart.TryGetValue(descriptor.Span.End, out var right) && MergeRules.IsOffered(descriptor, right))
        {
            TakeOffer(descriptor, right);
        }
        else
        {
            _offerSeen = default;
            OfferMergeIfCold(descriptor);
        }
    }

    private void TakeOffer(RangeDescriptor descriptor, RangeDescriptor right)
    {
        var now = _node.Clock.Mono();
        _offerSeen = _offerSeen.Generation == descriptor.Generation ? _offerSeen : (descriptor.Generation, now);
        if (now.MicrosSince(_offerSeen.Since) > MergePatienceMicros || !MergeRules.AreCompatible(descriptor, right))
        {
            // The next generation cancels the offer.
            ProposeMergeState(new(descriptor.MergeGeneration));
            return;
        }

        // This node may have no replica of the range, and then does not know its leader.
        foreach (var voter in right.Configuration.Voters.Where(_node.IsLive))
        {
            _ = _node.WatchAsync(this, FreezeAsync(voter, right));
        }
    }

    private async Task FreezeAsync(NodeId voter, RangeDescriptor right)
    {
        if (await CallForMergeAsync(voter, right.Id, new RangeOperation.Freeze(right.Generation)) is RangeOutcome.Frozen frozen)
        {
            _node.Enter(this, frozen, static (replica, frozen) => replica.BeginMerge(frozen));
        }
    }

    // Null if there is no answer, or if this replica does not serve any more.
    private async Task<RangeOutcome?> CallForMergeAsync(NodeId to, RangeId range, RangeOperation operation)
    {
        _mergeCalls++;
        var answer = await _node.CallAsync(to, range, operation, s_mergeCallTimeout, CancellationToken.None);

        // A local answer arrives inside the work of the other replica.
        await Task.Yield();
        _mergeCalls--;
        return !_node.IsStopped && !Stopped && MayServe() ? answer.Outcome : null;
    }

    // Like a split, a merge latches the whole range until it is applied. Quorum recovery ends a log before a merge that is not applied, so
    // no write may follow it there.
    private void BeginMerge(RangeOutcome.Frozen right)
    {
        var pending = new PendingMerge(new(_node.Id, 0, null, MonoTime.Forever), right);
        if (!PlantedBug.Is(BugMergesUnlatched))
        {
            pending.Latch.AddWholeRange();
        }

        Acquire(pending);
    }

    public void Evaluate(PendingMerge pending)
    {
        // The threshold of the merged range must lie below every version that this range may still write.
        var right = pending.Right;
        if (!MayServe() || !IsOfferedBy(right) || right.Threshold > HlcTimestamp.Later(_threshold, BelowIntents(Resolved().Resolved))
            || !_node.Clock.TryObserve(right.Served))
        {
            Release(pending);
        }
        else if (right.Served > _core.Bound && !PlantedBug.Is(BugMergesAboveBound))
        {
            Release(pending);
            _node.AwaitBound(this, right.Served);
        }
        else if (Propose(pending, RangeCommand.Merge(right)))
        {
            (_mergeProposed, _isFreezeProposed) = (_core.LastIndex, false);
        }
    }

    private bool IsOfferedBy(RangeOutcome.Frozen right) =>
        MergeRules.IsOffered(Descriptor!, right.Range) || PlantedBug.Is(BugMergesCancelled);

    private void ApplyMerge(RangeOutcome.Frozen right, GroupCommitBatch turn)
    {
        if (!IsOfferedBy(right))
        {
            return;
        }

        var merged = MergeRules.Merged(Descriptor!, right.Range);
        if (!_core.IsLogOnly && _node.HoldsProtectedData(merged) && !PlantedBug.Is(BugMergeOverwrites))
        {
            // This replica is far behind: the range has split again, and the new half is on this node already. The following entries would
            // write to its keys. So keep only the log and the vote, and get the data from a snapshot.
            _core.DropState();
            DropData(turn);
        }

        _node.RemoveMergedReplicas(merged);
        SetDescriptor(merged, turn);
        _node.Counters.MergesApplied++;
        if (!_core.IsLogOnly)
        {
            TakeData(right, turn);
        }
    }

    private void TakeData(RangeOutcome.Frozen right, GroupCommitBatch turn)
    {
        DeleteData(turn.Batch, right.Range.Span);
        foreach (var (key, value) in right.Pairs)
        {
            turn.Batch.Put(key, value);
            if (key[0] == TransactionRecordKey.Prefix)
            {
                _records.Put(TransactionRecord.Decode(value));
            }
        }

        TakeGarbage(PlantedBug.Is(BugMergeForgetsThreshold) ? _threshold : HlcTimestamp.Later(_threshold, right.Threshold), default);
        PutThreshold(Descriptor!.Span.Start, turn);
        turn.Batch.Delete(LocalKeys.Replica(Id, LocalKeys.SweptKind));
        _bytesWritten += right.Bytes;
        _newestVersion = null;
        _node.Clock.Raise(right.Served);
        if (!PlantedBug.Is(BugMergeForgetsReads))
        {
            _reads.RaiseLowWater(right.Served);
        }
    }

    // Nodes keep their replicas of the absorbed range until every member of this one has its data. Quorum recovery may need them.
    private async Task ConfirmMergeAsync(RangeDescriptor descriptor)
    {
        foreach (var member in descriptor.Configuration.Members())
        {
            if (await CallForMergeAsync(member, Id, new RangeOperation.Status()) is not RangeOutcome.Described { Descriptors: [var theirs] }
                || theirs.Generation < descriptor.MergeGeneration)
            {
                return;
            }
        }

        if (Descriptor!.Generation == descriptor.Generation)
        {
            _node.Enter(this, new MergeState(descriptor.MergeGeneration), static (replica, state) => replica.ProposeMergeState(state));
        }
    }
}
