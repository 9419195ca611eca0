using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The views of information_schema. Their columns have the base types of PostgreSQL's domains.</summary>
internal static class InformationSchema
{
    public static SystemTable[] Create() =>
    [
        Schemas(), Tables(), Views(), Columns(), Constraints(), Checks(), References(), KeyColumns(), ConstraintColumns(),
        ConstraintTables(),
    ];

    private static string YesOrNo(bool value) => value ? "YES" : "NO";

    private static SystemTableBuilder<T> WithTable<T>(this SystemTableBuilder<T> view, Func<T, CatalogRelation> table) => view
        .WithContext("table_catalog", static (_, context) => context.Database)
        .With("table_schema", item => table(item).Schema)
        .With("table_name", item => table(item).Name);

    public static SystemTableBuilder<T> WithConstraint<T>(
        this SystemTableBuilder<T> view, Func<T, (string Schema, string Name)?> name, string prefix = "") => view
        .WithContext($"{prefix}constraint_catalog", (item, context) => name(item) is null ? null : context.Database)
        .With($"{prefix}constraint_schema", item => name(item)?.Schema)
        .With($"{prefix}constraint_name", item => name(item)?.Name);

    // Clients join these views by the names of the constraints.
    private static SystemTable OfConstraints<T>(
        this SystemTableBuilder<T> view, Func<IEnumerable<CatalogConstraint>, IEnumerable<T>> items) =>
        view.WithNameKey("constraint_name", (objects, name) => items(objects.ConstraintsByName[name]))
            .Of(catalog => items(catalog.Objects.Constraints));

    private static SystemTable Schemas() =>
        new SystemTableBuilder<BuiltInObject>(13382, "information_schema.schemata", """
            catalog_name schema_name schema_owner default_character_set_catalog default_character_set_schema
            default_character_set_name:name sql_path:varchar
            """)
            .WithContext("catalog_name", static (_, context) => context.Database)
            .With("schema_name", static schema => schema.Name)
            .WithContext("schema_owner", static (_, context) => context.User)
            .Of(static catalog => catalog.Schemas);

    private static SystemTable Tables() =>
        new SystemTableBuilder<CatalogRelation>(13425, "information_schema.tables", """
            table_catalog table_schema table_name:name table_type:varchar self_referencing_column_name:name reference_generation:varchar
            user_defined_type_catalog user_defined_type_schema user_defined_type_name:name is_insertable_into is_typed
            commit_action:varchar
            """)
            .WithTable(static table => table)
            .With("table_type", static table =>
                table.IsTemporary ? "LOCAL TEMPORARY" : table.Kind == RelationKind.Table ? "BASE TABLE" : "VIEW")
            .With("is_insertable_into", static table => YesOrNo(table.IsWritable))
            .WithConstant("NO", "is_typed")
            .WithNameKey("table_name", static (objects, name) => TablesOf(objects.RelationsByName[name]))
            .Of(static catalog => TablesOf(catalog.Objects.Relations));

    private static SystemTable Views() =>
        new SystemTableBuilder<CatalogRelation>(13483, "information_schema.views", """
            table_catalog table_schema table_name:name view_definition check_option is_updatable is_insertable_into is_trigger_updatable
            is_trigger_deletable is_trigger_insertable_into:varchar
            """)
            .WithTable(static view => view)
            .WithCatalog("view_definition", static (view, catalog) => catalog.DescribeView(view.Oid))
            .With("check_option", static view => (view as CatalogView)?.CheckOption ?? "NONE")
            .With("is_updatable", static view => YesOrNo(view.IsWritable))
            .With("is_insertable_into", static view => YesOrNo(view.IsWritable))
            .With("is_trigger_updatable", static view => HasTrigger(view, TriggerEvent.Update))
            .With("is_trigger_deletable", static view => HasTrigger(view, TriggerEvent.Delete))
            .With("is_trigger_insertable_into", static view => HasTrigger(view, TriggerEvent.Insert))
            .Of(static catalog => catalog.Objects.Relations.Where(static one => one.Kind == RelationKind.View));

    private static string HasTrigger(CatalogRelation view, TriggerEvent kind) =>
        YesOrNo(view is CatalogView own && own.HasInsteadOf(kind));

