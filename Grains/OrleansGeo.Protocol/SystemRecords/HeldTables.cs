namespace OrleansGeo.Protocol;

/// <summary>
/// The rules for the records of tables that a draft holds. A new table is stored like a dropped one that is being removed, so no request
/// finds it, and without its hold it is removed. Pure.
/// </summary>
internal static class HeldTables
{
    /// <summary>Returns the record with which a new table gets its ranges before its draft is published.</summary>
    public static TableDescriptor Hidden(TableDescriptor table) =>
        table with { Spec = table.Spec with { Name = UnfinishedTables.Name("draft", 0) }, Lineage = null, FormerNames = [] };

    /// <summary>True for the record of a held table that does not exist for other requests.</summary>
    public static bool IsHidden(TableDescriptor table) => UnfinishedTables.IsName(table.Spec.Name);

    /// <summary>Returns the tables that a draft holds, in the order of their ids.</summary>
    public static TableRecord[] Of(SystemView view, string draft) =>
    [
        .. view.Tables.Values.Concat(view.Dropped.Values).Where(table => table.Info.Hold?.Draft == draft)
            .OrderBy(static table => table.Info.Id),
    ];

    /// <summary>Returns the key under which a view has a table.</summary>
    public static Key KeyOf(SystemView view, TableDescriptor table) =>
        view.Dropped.ContainsKey(table.Id) ? SystemKeys.Dropped(table.Id) : SystemKeys.Table(table.Database, table.Spec.Name);

    /// <summary>Returns a table without its hold, and without the indexes that its draft has prepared.</summary>
    public static TableDescriptor WithoutHold(TableDescriptor table) => table.Hold is not { } hold ? table : table with
    {
        Hold = null,
        Spec = table.Spec with { Indexes = [.. table.Spec.Indexes.Where((_, i) => !hold.Indexes.Contains(table.IndexStates[i].Id))] },
        IndexStates = table.IndexStates.RemoveAll(state => hold.Indexes.Contains(state.Id)),
    };
}
