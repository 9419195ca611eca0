using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>
/// Scans tables. All pages of one scan are read at one timestamp, which is in the signed page token.
/// <para>
/// <b>The first page of a strong scan</b> must see every write that was acknowledged before, in every range of the span, although later
/// pages read most of them. So every leaseholder of the span is asked at once for a timestamp at or above all acknowledged writes to its
/// part. This also shows whether a range has split. The first leaseholder is asked for its rows too. With one range, this first answer is
/// the page. With several, the highest timestamp is that of the scan, and a first page that was read below it is read again. This takes one
/// or two round trips to the farthest leaseholder. As for reads by key over several ranges (<see cref="RowReads"/>), the scan shows one
/// moment that is not older than the request, which is less than strict serializability.
/// </para>
/// </summary>
internal sealed class TableScans(GatewayServices core, CatalogReader catalog, FixedTimestampReads fixedReads, IndexRows indexRows)
{
    public async Task<GeoResult<ScanPage>> ScanAsync(RequestState scope, TableRef name, ScanRequest scan, ReadBound bound)
    {
        var (table, error) = await catalog.TableToReadAsync(scope, name, bound);
        if (table is null)
        {
            return scope.Fail<ScanPage>(error!);
        }

        var token = scan.PageToken is { } text ? PageToken.TryOpen(TokenKeys.Of(core.Host, text), text) : null;
        if (token is not null && TokenKeys.IsUnbound(core.Host, scan.PageToken!)
            && await catalog.CheckUnboundAsync(scope, name.Database, token.At, ScanPageBuilder.BadPage) is { } foreign)
        {
            return scope.Fail<ScanPage>(foreign);
        }

        var page = await PastReads.RunAsync(
            core, scope, table, (bound, token?.At), (then, when) => ScanAsync(scope, then, name, scan, when));
        var mayBeBehind = token?.SchemaVersion > table.Info.SchemaVersion
            || (bound is ReadBound.StrongRead && page.Error?.Code is "index-not-ready" or "unknown-index");
        return mayBeBehind && await IsBehindAsync(scope, name, table) ? await ScanAsync(scope, name, scan, bound) : page;
    }

    private async Task<GeoResult<ScanPage>> ScanAsync(RequestState scope, TableInfo table, TableRef name, ScanRequest scan, ReadBound bound)
    {
        if (ScanPageBuilder.TryPlan(table, name, scan, core.Host, out var page, out var span, out var pinned) is { } invalid)
        {
            return scope.Fail<ScanPage>(invalid);
        }

        scope.ReliesOnSchema |= scan.Index is not null || !page.Partitions.IsEmpty;
        if (pinned is not { } at)
        {
            if (span.IsEmpty || !page.PlacesOf(span).Any())
            {
                return scope.Ok(page.End(), "strong");
            }

            // The scan can match only one row, so one partition that has it is enough. Try this region first, without a wide-area hop.
            if (bound is ReadBound.StrongRead && page is { IsOfOneRow: true, Partitions.Length: > 1 }
                && page.Partitions.Any(partition => partition.Region == core.Host.Self.Region)
                && await ScanAsync(scope, table, name, scan with { Region = core.Host.Self.Region }, bound) is var near
                && (!near.IsOk || !near.Value.Rows.IsEmpty))
            {
                return near;
            }

            return await FirstPageAsync(scope, page, span, bound);
        }

        if (PlantedBug.Is("gateway.page-timestamp-not-pinned"))
        {
            return await FirstPageAsync(scope, page, span, bound);
        }

        // The timestamp of the token takes precedence over that of the session: all pages are one read, and the session has seen later
        // timestamps in other reads.
        var consistency = $"at;ts={at}{(FixedTimestampReads.IsLocalOnly(bound) ? ";local-only" : string.Empty)}";
        var pin = new FixedReadTimestamp(at, FixedTimestampReads.IsLocalOnly(bound), consistency, 0, core.Host.Clock.WallMillis);
        return at < page.ReadableFrom
            ? scope.Fail<ScanPage>(page.TooYoung())
            : await FillAsync(scope, page, span, pin, isNextStrongPage: bound is ReadBound.StrongRead);
    }

    // Other nodes may know of a change already: an index may have become ready, or the previous page had a newer schema.
    private async Task<bool> IsBehindAsync(RequestState scope, TableRef name, TableRecord known) =>
        await core.RefreshSystemAsync(scope) is null
        && core.View.FindTable(name)?.Version > known.Version;

    private static readonly CallEnd s_none = new(new RangeOutcome.Scanned([], null, HlcTimestamp.Zero, true, NodeId.None), null);