    private static IEnumerable<CatalogRelation> TablesOf(IEnumerable<CatalogRelation> relations) =>
        relations.Where(static one => one.Kind is RelationKind.Table or RelationKind.View);

    private static SystemTable Columns() =>
        new SystemTableBuilder<CatalogColumn>(13295, "information_schema.columns", """
            table_catalog table_schema table_name column_name:name ordinal_position:int4 column_default is_nullable data_type:varchar
            character_maximum_length character_octet_length numeric_precision numeric_precision_radix numeric_scale
            datetime_precision:int4 interval_type:varchar interval_precision:int4 character_set_catalog character_set_schema
            character_set_name collation_catalog collation_schema collation_name domain_catalog domain_schema domain_name udt_catalog
            udt_schema udt_name scope_catalog scope_schema scope_name:name maximum_cardinality:int4 dtd_identifier:name
            is_self_referencing is_identity identity_generation identity_start identity_increment identity_maximum identity_minimum
            identity_cycle is_generated generation_expression is_updatable:varchar
            """)
            .WithTable(static column => column.Relation)
            .With("column_name", static column => column.Name)
            .With("ordinal_position", static column => column.Number)
            .WithCatalog("column_default", static (column, catalog) =>
                column.IsGenerated ? null : DefinitionTexts.OfDefault(column, catalog))
            .With("is_nullable", static column => YesOrNo(!column.IsRequired && column.Type.Domain?.Rules.IsRequired != true))
            .WithType(static column => column.Type.Domain?.Base ?? column.Type)
        .WithDomain(static column => column.Type.Domain)
        .With("dtd_identifier", static column => $"{column.Number}")
            .With("is_identity", static column => YesOrNo(column.Identity is not null))
            .With("identity_generation", static column =>
                column.Identity?.Kind switch { null => null, SequenceKind.Always => "ALWAYS", _ => "BY DEFAULT" })
            .With("identity_start", static column => column.Identity is { } identity ? $"{identity.Start}" : null)
            .With("identity_increment", static column => column.Identity is { } identity ? $"{identity.Increment}" : null)
            .With("identity_maximum", static column => column.Identity is null ? null : $"{SequenceCounter.LimitsOf(column.Spec!).Max}")
            .With("identity_minimum", static column => column.Identity is null ? null : $"{SequenceCounter.LimitsOf(column.Spec!).Min}")
            .With("identity_cycle", static column => YesOrNo(column.Spec?.IdentityLimits?.Cycles == true))
            .With("is_generated", static column => column.IsGenerated ? "ALWAYS" : "NEVER")
            .WithCatalog("generation_expression", static (column, catalog) =>
                column.IsGenerated ? DefinitionTexts.OfDefault(column, catalog) : null)
            .With("is_updatable", static column => YesOrNo(column.Relation.IsWritableAt(column.Number)))
            .WithConstant("NO", "is_self_referencing")
            .WithNameKey("table_name", static (objects, name) => ColumnsOf(objects.RelationsByName[name]))
            .Of(static catalog => ColumnsOf(catalog.Objects.Relations));

    private static IEnumerable<CatalogColumn> ColumnsOf(IEnumerable<CatalogRelation> relations) =>
        TablesOf(relations).SelectMany(static table => table.Columns).Where(static column => column.Number > 0);

    private static SystemTable Constraints() =>
        new SystemTableBuilder<CatalogConstraint>(13411, "information_schema.table_constraints", """
            constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name:name constraint_type is_deferrable
            initially_deferred enforced nulls_distinct:varchar
            """)
            .WithConstraint(static one => (one.Table.Schema, one.Name))
            .WithTable(static one => one.Table)
            .With("constraint_type", static one => DefinitionTexts.KeywordsOf(one.Kind))
            .With("nulls_distinct", static one =>
                one.Kind != ConstraintKind.Unique ? null : one.Index!.Spec.NullsNotDistinct ? "NO" : "YES")
            .With("is_deferrable", static one => one.Reference is { Key.IsDeferrable: true } ? "YES" : "NO")
            .With("initially_deferred", static one => one.Reference is { Key.IsInitiallyDeferred: true } ? "YES" : "NO")
            .WithConstant("YES", "enforced")
            .WithNameKey("table_name", static (objects, name) => objects.ConstraintsByTableName[name])
            .OfConstraints(static all => all);

