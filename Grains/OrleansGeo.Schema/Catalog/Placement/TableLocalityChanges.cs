namespace OrleansGeo.Schema;

/// <summary>
/// Applies a change of a table's locality, or of its database, to the record of the table. Rows keep their keys: the home region of a
/// partition changes, and its ranges follow. Pure.
/// </summary>
internal static class TableLocalityChanges
{
    /// <summary>The stable word for the operation.</summary>
    internal const string Kind = "change-table";

    /// <summary>Returns the specification after a change.</summary>
    public static TableSpec Apply(TableSpec spec, TableMove move) => spec with
    {
        Locality = move.Locality ?? spec.Locality,
        Survive = move.Survive is { } own ? own.Goal : spec.Survive,
        Failover = move.Failover ?? spec.Failover,
    };

    /// <summary>Returns the change that reverts another one.</summary>
    public static TableMove Undo(TableSpec before, TableMove move) => new(
        move.Locality is null ? null : before.Locality,
        move.Survive is null ? null : new(before.Survive),
        move.Failover is null ? null : before.Failover);

    /// <summary>True when the change would leave the table as it is.</summary>
    public static bool IsApplied(TableDescriptor table, TableMove move)
    {
        var wanted = table with { Spec = table.Spec with { Locality = table.Becomes ?? table.Spec.Locality } };
        return AreSame(wanted, wanted with { Spec = Apply(wanted.Spec, move) });
    }

    /// <summary>True when two records are equal.</summary>
    public static bool AreSame(TableDescriptor a, TableDescriptor b) =>
        SystemRecords.Encode(a).AsSpan().SequenceEqual(SystemRecords.Encode(b));

    /// <summary>Returns an error when a change is impossible. Otherwise <paramref name="after"/> is the table after it.</summary>
    public static GeoError? Check(TableDescriptor table, TableMove move, DatabaseSpec database, ref long nextId, out TableDescriptor after)
    {
        after = table;
        if (move == new TableMove())
        {
            return PlacementRules.Refusal("nothing-to-change", "the change contains nothing to change", "body");
        }

        if ((CatalogRules.Check(Apply(table.Spec, move), database, out var spec) ?? PartitionMerge.Check(table.Spec, spec)) is { } refused)
        {
            return refused;
        }

        if (ColumnRules.CheckFree(table, spec.Columns.Skip(table.Spec.Columns.Length)) is { } taken)
        {
            return taken;
        }

        // If the table lacks the region column, the column is added together with the locality.
        var added = Enumerable.Range(table.NextColumnId(), spec.Columns.Length - table.Spec.Columns.Length);
        after = Follow(
            table with
            {
                Spec = spec,
                ColumnIds = table.ColumnIds.AddRange(added),
                Becomes = move.Locality is null ? table.Becomes : null,
                GatherRegion = move.Locality is null ? table.GatherRegion : null,
            },
            database, ref nextId);
        if (PlacementRules.CheckGoals(database, [after]) is { } unmet)
        {
            return unmet;
        }

        after = table.Spec.Locality is TableLocality.RegionalByRow && spec.Locality is not TableLocality.RegionalByRow
            ? PartitionMerge.Begin(table, after, database, ref nextId) : after;
        return null;
    }

    /// <summary>Hides the region column that a change has added, so that statements of SQL keep their meaning.</summary>
    public static TableDescriptor HideAddedColumn(TableDescriptor before, TableDescriptor after)
    {
        var columns = after.Spec.Columns.Select((column, i) => i < before.Spec.Columns.Length ? column : column with { Hidden = true });
        return after with { Spec = after.Spec with { Columns = [.. columns] } };
    }

    /// <summary>
    /// Returns the tables of a database after a change of the database. Partitions that are new in them have no real ids yet.
    /// </summary>
    public static ImmutableArray<TableDescriptor> Follow(IEnumerable<TableDescriptor> tables, DatabaseSpec after, DatabaseChange change)
    {
        long none = 0;
        return [.. tables.Select(table => Follow(Forced(table, change), after, ref none))];
    }

