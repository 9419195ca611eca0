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

    /// <summary>Test builds only: a scan accepts the answers of its partitions although they are from different timestamps.</summary>
    public const string BugScansAtManyTimestamps = "transactions.scans-at-many-timestamps";

    /// <summary>Test builds only: a transaction reads a table at a timestamp before it has replaced its predecessor.</summary>
    public const string BugReadsBeforeFilled = "rewrites.reads-before-filled";

    private const int RoundsMax = 16;

    /// <summary>Makes the calls, without a transaction.</summary>
    public TransactionReads Ranges => transactionReads;

    /// <summary>Reads stored rows by key, at the transaction's timestamp. They are added to the transaction's reads.</summary>
    /// <remarks>With <c>isNewest</c>, the leaseholders answer, and the timestamp moves up to the newest versions.</remarks>
    public async ValueTask<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAsync(
        RequestState scope, TransactionState transaction, Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> rows,
        bool isNewest = false)
    {
        var (found, unknown, added) = (new Dictionary<Key, FoundValue>(rows.Count), default(List<Key>), 0);
        foreach (var (key, _) in rows)
        {
            added += transaction.Reads.Rows.ContainsKey(key) ? 0 : 1;
            if (transaction.Reads.Kept(key) is { } kept)
            {
                found.Add(key, kept);
            }
            else
            {
                (unknown ??= []).Add(key);
            }
        }

        if (transaction.Reads.Rows.Count + added > transaction.Limits.ReadsMax)
        {
            return (null, OpenTransactionErrors.TooMany("reads", "the transaction reads too many rows", transaction.Limits.ReadsMax));
        }

        if (unknown is not null)
        {
            unknown.Sort();
            var (stored, error) = await ReadStoredAsync(scope, transaction, [.. unknown], isNewest);
            if (stored is null)
            {
                return (null, error);
            }

            foreach (var key in unknown)
            {
                var row = found[key] = stored[key];
                transaction.Reads.AddRow(
                    key, new(rows[key].Table, rows[key].Key, row.Version) { IsExpired = transaction.Reads.NoteExpiry(row) }, row.Value);
            }
        }

        transaction.Reads.NoteUsed(found.Count == 0 ? [] : found.Values);
        return (transaction.Tables.HasExpiry ? HideExpired(scope, transaction, found) : found, null);
    }

    /// <summary>Does the same for one stored key. The table and the values of the key name the row in errors.</summary>
    public async ValueTask<(FoundValue? Found, GeoError? Error)> ReadAsync(
        RequestState scope, TransactionState transaction, Key place, string table, ImmutableArray<Datum> key)
    {
        if (transaction.Reads.TryUseKept(place))
        {
            return (transaction.Reads.Kept(place), null);
        }

        var (found, error) =
            await ReadAsync(scope, transaction, new Dictionary<Key, (string, ImmutableArray<Datum>)>(1) { [place] = (table, key) });
        return (found?[place], error);
    }

    /// <summary>
    /// Checks whether all reads are valid at a later timestamp, or also now. Returns null, or the error that ends the transaction.
    /// </summary>
    public async Task<GeoError?> RefreshAsync(
        RequestState scope, TransactionState transaction, ReadSet reads, HlcTimestamp from, HlcTimestamp to, bool isNewest)
    {
        var (changed, writer) = (default(Key?), default(OtherWriter));
        reads = isNewest ? reads : reads with { Keys = KeyClaims.Unclaimed(transaction, reads.Keys, to) };
        for (var round = 0; round < RoundsMax && !scope.IsOver; round++)
        {
            Refreshed refresh;
            if (transaction.Nearby is { } nearby)
            {
                refresh = await RefreshInPartsAsync(scope, nearby, reads, from, to, isNewest);
            }
            else
            {
                refresh = await transactionReads.RefreshAsync(scope, reads, from, to, isNewest);
            }

            if (refresh.Error is not null || refresh.Holds)
            {
                return refresh.Error;
            }

            (changed, writer) = (refresh.Changed, refresh.Writer);
            if (!refresh.MayHoldLater)
            {
                break;
            }

            await core.BackOffAsync(scope, round);
        }

        return changed is null && Outlived(reads, from) is { } table
            ? OpenTransactionErrors.Conflict($"the reads of the transaction are too old to check: {TooOldErrors.Setting(table, core.Host)}")
            : OpenTransactionErrors.RowChanged(core.View, transaction, changed, writer);
    }

    /// <summary>Moves the timestamp of a transaction up. Returns null, or the error that ends the transaction.</summary>
    public async Task<GeoError?> MoveTimestampAsync(RequestState scope, TransactionState transaction, HlcTimestamp to)
    {
        core.Host.TryObserve(to);
        if (to >= transaction.Reads.ExpiresAt)
        {
            return OpenTransactionErrors.RowExpired(core.View, transaction, transaction.Reads.FirstToExpire);
        }

        if (transaction.Reads.HasUnlisted && to > transaction.ReadAt)
        {
            return OpenTransactionErrors.RowChanged(core.View, transaction, key: null);
        }

        if (transaction is { ReadAt: { } from, Reads.NeedRefresh: true } && to > from && !PlantedBug.Is(BugMovesUnseen)
            && await RefreshAsync(scope, transaction, await AllReadsAsync(transaction), from, to, false) is { } error)
        {
            return error;
        }

        if (transaction.LocatedParents is { } parents && to > transaction.ReadAt
            && await parents.ConfirmAsync(core, scope, to) is not { Holds: true, Error: null } and var moved)
        {
            return moved.Error ?? OpenTransactionErrors.RowChanged(core.View, transaction, moved.Changed, moved.Writer);
        }

        transaction.ReadAt = to;
        return null;
    }

    /// <summary>
    /// Lets a transaction read a table that may have got its first rows after its timestamp. Returns null, or the error that ends it.
    /// <see cref="NearbyReads"/> does that for every change of a table.
    /// </summary>
    public async ValueTask<GeoError?> ReachAsync(RequestState scope, TransactionState transaction, TableDescriptor table)
    {
        if (transaction.Nearby is null && transaction.ReadAt < table.FilledAt && !PlantedBug.Is(BugReadsBeforeFilled))
        {
            return await MoveTimestampAsync(scope, transaction, table.FilledAt);
        }

        return null;
    }

    /// <summary>Does <see cref="TransactionReads.ReadRangesAsync"/> at the replicas from which a transaction reads.</summary>
    public Task<RangeReads> ReadRangesAsync(
        RequestState scope, TransactionState transaction, Key[] keys, HlcTimestamp at, Func<Key, HlcTimestamp> upTo) =>
        transaction.Nearby is { HasEnded: false } nearby
            ? nearby.ReadAsync(scope, keys, at)
            : transactionReads.ReadRangesAsync(scope, keys, at, upTo);

    /// <summary>Sends a scan to the replica from which a transaction reads.</summary>
    public Task<CallEnd> ScanRangeAsync(RequestState scope, TransactionState transaction, RangeOperation.TransactionalScan scan)
    {
        if (transaction.Nearby is { HasEnded: false } nearby)
        {
            return nearby.ScanAsync(scope, scan);
        }

        return scan.Descending ? core.AskBeforeAsync(scope, scan.Span.End, scan) : core.AskAsync(scope, scan.Span.Start, scan);
    }

    private static Dictionary<Key, FoundValue> HideExpired(
        RequestState scope, TransactionState transaction, Dictionary<Key, FoundValue> rows)
    {
        return rows.Keys.Order().ToDictionary(static key => key, key => Visible(rows[key]));

        FoundValue Visible(FoundValue found)
        {
            if (!transaction.Reads.Rows[found.Key].IsExpired)
            {
                return found;
            }

            // A step that writes removes the row as part of the transaction.
            transaction.Reads.ExpiredInStep?.TryAdd(found.Key, found);
            var table = transaction.Tables.ExpiringTableOf(found.Key)!;
            var isRemovedHere = transaction.Reads.ExpiredInStep is not null || transaction.Writes.ContainsKey(found.Key);
            return ExpiredRows.Visible(isRemovedHere ? null : scope, table, found, transaction.ReadAt!.Value);
        }
    }

    private async Task<Refreshed> RefreshInPartsAsync(
        RequestState scope, NearbyReads nearby, ReadSet reads, HlcTimestamp from, HlcTimestamp to, bool isNewest)
    {
        var parts = (await nearby.DivideAsync(reads, from)).FindAll(part => part.From <= to);
        var answers =
            await scope.InParallelAsync(parts, (fork, part) => transactionReads.RefreshAsync(fork, part.Reads, part.From, to, isNewest));
        return answers.Aggregate(new Refreshed(Holds: true, MayHoldLater: true, Error: null), static (all, one) => all.And(one));
    }

    // Only SQL reads more rows than a client may, and nothing else uses its transaction meanwhile.
    private Task<ReadSet> AllReadsAsync(TransactionState transaction) => transaction.Reads.Rows.Count > GeoLimits.TransactionReadsMax
        ? core.Host.ScanBesideAsync(transaction.Reads.ToRefresh)
        : Task.FromResult(transaction.Reads.ToRefresh());

    // Returns a table that was read at a timestamp whose versions it need not keep any more.
    private TableDescriptor? Outlived(ReadSet reads, HlcTimestamp at) => reads.Keys.Concat(reads.Spans.Select(static span => span.Start))
        .Select(key => core.View.TableOf(TableKeys.TableOf(key.Span))?.Info)
        .FirstOrDefault(table =>
            table is not null && at.AddMillis(VersionRetention.OfTable(table, core.Host.VersionRetentionMs)) < core.Host.Clock);

    /// <summary>Reads stored rows at the transaction's timestamp, without adding them to its reads.</summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadStoredAsync(
        RequestState scope, TransactionState transaction, Key[] keys, bool isNewest = false)
    {
        for (var round = 0; round < RoundsMax && !scope.IsOver; round++)
        {
            var at = transaction.ReadAt ?? HlcTimestamp.Later(core.TimeToRead(keys), scope.Whole.Session);
            var reading = isNewest
                ? transactionReads.ReadRangesAsync(scope, keys, at, static _ => HlcTimestamp.Max)
                : ReadRangesAsync(scope, transaction, keys, at, transaction.FirstReads.IgnoredAbove);
            var read = await reading;
            if (read.Error is { } unread)
            {
                return (null, unread);
            }

            read.Ranges.ForEach(range => transaction.FirstReads.Add(range.Held, range.Clock));
            for (var i = 0; i < keys.Length; i++)
            {
                transaction.FirstReads.Add(keys[i], read.Clocks[i]);
            }

            var later = read.ReadAt.Max();
            if (await MoveTimestampAsync(scope, transaction, later) is { } error)
            {
                return (null, error);
            }

            // A range that answered at an earlier timestamp is asked again: its answer may not be valid at the later one.
            if (Array.TrueForAll(read.ReadAt, readAt => readAt == later))
            {
                return (read.Found, null);
            }
        }

        return (null, GatewayServices.Deadline("the rows that the transaction reads kept changing until its deadline"));
    }
}
