namespace OrleansGeo.Localities;

/// <summary>Scans tables. All pages of one scan are read at one timestamp, which is in the signed page token.</summary>
internal sealed class TableScans(GatewayServices core, CatalogReader catalog, FixedTimestampReads fixedReads, IndexRows indexRows)
{
    private const int RowsOnThreadMax = 256;
    private const int BytesOnThreadMax = 256 << 10;

    private readonly UniqueReads _uniqueReads = new(core);
    private readonly PastNames _names = new(core, fixedReads);

    public ScanTimestamps Timestamps { get; } = new(core, fixedReads);

    public Task<GeoResult<ScanPage>> ScanAsync(RequestState scope, TableRef name, ScanRequest scan, ReadBound bound) =>
        WithTableAsync(scope, name, scan, bound, (table, when) => ScanAsync(scope, table, name, scan, when));

    /// <summary>Runs a scan or a count with the definition that its table had at its timestamp.</summary>
    public async Task<GeoResult<T>> WithTableAsync<T>(
        RequestState scope, TableRef name, ScanRequest scan, ReadBound bound, Func<TableDescriptor, ReadBound, Task<GeoResult<T>>> read)
        where T : class
    {
        var (table, error) = await catalog.TableToReadAsync(scope, name, bound);
        if (table is null)
        {
            return scope.Fail<T>(error!);
        }

        var token = scan.PageToken is { } text ? PageToken.TryOpen(TokenKeys.Of(core.Host, text), text) : null;
        if (token is not null && TokenKeys.IsUnbound(core.Host, scan.PageToken!)
            && await catalog.CheckUnboundAsync(scope, name.Database, token.At, ScanPageBuilder.BadPage) is { } foreign)
        {
            return scope.Fail<T>(foreign);
        }

        (table, error) = catalog.AsOfInPresentForm(scope, table!, token?.At ?? (bound as ReadBound.At)?.Timestamp);
        if (table is null)
        {
            return scope.Fail<T>(error!);
        }

        var page = await PastReads.RunAsync(core, scope, table, (bound, token?.At), read);

        // Later pages are of the table that their token names.
        if (token is null && PastNames.AreInDoubt(scope, table, bound, page))
        {
            return await _names.CheckAsync(
                scope, new(name, table, bound, scan), page, later => WithTableAsync(scope, name, scan, later, read));
        }

        var mayBeBehind = token?.SchemaVersion > table.Info.SchemaVersion
            || (bound is ReadBound.StrongRead && page.Error?.Code is "index-not-ready" or "unknown-index");
        if (mayBeBehind && await IsBehindAsync(scope, name, table))
        {
            return await WithTableAsync(scope, name, scan, bound, read);
        }

        return page;
    }

    /// <summary>Reads a page by a definition from <see cref="WithTableAsync"/>.</summary>
    public async Task<GeoResult<ScanPage>> ScanAsync(
        RequestState scope, TableDescriptor table, TableRef name, ScanRequest scan, ReadBound bound)
    {
        if (ScanPageBuilder.TryPlan(table, name, scan, core.Host, out var page, out var span, out var pinned) is { } invalid)
        {
            return scope.Fail<ScanPage>(invalid);
        }

        scope.Schema.IsReliedOn |= scan.Index is not null || !page.Partitions.IsEmpty;
        if (pinned is not { } at)
        {
            if (span.IsEmpty || !page.PlacesOf(span).Any())
            {
                return scope.Ok(page.End(), "strong");
            }

            // The scan can match only one row, so one partition that has it is enough. Try this region first, without a wide-area hop.
            if (bound is ReadBound.StrongRead && page.MayEndIn(core.Host.Self.Region)
                && await ScanAsync(scope, table, name, scan with { Region = core.Host.Self.Region }, bound) is var near
                && (!near.IsOk || !near.Value.Rows.IsEmpty))
            {
                return near;
            }

            if (bound is ReadBound.StrongRead && await _uniqueReads.TryReadAsync(scope, page, span) is { } unique)
            {
                return unique;
            }

            return await FirstPageAsync(scope, page, span, bound);
        }

        if (PlantedBug.Is("gateway.page-timestamp-not-pinned"))
        {
            return await FirstPageAsync(scope, page, span, bound);
        }

        var (pin, error, _) = Timestamps.Continue(page, at, bound);
        if (error is not null)
        {
            return scope.Fail<ScanPage>(error);
        }

        return await FillAsync(scope, page, span, pin, isNextStrongPage: bound is ReadBound.StrongRead);
    }

