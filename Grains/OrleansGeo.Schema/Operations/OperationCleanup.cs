using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Ends operations whose data is in place, and removes old ones. The leader of the system range runs it. It depends only on the records, so
/// a new leader continues where the old one stopped.
/// </summary>
internal sealed class OperationCleanup(GatewayServices core, CatalogCommit commit, OperationProgress progress) : IPeriodicTask
{
    /// <summary>Test builds only: an operation ends before its data is in place.</summary>
    public const string BugEndsEarly = "operations.ends-early";

    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);

    // The write fails if the record has changed in the meantime. The next step then reads it again.
    public Task StartStep() => core.View.Operations.Count > 0 && Next() is { } write
        ? commit.WriteOnceAsync(core.Host.NewRequest(s_stepTimeout), write)
        : Task.CompletedTask;

    /// <summary>Returns the next change of an operation's record; null when there is none.</summary>
    private KeyWrite? Next()
    {
        OperationRecord? oldest = null;
        var ended = 0;
        foreach (var (_, operation) in core.View.Operations)
        {
            if (operation.HasEnded)
            {
                if (core.View.QuorumRecoveries.Values.Any(recovery => recovery.Operation == operation.Id))
                {
                    // Keep this operation: it reports which writes may have been lost.
                    continue;
                }

                ended++;
                oldest = oldest is null || operation.Ended < oldest.Ended ? operation : oldest;
            }
            else if (operation is { State: not OperationState.Paused, MovesData: true }
                && (progress.InPlace(operation) ?? (PlantedBug.Is(BugEndsEarly) ? 0 : null)) is { } ranges)
            {
                return OperationRecords.Write(operation with
                {
                    State = operation.State == OperationState.Cancelling ? OperationState.Cancelled : OperationState.Done,
                    Ended = core.Host.Clock,
                    Ranges = ranges,
                });
            }
        }

        return oldest is { Ended: { } end }
            && (ended > GeoLimits.EndedOperationsMax || end.AddMillis((long)GeoLimits.OperationsKept.TotalMilliseconds) < core.Host.Clock)
            ? new(
                WriteKind.Delete, SystemKeys.Operation(oldest.Id), ReadOnlyMemory<byte>.Empty, Precondition.VersionIs(oldest.Version))
            : null;
    }
}
