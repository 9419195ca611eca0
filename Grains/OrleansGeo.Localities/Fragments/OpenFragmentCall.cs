namespace OrleansGeo.Localities;

/// <summary>
/// One call of a <see cref="FragmentScan"/> in an open transaction. The replica leaves out the keys that the transaction has written. Their
/// new rows join its answer as they are, because a query evaluates every row that it gets. Pure.
/// </summary>
internal sealed class OpenFragmentCall
{
    /// <summary>Test builds only: replicas evaluate the stored rows of keys that the transaction has written.</summary>
    public const string BugReadsOverwritten = "fragments.read-overwritten-rows";

    /// <summary>Test builds only: a scan with a fragment leaves out the rows that its transaction has written.</summary>
    public const string BugMissesOwnWrites = "fragments.miss-own-writes";

    private readonly ScanPart _part;
    private readonly RangeOperation.Scan _scan;
    private readonly WriteBuffer _writes;

    /// <summary>Plans the call. It ends early if its spans have many writes, each of which adds a span to the request.</summary>
    public OpenFragmentCall(ScanPart part, RangeOperation.Scan scan, WriteBuffer writes)
    {
        var span = scan.Span;
        if (writes.BoundAfter(span, OpenScans.OwnWritesMax, scan.Descending) is { } bound)
        {
            span = scan.Descending ? span with { Start = bound } : span with { End = bound };
        }

        (_part, _scan, _writes) = (part, scan with { Span = span }, writes);
    }

    /// <summary>Returns the operation. The replica ends it when it has not returned <paramref name="skippedMax"/> rows.</summary>
    public RangeOperation.TransactionalScan OperationOf(HlcTimestamp at, int skippedMax)
    {
        var fragment = _scan.Fragment! with { SkippedMax = skippedMax };
        if (_writes.CountIn(_scan.Span) > 0 && !PlantedBug.Is(BugReadsOverwritten))
        {
            fragment = fragment with { Within = [.. SpansIn(_scan.Span).SelectMany(BetweenWrites)] };
        }

        return new(_scan.Span, at, HlcTimestamp.Max, _scan.Descending, _scan.RowsMax, _scan.BytesMax) { Fragment = fragment };
    }

    /// <summary>Passes an answer to the scan, with the transaction's own rows. Returns the spans that the answer has read.</summary>
    public List<KeySpan> Accept(RangeOutcome.TransactionalRows answer)
    {
        var spans = SpansIn(OpenScanCalls.Covered(_scan.Span, answer.Resume, _scan.Descending));
        var own = spans.SelectMany(_writes.In).Where(static write => write.Value.Value is not null)
            .Select(static write => new FoundValue(write.Key, HlcTimestamp.Zero, write.Value.Value)).ToList();
        var (rows, result) = (answer.Rows, answer.Result!);
        if (own.Count > 0 && !PlantedBug.Is(BugMissesOwnWrites))
        {
            var all = rows.Concat(result.Batches.SelectMany(static batch => batch.ToRows())).Concat(own);
            rows = [.. _scan.Descending ? all.OrderByDescending(static row => row.Key) : all.OrderBy(static row => row.Key)];
            result = result with { Batches = [] };
        }

        _part.Accept(_scan, rows, answer.Resume, result);
        return spans;
    }

    private List<KeySpan> SpansIn(KeySpan part)
    {
        var spans = _scan.Fragment!.Within.IsEmpty ? [_scan.Span] : _scan.Fragment.Within;
        return [.. spans.Select(part.Intersect).Where(static span => !span.IsEmpty)];
    }

    // Empty pieces stay, because a fragment without any spans reads all keys.
    private IEnumerable<KeySpan> BetweenWrites(KeySpan span)
    {
        var start = span.Start;
        foreach (var (key, _) in _writes.In(span))
        {
            yield return new(start, key);
            start = key.Successor;
        }

        yield return new(start, span.End);
    }
}
