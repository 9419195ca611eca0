using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A row of pg_collation.</summary>
/// <param name="Oid">Its oid.</param>
/// <param name="Schema">The name of its schema.</param>
/// <param name="Name">Its name.</param>
/// <param name="Collation">Null for the default collation.</param>
internal sealed record CatalogCollation(long Oid, string Schema, string Name, Collation? Collation);

/// <summary>The collations of one database, with their oids.</summary>
internal sealed class CatalogCollations
{
    public const long TableOid = 3456;

    private static readonly CatalogCollation[] s_predefined =
    [
        .. PredefinedCollations.All.Select(static one => new CatalogCollation(
            one.Oid, BuiltInObjects.CatalogSchema, one.Name, PredefinedCollations.TryFind(one.Name, out var found) ? found : null)),
    ];

    private readonly Dictionary<CollationSpec, CatalogCollation> _own = [];

    /// <summary>Lists also the collations that only their users have, such as a table that has come back after a drop.</summary>
    public CatalogCollations(ImmutableArray<CollationSpec> defined, DatabaseObjects objects)
    {
        var (oids, own) = (new ObjectOids(), new List<CatalogCollation>());
        var used = objects.Records.SelectMany(static record =>
            ObjectUses.CollationsIn(record).Select(one => (Spec: one.Collation, Schema: QualifiedNames.SchemaOf(record.Spec.Name))));
        foreach (var (spec, other) in defined.Select(static spec => (Spec: spec, spec.Schema)).UnionBy(used, static one => one.Spec))
        {
            var schema = objects.SchemaOids.ContainsKey(spec.Schema) ? spec.Schema : other;
            var oid = oids.Take($"collation {QualifiedNames.Join(spec.Schema, spec.Name)}");
            own.Add(_own[spec] = new(oid, schema, spec.Name, DatabaseCollations.CollationOf(spec)));
        }

        Own = own;
    }

    /// <summary>Those that are not predefined.</summary>
    public IReadOnlyList<CatalogCollation> Own { get; }

    public IEnumerable<CatalogCollation> All => s_predefined.Concat(Own);

    public static SystemTable CreateTable() =>
        new SystemTableBuilder<CatalogCollation>(TableOid, "pg_collation", """
            oid:oid collname:name collnamespace collowner:oid collprovider:char collisdeterministic:bool collencoding:int4 collcollate
            collctype colliculocale collversion:text
            """)
            .With("oid", static one => one.Oid)
            .With("collname", static one => one.Name)
            .WithCatalog("collnamespace", static (one, catalog) => catalog.Objects.SchemaOids[one.Schema])
            .WithConstant(BuiltInObjects.RoleOid, "collowner")
            .With("collprovider", static one => one.Collation switch { null => 'd', { Locale: null } => 'c', _ => 'i' })
            .With("collisdeterministic", static one => one.Collation?.IsDeterministic != false)
            .WithConstant(-1, "collencoding")
            .With("collcollate", LibraryLocaleOf)
            .With("collctype", LibraryLocaleOf)
            .With("colliculocale", static one => one.Collation?.Locale)
            .With("collversion", static one => one.Collation?.Locale is null ? null : IcuOrder.Version)
            .Of(static catalog => catalog.Objects.Collations.All);

    /// <summary>Returns the collation of the type of a column; null for the default one, and for a type that has none.</summary>
    public static CatalogCollation? Of(SqlType type, CatalogSnapshot catalog) => Of(type, catalog.Objects);

    /// <inheritdoc cref="Of(SqlType, CatalogSnapshot)"/>
    public static CatalogCollation? Of(SqlType type, DatabaseObjects objects) => type.Collation switch
    {
        null => null,
        { IsPredefined: true, Name: var name } => Array.Find(s_predefined, one => one.Name == name),
        var collation => objects.Collations._own[DatabaseCollations.SpecOf(collation)],
    };

    public static long OidOf(SqlType type, CatalogSnapshot catalog) => Of(type, catalog)?.Oid ?? type.Behavior.CollationOid;

    /// <summary>Tells if the name of a collation finds it without a schema; null if no collation has the oid.</summary>
    public bool? IsVisible(long oid, SearchPath path) => All.FirstOrDefault(one => one.Oid == oid) is not { } asked ? null
        : path.Relations.Prepend(BuiltInObjects.CatalogSchema)
            .FirstOrDefault(schema => All.Any(one => (one.Schema, one.Name) == (schema, asked.Name))) == asked.Schema;

    private static string? LibraryLocaleOf(CatalogCollation one) =>
        one.Collation is not { Locale: null } ? null : one.Name == "POSIX" ? one.Name : "C";
}
