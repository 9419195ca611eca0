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
        RequestState scope, TableDescriptor table, RowIndex index, IndexJobState job, List<FoundValue> rows, HlcTimestamp readAt)
    {
        IReadOnlyDictionary<Key, FoundValue> found = rows.ToDictionary(static row => row.Key);
        var suspected = new HashSet<string>(StringComparer.Ordinal);
        var entries = await core.RunAsync(index.IsCostly, () => RowEntry.Of(index, rows));
        for (var round = 0; !scope.IsOver; round++)
        {
            if (entries.Count > 0 && (round > 0 || index.Spec.Unique))
            {
                var places = entries.SelectMany(one => one.Failure is null ? index.PlacesOf(one.Entry).Add(one.Row.Key) : [one.Row.Key])
                    .Distinct().Order().ToArray();
                (var now, readAt, _) = await reads.ReadAsync(scope, places, HlcTimestamp.Later(core.Host.Clock, readAt.Next), false);
                if (now is null)
                {
                    return null;
                }

                (found, entries) = (now, await core.RunAsync(index.IsCostly, () => StillMissing(index, entries, now)));
            }

            if (entries.Count == 0)
            {
                return job;
            }

            if (FindFault(table, index, entries, found) is { } failed)
            {
                // An expired row violates nothing. So the fault counts only if it is still there after expired rows were removed.
                // A removal commits by itself, so it must not use the indexes of a draft.
                if (table.Spec.Expiry is not null && !isOfDraft && suspected.Add(failed.Why))
                {
                    var owners = ExpiredRows.OwnersOf(scope.Schema.Tables!, found.Values).Select(static owner => owner.Row);
                    var suspects = entries.Select(static one => one.Row.Key).Union(owners).Order();
                    if ((await removal.RemoveExpiredAsync(scope, table, suspects)).Error is not null)
                    {
                        return null;
                    }

                    continue;
                }

                return Failed(job, table, failed);
            }

            // No other request writes a temporary table, so its entries need no transaction.
            if (TemporaryTables.HasId(table.Id))
            {
                var puts = SortedRuns.PutsOf(entries.Select(static one => one.Entry));
                var (version, failure) = await SortedRuns.PutAsync(core, scope, puts, RunRules.Plain);
                return failure is null ? job with { At = HlcTimestamp.Later(job.At, version) } : null;
            }

            // A failed attempt has less to do next time, or nothing. So it gives up its priority: ranges need not keep a row free for it.
            scope.RestartAge();
            var body = new GuardedBody(core, reads, PlanOf(index, entries, found), found, readAt);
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
    public static bool HasFault(TableDescriptor table, RowIndex index, List<RowEntry> entries) =>
        FindFault(table, index, entries, ImmutableDictionary<Key, FoundValue>.Empty) is not null;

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

        return index.EntryOf(row) is { Key: var place } && now.TryGetValue(place, out var there)
            && (there.Value is null || !index.KeyOf(place, there.Value).AsSpan().SequenceEqual(RowMapper.KeyOf(row.Key).AsSpan()));
    }

    private static List<RowEntry> StillMissing(RowIndex index, List<RowEntry> entries, Dictionary<Key, FoundValue> now) =>
        RowEntry.Of(index, entries.Where(one => NeedsEntry(index, one.Row, now)).Select(one => now[one.Row.Key]))
            .FindAll(one => one.Failure is not null || !IsStored(index, one.Entry, now));

    // So a repeated step only reads what an earlier one has written. An entry in one region says nothing about the others.
    private static bool IsStored(RowIndex index, IndexEntry entry, Dictionary<Key, FoundValue> now) =>
        index.IsUniqueInPartition && now.GetValueOrDefault(entry.Key)?.Value is { } stored && stored.AsSpan().SequenceEqual(entry.Value);

    private static WritePlan PlanOf(RowIndex index, List<RowEntry> entries, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var (writes, checks) = (new List<KeyWrite>(), new List<KeyCheck>());
        foreach (var (row, entry, _) in entries)
        {
            writes.Add(new(WriteKind.Put, entry.Key, entry.Value, Precondition.None));
            if (!PlantedBug.Is(IndexBackfill.BugOverwrites))
            {
                checks.Add(new(row.Key, Precondition.VersionIs(row.Version), null, false));
            }

            foreach (var place in entry.IsSole ? index.PlacesOf(entry) : [])
            {
                checks.Add(KeyCheck.AsFound(place, found[place].Value is null ? HlcTimestamp.Zero : found[place].Version));
            }
        }

        return new([.. writes], [.. checks]);
    }

    // Everything was read at one timestamp. So if two rows were found with the same values, they have them at the same time.
    private static Fault? FindFault(
        TableDescriptor table, RowIndex index, List<RowEntry> entries, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var taken = new Dictionary<Key, ImmutableArray<Datum>>();
        foreach (var (row, entry, failure) in entries)
        {
            var key = RowMapper.KeyOf(row.Key);
            if (failure is not null)
            {
                return new($"the row {Show(key)} {(failure with { Message = null }).Description}") { Failure = failure };
            }

            if (entry.CheckSize(0, index) is { } tooLarge)
            {
                var limit = tooLarge.Index == 0 ? RowLimit.BytesMax : GeoLimits.KeyBytesMax;
                return new($"the entry of the row {Show(key)} would take more than {limit} bytes");
            }

            if (!entry.IsSole)
            {
                continue;
            }

            var name = RowLayout.Of(table).Regions?.NameOf(entry.Key) ?? entry.Key;
            var other = taken.TryGetValue(name, out var earlier) ? earlier
                : index.PlacesOf(entry).Where(place => found.GetValueOrDefault(place)?.Value is not null)
                    .Select(place => index.KeyOf(place, found[place].Value))
                    .FirstOrDefault(owner => !owner.AsSpan().SequenceEqual(key.AsSpan()));
            taken[name] = key;
            if (!other.IsDefault)
            {
                return new(
                    $"the index {index.Spec.Name} must be unique, but the rows {Show(other)} and {Show(key)} have the same "
                    + string.Join(", ", index.Spec.Columns), new(IndexFault.Duplicate, key, other));
            }
        }

        return null;
    }

    private static string Show(ImmutableArray<Datum> key) => string.Join('/', key.Select(static value => DatumText.Format(value)));

    // The record of the job is in every region, and the message of an error may quote values of the row.
    private IndexJobState Failed(IndexJobState job, TableDescriptor table, Fault fault)
    {
        var isRestricted = table.Partitions.Any(one => RestrictedEntries.IsRestricted(core.View, one.Id));
        return (fault.Finding is { } finding ? job.With(finding) : job) with
        {
            Failure = fault.Failure is { Message: var message } && (isOfDraft || !isRestricted) ? $"{fault.Why}: {message}" : fault.Why,
            ExpressionState = fault.Failure?.State,
        };
    }

    private sealed record Fault(string Why, IndexFinding? Finding = null)
    {
        public RowViolation? Failure { get; init; }
    }
}
