using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The views of pg_catalog that list relations. Their counters of blocks and scans are null.</summary>
internal static class RelationViews
{
    private const string BlockCounters =
        "heap_blks_read heap_blks_hit idx_blks_read idx_blks_hit toast_blks_read toast_blks_hit tidx_blks_read tidx_blks_hit";

    public static SystemTable[] Create() =>
    [
        Tables(12170, "pg_statio_all_tables")
            .Of(static catalog => catalog.Objects.Relations.Where(static one => one.Kind == RelationKind.Table)),
        Tables(12179, "pg_statio_user_tables").Of(static catalog => catalog.Objects.Tables),
        Indexes(),
        Views(),
        CatalogView.CreateRules(),
    ];

    private static SystemTableBuilder<CatalogRelation> Tables(long oid, string name) =>
        new SystemTableBuilder<CatalogRelation>(oid, name, $"relid:oid schemaname relname:name {BlockCounters}:int8")
            .With("relid", static table => table.Oid)
            .With("schemaname", static table => table.Schema)
            .With("relname", static table => table.Name)
            .WithConstant(null, BlockCounters.Split(' '));

    private static SystemTable Indexes() =>
        new SystemTableBuilder<CatalogIndex>(12192, "pg_stat_user_indexes", """
            relid indexrelid:oid schemaname relname indexrelname:name idx_scan idx_tup_read idx_tup_fetch:int8
            """)
            .With("relid", static index => index.Table.Oid)
            .With("indexrelid", static index => index.Oid)
            .With("schemaname", static index => index.Schema)
            .With("relname", static index => index.Table.Name)
            .With("indexrelname", static index => index.Name)
            .WithConstant(null, "idx_scan", "idx_tup_read", "idx_tup_fetch")
            .Of(static catalog => catalog.Objects.Indexes);

    private static SystemTable Views() =>
        new SystemTableBuilder<CatalogRelation>(12028, "pg_views", "schemaname viewname viewowner:name definition:text")
            .With("schemaname", static view => view.Schema)
            .With("viewname", static view => view.Name)
            .WithCatalog("definition", static (view, catalog) => catalog.DescribeView(view.Oid))
            .WithContext("viewowner", static (_, context) => context.User)
            .Of(static catalog => catalog.Objects.Relations.Where(static one => one.Kind == RelationKind.View));
}
