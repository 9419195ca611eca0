namespace OrleansGeo.WebConsole.Parts;

/// <summary>Describes where the rows of a table are.</summary>
internal static class LocalityWords
{
    public static string Short(TableInfo table) => table.Spec.Locality switch
    {
        TableLocality.Global => "global",
        TableLocality.Regional => "regional",
        TableLocality.RegionalByRow { Follows: { } parent } => $"follows {parent.Table}",
        _ => "by row",
    };

    public static string Sentence(TableInfo table) => table.Spec.Locality switch
    {
        TableLocality.Global => "Global: every region reads it locally, and writes wait for the farthest region",
        TableLocality.Regional => $"Regional: at home in {table.HomeRegion}",
        TableLocality.RegionalByRow { Follows: { } parent } =>
            $"Regional by row: each row is at home with the row of {parent.Table} that it names in {string.Join(", ", parent.Columns)}",
        _ => $"Regional by row: each row is at home in the region that its column {RegionColumn(table)} names",
    };

    /// <summary>True if its own definition lets other tables follow a table. The node checks the rest.</summary>
    public static bool MayBeParent(TableSpec table) => table.Expiry is null
        && table.Locality is TableLocality.RegionalByRow { Rehome: RehomePolicy.Never } byRow && !table.PrimaryKey.Contains(byRow.Column);

    public static string? RegionColumn(TableInfo table) => (table.Spec.Locality as TableLocality.RegionalByRow)?.Column;
}