    private static SystemTable Checks() =>
        new SystemTableBuilder<CatalogConstraint>(13260, "information_schema.check_constraints", """
            constraint_catalog constraint_schema constraint_name:name check_clause:varchar
            """)
            .WithConstraint(static one => (one.Table.Schema, one.Name))
            .WithCatalog("check_clause", static (one, catalog) => $"({DefinitionTexts.OfCondition(one, isPretty: false, catalog)})")
            .WithNameKey("constraint_name", static (objects, name) => objects.ConstraintsByName[name]
                .Where(static one => one.Check is not null).Concat(objects.DomainChecks.Where(one => one.Name == name)))
            .Of(static catalog => catalog.Objects.AllConstraints.Where(static one => one.Check is not null));

    private static SystemTable References() =>
        new SystemTableBuilder<CatalogConstraint>(13339, "information_schema.referential_constraints", """
            constraint_catalog constraint_schema constraint_name unique_constraint_catalog unique_constraint_schema
            unique_constraint_name:name match_option update_rule delete_rule:varchar
            """)
            .WithConstraint(static one => (one.Table.Schema, one.Name))
            .WithConstraint(
            static one => one.Reference!.Index is { Spec.Role: not IndexRole.Index } key ? (key.Schema, key.Name) : null, "unique_")
            .With("update_rule", static one => DefinitionTexts.KeywordsOf(one.Reference!.Key.OnUpdate))
            .With("delete_rule", static one => DefinitionTexts.KeywordsOf(one.Reference!.Key.OnDelete))
            .WithConstant("NONE", "match_option")
            .OfConstraints(static all => all.Where(static one => one.Reference is not null));

    private static SystemTable KeyColumns() =>
        new SystemTableBuilder<(CatalogConstraint Key, CatalogColumn Column, int Place)>(13329, "information_schema.key_column_usage", """
            constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name column_name:name ordinal_position
            position_in_unique_constraint:int4
            """)
            .WithConstraint(static use => (use.Key.Table.Schema, use.Key.Name))
            .WithTable(static use => use.Key.Table)
            .With("column_name", static use => use.Column.Name)
            .With("ordinal_position", static use => use.Place)
            .With("position_in_unique_constraint", static use => use.Key.Reference is { Index: { } index } reference
                ? index.Spec.ColumnNames().IndexOf(reference.Columns.ElementAt(use.Place - 1).Name, StringComparer.Ordinal) + 1 : null)
            .WithNameKey("table_name", static (objects, name) => KeyColumnsOf(objects.ConstraintsByTableName[name]))
            .OfConstraints(KeyColumnsOf);

    private static IEnumerable<(CatalogConstraint Key, CatalogColumn Column, int Place)> KeyColumnsOf(IEnumerable<CatalogConstraint> all) =>
        all.Where(static one => one.Check is null).SelectMany(static key => key.Columns.Select((column, i) => (key, column, i + 1)));

    private static SystemTable ConstraintColumns() =>
        new SystemTableBuilder<(CatalogConstraint Key, CatalogColumn Column)>(13300, "information_schema.constraint_column_usage", """
            table_catalog table_schema table_name column_name constraint_catalog constraint_schema constraint_name:name
            """)
            .WithTable(static use => use.Column.Relation)
            .With("column_name", static use => use.Column.Name)
            .WithConstraint(static use => (use.Key.Table.Schema, use.Key.Name))
            .WithNameKey("table_name", static (objects, name) => UsedColumnsOf(objects.ConstraintsByUsedTableName[name]))
            .OfConstraints(UsedColumnsOf);

    private static SystemTable ConstraintTables() =>
        new SystemTableBuilder<CatalogConstraint>(13305, "information_schema.constraint_table_usage", """
            table_catalog table_schema table_name constraint_catalog constraint_schema constraint_name:name
            """)
            .WithTable(static one => one.Reference?.Parent ?? one.Table)
            .WithConstraint(static one => (one.Table.Schema, one.Name))
            .OfConstraints(static all => all.Where(static one => one.Check is null));

    private static IEnumerable<(CatalogConstraint Key, CatalogColumn Column)> UsedColumnsOf(IEnumerable<CatalogConstraint> all) =>
        all.SelectMany(static one => (one.Reference?.Columns ?? one.Columns).Select(column => (one, column)));
}
