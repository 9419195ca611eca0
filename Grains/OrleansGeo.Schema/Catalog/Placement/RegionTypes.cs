using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>The types of region columns. Rows can move to any region of their database, so the type must have them all. Pure.</summary>
internal static class RegionTypes
{
    public static bool IsAllowed(ColumnSpec column) =>
        RowLayout.TypeOf(column).WithDomain is { Kind: TypeKind.Text or TypeKind.VarChar or TypeKind.Enum, Domain: null };

    /// <summary>Returns the enum of the region column of a table, or null.</summary>
    public static EnumType? EnumOf(TableSpec table, TableLocality locality) => locality is TableLocality.RegionalByRow byRow
        ? TypeRecords.In(table.Columns.FirstOrDefault(column => column.Name == byRow.Column))?.Enum
        : null;

    /// <summary>Returns null unless that enum lacks one of some regions.</summary>
    public static GeoError? CheckLabels(TableSpec table, TableLocality locality, IEnumerable<string> regions) =>
        EnumOf(table, locality) is { } type && regions.Except(type.Labels).FirstOrDefault() is { } missing
            ? DefinitionErrors.Of(
                SqlStates.InvalidTableDefinition, "wrong-type",
                $"the region column of {table.Name} has the enum {type.Identity.Display}, which lacks the region {missing}; "
                + "add it with ALTER TYPE … ADD VALUE", "region")
            : null;
}
