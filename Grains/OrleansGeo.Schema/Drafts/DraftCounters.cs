using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Lets the new counter of an altered sequence continue after the last value of its former one.</summary>
internal sealed class DraftCounters(GatewayServices core, DraftServices services, CatalogDraft draft, DraftHolds holds)
{
    /// <summary>Returns null when the new counter is set. The former one is locked first, so that its last value stays the last.</summary>
    public async Task<GeoError?> ContinueAsync(RequestState scope, RowWork.ContinueCounter work)
    {
        if (await holds.MakeExclusiveAsync(scope, work.Tables.Select(static table => table.Id).Distinct()) is { } refusal)
        {
            return refusal;
        }

        var (violation, error) = await services.RepeatAsync(scope, step => CopyAsync(step, work));
        return error ?? violation;
    }

    private async Task<(GeoError? Violation, GeoError? Error)> CopyAsync(RequestState scope, RowWork.ContinueCounter work)
    {
        var counter = new SequenceCounter(core, draft.Usable(work.Table), SequenceObjects.Is(work.Table.Spec) ? 0 : work.Position);
        var former = new SequenceCounter(core, draft.Usable(work.Former), work.Position);
        scope.AddTable(counter.Table);
        if (work.Former.Id != work.Table.Id)
        {
            scope.AddTable(former.Table);
        }

        var (last, isCalled, error) = await ReadLastAsync(scope, former);
        if (error is not null)
        {
            return (null, error);
        }

        if (counter.CheckBounds(last) is { } invalid)
        {
            return (DefinitionErrors.Of(SqlStates.InvalidParameterValue, DraftServices.ViolationCode, invalid.Detail, "sql"), null);
        }

        // An attempt that arrives late must not set the counter back.
        return (null, await counter.SetAsync(scope, counter.NextAfter(last, isCalled), onlyIfUnused: true, isUncalled: !isCalled));
    }

    // After RESTART IDENTITY, the transaction counts on its own until it commits.
    private async Task<(long Last, bool IsCalled, GeoError? Error)> ReadLastAsync(RequestState scope, SequenceCounter former)
    {
        if (draft.Transaction.Writes.Find(former.Key) is not { Value: { } restarted })
        {
            return await former.ReadLastAsync(scope);
        }

        var (last, isCalled) = former.LastOfRestarted(restarted);
        return (last, isCalled, null);
    }
}
