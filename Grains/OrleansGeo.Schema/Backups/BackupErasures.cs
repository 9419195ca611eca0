using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Schema.Erasure;
using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Finds the backups of a database in the locations of all nodes. An erasure adds a file to each earlier one, from which any cluster that
/// restores it learns what to erase again.
/// </summary>
internal sealed class BackupErasures(GatewayServices core, TaskSender tasks) : IErasedBackups
{
    /// <summary>Test builds only: backups get no note of an erasure.</summary>
    public const string BugMarksNothing = "erasure.marks-no-backups";

    /// <inheritdoc cref="BackupListing"/>
    public async Task<(ImmutableArray<KeptBackup> Backups, ImmutableArray<string> Unchecked)> ListAsync(RequestState scope, string database)
    {
        var (found, problems) = await FindAsync(scope, database, isForJob: false);
        return ([.. found.Select(Describe)], [.. problems.Select(static problem => problem.Reason!)]);
    }

    public async Task<(ErasureState? State, string? Waits)> MarkAsync(RequestState scope, OperationRecord operation, ErasureState state)
    {
        // A backup from before the seal may have the deletions, which have keys, or may need an earlier one.
        if (core.View.Operations.Values.FirstOrDefault(other => other is { HasEnded: false, Job.Kind: BackupJob.Name }
            && other.Database == operation.Database && other.Begun <= state.Seal) is { } running)
        {
            return (null, $"the nodes have purged their disks; the backup {running.Id} must end first");
        }

        var (found, problems) = await FindAsync(scope, operation.Database, isForJob: true);
        found.RemoveAll(one => one.Stored.Info!.At > state.Seal);
        foreach (var (location, stored) in found.Where(one => one.Stored.Info!.At < state.DeletedAt && !PlantedBug.Is(BugMarksNothing)))
        {
            var task = new BackupTask.WriteErasure(stored.Folder, operation.Id, state.Keys) { Location = location };
            var result = await tasks.SendAsync(task);
            problems.AddRange(result.Problem == TaskProblem.None ? []
                : [result with { Reason = $"a restore of {location}/{stored.Info!.Name} will not erase the rows again: {result.Reason}" }]);
        }

        if (problems.Find(static problem => problem.Problem == TaskProblem.Delayed) is { } delay)
        {
            return (null, $"the nodes have purged their disks; {delay.Reason}");
        }

        var marked = state with { Report = state.Report with { Backups = [.. found.Select(Describe)] } };
        return (marked.WithRemains(problems.Select(static problem => problem.Reason!)), null);
    }

    private static KeptBackup Describe((string Location, StoredBackup Stored) one) =>
        new(one.Location, one.Stored.Info!.Name, TenantSurvey.TimeOf(one.Stored.Info.At), one.Stored.Header?.Locations ?? []);

    // A backup whose header cannot be read may be of any database.
    private async Task<(List<(string Location, StoredBackup Stored)> Found, List<TaskResult> Problems)> FindAsync(
        RequestState scope, string database, bool isForJob)
    {
        var nodes = await new NodePoll(core, scope).AskAllAsync(new GetNodeReport(WithSlowRequests: false));
        List<TaskResult> problems =
        [
            .. nodes.Where(static one => one.Value is null).Select(static one =>
                new TaskResult(new(), TaskProblem.Delayed, $"the node {one.Node.Name} has not named its backup locations")),
        ];
        var found = new List<(string Location, StoredBackup Stored)>();
        var locations = nodes.SelectMany(static one => one.Value?.Usage.BackupLocations ?? []);
        foreach (var location in locations.Distinct().Order(StringComparer.Ordinal))
        {
            var result = await tasks.SendAsync(new BackupTask.Find() { Location = location }, scope: isForJob ? null : scope);
            found.AddRange(result.Backups.Where(stored => stored.Info is { } info && (stored.Header is null || info.Database == database))
                .OrderBy(static stored => stored.Info!.At).Select(stored => (location, stored)));
            problems.AddRange(result.Problem == TaskProblem.None ? []
                : [result with { Reason = $"the backups in {location} are not known: {result.Reason}" }]);
        }

        return (found, problems);
    }
}
