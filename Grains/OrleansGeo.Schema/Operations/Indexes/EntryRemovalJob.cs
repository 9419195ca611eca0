using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Removes the entries of an index that the end of a draft has taken out of its table. No request reads them. Once the ranges reject the
/// earlier records of the table, none writes them either.
/// </summary>
internal sealed class EntryRemovalJob(GatewayServices core, SchemaFences fences, IndexBackfill backfill) : IOperationJob
{
    public string Kind => EntryRemovalState.Kind;

    /// <summary>Returns the write that begins such an operation.</summary>
    public static KeyWrite Begin(string id, TableDescriptor table, long index, HlcTimestamp now) => OperationRecords.Begin(
        new(id, table.Database, Table: null, OperationState.Running, now, null)
        {
            Job = new(
                EntryRemovalState.Kind, $"remove the entries of a former index of {DroppedTables.PlainName(table.Spec.Name)}",
                new EntryRemovalState(table.Id, index, null).Encode()),
        });

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, state) = (operation.Job!, EntryRemovalState.Decode(operation.Job!.Data));
        if (core.View.TableOf(state.Table)?.Info is not { } table || operation.State == OperationState.Cancelling)
        {
            return new(job) { IsLast = true };
        }

        scope.Schema.IsReliedOn = true;
        scope.AddTable(table);
        var work = new IndexJobState(new IndexWork.Drop(""), state.Index, IsWanted: false) { Next = state.Next, Examined = job.Examined };
        if (await fences.RaiseWhenUnusedAsync(scope, table) is not null || await backfill.ClearAsync(scope, table, work) is not { } step)
        {
            return null;
        }

        return new(job with { Data = (state with { Next = step.Task.Next }).Encode(), Examined = step.Task.Examined })
        {
            IsLast = step.IsAtEnd,
        };
    }
}
