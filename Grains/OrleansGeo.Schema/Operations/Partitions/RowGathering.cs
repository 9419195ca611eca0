namespace OrleansGeo.Schema.Operations;

/// <summary>The result of a step of <see cref="RowGathering"/>. At most one member is set; none if the next step can follow.</summary>
/// <param name="Next">The next record of the table.</param>
/// <param name="Obstacle">Why the step could not be completed now.</param>
/// <param name="Failure">Why no later step can complete it.</param>
internal readonly record struct GatheringStep(TableDescriptor? Next = null, string? Obstacle = null, string? Failure = null);

/// <summary>
/// Moves the rows of a table that stops being regional by row. Each row moves as if a client had changed its region, so reads and writes
/// continue. No row moves to a partition before all its replicas are in the regions to which its rows are bound.
/// </summary>
internal sealed class RowGathering(GatewayServices core, IGeoStore store)
{
    private const int RowsPerStep = 200;
    private const int ParallelMoves = 20;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private readonly GatheringChecks _checks = new(core);

    // Where the last step of each table began, so that the next need not pass all the rows that have moved. The last step reads everything.
    private readonly Dictionary<long, Key> _resumes = [];

    /// <summary>Executes the next step. The ranges of the table must reject requests that use an older record.</summary>
    public async Task<GatheringStep> StepAsync(RequestState scope, TableDescriptor table, DatabaseSpec database)
    {
        if (GatheringChecks.CheckRecords(table, database) is { } impossible)
        {
            return new(Failure: impossible.Detail);
        }

        // The progress of the operation names the range that is not in place.
        var target = PartitionMerge.TargetOf(table, database);
        if (!IsInPlace(target, database))
        {
            return default;
        }

        if (target != table.GatherPartition())
        {
            return new(IndexSteps.Newer(PartitionMerge.GatherIn(table, target)));
        }

        scope.AddTable(table);
        if (_resumes.Remove(table.Id, out var resume) && await MoveFirstAsync(scope, table, database, resume) is { Step: { } continued })
        {
            return continued;
        }

        var (step, emptyAt) = await MoveFirstAsync(scope, table, database, Key.Min);
        if (step is { } unfinished)
        {
            return unfinished;
        }

        // The next record gets a version above this node's clock, and so does every row that is written by it.
        return !core.Host.TryObserve(emptyAt) ? new(Obstacle: $"the clock of a leaseholder is too far ahead, at {emptyAt}")
            : new(TableGoals.Raise(core.View, database, PartitionMerge.Next(table, database, core.Host.Clock)));
    }

    // Moves the first rows from a key on. Without a step there are none, at the timestamp that is returned.
    private async Task<(GatheringStep? Step, HlcTimestamp EmptyAt)> MoveFirstAsync(
        RequestState scope, TableDescriptor table, DatabaseSpec database, Key from)
    {
        var (target, emptyAt) = (table.GatherPartition(), HlcTimestamp.Zero);
        foreach (var partition in table.Partitions.Where(partition => partition != target).OrderBy(static partition => partition.Id))
        {
            var span = TableKeys.Span(partition.Id, TableKeys.PrimaryIndex).Intersect(new(from, Key.Max));
            var (rows, readAt, error) = await _checks.ReadFirstAsync(scope, span, RowsPerStep, s_timeout);
            if (error is not null)
            {
                return (new(Obstacle: error.Detail), emptyAt);
            }

            if (!rows.IsEmpty)
            {
                if (GatheringChecks.CheckRowsOf(table, partition, database) is { } bound)
                {
                    return (new(Failure: bound.Detail), emptyAt);
                }

                _resumes[table.Id] = rows[0].Key;
                return (await MoveAsync(table, rows, target.Region), emptyAt);
            }

            emptyAt = HlcTimestamp.Later(emptyAt, readAt);
        }

        return (null, emptyAt);
    }

    private bool IsInPlace(TablePartition partition, DatabaseSpec database)
    {
        var bound = Domicile.RegionsOf(database, PartitionMerge.PlaceOf(partition, database));
        return bound.IsEmpty || (core.Router.TryCover(core.View, TableKeys.Span(partition.Id), out var ranges) && ranges.TrueForAll(
            range => range.Configuration.Members().All(member => core.View.Nodes.TryGetValue(member, out var node)
                && (bound.Contains(node.Region) || node.Region == database.WitnessRegion))));
    }

    private async Task<GatheringStep> MoveAsync(TableDescriptor table, ImmutableArray<FoundValue> rows, string target)
    {
        var region = KeyValuePair.Create(((TableLocality.RegionalByRow)table.Spec.Locality).Column, Datum.FromString(target));
        foreach (var some in rows.Chunk(ParallelMoves))
        {
            var moves = await Task.WhenAll(some.Select(row => store.WriteRowAsync(
                new(table.Database, table.Spec.Name), new(WriteKind.Merge, RowMapper.KeyOf(row.Key), [region], Precondition.None),
                new(s_timeout) { SkipsTriggers = true }, CancellationToken.None)));

            // A row that was deleted need not move. One that cannot be moved now is read again by the next step.
            GeoError[] errors =
                [.. moves.Where(static move => move.Error is { Kind: not GeoErrorKind.NotFound }).Select(static move => move.Error!)];
            if (Array.Find(errors, IsPermanent) is { } refusal)
            {
                return new(Failure: refusal.Kind == GeoErrorKind.AlreadyExists && refusal.Facts?.GetValueOrDefault("index") is { } index
                    ? GatheringChecks.DescribeDuplicate(table, index)
                    : $"a row of {table.Spec.Name} cannot be moved to {target}: {refusal.Detail}");
            }

            if (errors.Length == some.Length)
            {
                return new(Obstacle: errors[0].Detail);
            }
        }

        return default;
    }

    private static bool IsPermanent(GeoError error) =>
        error.Kind is GeoErrorKind.AlreadyExists or GeoErrorKind.TooLarge or GeoErrorKind.Unprocessable;
}
