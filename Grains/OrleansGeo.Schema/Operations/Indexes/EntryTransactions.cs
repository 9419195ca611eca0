namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Writes the entries that an <see cref="IndexBackfill"/> cannot write in runs, and finds the rows that cannot have one. Each transaction
/// requires that its rows are unchanged.
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="reads">Reads the rows again.</param>
/// <param name="resolver">Ends the transactions.</param>
/// <param name="removal">Removes expired rows.</param>
/// <param name="isOfDraft">True if a draft has closed the table.</param>
internal sealed class EntryTransactions(
    GatewayServices core, TransactionReads reads, IntentResolver resolver, RowRemoval removal, bool isOfDraft)
{
    /// <summary>
    /// Returns the job after all rows got their entries, or with the reason why one cannot have an entry; null when it was not possible
    /// now.
    /// </summary>
    public async Task<IndexJobState?> WriteAsync(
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
                if (table.Spec.Expiry is not null && !isOfDraft && suspected.Add(failed.Why))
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

    /// <summary>True if one of some rows that were read together cannot have its entry.</summary>
    public static bool HasFault(TableInfo table, RowIndex index, List<FoundValue> rows, List<IndexEntry> entries) =>
        FindFault(table, index, rows, entries, ImmutableDictionary<Key, FoundValue>.Empty) is not null;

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
            if (!PlantedBug.Is(IndexBackfill.BugOverwrites))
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
