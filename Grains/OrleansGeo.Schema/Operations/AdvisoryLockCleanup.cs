using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Removes the leases of advisory locks that are not renewed, and then their entries. It also removes an entry that its own node has given
/// up, such as one that a delayed request has added. The leaseholder of the leases does it, but any node could.
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="endDraft">Tries to end the draft with an id.</param>
internal sealed class AdvisoryLockCleanup(GatewayServices core, Func<string, Task> endDraft) : IPeriodicTask
{
    /// <summary>Test builds only: a lease is removed while its node still relies on it.</summary>
    public const string BugRevokesEarly = "advisory.revokes-early";

    /// <summary>Test builds only: an entry that a delayed request has added stays as long as its lease.</summary>
    public const string BugKeepsLateEntries = "advisory.keeps-late-entries";

    /// <summary>Test builds only: the locks of a lost session are removed while its change of the schema can still take effect.</summary>
    public const string BugIgnoresDrafts = "advisory.revokes-before-draft";

    private const int PageRows = 1_000;
    private const int PageBytes = 1 << 20;

    // A round ends after so many pages without a removal, unless it has removed a lease.
    private const int QuietPagesMax = 2;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    private SortedDictionary<long, Watch> _tables = [];
    private object? _knownTables;

    public bool RunsOnEveryNode => true;

    private static TimeSpan RevokedAfter => PlantedBug.Is(BugRevokesEarly) ? AdvisoryLease.Interval / 2 : AdvisoryLease.RevokedAfter;

    public Task StartStep()
    {
        if (!ReferenceEquals(_knownTables, core.View.Tables))
        {
            _knownTables = core.View.Tables;
            _tables = new(core.View.Databases.Keys.Select(database => core.View.FindTable(new(database, AdvisoryTable.Name))?.Info.Id)
                .OfType<long>().ToDictionary(static id => id, id => _tables.GetValueOrDefault(id) ?? new()));
        }

        foreach (var (table, watch) in _tables)
        {
            if (watch.Round.IsCompleted && core.Router.Find(core.View, AdvisoryKeys.Leases(table).Start) is { } range
                && core.Host.LocalReplica(range.Id) is { HasLease: true })
            {
                watch.Round = CleanAsync(table, watch);
            }
        }

        return Task.CompletedTask;
    }

    private async Task CleanAsync(long table, Watch watch)
    {
        await Task.Delay(s_interval, core.Host.Time);
        var (hasRevoked, all) = (await RevokeAsync(table, watch), AdvisoryKeys.Locks(table));
        for (var quiet = 0; hasRevoked || quiet < QuietPagesMax;)
        {
            if (await ScanAsync(watch.Rest ?? all) is not var (rows, rest))
            {
                return;
            }

            var unwanted = await FindUnwantedAsync(table, rows);
            var hasReleased = unwanted.Count > 0 && await core.Advisory.Records.ReleaseAsync(core.Host.NewRequest(s_timeout), unwanted);
            quiet += hasReleased ? 0 : 1;
            if ((watch.Rest = rest) is null)
            {
                return;
            }
        }
    }

    private async Task<bool> RevokeAsync(long table, Watch watch)
    {
        var (seen, hasRevoked) = (new Dictionary<Key, (HlcTimestamp Version, long Since)>(), false);
        for (KeySpan? todo = AdvisoryKeys.Leases(table); todo is { } span;)
        {
            if (await ScanAsync(span) is not var (rows, rest))
            {
                return hasRevoked;
            }

            foreach (var (key, version, _) in rows)
            {
                var isKnown = watch.Leases.TryGetValue(key, out var before) && before.Version == version;
                seen[key] = isKnown ? before : (version, core.Host.Time.GetTimestamp());
                if (core.Host.Time.GetElapsedTime(seen[key].Since) > RevokedAfter)
                {
                    KeyWrite removal = new(WriteKind.Delete, key, default, Precondition.VersionIs(version));
                    await RowWrites.WriteUnnamedAsync(core, core.Host.NewRequest(s_timeout), removal);
                    (hasRevoked, watch.Rest) = (true, null);
                }
            }

            todo = rest;
        }

        watch.Leases = seen;
        return hasRevoked;
    }

