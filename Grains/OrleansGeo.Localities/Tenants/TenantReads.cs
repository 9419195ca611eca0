namespace OrleansGeo.Localities;

/// <summary>
/// Finds the one region that has all followers of some parents, so that a transaction reads only there. No directory is needed: if a region
/// has the parent at a timestamp, it has all its followers then. The parent must still be there when the timestamp moves, and at the
/// commit, but its columns may change. The ranges of the followers refuse the read if their table has stopped following.
/// </summary>
internal sealed class TenantReads(GatewayServices core, OpenReads reads, TransactionState transaction)
{
    /// <summary>Test builds only: the transaction does not check that the parent stays in its region.</summary>
    public const string BugForgetsParent = "tenants.forgets-parent";

    /// <summary>Test builds only: a transaction relies on FOLLOWS at a timestamp before the rows had moved.</summary>
    public const string BugReliesOnPast = "tenants.relies-on-past";

    /// <summary>Returns the key by which all rows of a table are with their parents now; null if reads cannot rely on one.</summary>
    public static ForeignKey? KeyOf(SystemView view, TableDescriptor table) =>
        RowLayout.Of(table).References.Following is { Valid: true } spec && table.Partitions.Length > 1
        && ForeignKey.Of(view, table, spec) is { Parent.Table.Hold: not { IsClosed: true } } key ? key : null;

    /// <summary>Returns null if the followers may be in several regions.</summary>
    public async Task<(string? Region, GeoError? Error)> FindRegionAsync(RequestState scope, WantedParent[] parents)
    {
        var key = parents[0].Key;
        if (transaction is not { Nearby: null, Draft: null } || scope.View.TableOf(key.Child.Id) is not { } record
            || record.Info.SchemaVersion != key.Child.SchemaVersion || !IsComplete(key, record))
        {
            return (null, null);
        }

        key.AddTo(scope);
        var found = new Dictionary<Key, FoundValue>();
        var error = await ReadAsync(scope, parents, found, isNear: true) ?? await ReadAsync(scope, parents, found, isNear: false);
        var regions = parents.Select(parent => error is null ? RegionOf(parent, found) : null).Distinct().ToList();
        return (regions is [{ } region] && IsComplete(key, record) && !HasWritesOutside(key.Child, region) ? region : null, error);
    }

    private static Key? FindStored(WantedParent parent, Dictionary<Key, FoundValue> found) =>
        parent.Places.Select(found.GetValueOrDefault).FirstOrDefault(static row => row?.Value is not null)?.Key;

    // Before the record was written, the existing rows may not have moved yet.
    private bool IsComplete(ForeignKey key, TableRecord record) =>
        !(transaction.ReadAt < HlcTimestamp.Later(record.Version, key.Parent.Table.FilledAt)) || PlantedBug.Is(BugReliesOnPast);

    // A running statement may have written rows that are not yet with their parents.
    private bool HasWritesOutside(TableDescriptor table, string region) => table.PartitionIn(region) is null
        || table.Partitions.Any(one => one.Region != region && transaction.Writes.CountIn(TableKeys.Span(one.Id)) > 0);

    private string? RegionOf(WantedParent parent, Dictionary<Key, FoundValue> found)
    {
        var stored = FindStored(parent, found);
        if (stored is { } place)
        {
            core.ParentHints.Note(parent, place);
        }

        // A running statement may have moved or inserted the parent, and not yet fetched its followers.
        Key[] places = [.. parent.Places.Where(one => one == stored || transaction.Writes.ContainsKey(one))];
        var mayHaveOrphans = stored is null && FollowingKeys.MayHaveOrphans(parent.Key.Child.Spec);
        return places is [var only] && !mayHaveOrphans ? parent.RegionOf(only) : null;
    }

    private async Task<GeoError?> ReadAsync(RequestState scope, WantedParent[] parents, Dictionary<Key, FoundValue> found, bool isNear)
    {
        var names = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        foreach (var parent in parents.Where(parent => FindStored(parent, found) is null))
        {
            // A parent that the transaction has written is in no other region.
            var written = parent.Places.Where(transaction.Writes.ContainsKey).ToArray();
            var places = written.Length > 0 ? written
                : parent.Places.Where(place => (parent.RegionOf(place) == core.Host.Self.Region) == isNear);
            foreach (var place in places.Where(place => !found.ContainsKey(place)))
            {
                names[place] = (parent.Key.Parent.Table.Spec.Name, [.. parent.Values]);
            }
        }

        var unread = names.Keys.Where(place => !transaction.Reads.Rows.ContainsKey(place) && !transaction.Writes.ContainsKey(place))
            .ToHashSet();
        var (rows, error) = await reads.ReadAsync(scope, transaction, names);
        foreach (var (place, row) in rows ?? [])
        {
            found[place] = row;
            if (row.Value is not null && unread.Contains(place))
            {
                transaction.Reads.ForgetRow(place);
                var located = PlantedBug.Is(BugForgetsParent) ? null : transaction.LocatedParents ??= new();
                located?.Add(place, row.Version, transaction.ReadAt!.Value);
            }
        }

        return error;
    }
}
