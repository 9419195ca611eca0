using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Changes the descriptor of a replica, or exchanges its data as a whole, and updates the parts that depend on them.</summary>
internal sealed class ReplicaContent(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: the right half of a split does not know the unfinished transactions in it.</summary>
    public const string BugForgottenOnSplit = "transactions.forgotten-on-split";

    public void SetDescriptor(RangeDescriptor descriptor, GroupCommitBatch turn)
    {
        if (replica.Descriptor!.IsGlobal != descriptor.IsGlobal)
        {
            replica.GlobalReads.BecomeGlobal(descriptor.IsGlobal, turn);
        }

        replica.Log.PutState(replica.Log.State with { Descriptor = descriptor }, turn);
        node.Publisher.DescriptorChanged(replica);
        node.Closed.Touch(replica);
        node.GlobalReadLeases.Track(replica);
        replica.RefreshCampaignDelay();
    }

    public void Load(HlcTimestamp swept)
    {
        replica.Data.Intents.Clear();
        replica.Data.Records.Clear();
        if (replica.Descriptor is { } descriptor && !replica.Core.IsLogOnly)
        {
            replica.Data.Intents.Load(node.Storage, descriptor.Span, node.Clock.Mono());
            replica.Data.Records.Load(node.Storage, descriptor.Span);
            replica.Data.Prepared.Load(descriptor.Span);
            RestartGarbage(VersionThreshold.Load(node.Storage, descriptor.Span), swept);
        }
    }

    // Takes the transactions from a snapshot, which storage does not show yet.
    public void TakeTransactions(IEnumerable<(byte[] Key, byte[] Value)> pairs)
    {
        replica.Data.Intents.Clear();
        replica.Data.Records.Clear();
        replica.Data.Prepared.State = null;
        var threshold = HlcTimestamp.Zero;
        foreach (var (key, value) in pairs)
        {
            if (key[0] == IntentKey.Prefix)
            {
                replica.Data.Intents.Put(Intent.Decode(value), node.Clock.Mono());
            }
            else if (key[0] == TransactionRecordKey.Prefix)
            {
                replica.Data.Records.Put(TransactionRecord.Decode(value));
            }
            else if (key[0] == VersionThreshold.Prefix)
            {
                threshold = VersionThreshold.Decode(value);
            }
            else if (key[0] == SwitchKeys.StatePrefix)
            {
                replica.Data.Prepared.State = SwitchState.Decode(value);
                node.Clock.Raise(replica.Data.Prepared.State.CommittedAt ?? replica.Data.Prepared.State.BegunAt);
            }
        }

        RestartGarbage(threshold, HlcTimestamp.Zero);
    }

    /// <summary>Takes over what the left half of a split holds of this range. Storage may not show all of it yet.</summary>
    public void Inherit(RangeReplica left, GroupCommitBatch turn)
    {
        if (replica.Core.IsLogOnly)
        {
            return;
        }

        RestartGarbage(left.Data.Threshold, left.Garbage.IsSwept ? left.Data.Threshold : HlcTimestamp.Zero);
        replica.Garbage.PutThreshold(replica.Descriptor!.Span.Start, turn);
        replica.Switch.Applier.Inherit(left, turn);
        replica.Data.Intents.Clear();
        replica.Data.Records.Clear();
        if (PlantedBug.Is(BugForgottenOnSplit))
        {
            return;
        }

        foreach (var intent in left.Data.Intents.All.Where(intent => replica.Descriptor!.Span.Contains(intent.Key)))
        {
            replica.Data.Intents.Put(intent, node.Clock.Mono());
        }

        foreach (var record in left.Data.Records.All.Where(record => replica.Descriptor!.Span.Contains(record.Tag.Anchor)))
        {
            replica.Data.Records.Put(record);
        }
    }

    /// <summary>Adds the data of the range that a merge has absorbed.</summary>
    public void Absorb(RangeOutcome.Frozen right, GroupCommitBatch turn)
    {
        ReplicaStore.DeleteData(turn.Batch, right.Range.Span);
        foreach (var (key, value) in right.Pairs)
        {
            turn.Batch.Put(key, value);
            if (key[0] == TransactionRecordKey.Prefix)
            {
                replica.Data.Records.Put(TransactionRecord.Decode(value));
            }
        }

        var threshold = replica.Data.Threshold;
        RestartGarbage(
            PlantedBug.Is(RangeMerges.BugMergeForgetsThreshold) ? threshold : HlcTimestamp.Later(threshold, right.Threshold), default);
        replica.Garbage.PutThreshold(replica.Descriptor!.Span.Start, turn);
        turn.Batch.Delete(LocalKeys.Replica(replica.Id, LocalKeys.SweptKind));
        replica.Data.BytesWritten += right.Bytes;
        replica.GlobalReads.ForgetNewestVersion();
        node.Clock.Raise(right.Served);
        if (!PlantedBug.Is(RangeMerges.BugMergeForgetsReads))
        {
            replica.Data.Reads.RaiseLowWater(right.Served);
        }
    }

    // The replica becomes a witness. This runs before the next entries are applied, because their data is no longer written.
    public void DropData(GroupCommitBatch turn)
    {
        ReplicaStore.DeleteData(turn.Batch, replica.Descriptor!.Span);
        TakeTransactions([]);
        replica.GlobalReads.ForgetData();
        replica.Timestamps.Forget();
        (replica.Data.SizeBytes, replica.Data.BytesWritten) = (0, 0);
        replica.Log.PutState(replica.Log.State with { IsLogOnly = true }, turn);
        turn.Batch.Delete(LocalKeys.Replica(replica.Id, LocalKeys.SweptKind));
        turn.Batch.Delete(LocalKeys.Resolved(replica.Id));
        turn.NeedsSync();
    }

    private void RestartGarbage(HlcTimestamp threshold, HlcTimestamp swept)
    {
        replica.Changes.ForgetRecentWrites();
        replica.Garbage.Restart(threshold, swept);
    }
}
