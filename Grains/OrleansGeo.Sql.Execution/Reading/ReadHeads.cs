using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Cuts the reads of one scan that need only their first rows, so that each ends where the next begins. Searches for the last price before
/// each sale overlap. Without the cuts, their shared span would have all prices between the first sale and the last.
/// </summary>
internal static class ReadHeads
{
    /// <summary>Returns the first part of each read, and the part after it or null.</summary>
    /// <param name="reads">They have the same order, and prefixes of the same length.</param>
    public static (TableRead Head, TableRead? Tail)[] Cut(List<TableRead> reads)
    {
        var parts = reads.ConvertAll(static read => (Head: read, Tail: default(TableRead))).ToArray();
        var (first, length) = (reads[0], reads[0].Spans[0].Prefix.Length);
        var key = first.Table.KeyOf(first.Index);
        if (first.Order == ReadOrder.Any || length == key.Length
            || !reads.TrueForAll(static read => read is { LimitHint: not null, Spans: [_] }))
        {
            return parts;
        }

        var ascends = (first.Order == ReadOrder.Forward) != (first.Index?.OrderAt(length).IsDescending ?? false);
        var (order, start) = (new BoundOrder(first.Table, key[length]), ascends ? SpanEnd.Lower : SpanEnd.Upper);
        var widestFirst = order.WidestFirst(start);

        // A read without a start may have nulls, which no bound admits.
        var started = Enumerable.Range(0, reads.Count).Where(index => StartOf(index) is not null);
        foreach (var group in started.GroupBy(index => reads[index].Spans[0].Prefix.ToArray(), first.PrefixComparer(length)))
        {
            var (next, later) = (default(SpanBound?), default(SpanBound?));
            foreach (var index in group.OrderByDescending(StartOf, widestFirst))
            {
                next = widestFirst.Compare(StartOf(index), later) == 0 ? next : later;
                later = StartOf(index);
                parts[index] = next is { } cut ? CutAt(reads[index], cut, ascends, order) : parts[index];
            }
        }

        return parts;

        SpanBound? StartOf(int index) => ascends ? reads[index].Spans[0].Lower : reads[index].Spans[0].Upper;
    }

    private static (TableRead Head, TableRead? Tail) CutAt(TableRead read, SpanBound next, bool ascends, BoundOrder order)
    {
        var (span, before) = (read.Spans[0], next with { Inclusive = !next.Inclusive });
        var (head, tail) = ascends
            ? (span with { Upper = before }, span with { Lower = next })
            : (span with { Lower = before }, span with { Upper = next });
        return order.AreApart(tail.Upper, tail.Lower) ? (read, null) : (read with { Spans = [head] }, read with { Spans = [tail] });
    }
}
