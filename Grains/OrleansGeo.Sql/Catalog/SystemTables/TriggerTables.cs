using System.Text;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The system tables that list triggers. Foreign keys have none here.</summary>
internal static class TriggerTables
{
    public static SystemTable[] Create() => [OfCatalog(), OfInformationSchema()];

    private static SystemTable OfCatalog() =>
        new SystemTableBuilder<CatalogTrigger>(CatalogTrigger.TableOid, "pg_trigger", """
            oid tgrelid tgparentid:oid tgname:name tgfoid:oid tgtype:int2 tgenabled:char tgisinternal:bool tgconstrrelid tgconstrindid
            tgconstraint:oid tgdeferrable tginitdeferred:bool tgnargs:int2 tgattr:int2vector tgargs:bytea tgqual:text tgoldtable
            tgnewtable:name
            """)
            .With("oid", static one => one.Oid)
            .With("tgrelid", static one => one.Table.Oid)
            .With("tgname", static one => one.Spec.Name)
            .WithCatalog("tgfoid", static (one, catalog) => one.OidOfFunction(catalog.Objects))
            .With("tgtype", static one => one.Type)
            .With("tgenabled", static one => one.Spec.IsDisabled ? 'D' : 'O')
            .With("tgnargs", static one => one.Spec.Arguments.Length)
            .With("tgattr", static one => one.Columns.Select(static column => column.Number))
            .With("tgargs", static one => SqlValue.Bytea([.. one.Spec.Arguments.SelectMany(text => Encoding.UTF8.GetBytes($"{text}\0"))]))
            .With("tgoldtable", static one => one.Spec.OldTable)
            .With("tgnewtable", static one => one.Spec.NewTable)
            .WithCatalog("tgqual", static (one, catalog) => one.DescribeCondition(catalog, isPretty: false))
            .Of(static catalog => catalog.Objects.Triggers.Values);

    private static SystemTable OfInformationSchema() =>
        new SystemTableBuilder<(CatalogTrigger Trigger, TriggerEvent Kind)>(13440, "information_schema.triggers", """
            trigger_catalog trigger_schema trigger_name:name event_manipulation:varchar event_object_catalog event_object_schema
            event_object_table:name action_order:int4 action_condition action_statement action_orientation action_timing:varchar
            action_reference_old_table action_reference_new_table action_reference_old_row action_reference_new_row:name
            created:timestamptz
            """)
            .WithContext("trigger_catalog", static (_, context) => context.Database)
            .With("trigger_schema", static one => one.Trigger.Table.Schema)
            .With("trigger_name", static one => one.Trigger.Spec.Name)
            .With("event_manipulation", static one => StoredTriggers.WordOf(one.Kind))
            .WithContext("event_object_catalog", static (_, context) => context.Database)
            .With("event_object_schema", static one => one.Trigger.Table.Schema)
            .With("event_object_table", static one => one.Trigger.Table.Name)
            .With("action_order", static one => OrderOf(one.Trigger.Info.Spec, one.Trigger.Spec, one.Kind))
            .WithCatalog("action_condition", static (one, catalog) => one.Trigger.DescribeCondition(catalog, isPretty: false))
            .WithCatalog("action_statement", static (one, catalog) => one.Trigger.DescribeCall(catalog))
            .With("action_orientation", static one => StoredTriggers.LevelOf(one.Trigger.Spec))
            .With("action_timing", static one => one.Trigger.Timing)
            .With("action_reference_old_table", static one => one.Trigger.Spec.OldTable)
            .With("action_reference_new_table", static one => one.Trigger.Spec.NewTable)
            .Of(static catalog => catalog.Objects.Triggers.Values
                .SelectMany(static one => one.Spec.Events.Remove(TriggerEvent.Truncate).Select(kind => (one, kind))));

    private static int OrderOf(TableSpec table, TriggerSpec trigger, TriggerEvent kind) => 1 + table.Triggers
        .TakeWhile(one => one.Id != trigger.Id)
        .Count(one => one.Events.Contains(kind) && one.IsBefore == trigger.IsBefore && one.IsForRows == trigger.IsForRows);
}
