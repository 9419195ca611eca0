using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>
/// Adds, drops and verifies indexes for users. Each request writes the record of the table and that of an operation, and is answered then.
/// <c>IndexJob</c> does the rest. At most one open operation adds or drops an index: dropping an index that is being built cancels
/// the operation that builds it.
/// </summary>
internal sealed class IndexRequests(GatewayServices core, CatalogReader catalog, CatalogCommit commit)
{
    /// <summary>Begins work on an index. The result is the record of its operation.</summary>
    public Task<CatalogEnd> BeginAsync(RequestState scope, TableRef table, IndexWork work) => commit.BeginOperationAsync(
        scope, table.Database,
        $"index of {table.Database} {table.Table} {RequestIds.Hex(work, StoreCodec.Write)}"
        + IndexRules.DescribeProperties((work as IndexWork.Add)?.Index),
        id => PlanAsync(scope, table, work, id));

    /// <summary>Returns the writes that cancel an operation.</summary>
    public static CatalogPlan PlanUndo(OperationRecord operation, HlcTimestamp now) => new([OperationRecords.Write(
        operation.Index!.Work is IndexWork.Verify
            ? operation with { State = OperationState.Cancelled, Ended = now }
            : IndexJobState.SetWanted(operation, isWanted: operation.Index.Work is not IndexWork.Add))]);

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, TableRef name, IndexWork work, string id)
    {
        var (table, found, error) = await catalog.ReadTableAsync(scope, name, SystemKeys.NextId);

        // The view of the operations shows below whether a job works on the index already. So it must be as new as this read.
        if (!found.IsEmpty && work is not IndexWork.Add && await core.RefreshSystemAsync(scope) is { } late)
        {
            return (null, late);
        }

        if (table is null)
        {
            return (null, error);
        }

        // An index that a draft has prepared may never exist. For this write, DraftGate waits and then asks again.
        if (table.Info.Hold is not null)
        {
            return (new([Write(table, table.Info)]), null);
        }

        var index = table.Info.Spec.Indexes.IndexOf(table.Info.Spec.Indexes.FirstOrDefault(one => one.Name == work.Name)!);
        index = index >= 0 && CatalogChanges.MayDrop(scope, table.Info.IndexStates[index].Id) ? index : -1;
        var spec = table.Info.Spec with { Indexes = work is IndexWork.Add { Index: var added } ? [added] : [] };
        if ((IndexRules.Check(table.Info, work, index) ?? await DefinitionErrors.CheckVersionAsync(core, scope, spec)
            ?? OperationRecords.TooMany(core)) is { } refused)
        {
            return (null, refused);
        }

        var state = index < 0 ? null : table.Info.IndexStates[index];
        if (work is IndexWork.Drop && core.View.Operations.Values.FirstOrDefault(
            operation => !operation.HasEnded && operation.Index is { Work: not IndexWork.Verify } job && job.IndexId == state!.Id)
            is { } running)
        {
            return (
                new([OperationRecords.Write(running.Index!.IsWanted ? IndexJobState.SetWanted(running, isWanted: false) : running)]), null);
        }

        var nextId = CatalogChanges.NextId(found[2]);
        var writes = ImmutableArray.CreateBuilder<KeyWrite>();
        writes.Add(OperationRecords.Begin(new(id, name.Database, name.Table, OperationState.Running, core.Host.Clock, null)
        {
            Index = new(work, state?.Id ?? nextId, IsWanted: work is not IndexWork.Drop),
        }));
        if (work is IndexWork.Add add)
        {
            writes.Add(Write(table, IndexSteps.Added(table.Info, add.Index, nextId)));
            writes.Add(CatalogChanges.Counter(found[2], nextId + 1));
        }
        else if (work is IndexWork.Drop)
        {
            // From now on, requests still maintain the index but do not read it.
            writes.Add(Write(table, IndexSteps.Set(table.Info, state! with { Phase = IndexPhase.Filling })));
        }

        return (new(writes.ToImmutable()), null);
    }

    /// <summary>Replaces the record of a table that was read with a newer one.</summary>
    internal static KeyWrite Write(TableRecord before, TableDescriptor after) => new(
        WriteKind.Put, SystemKeys.Table(after.Database, after.Spec.Name), SystemRecords.Encode(after),
        Precondition.VersionIs(before.Version));
}
