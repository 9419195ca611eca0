using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The rows that were counted, from the start of some spans.</summary>
/// <param name="Rows">Their number.</param>
/// <param name="Next">The first stored key that was not counted; null if all were.</param>
/// <param name="Error">Why the count ended there; null if it is complete or its time was up.</param>
internal readonly record struct PartialCount(long Rows, Key? Next, GeoError? Error);

/// <summary>Lets the replicas count the rows of a scan at a timestamp, in several ranges at once. Only numbers travel.</summary>
internal sealed class RangeCounts(GatewayServices core, FixedTimestampReads fixedReads)
{
    // What is counted after the first range that did not finish in time is lost, because a count continues at one key.
    private const int RangesAtOnceMax = 16;

    /// <summary>Counts stored spans in ascending order, until they end or the time is up.</summary>
    public async Task<PartialCount> CountAsync(
        RequestState scope, ScanPageBuilder page, IEnumerable<KeySpan> places, FixedReadTimestamp pin, Func<bool> isTimeUp)
    {
        fixedReads.RequireSchemaAt(scope, page.Table, pin.At);
        var (rows, isFirst) = (0L, true);
        foreach (var parts in places.SelectMany(PartsOf).Chunk(RangesAtOnceMax))
        {
            if (!isFirst && isTimeUp())
            {
                return new(rows, parts[0].Start, null);
            }

            isFirst = false;
            foreach (var count in await scope.InParallelAsync(parts, (fork, part) => CountPartAsync(fork, page, part, pin, isTimeUp)))
            {
                rows += count.Rows;
                if (count.Next is not null)
                {
                    return count with { Rows = rows };
                }
            }
        }

        return new(rows, null, null);
    }

    // The parts need not be ranges any more: an answer says where to continue.
    private IEnumerable<KeySpan> PartsOf(KeySpan place) =>
        core.Router.TryCover(core.View, place, out var ranges) ? ranges.Select(range => range.Span.Intersect(place)) : [place];

    private async Task<PartialCount> CountPartAsync(
        RequestState scope, ScanPageBuilder page, KeySpan part, FixedReadTimestamp pin, Func<bool> isTimeUp)
    {
        // A replica of this node answers a small part at once. Without this, thousands of them would be one piece of work.
        await Task.Yield();
        for (var rows = 0L; ;)
        {
            var end = await fixedReads.AskAsync(scope, part.Start, before: false, pin, page.CountOf(part, pin.At));
            if (end.Outcome is RangeOutcome.Scanned counted)
            {
                rows += counted.Rows.Length
                    + (counted.Result?.Groups is { } groups ? Fragment.Count.Grouping!.Decode(groups)[0].States[0].Count : 0);
                if (counted.Resume is not { } rest || isTimeUp())
                {
                    return new(rows, counted.Resume?.Start, null);
                }

                part = rest;
            }
            else if (end.Outcome is not RangeOutcome.Moved || scope.IsOver)
            {
                return new(rows, part.Start, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }
        }
    }
}
