using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Writes the entries of existing rows into a new index, and removes all entries of a dropped one.
/// <para>
/// While this runs, every request that writes a row also writes its entry, and the ranges reject requests that do not. So the backfill
/// writes an entry only if its row still has the version that was read; otherwise the entry is up to date already. The backfill locks no
/// row and writes no row, and repeating a step does no harm.
/// </para>
/// <para>
/// Entries are written in runs, without a look at the rows. A request that changes the entry of a row writes or deletes the old key, even
/// if nothing is stored there. So a run leaves out the keys that have a version above the timestamp of the read. A request that comes after
/// the run writes above it. In a unique index the key may belong to another row. So a run also leaves out the keys that exist, and a
/// transaction then examines the rows of all that it has left out. Values that must be unique in several regions always need transactions.
/// </para>
/// </summary>
internal sealed class IndexBackfill(GatewayServices core, TransactionReads reads, IntentResolver resolver, RowRemoval removal)
{
    /// <summary>Test builds only: an entry is written although its row has changed since it was read.</summary>
    public const string BugOverwrites = "indexes.fill-overwrites";

    /// <summary>Test builds only: the rows whose entries a run has left out of a unique index are not examined.</summary>
    public const string BugIgnoresKept = "indexes.fill-ignores-kept";

    private const int RowsPerStep = 200;
    private const int RowsPerStepOfRuns = 2 * RunRules.RowsMax;
    private const int BytesPerStep = 512 * 1024;

    /// <summary>
    /// Null unless a draft has closed the table. The rows that its transaction writes are then left out, because that writes their entries.
    /// </summary>
    public WriteBuffer? Pending { get; init; }

    /// <summary>Fills a part of an index. Returns null when that is not possible now.</summary>
    public Task<IndexJobStep?> FillAsync(RequestState scope, TableInfo table, RowIndex index, IndexJobState job) =>
        index is { Spec.Unique: true, IsUniqueInPartition: false } || core.View.Version < ClusterVersion.TaggedFields
            ? ScanAsync(
                scope, IndexSpans.Rows(table, job.Next), RowsPerStep, job,
                (job, page) => WriteEntriesAsync(scope, table, index, job, [.. page.Rows], page.ReadAt))
            : ScanAsync(
                scope, IndexSpans.Rows(table, job.Next), RowsPerStepOfRuns, job,
                (job, page) => WriteRunsAsync(scope, table, index, job, page));

    /// <summary>Removes some entries of an index that no request maintains any more. Returns null when that is not possible now.</summary>
    public Task<IndexJobStep?> ClearAsync(RequestState scope, TableInfo table, IndexJobState job) => ScanAsync(
        scope, IndexSpans.Entries(table, job.IndexId, job.Next), RowsPerStep, job,
        async (job, page) => page.Rows.IsEmpty || await TryRemoveAsync(scope, page.Rows) ? job : null);

    // Works on one page after the other, for the time of a step. The work returns the job after it; null when it is not possible now.
    private async Task<IndexJobStep?> ScanAsync(
        RequestState scope, IEnumerable<KeySpan> spans, int rowsMax, IndexJobState job,
        Func<IndexJobState, RangeOutcome.Scanned, Task<IndexJobState?>> work)
    {
        var throttle = new JobThrottle(core);
        foreach (var span in spans)
        {
            KeySpan? rest = span;
            while (rest is { IsEmpty: false } todo)
            {
                var end = await core.AskAsync(scope, todo.Start, new RangeOperation.Scan(todo, null, false, rowsMax, BytesPerStep));
                if (end.Outcome is not RangeOutcome.Scanned scanned || await work(job, WithoutPending(scanned)) is not { } advanced)
                {
                    return null;
                }

                // A failure ends the filling of an index. The job keeps it while the index is cleared.
                rest = scanned.Resume;
                job = advanced with { Examined = job.Examined + scanned.Rows.Length, Next = rest?.Start ?? span.End };
                if (job is { IsWanted: true, Failure: not null } || throttle.IsOver)
                {
                    return new(job, false);
                }

                // Other requests wait for a closed table, so its work takes no pause.
                if (!scanned.Rows.IsEmpty && Pending is null)
                {
                    await throttle.RestAsync();
                }
            }
        }

        return new(job, true);
    }

    private RangeOutcome.Scanned WithoutPending(RangeOutcome.Scanned page) =>
        Pending is null ? page : page with { Rows = page.Rows.RemoveAll(row => Pending.ContainsKey(row.Key)) };

