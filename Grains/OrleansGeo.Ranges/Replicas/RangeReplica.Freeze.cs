using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// The right-hand range of a merge. When it is small and cold, it offers itself to its left neighbour, through the directory. It serves
// until that neighbour freezes it and takes its data (RangeReplica.Merge.cs).
//
// A frozen range accepts no requests and closes no timestamps, under any leader. It serves again only when the directory shows a later
// generation of the neighbour without the merge. The neighbour publishes a merge in one write with the tombstone of this range, so that
// proves that the merge will never happen. No timeout ends a freeze.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a frozen range serves requests.</summary>
    public const string BugServesFrozen = "merges.serves-frozen";

    /// <summary>Test builds only: a range is frozen although it has intents.</summary>
    public const string BugFreezesIntents = "merges.freezes-intents";

    // Ahead of the applied index while this leader's change of the merge state is in flight.
    private LogIndex _mergeProposed;
    private bool _isFreezeProposed;

    /// <summary>True from the proposal of a freeze until the range is thawed.</summary>
    public bool IsFrozen => Descriptor?.Merge is { } merge && (merge.IsFrozen || (_isFreezeProposed && _mergeProposed > _applied));

    /// <summary>True once the directory has the tombstone of the range. The replica is then kept only for quorum recovery.</summary>
    public bool IsAbsorbed { get; private set; }

    private bool IsIdle => _applied == _core.LastIndex && _latches.Active == 0 && _locks.Waiting == 0 && _waitingReads.Count == 0
        && ((_intents.Count == 0 && !_records.HasUnfinished) || PlantedBug.Is(BugFreezesIntents));

    /// <summary>Ends the work of the replica. It does not apply the rest of its log, which may never have been committed.</summary>
    public void MarkAbsorbed()
    {
        IsAbsorbed = true;
        _core.StepDown(_node.Clock.Mono());
        _node.MarkDirty(this);
    }

    private bool RefusesAsFrozen(RangeOperation operation) =>
        IsFrozen && operation is not RangeOperation.Freeze && !PlantedBug.Is(BugServesFrozen);

    private void OfferMergeIfCold(RangeDescriptor descriptor)
    {
        var (options, now) = (_node.Options, _node.Clock.Mono());
        if (options.MergeAfterMicros == 0 || Id == SystemKeys.RangeId
            || descriptor.Span.Start == TableKeys.Span(descriptor.PartitionId).Start
            || !_load.IsLow(options.MergeRequestsPerSecond, options.MergeAfterMicros, now)
            || !MergeRules.IsSettled(descriptor) || !_node.TryBeginMergeOffer())
        {
            return;
        }

        var left = _node.System.RangesByStart.Values.FirstOrDefault(other => other.Span.End == descriptor.Span.Start);
        if (left is null || !MergeRules.AreCompatible(left, descriptor) || ReadSmallRange(descriptor) is null)
        {
            _load.ForgetLow();
        }
        else if (MergeRules.IsSettled(left))
        {
            ProposeMergeState(new(descriptor.MergeGeneration) { Offer = new(left.Id, left.Generation) });
        }
    }

    // A neighbour that quorum recovery has replaced may have merged before it was lost. A frozen range is then recovered too.
    private void WithdrawOfferIfCancelled(MergeOffer offer)
    {
        var view = _node.System;
        var isCancelled = _node.DirectoryEntry(offer.Left)?.Generation > offer.Generation || view.MergedRanges.Contains(offer.Left)
            || (!IsFrozen && MergeRules.IsOfferedToLost(Descriptor!, view));
        if (isCancelled && !view.MergedRanges.Contains(Id))
        {
            ProposeMergeState(new(Descriptor!.MergeGeneration));
        }
    }

    private void HandleFreeze(Caller caller, RangeOperation.Freeze freeze)
    {
        if (MustGoElsewhere(caller, freeze))
        {
            return;
        }

        var descriptor = Descriptor!;
        if (descriptor.Generation != freeze.Generation || descriptor.Merge is not { Offer: not null } merge)
        {
            _node.Reply(caller, new RangeOutcome.Unsuitable("the range has changed since its offer"));
        }
        else if (merge.IsFrozen)
        {
            var served = HlcTimestamp.Later(HlcTimestamp.Later(_node.Clock.Peek(), WriteFloor), _reads.MaxRead(descriptor.Span));
            _node.Reply(caller, new RangeOutcome.Frozen(descriptor, served, _threshold, ReadData(descriptor, long.MaxValue)!.Value));
        }
        else if (IsFrozen || (IsIdle && ReadSmallRange(descriptor) is not null && ProposeMergeState(merge with { IsFrozen = true })))
        {
            _parked.Add((caller, freeze));
        }
        else
        {
            _node.Reply(caller, new RangeOutcome.Unsuitable("the range is in use"));
        }
    }

    private ImmutableArray<(byte[] Key, byte[] Value)>? ReadSmallRange(RangeDescriptor descriptor) =>
        ReadData(descriptor, _node.Options.MergeBytes);

    // Null if the range has more bytes. The threshold is left out, because a range has only one.
    private ImmutableArray<(byte[] Key, byte[] Value)>? ReadData(RangeDescriptor descriptor, long bytesMax)
    {
        var pairs = new List<(byte[] Key, byte[] Value)>();
        return ReplicatedSpaces.Of(descriptor.Span).All(space => SnapshotSource.Read(_node.Storage, space, [], pairs, ref bytesMax))
            ? [.. pairs.Where(static pair => pair.Key[0] != VersionThreshold.Prefix)]
            : null;
    }

    private bool ProposeMergeState(MergeState state)
    {
        var command = RangeCommand.SetMergeState(Descriptor!.Generation, state);
        if (_mergeProposed > _applied || _core.Propose(command, _node.Clock.Mono(), out var index) != ProposeOutcome.Accepted)
        {
            return false;
        }

        (_mergeProposed, _isFreezeProposed) = (index, state.IsFrozen);
        _node.Closed.Touch(this);
        _node.MarkDirty(this);
        return true;
    }

    // A freeze keeps the generation, so it costs no write to the directory.
    private void ApplyMergeState(long generation, MergeState state, GroupCommitBatch turn)
    {
        if (Descriptor!.Generation == generation)
        {
            SetDescriptor(Descriptor with { Merge = state, Generation = state.IsFrozen ? generation : generation + 1 }, turn);
            turn.ServeAfterTurn(this);
        }
    }
}
