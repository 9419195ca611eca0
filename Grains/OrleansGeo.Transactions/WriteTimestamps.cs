namespace OrleansGeo.Transactions;

/// <summary>Chooses the timestamps of writes.</summary>
internal static class WriteTimestamps
{
    /// <summary>Test builds only: writes ignore earlier reads.</summary>
    public const string BugWriteIgnoresReads = "write-ignores-reads";

    /// <summary>
    /// The timestamp of a write: now, or the lowest later one that satisfies three conditions. It is above the newest version of every key
    /// written, because the versions of a key are ordered. It is above every read of these keys, because a served read never changes. It is
    /// above the closed timestamp, because what followers already serve never changes. The caller still checks the result against its
    /// acknowledged bound.
    /// </summary>
    public static HlcTimestamp Choose(HlcTimestamp newestVersion, HlcTimestamp newestRead, HlcTimestamp closed, HlcTimestamp now)
    {
        if (PlantedBug.Is(BugWriteIgnoresReads))
        {
            newestRead = HlcTimestamp.Zero;
        }

        var floor = HlcTimestamp.Later(HlcTimestamp.Later(newestVersion, newestRead), closed);
        Invariant.Holds(floor < HlcTimestamp.Max);
        return HlcTimestamp.Later(floor.Next, now);
    }
}
