namespace OrleansGeo.Transactions;

/// <summary>A span in which the newest version of every key is a deletion at or below a timestamp.</summary>
internal readonly record struct DeletedSpan(KeySpan Span, HlcTimestamp Since);

/// <summary>
/// Spans that have only deleted rows, so that reads need not step over their versions. A queue, for example, has the deletions of a whole
/// day before its first row. The spans are disjoint. Immutable and pure.
/// <para>
/// Two spans that touch could be one, but only for reads above the later of their timestamps. So recent spans are joined only if they are
/// equally recent. Otherwise each deletion would make the whole span useless for a transaction that began just before it.
/// </para>
/// </summary>
internal sealed class DeletedSpans
{
    /// <summary>Test builds only: a read skips rows that were deleted after its timestamp.</summary>
    public const string BugSkipsLaterDeletions = "scans.skips-later-deletions";

    // Writes can divide spans without end. Above this number all are forgotten, and scans find those again that matter.
    private const int SpansMax = 8_192;
    private const long RecentMs = 10_000;
    private const long EquallyRecentMs = 100;

    // A queue has one span for each period that is recent, and an old one.
    private const int NeighboursMax = (int)(RecentMs / EquallyRecentMs) + 2;

    private readonly ImmutableList<DeletedSpan> _spans;

    private DeletedSpans(ImmutableList<DeletedSpan> spans) => _spans = spans.Count <= SpansMax ? spans : [];

    public static DeletedSpans Empty { get; } = new([]);

    public int Count => _spans.Count;

    /// <summary>Returns the parts of a span that may have rows at a timestamp, or versions above it, in the order of a scan.</summary>
    /// <param name="span">The span.</param>
    /// <param name="at">The timestamp.</param>
    /// <param name="reverse">Whether the scan is descending.</param>
    /// <param name="skipped">Gets the time of the last deletion in each part that is left out.</param>
    public IEnumerable<KeySpan> Outside(KeySpan span, HlcTimestamp at, bool reverse, Action<HlcTimestamp>? skipped = null)
    {
        var first = Math.Min(FirstEndingAfter(reverse ? span.End : span.Start), Count - 1);
        for (var i = first; i >= 0 && i < Count && !span.IsEmpty; i += reverse ? -1 : 1)
        {
            var (deleted, since) = _spans[i];
            if (reverse ? deleted.End <= span.Start : deleted.Start >= span.End)
            {
                break;
            }

            if (deleted.Overlaps(span) && (since <= at || PlantedBug.Is(BugSkipsLaterDeletions)))
            {
                skipped?.Invoke(since);
                var (below, above) = (span with { End = deleted.Start }, span with { Start = deleted.End });
                (var part, span) = reverse ? (above, below) : (below, above);
                if (!part.IsEmpty)
                {
                    yield return part;
                }
            }
        }

        if (!span.IsEmpty)
        {
            yield return span;
        }
    }

    /// <summary>True if a span overlaps one of these, or begins or ends where one does.</summary>
    public bool Touches(KeySpan span)
    {
        var next = FirstEndingAfter(span.Start);
        return (next < Count && _spans[next].Span.Start <= span.End) || (next > 0 && _spans[next - 1].Span.End == span.Start);
    }

    /// <summary>Adds a span. It replaces what was known about its keys.</summary>
    public DeletedSpans With(DeletedSpan added, HlcTimestamp now)
    {
        var spans = Cut(added.Span, out var place).Insert(place, added).ToBuilder();

        // Spans also become joinable by growing old. It is enough to look for those when the number of spans would grow.
        if (!Join(spans, place - 1, place + 1, now))
        {
            Join(spans, place - NeighboursMax, place + NeighboursMax, now);
        }

        return new(spans.ToImmutable());
    }

    /// <summary>Takes out a key, because it has got a new version.</summary>
    public DeletedSpans Without(Key key) =>
        FirstEndingAfter(key) is var next && next < Count && _spans[next].Span.Start <= key ? new(Cut(KeySpan.Of(key), out _)) : this;

    // Returns true if any of the spans between two positions were joined.
    private static bool Join(ImmutableList<DeletedSpan>.Builder spans, int first, int last, HlcTimestamp now)
    {
        var count = spans.Count;
        for (var i = Math.Min(last, count - 1); i > Math.Max(first, 0); i--)
        {
            var (left, right) = (spans[i - 1], spans[i]);
            if (PeriodOf(left) == PeriodOf(right) && left.Span.End == right.Span.Start)
            {
                spans[i - 1] = new(new(left.Span.Start, right.Span.End), HlcTimestamp.Later(left.Since, right.Since));
                spans.RemoveAt(i);
            }
        }

        return spans.Count < count;

        long PeriodOf(DeletedSpan span) => span.Since.WallMillis < now.WallMillis - RecentMs ? -1 : span.Since.WallMillis / EquallyRecentMs;
    }

    // Returns the spans without the keys of one, and the position of the gap.
    private ImmutableList<DeletedSpan> Cut(KeySpan cut, out int place)
    {
        place = FirstEndingAfter(cut.Start);
        var spans = _spans;
        while (place < spans.Count && spans[place] is var (span, since) && span.Start < cut.End)
        {
            spans = spans.RemoveAt(place);
            spans = span.Start < cut.Start ? spans.Insert(place++, new(span with { End = cut.Start }, since)) : spans;
            spans = span.End > cut.End ? spans.Insert(place, new(span with { Start = cut.End }, since)) : spans;
        }

        return spans;
    }

    private int FirstEndingAfter(Key key) => Bisection.CountWhile(_spans, key, static (one, key) => one.Span.End <= key);
}
