namespace OrleansGeo.Ranges;

/// <summary>The keys and timestamps that each kind of read concerns.</summary>
internal static class ReadOperations
{
    public static ImmutableArray<Key> KeysOf(RangeOperation operation) => operation switch
    {
        RangeOperation.Get get => get.Keys,
        RangeOperation.TransactionalGet get => get.Keys,
        RangeOperation.Refresh refresh => refresh.Keys,
        RangeOperation.FindIntents find => find.Keys,
        _ => [],
    };

    public static ImmutableArray<KeySpan> SpansOf(RangeOperation operation) => operation switch
    {
        RangeOperation.TransactionalScan scan => [scan.Span],
        RangeOperation.Refresh refresh => refresh.Spans,
        RangeOperation.LatestTimestamp latest => [latest.Span],
        RangeOperation.CountIntents count => [count.Span],
        _ => [],
    };

    public static ImmutableArray<KeySpan> TouchedBy(RangeOperation operation) => operation is RangeOperation.Scan scan
        ? [scan.Span]
        : [.. KeysOf(operation).Select(KeySpan.Of), .. SpansOf(operation)];

    public static RangeOperation.Scan PlainScanOf(RangeOperation.TransactionalScan scan) =>
        new(scan.Span, null, scan.Descending, scan.RowsMax, scan.BytesMax);

    // The timestamp up to which a read waits for intents. A question for the time reads no rows, so it waits only for those that it found.
    public static HlcTimestamp AwaitedBy(RangeOperation operation, ReadStart start) =>
        operation is RangeOperation.LatestTimestamp ? start.At : HighestOf(operation, start.Latest);

    // The highest timestamp at which a read may be answered. Intents above it do not matter.
    public static HlcTimestamp HighestOf(RangeOperation operation, HlcTimestamp latest) => operation switch
    {
        RangeOperation.Get { At: { } at } => at,
        RangeOperation.Scan { At: { } at } => at,
        RangeOperation.Refresh refresh => refresh.To,
        RangeOperation.FindIntents find => find.At,
        RangeOperation.CountIntents count => count.At,
        RangeOperation.TransactionalScan scan => HlcTimestamp.Later(scan.AtLeast, HlcTimestamp.Earlier(scan.UpTo, latest)),

        // A read of a deleted row is answered just above the deletion.
        RangeOperation.TransactionalGet get => HlcTimestamp.Later(get.AtLeast, HlcTimestamp.Earlier(get.UpTo, latest).Next),
        _ => latest,
    };
}
