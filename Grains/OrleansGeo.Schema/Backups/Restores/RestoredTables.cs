namespace OrleansGeo.Schema.Backups;

/// <summary>Computes the record of a restored table from that of the original. Pure.</summary>
internal static class RestoredTables
{
    /// <summary>Returns null when the rows of the original fit a table with a name in a database.</summary>
    /// <param name="original">The original, with only those partitions that may have rows.</param>
    /// <param name="name">The new name.</param>
    /// <param name="database">The new database.</param>
    /// <param name="regions">The mapping of regions.</param>
    /// <param name="before">The regions of the original database. Rows of a region that it had dropped stay without a home.</param>
    public static GeoError? Check(
        TableDescriptor original, string name, DatabaseSpec database, RegionMapping regions, ImmutableArray<string> before)
    {
        var spec = SpecOf(original, name, database, regions);
        var error = CatalogRules.Check(spec, database, out _) ?? CheckRows(original, spec, database, regions, before);
        return error is null ? null : error with { Detail = $"the table {original.Spec.Name} cannot be restored: {error.Detail}" };
    }

    /// <summary>Returns null unless the new table lets rows leave the regions that they were bound to, without a mapping.</summary>
    public static GeoError? CheckHomes(
        TableDescriptor original, ImmutableArray<BackupPart> parts, TableDescriptor table, DatabaseSpec database, RegionMapping regions)
    {
        foreach (var partition in original.Partitions)
        {
            var within = RowHome.Of(database, table, PartitionFor(table, partition, regions)).Within;
            var left = parts.Where(part => part.Partition == partition.Id).Select(static part => part.Home).FirstOrDefault(home =>
                !home.Within.IsEmpty && !regions.Names(home.Region)
                && (within.IsEmpty || within.Except(home.Within.Select(regions.Map)).Any()));
            if (left is not null)
            {
                return new(
                    GeoErrorKind.Unprocessable, "rows-leave-region",
                    $"rows of the table {original.Spec.Name} must stay in {string.Join(", ", left.Within)}, and would not in the database "
                    + $"{database.Name}; to allow that, map the region {left.Region}, if need be to itself", "regions");
            }
        }

        return null;
    }

    /// <summary>Returns the record of the new table. Columns keep their ids and added defaults, so that stored rows stay valid.</summary>
    public static TableDescriptor Create(
        TableDescriptor original, string name, DatabaseSpec database, RegionMapping regions, ref long nextId)
    {
        var spec = SpecOf(original, name, database, regions);
        var empty = CatalogChanges.NewTable(nextId, database, spec);
        var next = nextId + empty.Partitions.Length;
        var dropped = spec.Locality is not TableLocality.RegionalByRow ? []
            : original.Partitions.Select(partition => regions.Map(partition.Region)).Except(database.Regions);
        var table = DroppedTables.WithoutDrop(original).WithoutValidations() with
        {
            Id = empty.Id,
            Database = database.Name,
            Spec = spec,
            HomeRegion = empty.HomeRegion,
            EffectiveGoal = empty.EffectiveGoal,
            Partitions = [.. empty.Partitions, .. dropped.Select(region => new TablePartition(next++, region) { TakesRows = false })],
            IndexStates = [.. spec.Indexes.Select(_ => new IndexState(next++, IndexPhase.Ready))],
            MinSchemaVersion = 0,
            Becomes = null,
            GatherRegion = null,
            FormerLayouts = [],
            Earlier = [],
            FormerNames = [],
            Lineage = null,
            Origins = [],
            LoadedAt = HlcTimestamp.Zero,
            Successor = 0,
        };
        nextId = next;
        return table;
    }

    /// <summary>Returns the partition of the new table for the rows of a partition of the original.</summary>
    public static long PartitionFor(TableDescriptor table, TablePartition original, RegionMapping regions) =>
        table.Spec.Locality is TableLocality.RegionalByRow ? table.PartitionIn(regions.Map(original.Region))!.Id : table.Id;

    // An index that was being added or dropped may not fit the rows, for example if it is unique.
    private static TableSpec SpecOf(TableDescriptor original, string name, DatabaseSpec database, RegionMapping regions) =>
        WithoutLostDefault(regions.Map(original.Spec), database) with
        {
            Name = name,
            Survive = RegionMapping.CanSurviveRegion(database) ? original.Spec.Survive : null,
            Indexes = [.. original.Spec.Indexes.Where((_, i) => original.IndexStates[i].Phase == IndexPhase.Ready)],
        };

    // The default of a region column stays in the record of a table when its region is dropped.
    private static TableSpec WithoutLostDefault(TableSpec spec, DatabaseSpec database) => spec with
    {
        Columns =
        [
            .. spec.Columns.Select(column => column.Name == (spec.Locality as TableLocality.RegionalByRow)?.Column
                && column.Default is { IsNull: false } region && !database.Regions.Contains(region.AsString())
                    ? column with { Default = null } : column),
        ],
    };

    private static GeoError? CheckRows(
        TableDescriptor original, TableSpec spec, DatabaseSpec database, RegionMapping regions, ImmutableArray<string> before)
    {
        if (spec.Locality is not TableLocality.RegionalByRow { Column: var column })
        {
            return null;
        }

        string[] homes = [.. original.Partitions.Select(static partition => partition.Region)];
        if (Array.Find(homes, home => before.Contains(home) && !database.Regions.Contains(regions.Map(home))) is { } missing)
        {
            return new(
                GeoErrorKind.Unprocessable, "region-not-in-database",
                $"it has rows in {missing}; map that region to one of {string.Join(", ", database.Regions)}", "regions");
        }

        var isUniqueWithRegion = spec.PrimaryKey.Contains(column)
            || spec.Indexes.Any(index => index.Unique && index.Columns.Contains(IndexSpec.ElementOf(column)));
        return isUniqueWithRegion && homes.DistinctBy(regions.Map).Count() < homes.Length
            ? new(
                GeoErrorKind.Unprocessable, "region-in-key",
                $"{column} is part of its key or of a unique index, so two regions with rows cannot become one", "regions")
            : null;
    }
}
