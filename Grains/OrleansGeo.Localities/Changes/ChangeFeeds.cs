namespace OrleansGeo.Localities;

/// <summary>
/// Serves change feeds, page by page, from the stored versions. A feed advances in windows of time. A window ends at a timestamp that
/// replicas have normally resolved already, and is read like any scan at that timestamp. So no change at or below it can appear later, and
/// clocks decide only which replica answers and how soon. The reader's cursor is the only state. See docs/adr/0020-change-feeds.md.
/// </summary>
internal sealed class ChangeFeeds(GatewayServices core, CatalogReader catalog, VersionScans scans)
{
    /// <summary>Test builds only: a window is read with a catalog that is older than its end.</summary>
    public const string BugOldCatalog = "changes.old-catalog";

    // A closed timestamp needs this long to be published and to cross an ocean.
    private const long ClosedDelayMs = 250;

    // A version from another node may be ahead of this node's clock, but not by this much.
    private const long AheadMsMax = 60_000;

    // Writes that were in flight when their table was dropped may have versions above that of the drop.
    private const long DropDelayMs = 2_000;

    // Fewer changes are decoded sooner than another thread wakes up.
    private const int BesideChangesMin = 32;

    // The ends of more windows than those whose pages are still shared.
    private const int RecentEndsMax = 16;
    private static readonly TimeSpan s_windowTime = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_pageTimeout = TimeSpan.FromSeconds(10);

    // A page that has advanced ends after this time, so that its reader gets an answer while a large table is searched.
    private static readonly TimeSpan s_pageTime = TimeSpan.FromMilliseconds(500);
    private readonly SharedPages _pages = new(core.Host.Time);
    private readonly Queue<HlcTimestamp> _recentEnds = [];
    private (HlcTimestamp End, long ChosenAt)? _window;
    private Task _lastDecoded = Task.CompletedTask;

    public async Task<GeoResult<ChangePage>> ReadAsync(RequestState scope, ChangeRequest request)
    {
        var given = request.Start is ChangeStart.After after ? ChangeCursor.Parse(after.Cursor) : null;
        var (feed, error) = await FindAsync(scope, request, given);
        if (feed is null)
        {
            return scope.Fail<ChangePage>(error!);
        }

        if (request.Start is not ChangeStart.After)
        {
            return await BeginAsync(scope, feed, request.Start);
        }

        // The cursor may be that of a table which was created again, and which this node does not know yet.
        if (given is { } other && other.Feed != feed.Id)
        {
            error = await core.RefreshSystemAsync(scope);
            (feed, error) = error is null ? await FindAsync(scope, request, given) : (null, error);
            if (feed is null)
            {
                return scope.Fail<ChangePage>(error!);
            }
        }

        if (given is not { } cursor || cursor.Feed != feed.Id)
        {
            return scope.Fail<ChangePage>(new(
                GeoErrorKind.Invalid, "bad-cursor",
                "the cursor is damaged, or belongs to the feed of another table, database or cluster; a table that was dropped and created "
                + "again has another feed", "cursor"));
        }

        if (IsFarAhead(cursor.UpTo))
        {
            return scope.Fail<ChangePage>(new(
                GeoErrorKind.TooFresh, "cursor-ahead", $"the cursor is ahead of this node's clock, which is at {core.Host.Clock}", "cursor",
                RetryAfterMs: 1_000));
        }

        var page = _pages.Get(cursor, request.WithBefore, () => ReadPageAsync(feed, cursor, request.WithBefore));
        try
        {
            return (await page.WaitAsync(scope.IsOver ? TimeSpan.Zero : scope.Remaining, core.Host.Time, scope.Cancellation)).Result;
        }
        catch (Exception over) when (over is TimeoutException or OperationCanceledException)
        {
            return scope.Fail<ChangePage>(GatewayServices.Deadline("the changes were not read in time; continue with the same cursor"));
        }
    }

