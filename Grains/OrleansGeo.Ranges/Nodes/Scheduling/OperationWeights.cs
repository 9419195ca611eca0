namespace OrleansGeo.Ranges;

/// <summary>Estimates how long an operation holds the node's thread, in lookups of one key. Pure.</summary>
internal static class OperationWeights
{
    /// <summary>An operation up to this weight takes a millisecond or two at most.</summary>
    public const int LightMax = 100;

    /// <summary>The weight of the part of a scan that runs on the thread.</summary>
    public const int ScanStart = 8;

    private const int BytesPerLookup = 1 << 10;
    private const int LeasesPerLookup = 16;

    public static int Of(RangeOperation operation) => operation switch
    {
        RangeOperation.Get get => get.Keys.Length,
        RangeOperation.TransactionalGet get => get.Keys.Length,
        RangeOperation.LockRows rows => rows.Keys.Length,
        RangeOperation.CheckLocks check => check.Keys.Length,
        RangeOperation.Scan { IsBulk: true } => 0,
        RangeOperation.Scan { ChangesAfter: null } => ScanStart,
        RangeOperation.Scan => LightMax,
        RangeOperation.TransactionalScan { Fragment: not null } => ScanStart,
        RangeOperation.TransactionalScan scan => ScanStart + Math.Min(scan.RowsMax, LightMax),
        RangeOperation.Refresh refresh => refresh.Keys.Length + (refresh.Spans.Length * ScanStart),
        RangeOperation.Write write => Of(write.Writes) + write.Checks.Length,
        RangeOperation.WriteIntents intents => Of(intents.Writes) + intents.Checks.Length + (intents.IsHeavy ? LightMax : 0),
        RangeOperation.Switch { Step: SwitchStep.Prepare prepare } => Of(prepare.Writes),
        RangeOperation.CommitPipeline pipeline => pipeline.Commits.Length,
        RangeOperation.LatestTimestamp => 1,
        RangeOperation.LatestTimestamps latest => latest.Parts.Length,
        RangeOperation.ConfirmLeases leases => leases.Parts.Length / LeasesPerLookup,
        _ => 0,
    };

    private static int Of(ImmutableArray<KeyWrite> writes)
    {
        var bytes = 0;
        foreach (var write in writes)
        {
            bytes += write.Value.Length;
        }

        return writes.Length + (bytes / BytesPerLookup);
    }
}
