namespace OrleansGeo.Protocol;

/// <summary>
/// Limits the keys and values of one log entry. An entry is sent, stored and applied in one piece, and its range waits meanwhile. The size
/// of a request does not limit it: a patch is logged as the whole row, and every index adds entries.
/// </summary>
internal static class LogEntryLimit
{
    /// <summary>Test builds only: log entries have any size.</summary>
    public const string BugHasNoLimit = "entries.have-no-limit";

    // The margin is for what the engine adds to the keys of the largest transaction.
    private const int BytesMax = GeoLimits.TransactionBytesMax + (256 << 10);

    /// <summary>True if keys and values of this size must not be logged together.</summary>
    public static bool IsExceeded(long bytes) => bytes > BytesMax && !PlantedBug.Is(BugHasNoLimit);

    /// <summary>True if writes are too large before any patch is applied.</summary>
    public static bool IsExceeded(ReadOnlySpan<KeyWrite> writes)
    {
        long bytes = 0;
        foreach (var write in writes)
        {
            bytes += write.Bytes;
        }

        return IsExceeded(bytes);
    }

    /// <summary>The refusal of such writes.</summary>
    public static RangeOutcome.Refused Refusal => new(0, RefusalReason.EntryTooLarge, HlcTimestamp.Zero);
}
