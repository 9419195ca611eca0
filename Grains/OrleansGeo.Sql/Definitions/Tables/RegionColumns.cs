using OrleansGeo.Schema;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Chooses and converts the column that has the region of each row.</summary>
internal static class RegionColumns
{
    private const string TypeName = "crdb_internal_region";

    public static bool IsRegionType(TypeSyntax type) =>
        type is { Name: TypeName or $"public.{TypeName}", IsArray: false, Modifiers.IsEmpty: true };

    /// <summary>Returns the region column of a new table. Without AS, it is a hidden one if the statement declares none.</summary>
    public static ColumnDefinition Choose(CreateTableStatement create, LocalitySyntax locality, List<string> notices)
    {
        ColumnDefinition? Find(string name) => create.Columns.FirstOrDefault(column => column.Name.Text == name);
        if (locality.Name is { } given)
        {
            return Find(given.Text) ?? throw new SqlException(
                SqlStates.UndefinedColumn, $"column \"{given.Text}\" named in REGIONAL BY ROW AS does not exist", given.Offset);
        }

        var name = new Identifier(ImplicitColumns.Region, IsQuoted: true, locality.Offset);
        if (Find(ImplicitColumns.OtherRegion) is { } other)
        {
            return other;
        }

        if (Find(ImplicitColumns.Region) is { Computed: null, IsHidden: false } usual && !IsRegionType(usual.Type))
        {
            name = name with { Text = ImplicitColumns.OtherRegion };
            notices.Add($"the column \"{ImplicitColumns.Region}\" does not place the rows, "
                + $"but the hidden column \"{ImplicitColumns.OtherRegion}\" does; "
                + $"REGIONAL BY ROW AS {ImplicitColumns.Region} would use it");
        }

        return Find(name.Text) ?? new(name, new(TypeName, [], IsArray: false, name.Offset)) { IsHidden = true };
    }

    public static ColumnSpec SpecOf(ColumnDefinition definition, TableDraft table)
    {
        var plain = definition with
        {
            Type = IsRegionType(definition.Type) ? definition.Type with { Name = "text" } : definition.Type,
            IsNullable = false,
            Default = null,
            Computed = null,
        };
        var column = ColumnSpecs.Of(plain, table);
        if (!RegionTypes.IsAllowed(column))
        {
            throw new SqlException(
                SqlStates.InvalidTableDefinition, $"the region column \"{column.Name}\" must be text or an enum", plain.Type.Offset);
        }

        // Without a default, a row gets the region of the called node.
        return definition.Default is not { Syntax: var value } || IsGatewayRegion(value, table.Catalog)
            ? column : column with { Default = Datum.FromString(RegionOf(value, table.Catalog)) };
    }

    /// <summary>Returns the region that a constant names.</summary>
    public static string RegionOf(ExpressionSyntax value, DefinitionCatalog catalog)
    {
        if (WithoutCasts(value, catalog) is not LiteralSyntax { Kind: LiteralKind.String } literal)
        {
            throw SqlException.Unsupported("a region that is not a quoted name", value.Offset);
        }

        return catalog.RegionOf(new(literal.Text, IsQuoted: true, literal.Offset));
    }

    public static ExpressionSyntax WithoutCasts(ExpressionSyntax value, DefinitionCatalog catalog) =>
        value is CastSyntax cast && (IsRegionType(cast.Type) || IsTextOrEnum(cast.Type, catalog))
            ? WithoutCasts(cast.Operand, catalog)
            : value;

    private static bool IsTextOrEnum(TypeSyntax type, DefinitionCatalog catalog) =>
        !type.IsArray
        && (type.Name == "text" || TypeResolution.In(catalog)(type.Schema, type.LocalName) is { Enum: not null, Domain: null });

    private static bool IsGatewayRegion(ExpressionSyntax value, DefinitionCatalog catalog) => WithoutCasts(value, catalog) switch
    {
        CallSyntax { Name: "default_to_database_primary_region", Arguments: [var region] } => IsGatewayRegion(region, catalog),
        var other => other is CallSyntax { Name: "gateway_region", Arguments.IsEmpty: true },
    };
}
