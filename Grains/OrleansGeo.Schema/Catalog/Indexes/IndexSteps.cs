namespace OrleansGeo.Schema;

/// <summary>The next step for an index that is being added, dropped or verified.</summary>
internal enum IndexStep
{
    /// <summary>Nothing is left to do.</summary>
    End,

    /// <summary>Let writes maintain the entries. No request reads them.</summary>
    Maintain,

    /// <summary>Write the entries of the existing rows. Then requests may read the index.</summary>
    Fill,

    /// <summary>Let writes create no entries any more, and remove existing ones.</summary>
    Leave,

    /// <summary>Remove the remaining entries. Then the index is gone.</summary>
    Clear,

    /// <summary>Compare rows and entries.</summary>
    Compare,
}

/// <summary>
/// The steps by which an index is added or dropped. Different nodes may use two successive steps at the same time. This is safe: a writer
/// that does not create entries yet removes those that another writer has created, and readers use only entries that all writers maintain.
/// Before each step, the ranges reject requests that use the step before the previous one. Pure.
/// </summary>
internal static class IndexSteps
{
    /// <summary>Returns the next step.</summary>
    public static IndexStep Next(IndexPhase phase, IndexJobState job) => (job, phase) switch
    {
        ({ Work: IndexWork.Verify }, _) => IndexStep.Compare,
        ({ IsWanted: true }, IndexPhase.Leaving) => IndexStep.Maintain,
        ({ IsWanted: true }, IndexPhase.Filling) => IndexStep.Fill,
        ({ IsWanted: true }, _) => IndexStep.End,
        (_, IndexPhase.Ready) => IndexStep.Maintain,
        (_, IndexPhase.Filling) => IndexStep.Leave,
        _ => IndexStep.Clear,
    };

    /// <summary>Returns a table with an additional index. Writes remove its entries, but do not create any yet.</summary>
    public static TableDescriptor Added(TableDescriptor table, IndexSpec index, long id) => Newer(table with
    {
        Spec = table.Spec with { Indexes = table.Spec.Indexes.Add(index) },
        IndexStates = table.IndexStates.Add(new(id, IndexPhase.Leaving)),
    });

    /// <summary>Returns a table with an index in another phase.</summary>
    public static TableDescriptor Set(TableDescriptor table, IndexState state) => Newer(table with
    {
        IndexStates = [.. table.IndexStates.Select(one => one.Id == state.Id ? state : one)],
    });

    /// <summary>Returns a table without an index.</summary>
    public static TableDescriptor Removed(TableDescriptor table, long id)
    {
        var position = PositionOf(table, id);
        return Newer(table with
        {
            Spec = table.Spec with { Indexes = table.Spec.Indexes.RemoveAt(position) },
            IndexStates = table.IndexStates.RemoveAt(position),
        });
    }

    /// <summary>Returns the position of an index in its table; -1 when the index is gone.</summary>
    public static int PositionOf(TableDescriptor table, long id) =>
        table.IndexStates.FirstOrDefault(state => state.Id == id) is { } state ? table.IndexStates.IndexOf(state) : -1;

    /// <summary>Returns the next version of a table. Its ranges must reject all older versions before there can be another one.</summary>
    public static TableDescriptor Newer(TableDescriptor table) =>
        table with { SchemaVersion = table.SchemaVersion + 1, MinSchemaVersion = table.SchemaVersion + 1 };
}
