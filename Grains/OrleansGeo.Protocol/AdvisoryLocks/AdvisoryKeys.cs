namespace OrleansGeo.Protocol;

/// <summary>
/// The keys in an <see cref="AdvisoryTable"/>. They have the index of counters, which no scan, change feed or backup reads.
/// </summary>
internal static class AdvisoryKeys
{
    private const long Index = 0;

    private static Datum OfLease => Datum.FromInt64(-1);

    private static Datum OfLock => Datum.FromInt64(-2);

    public static KeySpan Leases(long table) => TableKeys.Span(table, Index, OfLease);

    public static Key Lease(long table, long lease) => TableKeys.Row(table, Index, OfLease, Datum.FromInt64(lease));

    public static KeySpan Locks(long table) => TableKeys.Span(table, Index, OfLock);

    public static Key Lock(long table, AdvisoryId id) =>
        TableKeys.Row(table, Index, OfLock, Datum.FromInt64(id.Number), Datum.FromInt64(id.IsPair ? 1 : 0));

    /// <summary>Returns the key for which a transaction waits in the search for deadlocks.</summary>
    public static Key Awaited(AdvisoryId id) => Lock(table: 0, id);

    public static bool IsAwaited(Key key) => Locks(table: 0).Contains(key);
}
