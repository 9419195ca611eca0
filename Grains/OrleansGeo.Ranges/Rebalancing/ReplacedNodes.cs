namespace OrleansGeo.Ranges;

/// <summary>
/// Decommissions a node whose silo now runs with another disk. It waits until the new node is live, so that the replicas move there and not
/// to another zone or region. Runs on the leaseholder of the system range.
/// </summary>
internal sealed class ReplacedNodes(Node node)
{
    /// <summary>Test builds only: a replaced node stays a member until it counts as dead, and keeps its record.</summary>
    public const string BugKeepsReplaced = "placing.keeps-replaced-nodes";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private bool _isWriting;

    /// <summary>Starts to decommission one such node, if there is any.</summary>
    public void Run()
    {
        if (!_isWriting && node.Replicas.TryGetValue(SystemKeys.RangeId, out var system) && system.MayServe()
            && node.System.Nodes.Values.FirstOrDefault(IsReplaced) is { } replaced && !PlantedBug.Is(BugKeepsReplaced))
        {
            _isWriting = true;
            _ = DecommissionAsync(replaced.Id);
        }
    }

    private bool IsReplaced(NodeRecord old) => !node.IsLive(old.Id) && !node.System.IsLeaving(old.Id)
        && node.System.NewestNodeOf(old.Name) is { } newest && node.IsLive(newest.Id);

    private async Task DecommissionAsync(NodeId replaced)
    {
        var leave = SystemRecords.Encode(new NodeLifecycleRecord(NodeLifecycleAction.Leave, default));
        var write = node.SystemRange.CreateWrite(new(WriteKind.Put, SystemKeys.NodeLifecycle(replaced), leave, Precondition.None));
        await node.CallAsync(node.Id, SystemKeys.RangeId, write, s_timeout, CancellationToken.None);
        _isWriting = false;
    }
}
