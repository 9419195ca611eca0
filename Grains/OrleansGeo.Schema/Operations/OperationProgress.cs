namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Computes how far the data has followed an operation, from the records and the range directory as this node knows them.
/// </summary>
internal sealed class OperationProgress(GatewayServices core)
{
    private readonly Dictionary<string, Key> _lastUnplaced = new(StringComparer.Ordinal);

    /// <summary>Describes an operation for users.</summary>
    public OperationInfo Describe(OperationRecord operation)
    {
        if (operation.Index is { } job)
        {
            return Describe(operation, job);
        }

        if (operation.Job is { } state)
        {
            return new(
                operation.Id, state.Kind, operation.Database, operation.Table, state.What, operation.State, operation.Begun,
                operation.Ended, state.Ranges, state.RangesDone, WithObstacle(state.Waits, operation))
            {
                Examined = state.Examined,
                Failure = state.Failure,
                FailureSqlState = operation.FailureSqlState,
                AsOf = state.AsOf,
                Erasure = operation.State == OperationState.Done ? ErasureState.Of(operation)?.Report : null,
            };
        }

        var (kind, what) = operation.Change is { } change
            ? DatabaseChanges.Describe(change) : (TableLocalityChanges.Kind, TableLocalityChanges.Describe(operation.Move ?? new()));
        var (ranges, done, waits, pending) = (0, 0, (string?)null, (string?)null);
        var lost = ImmutableArray.CreateBuilder<LostRange>();
        var placement = CheckPlacement();
        foreach (var (range, table) in operation.HasEnded ? [] : RangesOf(operation))
        {
            ranges++;
            pending ??= PendingChange(table);
            if (Difference(range, placement, operation) is not { } difference)
            {
                done++;
                continue;
            }

            var isLost = core.Availability.LossOf(range.Configuration) == RangeLoss.NoQuorum;
            waits ??= $"range {range.Id} of {table.Spec.Name}: "
                + (isLost ? new UnrecoverableRanges(core, table.Database).WhatHelps(range) : difference);
            if (isLost)
            {
                lost.Add(core.Availability.Lost(range, $"{table.Database}.{table.Spec.Name}"));
            }
        }

        waits = pending is null ? waits : waits is null ? WithObstacle(pending, operation) : $"{WithObstacle(pending, operation)}; {waits}";
        return new(
            operation.Id, kind, operation.Database, operation.Table, what, operation.State, operation.Begun, operation.Ended,
            operation.HasEnded ? operation.Ranges : ranges, operation.HasEnded ? operation.Ranges : done, waits)
        {
            Lost = lost.ToImmutable(),
            StartedAnew = [.. core.View.QuorumRecoveries.Values.Where(recovery => recovery.Operation == operation.Id).Select(Describe)],
        };
    }

    // For an index, the record contains how far the job is, in key order.
    private OperationInfo Describe(OperationRecord operation, IndexJobState job)
    {
        RangeDescriptor[] ranges = operation.HasEnded ? [] : [.. RangesOf(operation).Select(static one => one.Range)];
        var (kind, what) = job.Work switch
        {
            IndexWork.Add add => ("add-index", $"add the {(add.Index.Unique ? "unique " : string.Empty)}index {add.Index.Name} on "
                + string.Join(", ", add.Index.Columns)),
            IndexWork.Drop => ("drop-index", $"remove the index {job.Work.Name}"),
            _ => ("verify-index", $"compare the index {job.Work.Name} with its rows"),
        };
        return new(
            operation.Id, kind, operation.Database, operation.Table, what, operation.State, operation.Begun, operation.Ended,
            operation.HasEnded ? operation.Ranges : ranges.Length,
            operation.HasEnded ? operation.Ranges : ranges.Count(range => range.Span.End <= job.Next),
            operation.HasEnded ? null : WithObstacle(WaitsFor(operation, job), operation))
        {
            Index = job.Work.Name,
            Examined = job.Examined,
            Failure = job.Failure,
            FailureSqlState = operation.FailureSqlState,
            Faults = job.Faults,
            Findings = job.Findings,
        };
    }

    private static string? WithObstacle(string? step, OperationRecord operation) =>
        operation.Obstacle is not { } obstacle ? step : step is null ? obstacle : $"{step}: {obstacle}";

