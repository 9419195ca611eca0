namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Reads the tables of one request at one timestamp. Runs on the gateway's thread.
/// <para>
/// A request that makes only one call lets that call choose the timestamp, so it costs what a read of rows costs. Any other request fixes
/// the timestamp first, over all ranges of its tables: a strong one is at or above every write that they have acknowledged.
/// </para>
/// </summary>
internal sealed class Snapshot(
    GatewayServices core, RowServices rows, RequestState scope, ReadBound bound, IReadOnlyList<TableDescriptor> tables)
    : IStoreReads, IIndexedRowReads
{
    /// <summary>Test builds only: each call chooses a timestamp of its own.</summary>
    public const string BugReadsAtManyTimestamps = "sql.reads-at-many-timestamps";

    /// <summary>Test builds only: the timestamp of a strong request is that of its first table.</summary>
    public const string BugAsksOneTable = "sql.asks-one-table-for-the-time";

    private ReadBound? _fixed;

    /// <summary>False to fail with a <see cref="TimestampNeededException"/> instead of fixing the timestamp.</summary>
    public bool MayAskAllRanges { get; init; } = true;

    /// <summary>True to end with a <see cref="RowsElsewhereException"/> if the only call scans an index in one other region.</summary>
    public bool MayLeave { get; init; }

    /// <summary>The consistency of the reads; null before the first.</summary>
    public (string Consistency, HlcTimestamp? At, double StalenessMs)? Taken { get; private set; }

    public bool FindsStoredRows(TableDescriptor table, bool isOnlyCall) =>
        isOnlyCall && bound is ReadBound.StrongRead && table.Spec.Locality is not TableLocality.RegionalByRow;

    /// <summary>A transaction asks only the ranges that it reads, so a strong request begins again in one.</summary>
    public bool FindsRegions => !MayAskAllRanges && bound is ReadBound.StrongRead;

    public Task<string?> FindRegionAsync(TableDescriptor table, NamedParents parents) => throw new TimestampNeededException();

    /// <summary>True if this region can serve all rows of a table. Call it on the gateway's thread.</summary>
    public bool IsNear(TableDescriptor table) =>
        table.Spec.Locality is not TableLocality.RegionalByRow && core.Homes.OfTables([table]) is null;

    /// <summary>Returns the timestamp of all reads of a request that reads stale rows.</summary>
    /// <exception cref="TimestampNeededException">The request was expected to make only one call.</exception>
    public ValueTask<ReadBound> FixAsync()
    {
        if (!MayAskAllRanges)
        {
            throw new TimestampNeededException();
        }

        return BoundAsync(isOnlyCall: false);
    }

    public async ValueTask<FoundValue?> FindAsync(RowSearch search)
    {
        var (table, index, _, name) = search;
        scope.AddTable(table);
        scope.Schema.IsReliedOn |= index is not null;
        var finding = index is null ? rows.Reads.FindAsync(scope, table, name) : FindByEntryAsync(index, name);
        var (found, readAt, error) = await finding;
        RecordOf(table);
        if (found is null)
        {
            throw error is null ? new TimestampNeededException() : new StoreFailedException(error);
        }

        Taken ??= ("strong", readAt, 0);
        return found;
    }

    public async Task<ImmutableArray<VersionedRow>> ReadAsync(
        TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall)
    {
        var read = await rows.Reads.ReadManyAsync(scope, NameOf(table), keys, await BoundAsync(isOnlyCall));
        return [.. ValueOf(read, table).Items.OfType<VersionedRow>()];
    }

    public async Task<ScanPage[]> ScanAsync(TableDescriptor table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall)
    {
        // The first page of an index has asked only the ranges of its own rows for their newest writes.
        if (isOnlyCall && bound is ReadBound.StrongRead && scans[0] is { Index: not null, PageToken: not null })
        {
            throw new TimestampNeededException();
        }

        LeaveIfElsewhere(table, scans[0], isOnlyCall);
        var when = await BoundAsync(isOnlyCall);

        // A transaction asks the other regions for a unique value in one round trip, because it needs no timestamp first.
        var isNearFirst = FindsRegions && scans is [{ Index: not null } only] && MayEndNearby(table, only);
        scans = isNearFirst ? [scans[0] with { Region = core.Host.Self.Region }] : scans;
        var pages = await scope.InParallelAsync(scans, (part, scan) => rows.Scans.ScanAsync(part, NameOf(table), scan, when));
        if (isNearFirst && pages[0] is { IsOk: true, Value.Rows.IsEmpty: true })
        {
            throw new TimestampNeededException();
        }

        return Array.ConvertAll(pages, page => ValueOf(page, table));
    }

    public async Task<bool> TryBeginAsync(FragmentScan scan, ScanRequest first, bool isOnlyCall)
    {
        LeaveIfElsewhere(scan.Table, first, isOnlyCall);
        var (table, when) = (scan.Table, await BoundAsync(isOnlyCall));
        if (ScanPageBuilder.TryPlan(table, NameOf(table), first, core.Host, out var page, out var span, out _) is not null
            || NeedsPages(page, when))
        {
            return false;
        }

        await CallAsync(table, part =>
        {
            part.Schema.IsReliedOn |= first.Index is not null;
            return rows.Fragments.BeginAsync(part, scan, page, span, when);
        });
        CheckNames(table, scan.Pin.At);
        scope.AddTimestamp(scan.Pin.At);
        Taken ??= (scan.Pin.Consistency, scan.Pin.At, when is ReadBound.StrongRead ? 0 : rows.FixedReads.StalenessMs(scan.Pin));
        return true;
    }

    public Task ContinueAsync(FragmentScan scan) => CallAsync(scan.Table, part => rows.Fragments.ContinueAsync(part, scan));

    public Task<FoundValue[]> LookUpAsync(FragmentScan scan, Key[] keys) => LookUpAsync(scan.Table, keys, scan.Pin, areOfIndex: true);

    // A stale read may need the partitions or the predecessor that the table had then.
    public bool FindsManyRows(TableDescriptor table, bool isOnlyCall) => !isOnlyCall && bound is ReadBound.StrongRead
        && table.Spec.Locality is not TableLocality.RegionalByRow && !PlantedBug.Is(BugReadsAtManyTimestamps);

    public async Task<FoundValue?[]> FindAllAsync(TableDescriptor table, List<RowSearch> searches)
    {
        var (pin, error) = rows.FixedReads.Named(await BoundAsync(isOnlyCall: false), scope);
        SqlErrors.ThrowIf(error);
        Key[] keys = [.. searches.Select(static search => search.Name)];
        var found = await LookUpAsync(table, keys, pin, areOfIndex: false);
        scope.AddTimestamp(pin.At);
        return Array.ConvertAll<FoundValue, FoundValue?>(found, row => ExpiredRows.Visible(null, table, row, pin.At));
    }

    private static TableRef NameOf(TableDescriptor table) => new(table.Database, table.Spec.Name);

    // A replica reads ascending keys with one cursor, which often has the next one in its block.
    private async Task<FoundValue[]> LookUpAsync(TableDescriptor table, Key[] keys, FixedReadTimestamp pin, bool areOfIndex)
    {
        var order = KeyOrder.PositionsOf(keys);
        FoundValue[]? found = null;
        await CallAsync(table, async part =>
        {
            part.Schema.IsReliedOn |= areOfIndex;
            rows.FixedReads.RequireSchemaAt(part, table, pin.At);
            (found, var failed) = await rows.Reads.LookUpAsync(part, keys, order, pin);
            return found is null ? failed.Error ?? CatalogReader.Unexpected(failed.Outcome) : null;
        });
        return found!;
    }

    // An entry that does not exist stands for its row.
    private async ValueTask<(FoundValue? Row, HlcTimestamp ReadAt, GeoError? Error)> FindByEntryAsync(RowIndex index, Key name)
    {
        var (entry, row, readAt, error) = await new UniqueReads(core).FindAsync(scope, index, name);
        return (row ?? entry, readAt, error);
    }

    private bool MayEndNearby(TableDescriptor table, ScanRequest scan) => table.Spec.Locality is TableLocality.RegionalByRow
        && ScanPageBuilder.TryPlan(table, NameOf(table), scan, core.Host, out var page, out _, out _) is null
        && page.MayEndIn(core.Host.Self.Region);

    // The entries of an index and their rows are read one after the other.
    private void LeaveIfElsewhere(TableDescriptor table, ScanRequest scan, bool isOnlyCall)
    {
        if (MayLeave && isOnlyCall && scan.Index is not null && table.Spec.Locality is TableLocality.RegionalByRow
            && ScanPageBuilder.TryPlan(table, NameOf(table), scan, core.Host, out var page, out var span, out _) is null
            && core.Homes.OfKeys(page.PlacesOf(span).Select(static place => place.Start)) is { } home)
        {
            throw new RowsElsewhereException(home);
        }
    }

    // A strong page asks its own region first for a unique value, and removes the expired rows of a global table. A page of the past
    // finds the partitions that the table had then.
    private bool NeedsPages(ScanPageBuilder page, ReadBound when) => when switch
    {
        ReadBound.StrongRead => page is { IsOfOneRow: true, Partitions.Length: > 1 }
            or { Table.Spec: { Expiry: not null, Locality: TableLocality.Global } },
        ReadBound.At at => at.Timestamp < PastTables.KnownFrom(RecordOf(page.Table))
            || !ReferenceEquals(PastTables.At(page.Table, at.Timestamp), page.Table),
        _ => !PastReads.IsUnchanged(RecordOf(page.Table)),
    };

    private async Task CallAsync(TableDescriptor table, Func<RequestState, Task<GeoError?>> call)
    {
        var part = scope.Fork();
        part.AddTable(table);
        part.Schema.IsReliedOn |= table.Spec.Locality is TableLocality.RegionalByRow;
        var error = await part.FinishAsync(call(part));
        scope.Join([part]);
        RecordOf(table);
        if (error is not null)
        {
            throw new StoreFailedException(error);
        }
    }

    // Reads name tables, columns and indexes. After a change, these names may mean something else than when the statement was bound.
    private TableRecord RecordOf(TableDescriptor table)
    {
        if ((core.View.FindTable(NameOf(table)) ?? DroppedTables.Find(core.View, NameOf(table))) is not { } now
            || (now.Info.Id, now.Info.SchemaVersion) != (table.Id, table.SchemaVersion))
        {
            throw new StoreFailedException(GatewayServices.Outdated);
        }

        return now;
    }

    // A bounded read has the names of today, so it must not be older than they are. The binder has checked the names of other stale reads.
    private void CheckNames(TableDescriptor table, HlcTimestamp? at)
    {
        if (RecordOf(table).NamedSince > at && bound is ReadBound.Bounded && !MayAskAllRanges
            && !PlantedBug.Is(PastNames.BugKeepsTimestamp))
        {
            throw new TimestampNeededException();
        }
    }

    private T ValueOf<T>(GeoResult<T> result, TableDescriptor table)
        where T : class
    {
        CheckNames(table, result.Meta.ReadTimestamp);
        Taken ??= (result.Meta.Consistency, result.Meta.ReadTimestamp, result.Meta.StalenessMs);
        SqlErrors.ThrowIf(result.Error);
        return result.Value!;
    }

    private async ValueTask<ReadBound> BoundAsync(bool isOnlyCall)
    {
        scope.Whole.Names.AreChecked = true;
        if (isOnlyCall || PlantedBug.Is(BugReadsAtManyTimestamps))
        {
            return bound;
        }

        if (_fixed is null)
        {
            var (pin, error) = bound switch
            {
                ReadBound.StrongRead when MayAskAllRanges => await LatestAsync(),
                ReadBound.StrongRead => throw new TimestampNeededException(),
                ReadBound.Bounded bounded => await rows.FixedReads.BoundedAsync(
                    bounded, (await PartsAsync(bounded.LocalOnly)).ConvertAll(static part => part.Range), scope),
                _ => rows.FixedReads.Named(bound, scope),
            };
            if (bound is ReadBound.StrongRead or ReadBound.Bounded)
            {
                pin = pin with { At = WhenReadable(pin.At) };
            }

            SqlErrors.ThrowIf(error);
            _fixed = new ReadBound.At(pin.At, pin.LocalOnly);
            core.Host.TryObserve(pin.At);
            Taken = (pin.Consistency, pin.At, bound is ReadBound.StrongRead ? 0 : rows.FixedReads.StalenessMs(pin));
        }

        return _fixed;
    }

    // An index has no entries for a time before it was built.
    private HlcTimestamp WhenReadable(HlcTimestamp at)
    {
        foreach (var table in tables)
        {
            at = bound is ReadBound.Bounded ? HlcTimestamp.Later(at, RecordOf(table).NamedSince) : at;
            foreach (var index in table.IndexStates)
            {
                at = HlcTimestamp.Later(at, index.ReadableFrom);
            }
        }

        return at;
    }

    private async Task<(FixedReadTimestamp Pin, GeoError? Error)> LatestAsync()
    {
        // A range that knows a newer schema must refuse: rows may have moved to partitions that are not asked.
        scope.Schema.IsReliedOn = true;
        foreach (var table in tables)
        {
            scope.AddTable(table);
        }

        CallEnd end;
        do
        {
            end = await new LatestTimestamps(core).AskAsync(scope, await PartsAsync(localOnly: false));
        }
        while (end.Outcome is RangeOutcome.Moved && !scope.IsOver);
        if (end.Outcome is not RangeOutcome.Found found)
        {
            return (default, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        var at = HlcTimestamp.Later(found.ReadAt, scope.Whole.Session);
        return (new(at, false, "strong", 0, at.WallMillis), null);
    }

    private async Task<List<(RangeDescriptor Range, KeySpan Span)>> PartsAsync(bool localOnly)
    {
        var parts = new List<(RangeDescriptor, KeySpan)>();
        var partitions = tables.Take(PlantedBug.Is(BugAsksOneTable) ? 1 : tables.Count).SelectMany(static table => table.Partitions);
        foreach (var span in partitions.Where(static one => one.Region.Length > 0).Select(static one => TableKeys.Span(one.Id)))
        {
            List<RangeDescriptor> ranges;
            if (!localOnly)
            {
                (ranges, var error) = await SpansByRange.CoverAsync(core, scope, span);
                SqlErrors.ThrowIf(error);
            }
            else if (!core.Router.TryCover(core.View, span, out ranges))
            {
                throw new StoreFailedException(rows.FixedReads.TooFresh(HlcTimestamp.Zero));
            }

            parts.AddRange(ranges.Select(range => (range, range.Span.Intersect(span))));
        }

        return parts;
    }
}

/// <summary>A request needs more than the one call that chose its timestamp. It must begin again, and fix the timestamp first.</summary>
internal sealed class TimestampNeededException() : Exception("the request needs a timestamp for all its ranges");