    private async Task<GeoResult<ScanPage>> FirstPageAsync(RequestState scope, ScanPageBuilder page, KeySpan span, ReadBound bound)
    {
        if (bound is ReadBound.StrongRead)
        {
            return await FirstStrongPageAsync(scope, page, span);
        }

        FixedReadTimestamp pin;
        GeoError? error;
        if (bound is ReadBound.Bounded bounded)
        {
            var (ranges, missing) = await CoverAsync(scope, page, span, bounded.LocalOnly);
            (pin, error) = missing is null ? await fixedReads.BoundedAsync(bounded, ranges, scope) : (default, missing);
        }
        else
        {
            (pin, error) = fixedReads.Named(bound, scope);
        }

        // An index has no entries for a time before it was built. A bounded read moves up to the first timestamp that the index has.
        if (error is null && pin.At < page.ReadableFrom)
        {
            (pin, error) = bound is not ReadBound.Bounded ? (pin, page.TooYoung())
                : pin.LocalOnly ? (pin, fixedReads.TooFresh(pin.At))
                : (pin with { At = page.ReadableFrom, AtLeaseholder = true }, null);
        }

        return error is null ? await FillAsync(scope, page, span, pin, bound) : scope.Fail<ScanPage>(error);
    }

    /// <summary>Fills a planned page from a span of its scan, at a timestamp that has every write that was acknowledged before.</summary>
    public async Task<GeoResult<ScanPage>> FirstStrongPageAsync(RequestState scope, ScanPageBuilder page, KeySpan span)
    {
        while (!scope.IsOver)
        {
            var (ranges, missing) = await CoverAsync(scope, page, span, localOnly: false);
            if (missing is not null)
            {
                return scope.Fail<ScanPage>(missing);
            }

            // With several partitions, the rows would be from different timestamps. They are read once there is one timestamp for all.
            var isParted = !page.Partitions.IsEmpty;
            KeySpan[] places = [.. page.PlacesOf(span)];
            var parts = new RequestState[ranges.Count + 1];
            var calls = new Task<CallEnd>[parts.Length];
            parts[0] = scope.Fork();
            calls[0] = isParted ? Task.FromResult(s_none) : parts[0].FinishAsync(AskRows(parts[0], page, span));
            for (var i = 0; i < ranges.Count; i++)
            {
                parts[i + 1] = scope.Fork();
                var part = Array.Find(places, place => place.Overlaps(ranges[i].Span)).Intersect(ranges[i].Span);
                calls[i + 1] = parts[i + 1].FinishAsync(AskTime(parts[i + 1], part));
            }

            var ends = await Task.WhenAll(calls);
            scope.Join(parts);
            if (Failure(ends) is { } failed)
            {
                if (failed.Outcome is RangeOutcome.Moved)
                {
                    continue;
                }

                return scope.Fail<ScanPage>(failed.Error ?? CatalogReader.Unexpected(failed.Outcome));
            }

            var first = (RangeOutcome.Scanned)ends[0].Outcome!;

            // The rows may be from one half of a range that was split, and merged again before it answered about the time.
            var isOneRange = ranges is [var only] && !(core.Router.Find(core.View, only.Span.Start)?.MergeGeneration > only.Generation);
            var at = isOneRange && !isParted ? first.ReadAt : Latest(ends);
            core.Host.TryObserve(at);
            var pin = new FixedReadTimestamp(at, false, "strong", 0, at.WallMillis, AtLeaseholder: true);
            return await FillAsync(scope, page, span, pin, ReadBound.Strong, first.ReadAt == at ? first : null);
        }

        return scope.Fail<ScanPage>(GatewayServices.Deadline("the ranges of the scan kept changing until the deadline"));
    }