    private async ValueTask<(Feed? Feed, GeoError? Error)> FindAsync(RequestState scope, ChangeRequest request, ChangeCursor? cursor)
    {
        var (database, error) = await catalog.DatabaseAsync(scope, request.Database);
        if (database is null || request.Table is not { } name)
        {
            return (database is null ? null : FeedOf(0), error);
        }

        // A dropped table has no name any more.
        if (cursor is { } reader
            && DroppedAfter(request.Database, reader).FirstOrDefault(table => FeedOf(table.Id).Id == reader.Feed) is { } dropped)
        {
            return (FeedOf(dropped.Id), null);
        }

        (var found, error) = await catalog.TableAsync(scope, new(request.Database, name), localOnly: false);
        return (found is null ? null : FeedOf(found.Info.Id), error);

        Feed FeedOf(long table) => new(ChangeCursor.FeedOf(core.Host.TokenSecret.Span, database!.Id, table), request.Database, table);
    }

    // The first page has no changes, only the cursor.
    private async Task<GeoResult<ChangePage>> BeginAsync(RequestState scope, Feed feed, ChangeStart start)
    {
        var (at, error) = start is ChangeStart.Since since ? (since.Timestamp, null) : await LatestAsync(scope, feed);
        if (error is null && IsFarAhead(at))
        {
            error = new(
                GeoErrorKind.Invalid, "timestamp-in-future", $"{at} is ahead of this node's clock, which is at {core.Host.Clock}", "start");
        }

        if ((error ?? (at <= core.Host.Clock ? await scans.CloseAsync(scope, SpansOf(feed), at) : null)) is { } failed)
        {
            return scope.Fail<ChangePage>(failed);
        }

        var cursor = ChangeCursor.At(feed.Id, at);
        var page = new ChangePageBuilder(start == ChangeStart.Rows ? cursor with { Resolved = null } : cursor, withBefore: false);
        return scope.Ok(page.End(), $"at;ts={at}", at);
    }

    private bool IsFarAhead(HlcTimestamp at) => at.WallMillis - core.Host.Clock.WallMillis > AheadMsMax;

    // A timestamp at or above every acknowledged write.
    private async Task<(HlcTimestamp At, GeoError? Error)> LatestAsync(RequestState scope, Feed feed)
    {
        var latest = core.Host.Clock;
        var error = await core.RefreshSystemAsync(scope);
        foreach (var table in TablesOf(feed))
        {
            scope.AddTable(table);
        }

        error ??= await SpansByRange.AskAsync(
            core, scope, SpansOf(feed), static span => new RangeOperation.LatestTimestamp(span),
            end => latest = HlcTimestamp.Later(latest, (end.Outcome as RangeOutcome.Found)?.ReadAt ?? latest));
        core.Host.TryObserve(latest);
        return (latest, error);
    }