    // The entries of one answer are in one range. If it has split since, the write fails and the next run reads them again.
    private async Task<bool> TryRemoveAsync(RequestState scope, ImmutableArray<FoundValue> entries)
    {
        var name = RowWrites.Unnamed(core);
        var gone = entries.Select(static entry => KeyWrite.Nothing(entry.Key)).ToImmutableArray();
        var write = new RangeOperation.Write(gone, name.Id, name.BodyHash, name.RetainMs, false);
        return (await core.AskAsync(scope, gone[0].Key, write)).Outcome is RangeOutcome.Written;
    }

    private async Task<IndexJobState?> WriteRunsAsync(
        RequestState scope, TableInfo table, RowIndex index, IndexJobState job, RangeOutcome.Scanned page)
    {
        List<FoundValue> rows = [.. page.Rows];
        var (entries, puts, fault) = await core.Host.RunBesideAsync(() =>
        {
            var entries = rows.ConvertAll(index.EntryOf);
            var fault = FindFault(table, index, rows, entries, ImmutableDictionary<Key, FoundValue>.Empty);
            return (entries, SortedRuns.PutsOf(entries, insertsSole: true), fault);
        });

        // The row with a fault may be expired, and then counts for nothing. So transactions examine the whole page.
        IndexJobState? next = job;
        if (fault is null)
        {
            var (rules, kept) = (PlantedBug.Is(BugOverwrites) ? RunRules.Plain : new(KeepsAbove: page.ReadAt), new HashSet<Key>());
            var (version, failure) = await SortedRuns.PutAsync(core, scope, puts, rules, PlantedBug.Is(BugIgnoresKept) ? null : kept);
            next = failure is null ? job with { At = HlcTimestamp.Later(job.At, version) } : null;
            rows = [.. rows.Where((_, i) => entries[i].IsSole && kept.Contains(entries[i].Key))];
        }

        foreach (var some in rows.Chunk(RowsPerStep))
        {
            next = next is { Failure: null } ? await WriteEntriesAsync(scope, table, index, next, [.. some], page.ReadAt) : next;
        }

        return next;
    }

    // Returns the job after all rows got their entries, or with the reason why one cannot have an entry; null when it was not possible now.
    private async Task<IndexJobState?> WriteEntriesAsync(
        RequestState scope, TableInfo table, RowIndex index, IndexJobState job, List<FoundValue> rows, HlcTimestamp readAt)
    {
        IReadOnlyDictionary<Key, FoundValue> found = rows.ToDictionary(static row => row.Key);
        var suspected = new HashSet<string>(StringComparer.Ordinal);
        for (var round = 0; !scope.IsOver; round++)
        {
            var entries = rows.ConvertAll(index.EntryOf);
            if (round > 0 || index.Spec.Unique)
            {
                var places = rows.Select(static row => row.Key).Concat(entries.SelectMany(entry => index.PlacesOf(entry)))
                    .Distinct().Order().ToArray();
                if (places.Length == 0)
                {
                    return job;
                }

                (var now, readAt, _) = await reads.ReadAsync(scope, places, HlcTimestamp.Later(core.Host.Clock, readAt.Next), false);
                if (now is null)
                {
                    return null;
                }

                found = now;
                rows = [.. rows.Where(row => NeedsEntry(index, row, now) && !HasEntry(index, row, now)).Select(row => now[row.Key])];
                entries = rows.ConvertAll(index.EntryOf);
            }

            if (rows.Count == 0)
            {
                return job;
            }

            if (FindFault(table, index, rows, entries, found) is { } failed)
            {
                // An expired row violates nothing. So the fault counts only if it is still there after expired rows were removed.
                // A removal commits by itself, so it must not use the indexes of a draft.
                if (table.Spec.Expiry is not null && Pending is null && suspected.Add(failed.Why))
                {
                    var owners = ExpiredRows.OwnersOf(scope.Tables!, found.Values).Select(static owner => owner.Row);
                    if ((await removal.RemoveExpiredAsync(scope, table, rows.Select(static row => row.Key).Union(owners).Order())).Error
                        is not null)
                    {
                        return null;
                    }

                    continue;
                }

                return (failed.Finding is { } finding ? job.With(finding) : job) with { Failure = failed.Why };
            }

            // A failed attempt has less to do next time, or nothing. So it gives up its priority: ranges need not keep a row free for it.
            scope.RestartAge();
            var body = new GuardedBody(core, reads, PlanOf(index, rows, entries, found), found, readAt);
            var made = await new TransactionCoordinator(core, resolver, reads, scope, body, RowWrites.Unnamed(core), false).RunAsync();
            if (made.IsOk)
            {
                return job with { At = HlcTimestamp.Later(job.At, made.Value.CommitTimestamp) };
            }

            if (!body.HasConflict)
            {
                return null;
            }

            // Calls to ranges that this node leads can end at once. Without a pause this loop would block the node.
            await core.BackOffAsync(scope, round);
        }

        return null;
    }

