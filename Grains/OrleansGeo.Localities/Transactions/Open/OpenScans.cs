namespace OrleansGeo.Localities;

/// <summary>
/// Scans for open transactions, at the timestamp that <see cref="OpenReads"/> explains. All partitions of all scans are asked at once. If
/// one answers at a later timestamp than another, the transaction moves up, and the other is asked again.
/// <para>
/// An entry of a unique index that leads to a row is not among the reads, because the row is. While it is unchanged it has the value, and
/// so no other row does. This saves the refreshes of the entry, also the one before the commit.
/// </para>
/// </summary>
internal sealed class OpenScans(GatewayServices core, OpenReads reads)
{
    /// <summary>Test builds only: the row behind a unique entry counts although it has lost the value at a later timestamp.</summary>
    public const string BugTrustsEntry = "transactions.trusts-unique-entry";

    private const int OwnWritesMax = 1_024;

    /// <summary>Runs before the rows behind index entries are read, and may lock them. It returns null, or an error.</summary>
    public Func<Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>, Task<GeoError?>>? BeforeLookUp { get; init; }

    /// <summary>
    /// Fills pages with the rows of their spans as the transaction sees them, and adds what it has read to the transaction's reads.
    /// Returns the part of each span that is left.
    /// </summary>
    public async Task<(KeySpan?[] Left, GeoError? Error)> ScanAsync(
        RequestState scope, OpenTransaction transaction, IReadOnlyList<(ScanPageBuilder Page, KeySpan Span)> scans)
    {
        // The transaction depends only on the life of rows that it sees. One of them may have expired while other partitions were read.
        Key? expired = null;
        foreach (var (page, _) in transaction.Tables.HasExpiry ? scans : [])
        {
            page.OnTaken = row => expired = !transaction.Writes.ContainsKey(row.Key) && transaction.NoteExpiry(row) ? row.Key : expired;
        }

        KeySpan?[] left = [.. scans.Select(static scan => scan.Page.PlacesOf(scan.Span).Any() ? scan.Span : default(KeySpan?))];
        for (var round = 0; expired is null && !RowRemoval.IsBatchFull(scope); round++)
        {
            int[] open = [.. Enumerable.Range(0, left.Length).Where(i => left[i] is { IsEmpty: false } && !scans[i].Page.IsFull)];
            if (open.Length == 0)
            {
                break;
            }

            // A replica of this node answers at once. Without a pause, all rounds would be one piece of work.
            if (round > 0)
            {
                await Task.Yield();
            }

            var (rest, error) = await FillAsync(scope, transaction, Array.ConvertAll(open, i => (scans[i].Page, left[i]!.Value)));
            if (rest is null)
            {
                return (left, error);
            }

            foreach (var (i, span) in open.Zip(rest))
            {
                left[i] = span;
            }
        }

        return (left, expired is null ? null : OpenTransactionErrors.RowExpired(core.View, transaction, expired));
    }

    // Reads the next range of each scan, in each of its partitions.
    private async Task<(KeySpan?[]? Left, GeoError? Error)> FillAsync(
        RequestState scope, OpenTransaction transaction, (ScanPageBuilder Page, KeySpan Span)[] scans)
    {
        var rowsMax = Math.Max(1, GeoLimits.PageRowsMax / scans.Length);
        var places =
            Array.ConvertAll(scans, scan => scan.Page.PlacesOf(scan.Span).Select(one => new Place(scan.Page, one, rowsMax)).ToArray());
        if (await ReadPlacesAsync(scope, transaction, [.. places.SelectMany(static all => all)]) is { } failed)
        {
            return (null, failed);
        }

        var answers = scans.Zip(places, static (scan, parts) => scan.Page.Partitions.IsEmpty ? (parts[0].Rows, parts[0].Resume)
            : scan.Page.Merge(parts.Select((part, i) => (scan.Page.Partitions[i], part.Rows, part.Resume)), scan.Span)).ToArray();
        var behind = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        foreach (var ((page, _), (rows, _)) in scans.Zip(answers))
        {
            foreach (var (place, key) in page.ToLookUp(rows))
            {
                behind[place] = (page.Table.Spec.Name, key);
            }
        }

        if (BeforeLookUp is not null && await BeforeLookUp(behind) is { } refused)
        {
            return (null, refused);
        }

        var (there, unread) = await reads.ReadAsync(scope, transaction, behind);
        if ((unread ?? ConfirmEntries(transaction, places.SelectMany(static all => all), there!)) is { } error)
        {
            return (null, error);
        }

        var seen = there!.ToDictionary(static row => row.Key, row => transaction.Seen(row.Value));
        return ([.. scans.Zip(answers, (scan, answer) => scan.Page.Take(answer.Rows, answer.Resume, scan.Span, seen))], null);
    }

    // At the timestamp of its entry, a row lacks the value only if the transaction has not read it there: it was locked or assumed.
    private GeoError? ConfirmEntries(OpenTransaction transaction, IEnumerable<Place> places, Dictionary<Key, FoundValue> rows)
    {
        foreach (var place in places)
        {
            if (place.UniqueRow is not { } key || PlantedBug.Is(BugTrustsEntry)
                || (rows.TryGetValue(key, out var row) && place.Page.HasEntry(row, place.Rows[0].Key)))
            {
                continue;
            }

            if (place.Answer.ReadAt != transaction.ReadAt)
            {
                return OpenTransactionErrors.RowChanged(core.View, transaction, key);
            }

            transaction.AddSpan(place.Covered, place.Rows.Length);
        }

        return null;
    }

