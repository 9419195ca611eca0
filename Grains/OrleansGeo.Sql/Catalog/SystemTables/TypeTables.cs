using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The tables of pg_catalog that describe types. Drivers read them when they connect, which must work without a quorum. So they show the
/// catalog as the node has it.
/// </summary>
internal static class TypeTables
{
    public static SystemTable[] Create() => [Types(), Labels(), .. TypeViews.Create()];

    private static string SchemaOf(BuiltInType type) => type.Definition?.Identity.Schema ?? BuiltInObjects.CatalogSchema;

    private static SystemTable Types() =>
        new SystemTableBuilder<BuiltInType>(CatalogTypes.TableOid, "pg_type", """
            oid:oid typname:name typnamespace typowner:oid typlen:int2 typbyval:bool typtype typcategory:char typispreferred
            typisdefined:bool typdelim:char typrelid:oid typsubscript:regproc typelem typarray:oid typinput typoutput typreceive typsend
            typmodin typmodout typanalyze:regproc typalign typstorage:char typnotnull:bool typbasetype:oid typtypmod typndims:int4
            typcollation:oid typdefaultbin typdefault:text typacl:_text
            """)
            .With("oid", static type => type.Oid)
            .With("typname", static type => type.Name)
            .With("typlen", static type => type.Type.Behavior.Length)
            .With("typbyval", static type => type.Type.Behavior.IsPassedByValue)
            .With("typtype", static type => LetterOf(type.Type))
            .With("typcategory", static type => type.Type.Behavior.CategoryLetter)
            .With("typispreferred", static type => type.Definition is null && type.Type.IsPreferred())
            .With("typelem", static type => type.ElementOid)
            .With("typarray", static type => type.ArrayOid)
            .With("typinput", static type => type.Input.Oid)
            .With("typreceive", static type => type.Receive.Oid)
            .With("typalign", static type => type.Type.Behavior.Alignment)
            .With("typstorage", static type => type.Type.Behavior.StorageStrategy)
            .With("typcollation", static type => type.Type.Behavior.CollationOid)
            .With("typnotnull", static type => type.Type.Domain?.Rules.IsRequired ?? false)
        .With("typbasetype", static type => type.Type.Domain is { } domain ? TypeNames.DeclaredOid(domain.Base) : 0)
        .With("typtypmod", static type => type.Type.Domain is { } domain ? WireTypes.DeclaredModifierOf(domain.Base) : -1)
        .With("typndims", static type => type.Type.Domain?.Base is { Element: not null, Domain: null } ? 1 : 0)
        .WithCatalog("typdefault", static (type, catalog) => DefinitionTexts.OfDefault(type.Type.Domain, catalog))
        .WithCatalog("typdefaultbin", static (type, catalog) => DefinitionTexts.OfDefault(type.Type.Domain, catalog))
        .WithCatalog("typnamespace", static (type, catalog) => catalog.Objects.SchemaOids[SchemaOf(type)])
        .WithConstant(BuiltInObjects.RoleOid, "typowner").WithConstant(true, "typisdefined")
            .WithConstant(',', "typdelim")
            .WithRole("typrelid", SystemColumnRole.CompositeRelation)
            .OfSession(static context =>
                BuiltInObjects.Types.Concat(PseudoTypes.Rows).Concat(CatalogSnapshot.Of(context).Objects.Types.Rows));

    private static char LetterOf(SqlType type) => type switch
    {
        { Domain: not null } => 'd',
        { Kind: TypeKind.Enum } => 'e',
        { Kind: TypeKind.Unknown or TypeKind.Void } or { HasRecords: true } => 'p',
        _ => 'b',
    };

    private static SystemTable Labels() =>
        new SystemTableBuilder<CatalogLabel>(3501, "pg_enum", "oid enumtypid:oid enumsortorder:float4 enumlabel:name")
            .With("oid", static label => label.Oid)
            .With("enumtypid", static label => label.Type.Identity.Oid)
            .With("enumsortorder", static label => label.Position + 1)
            .With("enumlabel", static label => label.Type.Labels[label.Position])
            .OfSession(static context => CatalogSnapshot.Of(context).Objects.Types.Labels);
}