    // The page may serve several readers, so it has neither the deadline nor the cancellation of the first.
    private async Task<SharedPage> ReadPageAsync(Feed feed, ChangeCursor cursor, bool withBefore)
    {
        if (cursor.IsBetweenWindows ? WindowEnd() <= cursor.UpTo : cursor.UpTo > core.Host.Clock)
        {
            var pause = cursor.IsBetweenWindows ? TimeToNextWindow() : s_windowTime;
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(pause.TotalMilliseconds)), core.Host.Time);
        }

        var scope = new RequestState(core.Host, new(s_pageTimeout), HlcTimestamp.Zero, CancellationToken.None);
        var page = new ChangePageBuilder(
            cursor.IsBetweenWindows && WindowEnd() > cursor.UpTo ? cursor with { UpTo = NextEnd(cursor, withBefore) } : cursor,
            withBefore);
        var at = page.Cursor.UpTo;
        var error = page.Cursor.IsBetweenWindows || at > core.Host.Clock ? null
            : await AwaitCatalogAsync(scope, at) ?? await FillAsync(scope, feed, page);
        if (error is { Kind: GeoErrorKind.TooOld })
        {
            error = await scans.CloseAsync(scope, SpansOf(feed), cursor.Resolved ?? at) is { Kind: GeoErrorKind.TooOld } all ? all : error;
        }

        return error is null
            ? new(scope.Ok(page.End(), $"at;ts={at}", at, Math.Max(0, core.Host.Clock.WallMillis - at.WallMillis)), page.Cursor != cursor)
            : new(scope.Fail<ChangePage>(error), HasAdvanced: false);
    }

    // A row is written above the version of the record of its table and partition. So a catalog that is complete up to the end of a window
    // has every table, partition and column that has a change in the window.
    private async ValueTask<GeoError?> AwaitCatalogAsync(RequestState scope, HlcTimestamp at) =>
        core.Host.LocalReplica(SystemKeys.RangeId)?.Resolved >= at || PlantedBug.Is(BugOldCatalog) ? null
            : await core.RefreshSystemAsync(scope);

    private async Task<GeoError?> FillAsync(RequestState scope, Feed feed, ChangePageBuilder page)
    {
        var start = page.Cursor;
        var tables = feed.Table != 0 ? TablesOf(feed) : TablesOf(feed).Concat(DroppedAfter(feed.Database, start));
        foreach (var table in tables.Where(table => table.Id >= start.Table).OrderBy(static table => table.Id))
        {
            while (page.Cursor.Table <= table.Id)
            {
                if (page.IsFull || (page.Cursor != start && s_pageTimeout - scope.Remaining > s_pageTime))
                {
                    return null;
                }

                var from = page.Cursor.Table == table.Id ? page.Cursor.Position : ChangePosition.First;
                var changes = await TableChanges.ReadAsync(scans, scope, table, start.Window, from);
                if (changes.Error is { } error)
                {
                    return page.Cursor == start && error.Kind != GeoErrorKind.NotFound ? error : null;
                }

                await AddAsync(page, table, changes);
            }
        }

        page.Cursor = ChangeCursor.At(feed.Id, start.UpTo);
        return null;
    }

    private async Task AddAsync(ChangePageBuilder page, TableInfo table, StoredChangePage changes)
    {
        if (changes.Changes.Count < BesideChangesMin)
        {
            page.Add(table, changes);
            await Task.Yield();
            return;
        }

        // The pages of all readers take turns. Scans run on the same thread, and would time out behind a hundred pages.
        var (previous, ended) = (_lastDecoded, new TaskCompletionSource());
        _lastDecoded = ended.Task;
        try
        {
            await previous;
            await core.Host.RunBesideAsync(() =>
            {
                page.Add(table, changes);
                return page;
            });
        }
        finally
        {
            ended.SetResult();
        }
    }

    // A reader that is a little behind reads only up to the first page that others share. Otherwise it would read all changes again, and
    // many such readers would slow each other down so much that none catches up.
    private HlcTimestamp NextEnd(ChangeCursor cursor, bool withBefore)
    {
        var latest = WindowEnd();
        return _recentEnds.FirstOrDefault(
            end => end > cursor.UpTo && end < latest && _pages.Has(ChangeCursor.At(cursor.Feed, end), withBefore), latest);
    }

    // All readers of a node get the same ends, so that their cursors become equal.
    private HlcTimestamp WindowEnd()
    {
        if (TimeToNextWindow() == TimeSpan.Zero)
        {
            _window = (core.Host.ClockAgo(core.Host.ClosedTargetMs + ClosedDelayMs), core.Host.Time.GetTimestamp());
            _recentEnds.Enqueue(_window.Value.End);
            if (_recentEnds.Count > RecentEndsMax)
            {
                _recentEnds.Dequeue();
            }
        }

        return _window!.Value.End;
    }

    private TimeSpan TimeToNextWindow() =>
        _window is { } window && s_windowTime - core.Host.Time.GetElapsedTime(window.ChosenAt) is { Ticks: > 0 } left
            ? left : TimeSpan.Zero;

    private IEnumerable<TableInfo> TablesOf(Feed feed) => feed.Table != 0
        ? core.View.TableOf(feed.Table) is { } table ? [table.Info] : []
        : core.View.Tables.Values.Select(static table => table.Info)
            .Where(table => table.Database == feed.Database && !UnfinishedTables.IsName(table.Spec.Name));

    // The dropped tables whose last changes a reader does not have yet.
    private IEnumerable<TableInfo> DroppedAfter(string database, ChangeCursor cursor) => core.View.Dropped.Values
        .Where(table => table.Info.Database == database && table.Version > (cursor.Resolved?.AddMillis(-DropDelayMs) ?? cursor.UpTo))
        .Select(static table => table.Info).Where(table => DroppedTables.MayBeKept(core.View, table));

    private IEnumerable<KeySpan> SpansOf(Feed feed) => TablesOf(feed).SelectMany(TableChanges.SpansOf);

    /// <summary>The feed of a table, or of a whole database if the table is zero.</summary>
    private sealed record Feed(ulong Id, string Database, long Table);
}