    // A lease is written before its entries, so it is read after them.
    private async Task<List<RowLock>> FindUnwantedAsync(long table, ImmutableArray<FoundValue> rows)
    {
        var byLease = rows.SelectMany(static row => AdvisoryQueue.Decode(row.Value).Entries
            .Select(entry => (entry.Lease, Stored: new StoredEntry(new(row.Key, entry.Owner), entry.Session))))
            .GroupBy(static one => one.Lease, static one => one.Stored);
        var found = await Task.WhenAll(byLease.Select(entries => FindUnwantedAsync(AdvisoryKeys.Lease(table, entries.Key), [.. entries])));
        return [.. found.SelectMany(static entries => entries)];
    }

    private async Task<List<RowLock>> FindUnwantedAsync(Key lease, List<StoredEntry> entries)
    {
        var read = await core.AskAsync(core.Host.NewRequest(s_timeout), lease, new RangeOperation.Get([lease], null));
        if (read.Outcome is RangeOutcome.Found { Values: [{ Value: null }] })
        {
            return await WithoutDraftsAsync(entries, isRevoked: true);
        }

        var node = entries[0].Name.Owner.Node;
        var question = new RangeOperation.FindLockOwners([.. entries.Select(static entry => entry.Name.Owner.Id)], null);
        if (!core.Host.IsLive(node) || PlantedBug.Is(BugKeepsLateEntries))
        {
            return [];
        }

        var call = await core.Host.CallAsync(node, SystemKeys.RangeId, question, s_timeout, CancellationToken.None);
        if (call.Outcome is not RangeOutcome.LockOwnersFound found)
        {
            return [];
        }

        var wanted = found.Owners.Select(static owner => owner.Id).ToHashSet();
        return await WithoutDraftsAsync(entries.FindAll(entry => !wanted.Contains(entry.Name.Owner.Id)), isRevoked: false);
    }

    // A draft without rows is published after its session has confirmed it, and has no intent for which the next holder would wait. The
    // draft of a session that still has its lease is left alone, because that session may only have given up one of its locks.
    private async Task<List<RowLock>> WithoutDraftsAsync(List<StoredEntry> unwanted, bool isRevoked)
    {
        if (unwanted.Count == 0 || await core.RefreshSystemAsync(core.Host.NewRequest(s_timeout)) is not null)
        {
            return [];
        }

        var sessions = PlantedBug.Is(BugIgnoresDrafts) ? [] : unwanted.Select(static entry => entry.Session).ToHashSet();
        var lost = core.View.Drafts.Values.Where(draft => isRevoked && sessions.Contains(draft.AdvisorySession));
        await Task.WhenAll(lost.Select(draft => endDraft(draft.Id)));
        sessions.IntersectWith(core.View.Drafts.Values.Select(static draft => draft.AdvisorySession));
        return [.. unwanted.Where(entry => !sessions.Contains(entry.Session)).Select(static entry => entry.Name)];
    }

    // Returns the first rows of a span and its rest, or null after a failure.
    private async Task<(ImmutableArray<FoundValue> Rows, KeySpan? Next)?> ScanAsync(KeySpan span)
    {
        var end = core.Router.Find(core.View, span.Start)?.Span.End is { } last && last < span.End ? last : span.End;
        var scan = new RangeOperation.Scan(new(span.Start, end), At: null, Descending: false, PageRows, PageBytes);
        if ((await core.AskAsync(core.Host.NewRequest(s_timeout), span.Start, scan)).Outcome is not RangeOutcome.Scanned page)
        {
            return null;
        }

        var next = page.Resume?.Start ?? end;
        return (page.Rows, next < span.End ? new(next, span.End) : null);
    }

    private readonly record struct StoredEntry(RowLock Name, long Session);

    private sealed class Watch
    {
        /// <summary>The version of each lease, and when this node first saw it.</summary>
        public Dictionary<Key, (HlcTimestamp Version, long Since)> Leases { get; set; } = [];

        /// <summary>The records at which the next round continues; null for all.</summary>
        public KeySpan? Rest { get; set; }

        public Task Round { get; set; } = Task.CompletedTask;
    }
}
