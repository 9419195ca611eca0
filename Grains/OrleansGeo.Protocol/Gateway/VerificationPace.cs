namespace OrleansGeo.Protocol;

/// <summary>The pace of the rounds in which a node reads its files, and compares the replicas of the ranges that it leads.</summary>
internal static class VerificationPace
{
    private const long FirstRoundMicrosMax = 600_000_000;

    // Little data is not spread over the whole period, but read at 1 MB a second.
    private const double MicrosPerByteMax = 1;

    /// <summary>The time from the start of a node to its first round. A node that starts has more urgent work.</summary>
    public static long FirstRoundMicros(long periodMicros) => Math.Min(periodMicros / 4, FirstRoundMicrosMax);

    /// <summary>The pause after some bytes of a round. All pauses together take at most half of the period.</summary>
    public static long RestMicros(long periodMicros, long bytes, long roundBytes) =>
        (long)(bytes * Math.Min(MicrosPerByteMax, periodMicros / 2.0 / Math.Max(1, roundBytes)));
}
