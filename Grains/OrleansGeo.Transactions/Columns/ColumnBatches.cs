namespace OrleansGeo.Transactions;

/// <summary>The batches that one read may use. Immutable.</summary>
/// <param name="batches">Their spans are disjoint and ascending.</param>
internal sealed class ColumnBatches(ColumnBatch[] batches)
{
    public static ColumnBatches None { get; } = new([]);

    /// <summary>Returns the batch whose span contains a key, or null.</summary>
    public ColumnBatch? Find(Key key) =>
        FirstEndingAfter(key) is var next && next < batches.Length && batches[next].Span.Start <= key ? batches[next] : null;

    /// <summary>Divides a span into parts, each with its batch or without one, in the order of a scan.</summary>
    public IEnumerable<(KeySpan Part, ColumnBatch? Batch)> Divide(KeySpan span, bool reverse)
    {
        var first = reverse ? Bisection.CountWhile(batches, span.End, static (batch, end) => batch.Span.Start < end) - 1
            : FirstEndingAfter(span.Start);
        for (var i = first; i >= 0 && i < batches.Length && batches[i].Span.Overlaps(span); i += reverse ? -1 : 1)
        {
            var part = batches[i].Span.Intersect(span);
            var (below, above) = (span with { End = part.Start }, span with { Start = part.End });
            (var before, span) = reverse ? (above, below) : (below, above);
            if (!before.IsEmpty)
            {
                yield return (before, null);
            }

            yield return (part, batches[i]);
        }

        if (!span.IsEmpty)
        {
            yield return (span, null);
        }
    }

    private int FirstEndingAfter(Key key) => Bisection.CountWhile(batches, key, static (batch, key) => batch.Span.End <= key);
}
