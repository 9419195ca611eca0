namespace OrleansGeo.Schema;

/// <summary>
/// Computes the records of a table that becomes regional by row, or stops being so. When it becomes regional by row, its rows stay where
/// they are, and a new column stores their region. When it stops, its rows are moved to the main partition, which has the id of the table,
/// while clients read and write them. The table gets its new locality when the other partitions are empty.
/// <para>
/// The rows of the new home may be bound to regions in which the main partition is not. Then all rows first move to the partition of the
/// new home. The empty main partition then gets that region too, and receives the rows once its ranges have arrived there. Pure.
/// </para>
/// </summary>
internal static class PartitionMerge
{
    /// <summary>Test builds only: rows are moved to the main partition, wherever it is.</summary>
    public const string BugGathersOutside = "locality.gathers-outside-super-region";

    private const string Field = "locality";

    /// <summary>Returns null when the rows of a table fit another locality as they are, or can be moved to one region for it.</summary>
    public static GeoError? Check(TableSpec before, TableSpec after) => (before.Locality, after.Locality) switch
    {
        (TableLocality.RegionalByRow now, TableLocality.RegionalByRow then) => LocalityRules.CheckMove(now, then),
        (TableLocality.RegionalByRow from, not TableLocality.RegionalByRow) when before.PrimaryKey.Contains(from.Column) =>
            PlacementRules.Refusal(
                "region-in-key",
                $"the rows of {before.Name} cannot be moved to one region, because the region column {from.Column} is part of their key: "
                + "copy them into another table", Field),
        (not TableLocality.RegionalByRow, TableLocality.RegionalByRow to)
            when to.As is not null || before.Columns.Any(column => column.Name == to.Column) => PlacementRules.Refusal(
                "rows-would-move",
                $"the rows of {before.Name} stay in their region, which a new column stores: name one that the table does not have, "
                + "without a rule that computes it", Field),
        _ => null,
    };

    /// <summary>
    /// Returns the record of a table whose rows are to be moved to one region. New rows without a region go there. Clients may still give
    /// other regions to rows.
    /// </summary>
    /// <param name="before">The table before the change.</param>
    /// <param name="after">The table after the change.</param>
    /// <param name="database">Its database.</param>
    /// <param name="nextId">The next id for new partitions.</param>
    public static TableDescriptor Begin(TableDescriptor before, TableDescriptor after, DatabaseSpec database, ref long nextId)
    {
        var column = ((TableLocality.RegionalByRow)before.Spec.Locality).Column;
        var leaving = TableLocalityChanges.Follow(
            after with
            {
                Spec = after.Spec with { Locality = new TableLocality.RegionalByRow(column) },
                Partitions = before.Partitions,
                Becomes = after.Spec.Locality,
                GatherRegion = before.GatherRegion,
            },
            database, ref nextId);
        return TargetOf(leaving, database) is { TakesRows: true } target ? GatherIn(leaving, target) : leaving;
    }

    /// <summary>Returns the partition to which the rows of a table must move next.</summary>
    internal static TablePartition TargetOf(TableDescriptor table, DatabaseSpec database)
    {
        var main = table.Partitions.First(partition => partition.Id == table.Id);
        var home = NewHomeOf(table, database);
        var bound = table.Becomes is TableLocality.Global ? [] : Domicile.RegionsOf(database, home);
        return bound.IsEmpty || bound.Contains(PlaceOf(main, database)) || PlantedBug.Is(BugGathersOutside)
            ? main : table.PartitionIn(home)!;
    }

    /// <summary>Returns the region in which the ranges of a partition are at home.</summary>
    internal static string PlaceOf(TablePartition partition, DatabaseSpec database) =>
        database.Regions.Contains(partition.Region) ? partition.Region : database.PrimaryRegion;

    /// <summary>Returns the super region of a partition if the future locality of its table is not within it; otherwise null.</summary>
    internal static SuperRegion? SuperRegionLeft(TableDescriptor table, TablePartition partition, DatabaseSpec database) =>
        partition.Region.Length > 0 && Domicile.GroupOf(database, PlaceOf(partition, database)) is { } group
        && !(table.Becomes is TableLocality.Global ? database.Regions : [NewHomeOf(table, database)]).All(group.Regions.Contains)
        && !PlantedBug.Is(BugGathersOutside) ? group : null;

    /// <summary>Returns the record by which rows move to a partition.</summary>
    internal static TableDescriptor GatherIn(TableDescriptor table, TablePartition target) => table with
    {
        GatherRegion = target.Id == table.Id ? null : target.Region,
        Partitions = [.. table.Partitions.Select(one => one.Region == target.Region ? one with { TakesRows = one.Id == target.Id } : one)],
    };

    /// <summary>
    /// Returns the next record of a table when all its rows were found in one partition. The first record lets the other partitions accept
    /// no more rows. When that is in force and they are still empty, the second record gives the table its new locality, or the main
    /// partition its new region.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="database">Its database.</param>
    /// <param name="emptyAt">A timestamp from which the other partitions are empty; null if the record cannot hold it yet.</param>
    public static TableDescriptor Next(TableDescriptor table, DatabaseSpec database, HlcTimestamp? emptyAt)
    {
        var (full, next) = (table.GatherPartition(), IndexSteps.Newer(table));
        if (table.Partitions.Any(partition => partition.TakesRows && partition != full))
        {
            return next with { Partitions = [.. table.Partitions.Select(partition => partition with { TakesRows = partition == full })] };
        }

        next = emptyAt is { } until ? next with { FormerLayouts = table.FormerLayouts.Add(PastTables.LayoutOf(table, until)) } : next;
        return full.Id == table.Id ? End(next, database) : next with
        {
            Partitions = [.. table.Partitions.Select(one => one.Id == table.Id ? one with { Region = full.Region } : one)],
        };
    }

    private static string NewHomeOf(TableDescriptor table, DatabaseSpec database) =>
        (table.Becomes as TableLocality.Regional)?.Region ?? database.PrimaryRegion;

    // The region column becomes an ordinary column. For the existing rows, it contains the region to which they were moved.
    private static TableDescriptor End(TableDescriptor table, DatabaseSpec database)
    {
        long none = 0;
        var column = ((TableLocality.RegionalByRow)table.Spec.Locality).Column;
        var mergedIn = Datum.FromString(table.HomeOf(table.Id)!);
        var merged = table with
        {
            Spec = table.Spec with
            {
                Locality = table.Becomes!,
                Columns = [.. table.Spec.Columns.Select(one => one.Name == column ? one with { Default = mergedIn } : one)],
            },
            Becomes = null,
            GatherRegion = null,
            Partitions = [.. table.Partitions.Select(one => one.Id == table.Id ? one : one with { Region = string.Empty })],
        };
        return TableLocalityChanges.Follow(merged, database, ref none);
    }
}
