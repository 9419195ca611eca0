namespace OrleansGeo.Localities;

/// <summary>
/// Reads for open transactions. All reads of a transaction are valid at one timestamp. It moves up when a range is asked about rows for the
/// first time and has newer versions of them in its log. The earlier reads are then refreshed to the later timestamp. If one of them is no
/// longer valid, the transaction ends.
/// <para>
/// Versions that enter a log after the range was first read are ignored: they are above the clock of the leader, which comes with the
/// answer. So a transaction that continues to read in known ranges is never disturbed. Intents that a range had at that time are different:
/// they may have been committed and acknowledged before, at the time of a clock that the range does not know. So a range returns the part
/// in which it had no intents, and a read elsewhere counts as a first read.
/// </para>
/// </summary>
internal sealed class OpenReads(GatewayServices core, TransactionReads transactionReads)
{
    /// <summary>Test builds only: earlier reads are not checked again when the transaction's timestamp moves up.</summary>
    public const string BugMovesUnseen = "transactions.moves-unseen";

    private const int RoundsMax = 16;

    /// <summary>Reads stored rows by key, at the transaction's timestamp. They are added to the transaction's reads.</summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAsync(
        RequestState scope, OpenTransaction transaction, IReadOnlyDictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows)
    {
        if (transaction.Rows.Count + rows.Keys.Count(key => !transaction.Rows.ContainsKey(key)) > GeoLimits.TransactionReadsMax)
        {
            return (null, OpenTransactionErrors.TooMany("reads", "the transaction reads too many rows", GeoLimits.TransactionReadsMax));
        }

        Key[] keys = [.. rows.Keys.Order()];
        for (var round = 0; round < RoundsMax && !scope.IsOver && keys.Length > 0; round++)
        {
            var at = transaction.ReadAt ?? HlcTimestamp.Later(core.TimeToRead(keys), scope.Session);
            var read = await transactionReads.ReadRangesAsync(scope, keys, at, transaction.IgnoredAbove);
            if (read.Error is { } unread)
            {
                return (null, unread);
            }

            read.Ranges.ForEach(range => transaction.NoteRead(range.Held, range.Clock));
            for (var i = 0; i < keys.Length; i++)
            {
                transaction.NoteRead(keys[i], read.Clocks[i]);
            }

            var later = read.ReadAt.Max();
            if (await MoveTimestampAsync(scope, transaction, later) is { } error)
            {
                return (null, error);
            }

            // A range that answered at an earlier timestamp is asked again: its answer may not be valid at the later one.
            if (Array.TrueForAll(read.ReadAt, readAt => readAt == later))
            {
                foreach (var (key, found) in read.Found)
                {
                    var isExpired = NoteExpiry(transaction, found);
                    transaction.AddRow(key, new(rows[key].Table, rows[key].Key, found.Version) { IsExpired = isExpired });
                }

                return (transaction.Tables.HasExpiry ? keys.ToDictionary(key => key, key => Visible(read.Found[key])) : read.Found, null);
            }
        }

        return keys.Length == 0
            ? ([], null)
            : (null, GatewayServices.Deadline("the rows that the transaction reads kept changing until its deadline"));

        FoundValue Visible(FoundValue found)
        {
            if (!transaction.Rows[found.Key].IsExpired)
            {
                return found;
            }

            // A step that writes removes the row as part of the transaction.
            transaction.ExpiredInStep?.TryAdd(found.Key, found);
            var table = transaction.Tables.ExpiringTableOf(found.Key)!;
            var isRemovedHere = transaction.ExpiredInStep is not null || transaction.Writes.ContainsKey(found.Key);
            return ExpiredRows.Visible(isRemovedHere ? null : scope, table, found, transaction.ReadAt!.Value);
        }
    }

    /// <summary>Fills a page with the rows of a span as the transaction sees them. The span is added to the transaction's reads.</summary>
    public async Task<(KeySpan? Left, GeoError? Error)> ScanAsync(
        RequestState scope, OpenTransaction transaction, ScanPageBuilder page, KeySpan span)
    {
        // The transaction depends only on the life of rows that it sees. One of them may have expired while other partitions were read.
        Key? expired = null;
        page.OnTaken = transaction.Tables.HasExpiry
            ? row => expired = !transaction.Writes.ContainsKey(row.Key) && NoteExpiry(transaction, row) ? row.Key : expired : null;
        KeySpan? rest = span;
        while (rest is { IsEmpty: false } todo && !page.IsFull && expired is null && !RowRemoval.IsBatchFull(scope))
        {
            // A replica of this node answers at once. Without a pause, all rounds would be one piece of work.
            if (todo != span)
            {
                await Task.Yield();
            }

            // Read one partition after the other: each answer may move the transaction's timestamp up, which refreshes the earlier reads.
            var parts = new List<(ImmutableArray<FoundValue> Rows, KeySpan? Resume)>();
            foreach (var place in page.PlacesOf(todo))
            {
                var (found, resume, error) = await ScanRangeAsync(scope, transaction, page, place);
                if (error is not null)
                {
                    return (rest, error);
                }

                parts.Add((found, resume));
            }

            var (rows, left) = page.Partitions.IsEmpty
                ? parts[0]
                : page.Merge(parts.Select((part, i) => (page.Partitions[i], part.Rows, part.Resume)), todo);
            var behind = page.ToLookUp(rows);
            var (there, unread) = await ReadAsync(
                scope, transaction, behind.ToDictionary(row => row.Key, row => (page.Table.Spec.Name, row.Value)));
            if (there is null)
            {
                return (rest, unread);
            }

            rest = page.Take(rows, left, todo, behind.Keys.ToDictionary(key => key, key => transaction.Seen(there[key])));
        }

        return (rest, expired is null ? null : OpenTransactionErrors.RowExpired(core.View, transaction, expired));
    }

    private async Task<(ImmutableArray<FoundValue> Rows, KeySpan? Resume, GeoError? Error)> ScanRangeAsync(
        RequestState scope, OpenTransaction transaction, ScanPageBuilder page, KeySpan todo)
    {
        var (hasGrown, hasMoved) = (false, false);
        while (true)
        {
            if (transaction.Spans.Count >= GeoLimits.TransactionReadsMax)
            {
                var tooMany = OpenTransactionErrors.TooMany("scan", "the transaction scans too many spans", GeoLimits.TransactionReadsMax);
                return ([], todo, tooMany);
            }

            var at = transaction.ReadAt ?? HlcTimestamp.Later(core.Host.Clock, scope.Session);
            var range = core.Router.Find(core.View, page.Descending ? todo.End : todo.Start, before: page.Descending);
            var upTo = range is null || hasGrown ? HlcTimestamp.Max : transaction.IgnoredAbove(range.Span.Intersect(todo));
            var scan = new RangeOperation.TransactionalScan(todo, at, upTo, page.Descending, page.RowsWanted, page.BytesWanted);
            var end = page.Descending ? await core.AskBeforeAsync(scope, todo.End, scan) : await core.AskAsync(scope, todo.Start, scan);
            if (end.Outcome is RangeOutcome.Moved && !scope.IsOver)
            {
                continue;
            }

            if (end.Outcome is not RangeOutcome.TransactionalRows read)
            {
                return ([], todo, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }

            var (rows, resume) = page.UpToRemovalLimit(scope, (read.Rows, read.Resume), todo, read.ReadAt);
            var covered = resume is not { } left ? todo
                : page.Descending ? new(left.End, todo.End)
                : new KeySpan(todo.Start, left.Start);
            if (upTo != HlcTimestamp.Max && !range!.Span.Contains(covered) && !PlantedBug.Is("merges.scan-ignores-new-keys"))
            {
                // The range was merged. Later versions may be ignored only for the keys that it had before.
                hasGrown = true;
                continue;
            }

            var missed = hasMoved ? HlcTimestamp.Zero : ExpiredRows.FindMissedExpiry(scope, read, upTo);
            if (await MoveTimestampAsync(scope, transaction, HlcTimestamp.Later(read.ReadAt, missed)) is { } error)
            {
                return ([], todo, error);
            }

            if (missed > HlcTimestamp.Zero)
            {
                hasMoved = true;
                continue;
            }

            transaction.NoteRead(read.Held, read.Clock);
            transaction.AddSpan(covered);
            return (transaction.Overlay(page.WithoutExpired(scope, rows, read.ReadAt), covered, page.Descending), resume, null);
        }
    }

    /// <summary>
    /// Checks whether all reads are valid at a later timestamp, or also now. Returns null, or the error that ends the transaction.
    /// </summary>
    public async Task<GeoError?> RefreshAsync(
        RequestState scope, OpenTransaction transaction, ReadSet reads, HlcTimestamp from, HlcTimestamp to, bool isNewest)
    {
        Key? changed = null;
        for (var round = 0; round < RoundsMax && !scope.IsOver; round++)
        {
            var refresh = await transactionReads.RefreshAsync(scope, reads, from, to, isNewest);
            if (refresh.Error is not null || refresh.Holds)
            {
                return refresh.Error;
            }

            changed = refresh.Changed;
            if (!refresh.MayHoldLater)
            {
                break;
            }

            await core.BackOffAsync(scope, round);
        }

        return changed is null && Outlived(reads, from) is { } table
            ? OpenTransactionErrors.Conflict($"the reads of the transaction are too old to check: {TooOldErrors.Setting(table, core.Host)}")
            : OpenTransactionErrors.RowChanged(core.View, transaction, changed);
    }

    // Returns a table that was read at a timestamp whose versions it need not keep any more.
    private TableInfo? Outlived(ReadSet reads, HlcTimestamp at) => reads.Keys.Concat(reads.Spans.Select(static span => span.Start))
        .Select(key => core.View.TableOf(TableKeys.TableOf(key.Span))?.Info)
        .FirstOrDefault(table =>
            table is not null && at.AddMillis(VersionRetention.OfTable(table, core.Host.VersionRetentionMs)) < core.Host.Clock);

    // Returns true if a row is expired. Otherwise the transaction now depends on the row being alive.
    private static bool NoteExpiry(OpenTransaction transaction, FoundValue found)
    {
        var expiresAt = transaction.Tables.HasExpiry ? ExpiredRows.ExpiresAt(transaction.Tables, found) : HlcTimestamp.Max;
        if (expiresAt <= transaction.ReadAt)
        {
            return true;
        }

        transaction.NoteExpiry(found.Key, expiresAt);
        return false;
    }

    private async Task<GeoError?> MoveTimestampAsync(RequestState scope, OpenTransaction transaction, HlcTimestamp to)
    {
        core.Host.TryObserve(to);
        if (to >= transaction.ExpiresAt)
        {
            return OpenTransactionErrors.RowExpired(core.View, transaction, transaction.FirstToExpire);
        }

        if (transaction.ReadAt is { } from && to > from && !PlantedBug.Is(BugMovesUnseen)
            && await RefreshAsync(
                scope, transaction, new([.. transaction.Rows.Keys.Order()], [.. transaction.Spans], null), from, to, false) is { } error)
        {
            return error;
        }

        transaction.ReadAt = to;
        return null;
    }
}