    // Each round completes at least the place with the latest answer, or moves past the expiry of its rows once.
    private async Task<GeoError?> ReadPlacesAsync(RequestState scope, OpenTransaction transaction, List<Place> open)
    {
        while (open.Count > 0)
        {
            if (transaction.Scans + open.Count > transaction.Limits.ReadsMax)
            {
                return OpenTransactionErrors.TooMany("scan", "the transaction scans too many spans", transaction.Limits.ReadsMax);
            }

            var at = transaction.ReadAt ?? open.Select(static place => place.Page.ReadableFrom).Append(scope.Session)
                .Append(core.TimeToRead(open.Select(static place => place.Span.Start))).Max();
            var errors = await scope.InParallelAsync(open, (part, place) => AskAsync(part, transaction, place, at));
            if ((Array.Find(errors, static error => error is not null) ?? await reads.MoveTimestampAsync(
                    scope, transaction, open.Max(static place => HlcTimestamp.Later(place.Answer.ReadAt, place.Missed)))) is { } error)
            {
                return error;
            }

            open.RemoveAll(place => TryAccept(scope, transaction, place));
        }

        return null;
    }

    private async Task<GeoError?> AskAsync(RequestState scope, OpenTransaction transaction, Place place, HlcTimestamp at)
    {
        var (page, todo, hasGrown) = (place.Page, place.Span, false);
        while (true)
        {
            var range = core.Router.Find(core.View, page.Descending ? todo.End : todo.Start, before: page.Descending);
            var upTo = range is null || hasGrown ? HlcTimestamp.Max : transaction.IgnoredAbove(range.Span.Intersect(todo));

            // The transaction may have deleted the first rows.
            var rows = Math.Min(place.RowsWanted + Math.Min(transaction.Writes.CountIn(todo), OwnWritesMax), GeoLimits.PageRowsMax);
            var scan = new RangeOperation.TransactionalScan(todo, at, upTo, page.Descending, rows, page.BytesWanted);
            var end = page.Descending ? await core.AskBeforeAsync(scope, todo.End, scan) : await core.AskAsync(scope, todo.Start, scan);
            if (end.Outcome is RangeOutcome.Moved && !scope.IsOver)
            {
                continue;
            }

            if (end.Outcome is not RangeOutcome.TransactionalRows read)
            {
                return end.Error ?? CatalogReader.Unexpected(end.Outcome);
            }

            (place.Rows, place.Resume) = page.UpToRemovalLimit(scope, (read.Rows, read.Resume), todo, read.ReadAt);
            if (upTo != HlcTimestamp.Max && !range!.Span.Contains(place.Covered) && !PlantedBug.Is("merges.scan-ignores-new-keys"))
            {
                // The range was merged. Later versions may be ignored only for the keys that it had before.
                hasGrown = true;
                continue;
            }

            (place.Answer, place.Missed) = (read, place.HasMoved ? HlcTimestamp.Zero : ExpiredRows.FindMissedExpiry(scope, read, upTo));
            return null;
        }
    }

    private static bool TryAccept(RequestState scope, OpenTransaction transaction, Place place)
    {
        var read = place.Answer;
        if (place.Missed > HlcTimestamp.Zero)
        {
            place.HasMoved = true;
            return false;
        }

        transaction.NoteRead(read.Held, read.Clock);
        if (read.ReadAt != transaction.ReadAt && !PlantedBug.Is(OpenReads.BugScansAtManyTimestamps))
        {
            return false;
        }

        if (transaction.Writes.BoundAfter(place.Covered, OwnWritesMax, place.Page.Descending) is { } bound)
        {
            place.EndAt(bound);
        }

        if (place is { Rows.Length: 1, Page: { IsOfOneRow: true, Table.Spec.Expiry: null } }
            && transaction.Writes.CountIn(place.Covered) == 0 && place.Page.ToLookUp(place.Rows) is { Count: 1 } behind)
        {
            place.UniqueRow = behind.Keys.First();
            return true;
        }

        transaction.AddSpan(place.Covered, place.Rows.Length);
        place.Rows = transaction.Overlay(place.Page.WithoutExpired(scope, place.Rows, read.ReadAt), place.Covered, place.Page.Descending);
        return true;
    }

    // The stored span of a scan in one partition, and the latest answer about it.
    private sealed class Place(ScanPageBuilder page, KeySpan span, int rowsMax)
    {
        public ScanPageBuilder Page => page;

        public KeySpan Span => span;

        public int RowsWanted => Math.Min(page.RowsWanted, rowsMax);

        public RangeOutcome.TransactionalRows Answer { get; set; } = null!;

        public ImmutableArray<FoundValue> Rows { get; set; }

        public KeySpan? Resume { get; set; }

        // See ExpiredRows.FindMissedExpiry.
        public HlcTimestamp Missed { get; set; }

        public bool HasMoved { get; set; }

        // The row that stands for the span among the reads, once it is confirmed.
        public Key? UniqueRow { get; set; }

        public KeySpan Covered => Resume is not { } left ? span : page.Descending ? new(left.End, span.End) : new(span.Start, left.Start);

        // Each page is merged with the transaction's own writes, so it must not cover all of these.
        public void EndAt(Key bound)
        {
            Resume = page.Descending ? new(span.Start, bound) : new(bound, span.End);
            var covered = Covered;
            Rows = Rows.RemoveAll(row => !covered.Contains(row.Key));
        }
    }
}
