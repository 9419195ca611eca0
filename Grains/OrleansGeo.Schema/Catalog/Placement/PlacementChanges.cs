using OrleansGeo.Placement;
using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>
/// Changes where data lives. A change writes all its records in one write of the system range, together with the operation that reports how
/// the data follows. The leaders of the ranges then move the data. Every change also writes the record of its database, so that one of two
/// concurrent changes has to decide again.
/// </summary>
internal sealed class PlacementChanges(GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences)
{
    /// <summary>Test builds only: the change of a table does not conflict with a concurrent change of its database.</summary>
    public const string BugMovesAlone = "operations.moves-alone";

    private readonly PlacementPlanner _planner = new(core);
    private readonly GatheringChecks _gathering = new(core);

    public Task<CatalogEnd> ChangeDatabaseAsync(RequestState scope, string database, DatabaseChange change) =>
        commit.BeginOperationAsync(scope, database, Describe(database, change), id =>
            PlanAsync(scope, database, change, before => OperationRecords.Begin(
                new(id, database, null, OperationState.Running, core.Host.Clock, null)
                {
                    Change = change,
                    Undo = DatabaseChanges.Undo(before, change),
                })));

    public Task<CatalogEnd> MoveTableAsync(RequestState scope, TableRef table, TableMove move) =>
        commit.BeginOperationAsync(scope, table.Database, Describe(table, move), id =>
            PlanAsync(scope, table, move, before => OperationRecords.Begin(
                new(id, table.Database, table.Table, OperationState.Running, core.Host.Clock, null)
                {
                    Move = move,
                    UndoMove = TableLocalityChanges.Undo(before, move),
                })));

    /// <summary>Returns the writes that revert an operation. Refused if the same settings were changed again since.</summary>
    public Task<(CatalogPlan? Plan, GeoError? Error)> PlanUndoAsync(RequestState scope, OperationRecord operation)
    {
        var cancelled = OperationRecords.Write(operation with { State = OperationState.Cancelling });
        if (operation is { Table: { } table, UndoMove: { } back })
        {
            return PlanAsync(scope, new TableRef(operation.Database, table), back, _ => cancelled, operation.Move);
        }

        return operation.Undo is { } undo
            ? PlanAsync(scope, operation.Database, undo, _ => cancelled, operation.Change)
            : Task.FromResult<(CatalogPlan?, GeoError?)>((null, PlacementRules.Refusal(
                "cannot-be-undone",
                "this operation cannot be reverted, because its earlier state is not known any more: make a new change instead",
                "operation")));
    }

