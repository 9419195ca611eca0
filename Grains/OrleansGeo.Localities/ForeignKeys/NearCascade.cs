namespace OrleansGeo.Localities;

/// <summary>
/// An attempt at a cascade of several levels that seeks children only in one region, where they mostly are if their parents are. The other
/// regions are asked afterwards, about all levels at once. If they have a child, the attempt is undone, and each level asks all regions.
/// No action of the attempt removes a row from another region, so the late scans miss no child that earlier ones would have found. Pure.
/// </summary>
/// <param name="region">The region.</param>
internal sealed class NearCascade(string region)
{
    /// <summary>Test builds only: the other regions are never asked.</summary>
    public const string BugSkipsOtherRegions = "foreign-keys.skips-other-regions";

    /// <summary>The most parents of an attempt, and the most children of one action. So little work is lost if it is undone.</summary>
    public const int RowsMax = 128;

    private int _parents;

    public string Region => region;

    /// <summary>The searches that the other regions must still answer.</summary>
    public List<(ForeignKey Key, LostParent[] Parents)> Postponed { get; } = [];

    /// <summary>True if the attempt must be undone, whatever the other regions have.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>True if the unchecked writes are a few deletions, and cascade through several regional-by-row tables.</summary>
    public static bool IsCausedBy(SystemView view, WriteBuffer writes) => writes.Unchecked.Count <= RowsMax
        && writes.Unchecked.TrueForAll(write => write.Row.Table.Spec.Locality is TableLocality.RegionalByRow
            && write.Row.Places.All(place => writes.Find(place)?.Value is null))
        && writes.Unchecked.Select(static write => write.Row.Table).DistinctBy(static table => table.Id)
            .SelectMany(table => ForeignKey.To(view, table))
            .Any(key => key.Spec.OnDelete == ForeignKeyAction.Cascade && IsByRow(key) && ForeignKey.To(view, key.Child).Any(
                static next => next.Spec.OnDelete is ForeignKeyAction.Cascade or ForeignKeyAction.SetNull && IsByRow(next)));

    /// <summary>Returns an attempt if the unchecked writes cause such a cascade, and all their rows are in a region; else null.</summary>
    public static NearCascade? TryBegin(SystemView view, WriteBuffer writes, string region) =>
        IsCausedBy(view, writes) && writes.Unchecked.TrueForAll(write => write.Row.In(region) is { } place && writes.ContainsKey(place))
            ? new(region)
            : null;

    /// <summary>Postpones a search in the other regions. Returns the only region to search now; null for all.</summary>
    public string? Postpone(ForeignKey key, LostParent[] parents)
    {
        if (!IsByRow(key) || key.Child.PartitionIn(region) is null)
        {
            return null;
        }

        _parents += parents.Length;
        IsAbandoned |= _parents > RowsMax;
        Postponed.Add((key, parents));
        return region;
    }

    private static bool IsByRow(ForeignKey key) => key.Child.Spec.Locality is TableLocality.RegionalByRow;
}
