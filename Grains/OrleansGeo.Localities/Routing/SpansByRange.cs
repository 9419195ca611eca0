namespace OrleansGeo.Localities;

/// <summary>Splits spans by range, and asks all ranges at once. Spans whose range has changed meanwhile are split again.</summary>
internal static class SpansByRange
{
    /// <summary>Returns the ranges that hold a span, in key order. If one is not known, this node's directory is refreshed.</summary>
    public static async Task<(List<RangeDescriptor> Ranges, GeoError? Error)> CoverAsync(
        GatewayServices core, RequestState scope, KeySpan span)
    {
        List<RangeDescriptor> ranges;
        while (!core.Router.TryCover(core.View, span, out ranges))
        {
            var uncovered = ranges.Count == 0 ? span.Start : ranges[^1].Span.End;
            if (await MissingRanges.AwaitAsync(core, scope, uncovered) is { } error)
            {
                return (ranges, error);
            }
        }

        return (ranges, null);
    }

    /// <summary>Returns a timestamp at or above all acknowledged writes in some spans. The clock of this node advances to it.</summary>
    public static async Task<(HlcTimestamp At, GeoError? Error)> LatestAsync(
        GatewayServices core, RequestState scope, IEnumerable<KeySpan> spans)
    {
        var latest = core.Host.Clock;
        var error = await AskAsync(
            core, scope, spans, static span => new RangeOperation.LatestTimestamp(span),
            end => latest = HlcTimestamp.Later(latest, (end.Outcome as RangeOutcome.Found)?.ReadAt ?? latest));
        core.Host.TryObserve(latest);
        return (latest, error);
    }

    /// <summary>
    /// Asks every range about its part of each span, and passes each answer on. Returns null when all have answered, else the first error,
    /// after all calls have ended. Only the hops of the slowest call count.
    /// </summary>
    public static async Task<GeoError?> AskAsync(
        GatewayServices core, RequestState scope, IEnumerable<KeySpan> spans, Func<KeySpan, RangeOperation> ask, Action<CallEnd> answered)
    {
        var open = spans.ToList();
        GeoError? failed = null;
        while (open.Count > 0 && failed is null)
        {
            var parts = new List<KeySpan>();
            foreach (var span in open)
            {
                var (ranges, missing) = await CoverAsync(core, scope, span);
                if (missing is not null)
                {
                    return missing;
                }

                parts.AddRange(ranges.Select(range => range.Span.Intersect(span)));
            }

            open.Clear();
            var scopes = new RequestState[parts.Count];
            var calls = new Task<CallEnd>[parts.Count];
            for (var i = 0; i < calls.Length; i++)
            {
                scopes[i] = scope.Fork();
                calls[i] = core.AskAsync(scopes[i], parts[i].Start, ask(parts[i]));
            }

            for (var i = 0; i < calls.Length; i++)
            {
                var end = await calls[i];
                if (end.Outcome is RangeOutcome.Moved && !scope.IsOver)
                {
                    open.Add(parts[i]);
                    continue;
                }

                failed ??= end.Error;
                answered(end);
            }

            scope.Join(scopes);
        }

        return failed;
    }
}
