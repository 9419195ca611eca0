namespace OrleansGeo.Schema.Backups;

/// <summary>The home region of rows, and the regions that they must not leave; none if they may be anywhere. Pure.</summary>
internal sealed record RowHome(string Region, ImmutableArray<string> Within)
{
    public static RowHome Of(DatabaseSpec database, TableDescriptor table, long partition)
    {
        // A partition that its table has left has old versions of rows, which stay in their super region.
        if (table.FormerHomeOf(partition) is { } former && Domicile.GroupOf(database, former) is not null)
        {
            return new(former, Domicile.RegionsOf(database, former));
        }

        var region = table.Spec.Locality is TableLocality.RegionalByRow && table.HomeOf(partition) is { } own
            && database.Regions.Contains(own) ? own
            : (table.Spec.Locality as TableLocality.Regional)?.Region is { } named && database.Regions.Contains(named) ? named
            : database.PrimaryRegion;
        return new(region, table.Spec.Locality is TableLocality.Global ? [] : Domicile.RegionsOf(database, region));
    }

    /// <summary>Returns the home by the current records, which also binds earlier versions of rows; null if the table is gone.</summary>
    /// <param name="view">The records.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="at">The moment of the rows; null for any. A partition that its table had left by then has none, and binds none.</param>
    public static RowHome? Current(SystemView view, long partition, HlcTimestamp? at = null) =>
        view.TableOf(partition)?.Info is { } table ? Current(view, table, partition, at) : null;

    /// <summary>The same for a partition of a table whose record may be gone. A successor binds the rows of the same region.</summary>
    public static RowHome? Current(SystemView view, TableDescriptor then, long partition, HlcTimestamp? at = null)
    {
        if (TableSuccession.TodayOf(view, then) is not { } table || view.DatabaseOrDropped(table.Database) is not { } database
            || database.Id > table.Id)
        {
            return null;
        }

        if (table.Id != then.Id)
        {
            var region = (at is { } past ? PastTables.At(then, past) : then).HomeOf(partition);
            var own = table.Partitions.Where(one => region is { Length: > 0 } && one.Region == region).Select(static one => one.Id);
            return Of(database.Spec, table, own.FirstOrDefault(table.Id));
        }

        return table.HomeOf(partition) is null ? null
            : Of(database.Spec, table, at is { } moment && IsLeft(table, partition, moment) ? table.Id : partition);
    }

    public bool IsSame(RowHome other) => Region == other.Region && Within.ToHashSet().SetEquals(other.Within);

    /// <summary>True if the rows may be in every region in which those of another home may be.</summary>
    public bool Allows(RowHome other) => Within.IsEmpty || (!other.Within.IsEmpty && other.Within.All(Within.Contains));

    private static bool IsLeft(TableDescriptor table, long partition, HlcTimestamp at) =>
        table.HomeOf(partition) is { Length: 0 } && PastTables.At(table, at).HomeOf(partition) is not { Length: > 0 };
}
