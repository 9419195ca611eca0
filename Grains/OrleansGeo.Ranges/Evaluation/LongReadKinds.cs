using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The rest of a scan or a count.</summary>
/// <param name="range">The range.</param>
/// <param name="scan">The scan of the part of the span that is in this range.</param>
/// <param name="asked">The span of the request.</param>
/// <param name="isStrong">Whether the read is strong.</param>
/// <param name="leaseholder">The leaseholder of the range.</param>
internal sealed class LongScan(RangeId range, RowScan scan, KeySpan asked, bool isStrong, NodeId leaseholder) : LongRead(range)
{
    public override KeySpan Span => scan.Rest;

    public override bool IsDone => scan.IsDone;

    public override RowScan Scan => scan;

    public override long Bytes => scan.Bytes + ((scan.Selector as FragmentSelector)?.Bytes ?? 0);

    // A scan that has begun on the node's thread has shown that it is not short.
    public override bool IsBulk { get; } = scan.Selector is FragmentSelector { Reduces: true } && scan.Rest != scan.Whole;

    public override bool HasLargeAnswer => scan.Selector is FragmentSelector { HasLargeResult: true };

    public override void Continue(MvccReader reader, IOrderedCursor cursor, int workMax) => reader.Continue(cursor, scan, workMax);

    public override RangeOutcome Answer() => ScanAnswers.Of(scan, asked, isStrong, leaseholder);
}

/// <summary>The rest of a read of many keys.</summary>
/// <param name="range">The range.</param>
/// <param name="keys">All keys of the request.</param>
/// <param name="values">The values of the first ones.</param>
/// <param name="answer">The answer, without its values.</param>
/// <param name="batches">The batches of columns that it may use, or null.</param>
internal sealed class LongLookup(
    RangeDescriptor range, ImmutableArray<Key> keys, ImmutableArray<FoundValue>.Builder values, RangeOutcome.Found answer,
    BatchLookup? batches, long bytesMax) : LongRead(range.Id)
{
    private long _bytes = values.Sum(static found => (long)(found.Value?.Length ?? 0));
    private long _storageWork;

    public override KeySpan Span => range.Span;

    public override long Bytes => _bytes;

    public override bool IsDone => values.Count == keys.Length || _bytes > bytesMax;

    public override (KeySpan Span, long Work)? Missed => _storageWork == 0 ? null : (KeyOrder.SpanOf(keys.AsSpan()), _storageWork);

    /// <summary>Returns the work of reading one key from storage.</summary>
    public static int WorkOf(FoundValue found) => MvccReader.SeekWork + ((found.Value?.Length ?? 0) / MvccReader.BytesPerWork);

    public override void Continue(MvccReader reader, IOrderedCursor cursor, int workMax)
    {
        for (var work = 0; work < workMax && !IsDone;)
        {
            var key = keys[values.Count];
            var inBatch = batches?.Find(key);
            var found = inBatch ?? Seek(reader, cursor, key);
            values.Add(found);
            _bytes += found.Value?.Length ?? 0;
            work += inBatch is null ? WorkOf(found) : BatchLookup.WorkOf(found);
        }
    }

    public override RangeOutcome Answer() =>
        values.Count < keys.Length ? RangeOutcome.TooHeavy.After(values.Count) : answer with { Values = values.MoveToImmutable() };

    private FoundValue Seek(MvccReader reader, IOrderedCursor cursor, Key key)
    {
        _storageWork += MvccReader.SeekWork;
        return reader.TrySeek(cursor, key, answer.ReadAt, out var value) && !value.IsTombstone
            ? new(key, value.Timestamp, value.Bytes)
            : new(key, HlcTimestamp.Zero, null);
    }
}

/// <summary>The rest of a check that a transaction's reads are still valid.</summary>
/// <param name="range">The range.</param>
/// <param name="search">The search for a change.</param>
/// <param name="unchanged">The answer if it finds none.</param>
internal sealed class LongRefresh(RangeDescriptor range, ChangeSearch search, RangeOutcome unchanged) : LongRead(range.Id)
{
    /// <summary>Test builds only: the part of a refresh that continues beside the node's thread finds no change.</summary>
    public const string BugEndsEarly = "transactions.long-refresh-ends-early";

    public override KeySpan Span => range.Span;

    public override bool IsDone => search.IsDone;

    public override void Continue(MvccReader reader, IOrderedCursor cursor, int workMax) => search.Continue(reader, cursor, workMax);

    public override RangeOutcome Answer() => search.Changed is { } changed && !PlantedBug.Is(BugEndsEarly)
        ? new RangeOutcome.ConditionChecked(false) { Changed = changed, ChangedAt = search.ChangedAt }
        : unchanged;
}
