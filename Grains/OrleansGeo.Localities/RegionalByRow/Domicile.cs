namespace OrleansGeo.Localities;

/// <summary>
/// Decides where a key may be stored. The keys of a super region, or of a database with restricted placement, are stored nowhere else:
/// neither in rows, nor in index entries, nor in anything else that names them. docs/placement.md lists the exceptions.
/// </summary>
internal static class Domicile
{
    /// <summary>Test builds only: keys are locked beside others wherever that saves a round trip.</summary>
    public const string BugTellsElsewhere = "domicile.tells-elsewhere";

    /// <summary>Returns true when keys may be stored beside each other.</summary>
    public static bool IsOne(GatewayServices core, IEnumerable<Key> keys)
    {
        string? one = null;
        foreach (var key in keys)
        {
            var place = Of(core, key);
            if ((place is null || place != (one ??= place)) && !PlantedBug.Is(BugTellsElsewhere))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns false if all data of a database may be stored everywhere.</summary>
    public static bool Restricts(GatewayServices core, string database) => !PlantedBug.Is(BugTellsElsewhere)
        && core.View.Databases.GetValueOrDefault(database)?.Spec
            is not { Placement: not PlacementPolicy.Restricted, SuperRegions.IsEmpty: true };

    /// <summary>Returns true when the values of some keys may be stored beside another key.</summary>
    public static bool MayBeStoredBeside(GatewayServices core, IEnumerable<Key> keys, Key other) =>
        keys.DistinctBy(static key => TableKeys.TableOf(key.Span)).All(key => MayBeStoredBeside(core, key, other));

    /// <summary>Returns true when a key may be stored beside another key.</summary>
    public static bool MayBeStoredBeside(GatewayServices core, Key key, Key other)
    {
        var partition = TableKeys.TableOf(key.Span);
        return partition == TableKeys.TableOf(other.Span)
            || (core.View.TableOf(partition) is { Info: var table } && !Restricts(core, table.Database))
            || (Of(core, key) is { } place && (place.Length == 0 || place == Of(core, other)));
    }

    /// <summary>Returns the super region of a region; null when it has none.</summary>
    public static SuperRegion? GroupOf(DatabaseSpec spec, string region)
    {
        foreach (var group in spec.SuperRegions)
        {
            if (group.Regions.Contains(region))
            {
                return group;
            }
        }

        return null;
    }

    /// <summary>Returns the regions that data with a home must not leave; none if it may be stored everywhere.</summary>
    public static ImmutableArray<string> RegionsOf(DatabaseSpec spec, string home) =>
        spec.Placement == PlacementPolicy.Restricted ? [home] : GroupOf(spec, home)?.Regions ?? [];

    /// <summary>Returns true when a table may have rows that must not be stored in one of its partitions.</summary>
    public static bool ExcludesAny(GatewayServices core, TableDescriptor table, TablePartition partition)
    {
        if (core.View.Databases.GetValueOrDefault(table.Database)?.Spec is not { } spec)
        {
            return true;
        }

        foreach (var other in table.Partitions)
        {
            if (RegionsOf(spec, other.Region) is { IsEmpty: false } regions && !regions.Contains(partition.Region))
            {
                return true;
            }
        }

        return false;
    }

    // Empty when a key may be stored everywhere; null when this node does not know.
    private static string? Of(GatewayServices core, Key key)
    {
        if (core.Router.Find(core.View, key) is not { } range || core.View.TableOf(range.PartitionId) is not { Info: var table }
            || core.View.DatabaseOrDropped(table.Database) is not { } database)
        {
            return null;
        }

        // Such a partition has just got its region, and its ranges may still be in the earlier one.
        if (range.PartitionId == table.Id && table.Partitions[0] is { TakesRows: false } main && table.SharesRegion(main))
        {
            return null;
        }

        var home = table.HomeOf(range.PartitionId) ?? table.HomeRegion;
        return table.Spec.Locality is TableLocality.Global ? string.Empty
            : database.Spec.Placement == PlacementPolicy.Restricted ? home
            : GroupOf(database.Spec, home)?.Name ?? string.Empty;
    }
}
