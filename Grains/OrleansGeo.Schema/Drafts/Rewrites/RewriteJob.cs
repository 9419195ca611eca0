using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Ends the operations of <see cref="RewriteProgress"/> whose transactions have ended: as done if they have committed.</summary>
internal sealed class RewriteJob(GatewayServices core, CatalogCommit commit) : IPeriodicTask
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    public Task StartStep() => core.View.Operations.Values.FirstOrDefault(HasLostDraft) is { } operation
        ? commit.WriteOnceAsync(core.Host.NewRequest(s_timeout), OperationRecords.Write(Ended(operation)))
        : Task.CompletedTask;

    private bool HasLostDraft(OperationRecord operation) => operation is { HasEnded: false, Job: { Kind: RewriteState.Kind } job }
        && !core.View.Drafts.ContainsKey(RewriteState.Decode(job.Data).Draft);

    private OperationRecord Ended(OperationRecord operation)
    {
        var isDone = core.View.TableOf(RewriteState.Decode(operation.Job!.Data).Table) is { Info.Successor: not 0 };
        return operation with
        {
            State = isDone ? OperationState.Done : OperationState.Failed,
            Ended = core.Host.Clock,
            Job = operation.Job with { Waits = null, Failure = isDone ? null : "its transaction was rolled back" },
        };
    }
}
