namespace OrleansGeo.Protocol;

/// <summary>
/// Converts readings of the wall clock, such as the result of now(). Such a reading is a timestamp whose counter has the microseconds
/// within its millisecond. So every record and message with a timestamp can hold one. It is never the timestamp of a read or write.
/// </summary>
internal static class WallTimes
{
    private const int MicrosPerMilli = 1_000;

    public static HlcTimestamp Of(long unixMicros) =>
        new(HlcTimestamp.FromMillis(unixMicros / MicrosPerMilli).Value | (ulong)Math.Max(0, unixMicros % MicrosPerMilli));

    /// <summary>Returns microseconds since 1970. The result for a timestamp of the hybrid clock is within its millisecond too.</summary>
    public static long UnixMicrosOf(HlcTimestamp time) => (time.WallMillis * MicrosPerMilli) + Math.Min(time.Logical, MicrosPerMilli - 1);
}
