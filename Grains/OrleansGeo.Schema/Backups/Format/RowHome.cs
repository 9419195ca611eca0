namespace OrleansGeo.Schema;

/// <summary>The home region of rows, and the regions that they must not leave; none if they may be anywhere. Pure.</summary>
internal sealed record RowHome(string Region, ImmutableArray<string> Within)
{
    public static RowHome Of(DatabaseSpec database, TableInfo table, long partition)
    {
        var region = table.Spec.Locality is TableLocality.RegionalByRow && table.HomeOf(partition) is { } own
            && database.Regions.Contains(own) ? own
            : (table.Spec.Locality as TableLocality.Regional)?.Region is { } named && database.Regions.Contains(named) ? named
            : database.PrimaryRegion;
        return new(
            region,
            table.Spec.Locality is TableLocality.Global ? []
            : database.Placement == PlacementPolicy.Restricted ? [region]
            : Domicile.GroupOf(database, region)?.Regions ?? []);
    }

    /// <summary>Returns the home by the current records, which also binds earlier versions of rows; null if the table is gone.</summary>
    public static RowHome? Current(SystemView view, long partition) =>
        view.TableOf(partition)?.Info is { } table && view.Databases.TryGetValue(table.Database, out var database) && database.Id < table.Id
            ? Of(database.Spec, table, partition) : null;

    public bool IsSame(RowHome other) => Region == other.Region && Within.ToHashSet().SetEquals(other.Within);

    /// <summary>True if the rows may be in every region in which those of another home may be.</summary>
    public bool Allows(RowHome other) => Within.IsEmpty || (!other.Within.IsEmpty && other.Within.All(Within.Contains));
}
