using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The tables of pg_catalog and information_schema. They have the oids and the columns of PostgreSQL 15.</summary>
internal static class SystemTables
{
    private static readonly Lazy<ImmutableArray<SystemTable>> s_all =
        new(static () =>
        [
            .. TriggerTables.Create(), AggregateTable.Create(),
            .. RelationTables.Create(), .. ServerTables.Create(), .. EmptyTables.Create(), .. InformationSchema.Create(),
            .. SequenceViews.Create(), .. SessionViews.Create(), StatementTable.Create(), .. ExtensionTables.Create(),
            .. RelationViews.Create(), OperatorClasses.Create(), CursorTable.Create(), RoutineTable.Create(), .. RoutineViews.Create(),
        ]);

    public static ImmutableArray<SystemTable> All => s_all.Value;

    // Every table of every statement is looked for here first, so the prefix saves building the list.
    public static SystemTable? Find(string schema, string name) =>
        schema == BuiltInObjects.InformationSchema || name.StartsWith("pg_", StringComparison.Ordinal)
            ? All.FirstOrDefault(table => table.Name == name && table.Schema == schema)
            : null;
}
