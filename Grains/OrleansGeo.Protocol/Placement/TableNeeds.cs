using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>Derives the requirements of a table's ranges from its descriptor. Pure.</summary>
internal static class TableNeeds
{
    /// <summary>The requirements of a partition's ranges, from its database and table; null if the partition does not exist.</summary>
    public static RangeNeeds? Of(DatabaseSpec database, TableDescriptor table, long partition) => table.Spec.Locality switch
    {
        _ when table.HomeOf(partition) is null => null,
        _ when OfOldVersions(database, table, partition) is { } bound => bound,
        TableLocality.RegionalByRow when database.Regions.Contains(table.HomeOf(partition)!) =>
            Of(database, table, table.HomeOf(partition)!),
        TableLocality.Regional { Region: { } home } => Of(database, table, home),
        _ => Of(database, table, database.PrimaryRegion),
    };

    /// <summary>The requirements of ranges whose home is the given region.</summary>
    public static RangeNeeds Of(DatabaseSpec database, TableDescriptor table, string home)
    {
        // A GLOBAL table has a replica in every region, even if other tables of the database are restricted to fewer.
        var isGlobal = table.Spec.Locality is TableLocality.Global;
        var spec = isGlobal ? database with { Placement = PlacementPolicy.Default, SuperRegions = [] } : database;
        var needs = RangeNeeds.Of(spec, home, TableGoals.Of(database, table)) with { IsGlobal = isGlobal };
        var failover = table.Spec.Failover.RemoveAll(region => region == home || !needs.Regions.Contains(region));
        return needs.Goal != SurvivalGoal.Region || failover.IsEmpty ? needs : needs with { Failover = failover, SecondaryRegion = null };
    }

    // A partition that its table has left still has old versions of rows. It follows the table only within its super region.
    private static RangeNeeds? OfOldVersions(DatabaseSpec database, TableDescriptor table, long partition)
    {
        if (table.FormerHomeOf(partition) is not { } former
            || database.SuperRegions.FirstOrDefault(group => group.Regions.Contains(former)) is not { } group
            || (table.Spec.Locality is not TableLocality.Global && group.Regions.Contains(table.HomeRegion)))
        {
            return null;
        }

        var maySpread = group.Regions.Length >= TableGoals.RegionsForRegionGoal && database.Placement == PlacementPolicy.Default;
        return RangeNeeds.Of(database, former, maySpread ? table.Spec.Survive ?? database.Survive : SurvivalGoal.Zone);
    }
}
