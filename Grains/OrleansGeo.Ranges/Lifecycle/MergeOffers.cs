using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The right-hand range of a merge. When it is small and cold, it offers itself to its left neighbour, through the directory. It serves
/// until that neighbour freezes it and takes its data (<see cref="RangeMerges"/>).
/// <para>
/// A frozen range accepts no requests and closes no timestamps, under any leader. It serves again only when the directory shows a later
/// generation of the neighbour without the merge. The neighbour publishes a merge in one write with the tombstone of this range, so that
/// proves that the merge will never happen. No timeout ends a freeze.
/// </para>
/// </summary>
internal sealed class MergeOffers(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a frozen range serves requests.</summary>
    public const string BugServesFrozen = "merges.serves-frozen";

    /// <summary>Test builds only: a range is frozen although it has intents.</summary>
    public const string BugFreezesIntents = "merges.freezes-intents";

    private bool IsIdle => replica.Applied == replica.Core.LastIndex && replica.Sequencer.IsIdle && replica.Data.Prepared.State is null
        && ((replica.Data.Intents.Count == 0 && !replica.Data.Records.HasUnfinished) || PlantedBug.Is(BugFreezesIntents));

    public bool RefusesAsFrozen(RangeOperation operation) =>
        replica.MergeState.IsFrozen && operation is not RangeOperation.Freeze && !PlantedBug.Is(BugServesFrozen);

    public void OfferIfCold(RangeDescriptor descriptor)
    {
        var (options, now) = (node.Options, node.Clock.Mono());
        if (options.MergeAfterMicros == 0 || replica.Id == SystemKeys.RangeId
            || descriptor.Span.Start == TableKeys.Span(descriptor.PartitionId).Start
            || !replica.Load.IsLow(options.MergeRequestsPerSecond, node.Load.MergeMax, options.MergeAfterMicros, now)
            || !MergeRules.IsSettled(descriptor) || replica.Data.Prepared.State is not null || !node.Housekeeping.TryBeginMergeOffer())
        {
            return;
        }

        var left = node.System.RangesByStart.Values.FirstOrDefault(other => other.Span.End == descriptor.Span.Start);
        if (left is null || !MergeRules.AreCompatible(left, descriptor) || ReadSmallRange(descriptor) is null)
        {
            replica.Load.ForgetLow();
        }
        else if (MergeRules.IsSettled(left))
        {
            replica.MergeState.TryPropose(new(descriptor.MergeGeneration) { Offer = new(left.Id, left.Generation) });
        }
    }

    // A neighbour that quorum recovery has replaced may have merged before it was lost. A frozen range is then recovered too.
    public void WithdrawIfCancelled(MergeOffer offer)
    {
        var system = node.System;
        var isCancelled = node.SystemRange.DirectoryEntry(offer.Left)?.Generation > offer.Generation
            || system.MergedRanges.Contains(offer.Left)
            || (!replica.MergeState.IsFrozen && MergeRules.IsOfferedToLost(replica.Descriptor!, system));
        if (isCancelled && !system.MergedRanges.Contains(replica.Id))
        {
            replica.MergeState.TryPropose(new(replica.Descriptor!.MergeGeneration));
        }
    }

    public void HandleFreeze(Caller caller, RangeOperation.Freeze freeze)
    {
        if (replica.Requests.MustGoElsewhere(caller, freeze))
        {
            return;
        }

        var descriptor = replica.Descriptor!;
        if (descriptor.Generation != freeze.Generation || descriptor.Merge is not { Offer: not null } merge)
        {
            node.Reply(caller, new RangeOutcome.Unsuitable("the range has changed since its offer"));
        }
        else if (merge.IsFrozen)
        {
            var served = HlcTimestamp.Later(
                HlcTimestamp.Later(node.Clock.Peek(), replica.View.WriteFloor), replica.Data.Reads.MaxRead(descriptor.Span));
            node.Reply(
                caller, new RangeOutcome.Frozen(descriptor, served, replica.Data.Threshold, ReadData(descriptor, long.MaxValue)!.Value));
        }
        else if (replica.MergeState.IsFrozen
            || (IsIdle && ReadSmallRange(descriptor) is not null && replica.MergeState.TryPropose(merge with { IsFrozen = true })))
        {
            replica.Sequencer.Parked.Add(caller, freeze);
        }
        else
        {
            node.Reply(caller, new RangeOutcome.Unsuitable("the range is in use"));
        }
    }

    // A freeze keeps the generation, so it costs no write to the directory.
    public void Apply(long generation, MergeState state, GroupCommitBatch turn)
    {
        if (replica.Descriptor!.Generation == generation)
        {
            replica.Content.SetDescriptor(
                replica.Descriptor with { Merge = state, Generation = state.IsFrozen ? generation : generation + 1 }, turn);
            turn.ServeAfterTurn(replica);
        }
    }

    private ImmutableArray<(byte[] Key, byte[] Value)>? ReadSmallRange(RangeDescriptor descriptor) =>
        ReadData(descriptor, node.Options.MergeBytes);

    // Null if the range has more bytes. The threshold is left out, because a range has only one.
    private ImmutableArray<(byte[] Key, byte[] Value)>? ReadData(RangeDescriptor descriptor, long bytesMax)
    {
        var pairs = new List<(byte[] Key, byte[] Value)>();
        foreach (var space in ReplicatedSpaces.Of(descriptor.Span))
        {
            using var cursor = node.Storage.OpenCursor(space.Start, space.End);
            if (!SnapshotView.Read(cursor, [], pairs, ref bytesMax))
            {
                return null;
            }
        }

        return [.. pairs.Where(static pair => pair.Key[0] != VersionThreshold.Prefix)];
    }
}
