namespace OrleansGeo.Schema.Jobs;

/// <summary>
/// Runs all background work of a gateway, in the order of the list. The job of an operation is a task too, through <see cref="JobTurns"/>.
/// </summary>
internal sealed class JobRunner(ImmutableArray<IPeriodicTask> tasks)
{
    // Stands for a step that is being started. Its first write may be applied at once, and the node then calls the runner again.
    private static readonly Task s_starting = new TaskCompletionSource().Task;
    private readonly Task?[] _steps = new Task?[tasks.Length];

    /// <summary>Starts a step of each idle task that runs on the leader of the system range. Called regularly there.</summary>
    public void RunOnLeader() => Run(onEveryNode: false);

    /// <summary>Starts a step of each idle task that runs on every node. Called regularly.</summary>
    public void RunOnEveryNode() => Run(onEveryNode: true);

    private void Run(bool onEveryNode)
    {
        for (var i = 0; i < tasks.Length; i++)
        {
            if (tasks[i].RunsOnEveryNode == onEveryNode && _steps[i] is not { IsCompleted: false })
            {
                (_steps[i], var step) = (s_starting, default(Task));
                try
                {
                    step = tasks[i].StartStep();
                }
                finally
                {
                    _steps[i] = step;
                }
            }
        }
    }
}
