using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The views of information_schema for domains, and the columns by which its views describe a type.</summary>
internal static class TypeViews
{
    private const int TextBytesMax = 1 << 30;
    private const int CharacterBytesMax = 4;

    public static SystemTable[] Create() => [Domains(), DomainConstraints()];

    public static SystemTableBuilder<T> WithDomain<T>(this SystemTableBuilder<T> view, Func<T, DomainType?> domain) => view
        .WithContext("domain_catalog", (item, context) => domain(item) is null ? null : context.Database)
        .With("domain_schema", item => domain(item)?.Identity.Schema)
        .With("domain_name", item => domain(item)?.Identity.Name);

    public static SystemTableBuilder<T> WithType<T>(
        this SystemTableBuilder<T> view, Func<T, SqlType> type, bool namesArrays = false) => view
        .With("data_type", item => type(item) is { Element: not null, Domain: null } && !namesArrays ? "ARRAY" : NameOf(type(item)))
        .WithContext("udt_catalog", static (_, context) => context.Database)
        .With("udt_schema", item => type(item).Definition?.Identity.Schema ?? BuiltInObjects.CatalogSchema)
        .WithCatalog("udt_name", (item, catalog) => catalog.Objects.Types.RowOf(type(item))?.Name)
        .WithContext("collation_catalog", (item, context) => type(item).Collation is null ? null : context.Database)
        .WithCatalog("collation_schema", (item, catalog) => CatalogCollations.Of(type(item), catalog)?.Schema)
        .With("collation_name", item => type(item).Collation?.Name)
        .WithLimits(item => type(item) is { Domain: null } plain ? plain : SqlType.Unknown);

    private static SystemTableBuilder<T> WithLimits<T>(this SystemTableBuilder<T> view, Func<T, SqlType> type) => view
        .With("character_maximum_length", item => type(item).Length)
        .With("character_octet_length", item =>
            type(item) is { Kind: >= TypeKind.Text and <= TypeKind.Char } text ? text.Length * CharacterBytesMax ?? TextBytesMax : null)
        .With("numeric_precision", item => TypeLimits.DigitsOf(type(item)).Precision)
        .With("numeric_precision_radix", item => TypeLimits.DigitsOf(type(item)).Radix)
        .With("numeric_scale", item => TypeLimits.ScaleOf(type(item)))
        .With("datetime_precision", item => TypeLimits.SecondDigitsOf(type(item)));

    private static string NameOf(SqlType type) =>
        type is { Definition: not null } or { Kind: TypeKind.Citext } ? "USER-DEFINED" : type.Name;

    private static SystemTable Domains() => new SystemTableBuilder<DomainType>(13320, "information_schema.domains", """
        domain_catalog domain_schema domain_name:name data_type:varchar character_maximum_length character_octet_length:int4
        character_set_catalog character_set_schema character_set_name collation_catalog collation_schema collation_name:name
        numeric_precision numeric_precision_radix numeric_scale datetime_precision:int4 interval_type:varchar interval_precision:int4
        domain_default:varchar udt_catalog udt_schema udt_name scope_catalog scope_schema scope_name:name maximum_cardinality:int4
        dtd_identifier:name
        """)
        .WithDomain(static domain => domain)
        .WithType(static domain => domain.Base, namesArrays: true)
        .WithCatalog("domain_default", DefinitionTexts.OfDefault)
        .WithConstant("1", "dtd_identifier")
        .Of(static catalog => catalog.Objects.Types.All.OfType<DomainType>());

    private static SystemTable DomainConstraints() =>
        new SystemTableBuilder<CatalogConstraint>(13310, "information_schema.domain_constraints", """
            constraint_catalog constraint_schema constraint_name domain_catalog domain_schema domain_name:name is_deferrable
            initially_deferred:varchar
            """)
            .WithConstraint(static check => (check.Table.Schema, check.Name))
            .WithDomain(static check => check.Domain)
            .WithConstant("NO", "is_deferrable", "initially_deferred")
            .Of(static catalog => catalog.Objects.DomainChecks);
}
