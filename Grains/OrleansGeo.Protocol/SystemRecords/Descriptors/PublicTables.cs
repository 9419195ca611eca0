using System.Runtime.CompilerServices;

namespace OrleansGeo.Protocol;

/// <summary>Maps the descriptor of a table to the public model, for the answers to clients.</summary>
internal static class PublicTables
{
    // REST looks up its table for every request, which must allocate nothing.
    private static readonly ConditionalWeakTable<TableDescriptor, TableInfo> s_mapped = [];

    /// <summary>Can be called from any thread.</summary>
    public static TableInfo ToInfo(this TableDescriptor table) => s_mapped.GetValue(table, Map);

    private static TableInfo Map(TableDescriptor table) =>
        new(table.Id, table.Database, FollowingKeys.ToShown(table.Spec), table.ColumnIds, table.SchemaVersion, table.HomeRegion,
            table.EffectiveGoal)
        {
            Partitions = table.Partitions,
            IndexStates = table.IndexStates,
            MinSchemaVersion = table.MinSchemaVersion,
            Becomes = table.Becomes,
            Earlier = [.. table.Earlier.Select(static earlier => new EarlierTable(Map(earlier.Table), earlier.LeftAt))],
            AddedDefaults = table.AddedDefaults,
            ColumnHistories = table.ColumnHistories,
            FormerNames = table.FormerNames,
            HighestDroppedColumnId = table.HighestDroppedColumnId,
            Identity = table.Lineage?.Identity ?? 0,
            PendingChecks = [.. table.PendingChecks.Select(static pending => pending.Check)],
        };
}