    /// <summary>Returns the writes that end a change from regional by row as failed. Rows that have moved stay where they are.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The table with its future locality.</param>
    /// <param name="operations">The open operations that change its locality; none if it was dropped and brought back since.</param>
    /// <param name="failure">Why the change cannot be completed.</param>
    public async Task<(CatalogPlan? Plan, GeoError? Error)> PlanFailureAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<OperationRecord> operations, string failure)
    {
        var (name, move) = (new TableRef(table.Database, table.Spec.Name), new TableMove(table.Becomes));
        var job = new JobState(TableLocalityChanges.Kind, TableLocalityChanges.Describe(move), []) { Failure = failure };
        KeyWrite[] ends = operations.IsEmpty
            ? [OperationRecords.Begin(Failed(new(
                OperationRecords.NewId(core, name.Database, null), name.Database, name.Table, default, core.Host.Clock, null)))]
            : [.. operations.Select(operation => OperationRecords.Write(Failed(operation)))];

        // The rule that computed the region does not come back, because the rows that have moved would violate it.
        var before = operations.Select(static operation => operation.UndoMove?.Locality).OfType<TableLocality.RegionalByRow>();
        var back = (TableLocality.RegionalByRow)table.Spec.Locality with { Rehome = before.FirstOrDefault()?.Rehome ?? RehomePolicy.Never };
        var (plan, error) = await PlanAsync(scope, name, new TableMove(back), _ => ends[0], move);
        return (plan is null ? null : new(plan.Writes.AddRange(ends[1..])), error);

        OperationRecord Failed(OperationRecord operation) =>
            operation with { State = OperationState.Failed, Ended = core.Host.Clock, Job = job };
    }

    /// <summary>Returns the writes that bring a dropped table back. It follows the changes of its database since the drop.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The table under its new name.</param>
    /// <param name="owner">The record of its database.</param>
    /// <param name="counter">The counter of ids.</param>
    /// <param name="others">Further writes, such as the one that removes the record of the dropped table.</param>
    public async Task<(CatalogPlan? Plan, GeoError? Error)> PlanReturnAsync(
        RequestState scope, TableDescriptor table, FoundValue owner, FoundValue counter, IEnumerable<KeyWrite> others)
    {
        var record = DatabaseSchemas.With(
            SystemRecords.DecodeDatabase(owner.Value, owner.Version), [QualifiedNames.SchemaOf(table.Spec.Name)]);
        var (plan, database) = (new Plan(counter), record.Spec);
        var moved = TableLocalityChanges.Follow(DroppedTables.FitTo(database, table), database, ref plan.NextId);
        if (await AddAsync(scope, plan, new(table, HlcTimestamp.Zero), moved, database) is { } unplaced)
        {
            return (null, unplaced);
        }

        plan.Writes.AddRange(others.Append(CatalogChanges.Touch(record)));
        return (plan.Finish(), null);
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(
        RequestState scope, string name, DatabaseChange change, Func<DatabaseSpec, KeyWrite> operation, DatabaseChange? reverted = null)
    {
        if (TooMany(reverted is not null) is { } full)
        {
            return (null, full);
        }

        var key = SystemKeys.Database(name);
        var (found, error) = await catalog.ReadAsync(scope, key, SystemKeys.NextId);
        if (found is null)
        {
            return (null, error);
        }

        if (found.Values[0].Value is not { } bytes)
        {
            return (null, CatalogReader.NoDatabase(name));
        }

        // Every change of a table's home also writes the record of the database. So the write below is valid for exactly these tables.
        var (rows, unread) = await catalog.ScanAsync(scope, SystemKeys.TablesOf(name));
        if (unread is not null)
        {
            return (null, unread);
        }

        var before = SystemRecords.DecodeDatabase(bytes, found.Values[0].Version);
        var tables = rows.ConvertAll(row => SystemRecords.DecodeTable(row.Value, row.Version));
        if (reverted is not null && !DatabaseChanges.IsApplied(before.Spec, reverted))
        {
            return (null, ChangedSince);
        }

        if (DatabaseChangeRules.Check(before.Spec, tables.ConvertAll(table => table.Info), change, Regions()) is { } refused)
        {
            return (null, refused);
        }

        if (change is DatabaseChange.StartAnew && !new UnrecoverableRanges(core, name).All().Any())
        {
            return (null, UnrecoverableRanges.None(name));
        }

        if (change is DatabaseChange.DropRegion { Force: false } drop && await FindRowsAsync(scope, tables, drop.Region) is { } rowsThere)
        {
            return (null, rowsThere);
        }

        var after = DatabaseChanges.Apply(before.Spec, change);
        var plan = new Plan(found.Values[1]);
        plan.Writes.Add(operation(before.Spec));
        plan.Writes.Add(new(WriteKind.Put, key, SystemRecords.Encode(before.Id, after), Precondition.VersionIs(before.Version)));
        if (after.Survive > before.Spec.Survive
            && (await _planner.PlaceAsync(scope, RangeNeeds.Of(after, after.PrimaryRegion, after.Survive), "survive")).Error is { } unmet)
        {
            return (null, unmet);
        }

        foreach (var table in tables)
        {
            var moved = TableLocalityChanges.Follow(TableLocalityChanges.Forced(table.Info, change), after, ref plan.NextId);
            moved = change is DatabaseChange.AddRegion ? TableGoals.Raise(core.View, after, moved, core.Host.StatusOf) : moved;
            if (!TableLocalityChanges.AreSame(table.Info, moved) && await AddAsync(scope, plan, table, moved, after) is { } unplaced)
            {
                return (null, unplaced);
            }
        }

        return (plan.Finish() with { IsForced = change is DatabaseChange.StartAnew or DatabaseChange.DropRegion { Force: true } }, null);
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(
        RequestState scope, TableRef name, TableMove move, Func<TableSpec, KeyWrite> operation, TableMove? reverted = null)
    {
        if ((UnfinishedTables.Check(name) ?? TooMany(reverted is not null)) is { } early)
        {
            return (null, early);
        }

        var (table, found, error) = await catalog.ReadTableAsync(scope, name, SystemKeys.NextId);
        if (table is null)
        {
            return (null, error);
        }

        // A database is dropped together with its tables.
        var database = SystemRecords.DecodeDatabase(found[1].Value, found[1].Version).Spec;
        if (reverted is not null && !TableLocalityChanges.IsApplied(table.Info, reverted))
        {
            return (null, ChangedSince);
        }

        var plan = new Plan(found[2]);
        if ((TableLocalityChanges.Check(table.Info, move, database, ref plan.NextId, out var moved)
            ?? await DefinitionErrors.CheckVersionAsync(core, scope, moved.Spec)) is { } refused)
        {
            return (null, refused);
        }

        moved = TableGoals.Raise(core.View, database, TableLocalityChanges.HideAddedColumn(table.Info, moved), core.Host.StatusOf);
        if (move.Locality is not null && moved.Becomes is not null
            && await _gathering.CheckAsync(scope, table.Info, moved, database) is { } prevented)
        {
            return (null, prevented);
        }

        if (move.Locality is not null && reverted is null && FollowingKeys.Of(table.Info.Spec) is { } following)
        {
            if (await StopRelyingAsync(scope, table, following) is { } late)
            {
                return (null, late);
            }

            if (following.Valid || following.Validation is not null)
            {
                return await PlanAsync(scope, name, move, operation);
            }

            moved = moved with { Spec = FollowingKeys.Without(moved.Spec) };
        }

        plan.Writes.Add(operation(table.Info.Spec));
        if (!PlantedBug.Is(BugMovesAlone))
        {
            plan.Writes.Add(CatalogChanges.Touch(SystemKeys.Database(name.Database), found[1]));
        }

        var unplaced = await AddAsync(scope, plan, table, moved, database);
        return unplaced is null ? (plan.Finish(), null) : (null, unplaced);
    }

    // No row may leave its parent while a node still looks for it only there. So FOLLOWS first loses its validity, and the ranges must
    // refuse the valid key before it is removed.
    private async Task<GeoError?> StopRelyingAsync(RequestState scope, TableRecord table, ForeignKeySpec following)
    {
        if (following is { Valid: false, Validation: null })
        {
            return await fences.RaiseAsync(scope, table.Info);
        }

        var next = ForeignKeyStates.Change(
            IndexSteps.Newer(table.Info), static key => key.IsFollowing, static key => ForeignKeyStates.Settled(key, isValid: false));
        var write = IndexRequests.Write(table, next);
        var request = new CatalogRequest(next.Database, write.Key, IdempotencyKey: null, RequestIds.Hash("stop following"));
        var end = await commit.RunAsync(
            scope, request, [write.Key], found => found[0].Version == table.Version ? (new([write]), null) : (null, ChangedSince));
        return ReferenceEquals(end.Error, ChangedSince) ? null : end.Error;
    }

    // Adds the record of the table, and a range for each new partition. Enough live nodes are needed to raise a goal. To move a table away
    // from nodes that are down, it is enough that other suitable nodes exist.
    private async Task<GeoError?> AddAsync(RequestState scope, Plan plan, TableRecord before, TableDescriptor after, DatabaseSpec database)
    {
        after = after with { SchemaVersion = before.Info.SchemaVersion + 1 };
        after = after.Spec.Locality is TableLocality.RegionalByRow ? after with { MinSchemaVersion = after.SchemaVersion } : after;
        after = TableHistory.Keep(before.Info, after);
        plan.Writes.Add(new(
            WriteKind.Put,
            SystemKeys.Table(after.Database, after.Spec.Name),
            SystemRecords.Encode(after),
            before.Version == HlcTimestamp.Zero ? Precondition.Absent : Precondition.VersionIs(before.Version)));
        foreach (var partition in after.Partitions)
        {
            var isNew = before.Info.HomeOf(partition.Id) is null;
            var home = database.Regions.Contains(partition.Region) ? partition.Region : after.HomeRegion;
            if (!isNew && after.EffectiveGoal <= before.Info.EffectiveGoal)
            {
                if (Missing(database, after, home) is { } missing)
                {
                    return missing;
                }

                continue;
            }

            var (placed, refused) = await _planner.PlaceAsync(scope, database, after, home, "survive");
            if (placed is null)
            {
                return refused;
            }

            if (isNew)
            {
                var range = CatalogChanges.NewRange(new(plan.NextId++), after, partition, placed);
                plan.Writes.Add(new(WriteKind.Put, SystemKeys.Range(range.Id), range.Encode(), Precondition.Absent));
            }
        }

        return null;
    }

    // A row that is inserted after this check stays in its partition, and is found there.
    private async Task<GeoError?> FindRowsAsync(RequestState scope, List<TableRecord> tables, string region)
    {
        foreach (var table in tables.Where(table => table.Info.Spec.Locality is TableLocality.RegionalByRow))
        {
            scope.AddTable(table.Info);
            foreach (var partition in table.Info.Partitions.Where(partition => partition.Region == region))
            {
                var (rows, _, error) = await _gathering.ReadFirstAsync(scope, TableKeys.Span(partition.Id, TableKeys.PrimaryIndex), 1);
                if (error is not null || !rows.IsEmpty)
                {
                    return error ?? PlacementRules.Refusal(
                        "region-has-rows",
                        $"rows of {table.Info.Spec.Name} are in {region}: give them another region first, or delete them",
                        "region");
                }
            }
        }

        return null;
    }

    private GeoError? Missing(DatabaseSpec database, TableDescriptor table, string home)
    {
        var nodes = PlacementNodes.Of(core.View, static _ => NodeStatus.Live);
        var result = ReplicaPlacement.Place(new(nodes, RegionRtts.Unknown, TableNeeds.Of(database, table, home)));
        return result is not PlacementResult.Refused refused ? null : PlacementRules.Refusal(
            refused.Code,
            $"the table {table.Spec.Name} cannot survive a {table.EffectiveGoal.ToString().ToLowerInvariant()} with its home in {home}: "
            + refused.Missing,
            "region");
    }

    private GeoError? TooMany(bool isUndo) => isUndo ? null : OperationRecords.TooMany(core);

    private ClusterRegions Regions()
    {
        var nodes = core.View.Nodes;
        return new(
            [.. nodes.Values.Select(node => node.Region)],
            [.. nodes.Where(node => core.Host.IsLive(node.Key)).Select(node => node.Value.Region)]);
    }

    private static GeoError ChangedSince { get; } = PlacementRules.Refusal(
        "changed-since",
        "the same settings were changed again since, and cancelling would revert that too: make a new change instead",
        "operation");

    private static string Describe(string database, DatabaseChange change) =>
        $"change database {database} {RequestIds.Hex(change, StoreCodec.Write)}";

    private static string Describe(TableRef table, TableMove move) =>
        $"move table {table.Database} {table.Table} {RequestIds.Hex(move, StoreCodec.Write)}";

    private sealed class Plan(FoundValue counter)
    {
        private readonly long _first = CatalogChanges.NextId(counter);

        public long NextId = CatalogChanges.NextId(counter);

        public ImmutableArray<KeyWrite>.Builder Writes { get; } = ImmutableArray.CreateBuilder<KeyWrite>();

        public CatalogPlan Finish()
        {
            if (NextId != _first)
            {
                Writes.Add(CatalogChanges.Counter(counter, NextId));
            }

            return new(Writes.ToImmutable());
        }
    }
}
