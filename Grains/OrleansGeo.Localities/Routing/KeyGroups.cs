namespace OrleansGeo.Localities;

/// <summary>Knows which operations have keys that their caller has grouped by range.</summary>
internal static class KeyGroups
{
    /// <summary>True if a split can put the keys of an operation into several ranges.</summary>
    public static bool MayBeDivided(RangeOperation operation) => operation switch
    {
        RangeOperation.Get get => get.Keys.Length > 1,
        RangeOperation.Write { Run: not null } => false,
        RangeOperation.Write write => write.Writes is not [var one] || write.Checks.Any(check => check.Key != one.Key),
        RangeOperation.WriteIntents intents => intents.Writes.Length > 1,
        RangeOperation.TransactionalGet get => get.Keys.Length > 1,
        RangeOperation.LockRows rows => rows.Keys.Length > 1,
        RangeOperation.CheckLocks check => check.Keys.Length > 1,
        RangeOperation.Refresh refresh => refresh.Keys.Length > 1 || !refresh.Spans.IsEmpty,
        RangeOperation.LatestTimestamp or RangeOperation.Fence or RangeOperation.Erase => true,
        RangeOperation.EstimateRows or RangeOperation.CountIntents or RangeOperation.Switch => true,
        RangeOperation.FindIntents find => find.Keys.Length > 1,
        RangeOperation.Finish finish => finish.Count > 1,
        _ => false,
    };
}
