using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>The spans of a <see cref="FragmentScan"/> in one partition. One call reads many of them. Pure.</summary>
/// <param name="spans">The stored keys: at least one span, none empty, disjoint and ascending.</param>
/// <param name="fragment">The work for their rows.</param>
/// <param name="descending">Whether the rows come in reverse order.</param>
internal sealed class PartitionScan(KeySpan[] spans, ScanFragment fragment, bool descending)
{
    private const int SpansPerCallMax = 256;

    // Many parts can hold an answer at once.
    private const int BytesPerCall = 1 << 20;

    private readonly int _prefixLength = TableKeys.Prefix(TableKeys.TableOf(spans[0].Start.Span)).Length;
    private readonly Queue<ScanPart> _parts = new();

    /// <summary>The smallest span that contains all.</summary>
    public KeySpan Hull => new(spans[0].Start, spans[^1].End);

    /// <summary>The parts in the order of the scan, from <see cref="Current"/> on.</summary>
    public IReadOnlyCollection<ScanPart> Parts => _parts;

    /// <summary>The first part that has something left, or null.</summary>
    public ScanPart? Current
    {
        get
        {
            while (_parts.TryPeek(out var part))
            {
                if (!part.IsDone)
                {
                    return part;
                }

                _parts.Dequeue();
            }

            return null;
        }
    }

    /// <summary>The key of the next row without its partition. <see cref="Current"/> must have a row.</summary>
    public ReadOnlySpan<byte> NextName => _parts.Peek().NextKey[_prefixLength..];

    /// <summary>Creates the parts, from ascending spans that cover the <see cref="Hull"/>.</summary>
    public void Divide(IEnumerable<KeySpan> ranges)
    {
        foreach (var range in (descending ? ranges.Reverse() : ranges).Where(Overlaps))
        {
            _parts.Enqueue(new(this, range));
        }
    }

    public bool Overlaps(KeySpan span) => !span.IsEmpty && Find(span) is var (first, end) && first < end;

    /// <summary>Returns the scan of the first spans that overlap a rest.</summary>
    public RangeOperation.Scan OperationOf(KeySpan rest, HlcTimestamp? at, int rowsMax)
    {
        var (first, end) = Find(rest);
        (first, end) = descending ? (Math.Max(first, end - SpansPerCallMax), end) : (first, Math.Min(end, first + SpansPerCallMax));
        return new(rest.Intersect(new(spans[first].Start, spans[end - 1].End)), at, descending, rowsMax, BytesPerCall)
        {
            Fragment = end - first == 1 ? fragment : fragment with { Within = [.. spans.AsSpan(first..end)] },
        };
    }

    private (int First, int End) Find(KeySpan span) => (
        Bisection.CountWhile(spans, span.Start, static (one, start) => one.End <= start),
        Bisection.CountWhile(spans, span.End, static (one, end) => one.Start < end));
}
