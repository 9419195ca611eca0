namespace OrleansGeo.Schema.Jobs;

/// <summary>Records why an operation cannot continue, so that every node can report it.</summary>
internal sealed class OperationObstacles(GatewayServices core, CatalogCommit commit)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>Records the error of the last step, or with null that it had none. If the write fails, the next step repeats it.</summary>
    public async Task RecordAsync(string id, string? obstacle)
    {
        if (core.View.Operations.GetValueOrDefault(id) is not { HasEnded: false } operation || operation.Obstacle == obstacle)
        {
            return;
        }

        var scope = core.Host.NewRequest(s_timeout);
        var end = await commit.WriteOnceAsync(scope, OperationRecords.Write(operation with { Obstacle = obstacle }));
        if (end.Outcome is RangeOutcome.Written written)
        {
            await core.AwaitViewAsync(scope, written.Index);
        }
    }
}