    // Reads at one timestamp until the page is full or the span ends. If a bound is given, the timestamp may still change, because nothing
    // was returned yet.
    private async Task<GeoResult<ScanPage>> FillAsync(
        RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin, ReadBound? bound = null,
        RangeOutcome.Scanned? first = null, bool isNextStrongPage = false)
    {
        KeySpan? rest = span;
        var scanned = first;
        var settled = new HashSet<Key>();
        while (rest is { IsEmpty: false } todo)
        {
            if (scanned is null)
            {
                fixedReads.RequireSchemaAt(scope, page.Table, pin.At);
                var end = await AskPinnedAsync(scope, page, todo, pin);
                if (end.Outcome is RangeOutcome.Moved && !scope.IsOver)
                {
                    continue;
                }

                scanned = end.Outcome as RangeOutcome.Scanned;
                if (scanned is null)
                {
                    return scope.Fail<ScanPage>(end.Error ?? CatalogReader.Unexpected(end.Outcome), pin.Consistency, pin.At);
                }
            }

            var rows = await indexRows.ReadAsync(scope, page.ToLookUp(scanned.Rows).Keys, pin, bound, settled);
            if (rows.Instead is { } other)
            {
                page.Restart();
                (pin, rest, scanned) = (other, span, null);
                continue;
            }

            if (rows.Rows is null)
            {
                return scope.Fail<ScanPage>(rows.Failed.Error ?? CatalogReader.Unexpected(rows.Failed.Outcome), pin.Consistency, pin.At);
            }

            var strong = pin.Consistency == "strong" || isNextStrongPage ? scope : null;
            var (found, resume) = page.UpToRemovalLimit(strong, (scanned.Rows, scanned.Resume), todo, pin.At, rows.Rows);
            var indexed = found.Length == scanned.Rows.Length
                ? rows.Rows : rows.Rows.IntersectBy(page.ToLookUp(found).Keys, static row => row.Key).ToDictionary();
            rest = page.Take(page.WithoutExpired(strong, found, pin.At), resume, todo, page.WithoutExpired(strong, indexed, pin.At));
            if (page.IsFull || RowRemoval.IsBatchFull(scope))
            {
                break;
            }

            Invariant.Holds(rest is null || rest != todo || scanned.Rows.Length > 0);
            scanned = null;
        }

        scope.AddTimestamp(pin.At);
        var staleness = pin.Consistency == "strong" ? 0 : fixedReads.StalenessMs(pin);
        return scope.Ok(page.End(rest, pin.At), pin.Consistency, pin.At, staleness);
    }

    private Task<CallEnd> AskPinnedAsync(RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin) =>
        page.Partitions.IsEmpty ? AskPlaceAsync(scope, page, span, pin) : AskPartitionsAsync(scope, page, span, pin);

    private async Task<CallEnd> AskPartitionsAsync(RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin)
    {
        var ends = await scope.InParallelAsync(page.PlacesOf(span).ToArray(), (part, place) => AskPlaceAsync(part, page, place, pin));
        if (Failure(ends) is { } failed)
        {
            return failed;
        }

        var answers = ends.Select(end => (RangeOutcome.Scanned)end.Outcome!).ToArray();
        var (rows, resume) = page.Merge(answers.Select((answer, i) => (page.Partitions[i], answer.Rows, answer.Resume)), span);
        return new(answers[0] with { Rows = rows, Resume = resume }, null);
    }

    private Task<CallEnd> AskPlaceAsync(RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin) =>
        fixedReads.AskAsync(
            scope,
            page.Descending ? span.End : span.Start,
            page.Descending,
            pin,
            new RangeOperation.Scan(span, pin.At, page.Descending, page.RowsWanted, page.BytesWanted));

    private Task<CallEnd> AskRows(RequestState scope, ScanPageBuilder page, KeySpan span)
    {
        var scan = new RangeOperation.Scan(span, null, page.Descending, page.RowsWanted, page.BytesWanted);
        return page.Descending ? core.AskBeforeAsync(scope, span.End, scan) : core.AskAsync(scope, span.Start, scan);
    }

    // Asks about everything in the part. A transaction may have committed at a later time than the range knows, and only a request that
    // waits for the transaction's intents learns of that.
    private Task<CallEnd> AskTime(RequestState scope, KeySpan part) =>
        core.AskAsync(scope, part.Start, new RangeOperation.LatestTimestamp(part));

    private async Task<(List<RangeDescriptor> Ranges, GeoError? Error)> CoverAsync(
        RequestState scope, ScanPageBuilder page, KeySpan span, bool localOnly)
    {
        var all = new List<RangeDescriptor>();
        foreach (var place in page.PlacesOf(span))
        {
            var (covering, missing) = !localOnly ? await SpansByRange.CoverAsync(core, scope, place)
                : core.Router.TryCover(core.View, place, out var ranges) ? (ranges, null)
                : (ranges, fixedReads.TooFresh(HlcTimestamp.Zero));
            if (missing is not null)
            {
                return (all, missing);
            }

            all.AddRange(covering);
        }

        return (all, null);
    }

    private static CallEnd? Failure(CallEnd[] ends)
    {
        CallEnd? failed = null;
        foreach (var end in ends)
        {
            if (end.Outcome is not (RangeOutcome.Found or RangeOutcome.Scanned) && (failed is null || end.Error is not null))
            {
                failed = end;
            }
        }

        return failed;
    }

    private static HlcTimestamp Latest(CallEnd[] ends) => ends.Max(static end => end.Outcome switch
    {
        RangeOutcome.Found found => found.ReadAt,
        RangeOutcome.Scanned scanned => scanned.ReadAt,
        _ => HlcTimestamp.Zero,
    });
}