    /// <summary>
    /// Returns the record that follows from the specification of a table and from its database. A table that is regional by row gets a
    /// partition in each region that has none. Partitions are never removed: an empty one costs nothing, and rows that a node still writes
    /// there by an older record are found.
    /// </summary>
    public static TableDescriptor Follow(TableDescriptor table, DatabaseSpec database, ref long nextId)
    {
        var home = table.Spec.Locality is TableLocality.Regional { Region: { } named } ? named : database.PrimaryRegion;
        return table with
        {
            Spec = table.Spec.Locality is not TableLocality.Global { Except: [_, ..] except } ? table.Spec : table.Spec with
            {
                Locality = new TableLocality.Global { Except = except.RemoveAll(region => !database.Regions.Contains(region)) },
            },
            HomeRegion = home,
            EffectiveGoal = TableGoals.Of(database, table),
            Partitions = table.Spec.Locality is TableLocality.RegionalByRow ? ByRow(table, database, ref nextId)
                : [.. table.Partitions.Select(partition => partition.Id == table.Id ? partition with { Region = home } : partition)],
        };
    }

    /// <summary>
    /// Returns the table after every node looks for rows in all its partitions: then the partitions in the regions of the database accept
    /// rows. Null when they already do.
    /// </summary>
    public static TableDescriptor? Opened(TableDescriptor table, DatabaseSpec database)
    {
        if (table.Becomes is not null || table.Spec.Locality is not TableLocality.RegionalByRow)
        {
            return null;
        }

        ImmutableArray<TablePartition> opened =
        [
            .. table.Partitions.Select(partition =>
                database.Regions.Contains(partition.Region) && table.PartitionIn(partition.Region) == partition
                    ? partition with { TakesRows = true } : partition),
        ];
        return opened.SequenceEqual(table.Partitions) ? null : table with { Partitions = opened, SchemaVersion = table.SchemaVersion + 1 };
    }

    // Keeps the partition that the table had while it had a single home region.
    private static ImmutableArray<TablePartition> ByRow(TableDescriptor table, DatabaseSpec database, ref long nextId)
    {
        var partitions = table.Partitions.ToBuilder();
        for (var i = 0; i < partitions.Count; i++)
        {
            var isMergeTarget = table.Becomes is not null && partitions[i].Id == table.GatherPartition().Id;
            partitions[i] = partitions[i] with
            {
                TakesRows = isMergeTarget || (partitions[i].TakesRows && database.Regions.Contains(partitions[i].Region)),
            };
        }

        foreach (var region in database.Regions)
        {
            if (!partitions.Any(partition => partition.Region == region))
            {
                partitions.Add(new(nextId++, region) { TakesRows = false });
            }
        }

        return partitions.ToImmutable();
    }

    /// <summary>
    /// Moves the home of a table to the primary region if its region is dropped by force, also if it was only about to move there.
    /// </summary>
    public static TableDescriptor Forced(TableDescriptor table, DatabaseChange change)
    {
        return change is not DatabaseChange.DropRegion { Force: true } drop ? table : table with
        {
            Spec = table.Spec with
            {
                Locality = Without(table.Spec.Locality),
                Failover = table.Spec.Failover.Remove(drop.Region),
            },
            Becomes = table.Becomes is { } becomes ? Without(becomes) : null,
        };

        TableLocality Without(TableLocality locality) =>
            locality is TableLocality.Regional { Region: { } home } && home == drop.Region ? new TableLocality.Regional() : locality;
    }

    /// <summary>Describes a change in words.</summary>
    public static string Describe(TableMove move)
    {
        var parts = new List<string>();
        if (move.Locality is { } locality)
        {
            parts.Add("locality: " + locality switch
            {
                TableLocality.Regional regional => $"regional in {regional.Region ?? "the primary region"}",
                TableLocality.RegionalByRow byRow => $"regional by row, by {byRow.Column}",
                TableLocality.Global { Except: [_, ..] except } => $"global except {string.Join(", ", except)}",
                _ => "global",
            });
        }

        if (move.Survive is { } own)
        {
            parts.Add($"survive: {(own.Goal is { } goal ? $"a {goal.ToString().ToLowerInvariant()}" : "as the database")}");
        }

        if (move.Failover is { } failover)
        {
            parts.Add($"failover: {(failover.IsEmpty ? "none" : string.Join(", ", failover))}");
        }

        return string.Join(", ", parts);
    }
}