    private string WaitsFor(OperationRecord operation, IndexJobState job)
    {
        var table = core.View.Tables.GetValueOrDefault((operation.Database, operation.Table!))?.Info;
        var position = table is null ? -1 : IndexSteps.PositionOf(table, job.IndexId);
        return position < 0 ? "the index is gone" : IndexSteps.Next(table!.IndexStates[position].Phase, job) switch
        {
            IndexStep.Compare => "comparing rows and entries",
            IndexStep.Fill => "writing the entries of existing rows",
            IndexStep.Clear => "removing its entries",
            _ => "waiting until every range rejects requests that use the previous state of the index",
        };
    }

    private RenewedRange Describe(QuorumRecoveryRecord recovery)
    {
        var left = core.View.LeftBehind.Where(pair => pair.Key.Range == recovery.Lost).Select(pair => new LeftBehindWrites(
            core.View.NameOf(pair.Key.Node), pair.Value.Writes, Known(pair.Value.First), Known(pair.Value.Last), pair.Value.IsExact));
        return new(
            recovery.Table, recovery.New.Value, recovery.Lost.Value, recovery.From is null ? null : core.View.NameOf(recovery.Source),
            recovery.At, Known(recovery.CompleteUpTo), [.. left]);

        static HlcTimestamp? Known(HlcTimestamp at) => at == HlcTimestamp.Zero ? null : at;
    }

    /// <summary>Returns the number of ranges of an operation when all are in place and nothing else is left to do; null before.</summary>
    public int? InPlace(OperationRecord operation)
    {
        // The range that was not in place at the last check is usually still not in place. Then no other range has to be checked.
        var (ranges, placement) = (0, CheckPlacement());
        if (_lastUnplaced.TryGetValue(operation.Id, out var start) && core.View.RangesByStart.TryGetValue(start, out var last)
            && Difference(last, placement, operation) is not null)
        {
            return null;
        }

        _lastUnplaced.Remove(operation.Id);
        foreach (var (range, table) in RangesOf(operation))
        {
            if (PendingChange(table) is not null)
            {
                return null;
            }

            if (Difference(range, placement, operation) is not null)
            {
                _lastUnplaced[operation.Id] = range.Span.Start;
                return null;
            }

            ranges++;
        }

        return ranges;
    }

    private string? PendingChange(TableDescriptor table) =>
        core.View.Dropped.ContainsKey(table.Id) ? null
        : table.Becomes is not null ? $"moving the rows of {table.Spec.Name} to one region"
        : FormerRegionRule.IsInUse(table) || (table.Partitions.Length > 1
            && core.View.Databases.TryGetValue(table.Database, out var database)
            && TableLocalityChanges.Opened(table, database.Spec) is not null)
            ? $"waiting until every node looks for rows of {table.Spec.Name} in all regions"
        : null;

    private IEnumerable<(RangeDescriptor Range, TableDescriptor Table)> RangesOf(OperationRecord operation)
    {
        foreach (var (_, range) in core.View.RangesByStart)
        {
            if (core.View.TableOf(range.PartitionId)?.Info is { } table && table.Database == operation.Database
                && (operation.Table is null || operation.Table == table.Spec.Name))
            {
                yield return (range, table);
            }
        }
    }

    private PlacementCheck CheckPlacement() => new(core.View, PlacementNodes.Of(core.View, core.Host.StatusOf));

    // The placement check ignores the region of the leaseholder when the same nodes vote, so it is checked here. After a quorum recovery, a
    // range may have fewer replicas than its goal requires, if there are not enough nodes.
    private string? Difference(RangeDescriptor range, PlacementCheck placement, OperationRecord operation) =>
        MergeRules.IsOfferedToLost(range, core.View) ? "it was being merged into a lost range"
        : operation.Change is DatabaseChange.StartAnew
            ? core.Availability.LossOf(range.Configuration) == RangeLoss.None ? null : "it has no quorum"
        : placement.CurableDifference(range)
        ?? (PlacementCheck.NeedsOf(core.View, range)?.HomeRegion is { } home && range.LeasePreferences.FirstOrDefault() != home
            ? $"its home region must become {home}" : null);
}
