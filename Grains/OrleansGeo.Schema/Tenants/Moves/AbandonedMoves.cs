using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Tenants;

/// <summary>Ends the operations of <see cref="MoveProgress"/> whose nodes have stopped reporting. The ranges drop the copies.</summary>
internal sealed class AbandonedMoves(GatewayServices core, CatalogCommit commit) : IPeriodicTask
{
    private const string Failure = "its node has stopped reporting; the row of the tenant shows whether it has moved";

    public Task StartStep() => core.View.Operations.Values.FirstOrDefault(IsSilent) is { } operation
        ? commit.ReportAsync(core, operation with
        {
            State = OperationState.Failed,
            Ended = core.Host.Clock,
            Job = operation.Job! with { Waits = null, Failure = Failure },
        })
        : Task.CompletedTask;

    private bool IsSilent(OperationRecord operation) =>
        operation is { HasEnded: false, State: not OperationState.Paused, Job.Kind: MoveProgress.Kind }
        && core.Host.Clock.WallMillis - operation.Version.WallMillis > GatewayServices.LongWait.TotalMilliseconds;
}
