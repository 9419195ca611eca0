namespace OrleansGeo.Schema.Backups;

/// <summary>The record of a new operation, and the writes that are executed together with it.</summary>
internal sealed record PlannedOperation(string Database, JobState Job)
{
    public string? Table { get; init; }

    public ImmutableArray<KeyWrite> Writes { get; init; } = [];

    /// <summary>The number of ids that the writes use.</summary>
    public long Ids { get; init; }
}

/// <summary>Plans an operation, given its id and the next free id of the catalog.</summary>
internal delegate Task<(PlannedOperation? Planned, GeoError? Error)> OperationPlanner(string id, long nextId);

/// <summary>
/// Makes the writes that begin an operation on backups. They include the counter of ids, so they fail if another operation came first: no
/// backup is deleted while an operation begins to use it. Planning reads a location and can take seconds, and every split takes an id. So a
/// plan stays valid if the counter has moved, but operations and tables are the same.
/// </summary>
internal sealed class OperationBegins(GatewayServices core, CatalogReader reader, CatalogCommit commit)
{
    /// <summary>Test builds only: a plan stays valid although another operation began meanwhile.</summary>
    public const string BugIgnoresOthers = "backups.ignores-other-begins";

    /// <summary>Returns the writes. There is neither a plan nor an error if the planner has nothing to do.</summary>
    public async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, string id, OperationPlanner plan)
    {
        for (var reserved = (First: 0L, Count: 0L); ;)
        {
            var (before, error) = await ReadCounterAsync(scope);
            if ((error ??= OperationRecords.TooMany(core)) is not null)
            {
                return (null, error);
            }

            // An earlier decision may have used older versions of the tables.
            scope.Schema.Tables = null;
            var view = core.View;
            (var planned, error) = await plan(id, reserved.Count > 0 ? reserved.First : CatalogChanges.NextId(before!));
            if (planned is null)
            {
                return (null, error);
            }

            (var after, error) = await ReadCounterAsync(scope);
            if (after is null)
            {
                return (null, error);
            }

            if (reserved.Count == 0 && after.Version == before!.Version)
            {
                return (WritesOf(id, planned!, after, planned!.Ids), null);
            }

            if (planned!.Ids > reserved.Count)
            {
                // Others have taken the ids of the plan. The next one gets ids of its own.
                (var first, error) = await CatalogChanges.AllocateIdsAsync(scope, commit, planned.Ids);
                reserved = (first, planned.Ids);
            }
            else if (IsSameCatalog(view, core.View) || PlantedBug.Is(BugIgnoresOthers))
            {
                return (WritesOf(id, planned, after, 0), null);
            }

            if (error is not null)
            {
                return (null, error);
            }
        }
    }

    private static bool IsSameCatalog(SystemView one, SystemView other) =>
        one.Operations.Keys.SequenceEqual(other.Operations.Keys, StringComparer.Ordinal)
        && one.QuorumRecoveries.Count == other.QuorumRecoveries.Count && VersionsOf(one).SequenceEqual(VersionsOf(other));

    private static IEnumerable<HlcTimestamp> VersionsOf(SystemView view) => view.Databases.Values.Select(static one => one.Version)
        .Concat(view.Tables.Values.Concat(view.Dropped.Values).Select(static one => one.Version));

    private CatalogPlan WritesOf(string id, PlannedOperation planned, FoundValue counter, long ids) => new(
    [
        OperationRecords.Begin(
            new(id, planned.Database, planned.Table, OperationState.Running, core.Host.Clock, null) { Job = planned.Job }),
        CatalogChanges.Counter(counter, CatalogChanges.NextId(counter) + ids),
        .. planned.Writes,
    ]);

    // Afterwards, the view has every change that wrote the counter before.
    private async Task<(FoundValue? Counter, GeoError? Error)> ReadCounterAsync(RequestState scope)
    {
        var (found, error) = await reader.ReadAsync(scope, SystemKeys.NextId);
        error ??= await core.RefreshSystemAsync(scope);
        return error is null ? (found!.Values[0], null) : (null, error);
    }
}
