namespace OrleansGeo.Localities;

/// <summary>The part of a <see cref="PartitionScan"/> in one range, and its answers that were not taken yet.</summary>
internal sealed class ScanPart(PartitionScan partition, KeySpan span)
{
    // A part that is ahead of the reader continues until it holds so much.
    private const int HeldGroupBytesMax = 64 << 10;

    private int _lastRows;

    /// <summary>The keys that were not read; null if there are none. The part need not be in one range any more.</summary>
    public KeySpan? Rest { get; private set; } = span;

    public Queue<FoundValue> Rows { get; } = new();

    public Queue<byte[]> Groups { get; } = new();

    /// <summary>True if it is time for the next call. Parts that run low ask together, which saves round trips.</summary>
    public bool WantsMore => Rest is not null && 2 * Rows.Count <= _lastRows && Groups.Sum(static one => one.Length) <= HeldGroupBytesMax;

    public RangeOperation.Scan OperationOf(HlcTimestamp? at, int rowsMax) => partition.OperationOf(Rest!.Value, at, rowsMax);

    /// <summary>Takes the answer to the last result of <see cref="OperationOf"/>.</summary>
    public void Accept(RangeOperation.Scan asked, RangeOutcome.Scanned answer) => Accept(asked, answer.Rows, answer.Resume, answer.Result);

    /// <summary>Takes the parts of such an answer.</summary>
    public void Accept(RangeOperation.Scan asked, ImmutableArray<FoundValue> rows, KeySpan? resume, FragmentResult? result)
    {
        foreach (var row in rows)
        {
            Rows.Enqueue(row);
        }

        if (result?.Groups is { } groups)
        {
            Groups.Enqueue(groups);
        }

        var rest = asked.Descending
            ? Rest!.Value with { End = resume?.End ?? asked.Span.Start }
            : Rest!.Value with { Start = resume?.Start ?? asked.Span.End };
        (Rest, _lastRows) = (partition.Overlaps(rest) ? rest : null, rows.Length);
    }
}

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
                if (part is not { Rest: null, Rows.Count: 0, Groups.Count: 0 })
                {
                    return part;
                }

                _parts.Dequeue();
            }

            return null;
        }
    }

    /// <summary>The key of the next row without its partition. <see cref="Current"/> must have a row.</summary>
    public ReadOnlySpan<byte> NextName => _parts.Peek().Rows.Peek().Key.Span[_prefixLength..];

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

    private (int First, int End) Find(KeySpan span) => (CountWhile(one => one.End <= span.Start), CountWhile(one => one.Start < span.End));

    private int CountWhile(Func<KeySpan, bool> holds)
    {
        var (low, high) = (0, spans.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = holds(spans[middle]) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
