namespace OrleansGeo.Transactions;

/// <summary>A span that a node has loaded.</summary>
/// <param name="span">The span.</param>
/// <param name="batch">Its rows; null if it was written since, or has rows that fit no batch.</param>
internal sealed class ColumnSpan(KeySpan span, ColumnBatch? batch)
{
    private const int OwnBytes = 200;

    public KeySpan Span => span;

    public ColumnBatch? Batch => batch;

    /// <summary>Its memory.</summary>
    public long Bytes => OwnBytes + span.Start.Length + span.End.Length + (batch?.Bytes ?? 0);

    /// <summary>A read sets it on any thread. It decides only what stays in memory.</summary>
    public bool IsUsed { get; set; } = true;

    /// <summary>Without a batch, the monotonic time of the last write.</summary>
    public long WrittenAtMicros { get; set; }

    /// <summary>Returns the position of the first of some disjoint and ascending spans that ends after a key.</summary>
    public static int FirstEndingAfter(ImmutableList<ColumnSpan> spans, Key key) =>
        Bisection.CountWhile(spans, key, static (one, key) => one.Span.End <= key);
}

/// <summary>The batches that one read may use.</summary>
/// <param name="spans">The spans of its node when it began.</param>
/// <param name="at">It uses no batch with a later version.</param>
internal sealed class ColumnBatches(ImmutableList<ColumnSpan> spans, HlcTimestamp at)
{
    /// <summary>Test builds only: a read takes a batch that has versions above its timestamp.</summary>
    public const string BugShowsLaterVersions = "columns.shows-later-versions";

    // The next key or span of a read is often in it too. The parts of a divided scan share it, and each value is right for all.
    private ColumnSpan? _last;

    public static ColumnBatches None { get; } = new([], HlcTimestamp.Zero);

    /// <summary>Returns the batch whose span contains a key, or null.</summary>
    public ColumnBatch? Find(Key key) => _last is { } last && last.Span.Contains(key) ? Use(last)
        : ColumnSpan.FirstEndingAfter(spans, key) is var i && i < spans.Count && spans[i] is var next && next.Span.Start <= key ? Use(next)
        : null;

    /// <summary>True if one batch has a whole span, or if there are no batches. Gives the batch, or null.</summary>
    public bool IsUndivided(KeySpan span, out ColumnBatch? batch)
    {
        batch = Find(span.Start) is { } first && span.End <= first.Span.End ? first : null;
        return batch is not null || spans.IsEmpty;
    }

    /// <summary>Divides a span into parts, each with its batch or without one, in the order of a scan.</summary>
    public IEnumerable<(KeySpan Part, ColumnBatch? Batch)> Divide(KeySpan span, bool reverse)
    {
        var i = ColumnSpan.FirstEndingAfter(spans, reverse ? span.End : span.Start);
        i -= reverse && (i == spans.Count || spans[i].Span.Start >= span.End) ? 1 : 0;
        for (; i >= 0 && i < spans.Count && spans[i] is var loaded && loaded.Span.Overlaps(span); i += reverse ? -1 : 1)
        {
            var part = loaded.Span.Intersect(span);
            var (below, above) = (span with { End = part.Start }, span with { Start = part.End });
            (var before, span) = reverse ? (above, below) : (below, above);
            if (!before.IsEmpty)
            {
                yield return (before, null);
            }

            yield return (part, Use(loaded));
        }

        if (!span.IsEmpty)
        {
            yield return (span, null);
        }
    }

    private ColumnBatch? Use(ColumnSpan loaded)
    {
        if (loaded.Batch is not { } batch || (batch.Since > at && !PlantedBug.Is(BugShowsLaterVersions)))
        {
            return null;
        }

        (_last, loaded.IsUsed) = (loaded, true);
        return batch;
    }
}
