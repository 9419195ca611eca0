namespace OrleansGeo.Localities;

/// <summary>The spans of which a transaction has read every row. Spans that touch, such as pages, are joined. Pure.</summary>
internal sealed class ScannedSpans
{
    private static readonly Comparer<KeySpan> s_byEnd = Comparer<KeySpan>.Create(static (a, b) => a.End.CompareTo(b.End));

    private readonly List<KeySpan> _spans = [];

    /// <summary>The spans in ascending order.</summary>
    public IReadOnlyList<KeySpan> All => _spans;

    /// <summary>
    /// Returns spans that cover the given ones, which must ascend. To have at most so many, it closes the gaps between the most similar
    /// keys first. It never closes one between two partitions.
    /// </summary>
    public static ImmutableArray<KeySpan> Cover(IReadOnlyList<KeySpan> spans, int countMax)
    {
        var closed = Enumerable.Range(1, Math.Max(0, spans.Count - 1))
            .Where(i => TableKeys.TableOf(spans[i - 1].Start.Span) == TableKeys.TableOf(spans[i].Start.Span))
            .OrderByDescending(i => spans[i - 1].End.Span.CommonPrefixLength(spans[i].Start.Span))
            .Take(spans.Count - countMax).ToHashSet();
        var cover = ImmutableArray.CreateBuilder<KeySpan>();
        foreach (var (i, span) in spans.Index())
        {
            if (closed.Contains(i))
            {
                cover[^1] = cover[^1] with { End = span.End };
            }
            else
            {
                cover.Add(span);
            }
        }

        return cover.DrainToImmutable();
    }

    public ScannedSpans Copy()
    {
        var copy = new ScannedSpans();
        copy._spans.AddRange(_spans);
        return copy;
    }

    public void Add(KeySpan span)
    {
        if (span.IsEmpty)
        {
            return;
        }

        var first = FirstEndingAtOrAfter(span.Start);
        var after = first;
        for (; after < _spans.Count && _spans[after].Start <= span.End; after++)
        {
            var other = _spans[after];
            span = new(other.Start < span.Start ? other.Start : span.Start, other.End > span.End ? other.End : span.End);
        }

        _spans.RemoveRange(first, after - first);
        _spans.Insert(first, span);
    }

    public bool Contains(Key key) => FirstEndingAtOrAfter(key) is var position && position < _spans.Count && _spans[position].Contains(key);

    private int FirstEndingAtOrAfter(Key key) =>
        _spans.BinarySearch(new(key, key), s_byEnd) is var position && position < 0 ? ~position : position;
}