    /// <summary>
    /// Whether a row that was read still needs its entry. A request that has changed the row since has also written the entry. There is one
    /// exception: the values of the row stayed the same, and the place of its entry already held the entry of another row. Then two rows
    /// have the same values, and the backfill must report that.
    /// </summary>
    internal static bool NeedsEntry(RowIndex index, FoundValue read, IReadOnlyDictionary<Key, FoundValue> now)
    {
        var row = now[read.Key];
        if (row.Value is null || row.Version == read.Version)
        {
            return row.Value is not null;
        }

        var place = index.EntryOf(row).Key;
        return now.TryGetValue(place, out var there)
            && (there.Value is null || !index.KeyOf(place, there.Value).AsSpan().SequenceEqual(RowMapper.KeyOf(row.Key).AsSpan()));
    }

    // So a repeated step only reads what an earlier one has written. An entry in one region says nothing about the others.
    private static bool HasEntry(RowIndex index, FoundValue read, Dictionary<Key, FoundValue> now) =>
        index.IsUniqueInPartition && index.EntryOf(now[read.Key]) is var entry
        && now.GetValueOrDefault(entry.Key)?.Value is { } stored && stored.AsSpan().SequenceEqual(entry.Value);

    private static WritePlan PlanOf(
        RowIndex index, List<FoundValue> rows, List<IndexEntry> entries, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var (writes, checks) = (new List<KeyWrite>(), new List<KeyCheck>());
        for (var i = 0; i < rows.Count; i++)
        {
            writes.Add(new(WriteKind.Put, entries[i].Key, entries[i].Value, Precondition.None));
            if (!PlantedBug.Is(BugOverwrites))
            {
                checks.Add(new(rows[i].Key, Precondition.VersionIs(rows[i].Version), null, false));
            }

            foreach (var place in entries[i].IsSole ? index.PlacesOf(entries[i]) : [])
            {
                checks.Add(KeyCheck.AsFound(place, found[place].Value is null ? HlcTimestamp.Zero : found[place].Version));
            }
        }

        return new([.. writes], [.. checks]);
    }

    // Everything was read at one timestamp. So if two rows were found with the same values, they have them at the same time.
    private static (string Why, IndexFinding? Finding)? FindFault(
        TableInfo table, RowIndex index, List<FoundValue> rows, List<IndexEntry> entries, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var taken = new Dictionary<Key, ImmutableArray<Datum>>();
        for (var i = 0; i < rows.Count; i++)
        {
            var key = RowMapper.KeyOf(rows[i].Key);
            if (entries[i].CheckSize(i, index.State.Id) is { } tooLarge)
            {
                var limit = tooLarge.Index == 0 ? GeoLimits.RowBytesMax : GeoLimits.KeyBytesMax;
                return ($"the entry of the row {Show(key)} would take more than {limit} bytes", null);
            }

            if (!entries[i].IsSole)
            {
                continue;
            }

            var name = RowLayout.Of(table).Regions?.NameOf(entries[i].Key) ?? entries[i].Key;
            var other = taken.TryGetValue(name, out var earlier) ? earlier
                : index.PlacesOf(entries[i]).Where(place => found.GetValueOrDefault(place)?.Value is not null)
                    .Select(place => index.KeyOf(place, found[place].Value))
                    .FirstOrDefault(owner => !owner.AsSpan().SequenceEqual(key.AsSpan()));
            taken[name] = key;
            if (!other.IsDefault)
            {
                return (
                    $"the index {index.Spec.Name} must be unique, but the rows {Show(other)} and {Show(key)} have the same "
                    + string.Join(", ", index.Spec.Columns), new(IndexFault.Duplicate, key, other));
            }
        }

        return null;
    }

    private static string Show(ImmutableArray<Datum> key) => string.Join('/', key.Select(static value => DatumText.Format(value)));
}
