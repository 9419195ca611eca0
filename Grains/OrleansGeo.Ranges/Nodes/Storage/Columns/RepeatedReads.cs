using System.Runtime.InteropServices;
using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Remembers roughly which spans were read in the last minutes. A wrong answer costs only time. Pure.</summary>
internal sealed class RepeatedReads
{
    private const int SpansMax = 256;
    private const long KeptMicros = 600_000_000;

    // Disjoint and ascending.
    private readonly List<KeySpan> _spans = [];
    private MonoTime _clearedAt;

    /// <summary>Adds a span, and returns true if some of its keys were read before.</summary>
    public bool Add(KeySpan span, MonoTime now)
    {
        if (now.MicrosSince(_clearedAt) > KeptMicros)
        {
            _spans.Clear();
            _clearedAt = now;
        }

        var first = Bisection.CountWhile(CollectionsMarshal.AsSpan(_spans), span.Start, static (one, start) => one.End < start);
        var end = Bisection.CountWhile(CollectionsMarshal.AsSpan(_spans), span.End, static (one, end) => one.Start <= end);
        var isRepeated = _spans[first..end].Exists(span.Overlaps);

        // The calls of a join leave gaps. When there are too many, a span takes the gap to its neighbor.
        if (first == end && _spans.Count == SpansMax)
        {
            first = Math.Max(0, first - 1);
            end = first + 1;
        }

        foreach (var joined in _spans[first..end])
        {
            span = new(joined.Start < span.Start ? joined.Start : span.Start, joined.End > span.End ? joined.End : span.End);
        }

        _spans.RemoveRange(first, end - first);
        _spans.Insert(first, span);
        return isRepeated;
    }
}
