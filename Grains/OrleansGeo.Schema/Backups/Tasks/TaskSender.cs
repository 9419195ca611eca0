namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Gives tasks to nodes. A task with rows goes to a node in their home region if possible, and never to a node in a region that the rows
/// must not enter. Only a node knows which locations it has, so nodes are asked until one has the location.
/// </summary>
internal sealed class TaskSender(GatewayServices core)
{
    /// <summary>Test builds only: tasks with rows run on the node of the job.</summary>
    public const string BugIgnoresHome = "backups.ignores-home";

    private const int TasksPerRegion = 4;
    private readonly DelayedTasks _delayed = new(core.Host.Time);
    private int _turn;

    /// <summary>How long a job waits for the answer to a task.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(20);

    /// <summary>Returns the positions of the parts to work on now, given the home of each part that is ready and null for others.</summary>
    public static int[] Choose(IEnumerable<RowHome?> homes) =>
    [
        .. homes.Index().Where(static part => part.Item is not null).GroupBy(static part => part.Item!.Region)
            .SelectMany(static region => region.Take(TasksPerRegion)).Select(static part => part.Index).Order(),
    ];

    /// <summary>Executes a task on one node.</summary>
    /// <param name="task">The task.</param>
    /// <param name="home">The home of its rows; null if it has none.</param>
    /// <param name="rank">Among the nodes of a region, those with a lower rank are asked first. Equal ones take turns.</param>
    /// <param name="scope">The request of a user who waits for the task; null for a job.</param>
    public async Task<TaskResult> SendAsync(
        BackupTask task, RowHome? home = null, Func<NodeId, int>? rank = null, RequestState? scope = null)
    {
        task = task with { MayRunLong = scope is null };
        var running = task.MayRunLong ? _delayed.NodeOf(task.Fingerprint()) : null;

        // A backup may be verified by a cluster in other regions. Then the locations of its nodes decide.
        var (self, turn, nodes) = (core.Host.Self, _turn++, core.View.Nodes.Values.ToArray());
        home = PlantedBug.Is(BugIgnoresHome) ? null : home;
        var within = home?.Within.Where(region => nodes.Any(node => node.Region == region)).ToArray() ?? [];

        // Nodes of the previous release do not know this task.
        var older = task is BackupTask.ReadErasures ? core.Host.OlderNodes() : [];
        NodeRecord[] allowed = [.. nodes.Where(node => (within.Length == 0 || within.Contains(node.Region)) && !older.Contains(node.Name))];
        NodeRecord[] live =
        [
            .. allowed.Where(node => core.Host.IsLive(node.Id)).OrderBy(node => node.Id != running)
                .ThenBy(node => node.Region != (home?.Region ?? self.Region))
                .ThenBy(node => home is null && node.Id != self.Id).ThenBy(node => rank?.Invoke(node.Id))
                .ThenBy(node => (uint)(node.Id.Value + turn) * 2654435761u),
        ];
        NodeRecord? declined = null;
        foreach (var node in live.TakeWhile(node => declined is null || node.Region == declined.Region))
        {
            var result = await CallAsync(node, task, scope?.Remaining ?? Timeout);
            if (result.Problem is not (TaskProblem.NoLocation or TaskProblem.Declined))
            {
                return result;
            }

            declined ??= result.Problem == TaskProblem.Declined ? node : null;
        }

        if (declined is not null)
        {
            return await CallAsync(declined, task with { MayDecline = false }, scope?.Remaining ?? Timeout);
        }

        var where = within.Length == 0 ? string.Empty : $" in {string.Join(", ", within)}";
        var lack = task.Location is null ? $"no node{where} is live"
            : $"no live node{where} has the backup location {DatumText.Quote(task.Location)}";

        // A job waits for every node. A user gets a final answer only from a node that hears most of them; one that has just started or is
        // cut off does not.
        var isUncertain = live.Length <= allowed.Length / 2 || (scope is null && live.Length < allowed.Length);
        return new(task.Progress, isUncertain ? TaskProblem.Delayed : TaskProblem.NoLocation, lack);
    }

    /// <summary>Executes a task on all live nodes.</summary>
    public Task<TaskResult[]> SendToAllAsync(BackupTask task) =>
        Task.WhenAll(core.View.Nodes.Values.Where(node => core.Host.IsLive(node.Id)).Select(node => CallAsync(node, task, Timeout / 4)));

    private async Task<TaskResult> CallAsync(NodeRecord node, BackupTask task, TimeSpan timeout)
    {
        var work = new RangeOperation.BackupWork(BackupJson.Encode(task));
        CallResult call = default;
        if (timeout > TimeSpan.Zero)
        {
            call = await core.Host.CallAsync(node.Id, SystemKeys.RangeId, work, timeout, default);
        }

        var result = call.Outcome is RangeOutcome.GatewayAnswered answered
            ? BackupJson.Decode<TaskResult>(answered.Answer.AsSpan())
            : new(task.Progress, TaskProblem.Delayed, $"{node.Name} did not answer in time");
        return task.MayRunLong && result.Problem is not (TaskProblem.NoLocation or TaskProblem.Declined)
            ? _delayed.Record(task.Fingerprint(), node.Id, result) : result;
    }
}
