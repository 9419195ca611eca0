namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// Turns a page of the change feed of a database into that of one tenant. A row belongs to the tenant if its parent does at the same
/// timestamp. A row that joins or leaves the tenant appears as an insert or a deletion, and so do its followers, which have not changed.
/// </summary>
internal sealed class TenantChanges(GatewayServices core, RowServices rows, RequestState scope, Tenant tenant)
{
    /// <summary>Test builds only: the followers of a row that joins or leaves the tenant are not delivered.</summary>
    public const string BugOmitsFollowers = "tenant-changes.omits-followers";

    private const int ChangesMax = 100_000;

    private readonly Key _root = TenantTables.NameOf(tenant.Root.Name);
    private readonly List<CommittedChange> _changes = [];

    /// <summary>Returns the changes of the tenant.</summary>
    /// <param name="page">The page, with the rows before their changes.</param>
    /// <param name="readAt">The timestamp of its initial rows.</param>
    /// <param name="cursor">The cursor before the page.</param>
    public async Task<GeoResult<ChangePage>> FilterAsync(ChangePage page, HlcTimestamp readAt, string cursor)
    {
        var tables = tenant.Tables.All.ToDictionary(static table => table.Spec.Name, StringComparer.Ordinal);
        CommittedChange[] changes = [.. page.Changes.Where(change => tables.ContainsKey(change.Table))];
        Candidate?[] candidates =
        [
            .. changes.SelectMany(change => (Candidate?[])
            [
                CandidateOf(tables[change.Table], change, change.Before, change.Version.Previous),
                CandidateOf(tables[change.Table], change, change.Row, change.Kind == ChangeKind.Initial ? readAt : change.Version),
            ]),
        ];
        var error = await ResolveAsync([.. candidates.OfType<Candidate>()]);
        for (var i = 0; i < changes.Length && error is null; i++)
        {
            var (change, was, belongs) = (changes[i], IsRoot(candidates[2 * i]), IsRoot(candidates[(2 * i) + 1]));
            if (change.Kind == ChangeKind.Update && was != belongs)
            {
                // The followers come first, with the earlier cursor. A reader that stops between them gets them again.
                error = await AddFollowersAsync(tables[change.Table], change, belongs, cursor);
                change = belongs ? change with { Kind = ChangeKind.Insert, Before = null }
                    : change with { Kind = ChangeKind.Delete, Row = null };
            }

            if (was || belongs)
            {
                _changes.Add(change);
                cursor = change.Cursor;
            }
        }

        return error is null ? scope.Ok(page with { Changes = [.. _changes] }, $"at;ts={readAt}", readAt) : scope.Fail<ChangePage>(error);
    }

    private bool IsRoot(Candidate? candidate) => candidate?.Key is { } key && RowReferences.NameOf(key.AsSpan()) == _root;

    private ForeignKey KeyOf(TableDescriptor table) => tenant.Tables.Keys.Find(key => key.Child.Id == table.Id)!;

    private Candidate? CandidateOf(TableDescriptor table, CommittedChange change, Row? row, HlcTimestamp at)
    {
        if (row is null || table.Id == tenant.Tables.Root.Id)
        {
            return row is null ? null : new(table, change.Key, at, change.Version);
        }

        Datum[] values = [.. table.Spec.Columns.Select(column => DatumWidening.To(column.Type, row[column.Name]))];
        return new(KeyOf(table).Parent.Table, TenantTables.ParentKeyOf(KeyOf(table), values), at, change.Version);
    }

    // Replaces each row by its parent, until it is in the table of the tenants.
    private async Task<GeoError?> ResolveAsync(Candidate[] candidates)
    {
        foreach (var table in tenant.Tables.All.Skip(1).Reverse())
        {
            var open = Array.FindAll(candidates, one => one.Table.Id == table.Id && one.Key is not null);

            // A rewrite changes all rows at once. Its deleted rows are taken to have had the parents of the new ones.
            if (Array.Exists(open, one => one.Version < table.Lineage?.FilledAt))
            {
                return TooOldErrors.Of(table.FilledAt);
            }

            var groups = open.GroupBy(one => HlcTimestamp.Later(one.At, table.FilledAt)).ToArray();
            var errors = await scope.InParallelAsync(groups, (fork, group) => FindParentsAsync(fork, table, [.. group], group.Key));
            if (Array.Find(errors, static error => error is not null) is { } unread)
            {
                return unread;
            }
        }

        return null;
    }

    private async Task<GeoError?> FindParentsAsync(RequestState fork, TableDescriptor table, Candidate[] candidates, HlcTimestamp at)
    {
        var places = candidates.SelectMany(one => TenantTables.Locate(table, one.Key!.Value).Places).Distinct();
        var (found, error) = await new TenantWalk(core, rows, tenant, at).FindAsync(fork, [.. places]);
        var (key, byName) = (KeyOf(table), found.ToDictionary(static row => TenantTables.NameOf(row.Key)));
        foreach (var one in candidates)
        {
            var row = byName.GetValueOrDefault(RowReferences.NameOf(one.Key!.Value.AsSpan()));
            (one.Table, one.Key) = (key.Parent.Table, row is null ? null : TenantTables.ParentKeyOf(key, row));
        }

        return error;
    }

    // A follower that the same transaction has changed or moved has a change of its own, which brings its followers.
    private async Task<GeoError?> AddFollowersAsync(TableDescriptor table, CommittedChange change, bool joins, string cursor)
    {
        var walk = new TenantWalk(core, rows, tenant, change.Version) { SkipsNewRows = true };
        var (moved, error) = await walk.FindAsync(scope, [.. TenantTables.Locate(table, change.Key).Places]);
        walk.AddScans(table, PlantedBug.Is(BugOmitsFollowers) ? [] : moved);
        while (error is null && walk.Pending.Count > 0)
        {
            var page = await walk.NextAsync(scope);
            var layout = RowLayout.Of(page.Table);
            foreach (var stored in page.Rows)
            {
                var row = layout.ToRow(layout.Decode(stored), withNulls: true);
                _changes.Add(new(
                    page.Table.Spec.Name, joins ? ChangeKind.Insert : ChangeKind.Delete, RowMapper.KeyOf(stored.Key), change.Version,
                    joins ? row : null, joins ? null : row, cursor));
            }

            error = page.Error ?? (_changes.Count <= ChangesMax ? null : new(
                GeoErrorKind.TooLarge, "too-many-changes",
                $"more than {ChangesMax} rows have joined or left the tenant at once; begin the feed again with its rows"));
        }

        return error;
    }

    // A changed row or one of its ancestors, as of a timestamp.
    private sealed class Candidate(TableDescriptor table, ImmutableArray<Datum>? key, HlcTimestamp at, HlcTimestamp version)
    {
        public TableDescriptor Table { get; set; } = table;

        public ImmutableArray<Datum>? Key { get; set; } = key;

        public HlcTimestamp At => at;

        public HlcTimestamp Version => version;
    }
}
