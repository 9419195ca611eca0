namespace OrleansGeo.Ranges;

/// <summary>The periodic work of one replica.</summary>
internal sealed class ReplicaHousekeeping(Node node, RangeReplica replica)
{
    private readonly WitnessLog _witnessLog = new(replica.Log);

    /// <summary>True while this replica waits for a housekeeping visit; see <see cref="Housekeeping.Queue"/>.</summary>
    public bool IsQueued { get; set; }

    /// <summary>True if the next housekeeping pass must visit this replica again, whatever happens until then.</summary>
    public bool IsNeeded =>
        (replica.Leads && (!replica.IsPublished || replica.Merges.IsMerging || node.IsDraining(node.Id)))
        || replica.Data.Intents.Count > 0 || replica.RecordCleanup.HasWork() || replica.Requests.HasWaiting
        || (replica.Leads && replica.Descriptor is { IsWitnessLogTruncated: true })
        || replica.Splits.MustSplit || replica.Data.Prepared.State is not null;

    /// <summary>Checks the size of the range and which node should lead it, and cleans up.</summary>
    public void Run()
    {
        replica.Requests.RetryWaiting();
        replica.Changes.DropUnusedRecentWrites();
        if (replica.Descriptor is not { } descriptor || !replica.MayServe())
        {
            return;
        }

        replica.Merges.Continue(descriptor);
        if (replica.MergeState.IsFrozen)
        {
            replica.Placement.HandOver();
            return;
        }

        replica.Splits.EstimateSize(descriptor);
        replica.Splits.RequestIfDue(descriptor);
        _witnessLog.ClearMark();
        replica.Garbage.StartIfDue();
        replica.RecordCleanup.Run();
        replica.Transactions.WatchAbandoned();
        if (replica.Data.Prepared.State is not null)
        {
            replica.Switch.Steps.ContinueIfDue();
        }

        replica.Placement.HandOver();
    }
}
