namespace OrleansGeo.Localities;

/// <summary>Estimates the rows of a scan from the estimates of its ranges. If there are many, it asks only some of them.</summary>
internal sealed class RowEstimates(GatewayServices core, CatalogReader catalog)
{
    private const int RangesAskedMax = 32;

    public async Task<GeoResult<RowEstimate>> EstimateAsync(RequestState scope, TableRef name, ScanRequest scan)
    {
        if (!scan.Where.IsEmpty || scan.PageToken is not null)
        {
            return scope.Fail<RowEstimate>(new(
                GeoErrorKind.Invalid, "bad-parameter", "an estimate cannot have conditions or a page token; use a count", "where"));
        }

        var (table, error) = await catalog.TableToReadAsync(scope, name, ReadBound.Strong);
        var (page, span) = ((ScanPageBuilder)null!, default(KeySpan));
        if ((error ?? ScanPageBuilder.TryPlan(
            table!.Info, name, scan, core.Host, out page, out span, out _)) is { } invalid)
        {
            return scope.Fail<RowEstimate>(invalid);
        }

        return await EstimateAsync(scope, span.IsEmpty ? [] : page.PlacesOf(span));
    }

    /// <summary>Does the same for spans of stored keys.</summary>
    public async Task<GeoResult<RowEstimate>> EstimateAsync(RequestState scope, IEnumerable<KeySpan> places)
    {
        var parts = new List<KeySpan>();
        foreach (var place in places)
        {
            var (ranges, missing) = await SpansByRange.CoverAsync(core, scope, place);
            if (missing is not null)
            {
                return scope.Fail<RowEstimate>(missing);
            }

            parts.AddRange(ranges.Select(range => range.Span.Intersect(place)));
        }

        var (asked, rows, unexpected) = (Math.Min(parts.Count, RangesAskedMax), 0L, default(GeoError));
        var failed = await SpansByRange.AskAsync(
            core, scope, Enumerable.Range(0, asked).Select(i => parts[((2 * i) + 1) * parts.Count / (2 * asked)]),
            static part => new RangeOperation.EstimateRows(part),
            end =>
            {
                rows += end.Outcome is RangeOutcome.RowsEstimated estimate ? estimate.Rows : 0;
                unexpected ??= end.Outcome is RangeOutcome.RowsEstimated ? null : end.Error ?? CatalogReader.Unexpected(end.Outcome);
            });
        return (failed ?? unexpected) is { } unanswered
            ? scope.Fail<RowEstimate>(unanswered)
            : scope.Ok(new RowEstimate(rows * parts.Count / Math.Max(1, asked)));
    }
}
