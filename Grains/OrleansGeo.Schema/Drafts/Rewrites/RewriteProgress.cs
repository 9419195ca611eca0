using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Shows a rewrite that takes more than one step as an operation, through which users can also pause and cancel it. A report that is
/// lost does no harm. <see cref="RewriteJob"/> ends the operation when the transaction has ended.
/// </summary>
internal sealed class RewriteProgress(GatewayServices core, DraftServices services, CatalogDraft draft, RowWork.Replace work)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    private readonly string _id = OperationRecords.NewId(core, draft.Record.Database, null);
    private long? _reportedAt;

    public bool IsPaused => Operation?.State == OperationState.Paused;

    private OperationRecord? Operation => core.View.Operations.GetValueOrDefault(_id);

    /// <summary>Records the progress from time to time. Returns null if the rewrite may continue.</summary>
    public async Task<GeoError?> ReportAsync(RequestState scope, RowCopy copy, string stage)
    {
        if (!(_reportedAt is { } last && core.Host.Time.GetElapsedTime(last) < s_period) && !IsPaused)
        {
            await WriteAsync(With(Operation ?? Begin(), copy, stage));
        }

        return Operation?.State == OperationState.Cancelling
                ? DraftServices.Violation(SqlStates.QueryCanceled, $"the operation {_id} was cancelled")
            : scope.IsOver ? GatewayServices.Deadline($"the request ended before the rows of {work.Table.Spec.Name} were rewritten")
            : draft.FindLoss();
    }

    /// <summary>Does the same at once, unless there is no operation yet.</summary>
    public async Task<GeoError?> ReportStageAsync(RequestState scope, RowCopy copy, string stage)
    {
        _reportedAt = null;
        if (Operation is null)
        {
            return null;
        }

        return await ReportAsync(scope, copy, stage);
    }

    /// <summary>Records that the rows are copied, or why they are not.</summary>
    public Task EndAsync(RowCopy copy, GeoError? error)
    {
        if (Operation is not { HasEnded: false } operation)
        {
            return Task.CompletedTask;
        }

        // The record is stored in every region, and the message may quote values that must stay in one.
        var isCancelled = operation.State == OperationState.Cancelling;
        return WriteAsync(error is null ? With(operation, copy, "waiting for the commit") with { State = OperationState.Running }
            : operation with
            {
                State = isCancelled ? OperationState.Cancelled : OperationState.Failed,
                Ended = core.Host.Clock,
                Job = operation.Job! with { Waits = null, Failure = isCancelled ? null : "its statement has failed" },
            });
    }

    // A table that only this transaction or its session knows has no place in the list.
    private OperationRecord? Begin() =>
        draft.IsNew(work.Table.Lineage!.Predecessor) || TemporaryTables.HasId(work.Table.Id) || OperationRecords.TooMany(core) is not null
        ? null
        : new(_id, draft.Record.Database, work.Table.Spec.Name, OperationState.Running, core.Host.Clock, null)
        {
            Job = new(
                RewriteState.Kind, $"rewrite the rows of {work.Table.Spec.Name}",
                new RewriteState(draft.Record.Id, work.Table.Lineage.Predecessor).Encode()),
        };

    [return: NotNullIfNotNull(nameof(operation))]
    private OperationRecord? With(OperationRecord? operation, RowCopy copy, string stage)
    {
        var ends = IndexSpans.Rows(work.Former, null).SelectMany(RangesOf, static (rows, range) => range.Span.Intersect(rows).End).ToList();
        return operation is null ? null : operation with
        {
            Job = operation.Job! with
            {
                Ranges = ends.Count,
                RangesDone = ends.Count(end => end <= copy.Next),
                Examined = copy.Rows,
                Waits = stage,
            },
        };
    }

    private IEnumerable<RangeDescriptor> RangesOf(KeySpan rows) => core.Router.TryCover(core.View, rows, out var ranges) ? ranges : [];

    private Task WriteAsync(OperationRecord? operation)
    {
        _reportedAt = core.Host.Time.GetTimestamp();
        return operation is null ? Task.CompletedTask : services.Commit.ReportAsync(core, operation);
    }
}
