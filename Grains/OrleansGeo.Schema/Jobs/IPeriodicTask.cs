namespace OrleansGeo.Schema.Jobs;

/// <summary>
/// Background work that finds its next step by itself, such as a cleanup. <see cref="JobRunner"/> runs at most one step of it at a time on
/// a node. As for an <see cref="IOperationJob"/>, a former leader of the system range may run a step at the same time as the new one.
/// </summary>
internal interface IPeriodicTask
{
    /// <summary>True if every node runs the task. Otherwise only the leader of the system range does.</summary>
    bool RunsOnEveryNode => false;

    /// <summary>Starts the next step, or returns null if there is nothing to do. It is called often, so that case must be cheap.</summary>
    Task? StartStep();
}