    /// <summary>Fills a planned page from a span of its scan, at a timestamp that it chooses.</summary>
    public async Task<GeoResult<ScanPage>> FirstPageAsync(RequestState scope, ScanPageBuilder page, KeySpan span, ReadBound bound)
    {
        var (pin, error, first) = await Timestamps.ChooseAsync(scope, page, span, bound, withRows: true);
        if (error is not null)
        {
            return scope.Fail<ScanPage>(error);
        }

        return await FillAsync(scope, page, span, pin, bound, first);
    }

    // Other nodes may know of a change already: an index may have become ready, or the previous page had a newer schema.
    private async Task<bool> IsBehindAsync(RequestState scope, TableRef name, TableRecord known) =>
        await core.RefreshSystemAsync(scope) is null
        && core.View.FindTable(name)?.Version > known.Version;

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

            var shorter = scope.ShorterRead = page.NeedsRows && page.LookedUpMax > 1 ? new() : null;
            var rows = await indexRows.ReadAsync(scope, page.ToLookUp(scanned.Rows).Keys, pin, bound, settled);
            scope.ShorterRead = null;
            if (shorter?.Keys is { } fitting)
            {
                settled.Clear();
                (page.LookedUpMax, scanned) = (Math.Min(fitting, page.LookedUpMax / 2), null);
                continue;
            }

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
            rest = await TakeAsync(
                page, page.WithoutExpired(strong, found, pin.At), resume, todo, page.WithoutExpired(strong, indexed, pin.At));
            page.NoteSkipped(scanned.Result?.Skipped ?? 0);
            if (page.IsFull || RowRemoval.IsBatchFull(scope))
            {
                break;
            }

            Invariant.Holds(rest is null || rest != todo || scanned.Rows.Length > 0);
            scanned = null;

            // A replica of this node may answer at once. Without a pause, all rounds would be one piece of work.
            if (rest is not null)
            {
                await Task.Yield();
            }
        }

        return Timestamps.Ok(scope, page.End(rest, pin.At), pin);
    }

    // Decoding needs no state of the node, unless the page reports its rows.
    private Task<KeySpan?> TakeAsync(
        ScanPageBuilder page, ImmutableArray<FoundValue> rows, KeySpan? resume, KeySpan span, Dictionary<Key, FoundValue> indexed) =>
        page.OnTaken is null && (rows.Length > RowsOnThreadMax || rows.Sum(static row => row.Value?.Length ?? 0) > BytesOnThreadMax)
            ? core.Host.RunBesideAsync(() => page.Take(rows, resume, span, indexed))
            : Task.FromResult(page.Take(rows, resume, span, indexed));

    private Task<CallEnd> AskPinnedAsync(RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin) =>
        page.Partitions.IsEmpty ? AskPlaceAsync(scope, page, span, pin) : AskPartitionsAsync(scope, page, span, pin);

    private async Task<CallEnd> AskPartitionsAsync(RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin)
    {
        var ends = await scope.InParallelAsync(page.PlacesOf(span).ToArray(), (part, place) => AskPlaceAsync(part, page, place, pin));
        if (ScanTimestamps.Failure(ends) is { } failed)
        {
            return failed;
        }

        var answers = ends.Select(end => (RangeOutcome.Scanned)end.Outcome!).ToArray();
        var (rows, resume) = page.Merge(answers.Select((answer, i) => (page.Partitions[i], answer.Rows, answer.Resume)), span);
        var result = answers[0].Result is { } first ? first with { Skipped = answers.Sum(static one => one.Result?.Skipped ?? 0) } : null;
        return new(answers[0] with { Rows = rows, Resume = resume, Result = result }, null);
    }

    private Task<CallEnd> AskPlaceAsync(RequestState scope, ScanPageBuilder page, KeySpan span, FixedReadTimestamp pin) =>
        fixedReads.AskAsync(scope, page.Descending ? span.End : span.Start, page.Descending, pin, page.ScanOf(span, pin.At));
}
