namespace OrleansGeo.Sql;

/// <summary>
/// The hidden columns that a table has for the store and not for its user: the rowid, and the present or an earlier region column. They
/// give way to everything else that has their name.
/// </summary>
internal static class ImplicitColumns
{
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
            : DefinitionNames.Numbered(static number => RegionColumns.Other + number, isTaken);
    }

    private static bool HasGeneratedName(ColumnSpec column) =>
        PrimaryKeys.IsRowId(column) || column is { Hidden: true, Name: RegionColumns.Usual or RegionColumns.Other };
}
