using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The tables of pg_catalog that list the built-in extensions and languages.</summary>
internal static class ExtensionTables
{
    private const string Procedural = "plpgsql";

    private static readonly BuiltInObject[] s_languages = [new(12, "internal"), new(13, "c"), new(14, "sql"), new(13_563, Procedural)];

    public static SystemTable[] Create() => [Installed(), Available(), Languages()];

    public static long OidOfLanguage(string name) => s_languages.First(one => one.Name == name).Oid;

    private static SystemTable Installed() =>
        new SystemTableBuilder<BuiltInExtension>(3079, "pg_extension", """
            oid:oid extname:name extowner extnamespace:oid extrelocatable:bool extversion:text extconfig:_oid extcondition:_text
            """)
            .With("oid", static one => one.Oid)
            .With("extname", static one => one.Name)
            .WithCatalog("extnamespace", static (one, catalog) =>
                catalog.Objects.SchemaOids[one.Functions.Count == 0 ? BuiltInObjects.CatalogSchema : catalog.Objects.ExtensionSchema])
            .With("extversion", static one => one.Version)
            .WithConstant(BuiltInObjects.RoleOid, "extowner")
            .Of(static catalog => catalog.Objects.Extensions);

    private static SystemTable Available() =>
        new SystemTableBuilder<BuiltInExtension>(12081, "pg_available_extensions", """
            name:name default_version installed_version comment:text
            """)
            .With("name", static one => one.Name)
            .With("default_version", static one => one.Version)
            .With("installed_version", static one => one.Version)
            .With("comment", static one => one.Comment)
            .Of(BuiltInExtension.All);

    private static SystemTable Languages() =>
        new SystemTableBuilder<BuiltInObject>(2612, "pg_language", """
            oid:oid lanname:name lanowner:oid lanispl lanpltrusted:bool lanplcallfoid laninline lanvalidator:oid lanacl:_text
            """)
            .With("oid", static one => one.Oid)
            .With("lanname", static one => one.Name)
            .With("lanispl", static one => one.Name == Procedural)
            .With("lanpltrusted", static one => one.Name is Procedural or "sql")
            .WithConstant(BuiltInObjects.RoleOid, "lanowner")
            .Of(s_languages);
}
