namespace OrleansGeo.Localities;

/// <summary>
/// Finds the one region that has all followers of some parents, so that a transaction reads only there. No directory is needed: if a region
/// has the parent at a timestamp, it has all its followers then. The parent must still be there when the timestamp moves, and at the
/// commit, but its columns may change. The ranges of the followers refuse the read if their table has stopped following. The same holds for
/// the children of another key if the region has its grant (<see cref="LocalChildren"/>).
/// </summary>
internal sealed class TenantReads(GatewayServices core, OpenReads reads, TransactionState transaction)
{
    /// <summary>Test builds only: the transaction does not check that the parent stays in its region.</summary>
    public const string BugForgetsParent = "tenants.forgets-parent";

    /// <summary>Test builds only: a transaction relies on FOLLOWS at a timestamp before the rows had moved.</summary>
    public const string BugReliesOnPast = "tenants.relies-on-past";

    /// <summary>Test builds only: the children of a key count as local in a region without its grant.</summary>
    public const string BugNeedsNoGrant = "local-children.needs-no-grant";

    /// <summary>Returns the keys of a table whose parents may show where its rows are. That of FOLLOWS comes first.</summary>
    public static IEnumerable<ForeignKey> KeysOf(SystemView view, TableDescriptor table) =>
        RowLayout.Of(table).References.Following is { Valid: true } spec && table.Partitions.Length > 1
        && ForeignKey.Of(view, table, spec) is { } key
            ? LocalChildren.KeysOf(view, table).Where(LocalChildren.MayHaveGrants).Prepend(key)
            : [];

    /// <summary>Returns null if the followers may be in several regions.</summary>
    public async Task<(string? Region, GeoError? Error)> FindRegionAsync(RequestState scope, WantedParent[] parents)
    {
        var key = parents[0].Key;
        if (!MayRelyOn(scope.View, key))
        {
            return (null, null);
        }

        // A key that has no grant here mostly has none elsewhere.
        var near = core.Host.Self.Region;
        if (key.Child.PartitionIn(near) is not null && await HasGrantAsync(scope, key, near, isForWrite: false) is (false, var unread))
        {
            return (null, unread);
        }

        key.AddTo(scope);
        var found = new Dictionary<Key, FoundValue>();
        var error = await ReadAsync(scope, parents, found, isNear: true) ?? await ReadAsync(scope, parents, found, isNear: false);
        if (error is not null || parents.Select(parent => RegionOf(parent, found)).Distinct().ToList() is not [{ } region])
        {
            return (null, error);
        }

        (var areLocal, error) = await AreLocalAsync(scope, key, region, isForWrite: false);
        return (areLocal ? region : null, error);
    }

    /// <summary>Does the same for the children of parents that the transaction has deleted or changed.</summary>
    public async ValueTask<(string? Region, GeoError? Error)> FindRegionOfLostAsync(
        RequestState scope, ForeignKey key, LostParent[] parents)
    {
        if (RowLayout.Of(key.Child).References.Following is not { Valid: true } || !key.Spec.Valid
            || (LocalChildren.NeedGrant(key) && !LocalChildren.MayHaveGrants(key))
            || await core.RunAsync(parents.Length > KeySteps.RowsOnThreadMax, FindOnlyRegion) is not { } region)
        {
            return (null, null);
        }

        var (areLocal, error) = await AreLocalAsync(scope, key, region, isForWrite: true);
        return (areLocal ? region : null, error);

        string? FindOnlyRegion() => parents
            .Select(parent => key.Parent.PlacesOf(parent.Values).Where(transaction.Writes.ContainsKey).ToArray())
            .Select(places => places is [var place] ? key.Parent.Table.HomeOf(place) : null)
            .Distinct().ToList() is [var only] ? only : null;
    }

    /// <summary>Returns whether the transaction finds all children of the parents in a region there, for one of the valid keys.</summary>
    public async Task<(bool AreLocal, GeoError? Error)> AreLocalAsync(RequestState scope, ForeignKey key, string region, bool isForWrite)
    {
        if (!MayRelyOn(scope.View, key) || HasWritesOutside(key.Child, region))
        {
            return (false, null);
        }

        return await HasGrantAsync(scope, key, region, isForWrite);
    }

    private static Key? FindStored(WantedParent parent, Dictionary<Key, FoundValue> found) =>
        parent.Places.Select(found.GetValueOrDefault).FirstOrDefault(static row => row?.Value is not null)?.Key;

    // Before the record was written, the existing rows may not have moved yet.
    private bool MayRelyOn(SystemView view, ForeignKey key) => transaction is { Nearby: null, Draft: null }
        && key.Parent.Table.Hold is not { IsClosed: true }
        && view.TableOf(key.Child.Id) is { } record && record.Info.SchemaVersion == key.Child.SchemaVersion
        && (!(transaction.ReadAt < HlcTimestamp.Later(record.Version, key.Parent.Table.FilledAt)) || PlantedBug.Is(BugReliesOnPast));

    private Task<(bool Holds, GeoError? Error)> HasGrantAsync(RequestState scope, ForeignKey key, string region, bool isForWrite) =>
        LocalChildren.NeedGrant(key) && !PlantedBug.Is(BugNeedsNoGrant)
            ? new LocalChildrenReads(reads, scope, transaction).HasGrantAsync(key, region, isForWrite)
            : Task.FromResult((true, default(GeoError)));

    // A running statement may have written rows that are not yet with their parents.
    private bool HasWritesOutside(TableDescriptor table, string region) => table.PartitionIn(region) is null
        || table.Partitions.Any(one => one.Region != region && transaction.Writes.CountIn(TableKeys.Span(one.Id)) > 0);

    private string? RegionOf(WantedParent parent, Dictionary<Key, FoundValue> found)
    {
        var stored = FindStored(parent, found);
        if (stored is { } place)
        {
            core.ParentHints.Note(parent.Places, place);
        }

        // A running statement may have moved or inserted the parent, and not yet fetched its followers.
        Key[] places = [.. parent.Places.Where(one => one == stored || transaction.Writes.ContainsKey(one))];
        var mayHaveOrphans = stored is null && parent.Key.Spec.IsFollowing && FollowingKeys.MayHaveOrphans(parent.Key.Child.Spec);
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
