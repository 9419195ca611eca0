namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Remembers the delayed tasks of jobs by their fingerprints: where they still run, and since when their location fails. A new leader of
/// the system range begins without this, which only repeats work.
/// </summary>
internal sealed class DelayedTasks(TimeProvider time)
{
    // A location reports some lasting faults like passing ones, such as a file on a bad sector.
    private static readonly TimeSpan s_failingTimeMax = TimeSpan.FromHours(1);
    private readonly Dictionary<string, Delay> _delays = new(StringComparer.Ordinal);

    /// <summary>How long a task is remembered. Its job repeats it sooner, even if all other operations have their turns first.</summary>
    public static TimeSpan KeptTime { get; } = TimeSpan.FromMinutes(30);

    /// <summary>Returns the node on which a task still runs; null if there is none.</summary>
    public NodeId? NodeOf(string task) => _delays.GetValueOrDefault(task)?.Node;

    /// <summary>Records the result of a task, and returns it; as a failure if the location has failed for too long.</summary>
    public TaskResult Record(string task, NodeId node, TaskResult result)
    {
        foreach (var (forgotten, _) in _delays.Where(one => time.GetElapsedTime(one.Value.Seen) > KeptTime).ToArray())
        {
            _delays.Remove(forgotten);
        }

        _delays.Remove(task, out var before);
        if (result.Problem != TaskProblem.Delayed)
        {
            return result;
        }

        var now = time.GetTimestamp();
        var since = before?.FailsSince ?? (result.IsOfLocation ? now : null);
        if (result.IsOfLocation && time.GetElapsedTime(since!.Value) >= s_failingTimeMax)
        {
            return result with { Problem = TaskProblem.Failed, Reason = $"the same step has failed for an hour: {result.Reason}" };
        }

        _delays[task] = new(result.IsRunning ? node : null, since, now);
        return result;
    }

    private sealed record Delay(NodeId? Node, long? FailsSince, long Seen);
}
