namespace OrleansGeo.Schema.Jobs;

/// <summary>
/// Background work that finds its next step by itself, such as a cleanup. <see cref="JobRunner"/> runs at most one step of it at a time on
/// a node. As for an <see cref="IOperationJob"/>, a former leader of the system range may run a step at the same time as the new one.
/// </summary>
internal interface IPeriodicTask
{
    /// <summary>True if every node runs the task. Otherwise only the leader of the system range does.</summary>
    bool RunsOnEveryNode => false;

    /// <summary>Starts the next step if there is one. It is called often, so it must be cheap when there is nothing to do.</summary>
    Task StartStep();
}
