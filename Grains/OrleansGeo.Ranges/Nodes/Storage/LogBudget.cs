namespace OrleansGeo.Ranges;

/// <summary>
/// Keeps the logs of a node within <see cref="NodeOptions.AllLogsBytes"/>. Each range keeps its last entries for a follower that was away,
/// so their memory would grow with the number of ranges. The longest logs lose their older half, except what a reachable follower needs.
/// </summary>
internal sealed class LogBudget(Node node)
{
    /// <summary>Test builds only: every range keeps its log, however many ranges there are.</summary>
    public const string BugHasNoLimit = "logs.have-no-budget";

    // The entries that one turn removes.
    private const long BytesPerStep = 4 << 20;

    private readonly Queue<RangeReplica> _chosen = [];

    /// <summary>Chooses the logs to shorten. It looks at every replica, so call it rarely.</summary>
    public void Plan()
    {
        _chosen.Clear();
        var excess = node.Replicas.Values.Sum(static replica => replica.Core.LogBytes) - node.Options.AllLogsBytes;
        if (excess <= 0 || PlantedBug.Is(BugHasNoLimit))
        {
            return;
        }

        foreach (var replica in node.Replicas.Values.OrderByDescending(static replica => replica.Core.LogBytes).TakeWhile(_ => excess > 0))
        {
            _chosen.Enqueue(replica);
            excess -= replica.Core.LogBytes / 2;
        }
    }

    /// <summary>Lets the next turn shorten some of them.</summary>
    public void Step()
    {
        for (var bytes = 0L; bytes < BytesPerStep && _chosen.TryDequeue(out var replica); bytes += replica.Core.LogBytes / 2)
        {
            if (!replica.Stopped && replica.Descriptor is not null)
            {
                replica.Log.MustHalve = true;
                node.Turns.MarkDirty(replica);
            }
        }
    }
}
