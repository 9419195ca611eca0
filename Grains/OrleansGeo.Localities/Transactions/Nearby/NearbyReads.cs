namespace OrleansGeo.Localities;

/// <summary>
/// Answers the reads of an open transaction at its timestamp, from a replica in this region that serves it, and else from the
/// leaseholder. Newer versions do not move that timestamp. Only a later change of a table does, because its record must fit the rows.
/// </summary>
internal sealed class NearbyReads(GatewayServices core, RowServices rows, KeptWrites kept)
{
    /// <summary>Test builds only: a table is read at a timestamp before its last change.</summary>
    public const string BugIgnoresChanges = "optimistic.ignores-table-changes";

    // The commit needs a call for each gap between kept keys in a span.
    private const int KeptInScanMax = 128;

    private const int KeysOnThreadMax = 1_000;

    public KeptWrites Kept => kept;

    /// <summary>True if it repeats reads that another transaction has made at its timestamp, which must therefore stay.</summary>
    public bool IsRepetition { get; init; }

    /// <summary>True once the transaction must see the newest rows. Its further reads go the usual way.</summary>
    public bool HasEnded { get; set; }

    /// <summary>The locks that its statements would have taken. The commit takes those of rows that it does not write.</summary>
    public HashSet<KeyLock> Locks { get; } = [];

    /// <summary>The stored keys for which the commit does <see cref="ShownUuids.AwaitAsync"/>.</summary>
    public HashSet<Key> GivenUuids { get; } = [];

    /// <summary>Does the work of <see cref="TransactionReads.ReadRangesAsync"/>.</summary>
    public async Task<RangeReads> ReadAsync(RequestState scope, Key[] keys, HlcTimestamp atLeast)
    {
        var at = keys.Aggregate(atLeast, AfterChangeOfTable);
        var (stored, failed) = await rows.Reads.ReadPinnedAsync(scope, keys, PinOf(at));
        return new(
            stored?.ToDictionary(static row => row.Key, row => kept.Overlay(row.Value, at)) ?? [],
            Array.ConvertAll(keys, _ => at),
            Array.ConvertAll(keys, static _ => HlcTimestamp.Max),
            Ranges: [],
            stored is null ? failed.Error ?? CatalogReader.Unexpected(failed.Outcome) : null);
    }

    /// <summary>Answers a scan as the leaseholder of its first range would.</summary>
    public async Task<CallEnd> ScanAsync(RequestState scope, RangeOperation.TransactionalScan scan)
    {
        var (span, at) = (scan.Span, AfterChangeOfTable(scan.AtLeast, scan.Span.Start));
        if (kept.In(span, at) is { Count: > KeptInScanMax } many && !IsRepetition)
        {
            at = many.Max(static write => write.At);
        }

        var end = await rows.FixedReads.AskAsync(
            scope, scan.Descending ? span.End : span.Start, before: scan.Descending, PinOf(at),
            new RangeOperation.Scan(span, at, scan.Descending, scan.RowsMax, scan.BytesMax));
        if (end.Outcome is not RangeOutcome.Scanned page)
        {
            return end;
        }

        if (page.Resume is { } left)
        {
            span = scan.Descending ? new(left.End, span.End) : new(span.Start, left.Start);
        }

        return new(new RangeOutcome.TransactionalRows(kept.Overlay(page.Rows, span, scan.Descending, at), page.Resume, at, default), null);
    }

    /// <summary>Does <see cref="KeptWrites.Divide"/>, for many reads beside the gateway's thread.</summary>
    public async Task<List<(ReadSet Reads, HlcTimestamp From)>> DivideAsync(ReadSet reads, HlcTimestamp from) =>
        await core.RunAsync(reads.Keys.Length > KeysOnThreadMax, () => kept.Divide(reads, from));

    private static FixedReadTimestamp PinOf(HlcTimestamp at) => new(at, LocalOnly: false, string.Empty, 0, at.WallMillis);

    private HlcTimestamp AfterChangeOfTable(HlcTimestamp at, Key key) =>
        core.View.TableOf(TableKeys.TableOf(key.Span)) is { } table && !IsRepetition && !PlantedBug.Is(BugIgnoresChanges)
            ? HlcTimestamp.Later(at, table.Version)
            : at;
}
