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

    /// <summary>Test builds only: a window is read although a draft may have committed rows in it without their tables.</summary>
    public const string BugIgnoresDrafts = "drafts.feed-ignores-announcement";

    /// <summary>Test builds only: a window is read while the commit of a draft with a timestamp in it is still on its way.</summary>
    public const string BugMissesCommits = "drafts.feed-misses-commit";

    // A closed timestamp needs this long to be published and to cross an ocean.
    private const long ClosedDelayMs = 250;

    // A version from another node may be ahead of this node's clock, but not by this much.
    private const long AheadMsMax = 60_000;

    // Fewer changes are decoded sooner than another thread wakes up.
    private const int BesideChangesMin = 32;

    // The ends of more windows than those whose pages are still shared.
    private const int RecentEndsMax = 16;
    private static readonly TimeSpan s_windowTime = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_pageTimeout = TimeSpan.FromSeconds(10);

    // A page that has advanced ends after this time, so that its reader gets an answer while a large table is searched.
    private static readonly TimeSpan s_pageTime = TimeSpan.FromMilliseconds(500);
    private static readonly GeoError s_badCursor = new(
        GeoErrorKind.Invalid, "bad-cursor",
        "the cursor is damaged, or belongs to the feed of another table, database or cluster; a table that was dropped and created again "
        + "has another feed, and so has a cluster that was installed again", "cursor");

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
        if (given is { } other && !feed.IsNamedIn(core.Host, other))
        {
            if (await core.RefreshSystemAsync(scope) is { } late)
            {
                return scope.Fail<ChangePage>(late);
            }

            (feed, error) = await FindAsync(scope, request, given);
            if (feed is null)
            {
                return scope.Fail<ChangePage>(error!);
            }
        }

        if (await CheckAsync(scope, feed, given) is { } foreign)
        {
            return scope.Fail<ChangePage>(foreign);
        }

        var cursor = given!.Value with { Feed = feed.IdOn(core.Host) };
        if (IsFarAhead(cursor.UpTo))
        {
            return scope.Fail<ChangePage>(new(
                GeoErrorKind.TooFresh, "cursor-ahead", $"the cursor is ahead of this node's clock, which is at {core.Host.Clock}", "cursor",
                RetryAfterMs: 1_000));
        }

        var content = new PageContent(request.WithBefore, request.WithDrops);
        var page = _pages.Get(cursor, content, () => ReadPageAsync(feed, cursor, content));
        try
        {
            return (await page.WaitAsync(scope.IsOver ? TimeSpan.Zero : scope.Remaining, core.Host.Time, scope.Cancellation)).Result;
        }
        catch (Exception over) when (over is TimeoutException or OperationCanceledException)
        {
            return scope.Fail<ChangePage>(GatewayServices.Deadline("the changes were not read in time; continue with the same cursor"));
        }
    }

    private async ValueTask<(ChangeSource? Feed, GeoError? Error)> FindAsync(
        RequestState scope, ChangeRequest request, ChangeCursor? cursor)
    {
        var (database, error) = await catalog.DatabaseAsync(scope, request.Database);
        var all = database is null ? null : new ChangeSource(database, 0, request.WithDrops);
        if (all is null || request.Table is not { } name)
        {
            return (all, error);
        }

        // A dropped table has no name any more.
        if (cursor is { } reader
            && all.DroppedAfter(core.Host, reader).Select(static one => one.Table.Identity)
                .Concat(all.MissedBy(core.Host, reader).Select(static one => one.Table))
                .Select(table => all with { Table = table }).FirstOrDefault(feed => feed.IsNamedIn(core.Host, reader)) is { } dropped)
        {
            return (dropped, null);
        }

        (var found, error) = await catalog.TableAsync(scope, new(request.Database, name));
        return (found is null ? null : all with { Table = found.Info.Identity }, error);
    }

    private async ValueTask<GeoError?> CheckAsync(RequestState scope, ChangeSource feed, ChangeCursor? given)
    {
        if (given is not { } cursor || !feed.IsNamedIn(core.Host, cursor))
        {
            return s_badCursor;
        }

        if (!feed.IsUnboundIn(core.Host, cursor))
        {
            return null;
        }

        return await catalog.CheckUnboundAsync(scope, feed.Database.Spec.Name, cursor.UpTo, s_badCursor);
    }

    // The first page has no changes, only the cursor.
    private async Task<GeoResult<ChangePage>> BeginAsync(RequestState scope, ChangeSource feed, ChangeStart start)
    {
        HlcTimestamp at;
        GeoError? error = null;
        if (start is ChangeStart.Since since)
        {
            at = since.Timestamp;
        }
        else
        {
            (at, error) = await LatestAsync(scope, feed);
        }

        if (error is null && IsFarAhead(at))
        {
            error = FutureTimestamps.OfRead(core.Host, at, "start");
        }

        var cursor = ChangeCursor.At(feed.IdOn(core.Host), at);
        error ??= start is ChangeStart.Since ? feed.CheckMissed(core.Host, cursor) : null;
        if (error is null && at <= core.Host.Clock)
        {
            error = await scans.CloseAsync(scope, SpansOf(feed), at);
        }

        if (error is { } failed)
        {
            SetSubjects(scope, feed, cursor);
            return scope.Fail<ChangePage>(failed);
        }

        // An unbound cursor whose window ends before the database existed would be taken for one of an earlier installation.
        if (start is ChangeStart.Since && feed.IsUnboundIn(core.Host, cursor))
        {
            cursor = cursor with { UpTo = HlcTimestamp.Later(at, feed.Database.Version) };
        }

        var page = new ChangePageBuilder(start == ChangeStart.Rows ? cursor with { Resolved = null } : cursor, default);
        return scope.Ok(page.End(), $"at;ts={at}", at);
    }

    // An error about collected versions names one of these tables.
    private void SetSubjects(RequestState scope, ChangeSource feed, ChangeCursor cursor)
    {
        foreach (var table in feed.TablesInUse(core.View).Concat(feed.DroppedAfter(core.Host, cursor).Select(static one => one.Table)))
        {
            scope.Whole.SetSubject(table);
        }
    }

    private bool IsFarAhead(HlcTimestamp at) => at.WallMillis - core.Host.Clock.WallMillis > AheadMsMax;

    // A timestamp at or above every acknowledged write.
    private async Task<(HlcTimestamp At, GeoError? Error)> LatestAsync(RequestState scope, ChangeSource feed)
    {
        if (await core.RefreshSystemAsync(scope) is { } late)
        {
            return (core.Host.Clock, late);
        }

        foreach (var table in feed.TablesInUse(core.View))
        {
            scope.AddTable(table);
        }

        return await SpansByRange.LatestAsync(core, scope, SpansOf(feed));
    }

    // The page may serve several readers, so it has neither the deadline nor the cancellation of the first.
    private async Task<SharedPage> ReadPageAsync(ChangeSource feed, ChangeCursor cursor, PageContent content)
    {
        if (cursor.IsBetweenWindows ? WindowEnd() <= cursor.UpTo : cursor.UpTo > core.Host.Clock)
        {
            var pause = cursor.IsBetweenWindows ? TimeToNextWindow() : s_windowTime;
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(pause.TotalMilliseconds)), core.Host.Time);
        }

        var scope = core.Host.NewRequest(s_pageTimeout);
        var page = new ChangePageBuilder(
            cursor.IsBetweenWindows && WindowEnd() > cursor.UpTo ? cursor with { UpTo = NextEnd(cursor, content) } : cursor,
            content);
        var at = page.Cursor.UpTo;
        var isDue = !page.Cursor.IsBetweenWindows && at <= core.Host.Clock;
        GeoError? error = null;
        if (isDue)
        {
            error = await AwaitCatalogAsync(scope, feed, at) ?? await AwaitDraftsAsync(scope, feed);
        }

        if (isDue && error is null)
        {
            at = cursor.IsBetweenWindows ? feed.EndOfWindow(core.Host, page.Cursor) : at;
            page.Cursor = page.Cursor with { UpTo = at };
            error = await FillAsync(scope, feed, page);
        }

        if (error is { Kind: GeoErrorKind.TooOld })
        {
            // The reader learns of the oldest timestamp from which the whole feed can be read.
            var from = feed.MissedBy(core.Host, cursor).Select(static one => one.End).Append(cursor.Resolved ?? at).Max();
            if (await scans.CloseAsync(scope, SpansOf(feed), from) is { Kind: GeoErrorKind.TooOld } all)
            {
                error = all;
            }

            SetSubjects(scope, feed, cursor);
        }

        return error is null
            ? new(scope.Ok(page.End(), $"at;ts={at}", at, Math.Max(0, core.Host.Clock.WallMillis - at.WallMillis)), page.Cursor != cursor)
            : new(scope.Fail<ChangePage>(error), HasAdvanced: false);
    }

    // A row is written above the version of the record of its table and partition. So a catalog that is complete up to the end of a window
    // has every table, partition and column that has a change in the window.
    private async ValueTask<GeoError?> AwaitCatalogAsync(RequestState scope, ChangeSource feed, HlcTimestamp at)
    {
        if (core.Host.LocalReplica(SystemKeys.RangeId)?.Resolved >= at || PlantedBug.Is(BugOldCatalog))
        {
            return null;
        }

        return await core.RefreshSystemAsync(scope) ?? await CloseDraftsAsync(scope, feed.Database.Spec.Name, at);
    }

    // The commit of a draft may have a timestamp in the window, and not be applied yet. A read of its record waits for that, or makes it
    // take a later timestamp.
    private async ValueTask<GeoError?> CloseDraftsAsync(RequestState scope, string database, HlcTimestamp at)
    {
        // A draft whose record is newer has not ended within the window.
        DraftRecord[] drafts = [.. core.View.Drafts.Values.Where(draft => draft.Database == database && draft.Version <= at)];
        if (drafts.Length == 0 || PlantedBug.Is(BugMissesCommits))
        {
            return null;
        }

        ImmutableArray<Key> keys = [.. drafts.Select(static draft => SystemKeys.Draft(draft.Id))];
        var end = await core.AskAsync(scope, keys[0], new RangeOperation.Get(keys, at));
        if (end.Outcome is not RangeOutcome.Found found)
        {
            return end.Error ?? CatalogReader.Unexpected(end.Outcome);
        }

        var areUnchanged = drafts.Zip(found.Values, static (draft, then) => then.Value is not null && then.Version == draft.Version)
            .All(static isSame => isSame);
        if (areUnchanged)
        {
            return null;
        }

        return await core.RefreshSystemAsync(scope);
    }

    // Only the rows of a draft are older than the records of their tables.
    private ValueTask<GeoError?> AwaitDraftsAsync(RequestState scope, ChangeSource feed) =>
        PlantedBug.Is(BugIgnoresDrafts) ? default : TableWait.AwaitPublicationAsync(core, scope, feed.Database.Spec.Name);

    private async Task<GeoError?> FillAsync(RequestState scope, ChangeSource feed, ChangePageBuilder page)
    {
        var start = page.Cursor;
        var tables = feed.TablesFor(core.Host, start);
        if (feed.CheckMissed(core.Host, start) is { } missed)
        {
            return missed;
        }

        foreach (var (table, droppedAt) in tables)
        {
            var isDropped = droppedAt > start.Resolved && droppedAt <= start.UpTo;
            var end = isDropped && feed.EndsAtDrops ? droppedAt!.Value.AddMillis(RemovedTable.DropDelayMs) : start.UpTo;
            if (end > core.Host.Clock)
            {
                await Task.Delay(s_windowTime, core.Host.Time);
                return null;
            }

            var (stored, removed) = ChangeSource.InWindow(core.Host, table, start);
            if (stored is null)
            {
                return removed;
            }

            while (page.Cursor.Table <= table.Identity)
            {
                if (page.IsFull || (page.Cursor != start && s_pageTimeout - scope.Remaining > s_pageTime))
                {
                    return null;
                }

                var (row, version) = page.Cursor.Table == table.Identity ? page.Cursor.Position : ChangePosition.First;
                var from = new ChangePosition(row, HlcTimestamp.Earlier(version, end));
                var reading = stored.Replaced is { } former
                    ? TableChanges.ReadReplacementAsync(scans, scope, (former, stored.Table), start.UpTo, from)
                    : TableChanges.ReadAsync(scans, scope, stored.Table, new(start.Resolved, end), from);
                var changes = await reading;
                if ((changes.Error ?? CheckRegionsKnown(stored.Replaced is null ? stored.Table : null, changes)) is { } error)
                {
                    return page.Cursor == start && error.Kind != GeoErrorKind.NotFound ? error : null;
                }

                await AddAsync(page, stored, changes);
            }

            if (isDropped)
            {
                page.AddDrop(table, droppedAt!.Value);
            }
        }

        page.Cursor = ChangeCursor.At(start.Feed, start.UpTo);
        return null;
    }

    private GeoError? CheckRegionsKnown(TableDescriptor? table, StoredChangePage page) =>
        table?.Partitions.Length > 1 && page.Changes.SelectMany(static change => new[] { change.After, change.Before }).OfType<FoundValue>()
            .Any(row => PastTables.OfRow(table, row.Key, row.Version) is null)
            ? PastReads.TooOld(table, PastTables.KnownFrom(core.View.TableOf(table.Id) ?? new(table, core.Host.Clock)))
            : null;

    private async Task AddAsync(ChangePageBuilder page, WindowTables table, StoredChangePage changes)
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
    private HlcTimestamp NextEnd(ChangeCursor cursor, PageContent content)
    {
        var latest = WindowEnd();
        return _recentEnds.FirstOrDefault(
            end => end > cursor.UpTo && end < latest && _pages.Has(ChangeCursor.At(cursor.Feed, end), content), latest);
    }

    // All readers of a node get the same ends, so that their cursors become equal.
    private HlcTimestamp WindowEnd()
    {
        if (TimeToNextWindow() == TimeSpan.Zero)
        {
            // On a node that has just started, the past may be computed from a wall clock that is far ahead.
            var end = core.Host.ClockAgo(core.Host.ClosedTargetMs + ClosedDelayMs);
            _window = (HlcTimestamp.Earlier(end, core.Host.Clock), core.Host.Time.GetTimestamp());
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

    private IEnumerable<KeySpan> SpansOf(ChangeSource feed) => feed.TablesInUse(core.View).SelectMany(TableChanges.SpansOf);
}
