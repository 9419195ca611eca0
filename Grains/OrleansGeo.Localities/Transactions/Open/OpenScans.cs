namespace OrleansGeo.Localities;

/// <summary>
/// Scans for open transactions, at the timestamp that <see cref="OpenReads"/> explains. All partitions of all scans are asked at once. If
/// one answers at a later timestamp than another, the transaction moves up, and the other is asked again.
/// For a unique value, the row stands for its entry, as <see cref="OpenUniqueReads"/> explains.
/// </summary>
internal sealed class OpenScans(GatewayServices core, OpenReads reads)
{
    /// <summary>The number of the transaction's own writes that one answer is merged with.</summary>
    public const int OwnWritesMax = 1_024;

    /// <summary>Runs before the rows behind index entries are read, and may lock them. It returns null, or an error.</summary>
    public Func<Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>, Task<GeoError?>>? BeforeLookUp { get; init; }

    /// <summary>
    /// Fills pages with the rows of their spans as the transaction sees them, and adds what it has read to the transaction's reads.
    /// Returns the part of each span that is left.
    /// </summary>
    public async Task<(KeySpan?[] Left, GeoError? Error)> ScanAsync(
        RequestState scope, TransactionState transaction, IReadOnlyList<(ScanPageBuilder Page, KeySpan Span)> scans)
    {
        // The transaction depends only on the life of rows that it sees. One of them may have expired while other partitions were read.
        Key? expired = null;
        foreach (var (page, _) in transaction.Tables.HasExpiry ? scans : [])
        {
            page.OnTaken = row =>
                expired = !transaction.Writes.ContainsKey(row.Key) && transaction.Reads.NoteExpiry(row) ? row.Key : expired;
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
        RequestState scope, TransactionState transaction, (ScanPageBuilder Page, KeySpan Span)[] scans)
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

        var seen = there!.ToDictionary(static row => row.Key, row => transaction.Writes.Seen(row.Value));
        return ([.. scans.Zip(answers, (scan, answer) => scan.Page.Take(answer.Rows, answer.Resume, scan.Span, seen))], null);
    }

    private GeoError? ConfirmEntries(TransactionState transaction, IEnumerable<Place> places, Dictionary<Key, FoundValue> rows)
    {
        var unique = new OpenUniqueReads(core, reads, transaction);
        foreach (var place in places)
        {
            if (place.UniqueRow is not { } key)
            {
                continue;
            }

            var row = rows.GetValueOrDefault(key) ?? new(key, HlcTimestamp.Zero, null);
            if (unique.Confirm(place.Page.Index!, place.Rows[0].Key, place.Answer.ReadAt, row) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    // Each round completes at least the place with the latest answer, or moves past the expiry of its rows once.
    private async Task<GeoError?> ReadPlacesAsync(RequestState scope, TransactionState transaction, List<Place> open)
    {
        var calls = new OpenScanCalls(core, reads, transaction);
        while (open.Count > 0)
        {
            if (calls.CheckLimit(open.Count) is { } tooMany)
            {
                return tooMany;
            }

            var at = calls.TimeToRead(
                scope, open.Select(static place => place.Span.Start), open.Max(static place => place.Page.ReadableFrom));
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

    private async Task<GeoError?> AskAsync(RequestState scope, TransactionState transaction, Place place, HlcTimestamp at)
    {
        // The transaction may have deleted the first rows.
        var rows = Math.Min(place.RowsWanted + Math.Min(transaction.Writes.CountIn(place.Span), OwnWritesMax), GeoLimits.PageRowsMax);
        var (read, upTo, error) = await new OpenScanCalls(core, reads, transaction)
            .AskAsync(scope, new(place.Span, at, HlcTimestamp.Max, place.Page.Descending, rows, place.Page.BytesWanted));
        if (read is not null)
        {
            (place.Rows, place.Resume) = place.Page.UpToRemovalLimit(scope, (read.Rows, read.Resume), place.Span, read.ReadAt);
            (place.Answer, place.Missed) = (read, place.HasMoved ? HlcTimestamp.Zero : ExpiredRows.FindMissedExpiry(scope, read, upTo));
        }

        return error;
    }

    private static bool TryAccept(RequestState scope, TransactionState transaction, Place place)
    {
        var read = place.Answer;
        if (place.Missed > HlcTimestamp.Zero)
        {
            place.HasMoved = true;
            return false;
        }

        transaction.FirstReads.Add(read.Held, read.Clock);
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

        transaction.Reads.AddSpan(place.Covered, place.Rows.Length);
        var alive = place.Page.WithoutExpired(scope, place.Rows, read.ReadAt);
        place.Rows = transaction.Writes.Overlay(alive, place.Covered, place.Page.Descending);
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

        public KeySpan Covered => OpenScanCalls.Covered(span, Resume, page.Descending);

        // Each page is merged with the transaction's own writes, so it must not cover all of these.
        public void EndAt(Key bound)
        {
            Resume = page.Descending ? new(span.Start, bound) : new(bound, span.End);
            var covered = Covered;
            Rows = Rows.RemoveAll(row => !covered.Contains(row.Key));
        }
    }
}
