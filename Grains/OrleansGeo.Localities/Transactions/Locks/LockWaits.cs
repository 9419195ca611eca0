namespace OrleansGeo.Localities;

/// <summary>The time for which one call waits for a row lock or an advisory lock. A search for a deadlock follows each answer.</summary>
internal static class LockWaits
{
    // Both are shorter than the time after which a call counts as lost.
    private const int FirstMs = 100;
    private const int LaterMs = 250;

    /// <summary>Returns the time for the next call.</summary>
    /// <param name="isFirst">True if no answer has named a holder yet.</param>
    /// <param name="left">The rest of the limit for the whole wait; null if it has none.</param>
    public static int NextMs(bool isFirst, TimeSpan? left) =>
        (int)Math.Clamp(Math.Ceiling(left?.TotalMilliseconds ?? int.MaxValue), 1, isFirst ? FirstMs : LaterMs);
}
