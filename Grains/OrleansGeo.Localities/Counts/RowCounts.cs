namespace OrleansGeo.Localities;

/// <summary>
/// Counts the rows of a scan, with its timestamp and its guarantees. The replicas count, unless the gateway has work to do for the rows:
/// then it counts the pages of the scan. A node keeps nothing between two requests of a count: the token has the position and the number.
/// </summary>
internal sealed class RowCounts(GatewayServices core, TableScans scans, RangeCounts ranges)
{
    private const byte TokenKind = (byte)'n';
    private const byte PagesVersion = 1;

    private const byte RangesVersion = 2;

    // A forwarded count must answer before the called node stops waiting for it.
    private static readonly TimeSpan s_forwardedTimeMax = TimeSpan.FromSeconds(8);

    public async Task<GeoResult<RowCount>> CountAsync(RequestState scope, TableRef name, ScanRequest scan, ReadBound bound)
    {
        if ((scan.PageToken is null ? new Progress(0, null, null) : Open(scan.PageToken)) is not { } begun)
        {
            return scope.Fail<RowCount>(TokenKeys.IsBoundKeyUnknown(core.View)
                ? TokenKeys.NotKnownYet
                : new(GeoErrorKind.Invalid, "bad-page", "the page token is not that of a count", "page"));
        }

        // Every index contains the key. So an index that also has the columns of the conditions is counted without reading the rows.
        return await scans.WithTableAsync(scope, name, scan with { PageToken = begun.Page }, bound, (table, when) =>
            CountAsync(scope, table, name, scan with { Columns = [table.Spec.PrimaryKey[0]], PageToken = begun.Page }, when, begun));
    }

    private async Task<GeoResult<RowCount>> CountAsync(
        RequestState scope, TableDescriptor table, TableRef name, ScanRequest scan, ReadBound bound, Progress begun)
    {
        if (ScanPageBuilder.TryPlan(table, name, scan, core.Host, out var page, out var span, out var pinned) is { } invalid)
        {
            return scope.Fail<RowCount>(invalid);
        }

        // A strong read of a global table removes the expired rows that it meets.
        var removesRows = bound is ReadBound.StrongRead && table.Spec is { Expiry: not null, Locality: TableLocality.Global };
        if (removesRows || !page.CanReplicasCount || page.IsOfOneRow || span.IsEmpty || !page.PlacesOf(span).Any())
        {
            if (begun.From is null)
            {
                return await CountPagesAsync(scope, table, name, scan, bound, begun);
            }

            return scope.Fail<RowCount>(new(
                GeoErrorKind.Invalid, "bad-page", "the table or the consistency has changed since the count began; count again", "page"));
        }

        scope.Schema.IsReliedOn |= scan.Index is not null || !page.Partitions.IsEmpty;
        ScanStart start;
        if (pinned is { } at)
        {
            start = scans.Timestamps.Continue(page, at, bound);
        }
        else
        {
            start = await scans.Timestamps.ChooseAsync(scope, page, span, bound, withRows: false);
        }

        var (pin, error, _) = start;
        if (error is not null)
        {
            return scope.Fail<RowCount>(error);
        }

        var uncounted = new KeySpan(begun.From ?? Key.Min, Key.Max);
        KeySpan[] places = [.. page.PlacesOf(span).Select(uncounted.Intersect).Where(static place => !place.IsEmpty)
            .OrderBy(static place => place.Start)];
        var (rows, next, failed) = await ranges.CountAsync(scope, page, places, pin, () => IsTimeUp(scope));

        // Keep any progress. If the error lasts, the next request returns it.
        if (failed is not null && (next == places[0].Start || GatewayServices.IsOutdated(failed)))
        {
            return scope.Fail<RowCount>(failed, pin.Consistency, pin.At);
        }

        return scans.Timestamps.Ok(scope, Seal(new(begun.Rows + rows, next is null ? null : page.End(span, pin.At).Next, next)), pin);
    }

    private async Task<GeoResult<RowCount>> CountPagesAsync(
        RequestState scope, TableDescriptor table, TableRef name, ScanRequest scan, ReadBound bound, Progress count)
    {
        ResponseMeta? first = null;
        do
        {
            var page = await scans.ScanAsync(scope, table, name, scan with { PageToken = count.Page }, bound);
            if (!page.IsOk)
            {
                if (first is null)
                {
                    return new(null, page.Error, page.Meta);
                }

                break;
            }

            first ??= page.Meta;
            count = new(count.Rows + page.Value.Rows.Length, page.Value.Next, null);
            await Task.Yield();
        }
        while (count.Page is not null && !IsTimeUp(scope) && !RowRemoval.IsBatchFull(scope));
        return scope.Ok(Seal(count), first.Consistency, first.ReadTimestamp, first.StalenessMs);
    }

    private static bool IsTimeUp(RequestState scope)
    {
        var (timeout, used) = (scope.Options.Timeout, scope.Options.Timeout - scope.Remaining);
        return scope.IsOver || (scope.ForwardedAs is null ? used >= timeout / 2 : used >= timeout / 4 || used >= s_forwardedTimeMax);
    }

    private RowCount Seal(Progress count)
    {
        if (count.Page is null)
        {
            return new(count.Rows, null);
        }

        var body = new CodecWriter();
        body.WriteByte(TokenKind);
        body.WriteByte(count.From is null ? PagesVersion : RangesVersion);
        body.WriteInt64(count.Rows);
        body.WriteString(count.Page);
        if (count.From is { } from)
        {
            body.WriteKey(from);
        }

        return new(count.Rows, SignedTokens.Seal(TokenKeys.Current(core.Host), body.Written));
    }

    private Progress? Open(string token) => SignedTokens.Read(TokenKeys.Of(core.Host, token), token, TokenKind, static (ref reader) =>
    {
        var version = reader.ReadVersion("a count", RangesVersion);
        return new Progress(reader.ReadInt64(), reader.ReadString(), version == RangesVersion ? reader.ReadKey() : null);
    });

    /// <summary>How far a count has got.</summary>
    /// <param name="Rows">The number so far.</param>
    /// <param name="Page">The token of a scan with the timestamp and the span; null before the first part and after the last.</param>
    /// <param name="From">The stored key below which that span was counted already; null if nothing of it was.</param>
    private sealed record Progress(long Rows, string? Page, Key? From);
}
