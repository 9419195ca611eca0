using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Lets the new counter of an altered sequence continue after the last value of its former one.</summary>
internal sealed class DraftCounters(GatewayServices core, DraftServices services, CatalogDraft draft, DraftHolds holds)
{
    /// <summary>Returns null when the new counter is set. The sequence is closed first, so that its last value stays the last.</summary>
    public async Task<GeoError?> ContinueAsync(RequestState scope, RowWork.ContinueCounter work)
    {
        var (violation, error) = await holds.MakeExclusiveAsync(scope, [work.Table.Id]) is { } open ? (null, open)
            : await services.RepeatAsync(scope, step => CopyAsync(step, work));
        return error ?? violation;
    }

    private async Task<(GeoError? Violation, GeoError? Error)> CopyAsync(RequestState scope, RowWork.ContinueCounter work)
    {
        var counter = new SequenceCounter(core, draft.Usable(work.Table), 0);
        scope.AddTable(counter.Table);
        var (last, isCalled, error) = await new SequenceCounter(core, draft.Usable(work.Former), 0).ReadLastAsync(scope);
        if (error is not null)
        {
            return (null, error);
        }

        // An attempt that arrives late must not set the counter back.
        return counter.CheckBounds(last) is { } invalid
            ? (DefinitionErrors.Of(SqlStates.InvalidParameterValue, DraftServices.ViolationCode, invalid.Detail, "sql"), null)
            : (null, await counter.SetAsync(scope, counter.NextAfter(last, isCalled), onlyIfUnused: true, isUncalled: !isCalled));
    }
}
