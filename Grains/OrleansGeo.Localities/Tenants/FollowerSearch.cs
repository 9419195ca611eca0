namespace OrleansGeo.Localities;

/// <summary>A search for the followers or children that some written parents may have in another region than their own. Pure.</summary>
/// <param name="From">The region to search.</param>
/// <param name="To">The region of the parents.</param>
/// <param name="Parents">The parents.</param>
internal sealed record FollowerSearch(string From, string To, LostParent[] Parents)
{
    /// <summary>Test builds only: a new parent does not look for the rows that have outlived an earlier one with its key.</summary>
    public const string BugLeavesOrphans = "tenants.leaves-orphans";

    /// <summary>Test builds only: a move looks only in the former region, also while existing rows are still gathered.</summary>
    public const string BugTrustsNewKey = "tenants.trusts-new-key";

    /// <summary>Returns the searches for some written rows of the parent of a key. Most writes need none.</summary>
    public static List<FollowerSearch> Of(ForeignKey key, TenantWrite[] rows, WriteBuffer writes)
    {
        var searches =
            from row in rows
            let isNew = row.Effect.HasNew(key.ParentColumns)
            where isNew || row.HasMoved
            let values = RowReferences.ValuesOf(row.Effect.After, key.ParentColumns)
            where values is not null
            let parent = new LostParent(values, Next: null, row.Effect.Cause)
            let home = row.RegionIn(writes)
            from region in RegionsToSearch(key, parent, isNew, row.HasRandomKey, writes).Distinct()
            where region != home && key.Child.PartitionIn(region) is not null
            group parent by (region, home) into same
            select new FollowerSearch(same.Key.region, same.Key.home, [.. same]);
        return [.. searches];
    }

    private static IEnumerable<string> RegionsToSearch(ForeignKey key, LostParent parent, bool isNew, bool isRandom, WriteBuffer writes)
    {
        // The transaction has written each place that the parent has left, also if it has deleted the parent and inserted it again.
        string[] homes =
        [
            .. key.Parent.PlacesOf(parent.Values).Where(writes.ContainsKey)
                .Select(place => key.Parent.Table.HomeOf(place)!),
        ];
        var mayHaveOrphans = isNew && key.Spec.IsFollowing && !(isRandom && key.Parent.Index is null)
            && FollowingKeys.MayHaveOrphans(key.Child.Spec) && !PlantedBug.Is(BugLeavesOrphans);
        var mayBeMisplaced = homes.Length > 1 && key.Spec is { IsFollowing: true, Valid: false } && !PlantedBug.Is(BugTrustsNewKey);

        // Under a deferred foreign key, the transaction may have written followers before their parent.
        var others = key.Child.Partitions.Where(partition => mayHaveOrphans || mayBeMisplaced
            || (isNew && writes.CountIn(TableKeys.Span(partition.Id, TableKeys.PrimaryIndex)) > 0));
        return homes.Concat(others.Select(static partition => partition.Region)).Where(static region => region.Length > 0);
    }
}
