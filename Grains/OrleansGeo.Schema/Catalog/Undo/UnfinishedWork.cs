namespace OrleansGeo.Schema;

/// <summary>Clears up after the operations that ended with the drop of a table, when the table comes back.</summary>
internal static class UnfinishedWork
{
    /// <summary>Returns the table without the constraints that were being tested. Its unfinished indexes are to be dropped.</summary>
    public static TableDescriptor Abandon(TableDescriptor table) => table.WithoutValidations() with
    {
        IndexStates = [.. table.IndexStates.Select(static one => one.Phase == IndexPhase.Ready ? one : new(one.Id, IndexPhase.Leaving))],
    };

    /// <summary>Begins an operation that drops each unfinished index. Its earlier one may still be open, for example if paused.</summary>
    public static IEnumerable<KeyWrite> DropLeavingIndexes(GatewayServices core, TableDescriptor table)
    {
        foreach (var (index, state) in table.Spec.Indexes.Zip(table.IndexStates).Where(static one => one.Second.Phase != IndexPhase.Ready))
        {
            foreach (var open in core.View.Operations.Values.Where(one => !one.HasEnded && one.Index?.IndexId == state.Id))
            {
                yield return OperationRecords.Write(open with { State = OperationState.Cancelled, Ended = core.Host.Clock });
            }

            var id = OperationRecords.NewId(core, table.Database, null);
            yield return OperationRecords.Begin(new(id, table.Database, table.Spec.Name, OperationState.Running, core.Host.Clock, null)
            {
                Index = new(new IndexWork.Drop(index.Name), state.Id, IsWanted: false),
            });
        }
    }
}
