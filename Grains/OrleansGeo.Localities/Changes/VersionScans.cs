namespace OrleansGeo.Localities;

/// <summary>Two timestamps, between which changes are read.</summary>
/// <param name="After">Changes at or below this timestamp are left out. Null to read the rows as of the later one instead.</param>
/// <param name="UpTo">Changes above this timestamp are left out. It must not be ahead of this node's clock.</param>
internal readonly record struct ChangeWindow(HlcTimestamp? After, HlcTimestamp UpTo);

/// <summary>The first versions of a span, as <see cref="RangeOperation.Scan.ChangesAfter"/> describes them, or an error.</summary>
/// <param name="Versions">The versions.</param>
/// <param name="Next">The first key whose versions are not all there; null at the end of the span.</param>
/// <param name="Error">The reason why nothing was read.</param>
internal readonly record struct VersionPage(List<FoundValue> Versions, Key? Next, GeoError? Error);

/// <summary>Reads stored versions from the nearest replicas that have resolved them, and otherwise from the leaseholders.</summary>
internal sealed class VersionScans(GatewayServices core, FixedTimestampReads fixedReads)
{
    /// <summary>A range ends its answer at so many changes.</summary>
    public const int ChangesMax = 1_000;

    /// <summary>A range ends its answer at so many bytes.</summary>
    public const int BytesMax = 1 << 20;

    private const int RangesAtOnceMax = 16;
    private Task _lastTurn = Task.CompletedTask;

    /// <summary>
    /// Reads the first versions of a span. While ranges have few changes, more and more of them are asked at once. So a quiet table with
    /// many ranges costs few round trips, and a reader that is far behind does not fetch pages that it cannot use.
    /// </summary>
    public async Task<VersionPage> ReadAsync(RequestState scope, KeySpan span, ChangeWindow window)
    {
        var (ranges, missing) = await SpansByRange.CoverAsync(core, scope, span);
        var (versions, bytes) = (new List<FoundValue>(), 0L);
        if (missing is not null)
        {
            return new(versions, null, missing);
        }

        for (var (done, count) = (0, 1); done < ranges.Count; done += count, count = NextCount(done, count, versions.Count))
        {
            await (_lastTurn = TurnAfterAsync(_lastTurn));
            KeySpan[] parts = [.. ranges.Skip(done).Take(count).Select(range => range.Span.Intersect(span))];
            foreach (var (part, end) in parts.Zip(await AskAllAsync(scope, parts, window)))
            {
                if (end.Outcome is not RangeOutcome.Scanned scanned)
                {
                    var error = end.Error ?? CatalogReader.Unexpected(end.Outcome);
                    return part.Start > span.Start ? new(versions, part.Start, null) : new(versions, null, error);
                }

                versions.AddRange(scanned.Rows);
                bytes += scanned.Rows.Sum(static row => row.Key.Length + (row.Value?.Length ?? 0));
                if (scanned.Resume is not null || versions.Count >= ChangesMax || bytes >= BytesMax)
                {
                    return new(versions, scanned.Resume?.Start ?? (part.End < span.End ? part.End : null), null);
                }
            }
        }

        return new(versions, null, null);
    }

    /// <summary>
    /// Reads a span at a timestamp without returning rows. Afterwards nothing is written there at or below the timestamp. If versions above
    /// it are no longer kept, the error names the oldest timestamp that all ranges have.
    /// </summary>
    public async Task<GeoError?> CloseAsync(RequestState scope, IEnumerable<KeySpan> spans, HlcTimestamp at)
    {
        var (open, oldest) = (spans.ToList(), HlcTimestamp.Zero);
        while (open.Count > 0)
        {
            var parts = new List<KeySpan>();
            foreach (var span in open)
            {
                var (ranges, missing) = await SpansByRange.CoverAsync(core, scope, span);
                if (missing is not null)
                {
                    return missing;
                }

                parts.AddRange(ranges.Select(range => range.Span.Intersect(span)));
            }

            open.Clear();
            foreach (var end in await AskAllAsync(scope, [.. parts], new(at, at)))
            {
                switch (end.Outcome)
                {
                    case RangeOutcome.TooOld tooOld:
                        oldest = HlcTimestamp.Later(oldest, tooOld.Oldest);
                        break;
                    case RangeOutcome.Scanned scanned:
                        open.AddRange(scanned.Resume is { } rest ? [rest] : []);
                        break;
                    default:
                        return end.Error ?? CatalogReader.Unexpected(end.Outcome);
                }
            }
        }

        return oldest == HlcTimestamp.Zero ? null : CatalogReader.Unexpected(new RangeOutcome.TooOld(oldest));
    }

    // Twice as many ranges as before, but no more than will probably fill the page.
    private static int NextCount(int ranges, int count, int versions) =>
        Math.Min(Math.Min(2 * count, RangesAtOnceMax), 1 + ((ChangesMax - versions) * ranges / Math.Max(1, versions)));

    // The node's own replicas search for changed keys on its thread. So the reads of all feeds take turns, and only one of them at a time
    // is in the node's queue. Otherwise writes and heartbeats would wait for a search of every reader.
    private static async Task TurnAfterAsync(Task previous)
    {
        await previous;
        await Task.Yield();
    }

    private Task<CallEnd[]> AskAllAsync(RequestState scope, KeySpan[] parts, ChangeWindow window) =>
        scope.InParallelAsync(parts, (fork, part) => fixedReads.ScanAsync(
            fork, new(part, window.UpTo, Descending: false, ChangesMax, BytesMax) { ChangesAfter = window.After }));
}
