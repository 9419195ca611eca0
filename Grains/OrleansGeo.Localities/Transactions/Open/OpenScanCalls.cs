namespace OrleansGeo.Localities;

/// <summary>Makes single calls for the scans of an open transaction, at the timestamp that <see cref="OpenReads"/> explains.</summary>
internal sealed class OpenScanCalls(GatewayServices core, OpenReads reads, TransactionState transaction)
{
    /// <summary>Returns the part of a span that an answer has read.</summary>
    public static KeySpan Covered(KeySpan span, KeySpan? resume, bool descending) =>
        resume is not { } left ? span : descending ? new(left.End, span.End) : new(span.Start, left.Start);

    /// <summary>Returns null if the transaction may scan so many further spans.</summary>
    public GeoError? CheckLimit(int spans) => transaction.Reads.Scans + spans > transaction.Limits.ReadsMax
        ? OpenTransactionErrors.TooMany("scan", "the transaction scans too many spans", transaction.Limits.ReadsMax)
        : null;

    /// <summary>Returns the timestamp of the transaction, or the one for its first read.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="keys">A key of each span.</param>
    /// <param name="readableFrom">The oldest timestamp at which the indexes of the spans are complete.</param>
    public HlcTimestamp TimeToRead(RequestState scope, IEnumerable<Key> keys, HlcTimestamp readableFrom) =>
        transaction.ReadAt ?? HlcTimestamp.Later(HlcTimestamp.Later(readableFrom, scope.Whole.Session), core.TimeToRead(keys));

    /// <summary>
    /// Asks the first range of a scan. It replaces <see cref="RangeOperation.TransactionalScan.UpTo"/> by the timestamp above which the
    /// transaction can ignore versions there, and returns that too.
    /// </summary>
    public async Task<(RangeOutcome.TransactionalRows? Answer, HlcTimestamp UpTo, GeoError? Error)> AskAsync(
        RequestState scope, RangeOperation.TransactionalScan scan)
    {
        var (route, hasGrown) = (scan.Descending ? scan.Span.End : scan.Span.Start, false);
        while (true)
        {
            var range = core.Router.Find(core.View, route, before: scan.Descending);
            var upTo = range is null || hasGrown ? HlcTimestamp.Max : transaction.FirstReads.IgnoredAbove(range.Span.Intersect(scan.Span));
            var isPinned = transaction.FirstReads.IsPinnedAt(scan.Span.Start);
            upTo = isPinned ? HlcTimestamp.Zero : upTo;
            scan = scan with { UpTo = upTo };
            var end = await reads.ScanRangeAsync(scope, transaction, scan);
            if (end.Outcome is RangeOutcome.Moved && !scope.IsOver)
            {
                continue;
            }

            if (end.Outcome is not RangeOutcome.TransactionalRows read || (scan.Fragment is not null && read.Result is null))
            {
                return (null, upTo, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }

            // If the range was merged, later versions may be ignored only for the keys that it had before.
            hasGrown = !isPinned && upTo != HlcTimestamp.Max
                && !range!.Span.Contains(Covered(scan.Span, read.Resume, scan.Descending));
            if (!hasGrown || PlantedBug.Is("merges.scan-ignores-new-keys"))
            {
                return (read, upTo, null);
            }
        }
    }
}
