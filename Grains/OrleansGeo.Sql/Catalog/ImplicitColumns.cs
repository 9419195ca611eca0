namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The hidden columns that a table has for the store and not for its user: the rowid, and the present or an earlier region column. They
/// give way to everything else that has their name.
/// </summary>
internal static class ImplicitColumns
{
    /// <summary>The name of the region column that REST and the SDK use too.</summary>
    public const string Region = "region";

    /// <summary>CockroachDB's name, for tables in which the usual one means something else.</summary>
    public const string OtherRegion = "crdb_region";

    /// <summary>True for such a column. A restored table does not record its earlier region columns, so their names count too.</summary>
    public static bool IsImplicit(TableDescriptor table, ColumnSpec column) => column.Hidden
        && (HasGeneratedName(column) || (table.Spec.Locality as TableLocality.RegionalByRow)?.Column == column.Name
            || table.FormerLayouts.Any(layout => layout.RegionColumnId == table.ColumnIds[table.IndexOf(column.Name)]));

    /// <summary>Returns another name for a column if its user has not chosen the present one; else null.</summary>
    public static string? NextNameOf(ColumnSpec column, Func<string, bool> isTaken)
    {
        if (!HasGeneratedName(column))
        {
            return null;
        }

        return PrimaryKeys.IsRowId(column) ? PrimaryKeys.NewRowId(isTaken).Name
            : DefinitionNames.Numbered(static number => OtherRegion + number, isTaken);
    }

    private static bool HasGeneratedName(ColumnSpec column) =>
        PrimaryKeys.IsRowId(column) || column is { Hidden: true, Name: Region or OtherRegion };
}
