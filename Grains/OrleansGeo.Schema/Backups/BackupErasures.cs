using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Schema.Erasure;
using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Finds the backups of a database in the locations of all nodes. An erasure adds a file to each one with its rows, from which any cluster
/// that restores it learns what to erase again.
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
        if (state.Sources.IsEmpty)
        {
            return (state, null);
        }

        // A backup that begins later has seen this operation, and has these tables in full.
        if (core.View.Operations.Values.FirstOrDefault(other => other is { HasEnded: false, Job.Kind: BackupJob.Name }
            && other.Database == operation.Database && other.Begun <= state.Seal) is { } running)
        {
            return (null, $"the nodes have purged their disks; the backup {running.Id} must end first");
        }

        var (found, problems) = await FindAsync(scope, operation.Database, isForJob: true);
        var later = found.Where(one => one.Stored.Info!.At >= state.DeletedAt).Select(static one => one.Stored.Folder).ToHashSet();
        var noted = new List<KeptBackup>();
        foreach (var backup in found.Where(one => !PlantedBug.Is(BugMarksNothing)
            && (!later.Contains(one.Stored.Folder) || one.Stored.Header?.Needs.All(later.Contains) == false)))
        {
            var (hasNote, problem) = await MarkAsync(operation, state, backup, later);
            noted.AddRange(hasNote ? [Describe(backup)] : []);
            problems.AddRange(problem is null ? [] : [problem with
            {
                Reason = $"the backup {backup.Location}/{backup.Stored.Info!.Name} may have rows that a restore does not erase: "
                    + problem.Reason,
            }]);
        }

        if (problems.Find(static problem => problem.Problem == TaskProblem.Delayed) is { } delay)
        {
            return (null, $"the nodes have purged their disks; {delay.Reason}");
        }

        var marked = state with { Report = state.Report with { Backups = [.. noted] } };
        return (marked.WithRemains(problems.Select(static problem => problem.Reason!)), null);
    }

    private static KeptBackup Describe((string Location, StoredBackup Stored) one) =>
        new(one.Location, one.Stored.Info!.Name, TenantSurvey.TimeOf(one.Stored.Info.At), one.Stored.Header?.Locations ?? []);

    private async Task<(bool HasNote, TaskResult? Problem)> MarkAsync(
        OperationRecord operation, ErasureState state, (string Location, StoredBackup Stored) backup, HashSet<string> later)
    {
        var read = await tasks.SendAsync(new BackupTask.Find(backup.Stored.Info!.Name) { Location = backup.Location });
        var stored = read.Backups.FirstOrDefault(one => one.Folder == backup.Stored.Folder);
        if (stored?.Manifest is not { } manifest)
        {
            return (false, read.Problem != TaskProblem.None ? read : stored is null ? null : Failure(stored.Damage));
        }

        var notes = new ErasureNotes(state, manifest);
        var isOwn = !manifest.Backup.IsForeign(core.View)
            && manifest.DecodeDatabase().Id == core.View.Databases.GetValueOrDefault(operation.Database)?.Id;
        var missed = !isOwn && !notes.HasTables ? Failure("it is of another database or cluster, or is newer than the restored backup")
            : string.Join(", ", notes.FindMissed()) is { Length: > 0 } names
                ? Failure($"in {names}, it has another table of that name, other key columns, or no parent table")
            : null;
        if (notes.NoteFor(later) is not { } note)
        {
            return (false, missed);
        }

        var written = await tasks.SendAsync(new BackupTask.WriteErasure(stored.Folder, operation.Id, note) { Location = backup.Location });
        return written.Problem == TaskProblem.None ? (true, missed) : (false, written);

        static TaskResult Failure(string? reason) => new(new(), TaskProblem.Failed, reason);
    }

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
